/** Writes of the open zone that a node admitted without a quorum. */
import { hash } from 'node:crypto';
import type { LoggedRecord } from '../../client/log-range.ts';
import type { MutationPayload, RecordedChange } from '../../modules/admission/types.ts';
import type { AttestedChange } from '../../types/change.ts';

/** Covers the life of an attestation, and the difference between the clocks of two nodes. */
const SAME_WRITE_MS = 30_000;
/** A full spool may reach the log before that of the other webhook. */
const SPOOLED_MAX = 50_000;
/** An attestation that timed out is only a few blocks away from the spooled entry of its write. */
const ADMITTED_MAX = 2_000;

export const undecidedText = (code: string): string =>
  `admitted without a quorum (${code}): no validator checked it, and the log does not have its content`;

export interface UndecidedWrite {
  readonly change: RecordedChange;
  readonly code: string;
  /** Of its first entry. */
  readonly index: number;
  readonly entry: number;
  /** Grows with the entries of other nodes about the same write. */
  readonly witnesses: readonly Witness[];
  /** An earlier record by which the chain admitted the same write, too late for the node. */
  readonly admitted: number | undefined;
}

interface Witness {
  readonly org: string;
  readonly index: number;
}

/**
 * The node of each webhook spools a write, and its attestation may still get into a block. The API server gives each webhook another uid, so the records
 * of one write are recognised by content and time.
 */
export class UndecidedWrites {
  readonly #spooled = new RecentWrites<Witness[]>(SPOOLED_MAX);
  readonly #admitted = new RecentWrites<number>(ADMITTED_MAX);

  /** The record in which a node has spooled this write before. */
  spooledIn({ attestation, notAfterMs }: MutationPayload): number | undefined {
    if (this.#spooled.isEmpty || attestation.attributes.uid === '') return undefined;
    return this.#spooled.near(keyOf(attestation), notAfterMs)[0]?.[0]?.index;
  }

  /** Takes the records in the order of the log, and returns the writes that no other node has spooled before. */
  add({
    index,
    leaf: { result },
    transaction: { payload },
  }: Pick<LoggedRecord, 'index' | 'leaf' | 'transaction'>): readonly UndecidedWrite[] {
    if (payload.kind === 'mutation' && result.decision === 'ADMITTED')
      this.#admitted.add(keyOf(payload.attestation), payload.notAfterMs, index);
    if (payload.kind !== 'spooled-record' || result.decision !== 'RECORDED') return [];
    const witness = { org: payload.node, index };
    return payload.entries.flatMap((change, entry) => {
      if ('gap' in change || change.undecided === undefined) return [];
      const [key, atMs] = [keyOf(change), change.receivedMs];
      const earlier = this.#spooled.near(key, atMs).find((all) => all.every(({ org }) => org !== witness.org));
      if (earlier !== undefined) {
        earlier.push(witness);
        return [];
      }
      const witnesses = [witness];
      this.#spooled.add(key, atMs, witnesses);
      // Without a uid, as for a connection, two requests can be equal.
      const admitted = change.attributes.uid === '' ? undefined : this.#admitted.near(key, atMs).at(-1);
      return [{ change, code: change.undecided, index, entry, witnesses, admitted }];
    });
  }
}

/** Has every attribute, so that a false entry cannot hide a true one. Those of the log are in canonical order. */
function keyOf({ attributes, commitment }: Pick<AttestedChange, 'attributes' | 'commitment'>): string {
  return hash('sha256', JSON.stringify([{ ...attributes, unmet: undefined }, commitment.strict]), 'base64');
}

/** Values by write and time. It keeps those of the last `max` writes at least, and twice as many at most. */
class RecentWrites<T> {
  readonly #max: number;
  #older = new Map<string, T[]>();
  #newer = new Map<string, T[]>();

  constructor(max: number) {
    this.#max = max;
  }

  get isEmpty(): boolean {
    return this.#newer.size === 0;
  }

  add(key: string, atMs: number, value: T): void {
    if (this.#newer.size >= this.#max) [this.#older, this.#newer] = [this.#newer, new Map()];
    const slot = slotOf(key, atMs);
    this.#newer.set(slot, [...(this.#newer.get(slot) ?? []), value]);
  }

  near(key: string, atMs: number): readonly T[] {
    const slots = [-SAME_WRITE_MS, 0, SAME_WRITE_MS].map((offsetMs) => slotOf(key, atMs + offsetMs));
    return slots.flatMap((slot) => [...(this.#older.get(slot) ?? []), ...(this.#newer.get(slot) ?? [])]);
  }
}

const slotOf = (key: string, atMs: number): string => `${key} ${Math.floor(atMs / SAME_WRITE_MS)}`;
