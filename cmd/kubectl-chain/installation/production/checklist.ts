/** What the node of a single company has and lacks for production. `init` ends with this list, and `check` shows it. */
import { parseDocument } from 'yaml';
import { textAt } from '../../../../src/change/json.ts';
import type { Json, JsonObject } from '../../../../src/types/json.ts';
import type { KubeApi } from '../../core/cluster/kube-api.ts';
import { nameOf } from '../../../../src/review/cluster/objects.ts';
import { ifReadable } from '../../../../src/review/cluster/api-status.ts';
import { backupsItem } from './backups.ts';
import type { Item, ItemContext } from './item.ts';
import { notificationItems } from './notifications.ts';
import { portItem } from './port.ts';
import { replicasItem } from './replicas.ts';
import { readTrialResults, valuesIn } from './trial-results.ts';

export const needsAction = ({ state, isOptional = false }: Item): boolean =>
  state === 'failing' || (!isOptional && (state === 'missing' || state === 'untried'));

/** Empty for a node on a host. Undefined if the user cannot read the node's settings. */
export async function readChecklist(
  org: string,
  given: Omit<ItemContext, 'name' | 'config' | 'values' | 'trials'>,
): Promise<readonly Item[] | undefined> {
  const found = await ifReadable(settingsOf(given.kube, given.namespace, org));
  const files = found?.[0];
  if (files === undefined) return found && [];
  const node = { ...given, name: nameOf(files) };
  const config = parseDocument(textAt(files, 'data', 'node.yaml')).toJS() as Json;
  const values = valuesIn(files);
  const trials = await readTrialResults(node.kube, node, values);
  const context = { ...node, config, values, trials };
  const items = [replicasItem(context), backupsItem(context), notificationItems(context), portItem(context)];
  return (await Promise.all(items)).flat().map((item) => ({ ...item, lastTriedMs: trials[item.name]?.atMs }));
}

/** The node's ConfigMap has the name of the company, unless Helm has named it after a release. */
async function settingsOf(kube: KubeApi, namespace: string, org: string): Promise<readonly JsonObject[]> {
  const path = `/api/v1/namespaces/${namespace}/configmaps`;
  const isOfNode = (files: JsonObject): boolean => textAt(files, 'data', 'node.yaml') !== '';
  const named = await kube.get(`${path}/${org}`);
  if (named !== undefined && isOfNode(named)) return [named];
  const selector = encodeURIComponent(`app.kubernetes.io/name=kubectl-chain,kubectl-chain.dev/org=${org}`);
  return (await kube.items(`${path}?labelSelector=${selector}`)).filter(isOfNode);
}
