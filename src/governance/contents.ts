import type { ChangeAttributes, Operation } from '../types/change.ts';
import { pathsFit } from './matching/changed-paths.ts';

/** What a change does to objects that it does not name, and about which nobody is asked. */
export interface Contents {
  /** What it may do to each of them. */
  readonly operations: readonly Operation[];
  /** Only those of one namespace; undefined: wherever they are. */
  readonly namespace?: string;
  /** Only those of one group; undefined: of any. */
  readonly group?: string;
  /** Only those of one resource, and of these subresources (`*`: whichever); undefined: of any. */
  readonly resource?: { readonly name: string; readonly subresources: readonly string[] };
}

const SPEC_PATHS = ['/spec/**'];
/** The API server restores its own APIServices, unless a label takes one away from it. */
const APISERVICE_PATHS = ['/spec/**', '/metadata/labels/**'];

/**
 * What is done to objects that the change does not name. Deleting a namespace deletes what it holds, and deleting a CRD
 * its instances. Changing a CRD's spec rewrites its instances where they are stored: fields are pruned, defaulted and
 * converted, and versions are no longer served. An APIService decides who answers for a whole group. Behind a node's
 * proxy is its kubelet, which can execute commands in every pod of the node.
 */
export function contentsOf(change: ChangeAttributes): readonly Contents[] {
  const { group, resource, subresource, operation, name } = change;
  if (group === '' && resource === 'namespaces') {
    const isRemoved = (operation === 'DELETE' && subresource === '') || subresource === 'finalize';
    return isRemoved ? [{ operations: ['DELETE'], namespace: name }] : [];
  }
  if (group === 'apiextensions.k8s.io' && resource === 'customresourcedefinitions' && subresource === '') {
    const operations = rewrites(change, SPEC_PATHS);
    const [plural, of] = cut(name);
    return operations.length === 0 ? [] : [{ operations, group: of, resource: { name: plural, subresources: ['*'] } }];
  }
  if (group === 'apiregistration.k8s.io' && resource === 'apiservices' && subresource === '') {
    const operations = rewrites(change, APISERVICE_PATHS);
    return operations.length === 0 ? [] : [{ operations, group: cut(name)[1] }];
  }
  if (group === '' && resource === 'nodes' && subresource === 'proxy')
    return [
      {
        operations: ['CONNECT'],
        group: '',
        resource: { name: 'pods', subresources: ['exec', 'attach', 'portforward'] },
      },
    ];
  return [];
}

/** Whether the deletion of such an object is that of others, which may be governed. */
export function deletesDependents(group: string, resource: string): boolean {
  return [
    '/namespaces',
    'apiextensions.k8s.io/customresourcedefinitions',
    'apiregistration.k8s.io/apiservices',
  ].includes(`${group}/${resource}`);
}

function rewrites(change: ChangeAttributes, paths: readonly string[]): readonly Operation[] {
  if (change.operation === 'DELETE') return ['DELETE'];
  return change.operation === 'UPDATE' && pathsFit(paths, change, 'some path') ? ['UPDATE', 'DELETE'] : [];
}

/** `<plural>.<group>` of a CRD, `<version>.<group>` of an APIService. */
function cut(name: string): readonly [string, string] {
  const dot = name.indexOf('.');
  return dot < 0 ? [name, ''] : [name.slice(0, dot), name.slice(dot + 1)];
}

/** Built-in resources without a namespace. Whether any other resource has one cannot be told from its name. Blocks read this list, so it never changes. */
export const CLUSTER_SCOPED: readonly string[] = [
  'apiservices',
  'certificatesigningrequests',
  'clusterrolebindings',
  'clusterroles',
  'csidrivers',
  'csinodes',
  'customresourcedefinitions',
  'ingressclasses',
  'mutatingwebhookconfigurations',
  'namespaces',
  'nodes',
  'persistentvolumes',
  'priorityclasses',
  'runtimeclasses',
  'storageclasses',
  'validatingadmissionpolicies',
  'validatingadmissionpolicybindings',
  'validatingwebhookconfigurations',
  'volumeattachments',
];
