import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { expectHealthy, expectOpens, expectReadable, expectUpgrades, expectVerifies } from './checks.ts';
import { StoredState } from './state.ts';
import { nodeSurface, pluginSurface, type Surface } from './surface.ts';

const LAST_RELEASE = 'fb6b2fdd';

/** The flags of the last release that were removed on purpose. The changelog gives the upgrade step for each. */
const REMOVED = ['kubectl-chain export --layout'];

/** Each release, with the bundles that it exported. `api-server.test.ts` opens ea7cba1 and a943ee48. */
const RELEASES: Readonly<Record<string, readonly string[]>> = {
  '94f669a': ['evidence'],
  '2611a59': ['approvals', 'period', 'statement'],
  f18d2348: ['approvals', 'period'],
  '885e109d': ['period'],
  [LAST_RELEASE]: ['period'],
};

test('P9: every command and flag of the last release is there, unless it was removed on purpose', async () => {
  const now = { 'kubectl-chain': pluginSurface(), 'chain-node': await nodeSurface() };
  const gone = Object.entries(now).flatMap(([program, surface]) => {
    const file = join(import.meta.dirname, LAST_RELEASE, `${program}.flags.json`);
    const then = Object.entries(JSON.parse(readFileSync(file, 'utf8')) as Surface);
    expect(then.length).toBeGreaterThan(1);
    return then.flatMap(([command, flags]) =>
      flags.filter((flag) => surface[command]?.includes(flag) !== true).map((flag) => `${program} ${command} ${flag}`),
    );
  });
  expect(gone.toSorted()).toEqual(REMOVED);
});

test.each(Object.entries(RELEASES))(
  'P9: the chain of release %s is read as it was, and reaches the newest rules by one vote',
  (release, bundles) =>
    StoredState.use(release, async (state) => {
      await expectOpens(state);
      await expectHealthy(state);
      for (const bundle of bundles) await expectVerifies(state, bundle);
      await expectReadable(state);
      await expectUpgrades(state);
      await expectHealthy(state);
    }),
);
