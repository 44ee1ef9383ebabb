/** `node list` and `node settings`. */
import { KubeApi } from '../../core/cluster/kube-api.ts';
import type { GlobalOptions } from '../../core/output/options.ts';
import { formatOf, printDocument, printList, type OutputOptions, type View } from '../../core/output/print.ts';
import type { Terminal } from '../../core/terminal/terminal.ts';
import { findNode, installedNodes, isReady, type InstalledNode, type NodeChoice } from './installed.ts';
import { omit, patchBetween } from './merge.ts';
import { imageOf, isObserver } from './objects/parts.ts';
import { DEFAULT_VALUES } from './values.ts';

const summaryOf = (node: InstalledNode) => ({
  name: node.name,
  namespace: node.namespace,
  org: node.values.org,
  ready: isReady(node),
  ...(node.values.replicas > 1 && {
    replicas: node.values.replicas,
    readyReplicas: node.statefulSet.status?.readyReplicas ?? 0,
  }),
  image: imageOf(node.values),
  hook: node.values.cluster.hook,
  observer: isObserver(node.values),
  managedBy: node.isHelmManaged ? 'Helm' : 'kubectl-chain',
});

const VIEW: View<ReturnType<typeof summaryOf>> = {
  kind: 'Node',
  name: ({ name }) => `node/${name}`,
  columns: (['namespace', 'name', 'ready', 'image', 'hook', 'observer', 'managedBy'] as const).map((field) => ({
    header: field.replace(/[A-Z]/, '-$&').toUpperCase(),
    cell: (node) =>
      field === 'ready' && node.replicas !== undefined ? `${node.readyReplicas}/${node.replicas}` : String(node[field]),
  })),
};

export async function listNodes(terminal: Terminal, options: GlobalOptions & OutputOptions): Promise<void> {
  const nodes = await installedNodes(new KubeApi(terminal, options), options.chainNamespace);
  await printList(terminal, options, VIEW, nodes.map(summaryOf));
}

export async function showSettings(
  terminal: Terminal,
  options: GlobalOptions & NodeChoice & { readonly output: string; readonly all?: boolean; readonly export?: boolean },
): Promise<void> {
  const { values } = await findNode(new KubeApi(terminal, options), options);
  const chosen = options.all === true ? values : (patchBetween(DEFAULT_VALUES, values) as object);
  await printDocument(
    terminal,
    formatOf(options.output),
    options.export === true ? chosen : omit(chosen, ['genesis', 'members']),
  );
}
