/** What the nodes of a namespace have in common. */
import { randomBytes } from 'node:crypto';
import type { Labels, NodeSpec } from '../values.ts';
import { hookName } from '../../../../../src/review/cluster/configurations.ts';
import { EVICT_UNHEALTHY, genesisOf, HOOK_LABEL, NODE_LABEL, type KubeObject } from './parts.ts';

/** Only the API server gets it, because it presents no certificate in most clusters. Kubernetes allows no capital letters in a path. */
export const newHookPath = (): string => randomBytes(20).toString('hex');

/** The API server sends its reviews to the Service, at the path in the Secret. */
export function hookObjects(
  namespace: string,
  hook: string,
  path: string,
  selector: Labels = { [HOOK_LABEL]: hook },
): readonly KubeObject[] {
  const metadata = { name: hookName(hook), namespace, labels: NODE_LABEL };
  const ports = [{ name: 'webhook', port: 443, targetPort: 'webhook' }];
  return [
    { apiVersion: 'v1', kind: 'Secret', metadata, data: { path: Buffer.from(path).toString('base64') } },
    { apiVersion: 'v1', kind: 'Service', metadata, spec: { selector, ports } },
  ];
}

/** Lets drains evict one node of the namespace at a time. `others` counts the pods of the other nodes. */
export function disruptionBudget({ namespace, values }: NodeSpec, others: number): KubeObject {
  const here = new RegExp(`^[^.]+[.]${namespace}[.]svc[.:]`);
  const founders = genesisOf(values).validators?.filter(({ peerAddress }) => here.test(peerAddress)) ?? [];
  const { nodesInNamespace, replicas } = values;
  const minAvailable = Math.max(replicas, nodesInNamespace || Math.max(others + replicas, founders.length)) - 1;
  // After an adoption, the chart only updates a budget that has this annotation.
  const annotations = { 'helm.sh/hook': 'pre-install,pre-upgrade' };
  return {
    apiVersion: 'policy/v1',
    kind: 'PodDisruptionBudget',
    metadata: { name: 'kubectl-chain', namespace, labels: NODE_LABEL, annotations },
    spec: {
      ...(minAvailable > 0 ? { minAvailable } : { maxUnavailable: 1 }),
      ...EVICT_UNHEALTHY,
      selector: { matchLabels: NODE_LABEL },
    },
  };
}
