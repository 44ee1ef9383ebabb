import { expect, test } from 'vitest';
import { APP_VERSION_NEWEST } from '../../../src/ledger/app-version.ts';
import { SINCE_VERSION } from '../../../src/types/rules.ts';
import type { Life } from '../../life/acts.ts';
import { live } from '../../life/life.ts';
import { content, release } from './short-acts.ts';
import { StateMachineWorld } from './state-machine-world.ts';

const helm = { hook: false, test: false };

/** Each life, with the fault that it shows. */
const FAULTS_OF_RULES_10: Readonly<Record<string, readonly [string, Life]>> = {
  'an object that was deleted while ungoverned stays away': [
    'no right: nobody approved it',
    { founded: ['settings'], acts: [{ act: 'ungovern', edits: [{ name: 'settings', what: 'delete', value: 1 }] }] },
  ],
  'an approval ends when its policy only warns': [
    'roll back: the namespace was governed again since',
    { founded: ['settings'], acts: [release([content('settings')]), { act: 'ungovern', how: 'warn', edits: [] }] },
  ],
  'an editor sets no replicas as a retry': [
    'repair drift: the user is no deployer',
    { founded: [], acts: [release([content('web')]), { act: 'access', name: 'web', what: 'replicas', value: 7 }] },
  ],
  'an editor sets no replicas inside a restart': [
    'apply: it sets replicas that the review left alone',
    {
      founded: [],
      acts: [
        release([content('web')]),
        { act: 'wait', for: 'all deadlines' },
        { act: 'autoscale', name: 'web', value: 6 },
        { act: 'ask', user: 'bob', edit: { name: 'web', what: 'restart', value: 1 } },
      ],
    },
  ],
  'a custom resource that has run does not run again': [
    'repair drift: it runs a custom resource again',
    { founded: [], acts: [release([content('backup')]), { act: 'exempt write', name: 'backup', what: 'delete' }] },
  ],
  "a deployer who has left writes none of Helm's Secrets": [
    'Helm storage: the member has left',
    {
      setting: { namesBob: true, naming: 'exclude' },
      founded: [],
      acts: [{ act: 'leave' }, release([content('web')], { helm })],
    },
  ],
  'a company that lost the vote does not roll back': [
    'roll back: the user may not roll back',
    { setting: { isShared: true }, founded: ['web'], acts: [release([content('web')])] },
  ],
  "a company does not delete the volume claim of another's Helm release": [
    'roll back: the user may not roll back',
    { setting: { isShared: true }, founded: [], acts: [release([content('data')], { helm })] },
  ],
  'between companies, a ServiceAccount gains nothing by applying first': [
    'roll back: the user may not roll back',
    {
      setting: { isShared: true },
      founded: ['web'],
      acts: [release([content('web')], { author: 'alice', applied: { by: 'argo' } })],
    },
  ],
  'a controller that nobody has named deletes no Secret that another has filled': [
    'roll back: a controller deletes a Secret that has other content than the reviewed one',
    {
      founded: ['settings'],
      acts: [
        release([content('password'), content('settings')], { applied: { by: 'argo' } }),
        { act: 'exempt write', name: 'password', what: 'content' },
      ],
    },
  ],
  'rollout undo works after a release that also changed a label': [
    'roll back is refused (web)',
    { founded: ['web'], acts: [release([{ name: 'web', what: 'version', value: 2 }])] },
  ],
};

test.each(Object.entries(FAULTS_OF_RULES_10))('P1 from rules 11 on, %s', async (_title, [fault, life]) => {
  const before = await live(new StateMachineWorld(SINCE_VERSION.rights, life.setting), life);
  expect(before.violations.map(({ kind }) => kind)).toContain(fault);
  const { violations, journal } = await live(new StateMachineWorld(APP_VERSION_NEWEST, life.setting), life);
  expect(violations, journal.join('\n')).toEqual([]);
});

test("P1 from rules 12 on, a proposer who is no deployer loses Helm's Secrets at the rollback deadline", async () => {
  const life: Life = {
    founded: ['db'],
    acts: [release([content('db')], { helm }), { act: 'wait', for: 'all deadlines' }],
  };
  const before = await live(new StateMachineWorld(SINCE_VERSION.helmSecretDeadlines - 1), life);
  expect(before.violations.map(({ kind }) => kind)).toContain('Helm storage: its deadline has passed');
  const { violations, journal } = await live(new StateMachineWorld(APP_VERSION_NEWEST), life);
  expect(violations, journal.join('\n')).toEqual([]);
});
