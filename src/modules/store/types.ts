import type { Hash, LeafIndex, OrgId } from '../../types/brand.ts';
import type { BlockHeader, StoreDefinition } from '../../types/chain.ts';
import type { NodePayload } from '../../types/payload-base.ts';

/** As stored under `store`. It never changes. */
export interface StoreRecord extends StoreDefinition {
  /** The id of the store's chain, which its headers, votes and batches name. */
  readonly chain: Hash;
  /** The validators of this height of the main chain decide the store's first block. */
  readonly sinceHeight: number;
}

/** As stored under `store/anchor`: the newest block of the store whose certificate the main chain has verified. */
export interface StoreAnchor {
  readonly height: number;
  readonly blockId: Hash;
  readonly appHash: Hash;
  /** Of the store's block. */
  readonly timeMs: number;
  readonly leaf: LeafIndex;
}

/** A decided block of the store. Natural key (height). From app version 7 on. */
export interface StoreAnchorPayload extends NodePayload {
  readonly kind: 'store-anchor';
  readonly header: BlockHeader;
  /** The binary form, in base64. */
  readonly certificate: string;
}

/** A node was asked to sign a batch, and its check refused a write. Natural key (node, batch). From app version 7 on. */
export interface StoreRefusalPayload extends NodePayload {
  readonly kind: 'store-refusal';
  readonly sender: OrgId;
  readonly batch: Hash;
  /** Of the sender's vote key over `batchSignBytes`, in base64. */
  readonly signature: string;
  /** Names the key, never a value. */
  readonly reason: string;
}

declare module '../../types/transaction.ts' {
  interface Payloads {
    'store-anchor': StoreAnchorPayload;
    'store-refusal': StoreRefusalPayload;
  }
}

declare module '../../types/config-change.ts' {
  interface ConfigChanges {
    /** The nodes keep this cluster in place of etcd. Once for a chain. */
    'store-put': { readonly type: 'store-put' } & StoreDefinition;
  }
}
