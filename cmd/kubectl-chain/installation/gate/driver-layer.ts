import { toPropose, warning } from '../../../../src/client/problems/problem.ts';
import { say } from '../../../../src/text/sentence.ts';
import { isGated } from '../../../../src/change/index.ts';
import type { Policy } from '../../../../src/governance/policy.ts';
import { isClosed, requiredScope } from '../../../../src/governance/zone.ts';
import type { ClusterRecord } from '../../../../src/types/chain.ts';
import type { GateScope } from '../../../../src/types/zone.ts';
import { detectDrivers, type Driver } from './drivers.ts';
import type { List } from '../../../../src/review/cluster/list-of.ts';
import { withProblems, type Layer } from './layer.ts';

/** So that the table fits a terminal. */
const summaryCharsMax = 80;
/** Network drivers keep addresses and identities in custom resources without a namespace. */
const anyClusterObject = { group: '*', resource: '*', subresource: '', namespace: '', name: '*' };

/** Whether the chain's pods could start again without the chain. Optional, because nodes outside the cluster need no driver. */
export async function driverLayer(list: List, record: ClusterRecord, policies: readonly Policy[]): Promise<Layer> {
  const layer = {
    layer: 'drivers',
    required: false,
    notCovered: 'drivers with unusual names and images; whether an exemption covers every write that its driver makes',
  };
  const drivers = await detectDrivers(list);
  if (drivers === undefined) return { ...layer, state: 'unknown', found: 'workloads and drivers cannot be read' };
  const blocked = blockedDrivers(drivers, requiredScope(record, policies), record.operators);
  if (blocked.length === 0)
    return { ...layer, state: 'ok', found: `${drivers.length} found, and none depends on the chain` };
  const names = blocked.map(({ name }) => name).join(', ');
  const remedy =
    record.failClosed === 'governed'
      ? say`Narrow the policy that matches them, or exempt their writes. For drivers that have a namespace of their own, run: ${toPropose('cluster --driver-namespace NAMESPACE')}`
      : say`Exempt them (docs/install/platforms.md#network-and-storage-drivers), or: ${toPropose('cluster --fail-closed governed')}`;
  const text = `the writes of these drivers are refused while the chain is down, which locks the cluster if the nodes or their failovers run in it as pods: ${blocked.map(describeDriver).join('; ')}`;
  return {
    ...layer,
    ...withProblems([warning('drivers-blocked', text, remedy)]),
    summary: `can lock the cluster: ${names.length > summaryCharsMax ? `${names.slice(0, summaryCharsMax)}...` : names}`,
  };
}

/** The drivers whose write the gate refuses while the chain is down. */
export function blockedDrivers(
  drivers: readonly Driver[],
  { namespaces, zone }: GateScope,
  operators: ClusterRecord['operators'] = [],
): readonly Driver[] {
  const isRefused = (request: typeof anyClusterObject): boolean =>
    isGated(namespaces, request) &&
    (['CREATE', 'UPDATE'] as const).some((operation) => isClosed(zone, { ...request, operation }));
  return drivers.filter(({ role, write, workload }) => {
    const [resource = '', subresource = ''] = write.resource.split('/');
    const namespace = write.isNamespaced ? (workload?.namespace ?? 'kube-system') : '';
    const request = { group: write.group, resource, subresource, namespace, name: '*' };
    const isExempt = operators.some(
      ({ user, group, resources, role: named }) =>
        named === undefined &&
        (workload === undefined || user === workload.user) &&
        (resource === '*' || (group === write.group && resources.includes(write.resource))),
    );
    return !isExempt && (isRefused(request) || (role === 'network driver' && isRefused(anyClusterObject)));
  });
}

export function describeDriver({ role, name, write: { resource } }: Driver): string {
  if (resource === 'serviceaccounts/token') return `${role} ${name} (requests a token, which no vote can exempt)`;
  return resource === '*' ? `${role} ${name}` : `${role} ${name} (writes ${resource})`;
}
