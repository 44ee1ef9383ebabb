import type { Decision } from '../../../../src/types/transaction.ts';
import type { ACCESS, ADOPTED, BREAK_GLASS, NO_QUORUM, WARNED } from './record.ts';

const known: Readonly<Record<Decision | typeof ACCESS | typeof ADOPTED | typeof WARNED | typeof BREAK_GLASS | typeof NO_QUORUM, true>> = {
  ADMITTED: true, WARNED: true, 'BREAK-GLASS': true, RECORDED: true, REFUSED: true, WAITING: true, DONE: true, EXPIRED: true, DUPLICATE: true, INVALID: true, 'NO-QUORUM': true,
  ADOPTED: true, ACCESS: true,
}; // prettier-ignore

/** What `audit --decision` accepts. */
export const decisions: readonly string[] = Object.keys(known);
