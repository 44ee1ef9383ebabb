import type { ChainReader } from '../../../../../src/client/reader.ts';
import { objectName } from '../../../../../src/client/sentences/objects.ts';
import { timeOf } from '../../../../../src/client/time-text.ts';
import { changeTitle } from '../../../../../src/codec/change-title.ts';
import { nativeBackend } from '../../../../../src/crypto/index.ts';
import { ChainError } from '../../../../../src/errors/chain-error.ts';
import type { ReadDocuments } from '../../../../../src/execution/documents.ts';
import { approvalStatus } from '../../../../../src/modules/admission/approval-status.ts';
import { goesBack } from '../../../../../src/modules/admission/grants/rules.ts';
import { brakeOn } from '../../../../../src/modules/emergency/brake.ts';
import { PLANNED_BRAKES_KEY } from '../../../../../src/modules/emergency/state-keys.ts';
import type { Proposal } from '../../../../../src/modules/proposals/types.ts';
import type { ChangeAttributes } from '../../../../../src/types/change.ts';
import type { UsedGrant } from '../../../../../src/types/grant.ts';
import type { Identity } from '../../../core/chain/identity.ts';
import { attestRulesInForce } from '../../../../../src/review/chain/policies-in-force.ts';
import { clusterOf } from '../../../core/chain/session.ts';
import { evaluateOnState } from '../../../../../src/review/chain/state-documents.ts';
import type { PredictedRequest } from '../../../core/prediction/canonical.ts';
import type { ClusterRequests } from '../../../core/prediction/cluster-requests.ts';
import { lostRaceError, notAppliedError, whoCameFirst } from '../../../../../src/review/context/race.ts';
import { tell } from '../../../core/terminal/tell.ts';
import { isAboutToLapse } from '../apply.ts';
import { canonicalForms, governingPolicies, isUnchanged } from '../governed-changes.ts';
import { plannedStopFor } from '../../../../../src/modules/admission/permission.ts';

/** A request that changes something, and that the gate would admit. */
export interface Step {
  readonly request: PredictedRequest;
  readonly attributes: ChangeAttributes;
  /** An earlier request holds its approval, until observers have seen that nothing was stored. */
  readonly isHeld: boolean;
  /** Only the time for a rollback admits it. */
  readonly isRollback: boolean;
}

/**
 * Judges all requests by the chain's own rules before the first is sent: a refusal would open another proposal, and leave the files applied in part.
 * `proposed` has the requests as the author saw them. Throws CLI_NOT_APPLIED, GOVERNANCE_BRAKE.
 */
export async function planSteps(
  proposed: ClusterRequests,
  identity: Identity,
  requests: readonly PredictedRequest[],
  approved: readonly Proposal[],
): Promise<readonly Step[]> {
  const { session } = proposed;
  const cluster = await clusterOf(session);
  const rules = await attestRulesInForce(session);
  const formed = await canonicalForms(session, identity, cluster.name, requests, rules);
  const changed = formed.filter((one) => !isUnchanged(one));
  // The chain has opened these windows, even if this machine's clock is behind.
  const nowMs = Math.max(session.reader.requestTimeMs(), ...approved.map(({ grants }) => grants?.notBeforeMs ?? 0));
  const judged = await evaluateOnState(session.reader, (docs) =>
    changed.map(({ change, request }) => {
      const { attributes } = change;
      const matched = governingPolicies(cluster, rules.policies, attributes);
      const status = statusWithStoppedRights(docs, nativeBackend.sha256, matched, change, nowMs, rules.appVersion);
      const isRollback = status.kind === 'valid-result' && status.grant !== undefined && isWayBack(status.grant);
      const brake = matched.length === 0 ? undefined : brakeOn(docs, attributes, nowMs);
      const planned = plannedStopFor(docs, nativeBackend.sha256, status, attributes, nowMs);
      return { request, attributes, replicas: change.commitment.replicas, status, isRollback, brake, planned };
    }),
  );
  const seen = await canonicalForms(session, undefined, cluster.name, proposed.requests, rules);
  const steps: Step[] = [];
  const warnings: string[] = [];
  for (const { request, attributes, replicas, status, isRollback, brake, planned } of judged) {
    const isHeld = status.kind === 'pending' && status.use?.state === 'RESERVED';
    const isAdmitted = isHeld || ['unmatched', 'usable', 'valid-result'].includes(status.kind);
    const isDeletion = request.operation === 'DELETE';
    // The gate would also let the files undo what a colleague did during the vote, by a free change or a rollback.
    const isVoted = status.kind === 'usable' || isHeld;
    const isSeen = isVoted || seen.some(({ change }) => covers(change.attributes, attributes));
    const isUnseen = !isSeen || (isRollback && approved.length > 0);
    if (!isAdmitted || isUnseen) throw await notCovered(session.reader, attributes, approved, nowMs);
    if (brake !== undefined) throw new ChainError('GOVERNANCE_BRAKE', { org: brake.org, until: timeOf(brake.untilMs) });
    if (planned !== undefined)
      throw new ChainError('GOVERNANCE_BRAKE', {
        org: `the planned brake/${planned.id}`,
        until: timeOf(planned.untilMs),
      });
    if (
      isDeletion &&
      request.recreates !== undefined &&
      status.kind === 'usable' &&
      isAboutToLapse(status.proposal, nowMs)
    )
      throw new ChainError('CLI_NOT_APPLIED', {
        reason: `after ${changeTitle(attributes)}, the approval may expire before the object is created again`,
      });
    // An approval outlasts a scaling, because autoscalers do that all the time.
    const was = seen.find(({ change }) => changeTitle(change.attributes) === changeTitle(attributes))?.change.commitment
      .replicas?.was;
    if (replicas !== undefined && typeof was === 'number' && ![was, replicas.asked, null].includes(replicas.was))
      warnings.push(
        `warning: this also scales ${objectName(attributes)} from ${replicas.was} to ${replicas.asked} replicas, because it was scaled during the vote. If an autoscaler manages it, remove the replicas from your files`,
      );
    steps.push({ request, attributes, isHeld, isRollback });
  }
  tell(session.terminal, ...warnings);
  return steps;
}

/** The chain treats a right that a planned brake stops as absent. Here it counts, so that the refusal can name the brake. */
export const statusWithStoppedRights: typeof approvalStatus = (docs, ...request) => {
  const status = approvalStatus(docs, ...request);
  if (status.kind === 'usable' || status.kind === 'valid-result') return status;
  const withoutBrakes: ReadDocuments = { get: (key) => (key === PLANNED_BRAKES_KEY ? undefined : docs.get(key)) };
  return approvalStatus(withoutBrakes, ...request);
};

const isWayBack = ({ name }: UsedGrant): boolean => name === 'revert' || goesBack(name);

function covers(seen: ChangeAttributes, now: ChangeAttributes): boolean {
  if (seen.name !== now.name || changeTitle(seen) !== changeTitle(now)) return false;
  return now.operation === 'CREATE' || (seen.uid === now.uid && now.paths.every((path) => seen.paths.includes(path)));
}

async function notCovered(
  reader: ChainReader,
  attributes: ChangeAttributes,
  approved: readonly Proposal[],
  nowMs: number,
): Promise<ChainError> {
  const ended = approved.find((one) => one.unused !== 'READY' || (one.deadlineExecutionMs ?? 0) < nowMs);
  if (ended !== undefined) return notAppliedError(reader, ended);
  const what = `${changeTitle(attributes)} is not what was approved`;
  const winner = await whoCameFirst(reader, approved, [attributes]);
  if (winner !== undefined) return lostRaceError(what, winner);
  return new ChainError('CLI_NOT_APPLIED', { reason: `${what}: the object or its policy has changed in the meantime` });
}
