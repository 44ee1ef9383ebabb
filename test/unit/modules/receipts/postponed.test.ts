import { describe, expect, test } from 'vitest';
import { KEY } from '../../../../src/execution/state-keys.ts';
import { versionHash } from '../../../../src/ledger/version-hash.ts';
import { stateDocument } from '../../../../src/replica/state-document.ts';
import type { ValidatorId } from '../../../../src/types/brand.ts';
import type { ConfigChange } from '../../../../src/types/config-change.ts';
import { removal } from '../committee/member-keys.ts';
import { descriptorOf, of, rotation, settled } from '../committee/set-changes.ts';
import { alone, changeOf, sha256, type ChainOptions, type TestChain } from '../../state-machine/test-chain.ts';

const QUORUM = ['alpha', 'beta', 'gamma'];
const begun = (options: ChainOptions = {}): TestChain =>
  alone({ params: { receipts: true }, hooks: 2, ...options }).ready();
const say = (
  chain: TestChain,
  node: string,
  act: 'closed' | 'renew' = 'closed',
  epoch = chain.app.epoch()!.from,
): string => chain.verdict({ kind: 'epoch', node: node as ValidatorId, epoch, act });

function close(chain: TestChain): void {
  for (const node of QUORUM) say(chain, node);
}

function renew(chain: TestChain): void {
  say(chain, 'delta', 'renew');
  close(chain);
}

/** Proposal 1 has the votes of three organisations. */
function voted(chain: TestChain, change: ConfigChange = removal(chain, 'delta', 'eve')): TestChain {
  chain.configure('alpha', [change]);
  for (const org of QUORUM) chain.vote(org, 1);
  return chain;
}

describe('a change of the rules that waits for the end of the epoch', () => {
  test('waits for its delay first, and receipts go on meanwhile', () => {
    const chain = voted(begun({ configPolicy: { delayMs: 60_000 } }));
    expect([chain.state(1), chain.app.epoch()?.closing]).toEqual(['APPROVED', null]);
    chain.advance(60_000).block();
    expect(chain.state(1)).toBe('APPROVED');
    close(chain);
    expect(chain.state(1)).toBe('EXECUTED');
  });

  test('does not come into force if its proposer withdraws it meanwhile', () => {
    const chain = voted(begun());
    expect(chain.withdraw('alpha', 1)).toBe('DONE OK');
    close(chain);
    expect([chain.state(1), chain.app.epoch()?.closing]).toEqual(['WITHDRAWN', null]);
  });

  test('accepts ballots up to its deadline', () => {
    const chain = voted(begun());
    chain.nowMs = chain.proposal(1).deadlineVotingMs!;
    expect([chain.vote('delta', 1), chain.vote('delta', 1, { member: 'bob' })]).toEqual([
      'DONE OK',
      'REFUSED GOVERNANCE_BALLOT_LATE',
    ]);
  });

  test.each([
    [-1, 'OPEN'],
    [0, 'REJECTED'],
  ])('and has lost a vote is, if the epoch ends %i ms after its deadline, %s', (ms, state) => {
    const chain = voted(begun());
    chain.vote('gamma', 1, { choice: 'abstain', sequence: 2 });
    for (const node of ['alpha', 'beta']) say(chain, node);
    chain.nowMs = chain.proposal(1).deadlineVotingMs! + ms;
    say(chain, 'gamma');
    expect(chain.state(1)).toBe(state);
  });

  test('asks for blocks with one entry, however many blocks pass', () => {
    const chain = voted(begun());
    for (let i = 0; i < 3; i += 1) chain.block();
    const { due } = stateDocument(chain.app, KEY.due)!;
    expect(due.filter(({ id }) => id === 'epoch')).toHaveLength(1);
  });

  test('is not brought closer by a report about another epoch', () => {
    const chain = voted(begun());
    expect([say(chain, 'alpha', 'closed', chain.app.epoch()!.from + 1), chain.app.epoch()?.closed]).toEqual([
      'LEDGER_EPOCH',
      [],
    ]);
  });
});

test.each(['before', 'after'])(
  'a vote on a validator is APPROVED, and waits for the handover of a key that was replaced %s it',
  (when) => {
    const chain = begun();
    const before = of(chain, 'delta');
    const descriptor = descriptorOf({ ...before, peerAddress: 'moved.example:26600' });
    chain.configure('alpha', [{ type: 'validator-replace', descriptor, replaces: versionHash(sha256, before) }]);
    const rotate = (): unknown => chain.run(rotation(chain, 'beta', 'tls'));
    if (when === 'before') rotate();
    for (const org of QUORUM) chain.vote(org, 1);
    if (when === 'after') {
      rotate();
      close(chain);
    }
    expect(chain.state(1)).toBe('APPROVED');
    settled(chain).advance(1_000).block();
    close(chain);
    expect([chain.state(1), of(chain, 'delta').peerAddress]).toEqual(['EXECUTED', 'moved.example:26600']);
  },
);

test('a node may ask for a new epoch again after exactly a minute', () => {
  const chain = begun();
  const askedMs = chain.advance(1_000).nowMs;
  renew(chain);
  chain.nowMs = askedMs + 60_000 - 1;
  expect([say(chain, 'delta', 'renew'), say(chain, 'delta', 'renew')]).toEqual(['LEDGER_EPOCH', 'DONE OK']);
});

describe('an attestation that names a block', () => {
  const attested = (chain: TestChain, namespace: string, node = 'alpha'): Uint8Array =>
    chain.sign({
      kind: 'mutation',
      node: node as ValidatorId,
      attestation: { ...changeOf('v2', { namespace }), admissionUid: 'review' },
      height: chain.app.info().height,
    });
  const decisionOn = (chain: TestChain, tx: Uint8Array) => chain.block(tx).txs[0]?.result.decision;

  test.each([
    ['dev', 'this', 0, 'WAITING'],
    ['dev', 'this', 20_000, 'WAITING'],
    ['dev', 'an earlier', 0, 'WAITING'],
    ['dev', 'an earlier', 20_000, 'EXPIRED'],
    ['prod-web', 'this', 0, 'WAITING'],
    ['prod-web', 'this', 20_000, 'EXPIRED'],
    ['prod-web', 'an earlier', 0, 'EXPIRED'],
  ])('in namespace %s, of %s epoch and after %i ms, is %s', (namespace, epoch, ms, decision) => {
    const chain = begun();
    const tx = attested(chain, namespace);
    if (epoch !== 'this') renew(chain);
    expect(decisionOn(chain.advance(ms), tx)).toBe(decision);
  });

  test.each([
    ['prod-web', 8_000, 'REFUSED'],
    ['prod-web', 8_001, 'WAITING'],
    ['dev', 8_001, 'ADMITTED'],
  ])('in namespace %s, with a second witness after %i ms, is %s', (namespace, ms, decision) => {
    const chain = begun().advance(1_000);
    chain.block(attested(chain, namespace));
    expect(decisionOn(chain.advance(ms), attested(chain, namespace, 'beta'))).toBe(decision);
  });

  test('waits 2,000 blocks for its second witness, also after an earlier attempt has ended', () => {
    const chain = begun();
    for (let attempt = 0; attempt < 2; attempt += 1) chain.block(attested(chain, 'dev'));
    for (let i = 1; i < 2_000; i += 1) chain.block();
    expect(decisionOn(chain, attested(chain, 'dev', 'beta'))).toBe('ADMITTED');
  });

  test('of an earlier epoch does not count with a key that its node has given up', () => {
    const chain = begun();
    const tx = attested(chain, 'dev');
    chain.run(rotation(chain, 'alpha', 'tx'));
    for (const act of ['renew', 'closed'] as const) say(chain, 'delta', act);
    for (const node of ['beta', 'gamma']) say(chain, node);
    expect([chain.app.epoch()?.closing, decisionOn(chain, tx)]).toEqual([null, undefined]);
  });
});
