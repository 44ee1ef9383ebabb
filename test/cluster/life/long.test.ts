import { describe, expect, test } from 'vitest';
import { SEED } from '../../seed.ts';
import { withLivingCompany } from './company.ts';
import { Application } from './kinds.ts';
import { drawLives, play, TIMELESS, withoutTime } from './play.ts';

const LONG = { timeout: 1_200_000 };
const company = withLivingCompany();

describe.each(['argo', 'helm'] as const)('P1 every kind in a namespace, deployed by %s', (tool) => {
  test('what the review promises works, also after a hotfix, an access and an exempt write', LONG, async () => {
    const application = await Application.install(company(), tool, SEED);
    expect(await application.releaseAndRollBack()).toEqual([]);
    expect(await application.hotfix()).toEqual([]);
    expect(await application.access()).toEqual([]);
    expect(await application.exemptWrite()).toEqual([]);
    expect(await application.releaseAndRollBack()).toEqual([]);
    expect(await application.driftAndHeal()).toEqual([]);
    expect(await application.findings()).toEqual([]);
  });
});

test.for(drawLives(1_000 + SEED, 16, 12))('P1 random life %# finds no surprise', LONG, async (life) => {
  expect((await play(company(), withoutTime(life), TIMELESS)).violations).toEqual([]);
});
