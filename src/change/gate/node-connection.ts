import { replicaNumber } from '../../governance/replicas.ts';
import type { ClusterRecord, Validator } from '../../types/chain.ts';
import type { ChangeAttributes } from '../../types/change.ts';

type Request = Pick<ChangeAttributes, 'operation' | 'group' | 'resource' | 'subresource' | 'namespace' | 'name'>;

/**
 * Whether this is the port-forward with which the plugin reaches a node in a pod. Admission does not see the port, but every port of a node checks its
 * callers, or only serves reads. The namespace comes from a vote, so the address that an organisation states for itself can name no pod elsewhere.
 */
export function isNodeConnection(
  { operation, group, resource, subresource, namespace, name }: Request,
  cluster: Pick<ClusterRecord, 'chainNamespace'> | undefined,
  validators: readonly Pick<Validator, 'id' | 'org' | 'apiUrl'>[],
): boolean {
  if (operation !== 'CONNECT' || group !== '' || resource !== 'pods' || subresource !== 'portforward') return false;
  const [, service, replica] = /^(.+)-(\d)$/.exec(name) ?? [];
  if (service === undefined || namespace !== cluster?.chainNamespace) return false;
  if (!validators.some((one) => replicaNumber(one) === Number(replica))) return false;
  return validators.some(
    ({ org, apiUrl }) => org === service || apiUrl.startsWith(`https://${service}.${namespace}.svc:`),
  );
}
