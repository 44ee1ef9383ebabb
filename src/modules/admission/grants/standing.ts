import { isOrphaning } from '../../../codec/change-digest.ts';
import { unusedCount } from '../../../governance/transitions.ts';
import type { ChangeGrant } from '../../../types/grant.ts';
import { readProposal, useOf } from '../../proposals/proposals.ts';
import type { Request, Standing } from '../request.ts';
import { REPORTED_MS, storedResult, type ApprovedResult, type Granted } from '../results/history.ts';
import type { ObjectState } from '../results/reviewed-base.ts';
import { holdsFor, isMet, leadsTo } from '../results/valid-result.ts';
import { absentAt } from '../results/witnessed.ts';
import { isGrantee } from './grantees.ts';
import { hasLaterRelease } from './helm.ts';
import { isOpen, rolloutOf, type Rollout } from './rollout.ts';
import { actionOf, goesBack, GRANTS, ROLLBACKS } from './rules.ts';

/** The first grant of the object's last approved change that covers a request. `granted` is that of `state`. */
export function standingGrant(request: Request, state: ObjectState, granted: Granted): Standing | undefined {
  for (const name of granted.names) {
    if (!isAvailable(request, state, granted, name)) continue;
    const reached = reachedResult(request, state, granted, name);
    if (reached === undefined) continue;
    const valid = reached === 'absent' ? state.results.approved[0] : reached;
    return {
      proposal: valid?.proposal ?? granted.proposal,
      valid,
      switches: goesBack(name) || name === 'reapply',
      isAdopted: valid?.adopted !== undefined,
      grant: { proposal: granted.proposal, name },
    };
  }
  return undefined;
}

/** Checks all fields of the rule but its result. */
function isAvailable(request: Request, state: ObjectState, granted: Granted, name: ChangeGrant): boolean {
  const { docs, change, matched, timeMs } = request;
  const { actions, user, period, after, times = Infinity } = GRANTS[name];
  if (!actions.includes(actionOf(change)) || usesOf(request, state, granted, name) >= times) return false;
  if (after === 'confirmed' && !isConfirmed(request, granted)) return false;
  if (after === (granted.isRolledBack ? 'applied' : 'rolled-back')) return false;
  // These outlast the rollout.
  if (user === 'anybody' && period === 'lasting') return true;
  const rollout = rolloutOf(docs, granted.proposal);
  if (rollout === undefined || (name === 'reapply' && !canReturnWhole(request, granted, rollout))) return false;
  // The later release may use these objects, although it did not change them.
  if (period === 'rollback' && hasLaterRelease(request, granted.proposal, rollout)) return false;
  return (
    isOpen(docs, period, rollout, change.attributes, timeMs) && isGrantee(user, rollout, change.attributes, matched)
  );
}

/** A retry that could neither finish nor roll back would leave the release half done. */
function canReturnWhole({ docs }: Request, { proposal, rollbacks }: Granted, { isReverted }: Rollout): boolean {
  const approved = readProposal(docs, proposal);
  const hasLostChanges = approved !== undefined && approved.unused !== 'READY' && unusedCount(approved) > 0;
  return rollbacks < ROLLBACKS && !hasLostChanges && !isReverted;
}

function usesOf({ change }: Request, { results }: ObjectState, granted: Granted, name: ChangeGrant): number {
  if (name === 'apply' || name === 'recreate') return 1;
  // A repeated request belongs to the rollback that is counted already.
  if (goesBack(name)) return granted.rollbacks - Number(granted.isRolledBack);
  return actionOf(change) === 'RUN' ? (results.approved[0]?.runs ?? 0) : 0;
}

/** Until observers could report that a request was never stored, it must not open the result to everybody, at any time. */
function isConfirmed({ docs, timeMs }: Request, { proposal, change, unconfirmedMs }: Granted): boolean {
  const leaseMs = useOf(docs, proposal, change)?.leaseMs ?? 0;
  return timeMs > leaseMs && (unconfirmedMs === undefined || timeMs > unconfirmedMs + REPORTED_MS);
}

/** The result of the rule, if the request leads there. */
function reachedResult(
  request: Request,
  state: ObjectState,
  granted: Granted,
  name: ChangeGrant,
): ApprovedResult | 'absent' | undefined {
  const { change, matched, binding } = request;
  const { operation, options } = change.attributes;
  if (binding !== 'result' || change.commitment.restart) return undefined;
  const [own, previous] = state.results.approved;
  const reached = (target: ApprovedResult | undefined, isThere: (one: ApprovedResult) => boolean) =>
    target !== undefined && isThere(target) && holdsFor(request, state, target, goesBack(name)) ? target : undefined;
  switch (GRANTS[name].result) {
    case 'reviewed':
      // What a rollback created again has another uid than the reviewed deletion.
      if (name === 'reapply' && operation === 'DELETE')
        return reached(
          own,
          ({ removed }) => removed === true && !isOrphaning(options) && isNew(request, state, granted),
        );
      return reached(own, (one) => leadsTo(change, one, matched, one.step?.delta));
    case 'stored':
      return reached(storedResult(state.results), (one) => leadsTo(change, one, matched));
    case 'previous':
      return reached(previous, (one) => leadsTo(change, one, matched, own?.step?.undo));
    case 'hook':
      return reached(own, (one) =>
        operation === 'DELETE' ? change.commitment.passing === true : leadsTo(change, one, matched),
      );
    case 'absent': {
      const requirements = rolloutOf(request.docs, granted.proposal)?.requirements ?? [];
      const isVoted = matched.every((policy) => isMet(policy, requirements));
      return isVoted && !isOrphaning(options) && isNew(request, state, granted) ? 'absent' : undefined;
    }
    case 'any':
      return undefined;
  }
}

/** The uid of the request proves that its object was created since the first use, so nobody has to wait for observers. */
const isNew = ({ change }: Request, { witnessed }: ObjectState, { leaf }: Granted): boolean =>
  absentAt(witnessed, change.attributes) >= leaf;
