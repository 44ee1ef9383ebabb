/** The store beside three etcd members: the same calls go to both, in turns. */
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { parseArgs } from 'node:util';
import { METHODS } from '../../../src/etcd/server/protocol.ts';
import { below, EtcdClient, keyBytes } from '../../../src/etcd/transfer/etcd-client.ts';
import type { Values } from '../admission/scenarios.ts';
import { closedLoop } from '../closed-loop.ts';
import { print, quantile } from '../figure.ts';
import { anonymousBytes, cpuMs } from '../process-usage.ts';
import { startEtcd, startStore, type Subject } from './subjects.ts';

type Target = Subject & { readonly client: EtcdClient };
/** `tag` is another one in each run. */
type Scenario = (target: Target, tag: string) => Promise<Values>;

const VALUE_BYTES = 1_024;
const MIB = 1024 * 1024;
const ms = (value: number) => ({ value, unit: 'ms' });
/** Signers check these keys like all others, but the API server does not watch them. */
const prefixOf = (namespace: string): string => `/registry/events/${namespace}/`;

/** As an API server creates an object. */
async function create({ client }: Target, namespace: string, name: string): Promise<boolean> {
  const key = keyBytes(prefixOf(namespace) + name);
  const event = {
    kind: 'Event',
    apiVersion: 'v1',
    metadata: { name, namespace, uid: `${namespace}-${name}` },
    message: '',
  };
  const message = 'x'.repeat(VALUE_BYTES - JSON.stringify(event).length);
  const success = [{ requestPut: { key, value: Buffer.from(JSON.stringify({ ...event, message })) } }];
  return (await client.call('Txn', { compare: [{ key, target: 2, modRevision: 0 }], success })).succeeded;
}

async function measure(
  target: Target,
  clients: number,
  calls: number,
  call: (i: number) => Promise<boolean>,
): Promise<Values> {
  const before = cpuMs(target.pids);
  const { latenciesMs, perSecond, failed } = await closedLoop(clients, Math.ceil(calls), call);
  if (failed > 0) throw new Error(`${failed} calls to ${target.name} failed`);
  return {
    p50: ms(quantile(latenciesMs, 0.5)),
    p99: ms(quantile(latenciesMs, 0.99)),
    rate: { value: perSecond, unit: '1/s' },
    'processor time of all members for each call': ms((cpuMs(target.pids) - before) / latenciesMs.length),
  };
}

const scenariosOf = (scale: number): Readonly<Record<string, Scenario>> => ({
  'writes, 200 clients': (target, tag) => measure(target, 200, 6_000 * scale, (i) => create(target, tag, `e${i}`)),
  'writes, 1 client': (target, tag) => measure(target, 1, 300 * scale, (i) => create(target, tag, `e${i}`)),
  'reads, 1 client': async (target, tag) => {
    await create(target, tag, 'e');
    const key = keyBytes(`${prefixOf(tag)}e`);
    return measure(target, 1, 1_000 * scale, async () => (await target.client.call('Range', { key })).count === 1);
  },
  'creates through the API server, 32 clients': (target, tag) =>
    measure(target, 32, 1_500 * scale, async (i) => {
      const body = { metadata: { name: `${tag}-${i}` }, data: { value: 'x'.repeat(1_000) } };
      const path = '/api/v1/namespaces/default/configmaps';
      return (await target.cluster.request(path, { method: 'POST', body })).status === 201;
    }),
});

/** One Range without a limit. A second client writes meanwhile, so its slowest write shows whether consensus stalled. */
async function list(target: Target, keys: number): Promise<Values> {
  await measure(target, 200, keys, (i) => create(target, 'list', `e${i}`));
  const [pid = -1] = target.pids;
  const before = anonymousBytes(pid);
  let peak = before;
  const sampling = setInterval(() => (peak = Math.max(peak, anonymousBytes(pid))), 5);
  const writer = { ...target, client: new EtcdClient(target.cluster.etcd) };
  await create(writer, 'beside', 'first');
  const listing = { isDone: false };
  const writing = (async () => {
    let slowestMs = 0;
    for (let i = 0; !listing.isDone; i += 1) {
      const fromMs = performance.now();
      await create(writer, 'beside', `e${i}`);
      slowestMs = Math.max(slowestMs, performance.now() - fromMs);
    }
    return slowestMs;
  })();
  const fromMs = performance.now();
  const encoded = await target.client
    .callEncoded('Range', below(prefixOf('list')))
    .finally(() => (listing.isDone = true));
  const timeMs = performance.now() - fromMs;
  const slowestMs = await writing;
  clearInterval(sampling);
  writer.client.close();
  // Only now, because it would delay the writer.
  const { kvs } = METHODS.Range.responseDeserialize(encoded);
  if (kvs.length !== keys) throw new Error(`${target.name} listed ${kvs.length} of ${keys} keys`);
  const bytes = kvs.reduce((sum, { key, value }) => sum + key.length + value.length, 0);
  return {
    time: ms(timeMs),
    'slowest write meanwhile': ms(slowestMs),
    'growth of memory': { value: (peak - before) / MIB, unit: 'MiB' },
    'growth of memory for each byte listed': { value: (peak - before) / bytes, unit: '1' },
  };
}

/** The median of each value over the rounds; the first target is the peer of the others. */
async function compare(
  title: string,
  targets: readonly Target[],
  rounds: number,
  run: (target: Target, round: number) => Promise<Values>,
): Promise<void> {
  process.stderr.write(`${title}\n`);
  const results = targets.map((): Values[] => []);
  for (let round = 0; round < rounds; round += 1)
    for (const [i, target] of targets.entries()) results[i]?.push(await run(target, round));
  for (const [metric, { unit }] of Object.entries(results[0]?.[0] ?? {})) {
    const medians = results.map((runs) =>
      quantile(
        runs.map((values) => values[metric]?.value ?? Number.NaN),
        0.5,
      ),
    );
    const [peer = 0] = medians;
    for (const [i, { name }] of targets.entries()) {
      const value = medians[i] ?? Number.NaN;
      const ratio = i > 0 && peer > 0 ? { ratioTo: { subject: 'etcd', ratio: value / peer } } : {};
      print({ bench: 'store', subject: name, metric: `${title}: ${metric}`, value, unit, ...ratio });
    }
  }
}

export async function benchStore(args: readonly string[]): Promise<void> {
  const options = {
    rounds: { type: 'string', default: '3' },
    keys: { type: 'string', default: '100000' },
    scale: { type: 'string', default: '1' },
    commit: { type: 'string', multiple: true },
    scenario: { type: 'string', multiple: true },
  } as const;
  const { values } = parseArgs({ args: [...args], options });
  const [rounds, keys, scale] = [Number(values.rounds), Number(values.keys), Number(values.scale)];
  if (![rounds, keys].every((value) => Number.isInteger(value) && value > 0) || !(scale > 0))
    throw new Error('--rounds and --keys must be positive whole numbers, and --scale a positive number');
  const scenarios = Object.entries(scenariosOf(scale));
  const titles = [...scenarios.map(([title]) => title), 'list'];
  const { commit: commits = [], scenario: chosen = titles } = values;
  if (!chosen.every((title) => titles.includes(title)))
    throw new Error(`--scenario must be one of: ${titles.join('; ')}`);
  const dir = mkdtempSync(join(tmpdir(), 'kubectl-chain-bench-'));
  const targets: Target[] = [];
  const add = (subject: Subject) => targets.push({ ...subject, client: new EtcdClient(subject.cluster.etcd) });
  try {
    add(await startEtcd(join(dir, 'etcd')));
    for (const [i, commit] of [...commits, undefined].entries()) add(await startStore(join(dir, `store-${i}`), commit));
    process.stderr.write('warming up\n');
    for (const target of targets) await scenarios[0]?.[1](target, 'warm-up');
    for (const [i, [title, scenario]] of scenarios.entries())
      if (chosen.includes(title))
        await compare(title, targets, rounds, (target, round) => scenario(target, `s${i}-r${round}`));
    if (chosen.includes('list')) await compare(`list of ${keys} keys`, targets, 1, (target) => list(target, keys));
  } finally {
    for (const { client } of targets) client.close();
    await Promise.all(targets.map(({ stop }) => stop()));
    rmSync(dir, { recursive: true, force: true });
  }
}
