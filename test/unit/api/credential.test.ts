import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, onTestFinished, test } from 'vitest';
import { PASS_LIFE_MS, refuseReader, signPass, tokensOf } from '../../../src/client/read-pass.ts';
import { cometIdOf } from '../../../src/config/comet-identity.ts';
import { signerFromSeed } from '../../../src/crypto/index.ts';
import { KEY, orgKey } from '../../../src/execution/state-keys.ts';
import { formerKeysKey } from '../../../src/modules/committee/state-keys.ts';
import { LOOPBACK_VARIABLE, trustsLoopback } from '../../../src/node/readers/port-forward.ts';
import { FINISH_MS, Readers } from '../../../src/node/readers/readers.ts';
import type { Signer } from '../../../src/ports/crypto.ts';
import type { Hash } from '../../../src/types/brand.ts';
import { apiWithRoutes } from './all-routes.ts';

const [CHAIN, OWN, OTHER] = ['a', 'b', 'c'].map((digit) => digit.repeat(64)) as [Hash, Hash, Hash];
const START_MS = 1_800_000_000_000;
const seedOf = (n: number): Uint8Array => new Uint8Array(32).fill(n);
const [alice, stranger, sentry, successor] = [1, 2, 3, 4].map((n) => signerFromSeed(seedOf(n))) as [
  Signer,
  Signer,
  Signer,
  Signer,
];

const tokenOf = (signer: Signer, { chain = CHAIN, audience = OWN, nowMs = START_MS } = {}): string =>
  tokensOf(signPass(chain, signer, nowMs))(audience);

function nodeWith({ isInPod = false } = {}) {
  const clock = { nowMs: START_MS };
  const state = new Map<string, unknown>([
    [KEY.orgs, ['acme']],
    [KEY.meta, { timeMs: START_MS }],
  ]);
  const setMembers = (...members: readonly object[]) => state.set(orgKey('acme'), { name: 'acme', members });
  setMembers({ name: 'alice', key: alice.publicKey, roles: [] });
  const readers = new Readers({
    chain: CHAIN,
    docs: { get: (key) => state.get(key) as never },
    leafAt: () => undefined,
    sentries: [`${cometIdOf(seedOf(3))}@sentry.example:7006`],
    trustsLoopback: isInPod,
    openRoutes: [],
    audiences: () => [OWN],
    now: () => clock.nowMs,
  });
  /** Returns OK, or the message of the refusal. */
  const ask = (token?: string, { route = '/v1/records', from = '127.0.0.1', to = '127.0.0.1' } = {}): string => {
    try {
      const socket = { remoteAddress: from, localAddress: to };
      readers.check({ route, query: { indexes: '1' }, authorization: token && `Bearer ${token}`, socket });
      return 'OK';
    } catch (error) {
      return (error as Error).message;
    }
  };
  return { clock, state, setMembers, ask };
}

test('every route of the API refuses a caller without a credential, except the two probes', async () => {
  const { app, routes } = await apiWithRoutes(() => {
    throw refuseReader('the request proves no key');
  });
  onTestFinished(() => app.close());
  expect(routes).toContainEqual({ method: 'GET', path: '/tile/entries/001' });
  const open = new Set<string>();
  for (const { method, path } of [...routes, { method: 'GET', path: '/unknown' }])
    if ((await app.inject({ method: method as 'GET', url: path })).statusCode !== 401) open.add(path);
  expect([...open]).toEqual(['/livez', '/readyz']);
});

test('a token counts only for its chain, its node, its week, and a registered key', () => {
  const { ask, clock } = nodeWith();
  const token = tokenOf(alice);
  expect(ask(token)).toBe('OK');
  expect(ask()).toContain('proves no key');
  expect(ask('nonsense')).toContain('malformed');
  expect(ask(tokenOf(stranger))).toContain('is not registered');
  expect(ask(tokenOf({ ...stranger, publicKey: alice.publicKey }))).toContain('was not signed');
  expect(ask(tokenOf(alice, { chain: OTHER }))).toContain('was not signed for this chain');
  expect(ask(tokenOf(alice, { audience: OTHER }))).toContain('different TLS certificate');
  expect(ask(tokenOf(alice, { nowMs: START_MS + PASS_LIFE_MS }))).toContain('valid for too long');
  clock.nowMs += PASS_LIFE_MS + 1;
  expect(ask(token)).toContain('has expired');
});

test('a node cannot turn a token that it received into one for another node', () => {
  const received = JSON.parse(Buffer.from(tokenOf(alice, { audience: OTHER }), 'base64url').toString()) as object;
  const changed = Buffer.from(JSON.stringify({ ...received, audience: OWN })).toString('base64url');
  expect(nodeWith().ask(changed)).toContain('was not signed');
});

test.each([
  ['frozen', [{ name: 'alice', key: alice.publicKey, roles: [], frozen: true }], 'is frozen'],
  ['removed', [], 'is not registered'],
])('a key that is %s stops reading, and only a running command may finish', (_, members, refusal) => {
  const { ask, clock, setMembers } = nodeWith();
  const running = tokenOf(alice);
  expect(ask(running)).toBe('OK');
  setMembers(...members);
  expect(ask(tokenOf(alice))).toContain(refusal);
  clock.nowMs += FINISH_MS - 1;
  expect(ask(running)).toBe('OK');
  clock.nowMs += 1;
  expect(ask(running)).toContain(refusal);
});

test('a sentry, and a key that its member has replaced, get the state but no records', () => {
  const { ask, state, setMembers } = nodeWith();
  setMembers({ name: 'alice', key: successor.publicKey, roles: [] });
  state.set(formerKeysKey('acme', 'alice'), { keys: [{ key: alice.publicKey, untilMs: START_MS + 1 }], keptMs: 0 });
  for (const token of [tokenOf(alice), tokenOf(sentry)]) {
    expect(ask(token, { route: '/v1/state' })).toBe('OK');
    for (const route of ['/v1/records', '/v1/leaves', '/tile/entries/*', '/v1/details'])
      expect(ask(token, { route })).toContain('may not read the log');
  }
});

test.each([
  ['the directory reads only the state', { roles: ['directory'] }, ['OK', 'may not read the log']],
  ['so does a member of the committee whom it froze', { frozen: true }, ['OK', 'may not read the log']],
  ['any other leaver reads nothing', { roles: ['auditor'], frozen: true }, ['is frozen', 'is frozen']],
])('%s', (_, fields, answers) => {
  const { ask, state } = nodeWith();
  const members = [{ name: 'alice', key: alice.publicKey, roles: ['member'], ...fields }];
  state.set(orgKey('acme'), { name: 'acme', members, leavers: [{ member: 'alice', sinceMs: START_MS }] });
  expect(['/v1/state', '/v1/records'].map((route) => ask(tokenOf(alice), { route }))).toEqual(
    answers.map((answer) => expect.stringContaining(answer)),
  );
});

test('a replaced key gets no records by freezing its successor', () => {
  const { ask, state, setMembers } = nodeWith();
  setMembers({ name: 'alice', key: successor.publicKey, roles: [] });
  state.set(formerKeysKey('acme', 'alice'), { keys: [{ key: alice.publicKey, untilMs: START_MS + 1 }], keptMs: 0 });
  const token = tokenOf(alice);
  expect(ask(token, { route: '/v1/state' })).toBe('OK');
  setMembers({ name: 'alice', key: successor.publicKey, roles: [], frozen: true });
  expect(ask(token, { route: '/v1/state' })).toBe('OK');
  expect(ask(token, { route: '/v1/records' })).toContain('is frozen');
});

test('in a pod, only a call from the loopback address counts as a port-forward', () => {
  const { ask } = nodeWith({ isInPod: true });
  for (const address of ['127.0.0.1', '::ffff:127.0.0.1', '::1'])
    expect(ask(undefined, { from: address, to: address })).toBe('OK');
  expect(ask(undefined, { from: '10.1.0.7', to: '10.1.0.2' })).toContain('proves no key');
  expect(ask(undefined, { from: '127.0.0.6', to: '127.0.0.1' })).toContain('proves no key');
  expect(ask(undefined, { from: '127.0.0.1', to: '10.1.0.2' })).toContain('proves no key');
});

test.each([
  ['a pod', '# Kubernetes-managed hosts file.\n', '[::]:7001', '', true],
  ['a pod that turns it off', '# Kubernetes-managed hosts file.\n', '[::]:7001', 'false', false],
  ['a pod behind a proxy', '# Kubernetes-managed hosts file.\n', '127.0.0.1:7001', '', false],
  ['a pod with hostNetwork', '# Kubernetes-managed hosts file (host network).\n', '[::]:7001', '', false],
  ['a host', '127.0.0.1 localhost\n', '[::]:7001', '', false],
  ['a host that turns it on', '127.0.0.1 localhost\n', '[::]:7001', 'true', true],
])('whether the loopback address is a credential for %s', (_, hosts, listen, variable, expected) => {
  const dir = mkdtempSync(join(tmpdir(), 'kubectl-chain-hosts-'));
  onTestFinished(() => rmSync(dir, { recursive: true }));
  writeFileSync(join(dir, 'hosts'), hosts);
  expect(trustsLoopback(listen, { [LOOPBACK_VARIABLE]: variable }, join(dir, 'hosts'))).toBe(expected);
});
