import { beforeEach, expect, test } from 'vitest';
import type { NodeDatabase } from '../../../../src/db/index.ts';
import { DormantChanges } from '../../../../src/observer/mutators/dormant.ts';
import { MutatorHistory } from '../../../../src/observer/mutators/history.ts';
import type { JsonObject } from '../../../../src/types/json.ts';
import { context } from '../../change/reviews.ts';
import { BY_LABEL, byNamespace, injector, INJECTORS, rulesFor } from '../../change/workloads/injectors.ts';
import { opened, temporaryFolder } from '../../db/fixture.ts';
import { governing } from '../../governance/governed-namespace.ts';

let local: NodeDatabase['local'];
let history: MutatorHistory;
let labelled: string;

beforeEach(async () => {
  ({ local } = await opened(temporaryFolder()));
  history = new MutatorHistory(local);
  labelled = 'dev';
});

const namespaceOf = (name: string): JsonObject => ({
  metadata: {
    name,
    resourceVersion: name === labelled ? '50' : '5',
    labels: { 'kubernetes.io/metadata.name': name, inject: name === labelled ? 'yes' : 'no' },
  },
});

/** A new one for each use, as after a restart. */
const dormant = (): DormantChanges =>
  new DormantChanges({
    local,
    editions: () => history.editions,
    readNamespace: async (name) => namespaceOf(name),
    listNamespaces: async () => ['dev', 'shop'].map(namespaceOf),
  });

function tolerates(
  before: JsonObject | null,
  after: JsonObject,
  { resource = INJECTORS.resource, governed = ['shop'] } = {},
): Promise<boolean> {
  history.saw(resource, after, governed, 0);
  return dormant().tolerate(resource, [before, after], {
    ...context,
    policies: governed.map((name) => governing(name)),
  });
}

const woken = async (): Promise<object> => Object.fromEntries(await dormant().woken());
const [first, second] = [injector(BY_LABEL), injector({ ...BY_LABEL, failurePolicy: 'Ignore' }, 30)];

test('P4 a webhook is dormant until a governed namespace has its label, and is then reported until a vote changes it', async () => {
  expect(await tolerates(null, first)).toBe(true);
  expect(await woken()).toEqual({});
  labelled = 'shop';
  expect(await woken()).toEqual({ injector: 50n });
  expect(await tolerates(first, second)).toBe(false);
  await dormant().voted(first);
  expect(await woken()).toEqual({ injector: 50n });
  await dormant().voted(second);
  expect(await woken()).toEqual({});
});

test.each([
  ['undoes it wakes nothing', first, {}],
  ['keeps its behaviour does not hide it', second, { injector: 50n }],
])('P4 after a dormant change, one that %s', async (_what, last, expected) => {
  await tolerates(first, second);
  await tolerates(second, last);
  labelled = 'shop';
  expect(await woken()).toEqual(expected);
});

test('restoring the accepted content repairs a woken change', async () => {
  await tolerates(first, second);
  labelled = 'shop';
  expect(dormant().lastAccepted('injector')).toEqual(first);
  dormant().follow(first);
  expect(await woken()).toEqual({});
});

test('a namespace that is governed later adopts the webhook', async () => {
  await tolerates(null, first);
  expect(await tolerates(first, first, { governed: ['shop', 'dev'] })).toBe(true);
  expect(await woken()).toEqual({});
});

test.each([
  ['shop', { policy: 40n }],
  ['dev', {}],
])('P4 a policy without a binding is dormant; one for %s wakes %o', async (namespace, expected) => {
  const object = (name: string, resourceVersion: string, spec: JsonObject): JsonObject => ({
    metadata: { name, uid: name, resourceVersion },
    spec,
  });
  const policy = object('policy', '20', { matchConstraints: { resourceRules: rulesFor('', 'pods') } });
  expect(await tolerates(null, policy, { resource: 'mutatingadmissionpolicies' })).toBe(true);
  const binding = object('binding', '40', { policyName: 'policy', matchResources: byNamespace('In', namespace) });
  history.saw('mutatingadmissionpolicybindings', binding, ['shop'], 0);
  expect(await woken()).toEqual(expected);
});

const UNLABELLED = { namespaceSelector: { matchExpressions: [{ key: 'inject', operator: 'NotIn', values: ['yes'] }] } };

test.each(['shop', 'sh*'])(
  'P4 a new selector is harmless for as long as it selects the same of the namespaces %s',
  async (pattern) => {
    expect(await tolerates(injector(), injector(UNLABELLED, 30), { governed: [pattern] })).toBe(true);
    expect(await woken()).toEqual({});
    labelled = 'shop';
    expect(await woken()).toEqual({ injector: 50n });
  },
);

test.each([
  ['leaves out one of two governed namespaces', {}, UNLABELLED, ['shop', 'dev']],
  ['adds one', UNLABELLED, {}, ['shop', 'dev']],
  ['leaves out one that a pattern governs', {}, UNLABELLED, ['*']],
  ['comes with another change', {}, { ...UNLABELLED, timeoutSeconds: 1 }, ['shop']],
])('P4 a new selector that %s needs votes', async (_what, before, after, governed) => {
  expect(await tolerates(injector(before), injector(after, 30), { governed })).toBe(false);
});
