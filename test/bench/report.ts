import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { buildPlugin } from '../../cmd/build.ts';
import { atEachSize } from './audit.ts';
import { print } from './figure.ts';
import { cpuMs } from './process-usage.ts';

const SAMPLE_MS = 50;

/** The built plugin writes the report of a whole log into a pipe, from one real node with its usual rate limit. */
export async function benchReport(args: readonly string[]): Promise<void> {
  const first = new Map<string, number>();
  await atEachSize(args, async (records, node, { dir, founded }) => {
    const plugin = await buildPlugin(join(dir, 'plugin'));
    const home = join(dir, 'home');
    const endpoints = [`https://127.0.0.1:${node.member.ports.api}`];
    const chain = { name: 'bench', genesisHash: founded.genesisHash, endpoints, caBundle: founded.apiCa(node.org) };
    mkdirSync(home, { recursive: true });
    writeFileSync(join(home, 'config.yaml'), JSON.stringify({ chains: [chain] }));
    // The other nodes do not run, so only the last block proves where the period ends.
    const until = new Date((await node.reader.status()).timeMs).toISOString();
    const words = ['report', '--until', until, '-A', '--all', '-o', 'html', '--endpoint', ...endpoints];
    const startedMs = performance.now();
    // With the flag of cmd/launch.
    const child = spawn(process.execPath, ['--min-semi-space-size=16', plugin, ...words], {
      env: { HOME: home, KUBECTL_CHAIN_HOME: home },
      stdio: ['ignore', 'pipe', 'inherit'],
    });
    const used = { bytes: 0, processorMs: 0, peakKb: 0 };
    const sample = (): void => {
      if (child.exitCode !== null || child.pid === undefined) return;
      used.processorMs = cpuMs([child.pid]);
      const peak = /^VmHWM:\s+(\d+) kB$/m.exec(readFileSync(`/proc/${child.pid}/status`, 'utf8'))?.[1];
      used.peakKb = Number(peak ?? used.peakKb);
    };
    const timer = setInterval(sample, SAMPLE_MS);
    child.once('exit', () => clearInterval(timer));
    child.stdout.on('data', (chunk: Buffer) => (used.bytes += chunk.length));
    const [code] = (await once(child, 'close')) as [number | null];
    if (code !== 0) throw new Error(`the report ended with ${code}`);
    const figures = [
      ['time', (performance.now() - startedMs) / 1_000, 's'],
      ['processor time of the plugin', used.processorMs / 1_000, 's'],
      ['peak resident memory of the plugin', (used.peakKb * 1_024) / 1e6, 'MB'],
      ['size of the page', used.bytes / 1e6, 'MB'],
    ] as const;
    for (const [metric, value, unit] of figures) {
      const smallest = first.get(metric) ?? value;
      first.set(metric, smallest);
      const ratioTo = { subject: 'the smallest log', ratio: value / smallest };
      print({ bench: 'report', subject: `${records} records`, metric, value, unit, ratioTo });
    }
  });
}
