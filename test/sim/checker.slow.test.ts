import { describe, expect, it } from 'vitest';
import { APP_VERSION_NEWEST } from '../../src/ledger/index.ts';
import { shortOfCoverage } from './runner/coverage.ts';
import { byzantineKinds, outdated, parseOptions, stormMsDefault } from './runner/options.ts';
import { explain } from './runner/report.ts';
import { replayCommand } from './runner/simulate.ts';
import { rulesOf } from './world/rules.ts';
import { World } from './world/world.ts';

describe('the checker itself', () => {
  it('finds a disagreement when f+1 of four are faulty, and prints its history with the command that replays it', async () => {
    const options = { seed: 1, nodes: 4, byzantine: 2, heights: 10 };
    const first = await new World(options).run();
    for (const seed of [1, 2, 3]) {
      const result = seed === 1 ? first : await new World({ ...options, seed }).run();
      expect(result.violation).toMatch(/^agreement: height \d+ is [0-9a-f]{8} and, at node \d, [0-9a-f]{8}$/);
      // The two halves are connected again, and all correct nodes halt.
      expect(result.coverage['fork-halt']).toBe(1);
    }
    const text = await explain(options, first, 3);
    expect(text).toMatch(/prevotes \d+\/\d+ [0-9a-f]{8}/);
    expect(text).toMatch(/decides \d+ [0-9a-f]{8}/);
    expect(text).toContain('replay: npm run sim -- --seed 1 --nodes 4 --byzantine 2 --heights 10');
  });

  it('gives different traces for different seeds, the same for the same seed, and this one on every machine', async () => {
    const hash = async (seed: number): Promise<string> =>
      (await new World({ seed, nodes: 4, byzantine: 1, heights: 3, stormMs: 2_000 }).run()).traceHash;
    const seven = await hash(7);
    expect(await hash(7)).toBe(seven);
    expect(await hash(8)).not.toBe(seven);
  });

  it('notices an upgrade that does not happen', async () => {
    const world = new World({ seed: 1, nodes: 1, byzantine: 0, heights: 1, stormMs: 0, kind: outdated });
    world.workload.submit = () => undefined;
    expect((await world.run()).violation).toMatch(`upgrade: no block has version ${APP_VERSION_NEWEST} `);
  });

  it('notices runs that tested nothing', () => {
    const options = { seed: 1, nodes: 4, byzantine: 1, heights: 1 };
    const idle = { ...options, rules: rulesOf(options), faults: {}, coverage: {}, ok: true, traceHash: '' };
    expect(shortOfCoverage(Array.from({ length: 20 }, () => idle)).length).toBeGreaterThan(10);
  });
});

describe('the command line of the simulator', () => {
  it('accepts names with values and has defaults for the others', () => {
    const defaults = { runs: 1, nodes: 4, heights: 10, without: [], stormMs: stormMsDefault(4) };
    expect(parseOptions(['--seed', '42', '--byzantine', '0'])).toEqual({ ...defaults, seed: 42, byzantine: 0 });
  });

  it('understands the command that it prints', () => {
    const options = {
      seed: 5,
      nodes: 7,
      byzantine: 2,
      heights: 3,
      kind: byzantineKinds[0],
      stormMs: 900,
      without: ['crash'],
      director: 'starve' as const,
      rules: 7,
      receipts: 'off' as const,
    };
    const words = replayCommand(options).split(' -- ')[1]?.split(' ') ?? [];
    expect(parseOptions(words)).toEqual({ ...options, runs: 1 });
  });

  it.each([
    [['--seed']],
    [['--sed', '1']],
    [['--seed', 'x']],
    [['--nodes', '0']],
    [['--byzantine', '4']],
    [['--kind', 'nice']],
    [['--receipts', 'yes']],
    [['--rules', '0']],
    [['--rules', `${APP_VERSION_NEWEST + 1}`]],
    [['--rules', `${APP_VERSION_NEWEST}`, '--kind', outdated]],
  ])('refuses %j with the usage', (words) => {
    expect(() => parseOptions(words)).toThrow(/npm run sim/);
  });
});
