import { mkdtempSync, readdirSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { parseArgs } from 'node:util';
import type { NodeStatus } from '../../../src/ports/api-backend.ts';
import { getApi } from '../../../tools/playground/node-process.ts';
import { COMPANY } from '../../../tools/playground/organisations.ts';
import { startPlayground, type Playground } from '../../../tools/playground/playground.ts';
import type { NodeState } from '../../../tools/playground/state.ts';
import { createConfigMap } from '../../cluster/harness/objects.ts';
import { print } from '../figure.ts';
import { bytesRead, cpuMs, peakBytes } from '../process-usage.ts';
import { addData, addWorkloads, OBJECTS_PER_TEAM, times, writeSteadily } from './contents.ts';
import { summariseHeap } from './heap-snapshot.ts';

const MB = 1e6;
const POD_LIMIT_BYTES = 2 ** 30;
/** The heap that V8 chooses under that limit. */
const POD_HEAP = '--max-old-space-size=512';
const POLL_INTERVAL_MS = 50;
const WAIT_MAX_MS = 600_000;
const PEAK = 'peak memory';

interface Shape {
  /** Each has a namespace with 10 MB of Secrets and ConfigMaps. */
  readonly teams: number;
  /** Each team also has 50 Pods and 3 CRDs, and writes, and a tenth of them is governed. Otherwise only the empty `shop` is. */
  readonly isBusy: boolean;
  readonly peer?: string;
}

const SHAPES: ReadonlyMap<string, Shape> = new Map([
  ['usual', { teams: 10, isBusy: true }],
  ['large', { teams: 100, isBusy: true, peer: 'usual' }],
  ['empty', { teams: 0, isBusy: false }],
  ['neighbours', { teams: 100, isBusy: false, peer: 'empty' }],
]);

type Figures = Record<string, readonly [value: number, unit: string]>;

/** The cost of the default installation's node, in clusters that are older than it. */
export async function benchCluster(args: readonly string[]): Promise<void> {
  const { values } = parseArgs({
    args: [...args],
    options: {
      cluster: { type: 'string', multiple: true, default: ['usual', 'large'] },
      seconds: { type: 'string', default: '60' },
    },
  });
  const seconds = Number(values.seconds);
  if (!(seconds > 0)) throw new Error('--seconds must be a positive number');
  if (!values.cluster.every((name) => SHAPES.has(name)))
    throw new Error(`--cluster must be one of ${[...SHAPES.keys()].join(', ')}`);
  const measured = new Map<string, Figures>();
  for (const [subject, shape] of SHAPES) {
    if (!values.cluster.includes(subject)) continue;
    process.stderr.write(`filling and measuring the cluster "${subject}"\n`);
    const dir = mkdtempSync(join(tmpdir(), 'kubectl-chain-bench-'));
    measured.set(subject, await run(dir, shape, seconds).finally(() => rmSync(dir, { recursive: true, force: true })));
    report(subject, shape, measured);
  }
}

function report(subject: string, { peer = '' }: Shape, measured: ReadonlyMap<string, Figures>): void {
  for (const [metric, [value, unit]] of Object.entries(measured.get(subject) ?? {})) {
    const figure = { bench: 'cluster', subject, metric, value, unit };
    const [ofPeer = 0] = measured.get(peer)?.[metric] ?? [];
    print({ ...figure, ...(ofPeer > 0 && { ratioTo: { subject: peer, ratio: value / ofPeer } }) });
    if (metric === PEAK)
      print({ ...figure, ratioTo: { subject: "the pod's limit", ratio: (value * MB) / POD_LIMIT_BYTES } });
  }
}

async function run(dir: string, shape: Shape, seconds: number): Promise<Figures> {
  const teams = times(shape.teams, (i) => `team-${i}`);
  const govern = shape.isBusy ? teams.slice(0, teams.length / 10) : [COMPANY.governed];
  const beforeInstall = async (playground: Playground): Promise<void> => {
    for (const team of teams) await addData(playground, team);
    if (shape.isBusy) for (const team of teams) await addWorkloads(playground, team);
  };
  const playground = await startPlayground({ dir, company: { govern }, beforeInstall });
  const end = new AbortController();
  try {
    const [figures] = await Promise.all([
      measure(playground, govern[0] ?? '', shape.isBusy ? govern.length * OBJECTS_PER_TEAM : 0, seconds).finally(() =>
        end.abort(),
      ),
      writeSteadily(playground, shape.isBusy ? teams : [], govern, end.signal),
    ]);
    return { ...figures, ...(await inspectHeap(playground)) };
  } finally {
    end.abort();
    await playground.stop();
  }
}

async function measure(playground: Playground, governed: string, objects: number, seconds: number): Promise<Figures> {
  const installedMs = performance.now();
  await untilObserving(playground, objects);
  await until('list its baseline', async () => {
    await sleep(20 * POLL_INTERVAL_MS);
    return (await observing(playground))?.looks.every(({ secondsAgo }) => secondsAgo !== null) === true;
  });
  const listedMs = performance.now() - installedMs;
  await sleep(seconds * 500);
  const installedPeak = peakBytes(pidOf(playground));
  await playground.stopNode(0);

  const startedMs = performance.now();
  const flags = [POD_HEAP, '--heapsnapshot-signal=SIGUSR2', `--diagnostic-dir=${playground.dir}`];
  await playground.startNode(0, { isReady: false, program: [...flags, playground.layout.chainNode] });
  await until('answer', async () => {
    const { message } = await createConfigMap(playground, COMPANY.person, governed, 'unapproved');
    return message.includes('GOVERNANCE_VOTES_REQUIRED');
  });
  const answersMs = performance.now() - startedMs;
  await untilObserving(playground, objects);
  const observesMs = performance.now() - startedMs;
  const pid = pidOf(playground);
  const [startCpuMs, startBytes] = [cpuMs([pid]), bytesRead(pid)];
  await sleep(seconds * 1_000);
  const steadyCpuMs = cpuMs([pid]) - startCpuMs;

  // A node that has stopped observing would be cheap too.
  const { stdout, shown } = await playground.chain(null, ['status', '--output=json', `--context=${COMPANY.person}`]);
  const { healthy, findings } = JSON.parse(stdout) as { healthy: boolean; findings: unknown[] };
  if (!healthy || findings.length > 0) throw new Error(`the run is invalid: ${shown}`);
  return {
    [PEAK]: [Math.max(installedPeak, peakBytes(pid)) / MB, 'MB'],
    'peak memory after the restart': [peakBytes(pid) / MB, 'MB'],
    'governed objects, as the node estimates': [((await observing(playground))?.memory?.governedBytes ?? 0) / MB, 'MB'],
    'time from the installation until its baseline is listed': [listedMs, 'ms'],
    'time until it answers': [answersMs, 'ms'],
    'time until it observes': [observesMs, 'ms'],
    'CPU time until it observes': [startCpuMs, 'ms'],
    'read until it observes': [startBytes / MB, 'MB'],
    'CPU time afterwards': [steadyCpuMs / seconds, 'ms/s'],
  };
}

async function inspectHeap(playground: Playground): Promise<Figures> {
  const snapshot = () => readdirSync(playground.dir).find((name) => name.endsWith('.heapsnapshot'));
  process.kill(pidOf(playground), 'SIGUSR2');
  // The node answers nothing while it writes the file.
  await until('write a heap snapshot', async () => snapshot() !== undefined && Boolean(await observing(playground)));
  const { liveBytes, retainedInputs } = summariseHeap(readFileSync(join(playground.dir, snapshot() ?? ''), 'utf8'));
  return { 'live heap': [liveBytes / MB, 'MB'], 'retained inputs': [retainedInputs, 'documents'] };
}

/** Waits until all resources are listed, and so many objects compared with the log. */
function untilObserving(playground: Playground, objects: number): Promise<void> {
  return until('observe', async () => {
    // Each answer costs the node a TLS handshake.
    await sleep(3 * POLL_INTERVAL_MS);
    const { resources = 0, synced = 0, compared = 0 } = (await observing(playground))?.coverage ?? {};
    return resources > 0 && synced === resources && compared >= objects;
  });
}

async function observing({ layout, state }: Playground) {
  const answer = await getApi(layout, state.nodes[0] as NodeState, '/v1/status').catch(() => undefined);
  return answer && (JSON.parse(answer.text) as NodeStatus).cluster?.observing;
}

function pidOf({ state }: Playground): number {
  const pid = state.nodes[0]?.process?.pid;
  if (pid === undefined) throw new Error('the node does not run');
  return pid;
}

async function until(action: string, isDone: () => Promise<boolean>): Promise<void> {
  const deadlineMs = performance.now() + WAIT_MAX_MS;
  while (!(await isDone())) {
    if (performance.now() > deadlineMs) throw new Error(`the node did not ${action}`);
    await sleep(POLL_INTERVAL_MS);
  }
}
