import { mkdtempSync, rmSync } from 'node:fs';
import { loadavg, tmpdir } from 'node:os';
import { join } from 'node:path';
import { parseArgs } from 'node:util';
import { COMPANY } from '../../tools/playground/organisations.ts';
import type { Playground } from '../../tools/playground/playground.ts';
import { startGate, type Gate, type Subject } from './admission/subjects.ts';
import { print, quantile } from './figure.ts';
import { cpuMs, endedChildrenCpuMs, untilIdle } from './process-usage.ts';

const GOVERNED = COMPANY.governed;
const UNGOVERNED = 'sandbox';
const ACTS = ['create', 'update'] as const;
/** Of the objects. kubectl takes several times as long to compute a patch as a create takes in all. */
const SHARES = { create: 1, update: 0.1 };
const PROFILES = ['default', 'single'] as const;

/** In ms, by metric. */
type Times = Record<string, number>;

interface Release {
  readonly act: (typeof ACTS)[number];
  readonly round: number;
  readonly count: number;
}

interface Options {
  readonly objects: number;
  readonly rounds: number;
  readonly commit: string;
}

/** Whole commands, in turns with an earlier commit. Each round creates new objects, and updates some. */
export async function benchRelease(args: readonly string[]): Promise<void> {
  const { values } = parseArgs({
    args: [...args],
    options: {
      profile: { type: 'string', multiple: true, default: [...PROFILES] },
      objects: { type: 'string', default: '200' },
      rounds: { type: 'string', default: '3' },
      commit: { type: 'string', default: '885e109d' },
    },
  });
  const options = { objects: Number(values.objects), rounds: Number(values.rounds), commit: values.commit };
  if (!(options.objects >= 1 && options.rounds >= 1)) throw new Error('--objects and --rounds must be at least 1');
  const profiles = PROFILES.filter((profile) => values.profile.includes(profile));
  if (profiles.length < new Set(values.profile).size) throw new Error(`--profile must be ${PROFILES.join(' or ')}`);
  for (const profile of profiles) await measure(profile, options);
  const load = loadavg()[0] ?? 0;
  print({ bench: 'release', subject: 'machine', metric: 'load of the last minute', value: load, unit: 'processes' });
}

async function measure(profile: Gate['profile'], options: Options): Promise<void> {
  const dir = mkdtempSync(join(tmpdir(), 'kubectl-chain-bench-'));
  const subjects = new Map<Subject, Times[]>();
  try {
    for (const commit of [options.commit, undefined]) {
      const subject = await startGate(mkdtempSync(join(dir, 'gate-')), 'api', { profile, commit });
      subjects.set(subject, []);
      await createNamespaces(subject.playground as Playground);
    }
    for (let round = 0; round < options.rounds; round += 1)
      for (const [{ playground }, rounds] of subjects) {
        const times: Times = {};
        for (const act of ACTS)
          Object.assign(
            times,
            await release(playground as Playground, { act, round, count: Math.ceil(SHARES[act] * options.objects) }),
          );
        rounds.push(times);
      }
    report(subjects);
  } finally {
    for (const subject of subjects.keys()) await subject.stop();
    rmSync(dir, { recursive: true, force: true });
  }
}

async function kubectl(playground: Playground, person: string, args: readonly string[], stdin = ''): Promise<string> {
  const options = { stdin, timeoutMs: 600_000 };
  const { code, stdout, stderr } = await playground.kubectl(person, args, options);
  if (code !== 0) throw new Error(`kubectl ${args.join(' ')}: exit ${code}: ${stderr.slice(-1_000)}`);
  return stdout;
}

/** Through kubectl, which finds the plugin of that playground's commit. */
function signed(playground: Playground, person: string, args: readonly string[], stdin?: string): Promise<string> {
  const key = join(playground.dir, 'chain/keys', `${person}.pem`);
  return kubectl(
    playground,
    person,
    ['chain', ...args, `--key=${key}`, '--yes', '--output=jsonpath={.proposal}'],
    stdin,
  );
}

async function createNamespaces(playground: Playground): Promise<void> {
  await kubectl(playground, 'alice', ['create', 'namespace', UNGOVERNED]);
  if (playground.state.isCompany) return;
  await kubectl(playground, 'alice', ['create', 'namespace', GOVERNED]);
  const id = await signed(playground, 'alice', ['propose', 'govern', GOVERNED]);
  for (const voter of ['alice', 'bob', 'carol']) await signed(playground, voter, ['vote', id, '--approve']);
  await kubectl(playground, 'alice', ['chain', 'wait', id, '--for=executed']);
}

function manifest(namespace: string, { act, round, count }: Release): string {
  const items = Array.from({ length: count }, (_, i) => ({
    apiVersion: 'v1',
    kind: 'ConfigMap',
    metadata: { name: `settings-${round}-${i}`, namespace },
    data: { act },
  }));
  return JSON.stringify({ apiVersion: 'v1', kind: 'List', items });
}

async function release(playground: Playground, which: Release): Promise<Times> {
  const objects = manifest(GOVERNED, which);
  const nodes = playground.state.nodes.flatMap((node) => node.process?.pid ?? []);
  const times: Times = {};
  const timed = async <Result>(step: string, work: () => Promise<Result>): Promise<Result> => {
    const phase = `${which.act}: ${step}`;
    const [startedMs, nodesMs, commandsMs] = [performance.now(), cpuMs(nodes), endedChildrenCpuMs()];
    const result = await work();
    times[phase] = performance.now() - startedMs;
    await untilIdle(nodes);
    times[`${phase}, CPU time of the nodes`] = cpuMs(nodes) - nodesMs;
    times[`${phase}, CPU time of the commands`] = endedChildrenCpuMs() - commandsMs;
    return result;
  };
  const id = await timed('propose', () => signed(playground, 'alice', ['propose', 'change', '--filename=-'], objects));
  await timed('vote', async () => {
    for (const voter of playground.state.isCompany ? ['alice', 'bob'] : ['bob', 'carol'])
      await signed(playground, voter, ['vote', id, '--approve']);
    await kubectl(playground, 'alice', ['chain', 'wait', id, '--for=approved', '--timeout=5m']);
  });
  const apply = (items: string) => () => kubectl(playground, 'alice', ['apply', '--filename=-'], items);
  await timed('apply', apply(objects));
  await timed('apply ungoverned', apply(manifest(UNGOVERNED, which)));
  process.stderr.write(`${JSON.stringify(times)}\n`);
  return times;
}

function report(subjects: ReadonlyMap<Subject, readonly Times[]>): void {
  const bench = 'release';
  const [[first = {}] = []] = subjects.values();
  const median = (times: readonly Times[], metric: string): number =>
    quantile(
      times.map((one) => one[metric] ?? Number.NaN),
      0.5,
    );
  for (const metric of Object.keys(first)) {
    const [peer, ours] = [...subjects].map(([{ name }, times]) => ({ subject: name, value: median(times, metric) }));
    if (peer === undefined || ours === undefined) return;
    print({ bench, ...peer, metric, unit: 'ms' });
    print({ bench, ...ours, metric, unit: 'ms', ratioTo: { subject: peer.subject, ratio: ours.value / peer.value } });
  }
  for (const [{ name: subject }, times] of subjects)
    for (const metric of ACTS.map((act) => `${act}: apply`)) {
      const value = median(times, metric);
      const ratioTo = { subject: 'an ungoverned namespace', ratio: value / median(times, `${metric} ungoverned`) };
      print({ bench, subject, metric, value, unit: 'ms', ratioTo });
    }
}
