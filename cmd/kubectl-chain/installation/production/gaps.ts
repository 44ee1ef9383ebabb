/** What the node of a single company still lacks for production. `init` ends with this list, and `check` begins with it. */
import { parseDocument } from 'yaml';
import { at, listAt, textAt } from '../../../../src/change/json.ts';
import { faultyMax } from '../../../../src/math/quorum.ts';
import type { Json, JsonObject } from '../../../../src/types/json.ts';
import type { KubeApi } from '../../core/cluster/kube-api.ts';
import { listOf } from '../../core/cluster/list-of.ts';
import { nameOf, namespaceOf } from '../../core/cluster/objects.ts';
import { counted, when } from '../../core/config/change-review.ts';
import { ifReadable } from '../../core/terminal/api-status.ts';
import { isWebhookLimited } from '../../core/who-can/direct-ways.ts';

const NODE_SET = '    kubectl chain node set';

/** Empty for a node on a host, and for a user who may not read the node's settings. */
export async function readProductionGaps(
  kube: KubeApi,
  namespace: string,
  org: string,
  replicas: number,
): Promise<string> {
  const files = await ifReadable(kube.get(`/api/v1/namespaces/${namespace}/configmaps/${org}`));
  if (files === undefined) return '';
  const [networkPolicies, pods] = await Promise.all([
    listOf(kube, `/apis/networking.k8s.io/v1/namespaces/${namespace}/networkpolicies`),
    replicas === 1 ? [] : listOf(kube, `/api/v1/namespaces/${namespace}/pods`),
  ]);
  return productionGaps(files, networkPolicies, replicas, pods);
}

/** `state` is about replicas that lack nothing. Both are empty if their pods cannot be seen. */
function replicaLines(org: string, replicas: number, pods: readonly JsonObject[]): Record<'gap' | 'state', string> {
  if (replicas === 1)
    return {
      gap: `! Replicas: each restart or upgrade of the only node refuses protected changes. Run four:
    kubectl chain node scale 4`,
      state: '',
    };
  const names = Array.from({ length: replicas }, (_, replica) => `${org}-${replica}`);
  const own = pods.filter((pod) => names.includes(nameOf(pod)));
  if (own.length === 0) return { gap: '', state: '' };
  const ready = own.filter((pod) =>
    listAt(pod, 'status', 'conditions').some((one) => at(one, 'type') === 'Ready' && at(one, 'status') === 'True'),
  );
  const machines = [...Map.groupBy(ready, (pod) => textAt(pod, 'spec', 'nodeName')).values()];
  const state = `Replicas: ${ready.length} of ${replicas} are ready, on ${counted(machines.length, 'machine')}.`;
  if (ready.length < replicas) return { gap: `! ${state} See why:\n    kubectl chain status`, state: '' };
  if (machines.every(({ length }) => length <= faultyMax(replicas))) return { gap: '', state: `${state}\n` };
  return {
    gap: `! ${state} If one machine fails, protected changes can stop.
  Add machines, and move pods there as in docs/install/replicas.md`,
    state: '',
  };
}

/** `files`: the node's ConfigMap. `replicas`: as voted. */
export function productionGaps(
  files: JsonObject,
  networkPolicies: readonly JsonObject[] | undefined,
  replicas = 1,
  pods: readonly JsonObject[] = [],
): string {
  const config = parseDocument(textAt(files, 'data', 'node.yaml')).toJS() as Json;
  const receivers = listAt(config, 'notify');
  const secret = `${nameOf(files)}-notify`;
  const heartbeat =
    receivers.length > 0
      ? // `node set` would replace the list.
        '    add it to your receivers, as in docs/operate/heartbeat.md'
      : `    kubectl create secret generic ${secret} -n ${namespaceOf(files)} --from-file heartbeat=URL_FILE
${NODE_SET} notify.secret=${secret} 'notify.receivers=[{urlFile: /notify/heartbeat, format: heartbeat}]'`;
  const { gap, state } = replicaLines(nameOf(files), replicas, pods);
  const copies = replicas === 1 ? "the node's volume has the only copy" : 'only the replicas have copies';
  const gaps = [
    ...when(gap !== '', gap),
    ...when(
      at(config, 'backup') === undefined,
      `! Scheduled backups: ${copies} of the log. Upload it with rclone:
${NODE_SET} backup.upload.to=REMOTE:BUCKET backup.upload.secret=rclone 'backup.recipients=[AGE_KEY]'`,
    ),
    ...when(
      !receivers.some((receiver) => at(receiver, 'format') === 'heartbeat'),
      `! A heartbeat: nobody is alerted when the node is down. Get the URL of a dead man's switch:\n${heartbeat}`,
    ),
    ...when(
      networkPolicies !== undefined && !isWebhookLimited(networkPolicies),
      `! A restricted webhook port: now any Pod that learns its URL can forge records. Allow only your
  API servers; a wrong range refuses all protected changes until you correct it:
${NODE_SET} 'networkPolicy.webhookFrom=[{ipBlock: {cidr: CIDR}}]'`,
    ),
  ];
  return gaps.length === 0
    ? state
    : `${state}Still missing for production (see docs/install/production.md):\n${gaps.join('\n')}\n`;
}
