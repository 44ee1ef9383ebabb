/** The requests that an access for an incident can cover. */
import type { AccessVerb } from '../../modules/access/types.ts';
import type { AttestedChange, ChangeAttributes } from '../../types/change.ts';

/** What the plugin proposes unless told otherwise. */
export const DEFAULT_REPLICAS = { min: 1, max: 10 } as const;

/** `paths`: exactly those that an UPDATE changes, sorted. */
interface RequestShape extends Pick<ChangeAttributes, 'operation' | 'group' | 'resource' | 'subresource' | 'paths'> {
  readonly verb: AccessVerb;
}

const RESTARTED_AT = '/spec/template/metadata/annotations/kubectl.kubernetes.io~1restartedAt';
/** The API server raises it with each change of a DaemonSet's template, whatever the request says. */
const TEMPLATE_GENERATION = '/metadata/annotations/deprecated.daemonset.template.generation';

const POD = { group: '', resource: 'pods', paths: [] } as const;
const WORKLOAD = { operation: 'UPDATE', group: 'apps', subresource: '' } as const;

/** No ReplicaSets: scaling an old one would run a release that has been replaced. */
export const ACCESS_REQUESTS: readonly RequestShape[] = [
  { verb: 'exec', ...POD, operation: 'CONNECT', subresource: 'exec' },
  { verb: 'port-forward', ...POD, operation: 'CONNECT', subresource: 'portforward' },
  { verb: 'delete-pod', ...POD, operation: 'DELETE', subresource: '' },
  { verb: 'delete-pod', ...POD, operation: 'CREATE', subresource: 'eviction' },
  { verb: 'restart', ...WORKLOAD, resource: 'daemonsets', paths: [TEMPLATE_GENERATION, RESTARTED_AT] },
  ...['deployments', 'statefulsets'].flatMap((resource): RequestShape[] => [
    { verb: 'restart', ...WORKLOAD, resource, paths: [RESTARTED_AT] },
    { verb: 'scale', ...WORKLOAD, resource, paths: ['/spec/replicas'] },
    { verb: 'scale', ...WORKLOAD, resource, subresource: 'scale', paths: ['/spec/replicas'] },
  ]),
];

/** Undefined if no access can cover the request. */
export function verbOf(request: ChangeAttributes): AccessVerb | undefined {
  const changesExactly = (paths: readonly string[]): boolean =>
    !request.pathsTruncated &&
    paths.length === request.paths.length &&
    paths.every((path, i) => path === request.paths[i]);
  return ACCESS_REQUESTS.find(
    ({ operation, group, resource, subresource, paths }) =>
      operation === request.operation &&
      group === request.group &&
      resource === request.resource &&
      subresource === request.subresource &&
      (operation !== 'UPDATE' || changesExactly(paths)),
  )?.verb;
}

export const attestedReplicas = ({ attributes, commitment }: AttestedChange): number | undefined =>
  attributes.subresource === 'scale' ? attributes.scaleTo : commitment.replicas?.asked;
