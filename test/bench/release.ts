import { mkdtempSync, rmSync } from 'node:fs';
import { loadavg, tmpdir } from 'node:os';
import { join } from 'node:path';
import { parseArgs } from 'node:util';
import type { Playground } from '../../tools/playground/playground.ts';
import { startGate, type Subject } from './admission/subjects.ts';
import { print, quantile } from './figure.ts';
import { cpuMs, endedChildrenCpuMs } from './process-usage.ts';

const NAMESPACE = 'shop';

/** In ms, by metric. */
type Times = Record<string, number>;

/** Whole commands, in turns with an earlier commit. The first round creates the objects, and later ones update them. */
export async function benchRelease(args: readonly string[]): Promise<void> {
  const { values } = parseArgs({
    args: [...args],
    options: {
      objects: { type: 'string', default: '500' },
      rounds: { type: 'string', default: '3' },
      commit: { type: 'string', default: 'f18d2348' },
    },
  });
  const dir = mkdtempSync(join(tmpdir(), 'kubectl-chain-bench-'));
  const subjects = new Map<Subject, Times[]>();
  try {
    for (const commit of [values.commit, undefined]) {
      const subject = await startGate(mkdtempSync(join(dir, 'gate-')), 'api', {
        profile: 'single',
        receipts: true,
        commit,
      });
      subjects.set(subject, []);
      await govern(subject.playground as Playground);
    }
    for (let round = 0; round < Number(values.rounds); round += 1)
      for (const [{ playground }, times] of subjects)
        times.push(await release(playground as Playground, manifest(Number(values.objects), round)));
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

async function govern(playground: Playground): Promise<void> {
  await kubectl(playground, 'alice', ['create', 'namespace', NAMESPACE]);
  const id = await signed(playground, 'alice', ['propose', 'govern', NAMESPACE]);
  for (const voter of ['alice', 'bob', 'carol']) await signed(playground, voter, ['vote', id, '--approve']);
  await kubectl(playground, 'alice', ['chain', 'wait', id, '--for=executed']);
}

function manifest(count: number, round: number): string {
  const items = Array.from({ length: count }, (_, i) => ({
    apiVersion: 'v1',
    kind: 'ConfigMap',
    metadata: { name: `settings-${i}`, namespace: NAMESPACE },
    data: { round: String(round) },
  }));
  return JSON.stringify({ apiVersion: 'v1', kind: 'List', items });
}

async function release(playground: Playground, objects: string): Promise<Times> {
  const nodes = playground.state.nodes.flatMap((node) => node.process?.pid ?? []);
  const times: Times = {};
  const timed = async <Result>(phase: string, work: () => Promise<Result>): Promise<Result> => {
    const [startedMs, nodesMs, commandsMs] = [performance.now(), cpuMs(nodes), endedChildrenCpuMs()];
    const result = await work();
    times[phase] = performance.now() - startedMs;
    times[`${phase}, CPU time of the nodes`] = cpuMs(nodes) - nodesMs;
    times[`${phase}, CPU time of the commands`] = endedChildrenCpuMs() - commandsMs;
    return result;
  };
  const id = await timed('propose', () => signed(playground, 'alice', ['propose', 'change', '--filename=-'], objects));
  await timed('vote', async () => {
    for (const voter of ['bob', 'carol']) await signed(playground, voter, ['vote', id, '--approve']);
    await kubectl(playground, 'alice', ['chain', 'wait', id, '--for=approved', '--timeout=5m']);
  });
  await timed('apply', () => kubectl(playground, 'alice', ['apply', '--filename=-'], objects));
  process.stderr.write(`${JSON.stringify(times)}\n`);
  return times;
}

function report(subjects: ReadonlyMap<Subject, readonly Times[]>): void {
  const bench = 'release';
  const [[first = {}] = []] = subjects.values();
  for (const metric of Object.keys(first)) {
    const [peer, ours] = [...subjects].map(([{ name }, times]) => ({
      subject: name,
      value: quantile(
        times.map((one) => one[metric] ?? Number.NaN),
        0.5,
      ),
    }));
    if (peer === undefined || ours === undefined) return;
    print({ bench, ...peer, metric, unit: 'ms' });
    print({ bench, ...ours, metric, unit: 'ms', ratioTo: { subject: peer.subject, ratio: ours.value / peer.value } });
  }
  print({ bench, subject: 'machine', metric: 'load of the last minute', value: loadavg()[0] ?? 0, unit: 'processes' });
}
