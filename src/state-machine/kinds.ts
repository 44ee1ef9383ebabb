import * as modules from '../modules/kinds.ts';
import type { Kinds, DueRules, Kind } from '../execution/kind.ts';
import { mergeTables } from '../schema/merge-tables.ts';
import type { ConfigKinds, Execution } from '../execution/execution.ts';
import type { Payload } from '../types/transaction.ts';
import { takeDue } from '../execution/due.ts';

/** These assignments do not compile while a module lacks a kind that its `types.ts` declares. */
const kinds: Kinds = mergeTables(modules, 'transactions');
export const configKinds: ConfigKinds = mergeTables(modules, 'configChanges');
const dueRules: DueRules = mergeTables(modules, 'dueTransitions');

export const kindOf = ({ kind }: Payload): Kind<Payload> => kinds[kind] as Kind<Payload>;

/** Runs first in every block: the transitions that only depend on time, oldest first. */
export function runDueTransitions(x: Execution): void {
  for (const { dueMs, id } of takeDue(x)) {
    x.ranDue.add(`${dueMs} ${id}`);
    const parts = id.split('/');
    // The ids of proposals begin with their number.
    const [name = '', ...rest] = /^\d/.test(id) ? ['proposal', ...parts] : parts;
    const run = dueRules[name];
    if (run === undefined) throw new Error(`unknown scheduled transition ${id}`);
    run(x, ...rest);
  }
}
