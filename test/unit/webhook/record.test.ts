import { afterEach, beforeAll, describe, expect, test } from 'vitest';
import type { RecordOutcome } from '../../../src/ports/record-ledger.ts';
import type { WebhookOptions } from '../../../webhook/index.ts';
import { configMapUpdate, deploymentUpdate, review, type Loose, type Plain } from '../change/reviews.ts';
import { ADMITTED, makeCertificates, send, start, type Certificates, type Reply, type Running } from './fixture.ts';

type Refutes = NonNullable<WebhookOptions['isForged']>;

let certificates: Certificates;
let running: Running;

beforeAll(async () => {
  certificates = await makeCertificates();
});
afterEach(async () => running.webhook.close());

const replicaSet = (by: string, metadata: Plain = {}): Loose => {
  const object = {
    apiVersion: 'v1',
    kind: 'Pod',
    metadata: {
      name: 'web-1-a',
      namespace: 'prod',
      uid: 'uid-pod',
      ownerReferences: [
        { apiVersion: 'v1', kind: 'Node', name: 'n', uid: 'uid-n' },
        { apiVersion: 'apps/v1', kind: 'ReplicaSet', name: 'web-1', uid: 'uid-rs', controller: true },
      ],
      ...metadata,
    },
    spec: { containers: [{ name: 'web', image: 'web:1' }] },
  };
  const built = review('CREATE', { resource: 'pods', kind: 'Pod', name: 'web-1-a' }, { object });
  built['request'].userInfo = {
    username: `system:serviceaccount:kube-system:${by}`,
    groups: ['system:serviceaccounts'],
  };
  return built;
};
const POD = JSON.stringify(replicaSet('replicaset-controller'));

async function ask(body: string, query = ''): Promise<Reply> {
  return send(running.port, body, { path: `/record${query}`, client: certificates.apiServer });
}

describe('the record hook', () => {
  test('records the writes of a controller, with the owners of the objects, and allows them', async () => {
    running = await start(certificates);
    const { status, json } = await ask(POD);
    expect(status).toBe(200);
    expect(json.response).toMatchObject({ allowed: true, auditAnnotations: { spooled: 'true' } });
    const [given] = running.records.given;
    expect(given?.change.attributes).toMatchObject({ operation: 'CREATE', resource: 'pods', name: 'web-1-a', uid: 'uid-pod' });
    expect(given?.change.owners).toEqual([
      { group: 'apps', kind: 'ReplicaSet', name: 'web-1', uid: 'uid-rs', controller: true },
      { group: '', kind: 'Node', name: 'n', uid: 'uid-n', controller: false },
    ]);
    expect(running.recorder.outcomes).toEqual(['spooled']);
    expect(running.ledger.asked).toEqual([]);
  }); // prettier-ignore

  test.each<[string, () => string]>([
    ['a person changes', () => JSON.stringify(deploymentUpdate((object) => void (object['spec'].replicas = 4)))],
    ['a controller changes without its owner', () => JSON.stringify(replicaSet('replicaset-controller', { ownerReferences: [] }))],
    ['another controller changes', () => JSON.stringify(replicaSet('ttl-controller'))],
  ])('does not record %s, which the gate does', async (_what, body) => {
    running = await start(certificates);
    expect((await ask(body())).json.response).toEqual({
      uid: '6d9a61a6-6a8c-4f0a-9d9e-0c8d3c3f7a11',
      allowed: true,
      auditAnnotations: { outcome: 'excluded' },
    });
    expect(running.records.given).toEqual([]);
    expect(running.recorder.outcomes).toEqual(['excluded']);
  }); // prettier-ignore

  test('and the gate does not wait for writes that the record hook records', async () => {
    running = await start(certificates);
    running.ledger.outcome = { kind: 'unavailable', code: 'WEBHOOK_NO_CLUSTER_KEY' };
    const { json } = await send(running.port, POD, { client: certificates.apiServer });
    expect(json.response.allowed).toBe(true);
    expect(running.ledger.asked).toEqual([]);
  });

  test('does not record a dry run, or an update without changes', async () => {
    running = await start(certificates);
    const dry = replicaSet('replicaset-controller');
    dry.request.dryRun = true;
    await ask(JSON.stringify(dry));
    const same = configMapUpdate({ k: 'v' }, { k: 'v' });
    same['request'].userInfo = { username: 'system:serviceaccount:kube-system:root-ca-cert-publisher', groups: [] };
    for (const object of [same['request'].object, same['request'].oldObject]) object.metadata.name = 'kube-root-ca.crt';
    same['request'].name = 'kube-root-ca.crt';
    await ask(JSON.stringify(same));
    expect(running.recorder.outcomes).toEqual(['dry-run', 'empty']);
    expect(running.records.given).toEqual([]);
  });
});

describe('P1 a write whose stated reason is false in the cluster', () => {
  const deletion = (): string => {
    const { object: oldObject } = replicaSet('generic-garbage-collector').request;
    const built = review('DELETE', { resource: 'pods', kind: 'Pod', name: 'web-1-a' }, { oldObject });
    built['request'].userInfo = { username: 'system:serviceaccount:kube-system:generic-garbage-collector', groups: [] };
    return JSON.stringify(built);
  };

  test('is refused and not recorded, also without the key of the cluster; one with a true reason is recorded', async () => {
    const asked: unknown[] = [];
    let isFalse = true;
    const isForged: Refutes = async (precondition, { resource }) => {
      asked.push([precondition.kind, resource]);
      return isFalse;
    };
    running = await start(certificates, { isForged });
    const { response } = (await ask(deletion())).json;
    expect(response).toMatchObject({ allowed: false, status: { code: 403 }, auditAnnotations: { outcome: 'refused' } });
    expect(response.status.message).toContain('WEBHOOK_NOT_OF_CONTROLLER');
    expect(running.recorder.log.join()).toContain('generic-garbage-collector');
    running.ledger.key = undefined;
    expect((await ask(deletion())).json.response.allowed).toBe(false);
    expect(running.records.given).toEqual([]);
    running.ledger.key = new Uint8Array(32);
    isFalse = false;
    expect((await ask(deletion())).json.response.allowed).toBe(true);
    expect(asked).toEqual(Array.from({ length: 3 }, () => ['cascade', 'pods']));
    // Creating a pod has no precondition.
    expect((await ask(POD)).json.response.allowed).toBe(true);
    expect([asked.length, running.records.given.length]).toEqual([3, 2]);
  });

  test.each<[string, Refutes]>([
    ['cannot tell', () => Promise.reject(new Error('no answer'))],
    ['says nothing in time', () => new Promise(() => {})],
  ])('P6: is recorded and allowed where the cluster %s', async (_what, isForged) => {
    running = await start(certificates, { isForged });
    expect((await ask(deletion(), '?timeout=2s')).json.response).toMatchObject({ allowed: true, auditAnnotations: { spooled: 'true' } });
    expect(running.recorder.outcomes).toEqual(['spooled']);
    expect(running.recorder.log.join()).toContain('cannot check who made a write');
    // There is still time to record it.
    const [given] = running.records.given;
    expect(given?.deadlineMs).toBeGreaterThan(given?.change.receivedMs ?? Infinity);
  }); // prettier-ignore
});

describe('writes that cannot be recorded get no answer, so that the failurePolicy of the hook decides', () => {
  test('a spool that is full', async () => {
    running = await start(certificates);
    running.records.outcome = { kind: 'lost', reason: 'the spool is full' };
    const { status, json, headers } = await ask(POD);
    expect([status, json.code]).toEqual([503, 'WEBHOOK_NOT_RECORDED']);
    // With this header the API server would retry, and the control plane would wait.
    expect(headers['retry-after']).toBeUndefined();
    expect(running.recorder.outcomes).toEqual(['lost']);
  });

  test('a disk that is too slow: the record service answers early enough for the answer of the hook', async () => {
    running = await start(certificates, { limits: { recordTimeoutMs: 200 } });
    running.records.outcome = { kind: 'lost', reason: 'the disk is slow' };
    expect((await ask(POD, '?timeout=2s')).json.code).toBe('WEBHOOK_NOT_RECORDED');
    const [given] = running.records.given;
    expect((given?.deadlineMs ?? 0) - (given?.change.receivedMs ?? 0)).toBeLessThanOrEqual(150);
  });

  test('an invalid review, and one without the key of the cluster: both are counted as missed', async () => {
    running = await start(certificates);
    const odd = replicaSet('replicaset-controller');
    odd.request.resource = 'pods';
    expect((await ask(JSON.stringify(odd))).json).toMatchObject({ code: 'WEBHOOK_NOT_RECORDED' });
    running.ledger.key = undefined;
    expect((await ask(POD)).json.message).toContain('the key of the cluster');
    expect(running.records.misses).toBe(2);
    expect(running.records.given).toEqual([]);
  });

  test('a large one while the reviews at the gate use all of the memory for bodies', async () => {
    running = await start(certificates, { limits: { bodyBytesMax: 50_000, bodiesBytesMax: 60_000 } });
    const large = POD + ' '.repeat(40_000);
    const [begun, decided] = [Promise.withResolvers<void>(), Promise.withResolvers<typeof ADMITTED>()];
    running.ledger.outcome = () => {
      begun.resolve();
      return decided.promise;
    };
    const change = JSON.stringify(deploymentUpdate((object) => void (object['spec'].replicas = 4)));
    const atGate = send(running.port, change + ' '.repeat(40_000), { client: certificates.apiServer });
    await begun.promise;
    const { status, json, headers } = await ask(large);
    expect([status, json.code, headers['retry-after']]).toEqual([503, 'WEBHOOK_NOT_RECORDED', undefined]);
    expect(running.records.misses).toBe(1);
    expect(running.recorder.outcomes).toEqual(['lost']);
    decided.resolve(ADMITTED);
    await atGate;
    expect((await ask(large)).json.response.allowed).toBe(true);
  });

  test('more at once than the limit', async () => {
    running = await start(certificates, { limits: { reviewsMax: 1 } });
    const [begun, recorded] = [Promise.withResolvers<void>(), Promise.withResolvers<RecordOutcome>()];
    running.records.outcome = () => {
      begun.resolve();
      return recorded.promise;
    };
    const one = ask(POD);
    await begun.promise;
    expect((await ask(POD)).json.message).toContain('in progress');
    expect(running.records.misses).toBe(1);
    recorded.resolve({ kind: 'spooled' });
    await one;
  });
});

test('only the API server can record', async () => {
  running = await start(certificates);
  expect((await send(running.port, POD, { path: '/record', client: certificates.somebody })).status).toBe(403);
  expect(running.records.given).toEqual([]);
});

test.each([
  ['system:apiserver', 'needs-votes', { recorded: 1, decided: 0 }],
  ['system:apiserver', 'unmatched', { recorded: 0, decided: 1 }],
  ['alice', 'needs-votes', { recorded: 0, decided: 1 }],
] as const)(
  'P6 an older configuration sends a built-in role of %s to the gate, %s: %j',
  async (username, kind, expected) => {
    running = await start(certificates);
    running.ledger.evaluation =
      kind === 'unmatched' ? { kind } : { kind, policies: ['rbac'], approvals: 2, proposal: null };
    const name = 'system:controller:next';
    const target = {
      group: 'rbac.authorization.k8s.io',
      resource: 'clusterroles',
      kind: 'ClusterRole',
      namespace: '',
      name,
    };
    const object = { metadata: { name, labels: { 'kubernetes.io/bootstrapping': 'rbac-defaults' } } };
    const body = JSON.stringify(review('CREATE', target, { userInfo: { username }, object }));
    const { json } = await send(running.port, body, { client: certificates.apiServer });
    expect(json.response).toMatchObject({ allowed: true });
    expect({ recorded: running.records.given.length, decided: running.ledger.asked.length }).toEqual(expected);
  },
);
