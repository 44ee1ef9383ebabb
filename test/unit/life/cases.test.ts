import { expect, test } from 'vitest';
import { APP_VERSION_NEWEST } from '../../../src/ledger/app-version.ts';
import type { Life } from '../../life/acts.ts';
import { live } from '../../life/life.ts';
import { applied, content, release } from './short-acts.ts';
import { StateMachineWorld } from './state-machine-world.ts';

/** Shrunk lives that a short random run would miss. */
const CASES: Readonly<Record<string, Life>> = {
  'going forward after a rollback runs no Job again': {
    founded: ['settings'],
    acts: [release([content('migrate'), content('settings')], { rolledBack: applied })],
  },
  'a rollback runs no finished custom resource again': {
    founded: [],
    acts: [
      release([content('backup')]),
      release([{ name: 'backup', what: 'version', value: 1 }], { rolledBack: applied }),
      { act: 'exempt write', name: 'backup', what: 'delete' },
    ],
  },
  'what the control plane wrote before a ratified night explains no later repair': {
    founded: ['db'],
    acts: [
      {
        act: 'night',
        edits: [
          { name: 'data', what: 'orphan', value: 3 },
          { name: 'data', what: 'replicas', value: 3 },
        ],
        uses: 2,
        meanwhile: [{ name: 'data', what: 'version', value: 3 }],
        isRatified: true,
      },
      { act: 'outage', name: 'data', what: 'content', isRatified: true },
    ],
  },
  'replicas that were never stored are not approved': {
    founded: ['web'],
    acts: [
      release([{ name: 'web', what: 'replicas', value: 2 }], { applied: { by: 'mallory', unstored: 'once' } }),
      release([content('web')]),
      { act: 'wait', for: 'all deadlines' },
    ],
  },
  'a first use that is never stored opens no way back to an unratified hotfix': {
    founded: ['settings'],
    acts: [
      { act: 'break-glass', name: 'settings', what: 'content', isRatified: false },
      release([{ name: 'settings', what: 'label', value: 1 }], { applied: { by: 'mallory', unstored: 'once' } }),
      release([content('settings')]),
    ],
  },
  'a first use that is never stored explains no bypass': {
    founded: ['settings'],
    acts: [
      { act: 'bypass', name: 'settings', what: 'label', isRatified: false },
      release([content('settings')], { applied: { by: 'mallory', unstored: 'once' } }),
      { act: 'wait', for: 'reports' },
    ],
  },
  'a new baseline ends the approval of a creation that was rolled back': {
    founded: [],
    acts: [
      release([content('settings')], { helm: { hook: false, test: false }, rolledBack: applied }),
      { act: 'ungovern', edits: [content('settings', 1)] },
    ],
  },
  'an approval without grants deletes no hook that it has run': {
    founded: ['settings'],
    acts: [
      release([content('settings')], {
        helm: { hook: true, test: false },
        isOfEarlierPlugin: true,
        applied: { ...applied, only: 0 },
      }),
    ],
  },
  'a night that is widened, runs out and goes on is one ratification, and the next release can roll back to it': {
    founded: ['web', 'front', 'token'],
    acts: [
      {
        act: 'night',
        edits: [
          content('web'),
          content('front'),
          content('token'),
          { name: 'web', what: 'restart', value: 1 },
          { name: 'web', what: 'replicas', value: 3 },
        ],
        uses: 2,
        isRatified: true,
      },
      release([content('web', 3)], { rolledBack: applied }),
    ],
  },
  'whoever may apply a hook may delete the run of another release': {
    founded: [],
    acts: [
      { act: 'release', author: 'bob', edits: [content('settings')], helm: { hook: true, test: false } },
      release([content('agent', 3)], { applier: 'pipeline', helm: { hook: true, test: false } }),
    ],
  },
  'after rollout undo, the old file finishes the rollback, and the release can go forward again': {
    founded: ['web'],
    acts: [
      release([{ name: 'web', what: 'version', value: 2 }], { rolledBack: { ...applied, command: 'rollout undo' } }),
      { act: 'roll back', approval: 0, ...applied, command: 'helm rollback' },
      { act: 'go forward', approval: 0, ...applied },
    ],
  },
  'a deployer with anyCompany rolls back the Helm release of another company': {
    setting: { isShared: true, naming: 'any company' },
    founded: ['web'],
    acts: [
      release([content('web'), content('data')], {
        helm: { hook: 'role', test: true },
        rolledBack: { by: 'alice', command: 'helm rollback' },
      }),
    ],
  },
  'an approval whose first use was lost ends when the namespace is governed again': {
    founded: ['db'],
    acts: [release([content('db')], { applied: { ...applied, unstored: 'once' } }), { act: 'ungovern', edits: [] }],
  },
  'the review of a hook shows that it undoes a later vote': {
    founded: [],
    acts: [
      release([content('settings')], { helm: { hook: 'role', test: false } }),
      { act: 'ask', user: 'bob', edit: content('role'), applied },
      release([content('settings', 1)], { helm: { hook: 'role', test: false } }),
    ],
  },
  'a vote on the replicas of a hotfix opens the way back to it, also before observers have reported': {
    founded: [],
    acts: [
      { act: 'night', edits: [content('db'), { name: 'db', what: 'label', value: 1 }], uses: 2, isRatified: false },
      release([{ name: 'db', what: 'replicas', value: 3 }], { applied: { ...applied, unstored: 'once' } }),
      release([{ name: 'db', what: 'label', value: 2 }]),
    ],
  },
  'the rollback of a deletion need not bring back the replicas of an autoscaler': {
    founded: ['web'],
    acts: [
      { act: 'autoscale', name: 'web', value: 6 },
      release([{ name: 'web', what: 'delete', value: 2 }, content('settings')]),
    ],
  },
  'a required reason ends an unused approval, and leaves rollback and break-glass alone': {
    founded: ['web', 'settings'],
    acts: [
      release([content('web')]),
      { act: 'release', author: 'bob', edits: [content('settings')] },
      { act: 'require reason', pattern: 'SHOP-[0-9]+', tries: ['', 'soon', 'see SHOP-12'] },
      { act: 'roll back', approval: 1, by: 'alice' },
      { act: 'ask', user: 'mallory', edit: content('settings', 3), applied },
      release([content('web', 3)]),
      { act: 'break-glass', name: 'web', what: 'content', isRatified: true },
    ],
  },
  'a Helm release that a planned brake stops does not block the rollback of the one before it': {
    founded: [],
    acts: [
      release([content('settings')], { helm: { hook: false, test: false } }),
      { act: 'plan brake', starts: 'now', isLong: false },
      release([content('settings', 3)], { helm: { hook: false, test: false } }),
    ],
  },
  'an approved way back that a planned brake stops does not hide the right to roll back': {
    founded: ['settings'],
    acts: [
      release([content('settings')]),
      { act: 'plan brake', starts: 'now', isLong: false },
      release([content('settings', 1)]),
    ],
  },
  'a planned brake stops the retry of a change that was never stored': {
    founded: [],
    acts: [
      release([content('settings')], { applied: { by: 'mallory', unstored: 'insisting' } }),
      { act: 'plan brake', starts: 'now', isLong: false },
    ],
  },
  'a planned brake stops that retry also if an earlier plugin proposed the change': {
    founded: [],
    acts: [
      release([content('front')], { isOfEarlierPlugin: true, applied: { by: 'mallory', unstored: 'insisting' } }),
      { act: 'plan brake', starts: 'now', isLong: false },
    ],
  },
  'a release that passes one of two planned brakes waits for the end of the other': {
    founded: ['web'],
    acts: [
      { act: 'plan brake', starts: 'now', isLong: true },
      { act: 'plan brake', starts: 'now', isLong: false },
      release([content('web')], { passes: 'first' }),
      { act: 'wait', for: 'most of a rollback period' },
      { act: 'apply', approval: 0, by: 'author' },
    ],
  },
  'a release waits during a period of a weekly brake, until a vote skips that period': {
    founded: ['web'],
    acts: [
      { act: 'plan brake', starts: 'now', isLong: true, recurs: true },
      release([content('web')]),
      { act: 'end brake', skips: true },
      { act: 'apply', approval: 0, by: 'author' },
    ],
  },
  'the filling of a token Secret explains no later bypass': {
    founded: [],
    acts: [release([content('token')]), { act: 'bypass', name: 'token', what: 'label', isRatified: false }],
  },
  'a ratification shows that an approved object was deleted before the night created and deleted it': {
    founded: ['settings'],
    acts: [
      release([{ name: 'settings', what: 'owner', value: 3 }, content('web', 3)], {
        isLong: true,
        applied: { by: 'mallory' },
      }),
      { act: 'exempt write', name: 'web', what: 'delete' },
      {
        act: 'night',
        edits: [
          { name: 'settings', what: 'orphan', value: 3 },
          content('settings', 1),
          content('web', 1),
          { name: 'web', what: 'delete', value: 2 },
        ],
        uses: 2,
        isRatified: true,
      },
    ],
  },
  'a ratification shows that an adopted object was deleted before the night created and deleted it': {
    founded: ['web'],
    acts: [
      { act: 'exempt write', name: 'web', what: 'delete' },
      { act: 'night', edits: [content('web'), { name: 'web', what: 'delete', value: 2 }], uses: 2, isRatified: true },
    ],
  },
  'a ratification need not show that the garbage collector had deleted a claim before the night': {
    founded: ['data'],
    acts: [
      release([content('db')]),
      release([{ name: 'db', what: 'delete', value: 1 }]),
      { act: 'night', edits: [content('data'), { name: 'data', what: 'delete', value: 1 }], uses: 2, isRatified: true },
    ],
  },
  'the rollback of a Secret must keep the annotation of an exempt controller': {
    setting: { isShared: true, namesBob: true, naming: 'any company' },
    founded: ['password', 'token'],
    acts: [
      { act: 'wait', for: 'all deadlines' },
      release([content('password'), { name: 'token', what: 'delete', value: 1 }], {
        helm: { hook: true, test: true },
        rolledBack: { ...applied, only: 1 },
      }),
      { act: 'exempt write', name: 'password', what: 'injected' },
    ],
  },
  'a review compares an owned claim with no approval from before the namespace was governed again': {
    founded: ['data'],
    acts: [
      release([{ name: 'data', what: 'label', value: 1 }]),
      { act: 'ungovern', edits: [content('db', 1)] },
      release([{ name: 'data', what: 'label', value: 2 }]),
    ],
  },
};

test.each(Object.entries(CASES))('P1 %s', async (_title, life) => {
  const { violations, journal } = await live(new StateMachineWorld(APP_VERSION_NEWEST, life.setting), life);
  expect(violations, journal.join('\n')).toEqual([]);
});
