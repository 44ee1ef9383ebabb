import type { PublicKeyHex } from '../../types/brand.ts';
import type { EngineName } from '../../types/chain.ts';
import type { NodePayload } from '../../types/payload-base.ts';

/** The heights that one engine decides: from this one until the next period begins. */
export interface EnginePeriod {
  readonly engine: EngineName;
  readonly fromHeight: number;
  /** Of the block before it, and so of CometBFT's genesis. 0 for the first period. */
  readonly timeMs: number;
}

/** What a node says about its CometBFT. Nobody can check it. */
export interface CometNode {
  /** Its id in CometBFT's network. */
  readonly nodeId: string;
  /** What the others dial, as `id@host:port`: the node itself, or its sentries. */
  readonly addresses: readonly string[];
  /** `signer`: only a remote signer has the vote key, and it signs only for CometBFT. */
  readonly voteKeyIn: 'node' | 'signer';
}

/** The node of a validator or of an admitted organisation can run CometBFT. Natural key (node, height). */
export interface EngineReadyPayload extends NodePayload {
  readonly kind: 'engine-ready';
  /** The last block of the node. It must know its previous report, so that a delayed one replaces no later one. */
  readonly height: number;
  /** A machine that was replaced may still have the transaction key. */
  readonly voteKey: PublicKeyHex;
  /** Null: it cannot any more. */
  readonly cometbft: CometNode | null;
}

/** Stored under `engine-ready/<organisation>`, until the validator leaves or gets another vote key. */
export interface EngineReport {
  /** Of the block that recorded it. */
  readonly height: number;
  readonly cometbft: CometNode | null;
}

declare module '../../types/transaction.ts' {
  interface Payloads {
    'engine-ready': EngineReadyPayload;
  }
}

declare module '../../types/config-change.ts' {
  interface ConfigChanges {
    /** This engine decides from the next height on. `period` is the number of the period that begins: 1 for the first move. */
    'engine-set': { readonly type: 'engine-set'; readonly engine: EngineName; readonly period: number };
  }
}
