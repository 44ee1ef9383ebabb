import assert from 'node:assert/strict';
import { globSync } from 'node:fs';
import { join } from 'node:path';
import { ensureBinaries } from '../../../tools/control-plane/build.ts';
import { ownEtcd } from '../../../tools/control-plane/components.ts';
import { layoutOf } from '../../../tools/control-plane/layout.ts';
import { readState } from '../../../tools/control-plane/state.ts';
import { ROOT } from '../../../tools/playground/paths.ts';
import { onTerminal } from '../../cli/on-terminal.ts';
import { Machine } from '../machine/machine.ts';
import type { Site } from '../outages.ts';
import { People, prepareSite } from '../people.ts';
import { readme } from './readme.ts';

/** The node's first volume, and the one that replaces it. */
const VOLUMES = 2;

/** The first three commands of the README. The machine is no kind cluster, so containerd imports the archive that `kind load` names. */
export async function startMachine(dir: string): Promise<Machine> {
  const prefix = join(dir, 'npm');
  const type = async (cwd: string, command: string): Promise<void> => {
    const env = { npm_config_prefix: prefix };
    const { code, shown } = await onTerminal(['bash', '-c', command], { cwd, env, replies: {} });
    assert.equal(code, 0, `${command}\n${shown}`);
  };
  await type(ROOT, `${readme.release} --out ${join(dir, 'dist', 'release')}`);
  await type(dir, readme.installPlugin);
  const images = globSync(join(dir, readme.loadImage.replace('kind load image-archive ', '')));
  assert.equal(images.length, 1, `${readme.loadImage} must name one archive`);
  return Machine.start(dir, images, [join(prefix, 'bin')]);
}

/** A cluster that is in use: Alice is its only cluster-admin, Bob and Carol may edit `shop`, and a controller writes there. */
export async function prepareCompany(machine: Machine, dir: string, volumes = VOLUMES): Promise<Site> {
  await prepareSite(machine, dir, volumes);
  const people = new People(machine, dir, 'people');
  for (const object of [
    'namespace shop',
    'namespace bank',
    'configmap prices -n shop --from-literal=tea=3',
    'serviceaccount syncer -n shop',
    'role syncer -n shop --verb=create --resource=configmaps',
    'rolebinding syncer -n shop --role=syncer --serviceaccount=shop:syncer',
    'clusterrolebinding alice --clusterrole=cluster-admin --user=alice@acme.example',
    'rolebinding editors -n shop --clusterrole=edit --user=bob@acme.example --user=carol@acme.example',
  ])
    await machine.must('kubectl', 'create', ...object.split(' '));
  for (const who of ['alice', 'bob', 'carol']) await people.signIn(who, `${who}@acme.example`);
  return { machine, dir, people, operators: ['alice'] };
}

/** The start of a command for the cluster's etcd. */
export async function etcdctlOf({ dir }: Site): Promise<string> {
  const { etcdctl } = await ensureBinaries(['etcdctl']);
  const layout = layoutOf(join(dir, 'cluster'));
  const { endpoint, caFile, certFile, keyFile } = ownEtcd(layout, readState(layout).etcdEndpoint);
  return `${etcdctl} --endpoints=${endpoint} --cacert=${caFile} --cert=${certFile} --key=${keyFile}`;
}
