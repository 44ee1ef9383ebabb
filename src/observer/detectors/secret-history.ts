import {
  fileSecretOf,
  hookEntryName,
  keyFingerprint,
  keyOf,
  listAt,
  pathOf,
  singleEntry,
  textAt,
} from '../../change/index.ts';
import type { NodeDatabase } from '../../db/index.ts';
import type { Finding } from '../../modules/findings/types.ts';
import type { Sha256 } from '../../ports/crypto.ts';
import type { JsonObject } from '../../types/json.ts';

const SINGLE = 'it has lost its confirming entry, so errors of the API server show its secret';
const REPLACED = 'it has a secret that was replaced';
const REPLACED_MAX = 100;

/** What an observer remembers of one webhook. Keys are stored as fingerprints. */
interface Memory {
  /** No entry that fails closed has the secret in its URL. */
  readonly isHidden: boolean;
  readonly keys: readonly string[];
  readonly replaced: readonly string[];
  /** The id of the newest ratified finding about the webhook then. */
  readonly ratified: number;
}

interface Deps {
  readonly local: Pick<NodeDatabase['local'], 'json' | 'save'>;
  /** The fingerprints that this node's webhook knows as replaced or revealed, also from before this observer kept a history. */
  readonly exposed: (fileSecret: string) => readonly string[];
  readonly latest: (hook: string) => Finding | undefined;
  /** Whether going back is a finding. Until then, the history only follows the gate. */
  readonly isInForce: () => boolean;
  readonly sha256: Sha256;
}

/** The chain expects an entry without its key, and takes a pair of entries for one. So only their history shows that a gate has gone back. */
export class SecretHistory {
  readonly #deps: Deps;

  constructor(deps: Deps) {
    this.#deps = deps;
  }

  /** Call this while the webhook is otherwise correct. Returns how it has gone back, if it has. Otherwise remembers it as it is. */
  check(hook: string, configurations: readonly JsonObject[]): string | undefined {
    const { local, exposed, latest, isInForce, sha256 } = this.#deps;
    // The nodes accept the secret of every configuration, so a copy beside the gate counts too.
    const entries = (configurations.flatMap((one) => listAt(one, 'webhooks')) as readonly JsonObject[])
      .filter((entry) => textAt(entry, 'name') === hookEntryName(hook))
      .map((entry) => ({ path: pathOf(singleEntry(entry)), failsClosed: entry['failurePolicy'] === 'Fail' }))
      .filter(({ path }) => fileSecretOf(path) !== '');
    const [first] = entries;
    if (first === undefined) return undefined;
    // With another secret in the nodes' file, which needs a vote, the first key is new again.
    const fingerprint = (secret: string, key: string): string => keyFingerprint(secret, sha256).slice(0, 16) + key;
    const keys = entries.map(({ path }) => fingerprint(fileSecretOf(path), keyFingerprint(keyOf(path), sha256)));
    const isHidden = !entries.some(({ failsClosed }) => failsClosed);
    const name = `gate/secrets/${hook}`;
    const last = local.json<Memory>(name);
    const finding = latest(hook);
    const ratified = finding?.state === 'RATIFIED' ? finding.id : (last?.ratified ?? 0);
    const isAccepted = last === undefined || ratified > last.ratified || !isInForce();
    if (!isAccepted && last.isHidden && !isHidden) return SINGLE;
    if (!isAccepted && keys.some((key) => last.replaced.includes(key))) return REPLACED;

    const secret = fileSecretOf(first.path);
    const earlier = last
      ? [...last.replaced, ...last.keys]
      : [keyFingerprint('', sha256), ...exposed(secret)].map((key) => fingerprint(secret, key));
    const replaced = [...new Set(earlier)].filter((key) => !keys.includes(key));
    // The first one is usually the secret from the file, which old manifests have.
    replaced.splice(1, replaced.length - REPLACED_MAX);
    const text = JSON.stringify({ isHidden, keys, replaced, ratified } satisfies Memory);
    if (text !== JSON.stringify(last)) local.save(name, text);
    return undefined;
  }
}
