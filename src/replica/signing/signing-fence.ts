import { ByteReader, ByteWriter, utf8Decode, utf8Encode } from '../../codec/index.ts';
import { faultyMax, quorumOf } from '../../math/quorum.ts';
import { decodeCertificate } from '../../ledger/certificate.ts';
import type { PeerNetwork } from '../../ports/network.ts';
import type { ValidatorId } from '../../types/brand.ts';
import type { Certificate } from '../../types/chain.ts';

/** Node-local value: `{reason, through}`, in a form that people can read. */
export const fenceKey = 'observe';
/** Node-local value: this store has a consensus log, so that a missing log is noticed. */
export const walCreatedKey = 'wal/created';
/** Node-local value: the same for the directory of CometBFT. */
export const cometFolderKey = 'cometbft/created';
/** Node-local value: the number of the replica whose consensus log this is. Absent while the chain has never had replicas. */
export const replicaKey = 'replica';
const certificateBytesMax = 65_535;
const askIntervalMs = 200;
const askTimeoutMs = 2_000;
/** If a certificate above this node's height does not verify, and no peer has newer blocks for this long, it proves nothing. */
const unprovenMs = 30_000;

export type FenceCause = 'empty' | 'restored' | 'elsewhere';

const causeTexts: Readonly<Record<FenceCause, string>> = {
  empty: 'its data directory was empty',
  restored: 'it was restored from a backup',
  elsewhere: 'another process signed with its vote key',
};

/** Stored in the first transaction of a new, empty store, and by `chain-node restore`: the last height that this node may have signed is not known yet. */
export function unboundedFence(reason: FenceCause): Uint8Array {
  return encode({ reason, through: null });
}

/** The operator gives the last height that this node may have signed. */
export function boundedFence(reason: FenceCause, through: number): Uint8Array {
  return encode({ reason, through });
}

export interface StoredFence {
  readonly reason: FenceCause;
  /** Nothing is signed up to this height; null until enough peers have told their height. */
  readonly through: number | null;
}

export function decodeFence(bytes: Uint8Array | undefined): StoredFence | null {
  return bytes === undefined ? null : (JSON.parse(utf8Decode(bytes)) as StoredFence);
}

function encode(stored: StoredFence): Uint8Array {
  return utf8Encode(JSON.stringify(stored));
}

/** A peer's answer to `progress`: the certificate of its last block, empty at genesis. */
export function encodeProgress(certificate: Uint8Array | undefined): Uint8Array {
  return new ByteWriter().lengthPrefixed(certificate ?? new Uint8Array(), certificateBytesMax).finish();
}

/** The height that the answer names, proven or not. Throws decoding errors. */
export function heightOfProgress(answer: Uint8Array): number {
  return decodeProgress(answer)?.height ?? 0;
}

function decodeProgress(answer: Uint8Array): Certificate | null {
  const reader = new ByteReader(answer);
  const bytes = reader.lengthPrefixed(certificateBytesMax);
  reader.end();
  return bytes.length === 0 ? null : decodeCertificate(bytes);
}

interface Deps {
  readonly stored: StoredFence;
  readonly network: Pick<PeerNetwork, 'connected' | 'request' | 'drop'>;
  readonly validators: () => number;
  /** Last committed height here. */
  readonly height: () => number;
  readonly isBehind: () => boolean;
  /** Throws unless the certificate proves its block to the validator set that is known here. */
  readonly verify: (certificate: Certificate) => void;
  /** A peer shows a later block than the last one here. */
  readonly onPeerAhead: (height: number, peer: ValidatorId) => void;
  /** A block was decided, so the chain is not being bootstrapped now, and the others can decide a height that begins fenced here. May be called repeatedly. */
  readonly onChainStarted: () => void;
  /** Durable when it resolves. */
  readonly save: (stored: Uint8Array) => Promise<void>;
  readonly nowMs: () => number;
}

/**
 * A node whose store is empty, or comes from a backup, may have signed what it no longer knows (src/consensus/README.md,
 * "Durable before sent"). It is fenced: it follows the chain, but signs nothing through one above
 * the highest height in progress that q others report.
 *
 * Why that is enough: a signature at height h needs the certificate of h-1, so q validators, at least f+1 of them
 * honest and at least f of these others than this node, had precommitted h-1 before and never forget it. Among any q
 * others is one of these. The lowest block that it can show as its last is h-2, so h is at most that plus two. What
 * peers show is proven by certificates: none can lie upwards.
 *
 * Two exceptions. With fewer than four validators a quorum is everybody, so that no second quorum can form, and
 * nobody decides without this node: the heights decided are enough. And where q-1 others are at genesis too, this is
 * the bootstrap, and all sign at once: only a disk that was lost before the second block was decided can go unnoticed,
 * as for that block q validators had the first.
 */
export class SigningFence {
  readonly #deps: Deps;
  readonly #heights = new Map<ValidatorId, number>();
  readonly #unproven = new Map<ValidatorId, number>();
  #stored: StoredFence;
  #stopped = false;

  constructor(deps: Deps) {
    this.#deps = deps;
    this.#stored = deps.stored;
  }

  /** In readable form; empty once the node may sign. */
  get reason(): string {
    const { reason, through } = this.#stored;
    if (through !== null && this.#deps.height() >= through) return '';
    const why = causeTexts[reason];
    return through === null
      ? `it signs nothing yet: ${why}, and ${this.#needed} other validators must report their height (${this.#heights.size} did)`
      : `it signs nothing up to height ${through}: ${why}`;
  }

  /** The last height that it may not sign; null while that is unknown. */
  get through(): number | null {
    return this.#stored.through;
  }

  get #needed(): number {
    const validators = this.#deps.validators();
    return Math.min(quorumOf(validators), validators - 1);
  }

  /** Resolves with the height when it is known and stored durably, or null when stopped. */
  async resolve(): Promise<number | null> {
    while (this.#stored.through === null && !this.#stopped) {
      await Promise.all(this.#deps.network.connected().map((peer) => this.#ask(peer)));
      if (this.#decided > 0 && faultyMax(this.#deps.validators()) > 0) this.#deps.onChainStarted();
      const through = this.#lastFencedHeight();
      if (through === null) {
        await new Promise((resolve) => setTimeout(resolve, askIntervalMs));
        continue;
      }
      const stored = { ...this.#stored, through };
      await this.#deps.save(encode(stored));
      this.#stored = stored;
    }
    return this.#stored.through;
  }

  stop(): void {
    this.#stopped = true;
  }

  /** Whether nothing may be signed at this height. */
  isFencedAt(height: number): boolean {
    return this.#stored.through === null || height <= this.#stored.through;
  }

  get #decided(): number {
    return Math.max(this.#deps.height(), ...this.#heights.values());
  }

  #lastFencedHeight(): number | null {
    const validators = this.#deps.validators();
    const quorum = quorumOf(validators);
    const decided = this.#decided;
    if (this.#stored.reason === 'empty' && decided === 0 && this.#heights.size >= quorum - 1) return 0;
    if (this.#heights.size < this.#needed) return null;
    return quorum === validators ? decided : decided + 2;
  }

  async #ask(peer: ValidatorId): Promise<void> {
    try {
      const certificate = decodeProgress(
        await this.#deps.network.request(peer, 'progress', new Uint8Array(), askTimeoutMs),
      );
      const height = certificate === null ? 0 : this.#proven(peer, certificate);
      if (height !== null) this.#heights.set(peer, Math.max(height, this.#heights.get(peer) ?? 0));
    } catch {
      // Not connected any more, or an invalid answer: ask again.
    }
  }

  /** Height that the certificate proves; null while this cannot be decided. */
  #proven(peer: ValidatorId, certificate: Certificate): number | null {
    if (certificate.height <= this.#deps.height()) return certificate.height;
    this.#deps.onPeerAhead(certificate.height, peer);
    try {
      this.#deps.verify(certificate);
      return certificate.height;
    } catch (error) {
      // The validators may have changed since then: in that case the blocks up to there will arrive.
      const since = this.#unproven.get(peer) ?? this.#deps.nowMs();
      this.#unproven.set(peer, this.#deps.isBehind() ? this.#deps.nowMs() : since);
      if (this.#deps.nowMs() - since < unprovenMs) return null;
      this.#deps.network.drop(peer, `sent an invalid certificate: ${(error as Error).message}`);
      return 0;
    }
  }
}
