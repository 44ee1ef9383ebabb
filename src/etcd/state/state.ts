import { createHash, hash } from 'node:crypto';
import { validatorsHashOf } from '../../ledger/header.ts';
import { nativeBackend } from '../../crypto/index.ts';
import type { Hash } from '../../types/brand.ts';
import type { Validator } from '../../types/chain.ts';
import type { Key } from '../ports.ts';

/** One version of a key, without its value. A deletion has version 0. */
export interface Entry {
  readonly key: Key;
  readonly createRevision: number;
  readonly modRevision: number;
  readonly version: number;
  readonly lease: number;
  readonly org: string;
  /** Of the encrypted value. */
  readonly valueHash: string;
  /** Of the key and the encrypted value. */
  readonly bytes: number;
  /** Tells the entries of one revision apart in this node's database. Not part of the state. */
  readonly position: number;
}

export type StoredEntry = readonly [entry: Entry, encrypted: Uint8Array];

/** The part of the state that has a fixed size. The rest is the live entries and the deadlines. */
export interface Counters {
  readonly revision: number;
  readonly compacted: number;
  readonly lastLease: number;
  /** No batch counts whose signers were below this height of the main chain. */
  readonly mainHeight: number;
  /** Live entries and deadlines, and their size: they bound what a peer can send as a snapshot. */
  readonly items: number;
  readonly bytes: number;
  readonly validators: readonly Validator[];
  /** The first height that they decide. */
  readonly validatorsSince: number;
}

/** Names of what the state remembers until a block time: batches against replay, used records, and leases. */
export const deadlineOf = {
  batch: (batch: Hash): string => `b${batch}`,
  record: (id: string): string => `r${id}`,
  lease: (id: number): string => `l${id}`,
};

/** 0 if the name is not that of a lease. */
export function leaseOf(deadline: string): number {
  return deadline.startsWith('l') ? Number(deadline.slice(1)) : 0;
}

export function valueHashOf(encrypted: Uint8Array): string {
  return hash('sha256', encrypted, 'base64');
}

const SUM_BYTES = 2_048;

/**
 * The hash of the set of all live entries and deadlines: LtHash with 1,024 lanes of 16 bits (eprint.iacr.org/2019/227). A write adds one element
 * and subtracts another, whatever the size of the store. A tree would also prove single keys, which nobody asks of this chain.
 */
export class SetHash {
  readonly bytes: Buffer;
  items = 0;
  size = 0;

  constructor(bytes?: Uint8Array, { items, bytes: size } = { items: 0, bytes: 0 }) {
    this.bytes = Buffer.alloc(SUM_BYTES);
    if (bytes !== undefined) this.bytes.set(bytes);
    this.items = items;
    this.size = size;
  }

  entry({ key, createRevision, modRevision, version, lease, org, valueHash, bytes }: Entry, sign: 1 | -1): void {
    this.#add(`e ${createRevision} ${modRevision} ${version} ${lease} ${valueHash} ${org.length} ${org}${key}`, sign);
    this.size += sign * bytes;
  }

  deadline(name: string, untilMs: number, sign: 1 | -1): void {
    this.#add(`d ${untilMs} ${name}`, sign);
    this.size += sign * name.length;
  }

  #add(element: string, sign: 1 | -1): void {
    const lanes = createHash('shake256', { outputLength: SUM_BYTES }).update(element, 'latin1').digest();
    const from = new DataView(lanes.buffer, lanes.byteOffset, SUM_BYTES);
    const to = new DataView(this.bytes.buffer, this.bytes.byteOffset, SUM_BYTES);
    for (let at = 0; at < SUM_BYTES; at += 2)
      to.setUint16(at, to.getUint16(at, true) + sign * from.getUint16(at, true), true);
    this.items += sign;
  }
}

export function appHashOf(counters: Counters, sum: Uint8Array): Hash {
  const { revision, compacted, lastLease, mainHeight, items, bytes, validators, validatorsSince } = counters;
  const numbers = [revision, compacted, lastLease, mainHeight, items, bytes, validatorsSince].join(' ');
  const set = validatorsHashOf(validators, nativeBackend.sha256);
  return createHash('sha256').update(`kubectl-chain/store-app/v1\0${numbers} ${set}`).update(sum).digest('hex') as Hash;
}
