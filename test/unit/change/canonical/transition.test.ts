import { describe, expect, test } from 'vitest';
import { replayRequest, verifyBody } from '../../../../src/change/index.ts';
import type { Commitments } from '../../../../src/types/change.ts';
import { normalDifference } from '../../../../src/change/canonical/transition.ts';
import { APP_VERSION_NEWEST } from '../../../../src/ledger/app-version.ts';
import { policyOf } from '../../governance/policy-fixtures.ts';
import {
  attestReview,
  bytesOf,
  clone,
  context,
  deployment,
  review,
  serviceCreate,
  sha256,
  type Plain,
} from '../reviews.ts';

type Edit = (object: Plain) => void;
type Target = Parameters<typeof review>[1];

const DEPLOYMENT: Target = { group: 'apps', resource: 'deployments', kind: 'Deployment', name: 'web' };
const attested = (sent: Plain, appVersion = APP_VERSION_NEWEST) =>
  attestReview(bytesOf(sent), { ...context, appVersion });

function edited(object: Plain, ...edits: readonly Edit[]): Plain {
  const copy = clone(object);
  for (const edit of edits) edit(copy);
  return copy;
}

function update(old: Plain, edit: Edit, target = DEPLOYMENT, appVersion = APP_VERSION_NEWEST): Commitments {
  return attested(review('UPDATE', target, { oldObject: old, object: edited(old, edit) }), appVersion).attestation
    .commitment;
}

const pod = (object: Plain): Plain => object['spec'].template.spec;
const newImage: Edit = (object) => (pod(object)['containers'][0].image = 'nginx:next');
const bare = edited(deployment, (object) => {
  delete object['metadata'].labels;
  delete object['metadata'].annotations;
});

describe('the difference between normal forms', () => {
  const changes: readonly (readonly [string, Edit])[] = [
    ['an image', newImage],
    ['the first label', (object) => (object['metadata'].labels = { ...object['metadata'].labels, team: 'shop' })],
    ['a finalizer', (object) => (object['metadata'].finalizers = [...(object['metadata'].finalizers ?? []), 'a/b'])],
    ['a volume', (object) => (pod(object)['volumes'] = [{ name: 'own' }, ...pod(object)['volumes']])],
  ];
  const base = edited(bare, (object) => (pod(object)['volumes'] = [{ name: 'data' }]));
  const controlled = edited(base, (object) => {
    Object.assign(object['metadata'], { labels: { by: 'operator' }, annotations: { hash: '1' }, finalizers: ['x/y'] });
    pod(object)['volumes'].unshift({ name: 'injected' });
  });

  test.each(changes)('of %s does not depend on what a controller has added', (_what, edit) => {
    const [plain, other] = [update(base, edit), update(controlled, edit)];
    expect([other.delta, other.undo]).toEqual([plain.delta, plain.undo]);
    expect(other.result).not.toBe(plain.result);
  });

  test.each(changes)('of %s has the opposite change as its undo, and its result is the next base', (_what, edit) => {
    const forth = update(base, edit);
    const back = update(edited(base, edit), (object) => Object.assign(object, clone(base)));
    expect([back.delta, back.base, back.result]).toEqual([forth.undo, forth.result, forth.base]);
  });

  test('differs with the old value, the uid, and the place of an init container', () => {
    const otherImage = edited(deployment, (object) => (pod(object)['containers'][0].image = 'nginx:other'));
    const otherUid = edited(deployment, (object) => (object['metadata'].uid = 'another'));
    const deltas = [
      ...[deployment, otherImage, otherUid].map((old) => update(old, newImage)),
      update(deployment, (object) => pod(object)['initContainers'].unshift({ name: 'new' })),
      update(deployment, (object) => pod(object)['initContainers'].push({ name: 'new' })),
    ].map(({ delta }) => delta);
    expect(new Set(deltas).size).toBe(deltas.length);
  });

  test('tells an empty selector from none', () => {
    const emptied = update(deployment, (object) => (object['spec'].selector = {}));
    expect(update(deployment, (object) => delete object['spec'].selector).delta).not.toBe(emptied.delta);
  });
});

test('the result of an ordinary change is that of version 3, so that approvals survive the upgrade', () => {
  expect(update(deployment, newImage).result).toBe(update(deployment, newImage, DEPLOYMENT, 3).result);
});

describe('P1 the text {server-made}', () => {
  const target: Target = { resource: 'persistentvolumeclaims', kind: 'PersistentVolumeClaim', name: 'data' };
  const claim: Plain = {
    apiVersion: 'v1',
    kind: 'PersistentVolumeClaim',
    metadata: { name: 'data', uid: 'u' },
    spec: {},
  };

  test.each<[string, Edit]>([
    ['a field', (object) => (object['spec'].volumeName = '{server-made}')],
    [
      'an annotation',
      (object) => (object['metadata'].annotations = { 'volume.kubernetes.io/selected-node': '{server-made} x' }),
    ],
  ])('in %s is a choice of its user', (_where, edit) => {
    expect(update(claim, edit, target).result).toBeUndefined();
    expect(update(claim, edit, target, 6).result).toBeDefined();
  });

  test('is sent again by apply', () => {
    const object = edited(claim, (one) => (one['spec'].volumeName = '{server-made}'));
    const { attestation, body } = attested(review('CREATE', target, { object }));
    expect(replayRequest(verifyBody(body, attestation, sha256), undefined)?.['spec']).toEqual(object['spec']);
  });

  test('is still a placeholder for the allocations of a Service', () => {
    const results = [serviceCreate('10.0.0.7', 30_001), serviceCreate('10.0.0.8', 30_002)].map(
      (sent) => attested(sent).attestation.commitment.result,
    );
    expect(results).toEqual([expect.stringMatching(/^[0-9a-f]{64}$/), results[0]]);
  });
});

test.each(['base', 'delta', 'undo', 'result'] as const)('P1 a body with another %s is refused', (part) => {
  const { attestation, body } = attested(
    review('UPDATE', DEPLOYMENT, { oldObject: deployment, object: edited(deployment, newImage) }),
  );
  expect(verifyBody(body, attestation, sha256).changes).toHaveLength(1);
  for (const value of [attestation.bodyHash, undefined]) {
    const commitment = { ...attestation.commitment, [part]: value };
    expect(() => verifyBody(body, { ...attestation, commitment }, sha256)).toThrow('result');
  }
});

describe('what Argo CD adds', () => {
  const FINALIZER = 'argocd.argoproj.io/hook-finalizer';
  const hook = edited(bare, (object) => (object['metadata'].annotations = { 'argocd.argoproj.io/hook': 'PreSync' }));
  const held =
    (name: string): Edit =>
    (object) =>
      (object['metadata'].finalizers = [...(object['metadata'].finalizers ?? []), name]);
  const installed: Edit = (object) => (object['metadata'].annotations['argocd.argoproj.io/installation-id'] = 'east');
  const isSame = (old: Plain, edit: Edit, appVersion = APP_VERSION_NEWEST): boolean =>
    update(old, edit, DEPLOYMENT, appVersion).result === update(old, () => {}, DEPLOYMENT, appVersion).result;

  test('is no part of a result from version 7 on', () => {
    expect([7, 6].map((version) => [held(FINALIZER), installed].map((edit) => isSame(hook, edit, version)))).toEqual([
      [true, true],
      [false, false],
    ]);
  });

  test('a hook that the cluster is deleting is still the approved one', () => {
    const ending = edited(hook, held('foregroundDeletion'), (object) =>
      Object.assign(object['metadata'], { deletionTimestamp: '2026-01-01T00:00:00Z', deletionGracePeriodSeconds: 0 }),
    );
    expect(update(ending, () => {}).result).toBe(update(hook, () => {}).result);
  });

  test('other finalizers count, and so does this one on an object that is no hook', () => {
    expect([isSame(hook, held('orphan')), isSame(bare, held(FINALIZER))]).toEqual([false, false]);
  });
});

test.each(['diff', 'strict', 'result'] as const)('P1 a body is refused if the signed %s digest is another', (mode) => {
  const { attestation, body } = attested(
    review('UPDATE', DEPLOYMENT, { oldObject: deployment, object: edited(deployment, newImage) }),
  );
  const digest = { ...attestation.digest, [mode]: attestation.bodyHash };
  expect(() => verifyBody(body, { ...attestation, digest }, sha256)).toThrow('digest');
});

test('an empty data map means the same as none only in a ConfigMap or a Secret', () => {
  const differences = (kind: string) =>
    normalDifference(
      { group: '', resource: 'things' },
      { apiVersion: 'v1', kind },
      { apiVersion: 'v1', kind, data: {} },
    ).length;
  expect(['ConfigMap', 'Secret', 'Thing'].map(differences)).toEqual([0, 0, 1]);
});

describe('paths that a policy leaves free', () => {
  const policies = [policyOf({ clusters: ['*'], match: [{ paths: ['/spec/**'] }] })];
  const noted = (annotations: Plain) => {
    const object = edited(bare, newImage, (one) => (one['metadata'].annotations = annotations));
    const sent = review('UPDATE', DEPLOYMENT, { oldObject: bare, object });
    return attestReview(bytesOf(sent), { ...context, policies }).attestation.commitment;
  };

  test('are named, and change neither the result nor the difference', () => {
    const [one, other] = [noted({ at: '1' }), noted({ at: '2' })];
    expect(one.ignored).toEqual(['/metadata/annotations/at']);
    expect([other.result, other.delta]).toEqual([one.result, one.delta]);
    expect(other.exact).not.toBe(one.exact);
  });

  test('never include the annotation of a hook', () => {
    expect(noted({ at: '1', 'helm.sh/hook': 'test' }).ignored).toEqual(['/metadata/annotations/at']);
  });

  test('are at most 64, in at most 4 KiB', () => {
    const many = (length: number) =>
      Object.fromEntries(Array.from({ length: 70 }, (_, i) => [String(i).padStart(length, 'a'), '']));
    // With its prefix and quotes, a key of 104 characters takes 128 bytes.
    expect([3, 104].map((length) => noted(many(length)).ignored?.length)).toEqual([64, 32]);
  });
});
