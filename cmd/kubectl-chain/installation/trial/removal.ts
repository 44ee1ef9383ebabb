import { existsSync, globSync, readdirSync, rmdirSync, rmSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { textAt } from '../../../../src/change/json.ts';
import type { JsonObject } from '../../../../src/types/json.ts';
import { KubeApi } from '../../core/cluster/kube-api.ts';
import { nameOf } from '../../../../src/review/cluster/objects.ts';
import { uninstall } from '../gate/uninstall.ts';
import {
  DEFAULT_GATE_NAME,
  entriesOf,
  isGate,
  webhookConfigurations,
} from '../../../../src/review/cluster/configurations.ts';
import type { GlobalOptions } from '../../core/output/options.ts';
import {
  configFile,
  genesisFile,
  keysFolder,
  lastSeenFile,
  readHomeConfig,
  writeHomeConfig,
} from '../../core/terminal/home.ts';
import type { Terminal } from '../../core/terminal/terminal.ts';
import { keyFiles, label, pinnedAs, refuse, type Trial } from './layout.ts';

/**
 * Removes everything of a trial from the cluster, also after an incomplete start, and does not depend on its pods. Deletes the webhooks first: without
 * their nodes they would block the next steps. Returns one line per object; a dry run only lists them. Throws CLI_TRIAL if the namespace belongs to
 * something else.
 */
export async function removeFromCluster(
  terminal: Terminal,
  options: GlobalOptions & { readonly dryRun?: boolean },
  { namespace }: Trial,
): Promise<readonly string[]> {
  const kube = new KubeApi(terminal, options);
  const own = await kube.get(`/api/v1/namespaces/${namespace}`);
  if (own !== undefined && textAt(own, 'metadata', 'labels', label) !== namespace)
    refuse(
      `the namespace ${namespace} does not belong to a trial`,
      'Nothing was removed. Set --namespace to the namespace of the trial.',
    );
  const removed: string[] = [];
  const webhooks = await webhookConfigurations(kube);
  const gate = webhooks.find((each) => callsNamespace(each, namespace));
  // Without any gate, other objects may still exist: an earlier removal was interrupted.
  if (gate !== undefined || (own !== undefined && !webhooks.some(isGate))) {
    const quiet = { ...terminal, stdout: (text: string) => void removed.push(text) };
    const name = gate === undefined ? DEFAULT_GATE_NAME : nameOf(gate);
    await uninstall(quiet, { ...options, name, yes: true });
  }
  const volumes = await retained(kube, namespace);
  const made = ['namespace,clusterrolebinding,rolebinding', '--all-namespaces', `--selector=${label}=${namespace}`];
  const remove = options.dryRun === true ? ['get', '--output=name'] : ['delete', '--timeout=120s'];
  removed.push(Buffer.from(await kube.run([...remove, '--ignore-not-found', ...made])).toString('utf8'));
  return [
    ...removed.flatMap((text) => text.split('\n')).filter((line) => line !== '' && line !== 'No resources found'),
    ...volumes.map(
      (name) =>
        `persistentvolume "${name}" remains because of its reclaim policy; to delete it: kubectl delete pv ${name}`,
    ),
  ];
}

function callsNamespace(gate: JsonObject, namespace: string): boolean {
  return entriesOf(gate).some((entry) => textAt(entry, 'clientConfig', 'service', 'namespace') === namespace);
}

async function retained(kube: KubeApi, namespace: string): Promise<readonly string[]> {
  const volumes = await kube.items('/api/v1/persistentvolumes');
  return volumes
    .filter(
      (volume) =>
        textAt(volume, 'spec', 'claimRef', 'namespace') === namespace &&
        textAt(volume, 'spec', 'persistentVolumeReclaimPolicy') === 'Retain',
    )
    .map(nameOf);
}

/**
 * Deletes keys, genesis and trust, and directories that are then empty. Without the trial's own directory it deletes nothing, because the files may belong
 * to something else; so this directory is deleted last.
 */
export function removeFromHome(trial: Trial): void {
  const { home, folder } = trial;
  if (!existsSync(folder)) return;
  const config = readHomeConfig(home);
  const pinned = pinnedAs(config, trial);
  if (pinned !== undefined) {
    const chains = config.chains.filter((chain) => chain !== pinned);
    if (chains.length === 0 && config.defaultKey === '') rmSync(configFile(home));
    else writeHomeConfig(home, { ...config, chains });
    rmSync(genesisFile(home, pinned.genesisHash), { force: true });
    for (const file of globSync(`${lastSeenFile(home, pinned.genesisHash)}*`)) rmSync(file, { force: true });
  }
  for (const file of keyFiles(trial)) rmSync(file, { force: true });
  rmSync(folder, { recursive: true });
  for (const used of [dirname(folder), keysFolder(home), join(home, 'genesis'), join(home, 'last-seen')])
    if (existsSync(used) && readdirSync(used).length === 0) rmdirSync(used);
}
