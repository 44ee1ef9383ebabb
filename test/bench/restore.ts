import { statSync } from 'node:fs';
import { join } from 'node:path';
import { parseArgs } from 'node:util';
import { Committee } from '../fault/harness/committee.ts';
import { runChainNode } from '../fault/harness/node-run.ts';
import { print } from './figure.ts';
import { endedChildrenCpuMs } from './process-usage.ts';
import { RecordMaker } from './record-maker.ts';

const TIMEOUT_MS = 6 * 3_600_000;

/** The time of `chain-node backup` and `restore` for the only node, and of its next start. */
export async function benchRestore(args: readonly string[]): Promise<void> {
  const { values } = parseArgs({
    args: [...args],
    options: { records: { type: 'string', default: '1000000' }, 'per-block': { type: 'string', default: '1' } },
  });
  const [records, perBlock] = [Number(values.records), Number(values['per-block'])];
  // A block takes a second of the chain's time, and none may lie in the future.
  const created = new Date(Date.now() - (records / perBlock + 3_600) * 1_000);
  const committee = await Committee.found(1, { profile: 'single', plan: { created } });
  const subject = `${records} records, ${perBlock} a block`;
  const report = (metric: string, value: number, unit: string): void =>
    print({ bench: 'restore', subject, metric, value, unit });
  const timed = async (metric: string, work: () => Promise<unknown>): Promise<void> => {
    const startedMs = performance.now();
    await work();
    report(metric, (performance.now() - startedMs) / 1_000, 's');
  };
  try {
    await committee.freePorts();
    const node = committee.node('alpha');
    const run = async (...command: readonly string[]): Promise<void> => {
      const cpuBeforeMs = endedChildrenCpuMs();
      const ran = await runChainNode([...command, '--config', node.files.config], undefined, TIMEOUT_MS);
      report(`${command[0]}, CPU time`, (endedChildrenCpuMs() - cpuBeforeMs) / 1_000, 's');
      if (ran.code !== 0) throw new Error(`chain-node ${command.join(' ')}: ${ran.stderr}`);
      process.stderr.write(ran.stdout);
    };
    // Builds the program, outside of the times.
    await runChainNode(['--version']);
    process.stderr.write(`making ${subject}\n`);
    const maker = await RecordMaker.open(committee);
    await maker.make(records, perBlock);
    await maker.close();
    const archive = join(committee.dir, 'backup.tar.gz');
    await timed('backup', () => run('backup', '--archive', archive));
    report('archive', statSync(archive).size / 1e6, 'MB');
    await timed('restore', () => run('restore', '--from', archive, '--accept-data-loss=benchmark'));
    await timed('start until ready', () => node.start().then(() => node.ready()));
  } finally {
    await committee.close();
  }
}
