/** A cluster in the store goes through Kubernetes upgrades and a change of its committee, and the store refuses no write. */
import { RELEASES } from '../../tools/control-plane/releases.ts';
import { committeeChange, noDeniedWrite } from '../cluster/year/store.ts';
import { upgrade } from '../cluster/year/upgrades.ts';
import { governEverything, governProduction, release } from '../cluster/year/votes.ts';
import { playYear } from '../cluster/year/year.ts';

const log = (line: string): void => void process.stderr.write(`${new Date().toISOString()} ${line}\n`);

export async function soak(): Promise<Readonly<Record<string, number>>> {
  const upgrades = RELEASES.slice(1).map((version) => [upgrade(version, 'up'), release(`web:${version}`)]);
  const events = [
    governProduction,
    ...upgrades.slice(0, 2).flat(),
    committeeChange,
    governEverything,
    ...upgrades.slice(2).flat(),
    noDeniedWrite,
  ];
  const faults = Object.values(await playYear({ store: 'chain', failClosed: 'all', hasAuditLog: true }, events, log));
  if (faults.flat().length > 0) throw new Error(`${faults.flat().length} faults; they are above`);
  return { events: events.length, upgrades: upgrades.length };
}
