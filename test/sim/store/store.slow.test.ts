import { describe, expect, it } from 'vitest';
import { StoreWorld, type StoreSimOptions } from './world.ts';

const seeds = [1, 2, 3, 4];

/** Runs until the first violation. */
async function simulate(runs: readonly StoreSimOptions[]): Promise<{ violation: string | null; seen: string[] }> {
  const seen: string[] = [];
  for (const options of runs) {
    const { violation, counts } = await new StoreWorld(options).run();
    seen.push(...Object.keys(counts));
    if (violation !== null) return { violation, seen };
  }
  return { violation: null, seen };
}

describe('the store is linearizable, and stores only what an honest node has checked', () => {
  it('with crashes, lost disks and a bad network', async () => {
    const { violation, seen } = await simulate(seeds.map((seed) => ({ seed, nodes: 4, liars: 0 })));
    expect(violation).toBeNull();
    expect(seen).toEqual(expect.arrayContaining(['stored', 'read', 'denied', 'power', 'disk-lost', 'snapshot']));
  });

  it('with f nodes that sign anything and lie about their height and their snapshots', async () => {
    const runs = [...seeds.map((seed) => ({ seed: seed + 10, nodes: 4, liars: 1 })), { seed: 1, nodes: 7, liars: 2 }];
    const { violation, seen } = await simulate(runs);
    expect(violation).toBeNull();
    expect(seen).toEqual(expect.arrayContaining(['stored', 'read', 'forged', 'snapshot']));
  });
});

describe('the simulation of the store finds', () => {
  it('a stale read if nodes reply with their decided height', async () => {
    const { violation } = await simulate(
      seeds.map((seed) => ({ seed, nodes: 4, liars: 0, repliesDecidedHeight: true })),
    );
    expect(violation).toMatch(/^a stale read/);
  });

  it('a forbidden write if f+1 nodes sign anything', async () => {
    const { violation } = await simulate(seeds.map((seed) => ({ seed, nodes: 4, liars: 2 })));
    expect(violation).toMatch(/^a forbidden write was stored/);
  });
});
