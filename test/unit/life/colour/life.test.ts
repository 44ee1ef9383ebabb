import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import { cleanUp } from '../../cmd/fake-terminal.ts';
import { DOUBTFUL, IGNORED, lives, NAMESPACES, TEAMS, type Act, type Life } from './acts.ts';
import { Oracle, type Scope } from './oracle.ts';
import { World } from './world.ts';

cleanUp();

const COUNT = Number(process.env['LIFE_COUNT'] ?? 12);
const TIMEOUT_MS = (COUNT + 100) * 5_000;
const SCOPES: readonly Scope[] = [
  {},
  ...NAMESPACES.map((namespace) => ({ namespace })),
  ...TEAMS.map((team) => ({ team })),
];

/** Compares the colour of each scope with the oracle's, for the whole life and for both of its parts. Returns the acts that had their effect. */
async function live({ acts, boundary }: Life, scopes = SCOPES): Promise<readonly Act[]> {
  const [world, oracle] = [new World(), new Oracle()];
  const times = [world.pause()];
  const done = acts.filter((act) => {
    const hasHappened = world.play(act, oracle.owners.get(act.namespace));
    oracle.note(hasHappened ? act : undefined);
    times.push(world.pause());
    return hasHappened;
  });
  const middle = 1 + (boundary % (acts.length - 1));
  for (const [from, to] of [
    [0, acts.length],
    [0, middle],
    [middle, acts.length],
  ] as const)
    // prettier-ignore
    for (const scope of scopes) {
      const { level, ...why } = await world.verdict(scope, times[from]!, times[to]!);
      expect(level, JSON.stringify({ from, to, why, done })).toBe(oracle.level(scope, from, to));
    }
  return done;
}

const inPay = (kind: Act['kind']): Act => ({ kind, namespace: 'pay', team: 'pay' });
const BOTH_TEAMS = [{ namespace: 'shop' }, { team: 'pay' }];

test('no colour changes when the control gets stricter, even across the end of a period', async () => {
  const acts = IGNORED.map(inPay);
  const boundary = IGNORED.indexOf('planned brake');
  expect(await live({ acts, boundary }, [{}, ...BOTH_TEAMS])).toEqual(acts);
});

test.for(DOUBTFUL)('%s colours the reports that it reaches until it is settled, and no others', async (kind) => {
  const settling = ['ratification', 'closed break-glass', 'accepted findings', 'restored gate'] as const;
  const acts = [inPay('handover'), inPay(kind), ...settling.map(inPay)];
  expect(await live({ acts, boundary: 1 }, BOTH_TEAMS)).toContainEqual(inPay(kind));
});

test(
  'in the random life of a company, a report is green exactly if no change of its scope could pass without its votes',
  { timeout: TIMEOUT_MS },
  async () => {
    const holds = fc.property(lives, async (life) => {
      await live(life);
    });
    await fc.assert(holds, { endOnFailure: true, numRuns: COUNT, plugins: [fc.unbiased()] });
  },
);
