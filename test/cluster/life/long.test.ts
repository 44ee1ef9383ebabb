import { describe, expect, test } from 'vitest';
import type { Act, Edit, Release } from '../../life/acts.ts';
import { REVIEW_CASES, type Case } from '../../life/review-cases.ts';
import { SEED } from '../../seed.ts';
import { withLivingCompany } from './company.ts';
import { Application } from './kinds.ts';
import { drawLives, play, TIMELESS, withoutTime } from './play.ts';

const LONG = { timeout: 1_200_000 };
const company = withLivingCompany();

describe.each(['argo', 'helm'] as const)('P1 every kind in a namespace, deployed by %s', (tool) => {
  test('what the review promises works, also after a hotfix, an access and an exempt write', LONG, async () => {
    const application = await Application.install(company(), tool, SEED);
    // After `kubectl rollout undo`, server-side apply would keep the fields that kubectl has come to own.
    expect(await application.releaseAndRollBack({ undoesFirst: tool === 'helm' })).toEqual([]);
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
  expect(String(headers['warning'])).toContain('needs no votes, because it restores the baseline');
});

const edit = (name: Edit['name'], what: Edit['what'], value = 2): Edit => ({ name, what, value });
const release = (edits: readonly Edit[], more: Partial<Release> = {}): Act => ({
  ...{ act: 'release', author: 'bob', edits, applied: { by: 'author' } },
  ...more,
});

/** Random lives seldom get this far. */
const CASES: Readonly<Record<string, Case>> = {
  'kubectl rollout undo takes back a new version, and helm rollback the rest of it': {
    founded: ['web', 'db', 'agent'],
    acts: [
      release(
        (['web', 'db', 'agent'] as const).map((name) => edit(name, 'version')),
        { applier: 'argo', rolledBack: { by: 'author', command: 'rollout undo' } },
      ),
      { act: 'roll back', approval: 0, by: 'author', command: 'helm rollback' },
    ],
    stored: [...Array<string>(3).fill('apply'), ...Array<string>(6).fill('roll back')],
  },
  'what was deleted while nothing was enforced stays deleted': {
    founded: ['settings', 'front'],
    acts: [
      release([edit('settings', 'content'), edit('front', 'content')]),
      { act: 'ungovern', edits: [edit('settings', 'delete')] },
      { act: 'ungovern', edits: [edit('front', 'delete')], how: 'warn' },
      { act: 'heal', name: 'settings', by: 'alice' },
      { act: 'heal', name: 'front', by: 'alice' },
    ],
    stored: ['apply', 'apply'],
  },
  'a custom resource that has run does not run again': {
    founded: [],
    acts: [
      release([edit('backup', 'content')]),
      { act: 'exempt write', name: 'backup', what: 'delete' },
      { act: 'apply', approval: 0, by: 'mallory' },
      { act: 'heal', name: 'backup', by: 'alice' },
    ],
    stored: ['apply', 'exempt'],
  },
  ...REVIEW_CASES,
};

test.for(Object.entries(CASES))('P1 %s', LONG, async ([, { stored, ...life }]) => {
  expect((await play(company(), life, TIMELESS)).stored).toEqual(stored);
});

/** `shared.test.ts` has the playground for several companies. */
const LIVES = (await drawLives(1_000 + SEED, 60, 12, { isWide: true })).filter(
  ({ setting }) => setting?.isShared !== true,
);

test.for(LIVES.slice(0, 16))('P1 random life %# finds no surprise', LONG, async (life) => {
  expect((await play(company(), withoutTime(life), TIMELESS)).violations).toEqual([]);
});
