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

test('P1 a dry run admits a repair of drift that follows an exempt write at once', LONG, async () => {
  const namespace = await company().newNamespace();
  const all = `/api/v1/namespaces/${namespace}/configmaps`;
  const settings = (mode: string) => ({ metadata: { name: 'settings' }, data: { mode } });
  await company().request('alice', all, { method: 'POST', body: settings('accepted') });
  await company().govern(namespace);
  // Receipts admit this write, and its block comes half a second later.
  await company().request('operator', `${all}/settings`, { method: 'PUT', body: settings('drifted') });
  const repair = { method: 'PUT', body: settings('accepted') };
  const { headers } = await company().request('alice', `${all}/settings?dryRun=All`, repair);
  await company().ungovern(namespace);
  expect(String(headers['warning'])).toContain('leads to the adopted baseline');
});

test.for(drawLives(1_000 + SEED, 16, 12))('P1 random life %# finds no surprise', LONG, async (life) => {
  expect((await play(company(), withoutTime(life), TIMELESS)).violations).toEqual([]);
});
