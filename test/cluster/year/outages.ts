import { FAKE_NODES } from '../../../tools/playground/full-control-plane.ts';
import { asAdmin } from '../harness/objects.ts';
import { until } from '../harness/outage.ts';
import { setImage } from './votes.ts';
import { DRIVER, FREE } from './workloads.ts';
import type { Year, YearEvent } from './year.ts';

const LEASES = '/apis/coordination.k8s.io/v1/namespaces/kube-system/leases';
/** A leader gives up a renewal after half of its deadline of ten seconds. */
const RENEWAL_MS_MAX = 5_000;

/** Does the work while no node of the chain runs. A governed change must not pass then. */
export async function withChainDown(year: Year, work: () => Promise<void>): Promise<void> {
  const { playground, fault } = year;
  const nodes = [...playground.state.nodes.keys()];
  await Promise.all(nodes.map((node) => playground.kill(node)));
  await work();
  if ((await setImage(year, 'unvoted')).status === 200) fault('missedBypasses', 'a governed change passed');
  await Promise.all(nodes.map((node) => playground.startNode(node)));
  await playground.waitUntilHooked();
}

/** Returns when the controller manager and the scheduler have won their elections again. */
export async function withNewLeaders({ playground }: Year, restart: () => Promise<void>): Promise<void> {
  const leaderOf = async (name: string): Promise<string> =>
    ((await asAdmin(playground, 'GET', `${LEASES}/${name}`))['spec'] as { holderIdentity: string }).holderIdentity;
  const leaders = (): Promise<string[]> => Promise.all(['kube-controller-manager', 'kube-scheduler'].map(leaderOf));
  const before = await leaders();
  await restart();
  await until('new leaders are elected', async () => (await leaders()).every((leader) => !before.includes(leader)));
}

async function kubectl({ playground, fault }: Year, ...args: readonly string[]): Promise<void> {
  const { code, stderr } = await playground.kubectl('alice', args);
  if (code !== 0) fault('lockOuts', `kubectl ${args.join(' ')}: ${stderr}`);
}

/** With `failClosed: all` these writes need the chain, by design. */
function maintenance(name: string, work: (year: Year) => Promise<void>): YearEvent {
  return { name, play: (year) => (year.failClosed === 'all' ? work(year) : withChainDown(year, () => work(year))) };
}

export async function drainNodes(year: Year): Promise<void> {
  for (const node of FAKE_NODES) {
    await kubectl(year, 'drain', node, '--timeout=50s');
    await kubectl(year, 'uncordon', node);
  }
}

export const drain = maintenance('each Node is drained and uncordoned', drainNodes);

export const driver = maintenance('a driver needs a token and an attachment', async (year) => {
  await kubectl(year, 'create', 'token', DRIVER, '--namespace', FREE);
  const path = '/apis/storage.k8s.io/v1/volumeattachments';
  const spec = { attacher: 'disk.example', nodeName: FAKE_NODES[0], source: { persistentVolumeName: 'data' } };
  await asAdmin(year.playground, 'POST', path, { metadata: { name: 'data' }, spec });
  await asAdmin(year.playground, 'PATCH', `${path}/data/status`, { status: { attached: true } });
});

export const powerFailure: YearEvent = {
  name: 'a power failure, after which the control plane starts before the chain',
  play: (year) =>
    withChainDown(year, () =>
      withNewLeaders(year, async () => {
        const { cluster } = year.playground;
        await Promise.all(cluster.processes.map(({ name }) => cluster.kill(name)));
        await cluster.startAll();
      }),
    ),
};

/** An annotation has the effect of the resync that comes every ten minutes. */
export const recompilation: YearEvent = {
  name: 'the API server compiles the match conditions again',
  async play(year) {
    await kubectl(year, 'annotate', 'validatingwebhookconfigurations', '--all', '--overwrite', `resync=${Date.now()}`);
    for (let i = 0; i < 20; i += 1) {
      const startedMs = performance.now();
      await asAdmin(year.playground, 'POST', LEASES, { metadata: { generateName: 'heartbeat-' } });
      const waitedMs = Math.round(performance.now() - startedMs);
      if (waitedMs > RENEWAL_MS_MAX) year.fault('lockOuts', `a Lease waited ${waitedMs} ms`);
    }
  },
};
