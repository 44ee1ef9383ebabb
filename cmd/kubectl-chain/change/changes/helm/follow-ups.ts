import { at } from '../../../../../src/change/json.ts';
import { boundDigest } from '../../../../../src/codec/change-digest.ts';
import { nativeBackend } from '../../../../../src/crypto/index.ts';
import { matchedPolicies } from '../../../../../src/governance/match.ts';
import { isRunnable } from '../../../../../src/modules/admission/grants/rules.ts';
import {
  isFormOf,
  storedResult,
  type ApprovedResult,
} from '../../../../../src/modules/admission/results/accepted-state.ts';
import { objectStateOf } from '../../../../../src/modules/admission/results/reviewed-base.ts';
import { hasBaseline, isMet, leadsTo } from '../../../../../src/modules/admission/results/valid-result.ts';
import { replacesUnvoted } from '../../../../../src/modules/admission/results/witnessed.ts';
import { FOLLOW_UPS_MAX } from '../../../../../src/schema/limits.ts';
import type { Hash } from '../../../../../src/types/brand.ts';
import type { FollowUpGrant } from '../../../../../src/types/grant.ts';
import { SINCE_VERSION } from '../../../../../src/types/rules.ts';
import { appVersionInForce } from '../../../core/chain/app-version.ts';
import type { Identity } from '../../../core/chain/identity.ts';
import { policiesInForce } from '../../../core/chain/policies-in-force.ts';
import { clusterOf, type Session } from '../../../core/chain/session.ts';
import { evaluateOnState } from '../../../core/chain/state-documents.ts';
import type { PredictedRequest } from '../../../core/prediction/canonical.ts';
import type { ClusterRequests } from '../../../core/prediction/cluster-requests.ts';
import { requestKey, type Aftermath, type LaterStep } from '../../../core/prediction/helm-aftermath.ts';
import { changesToVoteOn, shortTitle, type GovernedChange } from '../governed-changes.ts';
import type { ProposalPlan, ShownFollowUp } from '../submit-proposal.ts';

/** If not all fit, the way back comes first. */
const BY_PRIORITY: readonly (readonly [FollowUpGrant, what: string, command: string])[] = [
  ['rollback-hook', 'rollback hooks', 'a rollback'],
  ['revert', 'steps of the way back', 'a rollback'],
  ['test', 'tests', 'helm test'],
];

/** Adds what Helm needs besides the changes: its Secrets, the tests, and the way back. `found`: the requests that need votes. */
export async function withHelmGrants(
  { session, requests, helm }: ClusterRequests,
  identity: Identity,
  found: readonly GovernedChange[],
  plan: ProposalPlan,
): Promise<ProposalPlan> {
  if (helm === undefined || (await appVersionInForce(session.reader)) < SINCE_VERSION.grants) return plan;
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
  { steps, predict, unknown }: Aftermath,
): Promise<Pick<ProposalPlan, 'followUps' | 'warnings'>> {
  const restorable = await restorableResults(
    session,
    steps.flatMap(({ key }) => forward.get(key) ?? []),
  );
  const policies = await policiesInForce(session);
  const isRestored = ({ request, change }: GovernedChange): boolean => {
    const { previous, undo } = restorable.get(requestKey(request)) ?? {};
    const matched = matchedPolicies(policies, change.attributes);
    return previous !== undefined && change.binding === 'result' && leadsTo(change, previous, matched, undo);
  };
  // An inverse step is as free as the step that it undoes, or else `restore` may admit it.
  const isCovered = ({ key, isInverse }: LaterStep): boolean =>
    isInverse && (!forward.has(key) || restorable.get(key)?.isLive === true);

  const followUps: ShownFollowUp[] = [];
  const warnings = unknown === undefined ? [] : [`a rollback may need another vote: ${unknown}`];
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
    const changes = (await distinctChanges(session, identity, await predict(needed, warn), warn)).filter(
      (one) => grant !== 'revert' || !isRestored(one),
    );
    if (!fits(changes.length)) continue;
    followUps.push(...changes.map((one) => ({ ...one, grant })));
    for (const { change } of changes)
      if (grant !== 'revert' && change.commitment.passing !== true)
        warn(`no grant lets Helm delete the hook ${shortTitle(change)}`);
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
      warn(`${resource.resource}/${name} differs in each rendering (${randomPaths.join(', ')})`);
  const stable = requests.filter(({ randomPaths }) => randomPaths === undefined);
  const found = await changesToVoteOn(quiet, identity, await clusterOf(session), stable);
  return [...new Map(found.map((one) => [boundDigest(one.change.digest, one.change.binding), one])).values()];
}

/** Where the grant `restore` of a change will lead. */
interface Restorable {
  readonly previous: ApprovedResult;
  readonly undo: Hash | undefined;
  /** It admits the object as it is now. */
  readonly isLive: boolean;
}

async function restorableResults(
  session: Session,
  forward: readonly GovernedChange[],
): Promise<ReadonlyMap<string, Restorable>> {
  const policies = await policiesInForce(session);
  const granted = forward.filter(
    ({ change: { binding, attributes }, isRecreated }) =>
      binding === 'result' &&
      !isRecreated &&
      (attributes.operation === 'UPDATE' || (attributes.operation === 'DELETE' && !isRunnable(attributes))),
  );
  const states = await evaluateOnState(session.reader, (docs) =>
    granted.map((one) => ({ ...one, ...objectStateOf(docs, nativeBackend.sha256, one.change.attributes) })),
  );
  const found = new Map<string, Restorable>();
  for (const { request, change, results, witnessed } of states) {
    const { attributes, commitment } = change;
    const [previous, matched] = [storedResult(results), matchedPolicies(policies, attributes)];
    if (previous === undefined || !matched.every((policy) => isMet(policy, previous.requirements))) continue;
    if (previous.adopted !== undefined && !hasBaseline(attributes, matched)) continue;
    const undo = request.object === null || replacesUnvoted(witnessed, change) ? undefined : commitment.undo;
    const [was, asked] = [request.old, request.object].map((object) => at(object, 'spec', 'replicas'));
    const hasReplicas = was === asked || was === previous.replicas;
    const isLive = hasReplicas && (undo !== undefined || isFormOf(previous, commitment.base));
    found.set(requestKey(request), { previous, undo, isLive });
  }
  return found;
}
