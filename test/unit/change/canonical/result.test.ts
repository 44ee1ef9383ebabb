import { describe, expect, test } from 'vitest';
import { changeDigests } from '../../../../src/codec/change-digest.ts';
import { verifyBody } from '../../../../src/change/index.ts';
import type { Commitments } from '../../../../src/types/change.ts';
import {
  attestReview,
  bytesOf,
  clone,
  context,
  deploymentCreate,
  deploymentDelete,
  deploymentUpdate,
  exec,
  jobCreate,
  podCreate,
  review,
  scaleUpdate,
  serviceCreate,
  sha256,
  type Plain,
} from '../reviews.ts';

const attested = (sent: Plain) => attestReview(bytesOf(sent), context);
const resultOf = (sent: Plain): Commitments['result'] => attested(sent).attestation.commitment.result;

/** The stored object, sent again with a change. */
function updateOf(created: Plain, change: (object: Plain) => void = () => undefined): Plain {
  const { resource, kind, name, object } = created['request'];
  const stored = clone(object);
  Object.assign(stored.metadata, { resourceVersion: '12', generation: 2 });
  const changed = clone(stored);
  change(changed);
  return review('UPDATE', { ...resource, kind: kind.kind, name }, { object: changed, oldObject: stored });
}

const notes: readonly (readonly [what: string, change: (object: Plain) => void])[] = [
  ['its tool', (object) => (object['metadata'].annotations['meta.helm.sh/release-name'] = 'shop')],
  ['a tool that labels', (object) => (object['metadata'].labels['app.kubernetes.io/managed-by'] = 'Helm')],
  ['who wrote last', (object) => (object['metadata'].managedFields = [])],
  ['how often it was written', (object) => (object['metadata'].generation += 7)],
];
const fields: readonly (readonly [what: string, change: (object: Plain) => void])[] = [
  ['an image', (object) => (object['spec'].template.spec.containers[0].image = 'nginx:1.26')],
  ['an order', (object) => object['spec'].template.spec.initContainers.reverse()],
  ['a label', (object) => (object['metadata'].labels['tier'] = 'front')],
  ['a finalizer', (object) => (object['metadata'].finalizers = [])],
  [
    'an owner',
    (object) => (object['metadata'].ownerReferences = [{ uid: 'x', name: 'y', kind: 'Z', apiVersion: 'v1' }]),
  ],
  ['an API version', (object) => (object['apiVersion'] = 'apps/v1beta1')],
  ['an annotation', (object) => (object['metadata'].annotations['example.com/on-call'] = 'nobody')],
];

describe('the result of a change', () => {
  const updated = resultOf(deploymentUpdate());

  test('is the same for CREATE and UPDATE, whatever labels and annotations tools and controllers add', () => {
    const created = deploymentCreate();
    delete created['request'].object.metadata.annotations['deployment.kubernetes.io/revision'];
    expect(resultOf(created)).toBe(updated);
    for (const [what, change] of notes) expect(resultOf(deploymentUpdate(change)), what).toBe(updated);
  });

  test.each(fields)('is something else with %s', (_what, change) => {
    const result = resultOf(deploymentUpdate(change));
    expect(result).toMatch(/^[0-9a-f]{64}$/);
    expect(result).not.toBe(updated);
  });

  test('has its replicas beside it', () => {
    const more = attested(deploymentUpdate((object) => (object['spec'].replicas = 9))).attestation.commitment;
    expect(more).toMatchObject({ result: updated, replicas: { asked: 9, was: 3 } });
  });

  test('leaves out what the cluster assigned, and only that', () => {
    const service = serviceCreate('10.0.0.7', 30_001);
    expect(resultOf(updateOf(service))).toBe(resultOf(service));
    expect(resultOf(updateOf(service))).toBe(resultOf(serviceCreate('10.0.0.8', 30_002)));
    // A port that a user chooses needs an approval of its own.
    const chosen = serviceCreate('10.0.0.7', 30_009, { nodePort: true });
    const choose = (object: Plain): void => {
      object['spec'].ports = chosen['request'].object.spec.ports;
      object['metadata'].managedFields = chosen['request'].object.metadata.managedFields;
    };
    expect(resultOf(updateOf(service, choose))).toBeUndefined();
    expect(resultOf(chosen)).toBeUndefined();
  });

  test('leaves out the uid that a Job selects its pods by', () => {
    const job = jobCreate('uid-1');
    expect(resultOf(job)).toBe(resultOf(jobCreate('uid-2')));
    expect(resultOf(updateOf(job))).toBe(resultOf(job));
  });

  test('is not there for what is used, scaled, named by the server, not understood, or older than version 3 of the rules', () => {
    const named = podCreate('xbcdx', (pod) =>
      Object.assign(pod['metadata'], { generateName: 'one-', name: 'one-xbcdf' }),
    );
    const newer = deploymentUpdate();
    newer['request'].later = 'a field of a newer API server';
    for (const sent of [exec(['sh']), scaleUpdate(5), named, newer]) expect(resultOf(sent)).toBeUndefined();
    expect(
      attestReview(bytesOf(deploymentUpdate()), { ...context, appVersion: 2 }).attestation.digest,
    ).not.toHaveProperty('result');
  });

  test('of a deletion is bound to the deleted object', () => {
    const removal = deploymentDelete();
    const other = clone(removal);
    other['request'].oldObject.metadata.uid = 'another';
    const [one, two] = [removal, other].map((sent) => attested(sent).attestation.digest.result);
    expect(one).toMatch(/^[0-9a-f]{64}$/);
    expect(two).not.toBe(one);
  });
});

describe('a body', () => {
  const { attestation, body } = attested(deploymentUpdate((object) => (object['spec'].replicas = 9)));

  test('shows the object that was committed to', () => {
    expect(verifyBody(body, attestation, sha256).whole.new).toMatchObject({ spec: { replicas: 9 } });
  });

  test.each([
    ['another result', { result: '0'.repeat(64) }],
    ['other replicas', { replicas: { asked: 3, was: 3 } }],
    ['replicas that were there before, although they were not', { replicas: { asked: 9, was: 9 } }],
  ])('is refused with %s', (_what, commitment) => {
    const committed = { ...attestation.commitment, ...commitment } as Commitments;
    const digest = changeDigests(sha256, attestation.attributes, committed);
    const lie = { ...attestation, commitment: committed, digest };
    expect(() => verifyBody(body, lie, sha256)).toThrow(expect.objectContaining({ code: 'CHANGE_BODY_MISMATCH' }));
  });
});
