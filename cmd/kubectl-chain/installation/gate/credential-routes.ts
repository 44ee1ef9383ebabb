import { CONTROLLER_ACCOUNTS } from '../../../../src/change/index.ts';
import { policyMatches } from '../../../../src/governance/match.ts';
import type { Policy } from '../../../../src/governance/policy.ts';
import type { ClusterId } from '../../../../src/types/brand.ts';
import type { ChangeAttributes } from '../../../../src/types/change.ts';
import { BUILT_IN_WORKLOADS, startingOperations } from '../../../../src/review/coverage/acts.ts';
import { requestOf, type Rules } from '../../../../src/review/coverage/requests.ts';

/** A way to write with a name of the control plane without impersonation. */
export interface CredentialRoute {
  readonly namespace?: string;
  readonly group: string;
  readonly resource: string;
  readonly operations: readonly ('CREATE' | 'UPDATE')[];
  /** The field in which an update sets this name. */
  readonly path: string;
}

const POD_ROUTES = BUILT_IN_WORKLOADS.map((kind): CredentialRoute => ({
  group: kind.group,
  resource: kind.resource,
  operations: startingOperations(kind),
  path: `${kind.podSpec}/serviceAccountName`,
})).toSorted((a, b) => a.group.localeCompare(b.group) || a.resource.localeCompare(b.resource));

/**
 * In kube-system: tokens, Pods, and all objects from which built-in controllers make Pods (the webhooks are not called again for these Pods). For names
 * that are not ServiceAccounts: a client certificate.
 */
export const CREDENTIAL_ROUTES: readonly CredentialRoute[] = [
  { group: '', resource: 'serviceaccounts/token', operations: ['CREATE'], path: '' },
  { group: '', resource: 'secrets', operations: ['CREATE', 'UPDATE'], path: '/metadata/annotations/kubernetes.io~1service-account.name' },
  ...POD_ROUTES,
  { group: 'certificates.k8s.io', resource: 'certificatesigningrequests', namespace: '', operations: ['CREATE'], path: '' },
]; // prettier-ignore

/** The ways that need no vote for a user whom no policy names. */
export function routesWithoutVotes(cluster: ClusterId, policies: readonly Policy[]): readonly CredentialRoute[] {
  const needsVotes = (request: ChangeAttributes): boolean =>
    policies.some(({ spec }) => spec.mode !== 'warn' && spec.when === undefined && policyMatches(spec, request));
  return CREDENTIAL_ROUTES.filter(
    (route) => !requestsOfRoute({ cluster: { name: cluster }, policies }, route).every(needsVotes),
  );
}

function requestsOfRoute(
  rules: Rules,
  { group, resource, namespace = 'kube-system', operations, path }: CredentialRoute,
): readonly ChangeAttributes[] {
  // Any other object may have any name.
  const names = resource.includes('/') ? [...CONTROLLER_ACCOUNTS].map((user) => user.split(':').at(-1) ?? '') : ['any'];
  return operations.flatMap((operation) => {
    const probe = {
      operation,
      group,
      version: 'v1',
      resource,
      user: 'anybody',
      paths: operation === 'UPDATE' ? [path] : [],
    };
    return names.map((name) => requestOf(rules, namespace, { ...probe, name }));
  });
}
