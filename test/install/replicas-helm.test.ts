/** Helm manages the node on a real kubelet, while it grows to four replicas, restarts them, and shrinks. Each test continues where the one before ended. */
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, beforeAll, beforeEach, expect, test } from 'vitest';
import { ROOT } from '../../tools/playground/paths.ts';
import { prepareCompany } from './default/site.ts';
import { startWriter, type SeenWrite } from './default/writer.ts';
import { Machine } from './machine/machine.ts';
import type { Site } from './outages.ts';
import { compiledPrograms } from './programs.ts';

const CHART = join(ROOT, 'manifests', 'chart');
const UPGRADE = `helm upgrade acme ${CHART} -n chain --reset-then-reuse-values`;
const VOLUMES = 4;

const dir = mkdtempSync(join(tmpdir(), 'kubectl-chain-helm-'));
let machine: Machine | undefined;
let site: Site;
let failedStep: string | undefined;
let stopWriter: (() => Promise<readonly SeenWrite[]>) | undefined;

beforeAll(async () => {
  const { bin, image } = await compiledPrograms(dir);
  machine = await Machine.start(dir, [image], [bin]);
  site = await prepareCompany(machine, dir, VOLUMES);
});

beforeEach(({ task, onTestFailed }) => {
  // Otherwise each later step would wait for its own deadline.
  if (failedStep !== undefined) throw new Error(`an earlier step failed: ${failedStep}`);
  onTestFailed(() => void (failedStep = task.name));
});

afterAll(async () => {
  await stopWriter?.().catch(() => undefined);
  await machine?.kill();
  if (process.env['KEEP_PLAYGROUND'] === undefined) rmSync(dir, { recursive: true, force: true });
});

const alice = (command: string) => site.people.must('alice', command);
const bob = (command: string) => site.people.must('bob', command);
const untilHealthy = () => alice('kubectl chain status --wait-for=healthy --timeout=240s');

/** The steps of the manual, up to the point at which it is Helm's turn. */
async function voteFor(count: number): Promise<void> {
  const [, proposal] = /proposal\/(\d+)/.exec(await alice(`kubectl chain node scale ${count} --yes`)) ?? [];
  for (const who of [alice, bob]) await who(`kubectl chain approve ${proposal} --yes`);
  await alice(`kubectl chain wait ${proposal} --for=executed`);
  expect(await alice(`kubectl chain node scale ${count} --yes`)).toContain(`Now set replicas=${count}`);
}

test('Helm takes a single node over', async () => {
  await bob('kubectl chain keys generate bob --org acme');
  const users = '--kube-user alice=alice@acme.example bob=bob@acme.example';
  await alice(`kubectl chain init acme --me alice --govern shop --member bob.descriptor.json ${users} --yes`);
  await bob('kubectl chain join production.invitation.json --yes');
  await alice('kubectl chain node settings --export > acme.values.yaml');
  expect(await alice(`helm install acme ${CHART} -n chain -f acme.values.yaml --take-ownership`)).toContain('deployed');
  await untilHealthy();
  stopWriter = await startWriter(site);
});

test('it grows to four replicas, and an upgrade restarts them, without a refused write', async () => {
  await voteFor(4);
  await alice(`${UPGRADE} --set replicas=4`);
  expect(await alice('kubectl chain node scale 4 --yes')).toContain('node/acme scaled to 4');
  await untilHealthy();
  await alice(`${UPGRADE} --set resources.limits.memory=2Gi`);
  await alice('kubectl rollout status statefulset/acme -n chain --timeout=300s');
  const limits = 'jsonpath={.items[*].spec.containers[0].resources.limits.memory}';
  expect(await alice(`kubectl get pods -n chain -o '${limits}'`)).toContain('2Gi 2Gi 2Gi 2Gi');
  const writes = (await stopWriter?.()) ?? [];
  stopWriter = undefined;
  expect(writes.filter(({ failure }) => failure !== undefined)).toEqual([]);
  expect(new Set(writes.map(({ namespace }) => namespace))).toEqual(new Set(['shop', 'default']));
  expect(await bob('kubectl chain audit --findings -o wide')).toContain('No resources found');
});

test('it shrinks only after the replicas have left the chain', async () => {
  expect(await alice(`! ${UPGRADE} --set replicas=1`)).toContain('kubectl chain node scale');
  await voteFor(1);
  await alice(`${UPGRADE} --set replicas=1`);
  await alice('kubectl chain node scale 1 --yes');
  await untilHealthy();
  const claims = async () => (await alice('kubectl get pvc -n chain -o name')).match(/data-acme-\d/g);
  await expect.poll(claims, { timeout: 60_000 }).toEqual(['data-acme-0']);
});
