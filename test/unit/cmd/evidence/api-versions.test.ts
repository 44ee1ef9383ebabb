import { beforeEach, expect, test } from 'vitest';
import type { Json, JsonObject } from '../../../../src/types/json.ts';
import { FakeTransport } from '../../client/fake-node.ts';
import { canonicalisesForMembers, clusterOf } from '../fake-cluster.ts';
import { cleanUp, keyFile, newWorld, pin, type Ran, type World } from '../fake-terminal.ts';
import { attested, newChain, updateRequest } from '../chain-fixtures.ts';

const endpoint = 'https://a.example';
const group = 'gateway.networking.k8s.io';
const kinds = { gateways: 'Gateway', referencegrants: 'ReferenceGrant' };
cleanUp();

let world: World;
let stored: Map<string, JsonObject>;
let made: ReturnType<typeof newChain>;

beforeEach(() => {
  const match = [{ resources: [{ group, resource: '*' }], namespaces: ['prod-*'] }];
  const spec = { clusters: ['*'], match, require: { approvals: 2 } };
  made = newChain({ policies: [{ name: 'production', spec }] as never });
  world = newWorld();
  world.transport = new FakeTransport().add(endpoint, made.node);
  world.nowMs = () => made.chain.nowMs;
  pin(world, made.chain, [endpoint]);
  canonicalisesForMembers(made);
  stored = new Map();
  world.kubectl = clusterOf(stored);
  const versions = ['v1', 'v1beta1'].map((version) => ({ groupVersion: `${group}/${version}` }));
  stored.set(`/apis/${group}`, { versions, preferredVersion: versions[0]! });
  serves('v1', 'gateways');
  serves('v1beta1', 'gateways', 'referencegrants');
});

function serves(version: string, ...names: readonly (keyof typeof kinds)[]): void {
  const resources = names.map((name) => ({ name, kind: kinds[name], namespaced: true }));
  stored.set(`/apis/${group}/${version}`, { resources });
}

const objectIn = (version: string, resource: keyof typeof kinds, port = 80): JsonObject => ({
  apiVersion: `${group}/${version}`,
  kind: kinds[resource],
  metadata: { name: 'web', namespace: 'dev', uid: 'uid-1', resourceVersion: '1' },
  spec: { port },
});
const store = (version: string, resource: keyof typeof kinds, port?: number): void =>
  void stored.set(`/apis/${group}/${version}/namespaces/dev/${resource}/web`, objectIn(version, resource, port));

/** The chain has its creation. */
function created(version: string, resource: keyof typeof kinds): void {
  const { change, body } = attested({
    ...(updateRequest('', '', 'ann@alpha', 'dev') as JsonObject),
    operation: 'CREATE',
    kind: { group, version, kind: kinds[resource] },
    resource: { group, version, resource },
    object: objectIn(version, resource),
    oldObject: null,
  } as Json);
  made.node.bodies.set(change.bodyHash, body);
  expect(made.chain.review(change).result.decision).toBe('ADMITTED');
}

const run = (...args: readonly string[]): Promise<Ran> =>
  world.run(...args, '-n=dev', '--key', keyFile(world, 'ann of alpha'));

test('an object whose recorded version is no longer served is verified in another one', async () => {
  created('v1alpha2', 'gateways');
  const verify = async (): Promise<object> => {
    const { code, out } = await run('verify', `gateways.${group}/web`, '-o=json');
    const { outcome, reason } = JSON.parse(out) as { readonly outcome: string; readonly reason: string };
    return { code, outcome, reason };
  };
  store('v1', 'gateways');
  expect(await verify()).toMatchObject({ code: 0, outcome: 'MATCH' });
  // The conversion to the other version may have changed it, or a person.
  store('v1', 'gateways', 81);
  expect(await verify()).toMatchObject({
    code: 2,
    outcome: 'BODY_UNAVAILABLE',
    reason: expect.stringContaining('version v1alpha2, which the API server no longer serves') as string,
  });
  stored.delete(`/apis/${group}/v1/namespaces/dev/gateways/web`);
  expect(await verify()).toMatchObject({
    code: 1,
    outcome: 'DRIFT',
    reason: expect.stringContaining('gone') as string,
  });
});

test('a kind that only another version than the preferred one has can be deleted by proposal, and undone', async () => {
  created('v1beta1', 'referencegrants');
  store('v1beta1', 'referencegrants');
  const record = made.chain.source.indexes.findLast(([index]) => index === 'kind')![2];
  for (const what of [
    ['delete', `referencegrants.${group}/web`],
    ['change', `--undo=${record}`],
  ])
    expect(await run('propose', ...what, '--dry-run')).toMatchObject({
      code: 0,
      err: expect.stringContaining('referencegrants/web needs no vote') as string,
    });
});
