/** What both test files need: many cases in one playground, and the report of a failure. */
import { beforeAll, expect } from 'vitest';
import { mapConcurrently } from '../../../src/review/chain/concurrency.ts';
import { SEED } from '../../seed.ts';
import type { World } from '../harness/with-playground.ts';
import type { Case } from './cases.ts';
import { Play } from './play.ts';
import { Twins, WAIT_MS } from './twins.ts';

const LINES_MAX = 20;

function report(play: Play, found: readonly string[]): string {
  const { name } = play.case;
  return [
    `${name} of seed ${SEED}: ${found[0]}`,
    ...found.slice(1, LINES_MAX).map((line) => `  ${line}`),
    ...['', 'In the governed namespace:', ...play.governed.transcript],
    ...[
      '',
      'In the twin:',
      ...play.twin.transcript.slice(play.twin.transcript.findIndex((line) => line.startsWith('#'))),
    ],
    ...['', `To play it again: TEST_SEED=${SEED} TWINS_CASE=${name} npm run test:cluster -- twins/long`],
  ].join('\n');
}

/** Plays all histories, and then governs the namespace with one vote. Returns a function that finds the play of a case. */
export function withHistories(world: World, cases: readonly Case[]): (one: Case) => Play {
  const plays = new Map<Case, Play>();
  beforeAll(
    async () => {
      const twins = new Twins(world, 'twins');
      await twins.create();
      for (const one of cases) plays.set(one, new Play(twins, one));
      await mapConcurrently([...plays.values()], 2, (play) => play.history());
      await twins.govern();
    },
    WAIT_MS + cases.length * 10_000,
  );
  return (one) => plays.get(one) as Play;
}

/** Authors can work at the same time, but each on one case, because the gate gathers one user's refusals into one proposal. */
export const byAuthor = (cases: readonly Case[]) => [...Map.groupBy(cases, ({ author }) => author)];

export async function expectLikeTwin(play: Play): Promise<void> {
  const found = await play.changes();
  expect(found.length, report(play, found)).toBe(0);
}
