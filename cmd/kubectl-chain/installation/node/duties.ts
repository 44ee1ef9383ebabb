import { isDeepStrictEqual } from 'node:util';
import { canaryNamespace } from '../../../../src/change/index.ts';
import type { OrgId } from '../../../../src/types/brand.ts';
import type { ClusterRecord } from '../../../../src/types/chain.ts';
import type { KubeApi } from '../../core/cluster/kube-api.ts';
import type { Terminal } from '../../core/terminal/terminal.ts';
import { changeNode, type ChangeOptions } from './change.ts';
import type { InstalledNode } from './installed.ts';
import { canariesOf } from './objects/all.ts';
import { patched, type NodeSpec, type NodeValues } from './values.ts';

/** The values with which the pod observes and answers a webhook as the record says. */
function withDuties(node: NodeSpec, record: ClusterRecord): NodeValues {
  const org = node.values.org as OrgId;
  const hook = record.hooks.find(({ orgs }) => orgs.includes(org))?.name ?? '';
  const observe = record.observers.includes(org);
  if (hook === '' && !observe && node.values.cluster.name === '') return node.values;
  // The rest of a `webhook` section would make node.yaml invalid.
  const config = hook === '' ? { webhook: null } : {};
  const values = patched(node.values, { cluster: { name: record.name, hook, observe }, config });
  const canaries = canaryNamespace(record);
  return canariesOf({ ...node, values }) === canaries ? values : patched(values, { cluster: { canaries } });
}

/** Makes the pod observe and answer a webhook as the cluster's record says. Returns false if it does so already. */
export async function assignDuties(
  terminal: Terminal,
  kube: KubeApi,
  node: InstalledNode,
  record: ClusterRecord,
  options: ChangeOptions,
): Promise<boolean> {
  const values = withDuties(node, record);
  return !isDeepStrictEqual(values, node.values) && changeNode(terminal, kube, node, values, options);
}
