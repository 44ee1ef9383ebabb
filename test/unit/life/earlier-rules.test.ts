import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import { APP_VERSION_NEWEST } from '../../../src/ledger/app-version.ts';
import { SINCE_VERSION } from '../../../src/types/rules.ts';
import { lives, type Life } from '../../life/acts.ts';
import { live } from '../../life/life.ts';
import { content, release } from './short-acts.ts';
import { StateMachineWorld } from './state-machine-world.ts';

/** After a change of the acts, look for another such seed. */
const SEED = 5;

test('random lives find the known faults of rules 9', async () => {
  const found = new Set<string>();
  const drawing = { seed: SEED, numRuns: 10, plugins: [fc.unbiased()] };
  for (const life of await fc.sample<Life>(lives(14, { hasNights: false }), drawing)) {
    const { violations } = await live(new StateMachineWorld(SINCE_VERSION.grants), life);
    for (const { claim, kind } of violations) found.add(`${claim}: ${kind}`);
  }
  expect([...found]).toEqual(
    expect.arrayContaining([
      'promised: roll back is refused (web)',
      'nothing else: apply: the time of the restart is other text',
      'nothing else: repair drift: it undoes a write that no record explains',
      'nothing else: repair drift: the user is no deployer',

      'nothing else: roll back: the user may not roll back',

      'one truth: the state of a ratification is not accepted (db)',
    ]),
  );
});

const helm = { hook: false, test: false };

/** Those that the lives above miss. */
const FAULTS_OF_RULES_9: Readonly<Record<string, Life>> = {
  'the review has no rollback to an approval (agent)': {
    founded: [],
    acts: [release([content('agent')]), release([content('agent', 3)])],
  },
  'retry: another state is accepted': {
    founded: ['db'],
    acts: [release([{ name: 'db', what: 'label', value: 2 }]), release([content('db')], { isOfEarlierPlugin: true })],
  },
  'retry: it lists no grants': {
    founded: ['db'],
    acts: [
      release([content('db')], { isOfEarlierPlugin: true }),
      { act: 'bypass', name: 'db', what: 'content', isRatified: true },
    ],
  },
  'Helm storage: it outlasts the deadlines, and who-can does not list the user': {
    founded: ['db'],
    acts: [release([content('db')], { helm, applier: 'pipeline' }), { act: 'wait', for: 'all deadlines' }],
  },
};

test.each(Object.entries(FAULTS_OF_RULES_9))('a short life finds this fault of rules 9: %s', async (fault, life) => {
  const { violations } = await live(new StateMachineWorld(SINCE_VERSION.grants), life);
  expect(violations.map(({ kind }) => kind)).toContain(fault);
});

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
