import { shortensGracePeriod } from '../../../change/index.ts';
import { isOrphaning } from '../../../codec/change-digest.ts';
import type { ChangeGrant } from '../../../types/grant.ts';
import { liveProposalIds, readProposal, useOf } from '../../proposals/proposals.ts';
import { objectHash } from '../../proposals/review-hashes.ts';
import { targetsOfProposal } from '../../proposals/targets.ts';
import type { Request, Standing } from '../request.ts';
import { acceptedState, type AcceptedState } from '../results/accepted-state.ts';
import { controllerOf } from '../../../execution/users.ts';
import { SINCE_VERSION } from '../../../types/rules.ts';
import { isMet } from '../../../governance/requirement.ts';
import type { ObjectState } from '../results/reviewed-base.ts';
import { changesOnlyMarks, holdsFor, isSecret, leadsTo, reverseOf } from '../results/leads-to.ts';
import { isBeyondDoubt } from '../results/way-back.ts';
import { dangerOf } from './dangers.ts';
import { hasLaterRelease } from './helm.ts';
import { canReturnWhole, isConfirmed, isNew, stageOf, usesOf } from './progress.ts';
import { holds } from './rights.ts';
import { rolloutOf } from './rollout.ts';
import { actionOf, GRANTS } from './rules.ts';
import { obstacleTo } from './window.ts';

/** The first grant that covers a request which is no first use. Every accepted state has those of drift repair. */
export function standingOf(request: Request, state: ObjectState): Standing | undefined {
  const { change, binding } = request;
  // Each restart needs a vote.
  if (binding !== 'result' || change.commitment.restart) return undefined;
  const { granted, approved } = state.results;
  const listed = granted?.names ?? [];
  for (const name of new Set([...listed, 'keep', 'clear'] as const)) {
    const reached = isAvailable(request, state, name) ? reachedResult(request, state, name) : undefined;
    const valid = reached === 'absent' ? approved[0] : reached;
    const proposal = valid?.proposal ?? granted?.proposal;
    if (reached === undefined || proposal === undefined) continue;
    if (!isGrantee(request, state, name) || dangerOf(request, state, name) !== undefined) continue;
    return {
      proposal,
      valid,
      switches: GRANTS[name].right === 'roll-back',
      isAdopted: valid?.adopted !== undefined,
      ...(granted && listed.includes(name) && { grant: { proposal: granted.proposal, name } }),
    };
  }
  return undefined;
}

/** Whether the grant is for this action, and for what has happened to the object so far. */
function isAvailable(request: Request, state: ObjectState, name: ChangeGrant): boolean {
  const { right, actions, after, times = Infinity } = GRANTS[name];
  const { granted } = state.results;
  if (!actions.includes(actionOf(request.change))) return false;
  if (granted === undefined) return true;
  if (usesOf(request, state, granted, name) >= times) return false;
  if (after === 'confirmed') return isConfirmed(request, granted);
  if (after === (granted.isRolledBack ? 'applied' : 'rolled-back')) return false;
  if (right !== 'roll-back') return true;
  const rollout = rolloutOf(request.docs, granted.proposal);
  // A later release may use these objects, although it did not change them.
  if (rollout === undefined || hasLaterRelease(request, granted.proposal, rollout)) return false;
  return name === 'reapply' ? canReturnWhole(request, granted, rollout) : isBeyondDoubt(state, granted, request.timeMs);
}

/** The result of the grant, if the request leads there. */
function reachedResult(request: Request, state: ObjectState, name: ChangeGrant): AcceptedState | 'absent' | undefined {
  const { change, matched } = request;
  const { operation, options } = change.attributes;
  const { granted } = state.results;
  const [own, previous] = state.results.approved;
  const reached = (target: AcceptedState | undefined, isThere: (one: AcceptedState) => boolean) =>
    target !== undefined && isThere(target) && holdsFor(request, state, target) ? target : undefined;
  // The review of a rollback or of a hook speaks only of ordinary deletions.
  const isHasty = shortensGracePeriod(change.attributes);
  const deletesCreated = (): boolean =>
    granted !== undefined && !isOrphaning(options) && !isHasty && isNew(request, state, granted);
  switch (GRANTS[name].result) {
    case 'reviewed':
      // What a rollback created again has another uid than the reviewed deletion.
      if (name === 'reapply' && operation === 'DELETE')
        return reached(own, ({ removed }) => !!removed && deletesCreated());
      return reached(own, (one) => leadsTo(change, one, matched, one.step?.delta));
    case 'stored':
      return reached(acceptedState(state.results), (one) => leadsTo(change, one, matched));
    case 'previous':
      return reached(previous, (one) =>
        [one.replicas, granted?.oldReplicas ?? null].some((replicas) =>
          leadsTo(change, { ...one, replicas }, matched, reverseOf(own?.step, change)),
        ),
      );
    case 'hook':
      // The next release begins by deleting the Jobs of this one.
      if (isHasty || (name === 'clear' && change.attributes.group !== 'batch')) return undefined;
      return reached(own, (one) =>
        operation === 'DELETE' ? !!one.passing && !!change.commitment.passing : leadsTo(change, one, matched),
      );
    case 'absent': {
      const requirements = (granted && rolloutOf(request.docs, granted.proposal)?.requirements) ?? [];
      return matched.every((policy) => isMet(policy, requirements, granted?.proposal)) && deletesCreated()
        ? 'absent'
        : undefined;
    }
    case 'any':
      return undefined;
  }
}

function isGrantee(request: Request, state: ObjectState, name: ChangeGrant): boolean {
  const { docs, sha256, change, appVersion } = request;
  const { results } = state;
  const rollout = results.granted && rolloutOf(docs, results.granted.proposal);
  const has = (grant: ChangeGrant): boolean => holds(request, results, rollout, grant, stageOf(request, state));
  // A controller may have filled it with a key that exists nowhere else.
  const isFilled = isSecret(change.attributes) && change.commitment.base !== results.approved[0]?.object;
  if (name === 'remove' && isFilled && appVersion >= SINCE_VERSION.fewerRights) return has('remove-data');
  if (name === 'clear') return has(name) || replacesHook(request);
  if (!changesOnlyMarks(change)) return has(name);
  // It applies nothing, but may change which tool manages the object. A controller may claim one that nobody has.
  const claims =
    change.attributes.trait === 'adds-marks' && controllerOf(docs, sha256, change.attributes) !== undefined;
  return claims ? name === 'keep' || has(name) : has(name) && has('keep');
}

/** Whether the user may apply an approval that lists this hook, which begins with deleting its last run. */
function replacesHook({ docs, sha256, change: { attributes }, timeMs }: Request): boolean {
  const object = objectHash(sha256, attributes);
  return liveProposalIds(docs).some((id) => {
    const proposal = readProposal(docs, id);
    if (proposal?.unused !== 'READY' || obstacleTo(proposal, attributes, timeMs) !== undefined) return false;
    return targetsOfProposal(docs, id).some(
      (target) => target.object === object && useOf(docs, id, target.change)?.state !== 'EXECUTED',
    );
  });
}
