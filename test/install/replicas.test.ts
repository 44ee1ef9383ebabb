/** Four replicas on a real kubelet: a client keeps writing during planned work, and notices nothing. Each test continues where the one before ended. */
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, beforeAll, beforeEach, expect, test } from 'vitest';
import { version } from '../../src/version.ts';
import { readme } from './default/readme.ts';
import { prepareCompany, startMachine } from './default/site.ts';
import { expectStrangerLearnsNothing } from './default/stranger.ts';
import { startWriter, type SeenWrite } from './default/writer.ts';
import type { Machine } from './machine/machine.ts';
import type { Site } from './outages.ts';
import type { Typing } from './people.ts';

const OTHER_IMAGE = 'localhost/other:1';
/** One for each replica, and some for those that get a new one. */
const VOLUMES = 10;

const dir = mkdtempSync(join(tmpdir(), 'kubectl-chain-replicas-'));
let machine: Machine | undefined;
let site: Site;
let failedStep: string | undefined;
let stopWriter: (() => Promise<readonly SeenWrite[]>) | undefined;

beforeAll(async () => {
  machine = await startMachine(dir);
  site = await prepareCompany(machine, dir, VOLUMES);
  await machine.must('ctr', '-n=k8s.io', 'images', 'tag', `docker.io/library/kubectl-chain:${version}`, OTHER_IMAGE);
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

const terminalOf = (who: string) => (command: string, typing?: Typing) => site.people.type(who, command, typing);
const [alice, bob, carol] = [terminalOf('alice'), terminalOf('bob'), terminalOf('carol')];

/** A field of each pod, by the number of its replica. */
const ofPods = async (path: string): Promise<string[]> =>
  (await site.people.must('alice', `kubectl get pod/acme-{0..3} -n chain -o 'jsonpath={.items[*].${path}}'`)).split(
    ' ',
  );
const uids = () => ofPods('metadata.uid');
const untilHealthy = () => site.people.must('alice', 'kubectl chain status --wait-for=healthy --timeout=240s');

/** Starts a command, and returns when its screen shows the text. */
async function untilShown(terminal: typeof alice, command: string, text: string, replies: Typing['replies'] = {}) {
  const seen = Promise.withResolvers<string>();
  const ended = terminal(command, { replies, onShown: (shown) => shown.includes(text) && seen.resolve(shown) });
  return { screen: await Promise.race([seen.promise, ended]), ended };
}

test('init installs four replicas, and continues after it was interrupted while they were still empty', async () => {
  await bob(readme.generateKey);
  await carol(readme.generateKey.replace('bob', 'carol'));
  const replies = {
    'Kubernetes user of alice, as': '',
    'Kubernetes user of bob, as': 'bob@acme.example',
    'Kubernetes user of carol, as': 'carol@acme.example',
    'Who may freeze': '',
    'Who is on call': '',
    'Who may repair': '',
  };
  const init = `${readme.init} --replicas 4`;
  const first = await untilShown(alice, `! ${init}`, 'copying acme-0 to acme-2', replies);
  await site.machine.must('pkill', '-INT', '--newest', '--full', ' init acme ');
  expect(await first.ended).not.toContain('acme-3: restored');
  expect(await alice(init, { replies })).toMatch(/acme-3: restored[^]*The gate is installed/);
  await bob(readme.join);
  await carol(readme.join);
  await untilHealthy();
  expect(await alice('kubectl chain node list')).toMatch(/acme +4\/4/);
  stopWriter = await startWriter(site);
});

test('all four are upgraded, while a vote is cast and a change waits for it', async () => {
  await carol('kubectl create configmap waiting -n shop --dry-run=client -o yaml > waiting.yaml');
  const applying = await untilShown(carol, 'kubectl chain propose change -f waiting.yaml --apply', 'waiting for');
  const upgrade = `kubectl chain node upgrade --image ${OTHER_IMAGE}`;
  const upgrading = await untilShown(alice, upgrade, 'restarting pod chain/acme-0');
  await bob(`kubectl chain approve ${/proposal\/(\d+)/.exec(applying.screen)?.[1]}`);
  expect(await applying.ended).toContain('shop/waiting applied');
  expect(await upgrading.ended).toMatch(/one at a time[^]*acme-3[^]*acme-2[^]*acme-1[^]*acme-0[^]*node\/acme upgraded/);
  expect(await ofPods('spec.containers[0].image')).toEqual(Array.from({ length: 4 }, () => OTHER_IMAGE));
});

test('a setting changes', async () => {
  await alice('kubectl chain node set resources.limits.memory=2Gi');
  expect(await ofPods('spec.containers[0].resources.limits.memory')).toEqual(['2Gi', '2Gi', '2Gi', '2Gi']);
  expect(await alice('kubectl get statefulset/acme -n chain -o jsonpath={.spec.updateStrategy.type}')).toContain(
    'RollingUpdate',
  );
});

test('a bad setting stops at the first pod, and is rolled back', async () => {
  const before = await uids();
  const screen = await alice("! kubectl chain node set 'env=[{name: NODE_OPTIONS, value: --no-such-option}]'");
  expect(screen).toMatch(/acme-3 does not start[^]*rolled back, and the node is ready again/);
  expect((await uids()).slice(0, 3)).toEqual(before.slice(0, 3));
});

test('one pod is evicted, and until it is back, neither an eviction nor a change stops a second one', async () => {
  const evict = (name: string): string =>
    `echo '${JSON.stringify({ apiVersion: 'policy/v1', kind: 'Eviction', metadata: { name } })}' | kubectl create --raw /api/v1/namespaces/chain/pods/${name}/eviction -f -`;
  const others = async () => (await uids()).toSpliced(1, 1);
  const before = await others();
  // The evicted pod has no machine to return to.
  await alice(`kubectl cordon node1 && ${evict('acme-1')}`);
  expect(await alice(`! ${evict('acme-2')}`)).toContain('disruption budget');
  expect(await alice('! kubectl chain node set logLevel=debug --no-wait')).toContain('acme-1 is not ready');
  expect(await alice('! kubectl chain node set logLevel=debug --timeout=15s')).toMatch(
    /acme-1 is not ready after[^]*rolled back\./,
  );
  await alice('kubectl uncordon node1');
  await untilHealthy();
  expect(await others()).toEqual(before);
});

test('the client saw no refusal, and the log has every write, no finding and no gap', async () => {
  const writes = (await stopWriter?.()) ?? [];
  expect(writes.filter(({ failure }) => failure !== undefined)).toEqual([]);
  expect(new Set(writes.map(({ namespace }) => namespace))).toEqual(new Set(['shop', 'default']));
  const unrecorded = async () => {
    // The space keeps a note of the command apart from the last name.
    const audit = `kubectl chain audit configmaps -A --limit=${writes.length + 100} -o 'jsonpath={.items[*].name} '`;
    const recorded = (await site.people.must('alice', audit)).split(/\s+/);
    return writes.filter(({ name }) => !recorded.includes(name));
  };
  await expect.poll(unrecorded, { timeout: 60_000, interval: 5_000 }).toEqual([]);
  expect(await site.people.must('alice', 'kubectl chain audit --findings -o wide')).toContain('No resources found');
  const status = await site.people.must('alice', 'kubectl chain status -o json');
  const { gaps } = JSON.parse(status) as { gaps: { until?: string }[] };
  const startMs = Math.min(...writes.map(({ at }) => Date.parse(at)));
  expect(gaps.filter(({ until }) => !(Date.parse(until ?? '') < startMs))).toEqual([]);
});

test('a Pod learns nothing of the log from any replica', async () => {
  await expectStrangerLearnsNothing(site, ['alice', 'bob', 'carol', 'shop']);
});

test('the replicas are backed up and uninstalled like a single node', async () => {
  await alice('kubectl chain node backup last.tar.gz');
  await alice('kubectl chain uninstall');
  await alice('kubectl delete namespace chain --timeout=180s');
  expect(await alice('kubectl create configmap free -n shop')).toContain('configmap/free created');
});
