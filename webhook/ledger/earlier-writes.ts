import type { AdmissionLedger } from '../../src/ports/admission-ledger.ts';
import type { SpooledObjects } from './spooled-objects.ts';

/** A spool that needs longer has a backlog, which must not hold up every request. */
const SPOOL_WAIT_MAX_MS = 2_000;

interface Deps {
  readonly allowedAreRecorded: (limitMs: number) => Promise<boolean>;
  readonly spooled: Pick<SpooledObjects, 'untilRecorded'>;
}

/**
 * A write that needs no votes is answered before it is in the log: receipts admit it, or it waits in the spool. A tool that repairs drift is quicker
 * than that block, and without the record its old object looks like a write around the gate, which only votes may undo.
 */
export const awaitingEarlierWrites =
  ({ allowedAreRecorded, spooled }: Deps): AdmissionLedger['awaitEarlierWrites'] =>
  async (object, limitMs) => {
    const ofSpool = spooled.untilRecorded(object, Math.min(limitMs, SPOOL_WAIT_MAX_MS));
    await Promise.all([allowedAreRecorded(limitMs), ofSpool]);
  };
