import { CONTROLLER_ACCOUNTS, reachOf } from '../../../../src/change/index.ts';
import { at, textAt } from '../../../../src/change/json.ts';
import { someOf } from '../../../../src/codec/english.ts';
import { deployersOf } from '../../../../src/governance/deployers/entries.ts';
import { isEnforcedIn, partsOf } from '../../../../src/governance/match.ts';
import type { Selector } from '../../../../src/governance/policy.ts';
import type { JsonObject } from '../../../../src/types/json.ts';
import type { KubeApi } from '../cluster/kube-api.ts';
import { listOf } from '../../../../src/review/cluster/list-of.ts';
import { nameOf } from '../../../../src/review/cluster/objects.ts';
import { orUndefined } from '../../../../src/errors/or-undefined.ts';
import { BUILT_IN_WORKLOADS } from '../../../../src/review/coverage/acts.ts';
import {
  accountCover,
  backendCover,
  ownerCover,
  RBAC_COVER,
  volumeCover,
  type Place,
} from '../../../../src/review/coverage/covers.ts';
import { holesIn } from '../../../../src/review/coverage/holes.ts';
import { listedIn, objectsAt, workloadsIn } from './listing.ts';
import {
  ANY,
  enforcer,
  overlaps,
  requestOf,
  type Probe,
  type Rules,
} from '../../../../src/review/coverage/requests.ts';
import { distinct, WRITE } from '../../../../src/review/coverage/selectors.ts';

export const COVERS = ['accounts', 'rbac', 'volumes', 'backends', 'owners'] as const;

/** A way to affect a namespace by writes outside it. */
export interface WayIn {
  readonly name: (typeof COVERS)[number];
  readonly title: string;
  /** What needs votes once it is covered; without `match`, why it cannot be covered. */
  readonly cost: string;
  /** The entries that cover it. */
  readonly match: readonly Selector[];
}

const ADMISSION = '/apis/admissionregistration.k8s.io';

/** The ways into these namespaces that need no votes. */
export async function waysIn(kube: KubeApi, rules: Rules, namespaces: readonly string[]): Promise<readonly WayIn[]> {
  const found = await Promise.all([
    volumes(kube, rules, namespaces),
    backends(kube, rules),
    parameters(kube),
    owners(kube, rules, namespaces),
  ]);
  const ways = [...accounts(rules, namespaces), ...rbac(rules), ...found.flat()];
  if (rules.cluster.namespaces === undefined) return ways;
  return ways.map((way) => ({ ...way, cost: 'the gate covers only chosen namespaces', match: [] }));
}

/** Whether some request that a cover is meant for needs no votes. */
const isOpen = (rules: Rules, cover: readonly Selector[]): boolean =>
  cover.flatMap(probesOf).some((probe) => enforcer(rules, requestOf(rules, '', probe)) === undefined);

/** For an entry with at most one name and namespace. */
function probesOf({
  operations = WRITE,
  resources = [],
  namespaces,
  names,
  paths,
  secretTypes,
}: Selector): readonly Probe[] {
  // A policy that names a part of the recovery set literally covers it too.
  const literal = (name = ''): string => name.replace(/\*$/, '');
  const target = {
    namespace: literal(namespaces?.[0]),
    name: names?.[0] ?? ANY,
    secretType: secretTypes?.[0] ?? ANY,
    paths: paths ?? [],
  };
  return resources
    .flatMap(({ group, resource }) =>
      operations.map((operation) => ({ ...target, operation, group, resource: literal(resource) })),
    )
    .filter(({ group, resource, operation }) => reachOf(group, resource, operation).kind !== 'never');
}

const unread = (name: WayIn['name'], title: string, resources: string): readonly WayIn[] => [
  { name, title, cost: `not inspected, because ${resources} cannot be listed`, match: [] },
];

function accounts(rules: Rules, namespaces: readonly string[]): readonly WayIn[] {
  const isHere = (entry: Selector): boolean =>
    entry.scopes === undefined && namespaces.some((name) => overlaps(name, entry.namespaces).length > 0);
  const excluded = rules.policies
    .filter(({ spec }) => isEnforcedIn(spec, rules.cluster.name) && spec.match.some(isHere))
    .flatMap(({ spec }) => [...spec.exclude, ...deployersOf(spec)].filter(isHere).flatMap(({ users = [] }) => users));
  // Of the record's operators, only those count that can affect a workload.
  const able = namespaces.flatMap((name) => holesIn(rules, name).map(({ actor }) => actor));
  const open = [...new Set([...CONTROLLER_ACCOUNTS, ...excluded, ...able])].flatMap((user) => {
    const [, namespace, name = ''] = /^system:serviceaccount:([^:*]+):(.+)$/.exec(user) ?? [];
    if (namespace === undefined || !isOpen(rules, accountCover(rules, [{ namespace, name }]))) return [];
    return [
      { namespace, name, title: CONTROLLER_ACCOUNTS.has(user) ? 'a built-in controller' : `${namespace}:${name}` },
    ];
  });
  if (open.length === 0) return [];
  const where = someOf(distinct(open.map(({ namespace }) => namespace)));
  return [
    {
      name: 'accounts',
      title: `tokens and Pods in ${where} can act as an exempt controller: ${someOf(distinct(open.map(({ title }) => title)))}`,
      cost: `these tokens, and shells and new or changed workloads in ${where}, need votes, even when an add-on manager makes the request`,
      match: accountCover(rules, open),
    },
  ];
}

function rbac(rules: Rules): readonly WayIn[] {
  if (!isOpen(rules, [RBAC_COVER])) return [];
  return [
    {
      name: 'rbac',
      title: 'cluster RBAC can let anybody read Secrets, or impersonate an exempt user',
      cost: 'every new or changed ClusterRole and ClusterRoleBinding needs votes, even when an operator writes it',
      match: [RBAC_COVER],
    },
  ];
}

async function volumes(kube: KubeApi, rules: Rules, namespaces: readonly string[]): Promise<readonly WayIn[]> {
  const title = 'bound volumes can be replaced, or given to another claim';
  const claims = await listedIn(kube, '/api/v1', 'persistentvolumeclaims', namespaces);
  if (claims === undefined) return unread('volumes', title, 'persistentvolumeclaims');
  const open = claims
    .map((claim) => textAt(claim, 'spec', 'volumeName'))
    .filter((name) => name !== '' && isOpen(rules, volumeCover([name])));
  if (open.length === 0) return [];
  const cost = 'rebinding or deleting these PersistentVolumes needs votes, even when their provisioner does it';
  return [{ name: 'volumes', title: `${title}: ${someOf(open)}`, cost, match: volumeCover(open) }];
}

/** Whatever its selectors say: labels can change. */
function mutatesWorkloads(rules: readonly JsonObject[]): boolean {
  const has = (rule: JsonObject, field: string, value: string): boolean =>
    ((at(rule, field) ?? []) as readonly string[]).some((one) => [ANY, value].includes(partsOf(one)[0]));
  return rules.some((rule) =>
    BUILT_IN_WORKLOADS.some(({ group, resource }) => has(rule, 'apiGroups', group) && has(rule, 'resources', resource)),
  );
}

async function backends(kube: KubeApi, rules: Rules): Promise<readonly WayIn[]> {
  const title = 'the backends of mutating webhooks can rewrite new Pods';
  const configurations = await listOf(kube, `${ADMISSION}/v1/mutatingwebhookconfigurations`);
  if (configurations === undefined) return unread('backends', title, 'mutatingwebhookconfigurations');
  const webhooks = configurations
    .flatMap((one) => objectsAt(one, 'webhooks'))
    .filter((one) => mutatesWorkloads(objectsAt(one, 'rules')));
  const serviceOf = (webhook: JsonObject): Place => ({
    namespace: textAt(webhook, 'clientConfig', 'service', 'namespace'),
    name: textAt(webhook, 'clientConfig', 'service', 'name'),
  });
  const open = webhooks
    .map(serviceOf)
    .filter((service) => service.name !== '' && isOpen(rules, backendCover(rules, [service])));
  const external = webhooks.filter((one) => serviceOf(one).name === '').map((one) => textAt(one, 'name'));
  const ways: WayIn[] = [];
  if (open.length > 0)
    ways.push({
      name: 'backends',
      title: `${title}: ${someOf(distinct(open.map(({ namespace, name }) => `${namespace}/${name}`)))}`,
      cost: 'these Services, and shells and new or changed workloads in their namespaces, need votes; their configuration does not',
      match: backendCover(rules, open),
    });
  if (external.length > 0)
    ways.push({
      name: 'backends',
      title: `${title}: ${someOf(distinct(external))}`,
      cost: 'no policy can govern a server that is addressed by a URL',
      match: [],
    });
  return ways;
}

async function parameters(kube: KubeApi): Promise<readonly WayIn[]> {
  const paths = ['v1', 'v1beta1'].map((version) => `${ADMISSION}/${version}/mutatingadmissionpolicies`);
  const policies = (await Promise.all(paths.map((path) => listOf(kube, path)))).flatMap((list) => list ?? []);
  const names = policies
    .filter(
      (one) =>
        mutatesWorkloads(objectsAt(one, 'spec', 'matchConstraints', 'resourceRules')) &&
        textAt(one, 'spec', 'paramKind', 'kind') !== '',
    )
    .map(nameOf);
  if (names.length === 0) return [];
  const title = `the parameters of mutating admission policies can rewrite new Pods: ${someOf(distinct(names))}`;
  return [{ name: 'backends', title, cost: 'keep the parameters in a governed namespace', match: [] }];
}

async function owners(kube: KubeApi, rules: Rules, namespaces: readonly string[]): Promise<readonly WayIn[]> {
  const title = 'deleting a cluster-scoped owner deletes its workloads';
  const workloads = await workloadsIn(kube, namespaces);
  if (workloads === undefined) return unread('owners', title, 'workloads');
  const open = new Map<string, Selector>();
  for (const owner of workloads.flatMap((workload) => objectsAt(workload, 'metadata', 'ownerReferences'))) {
    // Whoever wrote the workload chose this group, whose server may not answer.
    const served = await kube.resourceOf(textAt(owner, 'apiVersion'), textAt(owner, 'kind')).catch(orUndefined);
    const name = textAt(owner, 'name');
    if (served === undefined || served.isNamespaced || name.includes(ANY)) continue;
    const cover = ownerCover(served.group, served.resource, name);
    if (isOpen(rules, [cover])) open.set(`${served.resource}/${name}`, cover);
  }
  if (open.size === 0) return [];
  const cost = 'deleting these owners, or changing their CRDs, needs votes';
  return [{ name: 'owners', title: `${title}: ${someOf([...open.keys()])}`, cost, match: [...open.values()] }];
}
