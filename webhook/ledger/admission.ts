// This file connects the webhook to the log. It first looks for an answer that needs no new record: there is no quorum,
// the change already waits for votes, or the user is sending too much. Otherwise it passes the change to
// mutation-submitter.ts, and returns the decision.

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
  readonly reader: Pick<
    LedgerReader,
    'evaluate' | 'warnedBy' | 'waitingProposal' | 'isDeployer' | 'userOf' | 'senderOf' | 'isOneCompany'
  > &
    Pick<Application, 'info'>;
  readonly clusterKey: AdmissionLedger['clusterKey'];
  readonly readBarrier: AdmissionLedger['readBarrier'];
  readonly awaitEarlierWrites: AdmissionLedger['awaitEarlierWrites'];
  /** A change passes through the next four stages, in this order. */
  readonly quorum: QuorumCheck;
  readonly knownRefusals: KnownRefusals;
  readonly shedder: LoadShedder;
  readonly mutations: MutationSubmitter;
  readonly tickets?: Pick<TicketService, 'answer'>;
  readonly nearApproval?: (attestation: ChangeAttestation, body: Uint8Array) => NearApproval | undefined;
  readonly now: () => number;
  readonly warn: (message: string, details: object) => void;
}

/**
 * Creates the ledger that the webhook's steps use. It submits a change as a signed transaction, and returns the
 * quorum's decision.
 */
export function createAdmissionLedger(deps: Deps): AdmissionLedger {
  const replays = new Replays();
  const { tickets } = deps;
  return {
    evaluate: (change) => deps.reader.evaluate(change),
    warnedBy: (attributes) => deps.reader.warnedBy(attributes),
    waitingProposal: (attributes) => deps.reader.waitingProposal(attributes),
    isDeployer: (attributes) => deps.reader.isDeployer(attributes),
    userOf: (proposal) => deps.reader.userOf(proposal),
    isOneCompany: () => deps.reader.isOneCompany(),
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

/** Takes a change through the stages until one of them has an outcome. Only the last stage creates a transaction. */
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
    // Command lines are kept only for voters to read, so we drop them from a change that needs no votes.
    const submitted = needsVotes ? change : { ...change, command: undefined, imperative: undefined };
    const outcome = await mutations.submit(
      submitted,
      { ...rules, isMatched: kind !== 'unmatched' },
      () => (isSent = true),
    );
    const isExpired = outcome.kind === 'unavailable' && outcome.code === 'OUTCOME_TOO_LATE';
    if (!isExpired || deps.now() >= change.deadlineMs) return outcome;
    // A governed change expires if it was evaluated under a configuration that has since been replaced. That is not the
    // user's fault, so we try again in two cases. If no policy matched, we skipped the read barrier, and may have
    // missed the block that added a policy. Otherwise the receipt epoch may have ended while the change waited for its
    // block, as happens whenever a replica joins or leaves.
    const isOutdated =
      kind === 'unmatched'
        ? reader.evaluate(attestation).kind !== 'unmatched'
        : mutations.currentRules().epoch !== rules.epoch;
    if (!isOutdated) return outcome;
    // The chain accepts only one attestation from each node for a given uid, so the second attempt needs a new uid.
    return await decide(deps, { ...change, attestation: { ...attestation, admissionUid: randomUUID() } });
  } finally {
    // If the transaction cannot have reached any validator, it leaves no record, so it should not count against the
    // user's limit of refusals.
    if (!isSent) refund();
  }
}
