import { randomUUID } from 'node:crypto';
import type { AdmissionLedger, AdmissionOutcome, NearApproval } from '../../src/ports/admission-ledger.ts';
import type { Application } from '../../src/ports/application.ts';
import type { LedgerReader } from '../../src/ports/ledger-reader.ts';
import type { ChangeAttestation } from '../../src/types/change.ts';
import type { LoadShedder } from './load-shedder.ts';
import type { MutationSubmitter, RequestedChange } from './mutation-submitter.ts';
import type { QuorumCheck } from './quorum-check.ts';
import type { KnownRefusals } from './known-refusals.ts';
import { Replays } from './replays.ts';
import type { TicketService } from './tickets.ts';

interface Deps {
  readonly reader: Pick<LedgerReader, 'evaluate' | 'warnedBy' | 'waitingProposal' | 'senderOf'> &
    Pick<Application, 'info'>;
  readonly clusterKey: AdmissionLedger['clusterKey'];
  readonly readBarrier: AdmissionLedger['readBarrier'];
  readonly awaitEarlierWrites: AdmissionLedger['awaitEarlierWrites'];
  /** The stages of a change, in their order. */
  readonly quorum: QuorumCheck;
  readonly knownRefusals: KnownRefusals;
  readonly shedder: LoadShedder;
  readonly mutations: MutationSubmitter;
  readonly tickets?: Pick<TicketService, 'answer'>;
  readonly nearApproval?: (attestation: ChangeAttestation, body: Uint8Array) => NearApproval | undefined;
  readonly now: () => number;
  readonly warn: (message: string, details: object) => void;
}

/** Submits the change of a request as a signed transaction, and returns the decision of the quorum. */
export function createAdmissionLedger(deps: Deps): AdmissionLedger {
  const replays = new Replays();
  const { tickets } = deps;
  return {
    evaluate: (change) => deps.reader.evaluate(change),
    warnedBy: (attributes) => deps.reader.warnedBy(attributes),
    waitingProposal: (attributes) => deps.reader.waitingProposal(attributes),
    senderOf: (attributes) => deps.reader.senderOf(attributes),
    clusterKey: deps.clusterKey,
    readBarrier: deps.readBarrier,
    awaitEarlierWrites: deps.awaitEarlierWrites,
    appVersion: () => deps.reader.info().appVersion,
    ...(tickets && { ticketAnswer: (user, use) => tickets.answer(user, use) }),
    async decide(attestation, body, deadlineMs, command, imperative) {
      try {
        const outcome = await replays.decide(attestation, deps.now(), () =>
          decide(deps, { attestation, body, command, imperative, deadlineMs }),
        );
        if (outcome.kind !== 'refused' || outcome.proposal?.state !== 'OPEN') return outcome;
        const near = deps.nearApproval?.(attestation, body);
        return near === undefined ? outcome : { ...outcome, otherApproved: near.proposal, differences: near.paths };
      } catch (error) {
        deps.warn('a change could not be submitted', { reason: (error as Error).message });
        return { kind: 'unavailable', code: 'NODE_NOT_READY' };
      }
    },
  };
}

/** The first stage that has an outcome answers. Only the last one makes a transaction. */
async function decide(deps: Deps, change: RequestedChange): Promise<AdmissionOutcome> {
  const { reader, quorum, knownRefusals, shedder, mutations } = deps;
  const { attestation } = change;
  const early = (await quorum.outcomeOf(change)) ?? (await knownRefusals.outcomeOf(change));
  if (early !== undefined) return early;

  const { kind } = reader.evaluate(attestation);
  const rules = mutations.currentRules();
  const needsVotes = kind === 'needs-votes';
  const refund = needsVotes ? await shedder.chargeRefusal(attestation) : () => undefined;
  if (refund === null) return { kind: 'overloaded', code: 'ADMISSION_REFUSED_OFTEN' };
  let isSent = false;
  try {
    if (await shedder.wouldTimeOut(change)) return { kind: 'overloaded', code: 'ADMISSION_QUEUE_LONG' };
    // Only voters read command lines, and nobody votes on an admitted change.
    const submitted = needsVotes ? change : { ...change, command: undefined, imperative: undefined };
    const outcome = await mutations.submit(
      submitted,
      { ...rules, isMatched: kind !== 'unmatched' },
      () => (isSent = true),
    );
    const isExpired = outcome.kind === 'unavailable' && outcome.code === 'OUTCOME_TOO_LATE';
    if (!isExpired || deps.now() >= change.deadlineMs) return outcome;
    // The chain lets a matched change expire if it was evaluated by earlier rules. An unmatched one skips the read barrier, so this node may have
    // lacked the block of a new policy. Any other may have waited for its block while an epoch ended, as one does whenever a replica joins or leaves.
    const isOutdated =
      kind === 'unmatched'
        ? reader.evaluate(attestation).kind !== 'unmatched'
        : mutations.currentRules().epoch !== rules.epoch;
    if (!isOutdated) return outcome;
    // The chain takes one attestation of a node for each uid.
    return await decide(deps, { ...change, attestation: { ...attestation, admissionUid: randomUUID() } });
  } finally {
    // If no validator can have the transaction, there is no record, and the refusal does not count for the user.
    if (!isSent) refund();
  }
}
