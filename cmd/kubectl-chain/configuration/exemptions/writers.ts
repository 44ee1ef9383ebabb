/** The accounts that a proposal sets to work: its hooks and operators, the controllers of its custom resources, and exempt accounts that gain permissions. */
import { jsonEqual, listAt, textAt, without } from '../../../../src/change/json.ts';
import { isBuiltIn } from '../../../../src/client/sentences/objects.ts';
import { accountOf } from '../../../../src/governance/accounts.ts';
import { usersIn } from '../../../../src/governance/exemptions.ts';
import { RIGHTS } from '../../../../src/governance/rights.ts';
import type { JsonObject } from '../../../../src/types/json.ts';
import { KubeApi } from '../../core/cluster/kube-api.ts';
import { listerOf } from '../../../../src/review/cluster/list-of.ts';
import { Rbac } from '../../../../src/review/cluster/rbac.ts';
import { isCopied } from '../../../../src/review/coverage/powers.ts';
import type { Rules } from '../../../../src/review/coverage/requests.ts';
import { distinct } from '../../../../src/review/coverage/selectors.ts';
import type { PredictedRequest } from '../../core/prediction/canonical.ts';
import type { ClusterRequests } from '../../core/prediction/cluster-requests.ts';
import {
  controllersFor,
  exemptionsOf,
  isEnforcedFor,
  type CustomResource,
} from '../../../../src/review/controllers/controllers.ts';
import { accountsOf, changesPermissions, clusterScopedWith, rbacAfter, surveyOfRelease } from './of-release.ts';
import { refusedWrites, type ReleaseSurvey, type Writer } from '../../../../src/review/controllers/writer.ts';
import { refusedParts } from '../../../../src/review/controllers/refusal.ts';

interface Writers {
  readonly writers: readonly Writer[];
  /** The custom resources whose controller may be missing, because the author may not read all of RBAC. */
  readonly unknown: readonly CustomResource[];
}

export const isUninstall = ({ helm }: ClusterRequests): boolean => helm !== undefined && helm.aftermath === undefined;

/** `isNamed`: the author names accounts, as a pipeline does at each run, so unchanged custom resources count too. */
export async function writersOf(release: ClusterRequests, rules: Rules, isNamed: boolean): Promise<Writers> {
  const { session, requests } = release;
  const kube = new KubeApi(session.terminal, session.options);
  kube.readOnce();
  // A delete hook runs while the roles of its release still exist.
  const objects = requests
    .map(({ object, old }) => object ?? (isUninstall(release) ? old : null))
    .filter((one) => one !== null);
  const own = distinct(requests.map(({ namespace }) => namespace).filter(Boolean));
  const accounts = accountsOf(requests);
  const ofRelease = accounts.length === 0 ? undefined : { ...rules, ...(await surveyOfRelease(kube, objects)) };
  const started = accounts.map((account): Writer => ({
    ...account,
    survey: ofRelease as ReleaseSurvey,
    // An operator in a namespace of its own uses new permissions wherever it is exempt.
    namespaces: distinct([...own, ...copiedIn(rules, account.user)]),
  }));

  const custom = requests
    .filter(
      (one) => !isBuiltIn(one.resource) && (isNamed || needsController(one)) && isEnforcedFor(rules, one.namespace),
    )
    .map(({ resource: { group, resource }, namespace, name }) => ({ group, resource, namespace, name }));
  const exempt = mayGain(rules, requests).filter((user) => !started.some((one) => one.user === user && isRefused(one)));
  if (custom.length + exempt.length === 0) return { writers: started, unknown: [] };

  const list = listerOf(kube);
  const [rbac, clusterScoped] = await Promise.all([
    rbacAfter(list, own, isUninstall(release) ? [] : requests),
    clusterScopedWith(kube, objects),
  ]);
  const survey = { ...rules, rbac, clusterScoped };
  const controllers = controllersFor(survey, custom);
  const before = { ...survey, rbac: await Rbac.read(list, own) };
  const others = [...controllers, ...exempt.flatMap((user) => gainOf(before, survey, user))];
  const writers = [...Map.groupBy([...started, ...others], ({ user }) => user).values()].map(joined);
  return { writers, unknown: rbac.unread.length > 0 && controllers.length === 0 ? custom : [] };
}

const isRefused = (writer: Writer): boolean => refusedParts(writer).length > 0;

/** One writer for an account that was found in several ways. The release's own bindings come first. */
function joined(same: readonly Writer[]): Writer {
  const refused = same.filter(isRefused);
  const [first = same[0] as Writer] = refused;
  const controls = refused.flatMap((one) => one.controls ?? []);
  const namespaces = distinct([first, ...refused].flatMap((one) => one.namespaces));
  return { ...first, namespaces, controls, isNew: first.isNew || refused.some(({ isNew }) => isNew) };
}

/** A controller acts on a new or changed object, and on a deleted one that has finalizers. */
function needsController({ old, object }: PredictedRequest): boolean {
  if (object === null) return listAt(old, 'metadata', 'finalizers').length > 0;
  const content = (one: JsonObject): JsonObject => without(one, ['metadata', 'status']);
  return old === null || !jsonEqual(content(old), content(object));
}

/** The namespaces in which the account has a copy of its RBAC. */
const copiedIn = (rules: Rules, user: string): readonly string[] =>
  distinct(exemptionsOf(rules, user).flatMap((entry) => (isCopied(entry) ? (entry.namespaces ?? []) : [])));

/** The exempt accounts whose permissions these requests can widen. New roles reach nobody whom their bindings do not name. */
function mayGain(rules: Rules, requests: readonly PredictedRequest[]): readonly string[] {
  const changed = requests.filter(changesPermissions);
  return usersIn(rules.policies.flatMap(({ spec }) => spec.exclude.filter(isCopied))).filter((user) =>
    changed.some(
      ({ old, object }) =>
        old !== null || listAt(object, 'subjects').some((one) => textAt(one, 'name') === accountOf(user)?.name),
    ),
  );
}

function gainOf(before: ReleaseSurvey, survey: ReleaseSurvey, user: string): readonly Writer[] {
  const refused = (at: ReleaseSurvey, namespace: string): readonly string[] =>
    refusedWrites(at, user, namespace, RIGHTS).map(({ entry }) => JSON.stringify(entry));
  const namespaces = copiedIn(survey, user).filter((namespace) => {
    const known = new Set(refused(before, namespace));
    return refused(survey, namespace).some((one) => !known.has(one));
  });
  return namespaces.length === 0 ? [] : [{ survey, user, namespaces, workload: '', isHook: false, isNew: true }];
}
