import { describe, expect, test } from 'vitest';
import { APP_VERSION_NEWEST } from '../../../../src/ledger/app-version.ts';
import { memoryLastSeen } from '../../../../src/client/last-seen.ts';
import { ChainReader } from '../../../../src/client/reader.ts';
import { versionHash } from '../../../../src/ledger/version-hash.ts';
import type { OrgId } from '../../../../src/types/brand.ts';
import type { Validator } from '../../../../src/types/chain.ts';
import type { ConfigChange } from '../../../../src/types/config-change.ts';
import { decide, descriptorOf, ids, of, rotation, settled } from './set-changes.ts';
import { CLUSTER, sha256, signerOf, TestChain, type ChainOptions } from '../../state-machine/test-chain.ts';
import { FakeNode, FakeTransport } from '../../client/fake-node.ts';

const DAY_MS = 86_400_000;
const OTHERS = ['alpha', 'beta', 'gamma'];

let keys = 0;
function rotate(chain: TestChain, node = 'delta'): string {
  const verdict = chain.verdict(rotation(chain, node, 'checkpoint', `key ${(keys += 1)}`));
  if (verdict === 'DONE OK') settled(chain);
  return verdict;
}
const rotateOften = (chain: TestChain, count: number): string[] => Array.from({ length: count }, () => rotate(chain));
const all = (count: number): string[] => Array.from({ length: count }, () => 'DONE OK');

function chainOf(options: ChainOptions = {}): TestChain {
  const chain = new TestChain(options).ready();
  for (let i = 0; i < 4; i += 1) chain.block();
  return chain;
}

function replacement(chain: TestChain, more: Partial<Validator>): ConfigChange {
  const before = of(chain, 'delta');
  const replaces = versionHash(sha256, before);
  return { type: 'validator-replace', descriptor: descriptorOf({ ...before, ...more }), replaces };
}
const newKey = (): Partial<Validator> => ({ checkpointKey: signerOf('voted key').publicKey });

function removal(chain: TestChain): readonly ConfigChange[] {
  const record = chain.app.cluster(CLUSTER)!;
  const others = (orgs: readonly OrgId[]): OrgId[] => orgs.filter((org) => org !== 'delta');
  const hooks = record.hooks.map((hook) => ({ ...hook, orgs: others(hook.orgs) }));
  const binding = { cluster: CLUSTER, user: 'ann@delta', org: 'delta' as OrgId, member: 'ann' };
  return [
    { type: 'cluster-put', cluster: { ...record, hooks, observers: others(record.observers) }, replaces: versionHash(sha256, record) },
    { type: 'binding-delete', cluster: CLUSTER, user: binding.user, replaces: versionHash(sha256, binding) },
    { type: 'validator-remove', org: 'delta' as OrgId, replaces: versionHash(sha256, of(chain, 'delta')) },
  ]; // prettier-ignore
}

/** The node does something between the proposal and the votes. */
function votedAfter(chain: TestChain, config: readonly ConfigChange[], meanwhile: () => unknown): string {
  expect(chain.configure('alpha', config)).toBe('DONE OK');
  const { id } = chain.app.liveProposals().at(-1)!;
  meanwhile();
  for (const org of OTHERS) chain.vote(org, id);
  return chain.proposal(id).endCode;
}

describe('a node replaces its keys', () => {
  test('eight times within 30 days, whatever the others do', () => {
    const chain = chainOf();
    expect(rotate(chain)).toBe('DONE OK');
    chain.advance(DAY_MS);
    expect(rotateOften(chain, 8)).toEqual([...all(7), 'LEDGER_ROTATION_LIMIT']);
    expect(chain.verdict(rotation(chain, 'delta', 'tls'))).toBe('LEDGER_ROTATION_LIMIT');
    expect([chain.app.validatorSet().n, rotate(chain, 'beta')]).toEqual([8, 'DONE OK']);
    chain.advance(29 * DAY_MS);
    expect(rotateOften(chain, 2)).toEqual(['DONE OK', 'LEDGER_ROTATION_LIMIT']);
  });

  test('by vote when it may not do so itself, and then itself again', () => {
    const chain = chainOf();
    rotateOften(chain, 8);
    expect(decide(chain, [replacement(chain, newKey())])).toBe('EXECUTED');
    expect(of(settled(chain), 'delta')).toMatchObject(newKey());
    expect(rotate(chain)).toBe('DONE OK');
  });

  test('without a limit under earlier rules', () => {
    expect(rotateOften(chainOf({ appVersion: 5 }), 9)).toEqual(all(9));
  });
});

describe('a vote about a validator', () => {
  test.each([
    [APP_VERSION_NEWEST, 'OK', OTHERS],
    [5, 'GOVERNANCE_CONFIG_CONFLICT', [...OTHERS, 'delta']],
  ])('to remove it, while it replaces keys, ends under version %i with %s', (appVersion, code, left) => {
    const chain = chainOf({ appVersion });
    expect(votedAfter(chain, removal(chain), () => rotateOften(chain, 2))).toBe(code);
    expect(ids(chain)).toEqual(left);
  });

  test('takes its key from a thief who goes on replacing it, also if the vote takes longer than 30 days', () => {
    const chain = chainOf({ configPolicy: { votingMs: 60 * DAY_MS } });
    const steal = (): unknown => [rotate(chain), chain.advance(31 * DAY_MS), rotate(chain)];
    expect(votedAfter(chain, [replacement(chain, newKey())], steal)).toBe('OK');
    expect(of(chain, 'delta')).toMatchObject(newKey());
  });

  test('does not bring back a key that the node has given up since', () => {
    const chain = chainOf();
    const other = replacement(chain, { tlsKey: signerOf('voted key').publicKey });
    expect(votedAfter(chain, [other], () => rotate(chain))).toBe('GOVERNANCE_CONFIG_CONFLICT');
  });

  test('leaves every set provable if the node has taken the voted key itself', async () => {
    const chain = chainOf();
    const early = (): unknown => [chain.run(rotation(chain, 'delta', 'checkpoint', 'voted key')), settled(chain)];
    expect(votedAfter(chain, [replacement(chain, newKey())], early)).toBe('OK');
    const reader = new ChainReader({
      genesisHash: chain.app.genesisHash,
      endpoints: ['https://node'],
      transport: new FakeTransport().add('https://node', new FakeNode(chain)),
      lastSeen: memoryLastSeen(),
      nowMs: () => chain.nowMs,
      maxAgeMs: 0,
    });
    expect((await reader.validatorSets()).at(-1)?.n).toBe(chain.app.validatorSet().n);
  });

  test('that changes nothing still begins a set under earlier rules', () => {
    const chain = chainOf({ appVersion: 5 });
    expect([decide(chain, [replacement(chain, {})]), chain.app.validatorSet().n]).toEqual(['EXECUTED', 1]);
  });

  test('conflicts with another vote that came first', () => {
    const chain = chainOf();
    const overtake = (): unknown => [rotate(chain), decide(chain, [replacement(chain, newKey())]), settled(chain)];
    expect(votedAfter(chain, removal(chain), overtake)).toBe('GOVERNANCE_CONFIG_CONFLICT');
  });
});
