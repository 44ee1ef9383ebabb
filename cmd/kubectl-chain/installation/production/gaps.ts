/** What the only pod of a company still lacks for production. `init` ends with this list, and `check` begins with it. */
import { parseDocument } from 'yaml';
import { at, listAt, textAt } from '../../../../src/change/json.ts';
import type { Json, JsonObject } from '../../../../src/types/json.ts';
import type { KubeApi } from '../../core/cluster/kube-api.ts';
import { listOf } from '../../core/cluster/list-of.ts';
import { nameOf, namespaceOf } from '../../core/cluster/objects.ts';
import { when } from '../../core/config/change-review.ts';
import { ifReadable } from '../../core/terminal/api-status.ts';
import { isWebhookLimited } from '../../core/who-can/direct-ways.ts';

const NODE_SET = '    kubectl chain node set';

/** Empty for a node on a host, and for a user who may not read the node's settings. */
export async function readProductionGaps(kube: KubeApi, namespace: string, org: string): Promise<string> {
  const files = await ifReadable(kube.get(`/api/v1/namespaces/${namespace}/configmaps/${org}`));
  if (files === undefined) return '';
  return productionGaps(
    files,
    await listOf(kube, `/apis/networking.k8s.io/v1/namespaces/${namespace}/networkpolicies`),
  );
}

/** `files`: the node's ConfigMap. */
export function productionGaps(files: JsonObject, networkPolicies: readonly JsonObject[] | undefined): string {
  const config = parseDocument(textAt(files, 'data', 'node.yaml')).toJS() as Json;
  const receivers = listAt(config, 'notify');
  const secret = `${nameOf(files)}-notify`;
  const heartbeat =
    receivers.length > 0
      ? // `node set` would replace the list.
        '    add it to your receivers, as in docs/operate/heartbeat.md'
      : `    kubectl create secret generic ${secret} -n ${namespaceOf(files)} --from-file heartbeat=URL_FILE
${NODE_SET} notify.secret=${secret} 'notify.receivers=[{urlFile: /notify/heartbeat, format: heartbeat}]'`;
  const gaps = [
    ...when(
      at(config, 'backup') === undefined,
      `! Scheduled backups: the node's volume has the only copy of the log. Upload it with rclone:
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
    ? ''
    : `Still missing for production (see docs/install/production.md):\n${gaps.join('\n')}\n`;
}
