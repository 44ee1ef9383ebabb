import { copyFileSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect } from 'vitest';
import { version } from '../../src/version.ts';
import { ensureBinaries } from '../../tools/control-plane/build.ts';
import { ROOT } from '../../tools/playground/paths.ts';
import { buildRelease } from '../install/earlier-release.ts';
import { Machine } from '../install/machine/machine.ts';
import { localVolumes } from '../install/machine/volumes.ts';
import { People } from '../install/people.ts';
import { compiledPrograms } from '../install/programs.ts';

const RELEASE = { commit: 'fb6b2fdd', version: '0.6.0' };
const CHART = join(ROOT, 'manifests', 'chart');
/** Passes every check, and ends the node when it starts. */
const FATAL_SETTING = 'config.keys.passphraseFile=/tmp/absent';
const DIAGNOSIS = 'kubectl get pods,events -A; kubectl logs acme-0 -n chain --all-containers --tail=30';

/**
 * P6, P9: the second day of a pod that the last release installed, on a real node. Its gate fails closed for everything, so the only node gates its own
 * repair. The administrator `new` has nothing but a kubeconfig.
 */
export async function soak(): Promise<Readonly<Record<string, number>>> {
  const dir = mkdtempSync(join(tmpdir(), 'kubectl-chain-installer-'));
  const { bin, image } = await compiledPrograms(dir);
  const machine = await Machine.start(dir, [image, await buildRelease(RELEASE, join(dir, 'release'), bin)], [bin]);
  const people = new People(machine, dir, 'people');
  const figures: Record<string, number> = {};
  try {
    writeFileSync(join(dir, 'storage.json'), localVolumes(dir, 3));
    writeFileSync(join(dir, 'passphrase'), 'correct horse\n');
    copyFileSync(join(dir, 'cluster', 'kubeconfig'), join(dir, 'kubeconfig'));
    await machine.must('kubectl', 'apply', '--filename=storage.json');
    for (const scene of [
      oldInit,
      mistypedImage,
      upgrade,
      rollback,
      repair,
      interruption,
      adoption,
      oldChart,
      newInit,
    ]) {
      const startedMs = performance.now();
      process.stderr.write(`${scene.name}\n`);
      await scene(people, dir);
      figures[`${scene.name}Ms`] = Math.round(performance.now() - startedMs);
    }
    return figures;
  } catch (error) {
    process.stderr.write((await people.run('new', DIAGNOSIS)).out);
    throw error;
  } finally {
    await machine.kill();
    rmSync(dir, { recursive: true, force: true });
  }
}

const podId = (people: People) => people.must('new', 'kubectl get pod/acme-0 -n chain -o jsonpath={.metadata.uid}');
const settings = (people: People) => people.must('new', 'kubectl chain node settings --export');
const gate = (people: People) =>
  people.must('new', 'kubectl get validatingwebhookconfigurations -o jsonpath={..webhooks}');

async function expectFailure(people: People, command: string, message: RegExp): Promise<void> {
  const { code, out } = await people.run('new', command);
  expect(out, out).toMatch(message);
  expect(code, out).toBe(1);
}

/** A new write is on the same log as the first one. */
async function expectRecording(people: People, name: string): Promise<void> {
  await people.must('new', `kubectl create configmap ${name}`);
  for (const written of new Set(['first', name]))
    expect(await people.must('alice', `kubectl chain audit configmap/${written}`)).toContain('ADMITTED');
}

async function oldInit(people: People): Promise<void> {
  await people.must('bob', 'old-plugin keys generate bob --org acme');
  await people.must(
    'alice',
    'old-plugin init acme --me alice --member bob.descriptor.json --govern shop --fail-closed all --yes',
  );
  await expectRecording(people, 'first');
  const edit = `sed 's|^    org: acme|&\\n    notify: [{url: "http://127.0.0.1:9/by-hand"}]|'`;
  await people.must('alice', `kubectl get configmap/acme -n chain -o yaml | ${edit} | kubectl replace -f -`);
}

async function mistypedImage(people: People): Promise<void> {
  const before = await podId(people);
  for (const command of ['node upgrade', 'join production.invitation.json'])
    await expectFailure(people, `kubectl chain ${command} --image=localhost/none:1 --yes`, /cannot run the image/);
  expect(await podId(people)).toBe(before);
}

async function upgrade(people: People): Promise<void> {
  expect(await people.must('newer', 'kubectl chain node upgrade --yes')).not.toContain('warning');
  expect(await people.must('new', 'kubectl exec acme-0 -n chain -c node -- chain-node --version')).toContain(version);
  await people.must('new', `kubectl patch networkpolicy/acme -n chain --type=merge -p '{"spec": {"ingress": [{}]}}'`);
  expect(await people.must('newer', 'kubectl chain node set resources.limits.memory=2Gi --yes')).toContain(
    'warning: networkpolicy/acme: this resets .spec.ingress',
  );
  const before = await podId(people);
  // Her machine still remembers the old image.
  await people.must('alice', 'kubectl chain join production.invitation.json --yes');
  expect(await podId(people)).toBe(before);
  expect(await settings(people)).toMatch(/2Gi[^]*by-hand/);
  await expectRecording(people, 'upgraded');
}

async function rollback(people: People): Promise<void> {
  const before = [await settings(people), await gate(people)];
  await expectFailure(
    people,
    `kubectl chain node set ${FATAL_SETTING} --yes`,
    /warning: the gate is down[^]*absent[^]*ready again/,
  );
  expect([await settings(people), await gate(people)]).toEqual(before);
  await expectRecording(people, 'rolled-back');
}

const REPAIR = `kubectl chain node upgrade --image=kubectl-chain:${version} --yes`;
const until = (command: string): string => `timeout 200 sh -c 'until ${command}; do sleep 0.1; done'`;

async function breakImage(people: People): Promise<void> {
  await people.must('new', 'kubectl set image statefulset/acme "*=localhost/none:1" -n chain');
  await people.must('new', until('sleep 1; kubectl get pods -n chain | grep ImagePull'));
}

async function repair(people: People): Promise<void> {
  await breakImage(people);
  await expectFailure(people, REPAIR, /with --bypass-gate/);
  await people.must('new', `${REPAIR} --bypass-gate`);
  await expectRecording(people, 'repaired');
}

/** A signal leaves no exemption in the gate. `check` finds one that kill -9 has left, and `install` removes it. */
async function interruption(people: People): Promise<void> {
  const before = await gate(people);
  const untilOpen = until('kubectl get validatingwebhookconfigurations -o yaml | grep -q node-repair');
  const interrupt = async (signal: string): Promise<number> => {
    await breakImage(people);
    const { code } = await people.run('new', `${REPAIR} --bypass-gate & ${untilOpen}; kill -${signal} $!; wait $!`);
    await people.must('new', REPAIR);
    return code;
  };
  expect([await interrupt('INT'), await gate(people)]).toEqual([130, before]);
  await interrupt('KILL');
  expect(await gate(people)).toContain('node-repair');
  const { out } = await people.run('alice', 'kubectl chain check');
  expect(out).toContain('webhook a: not the expected entry');
  await people.must('alice', 'kubectl chain install --yes');
  expect(await gate(people)).not.toContain('node-repair');
}

async function adoption(people: People): Promise<void> {
  const before = await podId(people);
  await people.must(
    'new',
    `kubectl chain node settings --export | helm install acme ${CHART} -n chain -f - --take-ownership --wait`,
  );
  await expectRecording(people, 'adopted');
  expect(await podId(people)).toBe(before);
  await expectFailure(people, 'kubectl chain node set logLevel=warn --yes', /helm upgrade acme/);
}

/** The values that Helm reuses lack all that are newer than the release. */
async function oldChart(people: People, dir: string): Promise<void> {
  const values = '--set org=acme,cluster.name=,monitoring.dashboard=true --set-file members.bob=bob.descriptor.json';
  const untilKeys = (tag: string): string =>
    `timeout 200 sh -c 'until kubectl get pod/other-0 -n other -o jsonpath="{..image} {.status.phase}" | grep -q "${tag}.* Running"; do sleep 2; done' 2>/dev/null && kubectl logs other-0 -n other -c keys`;
  await people.must('new', `helm install other ${dir}/release/manifests/chart -n other --create-namespace ${values}`);
  const descriptor = await people.must('new', untilKeys(RELEASE.version));
  expect(await people.must('new', 'kubectl chain node settings --node other')).toContain('dashboard: true');
  await people.must('new', `helm upgrade other ${CHART} -n other --reuse-values`);
  // It waits for its genesis, and Kubernetes may not replace a pod that is not ready.
  await people.must('new', 'kubectl delete pod/other-0 -n other --wait=false --ignore-not-found');
  expect(await people.must('new', untilKeys(version))).toBe(descriptor);
}

/** With today's default zone, a rollback needs no bypass, and causes no finding. Then Helm 4 adopts the node. */
async function newInit(people: People): Promise<void> {
  const run = (command: string) => people.must('erin', command);
  await run(`kubectl chain uninstall --yes && ${until('kubectl delete namespace chain other --ignore-not-found')}`);
  await run('kubectl chain init acme --name second --me erin --member bob.descriptor.json --govern shop --yes');
  await run('kubectl chain status --wait-for=healthy --timeout=120s');
  await expectFailure(people, `kubectl chain node set ${FATAL_SETTING} --yes`, /^(?![^]*warning: )[^]*ready again/);
  await run('kubectl chain status --wait-for=healthy --timeout=120s');
  expect(await run('kubectl chain audit --findings -o wide')).toContain('No resources found');

  const { helm4 } = await ensureBinaries(['helm4']);
  const release = `acme ${CHART} -n chain --wait`;
  await run(
    `kubectl chain node settings --export | ${helm4} install ${release} -f - --take-ownership --server-side=false`,
  );
  await run(`${helm4} upgrade ${release} --reset-then-reuse-values --atomic --set logLevel=warn`);
  expect(await settings(people)).toContain('logLevel: warn');
}
