import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import { lives, PEOPLE, type Act } from './acts.ts';
import { Oracle, type Answer } from './oracle.ts';
import { World } from './world.ts';

const COUNT = Number(process.env['LIFE_COUNT'] ?? 40);
/** Shrinking plays some hundred lives. */
const TIMEOUT_MS = (COUNT + 500) * 1_000;

function expectOutcome(answer: Answer, hasHappened: boolean, what: string): void {
  if (answer !== 'may') expect(hasHappened, what).toBe(answer === 'must');
}

function expectSamePeople(world: World, { members, committee, frozen, teams }: Oracle): void {
  const sorted = (people: Iterable<string>): readonly string[] => [...people].sort();
  expect(world.people()).toEqual({ voters: sorted(members), committee: sorted(committee), frozen: sorted(frozen) });
  for (const [name, people] of teams) expect(world.team(name)).toEqual(sorted(people));
  expect(committee.difference(frozen).size, 'the committee can vote').toBeGreaterThanOrEqual(2);
}

/** Returns what has happened, such as `night: true`. */
function live(acts: readonly Act[]): readonly string[] {
  const [world, oracle] = [new World(), new Oracle()];
  return acts.map((act) => {
    const hasHappened = world.play(act);
    expectOutcome(oracle.answer(act), hasHappened, JSON.stringify(act));
    if (hasHappened && act.kind === 'night') {
      const isRatified = world.ratify(act, act.voters);
      expectOutcome(oracle.ratifies(act), isRatified, `the ratification of ${JSON.stringify(act)}`);
      expect(isRatified || world.ratify(act, PEOPLE), 'somebody can ratify it').toBe(true);
    }
    if (hasHappened) oracle.note(act);
    expectSamePeople(world, oracle);
    return `${act.kind}: ${hasHappened}`;
  });
}

test(
  "P1 in the random life of a company with teams, nobody's act reaches another team's namespace",
  { timeout: TIMEOUT_MS },
  async () => {
    const seen = new Set<string>();
    const holds = fc.property(lives, (acts) => live(acts).forEach((outcome) => seen.add(outcome)));
    await fc.assert(holds, { endOnFailure: true, numRuns: COUNT, plugins: [fc.unbiased()] });
    for (const kind of [
      'change',
      'access',
      'exemption',
      'planned brake',
      'brake',
      'night',
      'team',
      'step-in',
      'leaver',
    ])
      expect([...seen]).toEqual(expect.arrayContaining([`${kind}: true`, `${kind}: false`]));
  },
);
