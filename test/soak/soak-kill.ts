import { setTimeout as sleep } from 'node:timers/promises';
import { seededRandom } from '../seed.ts';
import { expectOneLogWith, expectSoundFolders } from '../fault/harness/checks.ts';
import { Committee, type Change, type FaultNode } from '../fault/harness/committee.ts';
import { Load } from '../fault/harness/load.ts';

const random = seededRandom();
const cycles = Number(process.env['SOAK_KILL_CYCLES'] ?? 300);
const clients = 6;
/** The chain must have advanced this far between two faults. */
const progress = 10;
const progressTimeoutMs = 120_000;
/** After this many cycles the new blocks of all nodes are compared, and each allowed change with every log. At the end, all blocks are. */
const checkEvery = 25;

/**
 * P2, P3, P8: three hundred times under load, at a random moment, one to four of four nodes are killed with SIGKILL, or one is stopped with SIGSTOP
 * and later resumed, or ends by SIGTERM. No allowed change is lost, all nodes agree, and every node recovers by itself.
 */
export async function soak(): Promise<Readonly<Record<string, number | string>>> {
  const committee = await Committee.found();
  const recoveryMs: number[] = [];
  const counts = { kill: 0, killAll: 0, pause: 0, stop: 0 };
  let allowed = 0;
  let checkedHeight = 1;
  const changes: Change[] = [];
  try {
    await committee.start();
    for (let cycle = 0; cycle < cycles; cycle += checkEvery) {
      const load = new Load(committee, `soak-${cycle}`, clients);
      try {
        for (let i = 0; i < Math.min(checkEvery, cycles - cycle); i += 1) {
          await load.progress(progress, progressTimeoutMs);
          await sleep(random.between(0, 300));
          recoveryMs.push(await fault(committee, counts));
        }
        await load.progress(progress, progressTimeoutMs);
      } finally {
        await load.stop();
      }
      allowed += load.allowed.length;
      changes.push(...load.changes);
      const log = await expectOneLogWith(committee, load.changes, checkedHeight);
      checkedHeight = log.at(-1)?.height ?? checkedHeight;
    }
    await expectOneLogWith(committee, changes);
    await committee.agreed();
    await expectSoundFolders(committee);
  } finally {
    await committee.close();
  }
  recoveryMs.sort((a, b) => a - b);
  const at = (share: number): number => Math.round(recoveryMs[Math.floor(share * (recoveryMs.length - 1))] ?? 0);
  return { cycles, allowed, ...counts, recoveryP50Ms: at(0.5), recoveryP99Ms: at(0.99) };
}

/** One fault and its end. Returns the milliseconds from the moment when the node may run again until it accepts reviews. */
async function fault(
  committee: Committee,
  counts: Record<'kill' | 'killAll' | 'pause' | 'stop', number>,
): Promise<number> {
  const left = [...committee.nodes];
  const take = (): FaultNode => left.splice(random.below(left.length), 1)[0] as FaultNode;
  const kind = random.below(10);
  if (kind === 0) {
    counts.pause += 1;
    const node = take();
    node.pause();
    await sleep(random.between(50, 5_000));
    const startedMs = performance.now();
    node.resume();
    await node.ready();
    return performance.now() - startedMs;
  }
  if (kind === 1) {
    counts.stop += 1;
    const node = take();
    await node.stop();
    return back([node]);
  }
  const victims = kind === 2 ? committee.nodes : Array.from({ length: random.between(1, 2) }, take);
  counts[victims.length === committee.nodes.length ? 'killAll' : 'kill'] += 1;
  await Promise.all(victims.map((node) => node.kill()));
  await sleep(random.between(0, 300));
  return back(victims);
}

async function back(nodes: readonly FaultNode[]): Promise<number> {
  const startedMs = performance.now();
  await Promise.all(nodes.map((node) => node.start()));
  await Promise.all(nodes.map((node) => node.ready()));
  return performance.now() - startedMs;
}
