import type { TimedSet } from '../../../../../src/client/approvals/period.ts';
import type { LoggedBlock, LoggedRecord, LogRange } from '../../../../../src/client/log-range.ts';
import { documentOf, type StateValues } from '../../../../../src/client/state-values.ts';
import type { LoadedGenesis } from '../../../../../src/ledger/index.ts';
import type { Proposal } from '../../../../../src/modules/proposals/types.ts';
import type { StateKey } from '../../../../../src/types/brand.ts';
import type { Place } from '../places.ts';

/** The kinds of record that a node can list. */
export const LISTED_KINDS = ['guard-seen', 'key-freeze', 'directory-report'] as const;

/** The records that mark a gap of a spool, or those of one kind. */
export type Sought = 'gap-marks' | (typeof LISTED_KINDS)[number];

export interface Excerpt {
  /** The records before this leaf have no topics, and must all be read. */
  readonly from: number;
  /** Oldest first. */
  readonly blocks: readonly BlockPart[];
  /** The proposals that its records name, in their order. */
  readonly proposals: readonly number[];
}

/** Some or all records of one block. */
export interface BlockPart {
  readonly block: Pick<LoggedBlock['block'], 'timeMs' | 'appVersion'>;
  readonly records: readonly LoggedRecord[];
}

export interface Shortcuts {
  /** The ids of all proposals that can matter to a report although none of its records names them. */
  readonly unusualProposals: () => Promise<readonly number[]>;
  readonly excerpt: (places: readonly Place[], range: LogRange) => Promise<Excerpt | undefined>;
}

/** Everything that the account of a period reads: from nodes, or from an export. Each answer is proven. */
export interface Source {
  /** An export of 0.3 or earlier, which has no proofs about gates, objections and late tickets. */
  readonly isEarlierExport?: boolean;
  /** Present if the source can prove what a report may skip. */
  readonly shortcuts?: Shortcuts | undefined;
  genesis(): Promise<LoadedGenesis>;
  validatorSets(): Promise<readonly TimedSet[]>;
  /** The size of the log at this time. */
  sizeAt(timeMs: number): Promise<number>;
  /** Up to the last block at most. A block whose beginning is not in the range lacks these records. */
  blocks(range: LogRange): AsyncIterable<LoggedBlock>;
  /** `object`: the audit key of an object whose earlier records will be asked for next. */
  record(index: number, object?: string): Promise<LoggedRecord>;
  timeOf(record: LoggedRecord): Promise<number>;
  /** Oldest first. A source can omit some: callers must compare gap marks with the state, and a missing sighting or freeze only makes a gate look absent, or a key valid, for longer. */
  search(sought: Sought): Promise<readonly LoggedRecord[]>;
  /** As of the last block or any later one, so callers must ignore what happened after that block. */
  state(keys: readonly string[]): Promise<StateValues['values']>;
  /** Like `state`, also for those that have left it; without those that the source lacks. */
  proposals(ids: readonly number[]): Promise<readonly Proposal[]>;
}

export async function documentsOf<T>(
  source: Source,
  keys: readonly StateKey<T>[],
): Promise<readonly (T | undefined)[]> {
  if (keys.length === 0) return [];
  const values = await source.state(keys);
  return keys.map((key) => documentOf(values, key));
}

export function marksGap({ transaction: { payload } }: LoggedRecord): boolean {
  return payload.kind === 'spooled-record' && payload.entries.some((one) => 'gap' in one);
}
