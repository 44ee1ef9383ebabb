import { expect, test } from 'vitest';
import { attestRequest, verifyBody, type AttestedChange } from '../../../src/change/index.ts';
import { policyMatches } from '../../../src/governance/match.ts';
import { APP_VERSION_NEWEST } from '../../../src/ledger/app-version.ts';
import type { JsonObject } from '../../../src/types/json.ts';
import { governing } from '../governance/governed-namespace.ts';
import { context, review, sha256, type Plain } from './reviews.ts';

const ready = { status: { conditions: [{ type: 'Ready', status: 'True' }] } };
const annotated = { metadata: { annotations: { 'cni.projectcalico.org/podIP': '192.0.2.1/32' } } };
const account = 'system:serviceaccount:ops:driver';

/** `type`: `GROUP/RESOURCE`. */
function write(type: string, patch: Readonly<Record<string, JsonObject>>, sub = 'status'): Plain {
  const [group = '', resource = ''] = type.split('/');
  const metadata = { name: 'web', namespace: 'prod', uid: 'u', resourceVersion: '1' };
  const oldObject = { apiVersion: group === '' ? 'v1' : `${group}/v1`, kind: 'Kind', metadata, spec: {}, status: {} };
  const object = { ...oldObject, ...patch, metadata: { ...metadata, ...patch['metadata'] } };
  return review('UPDATE', { group, resource, kind: 'Kind', sub, name: 'web' }, { object, oldObject })['request'];
}

const attested = (request: Plain, appVersion = APP_VERSION_NEWEST): AttestedChange =>
  attestRequest(request, { ...context, appVersion });

test.each([
  ['the readiness of a Pod', write('/pods', ready)],
  ['the address in the annotations of a Pod', write('/pods', annotated)],
  ['the address of a Service', write('/services', { status: { loadBalancer: { ingress: [{ ip: '192.0.2.1' }] } } })],
  ['the phase of a custom resource', write('db.example/pods', { status: { phase: 'Failed' } })],
])('%s is a report, which only a policy that says so leaves free', (_what, request) => {
  const { attestation, body } = attested(request);
  verifyBody(body, attestation, sha256);
  expect([9, 8].map((rules) => policyMatches(governing('prod', rules).spec, attestation.attributes))).toEqual([
    false,
    true,
  ]);
});

test.each([
  ['labels', write('/pods', { ...ready, metadata: { labels: { role: 'primary' } } })],
  ['finalizers', write('/pods', { metadata: { finalizers: ['example.com/hold'] } })],
  ['owners', write('/services', { metadata: { ownerReferences: [{ kind: 'Pod', name: 'gone', uid: 'g' }] } })],
  ['the spec', write('db.example/dbs', { spec: { instances: 0 } })],
  ['the annotations of a Service', write('/services', annotated)],
  ['the phase of a Pod', write('/pods', { status: { phase: 'Failed' } })],
  ['the revision of a StatefulSet', write('apps/statefulsets', { status: { currentRevision: 'old' } })],
  ['the conditions of a Job', write('batch/jobs', ready)],
  ['the count of a Job', write('batch/jobs', { status: { succeeded: 1 } })],
  ['the last run of a CronJob', write('batch/cronjobs', { status: { lastScheduleTime: '2026-01-01T00:00:00Z' } })],
  ['the allowed disruptions', write('policy/poddisruptionbudgets', { status: { disruptionsAllowed: 9 } })],
  ['the limits of a quota', write('/resourcequotas', { status: { hard: { pods: '0' } } })],
  ['a Pod without the subresource', write('/pods', annotated, '')],
])('P1 a write to %s stays governed, and its body refutes that it is a report', (_what, request) => {
  const { attestation, body } = attested(request);
  expect(policyMatches(governing('prod').spec, attestation.attributes)).toBe(true);
  const attributes = { ...attestation.attributes, trait: 'status-report' } as const;
  expect(() => verifyBody(body, { ...attestation, attributes }, sha256)).toThrow('traits');
});

test.each([
  ['apiregistration.k8s.io', 'apiservices', 'v1beta1.metrics.k8s.io'],
  ['apiextensions.k8s.io', 'customresourcedefinitions', 'ippools.net.example'],
])('the status of %s %s that store nothing in a namespace stays free', (group, resource, name) => {
  const oldObject = { metadata: { name, uid: 'u' }, spec: { scope: 'Cluster' } };
  const target = { group, resource, name, kind: 'Kind', sub: 'status', namespace: '' };
  const { request } = review('UPDATE', target, { oldObject, object: { ...oldObject, ...ready } });
  expect(
    [8, 9].map((rules) =>
      policyMatches(governing('prod', rules).spec, attested(request, rules).attestation.attributes),
    ),
  ).toEqual([false, false]);
});

test.each<[JsonObject, string | undefined]>([
  [{ username: account, uid: 'a' }, 'token'],
  [{ username: account }, undefined],
  [{ username: account, uid: '' }, undefined],
  [{ username: 'ann', uid: 'a' }, undefined],
])('P1 the credential of %j is %s', (userInfo, credential) => {
  expect(attested({ ...write('/pods', ready), userInfo }).attestation.attributes.credential).toBe(credential);
});

test('P9 rules 8 attest neither the trait nor the credential', () => {
  const { attributes } = attested(
    { ...write('/pods', ready), userInfo: { username: account, uid: 'a' } },
    8,
  ).attestation;
  expect(attributes).not.toHaveProperty('trait');
  expect(attributes).not.toHaveProperty('credential');
});
