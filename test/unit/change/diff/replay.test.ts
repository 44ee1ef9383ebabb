import * as fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { canonicalText, parseJson } from '../../../../src/codec/index.ts';
import { verifyBody } from '../../../../src/change/index.ts';
import { difference } from '../../../../src/change/diff/difference.ts';
import { replayRequest, withChanges } from '../../../../src/change/diff/replay.ts';
import { nativeBackend } from '../../../../src/crypto/index.ts';
import type { Json, JsonObject } from '../../../../src/types/json.ts';
import { attested, updateRequest } from '../../cmd/chain-fixtures.ts';
import { podCreate, secret, secretUpdate, serviceCreate, serviceUpdate, type Plain } from '../reviews.ts';

const parsed = (value: unknown): JsonObject => parseJson(Buffer.from(JSON.stringify(value))) as JsonObject;
const requestOf = (review: Plain): Json => parsed(review)['request'] as Json;
const opened = (request: Json) => {
  const { change, body } = attested(request);
  return verifyBody(body, change, nativeBackend.sha256);
};

const element = fc.record({ name: fc.constantFrom('a', 'b', 'c', 'd'), image: fc.constantFrom('v1', 'v2') });
const list = fc.uniqueArray(element, { selector: ({ name }) => name, maxLength: 4 });
const object = fc.record({
  metadata: fc.record({ labels: fc.dictionary(fc.constantFrom('x', 'y', '__proto__'), fc.constantFrom('1', '2')) }),
  spec: fc.record({
    containers: list,
    replicas: fc.nat(3),
    args: fc.array(fc.constantFrom('p', 'q'), { maxLength: 3 }),
  }),
});

describe('a change that is requested again from its body', () => {
  it('gives exactly the approved object', async () => {
    await fc.assert(
      fc.property(object, object, (old, changed) => {
        const [before, after] = [parsed(old), parsed(changed)];
        const made = withChanges(before, difference(before, after));
        expect(canonicalText(made as Json)).toBe(canonicalText(after));
      }),
      { numRuns: 500, seed: 7 },
    );
  });

  it('keeps later changes outside of it', () => {
    const before = parsed({ spec: { replicas: 1, containers: [{ name: 'web', image: 'v1' }] } });
    const after = parsed({ spec: { replicas: 1, containers: [{ name: 'web', image: 'v2' }] } });
    const now = parsed({
      spec: {
        replicas: 5,
        containers: [
          { name: 'side', image: 's' },
          { name: 'web', image: 'v1' },
        ],
      },
    });
    expect(JSON.parse(canonicalText(withChanges(now, difference(before, after)) as Json))).toEqual({
      spec: {
        replicas: 5,
        containers: [
          { name: 'side', image: 's' },
          { name: 'web', image: 'v2' },
        ],
      },
    });
  });

  it('is impossible if the object lacks the changed part', () => {
    const before = parsed({ spec: { containers: [{ name: 'web', image: 'v1' }] } });
    const after = parsed({ spec: { containers: [{ name: 'web', image: 'v2' }] } });
    expect(withChanges(parsed({ spec: { containers: [] } }), difference(before, after))).toBeUndefined();
  });

  it('has the digest of the approved change, and uses the current version', () => {
    const body = opened(updateRequest('v1', 'v2'));
    const live = (updateRequest('v1', 'v2') as JsonObject)['oldObject'] as JsonObject;
    const asked = replayRequest(body, live) as JsonObject;
    const again = attested({ ...(updateRequest('v1', 'v2') as JsonObject), object: asked });
    expect(again.change.digest).toEqual(attested(updateRequest('v1', 'v2')).change.digest);
    expect((asked['metadata'] as JsonObject)['resourceVersion']).toBe('1');
  });

  it('lets the server choose the same values for a Service', () => {
    const made = replayRequest(opened(requestOf(serviceCreate('10.0.0.7', 30001))), undefined);
    expect(made).toMatchObject({ spec: { type: 'NodePort', clusterIPs: [], ports: [{ port: 80 }] } });
    expect(canonicalText(made as Json)).not.toContain('server-made');
    const update = requestOf(serviceUpdate(30001)) as JsonObject;
    const live = update['oldObject'] as JsonObject;
    const asked = replayRequest(opened(update), live) as JsonObject;
    expect(asked).toMatchObject({ spec: { type: 'NodePort', clusterIP: '10.0.0.7', clusterIPs: ['10.0.0.7'] } });
    expect(canonicalText(asked)).not.toContain('odePort":');
  });

  const secret = (value: string): Json => ({
    ...(updateRequest('v1', 'v2') as JsonObject),
    kind: { group: '', version: 'v1', kind: 'Secret' },
    resource: { group: '', version: 'v1', resource: 'secrets' },
    operation: 'CREATE',
    oldObject: null,
    options: { kind: 'CreateOptions', apiVersion: 'meta.k8s.io/v1' },
    object: {
      apiVersion: 'v1',
      kind: 'Secret',
      metadata: { name: 'web', namespace: 'prod-web' },
      data: { key: value },
    },
  });

  it('P5: is impossible if the body hides a value: the mark is never sent instead of a secret', () => {
    expect(replayRequest(opened(secret('cGFzcw==')), undefined)).toBeUndefined();
  });
});

describe('a request that is made from a body', () => {
  it('never writes the mark of a hidden value into a Secret', () => {
    const old = secret({ password: 'b2xk' });
    expect(
      replayRequest(opened(requestOf(secretUpdate(old, secret({ password: 'bmV3' })))), parsed(old)),
    ).toBeUndefined();
  });

  it('leaves the token volume of a pod to the server', () => {
    expect(canonicalText(replayRequest(opened(requestOf(podCreate('x7k2p'))), undefined) as Json)).not.toContain(
      'kube-api-access',
    );
  });

  it('keeps a name that its author chose beside generateName', () => {
    const named = podCreate('x7k2p', (pod) => (pod['metadata'].generateName = 'web-'));
    expect(replayRequest(opened(requestOf(named)), undefined)).toMatchObject({ metadata: { name: 'one' } });
  });

  it('is not made if the object now has a text where the change needs a map', () => {
    expect(withChanges({ spec: 'text' }, difference({ spec: { a: 1 } }, { spec: { a: 2 } }))).toBeUndefined();
  });

  it('replaces the first element of a list if somebody has added it meanwhile', () => {
    const listing = (...containers: JsonObject[]) => ({ spec: { containers } });
    const [added, other] = [{ name: 'a', image: 'v2' }, { name: 'b' }];
    const changes = difference(listing(other), listing(added, other));
    expect(withChanges(listing({ name: 'a', image: 'v1' }, other), changes)).toEqual(listing(added, other));
  });
});
