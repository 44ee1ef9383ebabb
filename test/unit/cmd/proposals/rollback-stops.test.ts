import { expect, test } from 'vitest';
import type { HeldRights } from '../../../../src/review/rights/held.ts';
import { rollbackStops } from '../../../../src/review/rights/rollback-stops.ts';
import { rollbackLines } from '../../../../src/review/rights/rollback-notes.ts';
import { plainText } from '../../../../src/text/sentence.ts';
import { verifyBody } from '../../../../src/change/index.ts';
import { canonicalJson } from '../../../../src/codec/index.ts';
import type { Policy } from '../../../../src/governance/policy.ts';
import type { ProposedChange } from '../../../../src/modules/proposals/types.ts';
import { vectorOf } from '../../../vectors/contents/vectors.ts';
import { sha256, type Plain } from '../../change/reviews.ts';
import { policyOf } from '../../governance/policy-fixtures.ts';

const CRDS = 'apiextensions.k8s.io/customresourcedefinitions';

interface Options {
  readonly isHelm?: boolean;
  readonly isGoverned?: boolean;
  readonly policies?: readonly Policy[];
}

/** What the review of this change says about the limits of its rollback. */
function limits(
  of: string,
  old: Plain | null,
  changed: Plain,
  { isHelm = false, isGoverned = true, policies = [] }: Options = {},
): string {
  const { attestation, body } = vectorOf({ name: '', of, old, new: changed });
  const change = attestation as ProposedChange;
  const names = old === null ? (['remove-data'] as const) : (['restore'] as const);
  const rights = {
    changes: isGoverned ? [{ change, names }] : [],
    followUps: [],
    list: { release: true, ...(isHelm && { helm: {} }) },
    policies,
  };
  const shown = { change, body: verifyBody(canonicalJson(body), attestation, sha256) };
  return [
    ...rollbackStops(rights as unknown as HeldRights, isGoverned ? [] : [change]).map(({ text }) => plainText(text)),
    ...rollbackLines(shown, names, { approved: [], untilMs: 0, voted: -1 }, isHelm),
  ].join('\n');
}

const workload = (image: string, metadata: Plain = {}, pod: Plain = {}): Plain => ({
  metadata,
  spec: { replicas: image === 'v1' ? 1 : 2, template: { spec: { image, ...pod } } },
});
const LABELLED = { labels: { version: '2' } };

test('kubectl rollout undo works after a new image and a new label', () => {
  expect(limits('apps/deployments', workload('v1'), workload('v2', LABELLED))).toBe('');
});

test('kubectl rollout undo is not the way back from a release that keeps the Pod template', () => {
  expect(limits('apps/deployments', workload('v1'), workload('v1', LABELLED), { isHelm: true })).toMatch(
    /^kubectl rollout undo will not roll back .*web: the Pod template does not change. Use helm rollback$/,
  );
});

test.each([
  [{ revisionHistoryLimit: 0 }, 'its revisionHistoryLimit is 0'],
  [{ paused: true }, 'it is paused'],
])('kubectl rollout undo is not the way back for a Deployment with %j', (fields, why) => {
  const [old, changed] = ['v1', 'v2'].map((image) => ({ spec: { ...fields, template: { spec: { image } } } }));
  expect(limits('apps/deployments', old!, changed!)).toContain(`will not roll back web, because ${why}`);
});

test('a rollback stops at a new object whose deletion falls under a policy that does not vote', () => {
  const governing = (name: string, operations: readonly string[]): Policy => ({
    ...policyOf({ clusters: ['*'], match: [{ operations }] }),
    name,
  });
  const [all, deletions] = [governing('all', ['CREATE', 'DELETE']), governing('deletions', ['DELETE'])];
  expect(limits('/configmaps', null, {}, { policies: [all] })).toBe('');
  for (const options of [{ policies: [all, deletions] }, { policies: [deletions], isGoverned: false }])
    expect(limits('/configmaps', null, {}, options)).toMatch(/^no rollback of .*web: .* under policy deletions$/);
});

test('an exclusion for new, empty namespaces does not free their deletion', () => {
  const policy = policyOf({ clusters: ['*'], match: [{ operations: ['CREATE', 'DELETE'] }] });
  const policies = [{ ...policy, spec: { ...policy.spec, exclude: [{ traits: ['empty-namespace' as const] }] } }];
  const { attestation } = vectorOf({ name: '', of: '/namespaces', old: null, new: {} });
  const change = {
    ...attestation,
    attributes: { ...attestation.attributes, trait: 'empty-namespace' },
  } as ProposedChange;
  const rights = { changes: [], followUps: [], list: { release: true }, policies } as unknown as HeldRights;
  expect(rollbackStops(rights, [change])).toMatchObject([{ kind: 'rollback-needs-vote' }]);
});

const claim = (storage: string): Plain => ({ spec: { resources: { requests: { storage } } } });
const versions = (stored: string, ...names: readonly string[]): Plain => ({
  spec: { versions: names.map((name) => ({ name, storage: name === stored })) },
});
const account = (name: string): Plain => workload('v1', {}, { serviceAccount: name, serviceAccountName: name });

test.each([
  ['a grown claim', '/persistentvolumeclaims', claim('1Gi'), claim('2Gi'), 'does not shrink'],
  ['an immutable ConfigMap', '/configmaps', {}, { immutable: true }, 'immutable'],
  ['a new stored version', CRDS, versions('v1', 'v1'), versions('v2', 'v1', 'v2'), 'leave this CRD'],
  [
    'a removed node port',
    '/services',
    { spec: { ports: [{ port: 80, nodePort: 30080 }] } },
    { spec: { ports: [{ port: 80 }] } },
    'sets a nodePort',
  ],
  ['a first service account', 'apps/deployments', workload('v1'), account('a'), 'serviceAccount: ""'],
])('a rollback stops at %s', (_what, of, old, changed, advice) => {
  expect(limits(of, old, changed)).toMatch(new RegExp(`a rollback stops at .*web.*${advice}`));
});

test('a rollback passes another served version, another service account, and the first one of a Helm release', () => {
  expect([
    limits(CRDS, versions('v1', 'v1'), versions('v1', 'v1', 'v2')),
    limits('apps/deployments', account('a'), account('b')),
    limits('apps/deployments', workload('v1'), account('a'), { isHelm: true }),
  ]).toEqual(['', '', '']);
});
