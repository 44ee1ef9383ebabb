import type { Cluster } from './cluster.ts';

/**
 * Adds a node that kwok simulates: its Pods become Running. The cluster needs the component `kwok`.
 * @throws Error with the answer of the API server if it refuses the node.
 */
export async function addFakeNode(
  cluster: Pick<Cluster, 'request'>,
  name: string,
  labels: Readonly<Record<string, string>> = {},
): Promise<void> {
  const capacity = { cpu: '32', memory: '256Gi', pods: '500' };
  const answer = await cluster.request('/api/v1/nodes', {
    method: 'POST',
    body: {
      apiVersion: 'v1',
      kind: 'Node',
      metadata: { name, labels: { 'kubernetes.io/hostname': name, 'kubernetes.io/os': 'linux', ...labels } },
      status: { capacity, allocatable: capacity },
    },
  });
  if (answer.status !== 201) throw new Error(`node ${name}: ${answer.status} ${answer.text}`);
}
