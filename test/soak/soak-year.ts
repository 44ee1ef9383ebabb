/** P1, P4, P6: the life of a cluster causes no lock-out, false finding, missed bypass, needless vote or downtime. */
import { drain, driver, powerFailure, recompilation } from '../cluster/year/outages.ts';
import { releases } from '../cluster/year/releases.ts';
import { imitation, upgrade } from '../cluster/year/upgrades.ts';
import { governEverything, governProduction, release } from '../cluster/year/votes.ts';
import { playYear, type YearEvent } from '../cluster/year/year.ts';
import { runClusterTest } from './run-test.ts';
import { soak as repair } from './soak-repair.ts';

const EVENTS: readonly YearEvent[] = [
  governProduction,
  release('web:2'),
  recompilation,
  drain,
  driver,
  powerFailure,
  upgrade('1.31.4', 'up'),
  upgrade('1.32.3', 'down'),
  imitation('system:controller:job-controller', 'down'),
  governEverything,
  upgrade('1.33.4', 'up'),
  upgrade('1.34.3', 'down'),
  release('web:3'),
  imitation('system:controller:ttl-controller', 'up'),
];

const log = (line: string): void => void process.stderr.write(`${new Date().toISOString()} ${line}\n`);

const CLUSTERS: Readonly<Record<string, () => Promise<Readonly<Record<string, readonly string[]>>>>> = {
  // The default installation: its disk, its nights, its clock and its people.
  company: async () => {
    runClusterTest('test/cluster/company/', '.', {});
    return {};
  },
  governed: () => playYear({ failClosed: 'governed', hasAuditLog: false }, EVENTS, log),
  all: () => playYear({ failClosed: 'all', hasAuditLog: true }, EVENTS, log),
  releases: () =>
    playYear({ failClosed: 'governed', hasAuditLog: true, steady: true }, [governProduction, releases(20)], log),
  // Here the chain runs in the cluster that it guards. The part needs root, and ends at its first fault.
  'real-node': async () => {
    await repair();
    return {};
  },
};

export async function soak(): Promise<Readonly<Record<string, number>>> {
  const known = Object.keys(CLUSTERS);
  const names = process.env['SOAK_YEAR_CLUSTERS']?.split(',') ?? known;
  if (names.some((name) => !known.includes(name))) throw new Error(`SOAK_YEAR_CLUSTERS takes ${known.join(', ')}`);
  const counts: Record<string, number> = {};
  for (const [name, play] of Object.entries(CLUSTERS).filter(([one]) => names.includes(one))) {
    log(`cluster ${name}`);
    for (const [kind, { length }] of Object.entries(await play())) counts[kind] = (counts[kind] ?? 0) + length;
    log(JSON.stringify(counts));
  }
  if (Object.values(counts).some((count) => count > 0))
    throw new Error(`${JSON.stringify(counts)}; the faults are above`);
  return { clusters: names.length, ...counts };
}
