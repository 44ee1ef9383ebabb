import { configTitle } from '../../../src/client/config-title.ts';
import type { LoggedRecord } from '../../../src/client/log-range.ts';
import { actorOf } from '../../../src/ledger/audit-index.ts';
import { jsonText } from '../output/json.ts';
import { isHousekeeping, subjectOf } from '../records/transaction-views.ts';

/** The place of a line. `chain`: the first 16 digits of the genesis hash. */
export interface Cursor {
  readonly chain: string;
  readonly index: number;
  readonly entry: number;
}

export interface Line extends Cursor {
  /** With its newline. */
  readonly text: string;
}

export function parseCursor(text: string): Cursor | undefined {
  const [, chain, index, entry] = /^([0-9a-f]{16}):(\d{1,15}):(\d{1,6})$/.exec(text) ?? [];
  return chain === undefined ? undefined : { chain, index: Number(index), entry: Number(entry) };
}

export const isAfter = (a: Cursor, b: Cursor): boolean =>
  a.index > b.index || (a.index === b.index && a.entry > b.entry);

/** Made only from the record, never from today's state: every reader gets the same bytes at any time. Fields may be added, never removed. */
export function linesOf(chain: string, { index, leaf, transaction }: LoggedRecord, timeMs: number): readonly Line[] {
  const { payload } = transaction;
  const { result } = leaf;
  const stored =
    payload.kind === 'observation'
      ? payload.results.map(({ decision, persisted }) => ({ index: decision, persisted }))
      : [];
  if (isHousekeeping(payload) && stored.length === 0) return [];
  const actors =
    payload.kind === 'spooled-record'
      ? payload.entries.map((one) => ('gap' in one ? payload.node : one.attributes.user))
      : [actorOf(payload)];
  return actors.map((actor, entry) => {
    const line = {
      cursor: `${chain}:${index}:${entry}`,
      time: new Date(timeMs).toISOString(),
      index,
      entry,
      height: leaf.height,
      type: payload.kind,
      actor,
      ...subjectOf(payload, { result, entry, state: new Map() }),
      decision: result.decision,
      code: result.code,
      proposal: result.proposal ?? ('proposal' in payload ? payload.proposal : null),
      binding: result.binding ?? '',
      witnesses: result.witnesses,
      ticket: payload.kind === 'mutation' && payload.ticket !== undefined,
      configuration: payload.kind === 'proposal' ? payload.config.map(configTitle) : [],
      stored,
      transaction: transaction.hash,
    };
    return { chain, index, entry, text: `${jsonText(line)}\n` };
  });
}
