import { describe, expect, it } from 'vitest';
import { APP_VERSION_NEWEST } from '../../src/ledger/index.ts';
import { FIRST_SELECTED_SEED } from '../seed.ts';
import { total } from './runner/coverage.ts';
import { firstViolation } from './runner/report.ts';
import { censor, recovered } from './runner/options.ts';
import { scenarioOf } from './scenarios/scenario.ts';
import type { SimOptions } from './world/world.ts';

const fixedSeeds = 10;
const selectedSeeds = 2;
const restoredSeeds = 4;
const raceSeeds = 4;
const run = (seed: number): SimOptions => ({ ...scenarioOf(seed), rules: APP_VERSION_NEWEST, receipts: 'on' });
/** A node that has lost its list, or got an old backup: it must not report its receipts as committed. */
const restored = (seed: number): SimOptions => ({
  seed,
  nodes: 4,
  byzantine: 1,
  heights: 8,
  kind: recovered,
  rules: APP_VERSION_NEWEST,
  receipts: 'on',
});

const race = (seed: number): SimOptions => ({ ...restored(seed), kind: censor });

describe('P2 and P8: what a hook allowed by receipts', () => {
  it('is admitted by the log, whatever crashes, lags or lies, and before any policy for it is in force', async () => {
    const fixed = await firstViolation(Array.from({ length: fixedSeeds }, (_, i) => run(i + 1)));
    expect(fixed.failure).toBeNull();
    const selected = await firstViolation(
      Array.from({ length: selectedSeeds }, (_, i) => run(FIRST_SELECTED_SEED + i)),
    );
    expect(selected.failure).toBeNull();
    const back = await firstViolation(Array.from({ length: restoredSeeds }, (_, i) => restored(i + 1)));
    expect(back.failure).toBeNull();
    const coverage = total(fixed.results, 'coverage');
    expect(coverage['receipted']).toBeGreaterThanOrEqual(30);
    expect(coverage['two-faced']).toBeGreaterThanOrEqual(5);
    expect(coverage['epoch-ended']).toBeGreaterThanOrEqual(10);
  });

  it('is in the log before the rules change, although the next proposers leave it out', async () => {
    const { failure, results } = await firstViolation(Array.from({ length: raceSeeds }, (_, i) => race(i + 1)));
    expect(failure).toBeNull();
    expect(total(results, 'coverage')['owed-while-closing']).toBeGreaterThanOrEqual(10);
  });
});
