import { expect, test } from 'vitest';
import { factsHash, factsOf } from '../../../../src/modules/findings/finding-facts.ts';
import type { Finding, FindingKind } from '../../../../src/modules/findings/types.ts';
import { versionHash } from '../../../../src/ledger/version-hash.ts';
import type { ValidatorId } from '../../../../src/types/brand.ts';
import type { ClusterRecord } from '../../../../src/types/chain.ts';
import type { ConfigChange } from '../../../../src/types/config-change.ts';
import { ClusterScopes } from '../../../../src/views/cluster-scopes.ts';
import { CLUSTER, sha256, type TestChain } from '../../state-machine/test-chain.ts';
import { ALPHA, company, decideBy, newcomer, newestProposal } from '../committee/company.ts';
import { findingAt, findingBy, found } from './findings.ts';

function mayRepair(chain: TestChain, ...people: readonly string[]): void {
  const before = chain.app.cluster(CLUSTER) as ClusterRecord;
  const cluster = { ...before, failClosed: 'governed' as const, recoveryUsers: people.map((name) => `${name}@alpha`) };
  const change = { type: 'cluster-put', cluster, replaces: versionHash(sha256, before) } as const;
  expect(decideBy(chain, ['ann', 'bob'], change)).toBe('EXECUTED');
}

function repaired(onCall: readonly string[], finding: FindingKind = 'unattributed', isRevoked = false): TestChain {
  const chain = company();
  mayRepair(chain, ...onCall);
  const zone = { governed: [], recovery: [], always: [], recoveryUsers: onCall.map((name) => `${name}@alpha`) };
  const seen = { cluster: CLUSTER, sequence: 1, period: 1, scope: { zone }, isInstalled: true, throughVersion: '5' };
  expect(chain.verdict({ kind: 'scope-seen', node: 'alpha' as ValidatorId, ...seen })).toBe('DONE OK');
  if (isRevoked) {
    mayRepair(chain);
    const scope = { zone: { governed: [], recovery: [], always: [] } };
    const next = { ...seen, sequence: 2, period: 2, scope, isInstalled: false };
    expect(chain.verdict({ kind: 'scope-seen', node: 'alpha' as ValidatorId, ...next })).toBe('DONE OK');
    chain.advance(60_000).block();
  }
  expect(
    chain.verdict(findingBy('alpha', { finding, subject: 'objects', objects: [found('fix')], objectCount: 1 })),
  ).toBe('DONE OK');
  return chain;
}

function ratification(chain: TestChain): ConfigChange {
  const replaces = factsHash(sha256, factsOf(findingAt(chain, 1) as Finding, [ALPHA], 1));
  return { type: 'finding-ratify', cluster: CLUSTER, finding: 1, replaces };
}

/** Who has approved when it passes, if they try in this order. */
function ratifiedBy(chain: TestChain, people: readonly string[]): readonly string[] {
  chain.configure('alpha', [ratification(chain)], 'bob');
  const id = newestProposal(chain);
  for (const member of people) chain.vote('alpha', id, { member });
  expect(chain.state(id)).toBe('EXECUTED');
  return chain.proposal(id).votes.map(({ member }) => member);
}

const BOB_FIRST = ['bob', 'ann', 'cat'];

test('only colleagues ratify what the member on call may have repaired', () => {
  expect(ratifiedBy(repaired(['bob']), BOB_FIRST)).toEqual(['ann', 'cat']);
});

test('the ratification of a repair that one colleague has approved waits for the other', () => {
  const chain = repaired(['bob']);
  decideBy(chain, ['ann'], ratification(chain));
  const id = newestProposal(chain);
  chain.advance(2 * chain.proposal(id).votingMs).block();
  expect([chain.vote('alpha', id, { member: 'cat' }), chain.state(id)]).toEqual(['DONE OK', 'EXECUTED']);
});

test.each([
  [9, undefined],
  [10, true],
])('under rules %i, the required gate guards Secrets against repairs: %s', (appVersion, guards) => {
  const chain = company(undefined, { appVersion });
  mayRepair(chain, 'bob');
  expect(new ClusterScopes(chain.app, CLUSTER).current().required.zone?.guardsSecrets).toBe(guards);
});

test('a ratification cannot take his ballot from another change', () => {
  const chain = repaired(['bob']);
  expect(chain.configure('alpha', [newcomer('dan'), ratification(chain)])).toContain('GOVERNANCE_CONFIG_INVALID');
});

test('he has no ballot if his right was revoked before the repair, but still in the gate', () => {
  expect(ratifiedBy(repaired(['bob'], 'unattributed', true), BOB_FIRST)).toEqual(['ann', 'cat']);
});

test('if his user is no longer mapped to anybody, it takes all three', () => {
  const chain = repaired(['bob']);
  const binding = { cluster: CLUSTER, user: 'bob@alpha', org: ALPHA, member: 'bob' };
  mayRepair(chain);
  const replaces = versionHash(sha256, binding);
  expect(
    decideBy(chain, ['ann', 'bob'], { type: 'binding-delete', cluster: CLUSTER, user: binding.user, replaces }),
  ).toBe('EXECUTED');
  expect(ratifiedBy(chain, BOB_FIRST)).toEqual(BOB_FIRST);
});

test('nor if he has given up the right since', () => {
  const chain = repaired(['bob']);
  mayRepair(chain);
  expect(ratifiedBy(chain, BOB_FIRST)).toEqual(['ann', 'cat']);
});

test('if either of two may have done it, it takes all three', () => {
  expect(ratifiedBy(repaired(['bob', 'cat']), BOB_FIRST)).toEqual(BOB_FIRST);
  expect(ratifiedBy(repaired(['bob', 'cat']), ['ann', 'cat', 'bob'])).toHaveLength(3);
});

test('he votes as usual on a finding that no repair causes', () => {
  expect(ratifiedBy(repaired(['bob'], 'unasked'), BOB_FIRST)).toEqual(['bob', 'ann']);
});
