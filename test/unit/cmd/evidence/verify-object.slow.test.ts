import { beforeEach, describe, expect, test } from 'vitest';
import { explainDifference } from '../../../../cmd/kubectl-chain/audit/evidence/controller-writes.ts';
import { namespacePolicy } from '../../../../src/review/configuration/policies/namespace-policy.ts';
import type { Json, JsonObject } from '../../../../src/types/json.ts';
import { FakeTransport, type FakeNode } from '../../client/fake-node.ts';
import { spooled, written } from '../../modules/admission/spools.ts';
import { baselineReport, baseOf } from '../../modules/baselines/reports.ts';
import { notPersisted, type ChainOptions, type TestChain } from '../../state-machine/test-chain.ts';
import { canonicalisesForMembers, clusterOf } from '../fake-cluster.ts';
import { cleanUp, keyFile, newWorld, pin, type World } from '../fake-terminal.ts';
import { attested, deployment, keys, newChain, updateRequest } from '../chain-fixtures.ts';

const endpoint = 'https://a.example';
cleanUp();

let world: World;
let made: { chain: TestChain; node: FakeNode };

function begin(options: ChainOptions = {}): void {
  world = newWorld();
  made = newChain(options);
  world.transport = new FakeTransport().add(endpoint, made.node);
  world.nowMs = () => made.chain.nowMs;
  pin(world, made.chain, [endpoint]);
  canonicalisesForMembers(made);
  world.kubectl = clusterOf(new Map([['/apis/apps/v1/namespaces/dev/deployments/web', deployment('v2', '7', 'dev')]]));
}

beforeEach(() => begin());

/** Admits an update of dev/web; returns its record. */
function admit(from: string, to: string, request: object = {}): number {
  const asked = { ...(updateRequest(from, to, 'ann@alpha', 'dev') as JsonObject), ...request } as Json;
  const { change, body } = attested(asked);
  made.node.bodies.set(change.bodyHash, body);
  const { leaf, result } = made.chain.review(change);
  expect(result.decision).toBe('ADMITTED');
  return leaf;
}

async function verified(): Promise<object> {
  const key = keyFile(world, 'ann of alpha');
  const { code, out } = await world.run('verify', 'deploy/web', '-n=dev', '-o=json', '--key', key);
  return { code, ...(JSON.parse(out) as object) };
}

test('an object is compared with its last change, however many records came after it', async () => {
  const record = admit('v1', 'v2');
  const token = { apiVersion: 'authentication.k8s.io/v1', kind: 'TokenRequest', spec: {} };
  for (let i = 0; i < 501; i += 1)
    admit('v1', 'v2', { operation: 'CREATE', subResource: 'token', object: token, oldObject: null });
  expect(await verified()).toMatchObject({ code: 0, outcome: 'MATCH', record });
});

test('a change that was admitted and never stored does not count, if enough observers say so', async () => {
  const record = admit('v1', 'v2');
  const lost = admit('v2', 'v3', { oldObject: deployment('v2', '2', 'dev') });
  made.chain.observe('beta', [notPersisted(lost)]);
  expect(await verified()).toMatchObject({ code: 1, outcome: 'DRIFT', record: lost });
  made.chain.observe('gamma', [notPersisted(lost)]);
  expect(await verified()).toMatchObject({ code: 0, outcome: 'MATCH', record });
});

test.each([
  ['the present revision was not stored', '7', 'MATCH'],
  ['the same revision as another may have lost the conflict', '1', 'UNPROVEN'],
])('an admitted change of %s', async (_, base, outcome) => {
  admit('v1', 'v2');
  admit('v2', 'v3', { oldObject: deployment('v2', base, 'dev') });
  expect(await verified()).toMatchObject({ outcome });
});

test.each([
  ['v2', { outcome: 'MATCH', adopted: true }],
  ['v3', { outcome: 'DRIFT' }],
])('v2 of an object that was recorded as v1, and adopted as %s after a gap, gives %j', async (image, expected) => {
  begin({ policies: [] });
  const { chain, node } = made;
  const { change, body } = attested(updateRequest('v0', 'v1', 'ci', 'dev'));
  node.bodies.set(change.bodyHash, body);
  const { leaf: record } = chain.review(change);
  chain.configure('alpha', [{ type: 'policy-put', ...namespacePolicy('dev', { approvals: 2 }), replaces: null }]);
  const orgs = ['alpha', 'beta', 'gamma'];
  for (const org of orgs) chain.vote(org, 1);
  chain.advance(1_000).block();
  const adopted = baseOf(attested(updateRequest(image, image, 'ci', 'dev')).change);
  for (const org of orgs)
    chain.block(chain.sign(baselineReport(chain, org, [adopted], { policy: 'dev', proposal: 1 })));
  expect(await verified()).toMatchObject({ ...expected, record });
});

describe('an object that a controller of Kubernetes has written since', () => {
  const autoscaler = 'system:serviceaccount:kube-system:horizontal-pod-autoscaler';

  function scale(): void {
    const entry = written({
      operation: 'UPDATE',
      group: 'apps',
      resource: 'deployments',
      subresource: 'scale',
      namespace: 'dev',
      name: 'web',
      user: autoscaler,
      paths: ['/spec/replicas'],
    });
    expect(made.chain.run(spooled(0, '', [entry], { keyId: keys.keyId }))?.result.decision).toBe('RECORDED');
  }

  function stored(image: string): void {
    const object = deployment(image, '7', 'dev');
    const scaled = { ...object, spec: { ...(object['spec'] as JsonObject), replicas: 5 } };
    world.kubectl = clusterOf(new Map([['/apis/apps/v1/namespaces/dev/deployments/web', scaled]]));
  }

  test('matches, and the answer names what was not compared', async () => {
    const record = admit('v1', 'v2');
    scale();
    stored('v2');
    const reason = expect.stringContaining(`${autoscaler} wrote /spec/replicas`) as string;
    expect(await verified()).toMatchObject({
      code: 0,
      outcome: 'MATCH',
      record,
      controllerPaths: ['/spec/replicas'],
      reason,
    });
  });

  test('has drifted if another path differs too', async () => {
    admit('v1', 'v2');
    scale();
    stored('v3');
    const reason = 'the object differs from the record: /spec/template/spec/containers/[name=web]/image';
    expect(await verified()).toMatchObject({ code: 1, outcome: 'DRIFT', reason });
  });

  test('has drifted if the controller wrote before the record', async () => {
    scale();
    admit('v1', 'v2');
    stored('v2');
    expect(await verified()).toMatchObject({ code: 1, outcome: 'DRIFT' });
  });

  test('may be a pod that got its first node, which no hook records', () => {
    const pod = (spec: JsonObject): JsonObject => ({ apiVersion: 'v1', kind: 'Pod', spec: { hostname: 'a', ...spec } });
    expect(explainDifference(pod({}), pod({ nodeName: 'a' }), [], true).unexplained).toEqual([]);
    expect(explainDifference(pod({ nodeName: 'b' }), pod({ nodeName: 'a' }), [], true).unexplained).toEqual([
      '/spec/nodeName',
    ]);
  });
});

test('a Secret whose values no node could compare is no MATCH', async () => {
  const secret = (password: string): JsonObject => ({
    apiVersion: 'v1',
    kind: 'Secret',
    metadata: { name: 'web', namespace: 'dev', uid: 'uid-1', resourceVersion: '7' },
    data: { password: btoa(password) },
  });
  const [kind, resource] = [{ kind: 'Secret' }, { resource: 'secrets' }].map((one) => ({
    group: '',
    version: 'v1',
    ...one,
  }));
  made = newChain();
  world.transport = new FakeTransport().add(endpoint, made.node);
  admit('', '', {
    kind,
    resource,
    requestKind: kind,
    requestResource: resource,
    oldObject: secret('old'),
    object: secret('recorded'),
  });
  world.kubectl = clusterOf(new Map([['/api/v1/namespaces/dev/secrets/web', secret('forged')]]));
  const { code, out, err } = await world.run('verify', 'secret/web', '-n=dev', '--key', keyFile(world, 'ann of alpha'));
  expect([code, out], err).toEqual([2, expect.stringMatching(/UNPROVEN.*hidden values could not be compared/)]);
});
