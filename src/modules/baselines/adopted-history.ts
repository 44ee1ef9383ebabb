import { policiesOfObject } from '../../governance/governed-object.ts';
import type { Policy } from '../../governance/policy.ts';
import { activePolicies } from '../../execution/active-config.ts';
import type { Execution } from '../../execution/execution.ts';
import type { Hash } from '../../types/brand.ts';
import type { ObjectPlace } from '../../types/change.ts';
import { after, type HistoryEntry } from '../admission/results/transitions.ts';
import { historyOf, type HistoryDocument, NO_HISTORY } from '../admission/results/history.ts';
import {
  type AcceptedState,
  isFormOf,
  acceptedState,
  type AcceptedStates,
} from '../admission/results/accepted-state.ts';
import { isRunnable } from '../admission/grants/rules.ts';
import { isMet, requirementOfPolicy } from '../../governance/requirement.ts';
import type { Adoption, BaselineObject } from './types.ts';
import { SINCE_VERSION } from '../../types/rules.ts';
import { doubtEndMs } from '../admission/results/way-back.ts';

type Placed = BaselineObject & ObjectPlace;

/** The history of an object with this content at the leaf of the adoption; undefined if the object cannot be adopted, or is already. */
export function adoptedHistory(x: Execution, adoption: Adoption, object: Placed): HistoryDocument | undefined {
  const { own, recent } = historyOf(x.docs, x.chain.sha256, object);
  const policies = policiesOfObject(activePolicies(x), object);
  if (own.through > adoption.leaf || !policies.some(({ name }) => name === adoption.policy)) return undefined;
  const earlier = recent.filter(({ leaf }) => leaf <= adoption.leaf);
  const known = earlier.reduce(after, own.before);
  const isStale = policies.some(({ enforcedBy }) => enforcedBy === adoption.proposal)
    ? predatesPolicies(known, adoption, policies)
    : x.appVersion >= SINCE_VERSION.rights && wasUngoverned(known, adoption, object, policies);
  const before = isStale ? { ...NO_HISTORY.before, controllers: known.controllers } : known;
  const [lasting, ...previous] = before.approved;
  // Only the deletion of its namespace or kind frees a name that a vote or break-glass has changed.
  const isUnvoted = before.voted < 0 || earlier.some((one) => one.leaf === before.voted && !own.recent.includes(one));
  if (lasting === undefined && !isUnvoted) return undefined;
  const result = lasting === undefined ? baseline(adoption, object, policies) : carriedOver(lasting, object, policies);
  if (result === undefined) return undefined;
  return {
    ...own,
    before: { ...before, approved: [result, ...previous] },
    through: adoption.leaf,
    recent: own.recent
      .filter(({ leaf }) => leaf > adoption.leaf)
      .map((one, i) => (i === 0 ? withCheckedUndo(one, object) : one)),
  };
}

/** Whether no policy has governed the object since its last vote. An emergency write still needs its ratification. */
function predatesPolicies(
  { approved: [last], unratified }: AcceptedStates,
  adoption: Adoption,
  policies: readonly Policy[],
): boolean {
  if (last !== undefined) return !policies.some((policy) => isMet(policy, last.requirements));
  return unratified === undefined && policies.every(({ enforcedBy = 0 }) => enforcedBy >= adoption.proposal);
}

/** For a policy without `enforcedBy`: whether the policies that voted on its accepted state have ended since, so that anybody could change it. */
function wasUngoverned(
  state: AcceptedStates,
  adoption: Adoption,
  object: Placed,
  policies: readonly Policy[],
): boolean {
  const stored = acceptedState(state);
  // After the rollback of a creation nothing is stored, but its approval could still go forward.
  const accepted = stored ?? state.approved[0];
  if (accepted === undefined || (accepted.adopted !== undefined && accepted.proposal === adoption.proposal))
    return false;
  const isVoter = ({ name }: Policy): boolean =>
    name !== adoption.policy && accepted.requirements.some(({ policy }) => policy === name);
  return !policies.some(isVoter) && !object.forms.some((form) => stored !== undefined && isFormOf(stored, form));
}

function baseline(
  { policy, proposal }: Adoption,
  { forms, replicas, ignored }: Placed,
  policies: readonly Policy[],
): AcceptedState {
  return {
    proposal,
    requirements: policies.map(requirementOfPolicy),
    executionMs: 0,
    object: forms[0] as Hash,
    replicas,
    ...(ignored && { ignored }),
    adopted: { policy, forms },
  };
}

/** A further policy replaces no accepted state. If the object still has that content, it counts under the new policy too. */
function carriedOver(lasting: AcceptedState, object: Placed, policies: readonly Policy[]): AcceptedState | undefined {
  const unmet = policies.filter((policy) => !isMet(policy, lasting.requirements));
  if (unmet.length === 0 || !object.forms.includes(lasting.object) || lasting.passing || isRunnable(object))
    return undefined;
  const kept = lasting.requirements.filter(({ policy }) => !unmet.some(({ name }) => name === policy));
  return { ...lasting, requirements: [...kept, ...unmet.map(requirementOfPolicy)] };
}

/** A release that came before the attestations could not tell whether its reverse restores something that bypassed the gate. */
function withCheckedUndo(entry: HistoryEntry, { forms }: Placed): HistoryEntry {
  if (
    entry.did === 'accept' &&
    entry.granted?.doubt !== undefined &&
    !forms.some((form) => form === entry.old?.object)
  ) {
    const doubt = { ...entry.granted.doubt, untilMs: doubtEndMs(entry.atMs) };
    return { ...entry, granted: { ...entry.granted, doubt } };
  }
  if (entry.did !== 'result' || entry.result.step === undefined || forms.some((form) => form === entry.first?.from))
    return entry;
  return { ...entry, result: { ...entry.result, step: { delta: entry.result.step.delta } } };
}
