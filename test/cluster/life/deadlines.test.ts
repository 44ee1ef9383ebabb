import { expect, test } from 'vitest';
import type { Life } from '../../life/acts.ts';
import { SEED } from '../../seed.ts';
import { withLivingCompany } from './company.ts';
import { drawLives, play, SHORT } from './play.ts';

const company = withLivingCompany();

/** Each wait takes one to four minutes, so a life has one, and that comes after an approval. */
function isWorthItsTime({ acts }: Life): boolean {
  const waits = acts.filter(({ act }) => act === 'wait');
  const isApproved = acts.slice(0, acts.indexOf(waits[0]!)).some((act) => act.act === 'release' && act.applied);
  return waits.length === 1 && isApproved && !JSON.stringify(acts).includes('insisting');
}

test.for((await drawLives(2_000 + SEED, 200, 8)).filter(isWorthItsTime).slice(0, 6))(
  'P1 random life %#, in which deadlines pass, finds no surprise',
  { timeout: 1_200_000 },
  async (life) => {
    expect((await play(company(), life, SHORT)).violations).toEqual([]);
  },
);
