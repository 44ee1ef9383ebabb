import { expect, test } from 'vitest';
import type { Life } from '../../life/acts.ts';
import { SEED } from '../../seed.ts';
import { withLivingCompany } from './company.ts';
import { drawLives, play, TIMELESS, withoutTime } from './play.ts';

const LONG = { timeout: 1_200_000 };
const company = withLivingCompany();

/** So few random acts would miss most of these. */
const EVENTFUL: Life = {
  founded: ['agent', 'token'],
  acts: [
    { act: 'outage', name: 'agent', what: 'content', isRatified: true },
    { act: 'exempt write', name: 'agent', what: 'injected' },
    {
      act: 'release',
      author: 'bob',
      edits: [
        { name: 'agent', what: 'content', value: 2 },
        { name: 'token', what: 'label', value: 2 },
      ],
      helm: { hook: false, test: false },
      applied: { by: 'author' },
      rolledBack: { by: 'author' },
    },
    { act: 'break-glass', name: 'agent', what: 'content', isRatified: true },
    { act: 'leave' },
  ],
};

test('P1 after an outage, a release and its rollback do what the review promised, and nothing else', LONG, async () => {
  const { stored } = await play(company(), EVENTFUL, TIMELESS);
  expect(stored).toEqual([
    ...['exempt', 'Helm storage', 'apply', 'apply'],
    ...['Helm storage', 'roll back', 'roll back', 'break-glass'],
  ]);
});

test('P1 a night that is widened and extended is one ratification', LONG, async () => {
  const edits = [
    ...(['restart', 'content', 'replicas'] as const).map((what) => ({ name: 'web', what, value: 2 }) as const),
    { name: 'front', what: 'content', value: 2 } as const,
  ];
  const life: Life = { founded: ['web', 'front'], acts: [{ act: 'night', edits, uses: 2, isRatified: true }] };
  expect((await play(company(), life, TIMELESS)).stored).toEqual(edits.map(() => 'break-glass'));
});

test.for(await drawLives(SEED, 2, 6))('P1 random life %# finds no surprise', LONG, async (life) => {
  expect((await play(company(), withoutTime(life), TIMELESS)).violations).toEqual([]);
});
