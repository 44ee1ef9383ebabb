/** The controllers of custom resources that the gate will refuse. Only RBAC says who they are. */
import { accountOf, isDeployer } from '../../governance/accounts.ts';
import { isEnforcedIn } from '../../governance/match.ts';
import type { Selector } from '../../governance/policy.ts';
import { allows, subjectOf, VERBS, type PolicyRule, type Rbac } from '../cluster/rbac.ts';
import { isForHelm } from '../coverage/deployers.ts';
import { isCopied } from '../coverage/powers.ts';
import { operatorEntries, type Rules } from '../coverage/requests.ts';
import { distinct, isOutsideNamespaces, overlaps } from '../coverage/selectors.ts';
import { isUnlimited } from './candidates.ts';
import { refusedWrites, type ReleaseSurvey, type Writer } from './writer.ts';
import { refusedParts } from './refusal.ts';

export interface CustomResource {
  readonly group: string;
  readonly resource: string;
  /** Empty if it has none. */
  readonly namespace: string;
  readonly name: string;
}

/** Charts aggregate the rules for their kinds into these roles. */
const ROLES_OF_PEOPLE = ['view', 'edit', 'admin', 'cluster-admin'];

/** Whether a policy can refuse anything there. The controller of an object without a namespace may write anywhere. */
export const isEnforcedFor = ({ cluster, policies }: Rules, namespace: string): boolean =>
  policies.some(
    ({ spec }) =>
      isEnforcedIn(spec, cluster.name) &&
      (namespace === '' || spec.match.some((entry) => overlaps(entry, { namespaces: [namespace] }))),
  );

/** The entries that name this account, and hold in some namespace. */
export const exemptionsOf = ({ cluster, policies }: Rules, user: string): readonly Selector[] =>
  [
    ...policies.flatMap(({ spec }) => (isEnforcedIn(spec, cluster.name) ? spec.exclude : [])),
    ...operatorEntries(cluster),
  ].filter(
    (entry) =>
      entry.users !== undefined &&
      overlaps(entry, { users: [user] }) &&
      !isForHelm(entry) &&
      !isOutsideNamespaces(entry),
  );

/**
 * Its own rules that name the group. A wildcard is for those who deal with every kind, such as deployers, backups and the garbage collector, and
 * a binding for a group of users singles out nobody.
 */
const rulesFor = (rbac: Rbac, user: string, { group, namespace, name }: CustomResource): readonly PolicyRule[] =>
  rbac
    .grantsTo(subjectOf(user), namespace)
    .filter(({ role, subjects }) => !ROLES_OF_PEOPLE.includes(role) && subjects.includes(subjectOf(user)))
    .flatMap(({ rules }) => rules)
    .filter(({ apiGroups = [] }) => apiGroups.includes(group))
    .filter(({ resourceNames = [] }) => resourceNames.length === 0 || resourceNames.includes(name));

/** Whether its RBAC suggests that it acts on the object, or on other objects of its group. */
export const mayControl = (rbac: Rbac, user: string, object: CustomResource): boolean =>
  rulesFor(rbac, user, object).length > 0;

/** Those with the strongest evidence: they report on the kind, else they watch and change it, else they only watch it. */
function controllersOf(survey: ReleaseSurvey, object: CustomResource): readonly string[] {
  const { group, resource, namespace } = object;
  const accounts = survey.rbac.users.filter((user) => accountOf(user) && mayControl(survey.rbac, user, object));
  const may = (user: string, verbs: readonly string[], ...resources: readonly string[]): boolean =>
    allows(rulesFor(survey.rbac, user, object), { verbs, group, resources });
  const isReport = (one: string): boolean => [resource, '*'].some((kind) => one === `${kind}/status`);
  const reporters = accounts.filter((user) =>
    rulesFor(survey.rbac, user, object).some(
      (rule) =>
        rule.resources?.some(isReport) &&
        allows([rule], { verbs: VERBS.UPDATE, group, resources: [`${resource}/status`] }),
    ),
  );
  if (reporters.length > 0) return reporters;
  const watchers = accounts.filter(
    (user) => may(user, ['watch'], resource) && !isDeployer(user) && !isUnlimited(survey, user, namespace),
  );
  const writers = watchers.filter((user) => may(user, VERBS.UPDATE, resource, `${resource}/status`));
  const likely = writers.length > 0 ? writers : watchers;
  // This evidence is weak, so one exempt account among them is taken for the controller.
  const exempt = likely.filter((user) => exemptionsIn(survey, user, homeOf(object, user)).length > 0);
  return exempt.length > 0 ? exempt : likely;
}

/** The controller of an object without a namespace, such as a ClusterIssuer, usually writes in its own. */
const homeOf = ({ namespace }: CustomResource, user: string): string => namespace || (accountOf(user)?.namespace ?? '');

const exemptionsIn = (rules: Rules, user: string, namespace: string): readonly Selector[] =>
  exemptionsOf(rules, user).filter((entry) => overlaps(entry, { namespaces: [namespace] }));

/** Voters who chose a narrow exemption, or left out a far-reaching right, are not reminded with each object. A copy that RBAC has outgrown counts. */
function lacksExemption(survey: ReleaseSurvey, user: string, namespace: string): boolean {
  const entries = exemptionsIn(survey, user, namespace);
  if (entries.length === 0) return refusedParts({ survey, user, namespaces: [namespace] }).length > 0;
  return entries.every(isCopied) && refusedWrites(survey, user, namespace, ['objects']).length > 0;
}

const titleOf = ({ resource, group, name }: CustomResource): string => `${resource}.${group}/${name}`;

/** The controllers of these objects. `namespaces` has those in which one lacks an exemption, and may be empty. */
export function controllersFor(survey: ReleaseSurvey, objects: readonly CustomResource[]): readonly Writer[] {
  const found = objects.flatMap((object) =>
    controllersOf(survey, object).map((user) => ({ user, object, namespace: homeOf(object, user) })),
  );
  return [...Map.groupBy(found, ({ user }) => user)].map(([user, own]) => {
    const namespaces = distinct(own.map(({ namespace }) => namespace)).filter((one) =>
      lacksExemption(survey, user, one),
    );
    const controls = own.flatMap(({ object, namespace }) => (namespaces.includes(namespace) ? titleOf(object) : []));
    return { survey, user, namespaces, controls, workload: '', isHook: false, isNew: true };
  });
}

export const exemptionCommand = (name: string, namespaces: readonly string[], rights: readonly string[]): string =>
  `kubectl chain propose exemption --serviceaccount ${name} -n ${namespaces.join()}${rights.length > 0 ? ` --allow ${rights.join()}` : ''}`;
