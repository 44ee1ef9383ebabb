import { utf8Decode, utf8Encode } from '../../src/codec/index.ts';
import type { AdmissionLedger } from '../../src/ports/admission-ledger.ts';
import type { PeerNetwork } from '../../src/ports/network.ts';
import type { ValidatorId } from '../../src/types/brand.ts';
import { objectKey, type SpooledObjects } from './spooled-objects.ts';

/** A spool that needs longer has a backlog, which must not hold up every request. */
const SPOOL_WAIT_MAX_MS = 2_000;
/** A replica that does not say by then whether it has such a write is not waited for. */
const REPLICA_ANSWER_MS = 100;

interface Deps {
  readonly allowedAreRecorded: (limitMs: number) => Promise<boolean>;
  readonly spooled: Pick<SpooledObjects, 'untilRecorded'>;
  /** The other replicas of this node that it reaches. The earlier write may have gone to any of them. */
  readonly replicas: () => readonly ValidatorId[];
  readonly network: Pick<PeerNetwork, 'request'>;
  readonly readBarrier: (limitMs: number) => Promise<boolean>;
}

/**
 * A write that needs no votes is answered before it is in the log: receipts admit it, or it waits in the spool. A tool that repairs drift is quicker
 * than that block, and without the record its old object looks like a write around the gate, which only votes may undo.
 */
export const awaitingEarlierWrites =
  (deps: Deps): AdmissionLedger['awaitEarlierWrites'] =>
  async (object, limitMs) => {
    const [key, spoolMs] = [objectKey(object), Math.min(limitMs, SPOOL_WAIT_MAX_MS)];
    await Promise.all([
      deps.allowedAreRecorded(limitMs),
      deps.spooled.untilRecorded(key, spoolMs),
      ...deps.replicas().map((replica) => untilRecordedAt(deps, replica, key, spoolMs)),
    ]);
  };

async function untilRecordedAt(
  { network, readBarrier }: Deps,
  replica: ValidatorId,
  key: string,
  limitMs: number,
): Promise<void> {
  const endMs = performance.now() + limitMs;
  const leftMs = (): number => Math.max(1, endMs - performance.now());
  try {
    const [has] = await network.request(replica, 'has-spooled', utf8Encode(key), Math.min(limitMs, REPLICA_ANSWER_MS));
    if (has !== 1) return;
    await network.request(replica, 'until-recorded', utf8Encode(key), leftMs());
    await readBarrier(leftMs());
  } catch {
    // The request goes on with what this replica knows, as it does after its own spool has taken too long.
  }
}

/** Answers these two requests of another replica. */
export async function serveSpooled(
  spooled: SpooledObjects | undefined,
  method: 'has-spooled' | 'until-recorded',
  request: Uint8Array,
): Promise<Uint8Array> {
  const key = utf8Decode(request);
  if (method === 'until-recorded') await spooled?.untilRecorded(key, SPOOL_WAIT_MAX_MS);
  return Uint8Array.of(Number(spooled?.has(key) === true));
}
