import { setTimeout as sleep } from 'node:timers/promises';
import { expect } from 'vitest';
import { expectOneLogWith, expectSoundFolders } from '../fault/harness/checks.ts';
import { cometBftPid, foundForCometBft, moveTo, reported, signing } from '../fault/harness/cometbft.ts';
import type { Change, Committee, FaultNode } from '../fault/harness/committee.ts';
import { Governing } from '../fault/harness/governing.ts';
import { Load } from '../fault/harness/load.ts';
import { seededRandom } from '../seed.ts';

const random = seededRandom();
const periods = Number(process.env['SOAK_ENGINE_PERIODS'] ?? 5);
const faultsPerPeriod = Number(process.env['SOAK_ENGINE_FAULTS'] ?? 12);
const inARow = Number(process.env['SOAK_ENGINE_CHANGES'] ?? 1_000);
const idleMs = Number(process.env['SOAK_ENGINE_IDLE_MS'] ?? 60_000);
const progressTimeoutMs = 120_000;

/**
 * P3, P7, P8: a chain moves to CometBFT and back, again and again, under load and with a node down at each move. In between, nodes, their CometBFT or
 * all machines are killed. No allowed change is lost, and nobody signs twice. Idle, CometBFT makes no block, and under one client hardly an empty one.
 */
export async function soak(): Promise<Readonly<Record<string, number>>> {
  const committee = await foundForCometBft();
  const governing = new Governing(committee);
  const changes: Change[] = [];
  let emptyBlocks = 0;
  try {
    await committee.start();
    await reported(governing, committee.nodes);
    for (let period = 0; period < periods; period += 1) {
      changes.push(...(await underLoad(committee, `there-${period}`, () => move('cometbft', committee, governing))));
      if (period === 0) emptyBlocks = await restThenWork(committee, changes);
      for (let i = 0; i < faultsPerPeriod; i += 1)
        changes.push(...(await underLoad(committee, `fault-${period}-${i}`, () => fault(committee))));
      changes.push(...(await underLoad(committee, `back-${period}`, () => move('embedded', committee, governing))));
    }
    const log = await expectOneLogWith(committee, changes);
    expect(log.filter(({ kind }) => kind === 'evidence')).toEqual([]);
    await expectSoundFolders(committee);
  } finally {
    governing.close();
    await committee.close();
  }
  const allowed = changes.filter(({ isAllowed }) => isAllowed).length;
  return { moves: 2 * periods, faults: periods * faultsPerPeriod, allowed, inARow, emptyBlocks };
}

const anyOf = ({ nodes }: Committee): FaultNode => nodes[random.below(nodes.length)] as FaultNode;

async function underLoad(committee: Committee, name: string, body: () => Promise<void>): Promise<readonly Change[]> {
  const load = new Load(committee, name, 4);
  try {
    await load.progress(10, progressTimeoutMs);
    await sleep(random.between(0, 300));
    await body();
    await load.progress(10, progressTimeoutMs);
  } finally {
    await load.stop();
  }
  await signing(committee.nodes);
  return load.changes;
}

async function move(engine: 'embedded' | 'cometbft', committee: Committee, governing: Governing): Promise<void> {
  const away = anyOf(committee);
  await away.kill();
  await moveTo(engine, committee, governing);
  await away.start();
  await away.ready();
}

async function fault(committee: Committee): Promise<void> {
  const victims = random.below(3) === 0 ? committee.nodes : [anyOf(committee)];
  if (random.below(2) === 0) {
    for (const pid of victims.map(cometBftPid)) if (pid !== undefined) process.kill(pid, 'SIGKILL');
    return;
  }
  await Promise.all(victims.map((node) => node.kill()));
  await Promise.all(victims.map((node) => node.start()));
  await Promise.all(victims.map((node) => node.ready()));
}

/** Returns the number of empty blocks. */
async function restThenWork(committee: Committee, changes: Change[]): Promise<number> {
  const { reader } = committee.node('alpha');
  // The attestation of a change that one hook has refused may still wait for its block.
  await sleep(5_000);
  const { height } = await committee.agreed();
  await sleep(idleMs);
  expect((await committee.agreed()).height, 'height of the idle chain').toBe(height);
  const beganMs = Date.now();
  for (let i = 0; i < inARow; i += 1) changes.push(await committee.mustChange(`in-a-row-${i}`));
  await committee.agreed();
  const blocks = await reader.blocks(height + 1);
  expect(blocks[0]?.timeMs, 'time of the first block after the pause').toBeGreaterThanOrEqual(beganMs);
  const filled = new Set((await reader.records()).map((record) => record.height));
  const empty = blocks.filter((block) => !filled.has(block.height)).length;
  expect(empty, 'empty blocks').toBeLessThan(10);
  return empty;
}
