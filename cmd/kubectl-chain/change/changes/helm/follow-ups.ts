import { boundDigest } from '../../../../../src/codec/change-digest.ts';
import { matchedPolicies } from '../../../../../src/governance/match.ts';
import { leadsTo } from '../../../../../src/modules/admission/results/leads-to.ts';
import { FOLLOW_UPS_MAX } from '../../../../../src/schema/limits.ts';
import type { FollowUpGrant } from '../../../../../src/types/grant.ts';
import type { Identity } from '../../../core/chain/identity.ts';
import { policiesInForce } from '../../../../../src/review/chain/policies-in-force.ts';
import { clusterOf, type Session } from '../../../core/chain/session.ts';
import type { PredictedRequest } from '../../../core/prediction/canonical.ts';
import type { ClusterRequests } from '../../../core/prediction/cluster-requests.ts';
import { requestKey, type Aftermath, type LaterStep } from '../../../core/prediction/helm-aftermath.ts';
import type { Place } from '../../../../../src/review/diff/defaults.ts';
import { isSameHook } from '../../../../../src/review/objects/object-change.ts';
import { classifyChanges, shortTitle, type GovernedChange } from '../governed-changes.ts';
import type { ProposalPlan, ShownFollowUp } from '../submit-proposal.ts';
import { waysBack } from './ways-back.ts';

/** If not all fit, the way back comes first. */
const BY_PRIORITY: readonly (readonly [FollowUpGrant, what: string, command: string])[] = [
  ['rollback-hook', 'rollback hooks', 'a rollback'],
  ['revert', 'rollback steps', 'a rollback'],
  ['test', 'tests', 'helm test'],
];

/** Adds what Helm needs besides the changes: its Secrets, the tests, and the way back. `found`: the requests that need votes. */
export async function withHelmGrants(
  { session, requests, helm }: ClusterRequests,
  identity: Identity,
  found: readonly GovernedChange[],
  plan: ProposalPlan,
): Promise<ProposalPlan> {
  if (helm === undefined) return plan;
  const terms = { ...plan.terms, helm: helm.terms };
  if (helm.aftermath === undefined) return { ...plan, terms };
  const fresh = new Set(plan.fresh.map(({ change }) => change));
  const forward = new Map(found.filter((one) => fresh.has(one.change)).map((one) => [requestKey(one.request), one]));
  const later = await followUpsOf(session, identity, forward, await helm.aftermath(requests));
  return { ...plan, terms: { ...terms, release: true }, ...later };
}

async function followUpsOf(
  session: Session,
  identity: Identity,
  forward: ReadonlyMap<string, GovernedChange>,
  { steps, predict, unknown, conflicts }: Aftermath,
): Promise<Pick<ProposalPlan, 'followUps' | 'warnings'>> {
  const { restorable, tainted } = await waysBack(
    session,
    steps.flatMap(({ key }) => forward.get(key) ?? []),
  );
  const policies = await policiesInForce(session);
  const isRestored = ({ request, change }: GovernedChange): boolean => {
    const { targets = [], undo } = restorable.get(requestKey(request)) ?? {};
    const matched = matchedPolicies(policies, change.attributes);
    return change.binding === 'result' && targets.some((target) => leadsTo(change, target, matched, undo));
  };
  // Helm keeps what its manifests do not name.
  const mayKeepTaint = ({ request, change: { attributes, commitment } }: GovernedChange): boolean => {
    const clean = tainted.get(requestKey(request));
    return attributes.operation === 'UPDATE' && clean?.some((form) => form === commitment.result) === false;
  };
  // An inverse step is as free as the step that it undoes, or else `restore` may admit it.
  const isCovered = ({ key, isInverse }: LaterStep): boolean =>
    isInverse && (!forward.has(key) || restorable.get(key)?.isLive === true);

  const followUps: ShownFollowUp[] = [];
  const warnings = unknown === undefined ? [] : [`a rollback may need another vote: ${unknown}`];
  warnings.push(...conflicts.map((one) => `a rollback may need Helm's --force-conflicts: ${one}`));
  if (forward.values().some(({ change }) => change.binding !== 'result' && change.commitment.result !== undefined))
    warnings.push('a rollback may need another vote: only a policy with `binding: result` covers all of it');
  for (const [grant, what, command] of BY_PRIORITY) {
    const warn = (why: string): void => void warnings.push(`${command} may need another vote: ${why}`);
    const fits = (count: number): boolean => {
      const room = FOLLOW_UPS_MAX - followUps.length;
      if (count > room) warn(`the proposal has room for ${room} ${what}, and there are at least ${count}`);
      return count <= room;
    };
    const needed = steps.filter((step) => step.grant === grant && !isCovered(step));
    const certain = needed.filter(({ key }) => forward.has(key) && !restorable.has(key));
    if (needed.length === 0 || !fits(certain.length)) continue;
    const predicted = await distinctChanges(session, identity, await predict(needed, warn), warn);
    const { changes = [], unsafe = [] } = Object.groupBy(predicted, (one) =>
      grant !== 'revert' ? 'changes' : isRestored(one) ? 'restored' : mayKeepTaint(one) ? 'unsafe' : 'changes',
    );
    for (const { change } of unsafe)
      warn(`rolling back ${shortTitle(change)} may keep a write that nobody has ratified`);
    if (!fits(changes.length)) continue;
    followUps.push(...changes.map((one) => ({ ...one, grant })));
    for (const { change } of changes)
      if (grant !== 'revert' && change.commitment.passing !== true)
        warn(`the approval does not let Helm delete the hook ${shortTitle(change)}`);
  }
  return { followUps, warnings };
}

/** Those that need votes, and that an approval can match. */
async function distinctChanges(
  session: Session,
  identity: Identity,
  requests: readonly PredictedRequest[],
  warn: (why: string) => void,
): Promise<readonly GovernedChange[]> {
  const quiet: Session = { ...session, terminal: { ...session.terminal, stderr: () => undefined } };
  for (const { resource, name, randomPaths } of requests)
    if (randomPaths !== undefined)
      warn(`${resource.resource}/${name} is different each time the chart is rendered (${randomPaths.join(', ')})`);
  // The stored revision has such a test under a fixed name. Voters would read all of it, for a run after a rollback.
  const renamed = requests.filter(({ randomPaths }) => randomPaths?.includes('/metadata/name')).map(placeOf);
  const stable = requests.filter(
    (one) => one.randomPaths === undefined && !renamed.some((place) => isSameHook(place, placeOf(one))),
  );
  const { governed: found } = await classifyChanges(quiet, identity, await clusterOf(session), stable);
  return [...new Map(found.map((one) => [boundDigest(one.change.digest, one.change.binding), one])).values()];
}

const placeOf = ({ resource: { group, resource }, namespace, name }: PredictedRequest): Place => ({
  group,
  resource,
  subresource: '',
  namespace,
  name,
});
