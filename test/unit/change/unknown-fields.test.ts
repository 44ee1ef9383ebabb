import { describe, expect, it } from 'vitest';
import { verifyBody } from '../../../src/change/index.ts';
import { renderDiff } from '../../../src/review/terminal/diff.ts';
import { canonicalJson, toHex } from '../../../src/codec/index.ts';
import {
  attestReview,
  bytesOf,
  configMapUpdate,
  context,
  deploymentCreate,
  deploymentDelete,
  deploymentUpdate,
  eviction,
  exec,
  jobCreate,
  podCreate,
  scaleUpdate,
  secret,
  secretUpdate,
  serviceCreate,
  serviceUpdate,
  sha256,
  type Loose,
  type Plain,
} from './reviews.ts';

const attested = (built: unknown) => attestReview(bytesOf(built), context);
const scaled = (edit: (request: Plain, whole: Plain) => void = () => undefined): Plain => {
  const built = deploymentUpdate((object) => void (object['spec'].replicas = 4));
  edit(built['request'], built);
  return built;
};
const KINDS: readonly (readonly [string, () => Plain])[] = [
  ['an update', scaled],
  ['a creation', deploymentCreate],
  ['a deletion', deploymentDelete],
  ['an eviction', () => eviction({ gracePeriodSeconds: 3 })],
  ['an exec', () => exec(['sh', '-c', 'id'])],
  ['a Secret', () => secretUpdate(secret({ password: 'b2xk' }), secret({ password: 'bmV3' }))],
];

it('P9: under rules 1, a review with only known fields keeps its digests, its commitments and its body', () => {
  const others = [
    scaleUpdate(5), configMapUpdate({ a: '1' }, { a: '2' }), podCreate('x7k2p'), jobCreate('0f1e2d3c-0000-4000-8000-000000000001'),
    serviceCreate('10.0.0.1', 30_000), serviceUpdate(30_001),
  ]; // prettier-ignore
  const all = [...KINDS.map(([, make]) => make()), ...others].map(
    (built) => attestReview(bytesOf(built), { ...context, appVersion: 1 }).attestation,
  );
  // As computed by the first release.
  expect(toHex(sha256(canonicalJson(all as never)))).toBe(
    '0d9f44f00332066327a4d8525b137dba9aeaa0a77a65714ec84a72559c912e2c',
  );
});

describe('a field that a newer API server sends', () => {
  const places: readonly (readonly [string, string, (whole: Plain, value: Loose) => void])[] = [
    ['in the request', 'request.force', (whole, value) => void (whole['request'].force = value)],
    ['of the user', 'request.userInfo.level', (whole, value) => void (whole['request'].userInfo = { ...whole['request'].userInfo, level: value })],
    ['beside the request', 'context', (whole, value) => void (whole['context'] = value)],
    ['of the resource', 'request.resource.scope', (whole, value) => void (whole['request'].resource = { ...whole['request'].resource, scope: value })],
  ]; // prettier-ignore

  it.each(places)('%s is bound to every kind of change, and part of its body', (_where, path, set) => {
    for (const [kind, make] of KINDS) {
      const [without, one, other, again] = [undefined, ['one'], ['other'], ['one']].map((value) => {
        const built = make();
        if (value !== undefined) set(built, value);
        return attested(built);
      });
      for (const mode of ['diff', 'strict'] as const) {
        const digests = [without, one, other].map((change) => change?.attestation.digest[mode]);
        expect(new Set(digests).size, kind).toBe(3);
      }
      expect(again?.attestation, kind).toEqual(one?.attestation);
      const body = verifyBody(one?.body as Uint8Array, one?.attestation as never, sha256);
      expect(Object.keys(body.whole.unknown ?? {}), kind).toEqual([path]);
      expect(renderDiff(body).join('\n'), kind).toContain(`@@ ${path}`);
    }
  });

  it('in new or known options is bound as the client wrote it', () => {
    const uid = (digit: string): string => `6d9a61a6-6a8c-4f0a-9d9e-0c8d3c3f7a1${digit}`;
    const digests = [
      {},
      { kind: 'MergeOptions' },
      { overwrite: true },
      { transaction: uid('1') },
      { transaction: uid('2') },
    ].map((more) => {
      const built = scaled((request) => void (request['options'] = { ...request['options'], ...more }));
      return attested(built).attestation.digest.diff;
    });
    expect(new Set(digests).size).toBe(5);
  });

  it('with a different value for each hook and call stops nothing: its presence and the rest of its value are bound', () => {
    const asked = (call: string, second: string, hook: string, level: string) =>
      attested(
        scaled((request, whole) => {
          request['call'] = { id: `6d9a61a6-6a8c-4f0a-9d9e-${call}`, at: `2026-11-24T06:00:${second}Z`, hook: `${hook}.gate.kubectl-chain.dev` };
          request['userInfo'] = { ...request['userInfo'], session: `JTI=6d9a61a6-6a8c-4f0a-9d9e-${call}`, level };
          whole['traceparent'] = `00-0af7651916cd43dd8448eb21${call.slice(4)}-b7ad6b71${call.slice(4)}-01`;
        }),
      );
    const [first, second] = [asked('0c8d3c3f7a11', '01', 'east', 'high'), asked('ffffffffffff', '02.123456', 'west', 'high')];
    expect(second.attestation).toEqual(first.attestation);
    expect(second.body).toEqual(first.body);
    expect(asked('0c8d3c3f7a11', '01', 'east', 'low').attestation.digest).not.toEqual(first.attestation.digest);
    expect(attested(scaled()).attestation.digest).not.toEqual(first.attestation.digest);
  }); // prettier-ignore

  it('that is empty counts as absent', () => {
    for (const empty of [null, false, '', 0, [], {}])
      expect(attested(scaled((request) => void (request['novelty'] = empty)))).toEqual(attested(scaled()));
  });

  it('P5: is hidden if it may repeat a secret, or describes the user', () => {
    const canary = 'canary-3f9a';
    const withCanary = (built: Plain): Plain => {
      Object.assign(built['request'], { patch: { data: canary }, userInfo: { username: 'a', credential: canary } });
      return built;
    };
    for (const [kind, make] of KINDS) {
      const { attestation, body } = attested(withCanary(make()));
      expect(JSON.stringify(attestation), kind).not.toContain(canary);
      const isShown = !['an exec', 'a Secret'].includes(kind);
      expect(Buffer.from(body).toString().split(canary).length - 1, kind).toBe(isShown ? 1 : 0);
    }
  });

  it('does not turn an empty update into a change', () => {
    const built = deploymentUpdate();
    built['request'].novelty = 'x';
    expect(attested(built).empty).toBe(true);
  });
});
