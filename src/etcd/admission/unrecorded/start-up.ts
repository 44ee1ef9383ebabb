import { at, listAt, textAt } from '../../../change/index.ts';
import type { JsonObject } from '../../../types/json.ts';
import bootstrap from '../tables/bootstrap.json' with { type: 'json' };
import { addsNoAuthority, dropsOnlyExpired } from './authorities.ts';
import { bootstrapName, partsOf } from './bootstrap-parts.ts';
import { changedKeys, keeps, OWNERS, removed, setsOnce, WRITE, type Candidate, type Entry } from './entry.ts';

const SHIPPED: ReadonlyMap<string, readonly string[]> = new Map(Object.entries(bootstrap));
/** The largest built-in role has a few hundred. */
const PARTS_MAX = 10_000;
const FLOW_AUTO_UPDATE = 'apf.kubernetes.io/autoupdate-spec';
/** Kubernetes 1.34 deletes them. */
const RETIRED_FLOW_SCHEMAS = ['endpoint-controller', 'workload-leader-election'];
const SERVICE_FIELDS = [
  'clusterIP',
  'clusterIPs',
  'internalTrafficPolicy',
  'externalTrafficPolicy',
  'ipFamilies',
  'ipFamilyPolicy',
  'ports',
  'sessionAffinity',
  'type',
];

const isApiServers = ({ namespace, name }: Candidate): boolean => namespace === 'default' && name === 'kubernetes';
const annotationOf = (object: JsonObject, key: string): string => textAt(object, 'metadata', 'annotations', key);

export const START_UP: readonly Entry[] = [
  {
    kinds: ['ClusterRole', 'ClusterRoleBinding', 'Role', 'RoleBinding', 'PriorityClass'],
    operations: ['CREATE', 'UPDATE'],
    changes: { fields: ['rules', 'subjects', 'aggregationRule'], labels: ['*'], annotations: ['*'] },
    text: 'it only gains what a release of Kubernetes gives the built-in object of this name, and has not opted out with `autoupdate: "false"`',
    when: (object) => isReconciled(object) && gainsOnlyShipped(object) && losesNothing(object),
  },
  {
    kinds: ['ClusterRoleBinding', 'RoleBinding'],
    operations: ['DELETE'],
    text: 'it is a built-in binding that names another role than in the releases, and has not opted out',
    when: (binding) =>
      isReconciled(binding) &&
      partsOf(binding.before).some((part) => part.startsWith('field roleRef') && !isShipped(binding.before, part)),
  },
  {
    kinds: ['FlowSchema', 'PriorityLevelConfiguration'],
    operations: WRITE,
    changes: { fields: ['spec'], annotations: [FLOW_AUTO_UPDATE] },
    text: 'it gets the `spec` of a release, or is deleted and not in all releases; unless it has opted out with `autoupdate-spec: "false"`',
    when: isFlowControlUpkeep,
  },
  {
    kinds: ['Namespace'],
    operations: ['CREATE'],
    text: 'it is one of the four system namespaces',
    when: (object) =>
      ['default', 'kube-node-lease', 'kube-public', 'kube-system'].includes(object.name) && keeps(object, ...OWNERS),
  },
  {
    kinds: ['Service'],
    operations: ['CREATE', 'UPDATE'],
    changes: { fields: ['spec.ports', 'spec.type', 'spec.externalTrafficPolicy'] },
    text: 'it is `default/kubernetes` with the port 443, and gains no selector or external address',
    when: (service) =>
      isApiServers(service) &&
      changedKeys(service, 'spec').every((field) => SERVICE_FIELDS.includes(field)) &&
      ['ClusterIP', 'NodePort'].includes(textAt(service.after, 'spec', 'type')) &&
      listAt(service.after, 'spec', 'ports').length === 1 &&
      at(listAt(service.after, 'spec', 'ports')[0], 'port') === 443,
  },
  {
    kinds: ['Endpoints', 'EndpointSlice'],
    operations: WRITE,
    text: 'it belongs to `default/kubernetes`: each organisation chooses the addresses of its API servers',
    when: (object) =>
      isApiServers(object) &&
      ['', 'kubernetes'].includes(textAt(object.after, 'metadata', 'labels', 'kubernetes.io/service-name')),
  },
  {
    kinds: ['ServiceCIDR'],
    operations: ['CREATE', 'UPDATE'],
    changes: { fields: ['spec.cidrs'] },
    text: 'it is `kubernetes`, and at most gains a second range',
    when: (range) =>
      range.name === 'kubernetes' &&
      removed(range, 'spec', 'cidrs').length === 0 &&
      listAt(range.after, 'spec', 'cidrs').length <= 2,
  },
  {
    kinds: ['ConfigMap'],
    operations: ['CREATE', 'UPDATE'],
    changes: { fields: ['data'] },
    text: 'it is the date of token tracking in `kube-system`; or `extension-apiserver-authentication` there, and trusts no new authority, proxy or user header',
    when: ({ namespace }) => namespace === 'kube-system',
    given: (map, { recent }) =>
      map.name === 'extension-apiserver-authentication'
        ? recent.named('configmaps', map.namespace, map.name).some((before) => trustsNoMore({ ...map, before }))
        : map.name === 'kube-apiserver-legacy-service-account-token-tracking' &&
          changedKeys(map, 'data').every((key) => key === 'since'),
  },
  {
    kinds: ['APIService'],
    operations: WRITE,
    changes: { fields: ['spec'] },
    text: 'the API server manages it, and it names no Service',
    when: ({ write, before, after }) =>
      at(write.before ?? after, 'metadata', 'labels', 'kube-aggregator.kubernetes.io/automanaged') !== undefined &&
      [before, after].every((side) => (at(side, 'spec', 'service') ?? null) === null),
  },
  { kinds: ['IPAddress', 'StorageVersion'], operations: WRITE, text: 'always' },
];

const isShipped = (object: JsonObject, part: string): boolean =>
  SHIPPED.get(bootstrapName(object))?.includes(part) === true;

const isReconciled = ({ write, before, after }: Candidate): boolean =>
  SHIPPED.has(bootstrapName(write.before ?? after)) &&
  annotationOf(before, 'rbac.authorization.kubernetes.io/autoupdate') !== 'false';

/** The reconciler removes only an aggregation that the role should not have. */
function losesNothing({ before, after }: Candidate): boolean {
  const kept = new Set(partsOf(after));
  const isAggregation = (part: string): boolean => part.startsWith('aggregates ');
  const mayAggregate = SHIPPED.get(bootstrapName(after))?.some(isAggregation);
  return partsOf(before).every(
    (part, i) => i < PARTS_MAX && (kept.has(part) || (isAggregation(part) && !mayAggregate)),
  );
}

function gainsOnlyShipped({ before, after }: Candidate): boolean {
  const shipped = SHIPPED.get(bootstrapName(after));
  if (shipped === undefined) return false;
  const allowed = new Set([...shipped, ...partsOf(before).take(PARTS_MAX)]);
  // Without its `roleRef` or `value`, a new object would stop the next API server that starts.
  const fields = shipped.flatMap((part) => /^field (\w+)/.exec(part)?.[1] ?? []);
  return (
    fields.every((field) => field in after) && partsOf(after).every((part, i) => i < PARTS_MAX && allowed.has(part))
  );
}

/** kubernetes, pkg/registry/flowcontrol/ensurer. */
function isFlowControlUpkeep(object: Candidate): boolean {
  const { write, name, before, after } = object;
  const autoUpdate = annotationOf(before, FLOW_AUTO_UPDATE);
  if (write.operation === 'DELETE')
    return autoUpdate === 'true' && (!SHIPPED.has(bootstrapName(before)) || RETIRED_FLOW_SCHEMAS.includes(name));
  // The API server replaces a missing annotation, also by `false`.
  if (!['true', 'false'].includes(autoUpdate) && write.before !== null && keeps(object, 'spec'))
    return SHIPPED.has(bootstrapName(after));
  return (autoUpdate !== 'false' || ['exempt', 'catch-all'].includes(name)) && gainsOnlyShipped(object);
}

/** Aggregated API servers believe any user name from these authorities. Kubernetes 1.32 added the header of the uid. */
function trustsNoMore(map: Candidate): boolean {
  return changedKeys(map, 'data').every((key) => {
    if (key === 'requestheader-uid-headers')
      return setsOnce(map, 'data', key) || at(map.after, 'data', key) === undefined;
    const [after, before] = [textAt(map.after, 'data', key), textAt(map.before, 'data', key)];
    return key.endsWith('client-ca-file') && addsNoAuthority(after, [before]) && dropsOnlyExpired(after, before);
  });
}
