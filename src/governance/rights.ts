import type { ChangeAttributes } from '../types/change.ts';
import type { Right } from '../types/policy.ts';

export { RIGHTS, type Right } from '../types/policy.ts';

export const RBAC_GROUP = 'rbac.authorization.k8s.io';
export const TOKEN_SECRET = 'kubernetes.io/service-account-token';
export const HELM_RELEASE = 'helm.sh/release.v1';
/** The release of which a Secret of that type holds a revision. */
export const helmReleaseIn = (secretName: string): string | undefined =>
  /^sh\.helm\.release\.v1\.(.+)\.v\d+$/.exec(secretName)?.[1];

type Request = Pick<
  ChangeAttributes,
  'operation' | 'group' | 'resource' | 'subresource' | 'name' | 'secretType' | 'paths'
>;

/** CRDs and APIServices. */
const DEFINING_GROUPS = ['apiextensions.k8s.io', 'apiregistration.k8s.io'];
const CA_BUNDLES = ['/spec/caBundle', '/spec/conversion/webhook/clientConfig/caBundle'];

/** The right that a request needs. None covers Helm's Secrets, which steer the next administrator's command, or a Secret of unknown type. */
export function rightFor({
  operation,
  group,
  resource,
  subresource,
  name,
  secretType,
  paths,
}: Request): Right | undefined {
  if (operation === 'CONNECT' || subresource === 'ephemeralcontainers') return 'connections';
  if (DEFINING_GROUPS.includes(group))
    return paths.length > 0 && paths.every((path) => CA_BUNDLES.includes(path)) ? 'objects' : 'definitions';
  if (group === RBAC_GROUP) return 'roles';
  if (group !== '') return 'objects';
  if (resource === 'serviceaccounts' && subresource === 'token') return 'tokens';
  if (resource !== 'secrets') return 'objects';
  if (secretType === undefined || secretType === HELM_RELEASE || name.startsWith('sh.helm.release.')) return undefined;
  return secretType === TOKEN_SECRET ? 'tokens' : 'objects';
}
