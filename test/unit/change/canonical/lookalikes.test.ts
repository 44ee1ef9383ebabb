import { describe, expect, test } from 'vitest';
import { normalDifference, verifyBody, type VerifiedBody } from '../../../../src/change/index.ts';
import { APP_VERSION_NEWEST } from '../../../../src/ledger/app-version.ts';
import {
  attestReview,
  bytesOf,
  clone,
  context,
  deployment,
  deploymentUpdate,
  jobCreate,
  podCreate,
  review,
  serviceCreate,
  sha256,
  type Loose,
  type Plain,
} from '../reviews.ts';

// What the API server does for one kind must not be left out of an approval for another kind that has fields of the same names.

const attested = (sent: Plain, appVersion = APP_VERSION_NEWEST) =>
  attestReview(bytesOf(sent), { ...context, appVersion });
const commitmentOf = (sent: Plain, appVersion = APP_VERSION_NEWEST) =>
  attested(sent, appVersion).attestation.commitment;

function bodyOf(sent: Plain): VerifiedBody {
  const { body, attestation } = attested(sent);
  return verifyBody(body, attestation, sha256);
}

const shown = (sent: Plain): Loose => bodyOf(sent).whole.new;

function edited(sent: Plain, edit: (object: Plain) => unknown): Plain {
  const copy = clone(sent);
  edit(copy['request'].object);
  return copy;
}

function sentTo(sent: Plain, resource: Plain): Plain {
  const copy = clone(sent);
  const { group, version } = Object.assign(copy['request'].resource, resource) as Plain;
  for (const object of [copy['request'].object, copy['request'].oldObject])
    if (object !== null) object.apiVersion = group === '' ? version : `${group}/${version}`;
  return copy;
}

/** The UPDATE of what this request creates. */
function updateOf(created: Plain, edit: (object: Plain) => unknown): Plain {
  const update = edited(created, edit);
  Object.assign(update['request'], { operation: 'UPDATE', oldObject: created['request'].object });
  return update;
}

const service = serviceCreate('10.0.0.7', 30_080);

describe('a value stays bound', () => {
  test('that looks like an address of a Service, in another kind', () => {
    const other = sentTo(service, { resource: 'endpoints' });
    expect(shown(other).spec.clusterIP).toBe('10.0.0.7');
    expect(shown(updateOf(other, (object) => (object['spec'].clusterIP = '10.0.0.8'))).spec.clusterIP).toBe('10.0.0.8');
  });

  test('that the sender of a Service chose only in clusterIPs', () => {
    const chosen = edited(
      service,
      (object) => (object['metadata'].managedFields[0].fieldsV1['f:spec']['f:clusterIPs'] = {}),
    );
    expect(shown(chosen).spec).toMatchObject({ clusterIP: '10.0.0.7', clusterIPs: ['10.0.0.7'] });
  });

  test('that is 0 in place of a node port', () => {
    expect(shown(serviceCreate('10.0.0.7', 0)).spec.ports[0].nodePort).toBe(0);
  });

  test('that looks like the token volume, in an UPDATE or in another kind', () => {
    const volume = (sent: Plain): string => shown(sent).spec.volumes[0].name as string;
    expect(volume(updateOf(podCreate('x7k2p'), () => undefined))).toBe('kube-api-access-x7k2p');
    const [one, other] = ['x7k2p', 'b4n9q'].map(
      (end) => commitmentOf(sentTo(podCreate(end), { resource: 'podtemplates' })).result,
    );
    expect(one).not.toBe(other);
  });

  test('that names another mount beside the token volume', () => {
    const sent = podCreate('x7k2p', (pod) =>
      pod['spec'].containers[0].volumeMounts.push({ name: 'data', mountPath: '/data' }),
    );
    expect(shown(sent).spec.containers[0].volumeMounts).toMatchObject([
      { name: 'kube-api-access-*****' },
      { name: 'data' },
    ]);
  });

  test('that looks like the uid or the generated name of a Job, in another kind', () => {
    const cronJob = (uid: string): Plain => sentTo(jobCreate(uid), { resource: 'cronjobs' });
    expect(commitmentOf(cronJob('one')).result).not.toBe(commitmentOf(cronJob('other')).result);
    const [one, other] = ['one', 'other'].map((uid) => commitmentOf(updateOf(cronJob(uid), () => undefined)).result);
    expect(one).not.toBe(other);
    const generated = edited(cronJob('one'), (object) => {
      Object.assign(object['metadata'], {
        name: 'sum-x7k2p',
        generateName: 'sum-',
        labels: { 'job-name': 'sum-x7k2p' },
      });
    });
    generated['request'].name = 'sum-x7k2p';
    expect(shown(generated).metadata.labels).toEqual({ 'job-name': 'sum-x7k2p' });
  });

  test.each([{ version: 'v2' }, { resource: 'controllerrevisions' }])(
    'that is the status of %j, which may have no status subresource',
    (resource) => {
      const sent = deploymentUpdate((object) => (object['status'].replicas = 0));
      expect([attested(sent).empty, attested(sentTo(sent, resource)).empty]).toEqual([true, false]);
    },
  );
});

test('a pod without volumes is approved as it is', () => {
  expect(shown(podCreate('x7k2p', (pod) => delete pod['spec'].volumes)).spec).not.toHaveProperty('volumes');
});

test('a request for a certificate keeps a field extra that is no map', () => {
  const object = { apiVersion: 'certificates.k8s.io/v1', spec: { extra: null } };
  const target = {
    group: 'certificates.k8s.io',
    resource: 'certificatesigningrequests',
    kind: 'CertificateSigningRequest',
    name: 'one',
  };
  expect(shown(review('CREATE', target, { object })).spec).toEqual({ extra: null });
});

describe('a result', () => {
  const hooked = (sent: Plain): Plain =>
    edited(sent, (object) => (object['metadata'].annotations = { 'helm.sh/hook': 'pre-install' }));

  test('may be deleted without votes only for a hook of a kind that takes nothing along', () => {
    const sent = [hooked(jobCreate('one')), jobCreate('one'), hooked(service)];
    expect(sent.map((one) => commitmentOf(one).passing)).toEqual([true, undefined, undefined]);
  });

  test('has the marks of a deletion, unless it is a hook', () => {
    const isBound = (sent: Plain): boolean =>
      commitmentOf(sent).result !==
      commitmentOf(edited(sent, (object) => (object['metadata'].deletionTimestamp = 'noon'))).result;
    expect([isBound(jobCreate('one')), isBound(hooked(jobCreate('one')))]).toEqual([true, false]);
  });

  test('has a status that the request changes', () => {
    const custom = sentTo(jobCreate('one'), { group: 'shop.example' });
    const [one, other] = ['Paid', 'Lost'].map((phase) =>
      commitmentOf(updateOf(custom, (object) => (object['status'] = { phase }))),
    );
    expect(one?.result).not.toBe(other?.result);
    expect([one?.next, commitmentOf(updateOf(custom, () => undefined)).next]).toEqual([one?.base, undefined]);
  });

  test('exists for a headless Service, and says that it is headless', () => {
    const { result } = commitmentOf(serviceCreate('None', 30_080, { clusterIP: true }));
    expect(result).toBeDefined();
    const listed = (clusterIPs: readonly string[] | undefined) =>
      commitmentOf(edited(serviceCreate('None', 30_080), (object) => (object['spec'].clusterIPs = clusterIPs))).result;
    expect(listed(['None'])).not.toBe(listed(undefined));
  });

  test.each([
    ['services', 'service.kubernetes.io/load-balancer-cleanup', false],
    ['services', 'example.com/hold', true],
    ['endpoints', 'service.kubernetes.io/load-balancer-cleanup', true],
  ])('exists if %s lose the finalizer %s: %s', (resource, finalizer, exists) => {
    const held = edited(sentTo(service, { resource }), (object) => (object['metadata'].finalizers = [finalizer]));
    expect('result' in commitmentOf(updateOf(held, (object) => delete object['metadata'].finalizers))).toBe(exists);
  });

  test('P9 is a restart up to version 6 if the annotation is set, whatever else changes', () => {
    const sent = deploymentUpdate(({ spec: { template } }) => {
      template.metadata.annotations = { 'kubectl.kubernetes.io/restartedAt': 'noon' };
      template.spec.containers[0].image = 'nginx:next';
    });
    expect([6, 7].map((version) => commitmentOf(sent, version).restart)).toEqual([true, undefined]);
  });

  test('is no restart if the annotation stays as it is', () => {
    expect(commitmentOf(deploymentUpdate((object) => (object['spec'].paused = true)))).not.toHaveProperty('restart');
  });

  test.each(
    [
      [[1], [2]],
      ['a', 'b'],
    ].map((pair) => [pair] as const),
  )('tells finalizers apart that are no list of texts: %j', (pair) => {
    const [one, other] = pair.map(
      (finalizers) => commitmentOf(deploymentUpdate((object) => (object['metadata'].finalizers = finalizers))).delta,
    );
    const asText = commitmentOf(deploymentUpdate((object) => (object['metadata'].finalizers = ['1']))).delta;
    expect(new Set([one, other, asText]).size).toBe(3);
  });
});

test('the difference that people are shown has finalizers as the list that they wrote', () => {
  const without = clone(deployment);
  without['metadata'].finalizers = ['a/b'];
  expect(normalDifference({ group: 'apps', resource: 'deployments' }, without, deployment)).toEqual([
    { path: ['metadata', 'finalizers'], old: ['a/b'], new: ['example.com/hold'] },
  ]);
});
