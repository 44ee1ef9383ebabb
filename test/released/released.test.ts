import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { beforeAll, describe, expect, test } from 'vitest';
import { expectHealthy, expectOpens, expectUpgrades, expectVerifies } from './checks.ts';
import { StoredState } from './state.ts';
import { nodeSurface, pluginSurface, type Surface } from './surface.ts';

/** Each release, with the bundles that it exported. */
const RELEASES: Readonly<Record<string, readonly string[]>> = {
  ea7cba1: [],
  '94f669a': ['evidence'],
  '2611a59': ['approvals', 'period', 'statement'],
  f18d2348: ['approvals', 'period'],
  '885e109d': ['period'],
  a943ee48: ['period'],
  fb6b2fdd: ['period'],
};

let now: Readonly<Record<string, Surface>>;

beforeAll(async () => {
  now = { 'kubectl-chain': pluginSurface(), 'chain-node': await nodeSurface() };
});

describe.each(Object.entries(RELEASES))('P9: with what release %s left', (release, bundles) => {
  test('every command and flag is there', () => {
    for (const [program, surface] of Object.entries(now)) {
      const file = join(import.meta.dirname, release, `${program}.flags.json`);
      const then = Object.entries(JSON.parse(readFileSync(file, 'utf8')) as Surface);
      expect(then.length).toBeGreaterThan(1);
      const gone = then.flatMap(([command, flags]) =>
        flags
          .filter((flag) => surface[command]?.includes(flag) !== true)
          .map((flag) => `${program} ${command} ${flag}`),
      );
      expect(gone).toEqual([]);
    }
  });

  test('the committee continues, votes for later rules, and everything recorded is read as it was', () =>
    StoredState.use(release, async (state) => {
      await expectOpens(state);
      await expectHealthy(state);
      for (const bundle of bundles) await expectVerifies(state, bundle);
      await expectUpgrades(state);
      await expectHealthy(state);
    }));
});
