import { killsAtAbciCall } from './abci.ts';
import * as admission from './admission.ts';
import * as catchUp from './catch-up.ts';
import * as consensus from './consensus.ts';
import { accusesSettings, metersTenfold } from './observer.ts';
import type { Fault } from './wrap.ts';

const HOUR_MS = 3_600_000;

export const FAULTS = {
  'allows-everything': admission.allowsEverything,
  'omits-path': admission.omitsPath,
  'names-mallory': admission.namesMallory,
  'attests-approved-content': admission.attestsApprovedContent,
  'signs-any-write': admission.signsAnyWrite,
  'forgets-used-tickets': admission.forgetsUsedTickets,
  'crashes-after-ticket': admission.crashesAfterTicket,
  'crashes-with-spooled-batch': admission.crashesWithSpooledBatch,
  'spool-disk-hangs': admission.spoolDiskHangs,
  'clock-hour-ahead': consensus.clockOffBy(HOUR_MS),
  'clock-hour-behind': consensus.clockOffBy(-HOUR_MS),
  'clock-runs-slowly': consensus.clockRunsSlowly,
  'signs-twice': consensus.signsTwice,
  'diverges-on-admitted': consensus.divergesOn('ADMITTED'),
  'diverges-on-refused': consensus.divergesOn('REFUSED'),
  'accepts-mutations': consensus.acceptsMutations,
  'skips-wal': consensus.skipsWal,
  'forgets-signatures': consensus.forgetsSignatures,
  'store-loses-writes': consensus.storeLosesWrites,
  'store-hangs': consensus.storeHangs,
  'kills-at-abci-call': killsAtAbciCall,
  'serves-wrong-blocks': catchUp.servesWrongBlocks,
  'serves-wrong-buckets': catchUp.servesWrongBuckets,
  'misses-first-block': catchUp.missesFirstBlock,
  'misses-blocks-beyond-30': catchUp.missesBlocksBeyond(30),
  'stalls-snapshot': catchUp.stallsSnapshot,
  'meters-tenfold': metersTenfold,
  'accuses-settings': accusesSettings,
} as const satisfies Readonly<Record<string, Fault>>;

export type FaultName = keyof typeof FAULTS;
