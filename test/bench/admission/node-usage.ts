import { readFile, rm } from 'node:fs/promises';
import { join } from 'node:path';
import { getApi, reviewsAnswered } from '../../../tools/playground/node-process.ts';
import type { Playground } from '../../../tools/playground/playground.ts';
import { waitFor } from '../../fault/harness/wait-for.ts';
import { cpuMs } from '../process-usage.ts';
import type { Values } from './scenarios.ts';

/** Totals of one node since its start. */
type Usage = Readonly<Record<string, number>>;

/** Nodes that start after this call run with `child-counters.ts`, which slows them down. */
export function enableCounters(dir: string): void {
  process.env['BENCH_COUNTS_DIR'] = dir;
  process.env['NODE_OPTIONS'] = `--import=${import.meta.resolve('./child-counters.ts')}`;
}

export function usageOf({ layout, state }: Playground): Promise<readonly Usage[]> {
  return Promise.all(
    state.nodes.map(async (node) => {
      if (node.process === undefined) throw new Error(`the node of ${node.org} does not run`);
      const { pid } = node.process;
      const { text } = await getApi(layout, node, '/v1/head', 30_000);
      const { header } = JSON.parse(text) as { readonly header: { readonly height: number } };
      const requests = await reviewsAnswered(node);
      return { 'CPU time': cpuMs([pid]), blocks: header.height, requests, ...(await countsOf(pid)) };
    }),
  );
}

async function countsOf(pid: number): Promise<Usage> {
  const dir = process.env['BENCH_COUNTS_DIR'];
  if (dir === undefined) return {};
  const file = join(dir, String(pid));
  await rm(file, { force: true });
  process.kill(pid, 'SIGUSR2');
  return JSON.parse(
    await waitFor('the counts of a node', () => readFile(file, 'utf8').catch(() => undefined)),
  ) as Usage;
}

/** The CPU time of all nodes, and the mean usage of the nodes that the API server called and of the others. */
export function usagePerCreate(before: readonly Usage[], after: readonly Usage[], creates: number): Values {
  const sum = (nodes: readonly number[], name: string): number =>
    nodes.reduce((total, i) => total + (after[i]?.[name] ?? 0) - (before[i]?.[name] ?? 0), 0) / creates;
  const all = [...after.keys()];
  const roles = Map.groupBy(all, (i) => (sum([i], 'requests') > 0.5 ? 'a webhook node' : 'another node'));
  const names = new Set(after.flatMap(Object.keys)).difference(new Set(['blocks', 'requests']));
  const values: Record<string, Values[string]> = {
    'CPU time of the nodes for each create': { value: sum(all, 'CPU time'), unit: 'ms' },
    'blocks for each create': { value: sum([0], 'blocks'), unit: '1' },
  };
  for (const name of names)
    for (const [role, nodes] of roles)
      values[`${name} on ${role}`] = { value: sum(nodes, name) / nodes.length, unit: name === 'CPU time' ? 'ms' : '1' };
  return values;
}
