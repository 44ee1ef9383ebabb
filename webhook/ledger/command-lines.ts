import { createCipheriv, createDecipheriv, randomBytes } from 'node:crypto';
import { commandMark, deriveClusterKeys, verifyBody } from '../../src/change/index.ts';
import { canonicalJson, fromBase64, fromHex, parseJson, toBase64, toHex } from '../../src/codec/index.ts';
import { nativeBackend } from '../../src/crypto/index.ts';
import { ChainError } from '../../src/errors/chain-error.ts';
import { changesOf, decodeDetails } from '../../src/modules/proposals/details.ts';
import type { PeerNetwork } from '../../src/ports/network.ts';
import type { ClusterId, Hash, OrgId } from '../../src/types/brand.ts';
import type { Json } from '../../src/types/json.ts';
import type { Proposal, ProposedChange } from '../../src/modules/proposals/types.ts';
import type { Bodies } from '../../src/replica/bodies.ts';
import type { ClusterKeys } from './cluster-keys.ts';

const { sha256, hmacSha256 } = nativeBackend;
const requestTimeoutMs = 5_000;
const cipher = 'aes-256-gcm';
const nonceBytes = 12;
const tagBytes = 16;

interface Deps {
  readonly bodies: Pick<Bodies, 'find' | 'mayRead' | 'sealed' | 'seal'>;
  readonly clusterKeys: Pick<ClusterKeys, 'get' | 'byId'>;
  readonly network: Pick<PeerNetwork, 'connected' | 'request'>;
  readonly proposal: (id: number) => Proposal | undefined;
  readonly isGoverned: (change: ProposedChange) => boolean;
}

/**
 * Command lines of `kubectl exec`. A body contains only a keyed hash of the command line, so that no digest, record or log reveals it or allows
 * guessing it. But voters must be able to read it. The nodes of the cluster receive the command anyway: they store it encrypted beside the body, for
 * as long as the body, and show it only to members of organisations that vote on it.
 */
export class CommandLines {
  readonly #deps: Deps;

  constructor(deps: Deps) {
    this.#deps = deps;
  }

  /** For `Bodies.keep`. Undefined if this node does not have the cluster's key. */
  sealed(cluster: ClusterId, body: Hash, command: Json): string | undefined {
    const held = this.#deps.clusterKeys.get(cluster);
    return held === undefined ? undefined : toBase64(encrypted(commandsKey(held.key), body, command));
  }

  /** Fetches the command lines of a proposal by its body, so that voters can read them even if other nodes are down later. */
  async hold(details: Hash): Promise<void> {
    const changes = (await this.#changesOf(details)).filter(({ attributes }) => attributes.operation === 'CONNECT');
    for (const change of changes) await this.find(change);
  }

  /** Throws BODY_FORBIDDEN unless the organisation votes on a proposal with this change; BODY_UNKNOWN, CLUSTER_KEY_MISSING. */
  async read(org: OrgId, id: number, hash: Hash): Promise<Json> {
    const proposal = this.#deps.proposal(id);
    const changes = proposal?.electors.includes(org) ? await this.#changesOf(proposal.details as Hash) : [];
    const change = changes.find(({ bodyHash }) => bodyHash === hash);
    // A proposer can copy any record into the list of a proposal, even a command that nobody has to vote on.
    if (change === undefined || (proposal?.origin !== 'refusal' && !this.#deps.isGoverned(change)))
      throw new ChainError('BODY_FORBIDDEN', { hash, org });
    const { cluster } = change.attributes;
    if (this.#deps.clusterKeys.byId(cluster, change.keyId) === undefined)
      throw new ChainError('CLUSTER_KEY_MISSING', { cluster });
    const command = await this.find(change);
    if (command === undefined) throw new ChainError('BODY_UNKNOWN', { hash });
    return command;
  }

  /**
   * The command of the change, from this node or from a peer; this node keeps it from then on. Undefined if the change hides no command, or if no
   * connected peer has it. The result matches the keyed hash in the body.
   */
  async find(change: ProposedChange): Promise<Json | undefined> {
    const { bodies, clusterKeys, network } = this.#deps;
    const { attributes, bodyHash, keyId } = change;
    const held = clusterKeys.byId(attributes.cluster, keyId);
    const body = attributes.operation === 'CONNECT' && held !== undefined ? await bodies.find(bodyHash) : undefined;
    if (body === undefined || held === undefined) return undefined;
    const mark = verifyBody(body, change, sha256).whole.new?.['command'];
    if (mark === undefined) return undefined;
    const keys = deriveClusterKeys(held.key, sha256, hmacSha256);
    const opened = (sealed: Uint8Array): Json | undefined => {
      const command = decrypted(keys.commands, bodyHash, sealed);
      const isIt = (text: Json): boolean =>
        commandMark(attributes, text, (message) => hmacSha256(keys.redaction, message)) === mark;
      return command !== undefined && isIt(command) ? command : undefined;
    };
    const here = bodies.sealed(bodyHash);
    const known = here === undefined ? undefined : opened(fromBase64(here));
    if (known !== undefined) return known;
    for (const peer of network.connected()) {
      const bytes = await network
        .request(peer, 'command-line', fromHex(bodyHash), requestTimeoutMs)
        .catch(() => undefined);
      const command = bytes === undefined ? undefined : opened(bytes);
      if (bytes === undefined || command === undefined) continue;
      await bodies.seal(bodyHash, toBase64(bytes));
      return command;
    }
    return undefined;
  }

  async #changesOf(details: Hash): Promise<readonly ProposedChange[]> {
    const bytes = await this.#deps.bodies.find(details);
    return bytes === undefined ? [] : changesOf(decodeDetails(bytes), sha256);
  }

  /** Answers another validator that may have the body, with the stored, encrypted form. Throws BODY_UNKNOWN or BODY_FORBIDDEN. */
  serve(from: OrgId, request: Uint8Array): Uint8Array {
    const hash = toHex(request) as Hash;
    const sealed = this.#deps.bodies.sealed(hash);
    if (sealed === undefined) throw new ChainError('BODY_UNKNOWN', { hash });
    if (!this.#deps.bodies.mayRead(from, hash)) throw new ChainError('BODY_FORBIDDEN', { hash, org: from });
    return fromBase64(sealed);
  }
}

const commandsKey = (key: Uint8Array): Uint8Array => deriveClusterKeys(key, sha256, hmacSha256).commands;

function encrypted(key: Uint8Array, body: Hash, command: Json): Uint8Array {
  const nonce = randomBytes(nonceBytes);
  const seal = createCipheriv(cipher, key, nonce).setAAD(fromHex(body));
  const text = Buffer.concat([seal.update(canonicalJson(command)), seal.final()]);
  return Buffer.concat([nonce, seal.getAuthTag(), text]);
}

/** Undefined unless it was encrypted under this key for this body. */
function decrypted(key: Uint8Array, body: Hash, sealed: Uint8Array): Json | undefined {
  if (sealed.length < nonceBytes + tagBytes) return undefined;
  const open = createDecipheriv(cipher, key, sealed.subarray(0, nonceBytes), { authTagLength: tagBytes });
  open.setAAD(fromHex(body)).setAuthTag(sealed.subarray(nonceBytes, nonceBytes + tagBytes));
  try {
    return parseJson(Buffer.concat([open.update(sealed.subarray(nonceBytes + tagBytes)), open.final()]));
  } catch {
    // It belongs to another key or another body, or is corrupt.
    return undefined;
  }
}
