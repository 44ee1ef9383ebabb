import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import type { FailClosed } from '../../../src/types/chain.ts';
import { logTail } from '../../../tools/control-plane/readiness.ts';
import { RELEASES } from '../../../tools/control-plane/releases.ts';
import { startPlayground, type Playground } from '../../../tools/playground/playground.ts';
import type { Store } from '../../../tools/playground/state.ts';
import { Committee } from '../harness/committee.ts';
import { allFindings } from '../harness/findings.ts';
import { fillCluster, scaleUp } from './workloads.ts';

/** A line for each fault. */
export type Faults = Readonly<
  Record<'lockOuts' | 'falseFindings' | 'missedBypasses' | 'needlessVotes' | 'downtimes', string[]>
>;

export interface Setting {
  readonly failClosed: FailClosed;
  readonly hasAuditLog: boolean;
  /** No event stops a node. */
  readonly steady?: boolean;
  readonly store?: Store;
}

export interface Year extends Setting {
  readonly playground: Playground;
  readonly committee: Committee;
  /** Proposals that people have caused on purpose. Every other one is a needless vote. */
  readonly proposals: Set<number>;
  /** Names of the objects that were written past the gate on purpose. A finding about anything else is false. */
  readonly bypassed: Set<string>;
  readonly fault: (kind: keyof Faults, what: string) => void;
  readonly log: (line: string) => void;
}

export interface YearEvent {
  readonly name: string;
  /** Leaves all nodes running. An error counts as a lock-out, and ends the year. */
  readonly play: (year: Year) => Promise<void>;
}

/** Plays the events on a cluster of the oldest supported version, with its controllers and leader election, that is older than its gate. */
export async function playYear(
  setting: Setting,
  events: readonly YearEvent[],
  log: Year['log'] = () => {},
): Promise<Faults> {
  const dir = mkdtempSync(join(tmpdir(), 'kubectl-chain-year-'));
  const cluster = { release: RELEASES[0], leaderElection: true };
  const playground = await startPlayground({
    dir,
    ...setting,
    controlPlane: 'full',
    cluster,
    beforeInstall: fillCluster,
  });
  const committee = new Committee(playground);
  const faults: Faults = { lockOuts: [], falseFindings: [], missedBypasses: [], needlessVotes: [], downtimes: [] };
  const counted = new Set<string>();
  let during = '';
  const fault: Year['fault'] = (kind, what) => {
    if (counted.has(what)) return;
    faults[kind].push(`${during}: ${what}`);
    log(`${kind}: ${what}`);
    counted.add(what);
  };
  const year: Year = { ...setting, playground, committee, proposals: new Set(), bypassed: new Set(), fault, log };
  try {
    for (const { name, play } of events) {
      during = name;
      log(name);
      await play(year);
      await inspect(year);
    }
  } catch (error) {
    fault('lockOuts', String(error));
  } finally {
    committee.close();
    await playground.stop();
    if (process.env['KEEP_PLAYGROUND'] === undefined) rmSync(dir, { recursive: true, force: true });
  }
  return faults;
}

/** What must hold after every event. */
async function inspect({ playground, committee, proposals, bypassed, fault }: Year): Promise<void> {
  for (const { name, running, logFile } of playground.cluster.processes)
    if (!running) throw new Error(`${name} has exited: ${logTail({ logFile, logOffset: 0 }).slice(-600)}`);
  await scaleUp(playground);
  const status = await playground.chain(null, ['status', '--wait-for=healthy', '--timeout=120s']);
  if (status.code !== 0) fault('falseFindings', `status is not healthy: ${status.stdout}${status.stderr}`);
  for (const { id, kind, detail, objects } of await allFindings(committee.reader)) {
    const wrong = objects.filter(({ name }) => !bypassed.has(name));
    if (objects.length === 0) fault('falseFindings', `finding/${id} ${kind}: ${detail}`);
    for (const { resource, name, reason } of wrong)
      fault('falseFindings', `finding/${id} ${resource}/${name} ${reason}`);
  }
  for (const id of await committee.liveProposals()) {
    if (proposals.has(id) || (await committee.proposal(id)).state !== 'OPEN') continue;
    proposals.add(id);
    fault('needlessVotes', (await playground.chain(null, ['show', `proposal/${id}`])).stdout);
  }
}
