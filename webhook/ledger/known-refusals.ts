import { setTimeout as sleep } from 'node:timers/promises';
import { isAttach } from '../../src/change/index.ts';
import type { AdmissionLedger, AdmissionOutcome } from '../../src/ports/admission-ledger.ts';
import type { LedgerReader } from '../../src/ports/ledger-reader.ts';
import type { Hash } from '../../src/types/brand.ts';
import { isDescribedByNoFile } from '../refusal/next-steps.ts';
import { timeLeftMs, type PutBody, type RequestedChange } from './mutation-submitter.ts';
import { brakedOutcome } from './outcome.ts';

/** Each wait takes at most this share of the time that a request has left; the rest is for a decision of the chain. */
const WAIT_SHARE = 0.5;
const POLL_MS = 50;

interface Deps {
  readonly reader: Pick<
    LedgerReader,
    | 'evaluate'
    | 'refusedOpenProposal'
    | 'awaitsReport'
    | 'brakeOn'
    | 'plannedStop'
    | 'countsOf'
    | 'approvedFor'
    | 'previousProposal'
    | 'lostRace'
  >;
  readonly readBarrier: AdmissionLedger['readBarrier'];
  readonly awaitEarlierWrites: AdmissionLedger['awaitEarlierWrites'];
  readonly now: () => number;
  readonly putBody: PutBody;
  /** Keeps a body for at least a few minutes. */
  readonly lendBody?: PutBody;
  readonly hasCommand: (body: Hash) => boolean;
  /** Counts another refusal for this open proposal. */
  readonly refusedAgain: (proposal: number) => void;
}

/**
 * Refuses from committed state, without a transaction, a change that has an open proposal, was rejected, is approved for a later time or another
 * user, or is stopped by a brake. A controller may retry a refused write without end, and must not fill the log.
 */
export class KnownRefusals {
  readonly #deps: Deps;

  constructor(deps: Deps) {
    this.#deps = deps;
  }

  /** Undefined if the chain must decide. */
  async outcomeOf(change: RequestedChange): Promise<AdmissionOutcome | undefined> {
    const { reader, readBarrier, awaitEarlierWrites, now, putBody, lendBody, hasCommand, refusedAgain } = this.#deps;
    const { attestation, command } = change;
    if (reader.evaluate(attestation).kind === 'unmatched') return undefined;
    // A missing block may have the deciding vote. Or it has the proposal: then the other webhooks refuse from their state, and an attestation of this
    // node would wait for theirs in vain.
    if (!(await readBarrier(timeLeftMs(change, now()) * WAIT_SHARE))) return undefined;
    // The record of an earlier write may turn the request into a repair of drift, or show that another Pod has the name to which somebody attaches.
    if (isAttach(attestation.attributes) || reader.evaluate(attestation).kind === 'needs-votes')
      await awaitEarlierWrites(attestation.attributes, timeLeftMs(change, now()) * WAIT_SHARE);
    await this.#untilReported(change);
    const brake = reader.brakeOn(attestation);
    if (brake !== null) return brakedOutcome(brake, null, null);
    const open = reader.refusedOpenProposal(attestation);
    if (open === null) return undefined;

    refusedAgain(open.proposal.id);
    if (open.code === 'GOVERNANCE_REJECTED') {
      // The rejection deletes the body, and the answer may tell the user to propose it again.
      if (isDescribedByNoFile(attestation.attributes)) await lendBody?.(change);
    } else if (command !== undefined && !hasCommand(attestation.bodyHash)) {
      // The command line of the first request may be on nodes that are gone, or that did not keep it.
      await putBody(change);
    }
    const counts = reader.countsOf(open.proposal);
    const isApproved = open.proposal.state === 'APPROVED' && open.code !== 'GOVERNANCE_REJECTED';
    const otherApproved = isApproved ? null : reader.approvedFor(attestation.attributes);
    const previous = isApproved ? null : reader.previousProposal(open.proposal);
    const { state, grants } = open.proposal;
    const plannedStop = state === 'OPEN' ? reader.plannedStop(attestation.attributes, grants) : undefined;
    return {
      kind: 'refused',
      ...open,
      counts,
      otherApproved,
      previous,
      lostRace: state === 'OPEN' ? reader.lostRace(attestation.attributes, previous?.id) : undefined,
      plannedStop,
      leaseMs: null,
      height: null,
      leaf: null,
    };
  }

  /**
   * A client can be quicker than the nodes, and does not try again. The last ballot may precede the report that a node has the bodies, and
   * `kubectl run -it` may attach before observers have reported its Pod.
   */
  async #untilReported(change: RequestedChange): Promise<void> {
    const { reader, now } = this.#deps;
    const endMs = performance.now() + timeLeftMs(change, now()) * WAIT_SHARE;
    while (reader.awaitsReport(change.attestation) && performance.now() < endMs) await sleep(POLL_MS);
  }
}
