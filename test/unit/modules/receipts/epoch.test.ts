import { describe, expect, test } from 'vitest';
import { APP_VERSION_NEWEST } from '../../../../src/ledger/app-version.ts';
import { INCLUSION_WINDOW_BLOCKS } from '../../../../src/modules/receipts/epoch.ts';
import { heightExpiryKey } from '../../../../src/execution/state-keys.ts';
import { policyDigest } from '../../../../src/ledger/version-hash.ts';
import { parsePolicySpec } from '../../../../src/governance/policy-parse.ts';
import type { Hash, ValidatorId } from '../../../../src/types/brand.ts';
import type { ConfigChange } from '../../../../src/types/config-change.ts';
import { alone, changeOf, ORGS, sha256, TestChain, type ChainOptions } from '../../state-machine/test-chain.ts';
import { descriptorOf, join, joiner, rotation } from '../committee/set-changes.ts';
import { EPOCH_KEY } from '../../../../src/modules/receipts/state-keys.ts';

const SPEC = {
  clusters: ['*'],
  match: [{ resources: [{ group: '', resource: 'configmaps' }] }],
  require: { approvals: 1 },
};
const PUT: ConfigChange = { type: 'policy-put', name: 'maps', spec: SPEC, replaces: null };
const map = (content: string, name = 'map') =>
  changeOf(content, { group: '', resource: 'configmaps', name, resourceVersion: content.replaceAll(/\D/g, '') || '1' });

const begun = (options: ChainOptions = {}, make = (all: ChainOptions): TestChain => new TestChain(all)): TestChain =>
  make({ params: { receipts: true }, policies: [], hooks: 2, ...options }).ready();

/** The mutation of one node, which names its last block. */
const attested = (
  chain: TestChain,
  content: string,
  node: string,
  more: { height?: number; notAfterMs?: number; admissionUid?: string } = {},
) => {
  const { admissionUid = `uid ${content}`, ...rest } = more;
  const attestation = { ...map(content), admissionUid };
  return chain.sign({
    kind: 'mutation',
    node: node as ValidatorId,
    attestation,
    height: chain.app.info().height,
    ...rest,
  });
};
const epoch = (chain: TestChain) => chain.app.epoch()!;
const say = (chain: TestChain, node: string, act: 'closed' | 'renew' = 'closed', from = epoch(chain).from): string =>
  chain.verdict({ kind: 'epoch', node: node as ValidatorId, epoch: from, act });
const approved = (chain: TestChain, change: ConfigChange = PUT): number => {
  chain.configure('alpha', [change]);
  const id = chain.app.liveProposals().at(-1)!.id;
  for (const org of ['alpha', 'beta', 'gamma']) chain.vote(org, id);
  return id;
};

describe('P2: rules are frozen until a quorum has committed its receipts of the epoch', () => {
  test('an approved policy comes into force with the report of the third of four validators, and not before', () => {
    const chain = begun();
    const { from } = epoch(chain);
    expect(say(chain, 'alpha')).toBe('LEDGER_EPOCH');
    const id = approved(chain);
    // People are told that it is approved when it is in force.
    expect(chain.app.proposal(id)?.state).toBe('OPEN');
    expect(say(chain, 'alpha')).toBe('DONE OK');
    expect(say(chain, 'alpha')).toBe('LEDGER_EPOCH');
    expect(say(chain, 'beta')).toBe('DONE OK');
    expect([epoch(chain).from, chain.policies()]).toEqual([from, []]);
    expect(say(chain, 'gamma')).toBe('DONE OK');
    expect(chain.app.proposal(id)?.state).toBe('EXECUTED');
    expect(epoch(chain)).toMatchObject({ from: chain.app.info().height, closing: null, closed: [], waiting: [] });
    // A report about the epoch before does not count for this one.
    expect(say(chain, 'delta', 'closed', from)).toBe('LEDGER_EPOCH');
  });

  test('an epoch that began to close ends, also if its proposal has lost its votes', () => {
    const chain = begun();
    const id = approved(chain);
    const { from } = epoch(chain);
    say(chain, 'alpha');
    chain.vote('beta', id, { choice: 'reject', sequence: 2 });
    chain.vote('gamma', id, { choice: 'reject', sequence: 2 });
    for (const org of ['beta', 'gamma']) say(chain, org);
    expect(epoch(chain).from).toBeGreaterThan(from);
    expect(chain.policies()).toEqual([]);
  });

  test('without a quorum of reports it ends when the inclusion window of every earlier mutation is over, and ticks ask for the blocks', () => {
    const chain = begun({}, alone);
    const id = approved(chain);
    const closing = epoch(chain).closing!;
    let ticks = 0;
    while (chain.app.proposal(id)?.state !== 'EXECUTED') {
      chain.advance(1_001);
      const due = chain.app.nextDue();
      if (due === null) throw new Error('nothing asks for a block');
      const tick = chain.sign({ kind: 'tick', node: 'alpha' as ValidatorId, ...due, height: chain.app.info().height });
      if (chain.app.checkTx(tick, chain.nowMs).ok) ticks += 1;
      chain.block(tick);
    }
    expect(chain.app.info().height).toBe(closing.height + INCLUSION_WINDOW_BLOCKS + 50);
    expect(ticks).toBeGreaterThan(INCLUSION_WINDOW_BLOCKS);
    expect(chain.app.nextDue()?.id).not.toBe('epoch');
  });

  test.each([
    [8, 3_600_000],
    [APP_VERSION_NEWEST, 60_000],
  ])('under rules %i, a node that has lost its list asks for a new epoch once in %i ms', (appVersion, intervalMs) => {
    const chain = begun({ appVersion });
    expect(say(chain, 'alpha', 'renew')).toBe('DONE OK');
    expect(epoch(chain).closing).not.toBeNull();
    for (const org of ['beta', 'gamma', 'delta']) say(chain, org);
    expect(epoch(chain).closing).toBeNull();
    expect(say(chain.advance(intervalMs - 10_000), 'alpha', 'renew')).toBe('LEDGER_EPOCH');
    expect(say(chain.advance(10_000), 'alpha', 'renew')).toBe('DONE OK');
  });
});

test('a change of the rules that waits for the end of the epoch is not lost when a validator joins', () => {
  const chain = begun();
  const close = (): void => ['alpha', 'beta', 'gamma'].forEach((org) => say(chain, org));
  approved(chain, { type: 'validator-join', descriptor: descriptorOf(joiner()), replaces: null });
  close();
  const id = approved(chain);
  expect(join(chain)).toBe('DONE OK');
  expect(chain.app.proposal(id)?.state).toBe('OPEN');
  close();
  expect(chain.policies()).toHaveLength(1);
});

test('a node that always names the same block does not make one list of keys longer and longer', () => {
  const chain = begun();
  const { height } = chain.app.info();
  const listed = ['first', 'second', 'third'].map((content) => {
    chain.block(attested(chain, content, 'alpha', { height }));
    const bytes = chain.app.stateGet(heightExpiryKey(chain.app.info().height + INCLUSION_WINDOW_BLOCKS + 1));
    return (JSON.parse(new TextDecoder().decode(bytes)) as unknown[]).length;
  });
  expect(listed).toEqual([1, 1, 1]);
});

describe('P8: an allowed change gets into the log', () => {
  test('in the next blocks, and in none after them', () => {
    const chain = begun({}, alone);
    const [first, second, late] = [0, 1, 2].map((i) => attested(chain, `c${i}`, ORGS[i % 2]!)) as [
      Uint8Array,
      Uint8Array,
      Uint8Array,
    ];
    const { height } = chain.app.info();
    expect(chain.block(attested(chain, 'ahead', 'alpha', { height: height + 1 })).txs).toEqual([]);
    while (chain.app.info().height < height + INCLUSION_WINDOW_BLOCKS - 1) chain.block();
    expect(chain.block(first, second).txs).toHaveLength(2);
    expect(chain.block(late).txs).toEqual([]);
    expect(chain.app.checkTx(late, chain.nowMs)).toMatchObject({ code: 'LEDGER_PLACE' });
  });

  test('however long the chain was down, unless a policy matches it', () => {
    const chain = begun({
      policies: [{ name: 'held', spec: { ...SPEC, match: [{ ...SPEC.match[0], names: ['held'] }] } }],
    });
    const free = ORGS.slice(0, 2).map((org) => attested(chain, 'free', org));
    const held = chain.attest(changeOf('held', { group: '', resource: 'configmaps', name: 'held' }), 'alpha');
    chain.advance(3_600_000);
    const { txs, decisions } = chain.block(...free, held);
    expect(txs.map(({ result }) => result.decision)).toEqual(['WAITING', 'ADMITTED']);
    expect(decisions).toHaveLength(2);
  });

  test('although a second attestation has the same uid, or sixteen more do', () => {
    const chain = begun();
    const [own, other] = [attested(chain, 'c', 'alpha'), attested(chain, 'c', 'beta')];
    const false_ = Array.from({ length: 17 }, (_, i) =>
      attested(chain, 'c', 'alpha', { notAfterMs: chain.nowMs + 1_000 + i }),
    );
    chain.block(own);
    chain.block(...false_);
    expect(chain.block(other).txs[0]?.result.decision).toBe('ADMITTED');
    // Its own copy is in the log once.
    expect(chain.block(own).txs).toEqual([]);
  });

  test('also after another attestation of the same review and node', () => {
    const chain = begun();
    const own = attested(chain, 'c', 'alpha');
    expect(chain.block(attested(chain, 'other', 'alpha', { admissionUid: 'uid c' })).txs).toHaveLength(1);
    expect(chain.block(own).txs).toHaveLength(1);
  });

  test('with the key that its node had when it signed', () => {
    const chain = begun();
    const tx = attested(chain, 'c', 'alpha');
    expect(chain.verdict(rotation(chain, 'alpha', 'tx'))).toBe('DONE OK');
    expect(chain.block(tx).txs).toHaveLength(1);
  });

  test('a matched change of an earlier epoch is expired: its node did not know the policy', () => {
    const chain = begun();
    const tx = attested(chain, 'c', 'alpha');
    approved(chain);
    for (const org of ['alpha', 'beta', 'gamma']) say(chain, org);
    expect(chain.policies()).toHaveLength(1);
    expect(chain.block(tx).txs[0]?.result.decision).toBe('EXPIRED');
  });
});

test('only changes that nothing holds back are receiptable', () => {
  const chain = begun({
    policies: [{ name: 'production', spec: { ...SPEC, match: [{ ...SPEC.match[0], names: ['held'] }] } }],
  });
  const receiptable = (tx: Uint8Array) => chain.app.receiptable(tx);
  const tx = attested(chain, 'c', 'alpha');
  expect(receiptable(tx)).toMatchObject({ epoch: epoch(chain).from, node: 'alpha', hook: 'hook-0', hooks: 2 });
  const held = changeOf('held', { group: '', resource: 'configmaps', name: 'held' });
  expect(
    receiptable(
      chain.sign({
        kind: 'mutation',
        node: 'alpha' as ValidatorId,
        attestation: { ...held, admissionUid: 'u' },
        height: 1,
      }),
    ),
  ).toBeNull();
  // Without the block of its node, or with one of an earlier epoch, time counts.
  expect(receiptable(chain.attest(map('old'), 'alpha'))).toBeNull();
  expect(receiptable(attested(chain, 'c', 'alpha', { height: epoch(chain).from - 1 }))).toBeNull();
  approved(chain, { type: 'policy-delete', name: 'production', replaces: digestOf(chain) });
  expect(receiptable(tx)).toBeNull();
});

test('an attestation for a later block is not receiptable if its node has replaced its key before that block', () => {
  const chain = begun();
  const { height } = chain.app.info();
  const [present, ahead] = [height, height + 1].map((named) => attested(chain, 'c', 'alpha', { height: named }));
  expect(chain.app.checkTx(ahead!, chain.nowMs).ok).toBe(true);
  expect(chain.app.receiptable(ahead!)).toMatchObject({ height: height + 1 });
  expect(chain.verdict(rotation(chain, 'alpha', 'tx'))).toBe('DONE OK');
  expect([chain.app.receiptable(present!)?.height, chain.app.receiptable(ahead!)]).toEqual([height, null]);
  expect(chain.block(ahead!).txs).toEqual([]);
});

function digestOf(chain: TestChain): Hash {
  const [policy] = chain.policies();
  return policyDigest(sha256, 'production', parsePolicySpec(policy!.spec, 5));
}

test('older rules have no epochs', () => {
  const chain = begun({ appVersion: 5, params: {} });
  expect([chain.app.epoch(), chain.app.stateGet(EPOCH_KEY)]).toEqual([null, undefined]);
  expect(chain.app.checkTx(attested(chain, 'c', 'alpha'), chain.nowMs)).toMatchObject({ code: 'LEDGER_RULES' });
});
