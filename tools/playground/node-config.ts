import { writeFileSync } from 'node:fs';
import { stringify } from 'yaml';
import { mergePatch } from '../../cmd/kubectl-chain/installation/node/merge.ts';
import { nodeConfig } from '../../cmd/kubectl-chain/installation/node/objects/node-config.ts';
import { valuesWith, type NodeValues } from '../../cmd/kubectl-chain/installation/node/values.ts';
import type { PlaygroundLayout } from './layout.ts';
import { CLUSTER_NAME } from './paths.ts';
import type { NodeState } from './state.ts';

/** A node that observes the cluster and serves a webhook. Which one is in the genesis, not in its configuration. */
export const committeeValues = ({ org }: NodeState): NodeValues =>
  valuesWith({ org, cluster: { name: CLUSTER_NAME, hook: 'any' } });

export const listenersOf = ({ ports }: NodeState): object =>
  Object.fromEntries(Object.entries(ports).map(([name, port]) => [name, { listen: `127.0.0.1:${port}` }]));

/** Writes the node.yaml that `init` makes of these values, with the files and ports of the playground. `patch` is a JSON merge patch. */
export function writeNodeConfig(layout: PlaygroundLayout, node: NodeState, values: NodeValues, patch: object): void {
  const { genesis, dataDir, nodeDir, hookPath, observerKubeconfig, config } = layout.org(node.org);
  const generated = nodeConfig(values, {
    keysDir: `${nodeDir}/keys`,
    tlsDir: `${nodeDir}/tls`,
    dataDir,
    pathSecretFile: hookPath,
    metricsHost: '127.0.0.1',
    access: { kubeconfig: observerKubeconfig },
  });
  const local = mergePatch(generated, { genesisFile: genesis, ...listenersOf(node) });
  writeFileSync(config, stringify(mergePatch(local, patch)));
}
