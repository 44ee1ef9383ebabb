/** What a genesis and its invitation leave unprotected. Each table has one entry for each field, so that a new field does not compile without its words. */
import { counted } from '../../../../src/codec/english.ts';
import { APP_VERSION_NEWEST } from '../../../../src/ledger/index.ts';
import { faultyMax } from '../../../../src/math/quorum.ts';
import { configPolicyDefault, PARAMS_OF_NEW_CHAIN } from '../../../../src/operate/genesis-command.ts';
import type { ClusterRecord } from '../../../../src/types/chain.ts';
import { recoveryUserWeakening } from '../../../../src/review/configuration/clusters/recovery-users.ts';
import { exemption } from '../../../../src/review/configuration/clusters/review-cluster.ts';
import { hookGroups } from '../../configuration/committee/genesis-plan.ts';
import { POWERS } from '../../../../src/review/configuration/committee/review-member.ts';
import { missingIn, when } from '../../../../src/review/configuration/change-review.ts';
import { configPolicyWeakenings, paramsWeakenings } from '../../../../src/review/configuration/others/review-params.ts';
import { ADDS } from '../../../../src/review/configuration/others/review-upgrade.ts';
import { reviewStore } from '../../../../src/review/configuration/others/review-store.ts';
import type { Founder, Terms } from './exchange.ts';
import { holesOf, policyGaps } from './policy-terms.ts';
import { configTitle } from '../../../../src/client/config-title.ts';

type Checks<T> = { readonly [Field in keyof T]-?: (value: T, terms: Terms) => readonly string[] };

const checked = <T>(checks: Checks<T>, value: T, terms: Terms): readonly string[] =>
  Object.values<Checks<T>[keyof T]>(checks).flatMap((check) => check(value, terms));

const harmless = (): readonly string[] => [];
const orgNames = ({ orgs }: Terms): readonly string[] => orgs.map(({ name }) => name);

const ORGANISATION: Checks<Founder> = {
  name: harmless,
  validator: harmless,
  committee: harmless,
  passkeys: harmless,
  voidedPasskeys: harmless,
  // Members state their own roles, in their descriptors, and their organisation may add more.
  members: ({ name: org, members }) =>
    members.flatMap(({ name, roles }) =>
      roles.filter((role) => role !== 'member').map((role) => `${org}/${name} has the role ${role}: ${POWERS[role]}`),
    ),
  votesRequired: ({ name, votesRequired }, { orgs }) =>
    when(orgs.length === 1 && votesRequired === 1, `a single member of ${name} can change policies and members alone`),
};

const openForRepairs = ({ failClosed }: ClusterRecord, namespaces: readonly string[]): readonly string[] =>
  when(
    failClosed === 'governed' && namespaces.length > 0,
    `while the chain is down, writes in the namespace ${namespaces.join(', ')} need no votes, unless a policy lists it by its exact name`,
  );

const CLUSTER: Checks<ClusterRecord> = {
  name: harmless,
  uid: ({ uid }) =>
    when(uid !== '', `this name refers only to the cluster whose kube-system has the uid ${JSON.stringify(uid)}`),
  hooks: ({ hooks }, terms) => [
    ...when(
      hooks.length < hookGroups(orgNames(terms)).length,
      `it has only ${counted(hooks.length, 'webhook')}, so ${counted(hooks.length, 'dishonest node')} can admit a change without votes`,
    ),
    ...missingIn<string>(
      hooks.flatMap(({ orgs }) => orgs),
      orgNames(terms),
    ).map((org) => `the node of ${org} serves no webhook, and is not set up to observe`),
  ],
  observers: ({ observers }, terms) => [
    ...when(observers.length > 0, `the nodes of ${observers.join(', ')} can read its objects, including Secrets`),
    ...missingIn<string>(observers, orgNames(terms)).map((org) => `${org} does not observe it`),
    ...when(observers.length <= faultyMax(terms.orgs.length), 'it has too few observers to confirm a bypass'),
  ],
  operators: ({ operators = [] }) => operators.map(exemption),
  namespaces: ({ namespaces }) =>
    when(namespaces !== undefined, `policies apply only in ${namespaces?.join(', ')}; other writes are not recorded`),
  failClosed: ({ failClosed }) =>
    when(
      failClosed === 'governed',
      'while the chain is down, writes that no policy could match pass, and may not be recorded; so do writes to Nodes, volumes and kube-system, unless a policy lists them explicitly',
    ),
  chainNamespace: (cluster) => openForRepairs(cluster, [cluster.chainNamespace ?? []].flat()),
  driverNamespaces: (cluster) => openForRepairs(cluster, cluster.driverNamespaces ?? []),
  recoveryUsers: ({ recoveryUsers = [] }) => recoveryUsers.map(recoveryUserWeakening),
};

const TERMS: Checks<Terms> = {
  appVersion: ({ appVersion }) =>
    Object.entries(ADDS).flatMap(([version, adds]) =>
      when(
        Number(version) > appVersion,
        `the chain uses version ${appVersion} of the rules (the newest is ${APP_VERSION_NEWEST}), so it does not have what version ${version} adds: ${adds}`,
      ),
    ),
  orgs: (terms) => terms.orgs.flatMap((org) => checked(ORGANISATION, org, terms)),
  clusters: (terms) => [
    ...when(terms.clusters.length === 0, 'no cluster is governed'),
    ...when(terms.clusters.length > 1, 'each node is set up only for the first cluster in which it serves a webhook'),
    ...terms.clusters.flatMap((one) => checked(CLUSTER, one, terms).map((line) => `cluster ${one.name}: ${line}`)),
  ],
  bindings: ({ bindings, orgs }) =>
    bindings.map(({ cluster, user, org, member }) => {
      const who = member === null ? org : `${org}/${member}, and can use any emergency access that this member gets`;
      const votes = orgs.length === 1 ? '' : ', and all others may approve them';
      return `cluster ${cluster}: user ${user} is ${who}: its changes count as those of ${org}${votes}`;
    }),
  policies: (terms) => [
    ...when(terms.policies.length === 0, 'there is no policy: no change needs votes'),
    ...terms.policies.flatMap((one) => policyGaps(terms, one).map((line) => `policy ${one.name}: ${line}`)),
    ...holesOf(terms),
  ],
  configPolicy: ({ configPolicy }) =>
    configPolicyWeakenings(configPolicyDefault, configPolicy).map((line) => `votes on the configuration: ${line}`),
  params: ({ params }) => paramsWeakenings(PARAMS_OF_NEW_CHAIN, params),
  store: ({ store }) => {
    if (store === undefined) return [];
    const change = { type: 'store-put', ...store } as const;
    const { weakenings = [], notes = [] } = reviewStore(change);
    const imported = when(store.importSha256 !== undefined, `the hash is ${store.importSha256}`);
    return [
      `the nodes ${configTitle(change)}`,
      ...[...weakenings, ...notes, ...imported].map((line) => `store: ${line}`),
    ];
  },
  replicas: ({ replicas = [] }) =>
    when(
      replicas.length > 0,
      `the ${replicas.length} replicas share their keys, so they are not an independent check on each other`,
    ),
  namespace: ({ namespace }) => [
    `whoever controls the namespace ${namespace} controls the Services of the webhooks, and the pods behind them`,
  ],
  podsRewritten: ({ podsRewritten }) =>
    when(
      podsRewritten,
      'observers do not compare Pods with their templates, so they would not notice a swapped image; only OpenShift needs this',
    ),
};

export const weakeningsOf = (terms: Terms): readonly string[] => checked(TERMS, terms, terms);
