import { randomBytes } from 'node:crypto';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { parseArgs } from 'node:util';
import type { NodeStatus } from '../../src/ports/api-backend.ts';
import { getApi } from '../../tools/playground/node-process.ts';
import { COMPANY } from '../../tools/playground/organisations.ts';
import { startPlayground, type Playground } from '../../tools/playground/playground.ts';
import type { NodeState } from '../../tools/playground/state.ts';
import { asAdmin } from '../cluster/harness/objects.ts';
import { print } from './figure.ts';
import { bytesOnDisk } from './process-usage.ts';

const CONFIG_MAPS = '/api/v1/namespaces/default/configmaps';
/** Until LMDB has the free pages that it uses again and again. */
const WARM_UP_WRITES = 20;
const POLL_INTERVAL_MS = 50;
const SETTLE_MS = 2_000;

const annotated = (time: string) => ({ metadata: { annotations: { 'example.com/updated': time } } });

/** As cluster-autoscaler reports. */
function status(time: string): object {
  const report = `health: Healthy\n  ready: 3\n  unready: 0\n  probed: ${time}\n  up: idle\n  checked: ${time}\n  down: idle\n  scanned: ${time}`;
  const parts = ['cluster', 'pool-a', 'pool-b'].map((part) => `${part}:\n  ${report}\n`);
  return { ...annotated(time), data: { status: `time: ${time}\n${parts.join('')}` } };
}

/** How much the database of the default installation grows with an ungoverned write through a real API server, with its contents. */
export async function benchWrites(args: readonly string[]): Promise<void> {
  const { values } = parseArgs({ args: [...args], options: { writes: { type: 'string', default: '200' } } });
  const dir = mkdtempSync(join(tmpdir(), 'kubectl-chain-bench-'));
  const onProgress = (line: string): void => void process.stderr.write(`${line}\n`);
  const playground = await startPlayground({ dir, company: {}, steady: true, onProgress });
  const size = (): number => bytesOnDisk(join(playground.layout.org(COMPANY.name).dataDir, 'db'));
  const writes = Number(values.writes);
  try {
    const bundle = randomBytes(75_000).toString('base64');
    await asAdmin(playground, 'POST', CONFIG_MAPS, { metadata: { name: 'small' } });
    await asAdmin(playground, 'POST', CONFIG_MAPS, { metadata: { name: 'large' }, data: { bundle } });
    await update(playground, 'small', status, WARM_UP_WRITES);
    for (const [subject, name, patch] of [
      ['an update of a small ConfigMap', 'small', status],
      ['an annotation of a ConfigMap of 100 kB', 'large', annotated],
    ] as const) {
      const before = size();
      await update(playground, name, patch, writes);
      print({ bench: 'disk', subject, metric: 'store, bytes a write', value: (size() - before) / writes, unit: 'B' });
    }
  } finally {
    await playground.stop();
    rmSync(dir, { recursive: true, force: true });
  }
}

async function update(playground: Playground, name: string, patch: (time: string) => object, count: number) {
  for (let i = 0; i < count; i++) {
    const before = await heightOf(playground);
    await asAdmin(playground, 'PATCH', `${CONFIG_MAPS}/${name}`, patch(new Date().toISOString()));
    // So that each write is alone in its block.
    while ((await heightOf(playground)) === before) await sleep(POLL_INTERVAL_MS);
  }
  await sleep(SETTLE_MS);
}

async function heightOf({ layout, state }: Playground): Promise<number> {
  const { text } = await getApi(layout, state.nodes[0] as NodeState, '/v1/status');
  return (JSON.parse(text) as NodeStatus).height;
}
