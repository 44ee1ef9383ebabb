import { rmSync } from 'node:fs';
import { join } from 'node:path';
import { isChainError } from '../../../../../src/errors/chain-error.ts';
import type { KubeApi } from '../../../core/cluster/kube-api.ts';
import { homeFolder, writePrivately } from '../../../core/terminal/home.ts';
import { uninterrupted } from '../../../core/terminal/signals.ts';
import type { Terminal } from '../../../core/terminal/terminal.ts';
import { write } from '../apply.ts';
import type { InstalledNode } from '../installed.ts';
import { mergePatch, omit } from '../merge.ts';
import { configMap } from '../objects/node-config.ts';
import type { KubeObject } from '../objects/parts.ts';
import { refuse } from '../refuse.ts';
import type { NodeValues } from '../values.ts';

/**
 * So that a lost claim returns with this size and class. The template of a claim is immutable, so the StatefulSet is deleted without its pod, which the new one
 * adopts without a restart.
 */
export async function replaceTemplate(
  terminal: Terminal,
  kube: KubeApi,
  node: InstalledNode,
  storage: NodeValues['storage'],
): Promise<void> {
  const { name, namespace, values, statefulSet } = node;
  // A scheduled backup has its settings from this file.
  const stored = configMap({ ...node, values: { ...values, storage } }).data?.['values.json'];
  const patch = JSON.stringify({ data: { 'values.json': stored } });
  await kube.run(['patch', `configmap/${name}`, `--namespace=${namespace}`, '--type=merge', `--patch=${patch}`]);

  const volumeClaimTemplates = statefulSet.spec?.volumeClaimTemplates?.map((template) =>
    mergePatch(template, {
      spec: { storageClassName: storage.storageClassName || null, resources: { requests: { storage: storage.size } } },
    }),
  );
  const metadata = { resourceVersion: null, uid: null };
  const after = mergePatch(omit(statefulSet, ['status']), { metadata, spec: { volumeClaimTemplates } }) as KubeObject;
  const file = join(homeFolder(terminal.env), `statefulset-${namespace}-${name}.json`);
  writePrivately(file, JSON.stringify(after));
  await uninterrupted(async () => {
    try {
      await kube.run([
        'delete',
        `statefulset/${name}`,
        `--namespace=${namespace}`,
        '--cascade=orphan',
        '--timeout=60s',
      ]);
      await write(kube, { before: undefined, after });
    } catch (error) {
      if (!isChainError(error, 'CLI_KUBECTL')) throw error;
      refuse(
        `statefulset/${name} could not be replaced by one for the new volume: ${error.payload.reason}`,
        `Its pod and volume are untouched. If the StatefulSet is gone, run: kubectl create -f ${file}`,
      );
    }
    rmSync(file);
  });
}
