import { CONTROLLER_ACCOUNTS } from '../../../../src/change/index.ts';
import { policyMatches } from '../../../../src/governance/match.ts';
import type { Policy } from '../../../../src/governance/policy.ts';
import type { ClusterId } from '../../../../src/types/brand.ts';
import type { ChangeAttributes } from '../../../../src/types/change.ts';

/** A way to write with a name of the control plane without impersonation. */
export interface CredentialRoute {
  readonly namespace?: string;
  readonly group: string;
  readonly resource: string;
  readonly operations: readonly ('CREATE' | 'UPDATE')[];
  /** Field that contains this name. */
  readonly path: string;
}

const template = '/spec/template/spec/serviceAccountName';

/**
 * In kube-system: tokens, Pods, and all objects from which built-in controllers make Pods (the webhooks are not called again for these Pods). For names
 * that are not ServiceAccounts: a client certificate.
 */
export const CREDENTIAL_ROUTES: readonly CredentialRoute[] = [
  { group: '', resource: 'serviceaccounts/token', operations: ['CREATE'], path: '' },
  { group: '', resource: 'secrets', operations: ['CREATE', 'UPDATE'], path: '/metadata/annotations/kubernetes.io~1service-account.name' },
  { group: '', resource: 'pods', operations: ['CREATE'], path: '/spec/serviceAccountName' },
  { group: '', resource: 'replicationcontrollers', operations: ['CREATE', 'UPDATE'], path: template },
  { group: 'apps', resource: 'daemonsets', operations: ['CREATE', 'UPDATE'], path: template },
  { group: 'apps', resource: 'deployments', operations: ['CREATE', 'UPDATE'], path: template },
  { group: 'apps', resource: 'replicasets', operations: ['CREATE', 'UPDATE'], path: template },
  { group: 'apps', resource: 'statefulsets', operations: ['CREATE', 'UPDATE'], path: template },
  { group: 'batch', resource: 'cronjobs', operations: ['CREATE', 'UPDATE'], path: '/spec/jobTemplate/spec/template/spec/serviceAccountName' },
  { group: 'batch', resource: 'jobs', operations: ['CREATE'], path: template },
  { group: 'certificates.k8s.io', resource: 'certificatesigningrequests', namespace: '', operations: ['CREATE'], path: '' },
]; // prettier-ignore

/** The ways that need no vote for a user whom no policy names. */
export function routesWithoutVotes(cluster: ClusterId, policies: readonly Policy[]): readonly CredentialRoute[] {
  return CREDENTIAL_ROUTES.filter(
    (route) =>
      !requestsOfRoute(cluster, route).every((change) =>
        policies.some(({ spec }) => spec.mode !== 'warn' && spec.when === undefined && policyMatches(spec, change)),
      ),
  );
}

function requestsOfRoute(
  cluster: ClusterId,
  { group, resource: whole, namespace = 'kube-system', operations, path }: CredentialRoute,
): readonly ChangeAttributes[] {
  const [resource = '', subresource = ''] = whole.split('/');
  // Any other object may have any name.
  const names = subresource === '' ? ['any'] : [...CONTROLLER_ACCOUNTS].map((user) => user.split(':').at(-1) ?? '');
  return operations.flatMap((operation) =>
    names.map((name) => ({
      cluster,
      operation,
      group,
      version: 'v1',
      resource,
      subresource,
      namespace,
      name,
      uid: '',
      resourceVersion: '',
      user: 'anybody',
      groups: ['system:authenticated'],
      generatedName: false,
      options: '',
      paths: operation === 'UPDATE' ? [path] : [],
      pathsTruncated: false,
    })),
  );
}
