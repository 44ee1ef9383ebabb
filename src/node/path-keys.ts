/**
 * The secret in the webhook's URL has two parts: one from the node's file, and a key that `kubectl chain install` can replace. The installed gate says
 * which keys are valid, so a replacement needs no vote, no restart and no access to the node's files.
 */
import { EventEmitter, once } from 'node:events';
import type { PathKeys } from '../../webhook/index.ts';
import {
  fileSecretOf,
  isProbe,
  keyFingerprint,
  keyOf,
  listAt,
  pathKeysName,
  pathOf,
  REPLACED_KEY_GRACE_MS,
  singleEntry,
  textAt,
} from '../change/index.ts';
import { nativeBackend } from '../crypto/index.ts';
import type { NodeDatabase } from '../db/index.ts';
import type { KubeHttp } from '../kube/kube-http.ts';
import { Reflector } from '../kube/reflector.ts';
import type { JsonObject } from '../types/json.ts';
import type { PathSecretStatus } from '../types/path-secret.ts';

const CONFIGURATIONS = '/apis/admissionregistration.k8s.io/v1/validatingwebhookconfigurations';
/** An API server that does not answer must not keep the webhook from starting. */
const FIRST_LIST_MAX_MS = 5_000;
/** The API server may load a new gate a moment before the watch shows it here. */
const WAIT_MAX_MS = 1_000;
const WAITING_MAX = 128;
const RELIST_INTERVAL_MS = 1_000;
/** Somebody may repair the kubeconfig while the node runs. */
const RECONNECT_MS = 10_000;
/** No running command has an older probe, and one that somebody has left must not keep its key valid. */
const PROBE_AGE_MAX_MS = 15 * 60_000;
const EXPOSED_MAX = 100;

const fingerprint = (key: string): string => keyFingerprint(key, nativeBackend.sha256);
const NO_KEY = fingerprint('');

interface Deps {
  readonly fileSecret: string;
  /** Undefined if the node has no access to the cluster. May throw. */
  readonly connect: (() => Pick<KubeHttp, 'get' | 'watch' | 'close'>) | undefined;
  readonly local: Pick<NodeDatabase['local'], 'json' | 'save'>;
  /** Whether the chain allows that the gate has a key. `unlikely`: it does not, but this node may be behind. */
  readonly mayHaveKey: () => 'yes' | 'unlikely' | 'no';
  readonly info: (details: object, message: string) => void;
}

/** Fingerprints that outlast a restart. */
interface Memory {
  /** Those of the last gate that this node has seen. They stay when it is deleted, so that the deletion makes no earlier secret valid again. */
  readonly installed: readonly string[];
  /** Those that were replaced, or that errors of the API server may have shown. */
  readonly exposed: readonly string[];
}

/** What one webhook configuration says about the secret. */
interface Configuration {
  readonly name: string;
  /** Only for a probe of `install`. */
  readonly probeCreatedMs: number | undefined;
  readonly keys: readonly string[];
  /** The keys of entries that fail closed. */
  readonly shownKeys: readonly string[];
  /** Also true for the secret of another webhook, whose nodes may be unable to say so. */
  readonly showsSecret: boolean;
}

export class InstalledPathKeys implements PathKeys {
  readonly #deps: Deps;
  readonly #memoryName: string;
  readonly #changes = new EventEmitter().setMaxListeners(0);
  readonly #configurations = new Map<string, Configuration>();
  #memory: Memory;
  /** Replaced keys, with the end of their grace period. */
  #replaced = new Map<string, number>();
  #retiredMs = -Infinity;
  #http: ReturnType<NonNullable<Deps['connect']>> | undefined;
  #watch: Reflector<Configuration> | undefined;
  #watchStartedMs = -Infinity;
  #isListing = false;
  #hasListed = false;
  #reconnect: NodeJS.Timeout | undefined;
  #problem = '';
  #waiting = 0;
  #isStopped = false;

  constructor(deps: Deps) {
    this.#deps = deps;
    this.#memoryName = pathKeysName(deps.fileSecret, nativeBackend.sha256);
    this.#memory = deps.local.json<Memory>(this.#memoryName) ?? { installed: [], exposed: [] };
  }

  /** Waits for the first list, because the memory is out of date after a restore, or if the key was replaced while the node was down. */
  async start(): Promise<void> {
    if (this.#deps.connect === undefined) return;
    this.#problem = 'the API server has not answered yet';
    const listed = this.#nextChange(AbortSignal.timeout(FIRST_LIST_MAX_MS));
    this.#startWatch();
    await listed;
  }

  stop(): void {
    this.#isStopped = true;
    clearTimeout(this.#reconnect);
    this.#watch?.stop();
    this.#http?.close();
  }

  get retiredMs(): number {
    return this.#retiredMs;
  }

  /** Such a node can neither accept the API server nor tell it from somebody who knows a replaced secret. */
  get notReadyReason(): string | undefined {
    return this.#isBlind() ? `it cannot read the secret of its webhook from the gate: ${this.#problem}` : undefined;
  }

  /** Looks up a hash, so that the time reveals nothing about a valid key. */
  accepts(key: string): boolean {
    return this.#accepted().includes(fingerprint(key));
  }

  async awaitKey(key: string): Promise<void> {
    // After the observer has got its permissions, or the API server is back, the watch would wait for up to ten seconds.
    const hasFailed = this.#problem !== '' && !this.#isListing;
    if (hasFailed && performance.now() - this.#watchStartedMs > RELIST_INTERVAL_MS) this.#startWatch();
    const isExposed = this.#memory.exposed.includes(fingerprint(key));
    if (isExposed || this.#deps.connect === undefined || this.#waiting >= WAITING_MAX) return;
    const signal = AbortSignal.timeout(WAIT_MAX_MS);
    this.#waiting += 1;
    while (!signal.aborted && !this.accepts(key)) await this.#nextChange(signal);
    this.#waiting -= 1;
  }

  status(): PathSecretStatus {
    const { installed, exposed } = this.#memory;
    const gates = this.#gates();
    const hasGate = gates.some(({ keys }) => keys.length > 0);
    // `install` gives all entries the same key. A node without access to the cluster also accepts the path without one.
    const hasSecondKey =
      this.#deps.connect === undefined ? installed.some((key) => key !== NO_KEY) : hasGate && installed.length > 1;
    return {
      followsGate: this.#deps.connect !== undefined,
      problem: this.#problem,
      accepted: [...new Set(this.#accepted())],
      isShown: gates.some(({ showsSecret }) => showsSecret),
      mayBeKnown: hasSecondKey || (hasGate && installed.some((key) => exposed.includes(key))),
    };
  }

  #accepted(): readonly string[] {
    const { installed } = this.#memory;
    const accepted = [...installed];
    if (this.#deps.connect === undefined || (installed.length === 0 && !this.#isBlind())) accepted.push(NO_KEY);
    for (const [key, untilMs] of this.#replaced) if (performance.now() < untilMs) accepted.push(key);
    for (const { probeCreatedMs, keys } of this.#configurations.values())
      if (probeCreatedMs !== undefined && Date.now() - probeCreatedMs <= PROBE_AGE_MAX_MS) accepted.push(...keys);
    return accepted;
  }

  /** Before the first `install`, no node may read the cluster. One that still cannot afterwards must go on accepting the path without a key. */
  #isBlind(): boolean {
    if (this.#deps.connect === undefined || this.#hasListed || this.#memory.installed.length > 0) return false;
    const mayHaveKey = this.#deps.mayHaveKey();
    if (mayHaveKey === 'no') this.#remember({ installed: [NO_KEY], exposed: [] });
    return mayHaveKey === 'yes';
  }

  #remember(memory: Memory): void {
    const text = JSON.stringify(memory);
    if (text === JSON.stringify(this.#memory)) return;
    this.#memory = memory;
    try {
      this.#deps.local.save(this.#memoryName, text);
    } catch (error) {
      // A full disk must not lock the API server out, and the next start reads the gate again.
      this.#deps.info({ reason: (error as Error).message }, 'could not save which secret path the gate uses');
    }
  }

  #gates(): readonly Configuration[] {
    return [...this.#configurations.values()].filter(({ probeCreatedMs }) => probeCreatedMs === undefined);
  }

  #nextChange(signal: AbortSignal): Promise<unknown> {
    return once(this.#changes, 'change', { signal }).catch(() => undefined);
  }

  #startWatch(): void {
    if (this.#isStopped || this.#deps.connect === undefined) return;
    const read = (object: JsonObject): Configuration => readConfiguration(object, this.#deps.fileSecret);
    const onState = (error: Error | null): void => {
      this.#isListing = false;
      this.#problem = error?.message ?? '';
      this.#changes.emit('change');
    };
    this.#watchStartedMs = performance.now();
    this.#isListing = true;
    clearTimeout(this.#reconnect);
    this.#watch?.stop();
    try {
      this.#http ??= this.#deps.connect();
    } catch (error) {
      this.#reconnect = setTimeout(() => this.#startWatch(), RECONNECT_MS);
      return onState(error as Error);
    }
    this.#watch = new Reflector(CONFIGURATIONS, {
      http: this.#http,
      read,
      onList: (items) => {
        this.#configurations.clear();
        for (const item of items) this.#configurations.set(item.name, item);
        // What the first list shows may have happened long ago.
        this.#update(this.#hasListed ? REPLACED_KEY_GRACE_MS : 0);
        this.#hasListed = true;
      },
      onEvent: (type, object) => {
        const item = read(object);
        if (type === 'DELETED') this.#configurations.delete(item.name);
        else this.#configurations.set(item.name, item);
        this.#update(REPLACED_KEY_GRACE_MS);
        this.#changes.emit('change');
      },
      onState,
    });
    this.#watch.start();
  }

  #update(graceMs: number): void {
    const [before, gates] = [this.#memory, this.#gates()];
    const installed = [...new Set(gates.flatMap(({ keys }) => keys))];
    if (installed.length === 0) return;
    // A node that has never seen a gate has accepted the path without a key.
    const former = before.installed.length === 0 ? [NO_KEY] : before.installed;
    const replaced = former.filter((key) => !installed.includes(key));
    const exposed = [...new Set([...before.exposed, ...replaced, ...gates.flatMap(({ shownKeys }) => shownKeys)])];
    if (replaced.length > 0) {
      const nowMs = performance.now();
      this.#retiredMs = nowMs + graceMs;
      const running = [...this.#replaced].filter(([, untilMs]) => untilMs > nowMs);
      this.#replaced = new Map([...running, ...replaced.map((key) => [key, this.#retiredMs] as const)]);
      this.#deps.info(
        { fingerprints: installed.map((key) => key.slice(0, 12)) },
        'the secret path in the webhook configuration has changed',
      );
    }
    // The first one is usually the secret from the file, which old manifests have.
    exposed.splice(1, exposed.length - EXPOSED_MAX);
    this.#remember({ installed, exposed });
  }
}

function readConfiguration(object: JsonObject, fileSecret: string): Configuration {
  const entries = (listAt(object, 'webhooks') as readonly JsonObject[])
    .filter((entry) => textAt(entry, 'name').endsWith('.kubectl-chain.dev'))
    .map((entry) => ({ path: pathOf(singleEntry(entry)), failsClosed: entry['failurePolicy'] === 'Fail' }));
  const own = entries.filter(({ path }) => fileSecretOf(path) === fileSecret);
  // The items of a list have no kind.
  const isOfProbe = isProbe({ ...object, kind: 'ValidatingWebhookConfiguration' });
  return {
    name: textAt(object, 'metadata', 'name'),
    probeCreatedMs: isOfProbe ? Date.parse(textAt(object, 'metadata', 'creationTimestamp')) : undefined,
    keys: own.map(({ path }) => fingerprint(keyOf(path))),
    shownKeys: own.filter(({ failsClosed }) => failsClosed).map(({ path }) => fingerprint(keyOf(path))),
    showsSecret: entries.some(({ path, failsClosed }) => failsClosed && fileSecretOf(path) !== ''),
  };
}
