import { expect, test } from 'vitest';
import type { Act, Life } from '../../life/acts.ts';
import type { Setting } from '../../life/company.ts';
import { SEED } from '../../seed.ts';
import { withLivingCompany } from './company.ts';
import { drawLives, play, TIMELESS, withoutTime } from './play.ts';

const LONG = { timeout: 1_200_000 };
const company = withLivingCompany({ isShared: true });

/** Bob of beta releases a new version against the vote of alpha, whose Alice is the deployer. */
const outvoted = (setting: Setting, ...acts: readonly Act[]): Life => ({
  setting: { isShared: true, ...setting },
  founded: ['web'],
  acts: [
    { act: 'release', author: 'bob', edits: [{ name: 'web', what: 'version', value: 2 }], applied: { by: 'author' } },
    ...acts,
  ],
});
const undo = (by: 'alice' | 'author'): Act => ({ act: 'roll back', approval: 0, by, command: 'rollout undo' });

test('P1 the company that lost the vote cannot roll the release back, and its proposer can', LONG, async () => {
  const life = outvoted({}, undo('alice'), { act: 'roll back', approval: 0, by: 'alice' }, undo('author'));
  const { stored, journal } = await play(company(), life, TIMELESS);
  expect(stored).toEqual(['apply', 'roll back']);
  expect(journal.filter((line) => line.endsWith('roll back'))).toEqual([expect.stringContaining('bob: web')]);
});

test('P1 a deployer whom a vote has named for any company can roll it back', LONG, async () => {
  const { stored } = await play(company(), outvoted({ naming: 'any company' }, undo('alice')), TIMELESS);
  expect(stored).toEqual(['apply', 'roll back']);
});

/** An outage is one node's here, and the others go on. */
const LIVES = (await drawLives(3_000 + SEED, 100, 8, { isWide: true })).filter(
  ({ setting, acts }) => setting?.isShared === true && !acts.some(({ act }) => act === 'outage'),
);

test.for(LIVES.slice(0, 3))('P1 random life %# of three companies finds no surprise', LONG, async (life) => {
  expect((await play(company(), withoutTime(life), TIMELESS)).violations).toEqual([]);
});
