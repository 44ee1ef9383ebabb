import { describe, expect, test } from 'vitest';
import { APP_VERSION_NEWEST } from '../../../../src/ledger/app-version.ts';
import { certificateHashOf } from '../../../../src/ledger/certificate.ts';
import { cometChainId, PREVOTE } from '../../../../src/ledger/cometbft/vote.ts';
import { versionHash } from '../../../../src/ledger/version-hash.ts';
import { LIVE_BLOCKS } from '../../../../src/modules/committee/validators/validator-sets.ts';
import { configProposal } from '../../../../src/modules/proposals/config-proposal.ts';
import type { Height, OrgId, ValidatorId } from '../../../../src/types/brand.ts';
import type { Certificate, CometPosition } from '../../../../src/types/chain.ts';
import {
  alone,
  CLUSTER,
  hashOf,
  ORGS,
  sha256,
  signerOf,
  TestChain,
  type ChainOptions,
} from '../../state-machine/test-chain.ts';
import { cofactoredSigner, cometCertificate } from '../../ledger/cometbft/certify.ts';
import { admit, decide, descriptorOf, ids, join, joiner, of, rotation, settled } from '../committee/set-changes.ts';
import { cometNode, cometVoteOf, move, moveOf, onCometBft, report, reportOf } from './moves.ts';

const NOT_READY = 'GOVERNANCE_ENGINE_NOT_READY';
const founded = (options: ChainOptions = {}): TestChain => alone(options);
const reported = (chain: TestChain): readonly string[] => [...chain.app.cometNodes().keys()];
const document = (chain: TestChain, key: string): unknown =>
  JSON.parse(Buffer.from(chain.app.stateGet(key) ?? Buffer.from('null')).toString());

function inSigner(chain: TestChain, ...orgs: readonly string[]): TestChain {
  chain.block(...orgs.map((org) => chain.sign(reportOf(chain, org, cometNode(org, { voteKeyIn: 'signer' })))));
  return chain;
}

/** What the proposer of the move is told. */
function refusal(chain: TestChain, engine: 'cometbft' | 'embedded'): string {
  const proposal = { ...configProposal([moveOf(chain, engine)], 'n'), org: 'alpha' as OrgId, member: 'ann' };
  const check = chain.app.checkTx(chain.sign(proposal), chain.nowMs);
  return check.ok ? 'accepted' : check.message;
}

function replace(chain: TestChain, org: string, more: object): string {
  const before = of(chain, org);
  const descriptor = descriptorOf({ ...before, ...more });
  return decide(chain, [{ type: 'validator-replace', descriptor, replaces: versionHash(sha256, before) }]);
}
const newKey = { voteKey: signerOf('next vote').publicKey };

describe('a report', () => {
  test('needs version 7 of the rules, as does the move', () => {
    const chain = founded({ appVersion: 5 });
    expect(chain.verdict(reportOf(chain, 'alpha'))).toBe('LEDGER_RULES');
    expect(move(chain, 'cometbft')).toBe('LEDGER_RULES');
  });

  test('is replaced and withdrawn by its node, but not by an older or an equal one', () => {
    const chain = founded().ready();
    const delayed = reportOf(chain, 'alpha', cometNode('old'));
    report(chain.ready(), ['alpha']);
    expect(chain.verdict(delayed)).toBe('LEDGER_ENGINE_REPORT');
    expect(chain.verdict(reportOf(chain, 'alpha'))).toBe('LEDGER_ENGINE_REPORT');
    expect(chain.verdict(reportOf(chain, 'alpha', cometNode('new')))).toBe('DONE OK');
    expect([...chain.app.cometNodes()]).toEqual([['alpha', cometNode('new')]]);
    expect(chain.verdict(reportOf(chain, 'alpha', null))).toBe('DONE OK');
    expect(reported(chain)).toEqual([]);
  });

  test('is refused from a stranger, for another vote key, and with an address that is none', () => {
    const chain = founded();
    const at = (address: string) => cometNode('alpha', { addresses: [`${'a'.repeat(40)}@${address}`] });
    expect(chain.verdict(reportOf(chain, 'zeta'))).toBe('LEDGER_SIGNER_UNKNOWN');
    expect(chain.verdict({ ...reportOf(chain, 'alpha'), ...newKey })).toBe('LEDGER_ENGINE_REPORT');
    expect(chain.verdict(reportOf(chain, 'alpha', at('host:70000')))).toBe('LEDGER_ENGINE_REPORT');
    for (const text of ['a:1,b:2', 'a:1"\n[rpc]']) {
      expect(() => {
        const check = chain.app.checkTx(chain.sign(reportOf(chain, 'alpha', at(text))), chain.nowMs);
        if (!check.ok) throw new Error(check.message);
      }).toThrow('id@host:port');
    }
    expect(chain.verdict(reportOf(chain, 'alpha', at('[2001:db8::1]:26656')))).toBe('DONE OK');
  });

  test('ends with its vote key and with its organisation, not with an address', () => {
    const chain = report(founded());
    expect(replace(chain, 'gamma', { peerAddress: 'moved.example:26600' })).toBe('EXECUTED');
    expect(replace(settled(chain), 'delta', newKey)).toBe('EXECUTED');
    admit(chain);
    expect(reported(report(chain, ['epsilon']))).toEqual(['alpha', 'beta', 'gamma', 'epsilon']);
    const replaces = versionHash(sha256, joiner());
    expect(decide(settled(chain), [{ type: 'validator-remove', org: 'epsilon' as OrgId, replaces }])).toBe('EXECUTED');
    expect(document(chain, 'engine-ready/epsilon')).toBeNull();
  });
});

describe('a move', () => {
  test('takes effect at the next height, there and back, on every node and after a restart', () => {
    const chain = report(new TestChain(), ['alpha', 'beta', 'gamma']);
    const receiptKey = (): unknown => chain.app.receiptKey('beta' as ValidatorId);
    expect(move(chain, 'cometbft')).toBe('EXECUTED');
    const { height, timeMs } = chain.app.info();
    expect(chain.app.enginePeriods().at(-1)).toEqual({ engine: 'cometbft', fromHeight: height + 1, timeMs });
    expect(chain.certificate.comet).toBeUndefined();
    expect(chain.restarted().info()).toEqual(chain.app.info());
    expect(receiptKey()).toBe(of(chain, 'beta').checkpointKey);
    expect(move(chain, 'embedded')).toBe('EXECUTED');
    expect(chain.certificate.comet?.fromHeight).toBe(height + 1);
    expect(chain.restarted().info()).toEqual(chain.app.info());
    chain.block();
    expect(chain.certificate.comet).toBeUndefined();
    expect(receiptKey()).toBe(of(chain, 'beta').voteKey);
    expect(chain.app.cometAt(height + 1)).toEqual({ fromHeight: height + 1, height: height + 1 });
  });

  test('that too few are ready for is refused with their names, when it is proposed and when it is due', () => {
    const chain = report(founded(), ['alpha', 'beta']);
    expect(refusal(chain, 'cometbft')).toMatch(/needs 3 .* has 2: gamma has not reported .*; delta has not reported/);
    expect(move(chain, 'cometbft')).toBe(`REFUSED ${NOT_READY}`);
    expect(report(chain, ['gamma']).configure('alpha', [moveOf(chain, 'cometbft')])).toBe('DONE OK');
    chain.run(reportOf(chain, 'beta', null));
    for (const org of ORGS) chain.vote(org, 1);
    expect(chain.proposal(1)).toMatchObject({ state: 'FAILED', endCode: NOT_READY, notReady: ['beta', 'delta'] });
    expect(chain.app.info().comet).toBeUndefined();
  });

  test('does not count the report of a node that has stopped; on CometBFT, being named as the proposer is no sign of life', () => {
    const chain = inSigner(onCometBft(founded()), 'gamma');
    chain.silent = 'delta';
    const prepare = chain.app.prepareProposal.bind(chain.app);
    chain.app.prepareProposal = (input) => prepare({ ...input, proposer: 'delta' as ValidatorId });
    expect(refusal(chain, 'embedded')).toBe('accepted');
    for (let i = 0; i < LIVE_BLOCKS + 20; i += 1) chain.block();
    expect(refusal(chain, 'embedded')).toMatch(/gamma has its vote key in a remote signer.*; delta has not signed/);
  });

  test('is alone in its proposal, goes to the other engine, and holds only for the period that it names', () => {
    const chain = report(founded());
    const there = moveOf(chain, 'cometbft');
    const erasure = { type: 'tombstone', body: hashOf('body'), replaces: null } as const;
    expect(decide(chain, [there, erasure])).toBe('REFUSED GOVERNANCE_CONFIG_INVALID');
    expect(move(chain, 'embedded')).toBe('REFUSED GOVERNANCE_CONFIG_INVALID');
    expect([move(chain, 'cometbft'), move(chain, 'embedded')]).toEqual(['EXECUTED', 'EXECUTED']);
    expect(decide(chain, [there])).toBe('REFUSED GOVERNANCE_CONFIG_CONFLICT');
  });

  test('in the block of a change of the validators starts with the new set, and cannot be undone in that block', () => {
    const chain = report(founded());
    chain.configure('alpha', [moveOf(chain, 'cometbft')]);
    const back = configProposal([{ type: 'engine-set', engine: 'embedded', period: 2 }], 'back');
    const { txs } = chain.block(
      ...['beta', 'gamma', 'delta'].map((org) => chain.sign(chain.ballot(org, 1))),
      chain.sign(rotation(chain, 'delta', 'tls')),
      chain.sign({ ...back, org: 'alpha' as OrgId, member: 'ann' }),
    );
    expect(txs.at(-1)?.result.code).toBe('GOVERNANCE_CONFIG_CONFLICT');
    const fromHeight = chain.app.info().height + 1;
    expect(chain.app.info().comet).toEqual({ fromHeight, height: fromHeight + 1 });
  });

  test('ends the epoch, so that all receipts of an epoch are signed with one kind of key', () => {
    const chain = report(founded({ params: { receipts: true } }));
    const from = chain.app.epoch()?.from ?? 0;
    expect(move(chain, 'cometbft')).toBe('OPEN');
    chain.block(
      ...ORGS.map((org) => chain.sign({ kind: 'epoch', node: org as ValidatorId, epoch: from, act: 'closed' })),
    );
    expect(chain.app.info().comet?.fromHeight).toBe((chain.app.epoch()?.from ?? 0) + 1);
  });

  test('and the store exclude each other if too many vote keys are in remote signers', () => {
    const store = { type: 'store-put', cluster: CLUSTER } as const;
    const moved = inSigner(onCometBft(founded({ hooks: 2 })), 'gamma', 'delta');
    expect(decide(moved, [store])).toBe('REFUSED GOVERNANCE_CONFIG_INVALID');
    expect(decide(report(moved, ['gamma']), [store])).toBe('EXECUTED');
    const stored = report(founded({ hooks: 2 }));
    expect(decide(stored, [store])).toBe('EXECUTED');
    expect(refusal(inSigner(stored, 'gamma', 'delta'), 'cometbft')).toMatch(
      /gamma .* cannot sign for the store; delta/,
    );
  });
});

describe('on CometBFT', () => {
  test('a node joins only after its report, and CometBFT is then one more block ahead', () => {
    const chain = onCometBft(founded());
    admit(chain);
    chain.block();
    expect(join(chain)).toBe('LEDGER_JOIN');
    expect(join(report(chain, ['epsilon']))).toBe('DONE OK');
    const { height, comet, lastComet } = chain.app.info();
    expect([ids(chain).length, lastComet?.height, comet?.height]).toEqual([5, height, height + 2]);
  });

  test('a vote key is replaced only if the others that have reported are a quorum', () => {
    const chain = report(founded(), ['alpha', 'beta', 'gamma']);
    move(chain, 'cometbft');
    expect(replace(chain, 'gamma', newKey)).toBe('REFUSED GOVERNANCE_SET_CHANGE');
    expect(replace(chain, 'delta', newKey)).toBe('EXECUTED');
  });
});

describe('a block carries the certificate of the engine that decided the one before', () => {
  function verdict(chain: TestChain, lastCertificate: Certificate): string {
    const { header } = chain.prepare([]).block;
    const lastCertificateHash = certificateHashOf(lastCertificate, sha256);
    const result = chain.app.processProposal({ header: { ...header, lastCertificateHash }, lastCertificate, txs: [] });
    return result.ok ? 'accepted' : result.code;
  }
  const signers = ORGS.map((org) => signerOf(`${org} vote`));
  const at = (chain: TestChain, position: CometPosition): string =>
    verdict(chain, cometCertificate(chain.app.genesisHash, chain.certificate, position, signers));

  test.each([1, 6, APP_VERSION_NEWEST])('never one of CometBFT without a move, under version %i', (appVersion) => {
    const chain = founded({ appVersion });
    chain.block();
    chain.block();
    expect(at(chain, { fromHeight: 2, height: 2 })).toBe('LEDGER_CERTIFICATE_ENGINE');
  });

  test('of this period and at this height of CometBFT, even if all have signed another one', () => {
    const chain = onCometBft(founded());
    const earlier = chain.app.info().comet?.fromHeight ?? 0;
    move(chain, 'embedded');
    move(chain, 'cometbft');
    const { height } = chain.block().block.header;
    expect(at(chain, { fromHeight: height, height })).toBe('accepted');
    expect(at(chain, { fromHeight: earlier, height })).toBe('LEDGER_CERTIFICATE_ENGINE');
    expect(at(chain, { fromHeight: height, height: (height + 1) as Height })).toBe('LEDGER_CERTIFICATE_ENGINE');
  });
});

describe("evidence from CometBFT's votes", () => {
  type Vote = ReturnType<typeof cometVoteOf>;
  function verdict(chain: TestChain, first: Vote, second: Vote): string {
    const payload = { node: 'alpha' as ValidatorId, validator: 'gamma' as ValidatorId, first, second };
    const tx = chain.sign({ kind: 'evidence', ...payload });
    const check = chain.app.checkTx(tx, chain.nowMs);
    return check.ok ? (chain.block(tx).txs[0]?.result.code ?? '') : check.message.replace(/.*: /, '');
  }

  test('needs two votes of one validator for one step that name different blocks', () => {
    const chain = onCometBft(founded());
    const { height, comet } = chain.app.info();
    const first = cometVoteOf(chain, 'a');
    const against = (...second: [string | null, object?]) => verdict(chain, first, cometVoteOf(chain, ...second));
    expect(against('a', { time: { seconds: -1, nanos: 1 } })).toBe('the votes do not conflict');
    for (const more of [{ round: 1 }, { type: PREVOTE }, { height: height + 2 }])
      expect(against('b', more)).toBe('the votes are for different steps');
    const foreign = cometChainId(hashOf('other'), height + 1);
    const never = [1, height].map((from) => ({ chainId: cometChainId(chain.app.genesisHash, from) }));
    for (const more of [{ chainId: foreign }, ...never, { height }, { type: 32 }])
      expect(against('b', more)).toBe('the bytes are not a vote on this chain');
    expect(verdict(chain, first, cometVoteOf(chain, 'b', {}, signerOf('beta vote')))).toBe('a signature is invalid');
    expect(verdict(chain, first, cometVoteOf(chain, null, {}, cofactoredSigner('gamma vote')))).toBe('OK');
    expect(against('c', { height: comet?.height })).toBe('it is already recorded');
    expect(document(chain, 'evidence')).toMatchObject({ gamma: { count: 1, signedHeight: height + 1 } });
  });

  test('is not made of the votes of two periods, nor accepted on a chain that never moved', () => {
    const chain = founded().ready();
    expect(verdict(chain, cometVoteOf(chain, 'a'), cometVoteOf(chain, 'b'))).toMatch('not a vote');
    const first = cometVoteOf(onCometBft(chain), 'a', { height: 99 });
    move(chain, 'embedded');
    move(chain, 'cometbft');
    expect(verdict(chain, first, cometVoteOf(chain, 'b', { height: 99 }))).toMatch('different steps');
  });

  test('is checked with the old key in the empty block after a change, and with the new one from then on', () => {
    const chain = onCometBft(founded());
    replace(chain, 'gamma', newKey);
    const empty = chain.app.info().height + 1;
    const signedTwice = (height: number, key: string): string => {
      const [a, b] = ['a', 'b'].map((block) => cometVoteOf(chain, block, { height }, signerOf(key))) as [Vote, Vote];
      return verdict(chain, a, b);
    };
    expect([signedTwice(empty, 'next vote'), signedTwice(empty + 1, 'gamma vote')]).toEqual(
      Array(2).fill('a signature is invalid'),
    );
    expect([signedTwice(empty, 'gamma vote'), signedTwice(empty + 1, 'next vote')]).toEqual(['OK', 'OK']);
  });
});
