/** `--set` of `init` and `prepare`: settings that the pod needs from its first start, such as its placement. */
import { KubeApi } from '../../core/cluster/kube-api.ts';
import type { GlobalOptions } from '../../core/output/options.ts';
import { ifPermitted } from '../../../../src/review/cluster/api-status.ts';
import type { Terminal } from '../../core/terminal/terminal.ts';
import { usageError } from '../../../../src/errors/usage-error.ts';
import { checkSettings } from '../node/preflight.ts';
import { patchOf } from '../node/set.ts';
import { DEFAULT_VALUES, valueAt, valuesWith } from '../node/values.ts';
import { refuse } from './exchange.ts';
import { namespaceOf } from './layout.ts';

/** Settings that the installation chooses itself, by the advice for each. */
const RESERVED = {
  'use --image': ['image.repository', 'image.tag', 'image.digest'],
  'use --storage-class': ['storage.storageClassName'],
  'use --address': ['peerAddress', 'apiUrl', 'port'],
  'use --replicas': ['replicas'],
  'use `init --page`, or later `node set --page`': ['page.url'],
  'use --member': ['members'],
  'this setting is chosen automatically': [
    'org',
    'fullnameOverride',
    'genesis',
    'joining',
    'keysSecret',
    'votesRequired',
    'cluster.name',
    'cluster.hook',
  ],
};

/** Returns the merge patches. Creates nothing. Throws for settings with which the pod would never start. */
export async function checkedPatches(
  terminal: Terminal,
  org: string,
  options: GlobalOptions & { readonly set?: readonly string[] },
): Promise<readonly unknown[]> {
  const patches = (options.set ?? []).map(patchOf);
  if (patches.length === 0) return [];
  for (const [advice, keys] of Object.entries(RESERVED))
    for (const key of keys)
      if (patches.some((patch) => valueAt(patch, key.split('.')) !== undefined))
        throw usageError(`--set ${key}: ${advice}`);
  const [kube, namespace] = [new KubeApi(terminal, options), namespaceOf(options)];
  // The genesis will give the node a webhook, whose section `config` may extend.
  const values = valuesWith({ org, cluster: { hook: 'a' } }, ...patches);
  await checkSettings(kube, { name: org, namespace, values }, DEFAULT_VALUES);
  const isMissing = (path: string) =>
    ifPermitted(kube.get(`/api/v1/namespaces/${namespace}${path}`).then((found) => found === undefined));
  for (const { name } of values.imagePullSecrets) {
    if ((await isMissing(`/secrets/${encodeURIComponent(name)}`)) !== true) continue;
    const first = (await isMissing('')) === true ? `\n  kubectl create namespace ${namespace}` : '';
    refuse(
      `the pull Secret ${namespace}/${name} does not exist`,
      `Nothing was changed. Create it first:${first}\n  kubectl create secret docker-registry ${name} -n ${namespace} --from-file .dockerconfigjson=FILE`,
    );
  }
  return patches;
}
