import type { Decision } from '../../types/transaction.ts';

/** Each decision that `audit` shows, with the one that the log has for it. */
export const RECORDED_AS = {
  ADMITTED: 'ADMITTED',
  /** A policy in mode `warn` would have refused the change if it were enforced. */
  WARNED: 'ADMITTED',
  /** The change needed votes, and was admitted without them. */
  'BREAK-GLASS': 'ADMITTED',
  RECORDED: 'RECORDED',
  REFUSED: 'REFUSED',
  WAITING: 'WAITING',
  DONE: 'DONE',
  EXPIRED: 'EXPIRED',
  DUPLICATE: 'DUPLICATE',
  INVALID: 'INVALID',
  /** A node admitted a write of the open zone because the chain could not decide. */
  'NO-QUORUM': 'RECORDED',
  /** The change needed no votes because it leads to a baseline. */
  ADOPTED: 'ADMITTED',
  /** An access for an incident admitted the request. */
  ACCESS: 'ADMITTED',
} satisfies Record<string, Decision>;

export type ShownDecision = keyof typeof RECORDED_AS;

/** What `audit --decision` accepts. */
export const decisions = Object.keys(RECORDED_AS) as readonly ShownDecision[];
