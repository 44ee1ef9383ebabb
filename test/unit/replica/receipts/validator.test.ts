import { mkdtempSync, readdirSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { setImmediate as turn } from 'node:timers/promises';
import { describe, expect, onTestFinished, test, vi } from 'vitest';
import { ByteWriter } from '../../../../src/codec/index.ts';
import { nativeBackend } from '../../../../src/crypto/index.ts';
import { ChainError } from '../../../../src/errors/chain-error.ts';
import { transactionHash } from '../../../../src/ledger/index.ts';
import type { ExecutedBlock } from '../../../../src/ports/application.ts';
import { Mempool } from '../../../../src/replica/pool/mempool.ts';
import { ReceiptCompleteness } from '../../../../src/replica/receipts/completeness.ts';
import { openReceiptSpool } from '../../../../src/replica/receipts/open-spool.ts';
import { UncommittedReceipts, type ReceiptedChange } from '../../../../src/replica/receipts/uncommitted-receipts.ts';
import { encodeReceipt, receiptBytes } from '../../../../src/replica/receipts/receipt.ts';
import { Receipts } from '../../../../src/replica/receipts/receipts.ts';
import { nodeDisk } from '../../../../src/db/index.ts';
import type { Hash, ValidatorId } from '../../../../src/types/brand.ts';
import type { Epoch } from '../../../../src/modules/receipts/types.ts';
import { hashOf, ORGS, sha256, signerOf, validatorOf } from '../../state-machine/test-chain.ts';

const CHAIN = hashOf('chain');
const VALIDATORS = ORGS as readonly string[] as readonly ValidatorId[];
const CLOSING = { closing: { height: 4, atMs: 0 } };
const hashIn = (tx: Uint8Array): Hash => transactionHash(tx, sha256);

function receipted(name: string, more: Partial<ReceiptedChange> = {}): ReceiptedChange {
  const bytes = new TextEncoder().encode(name);
  return { epoch: 3, untilHeight: 1_003, txs: [{ hash: hashIn(bytes), bytes }], shares: [], ...more };
}

function folder(): string {
  const dir = mkdtempSync(join(tmpdir(), 'receipts-'));
  onTestFinished(() => rmSync(dir, { recursive: true, force: true }));
  return dir;
}

interface Start {
  readonly epoch?: Partial<Epoch>;
  readonly uncommitted?: readonly ReceiptedChange[];
  readonly isParticipating?: boolean;
  /** It ran with another list before. */
  readonly isListLost?: boolean;
  /** The code with which the state refuses every transaction. */
  readonly refusal?: string;
}

/** The validator alpha at height 5, in epoch 3. */
async function started({ epoch, uncommitted = [], isParticipating = true, isListLost = false, refusal }: Start = {}) {
  const state = {
    epoch: { from: 3, validators: VALIDATORS, closing: null, closed: [], waiting: [], ...epoch } as Epoch,
    set: ORGS.map(validatorOf),
    /** Peers that say that their receipts are committed. The others are silent. */
    answering: [] as readonly string[],
    height: 5,
    nowMs: 0,
    terms: { epoch: 3, node: 'beta', hook: 'a', hooks: 1, pair: 'pair', height: 5, untilHeight: 1_005 },
    isAwaited: false,
    published: Promise.resolve(),
  };
  const seen = { acts: [] as string[], lost: [] as Hash[], receipted: new Set<Hash>(), blockRequests: 0 };
  const spool = await openReceiptSpool(folder(), nodeDisk);
  const list = new UncommittedReceipts(spool, hashIn);
  if (uncommitted.length > 0) await list.add(uncommitted);
  const values = new Map<string, Uint8Array>();
  const local = {
    get: (key: string) => values.get(key),
    put: async (key: string, value: Uint8Array) => void values.set(key, value),
  };
  if (isListLost) await ReceiptCompleteness.open(local as never, 'an earlier list');
  const completeness = await ReceiptCompleteness.open(local as never, spool.id);
  const mempool = new Mempool(() => 0);
  const checkTx = (tx: Uint8Array) => ({
    ok: true as const,
    hash: hashIn(tx),
    org: 'beta',
    user: '',
    lane: 'normal' as const,
    bytes: tx.length,
    notAfterMs: 1e9,
    pair: null,
  });
  const receipts = new Receipts({
    chain: CHAIN,
    self: 'alpha',
    signer: () => signerOf('alpha vote'),
    verify: nativeBackend.verifyEd25519,
    app: {
      epoch: () => state.epoch,
      info: () => ({ height: state.height }),
      validators: () => state.set,
      receiptKey: (id: string) => validatorOf(id).voteKey,
      checkTx: (tx: Uint8Array) => (refusal === undefined ? checkTx(tx) : { ok: false, code: refusal }),
      receiptable: () => state.terms,
    },
    mempool,
    network: {
      send: () => undefined,
      broadcast: () => undefined,
      request: (id: string) =>
        new Promise((resolve) => state.answering.includes(id) && resolve(new ByteWriter().u64(5).finish())),
    },
    gossip: { pushSoon: () => undefined },
    submitter: {
      awaitsReceipts: (tx: Hash) => state.isAwaited && !seen.receipted.has(tx),
      receipted: (tx: Hash) => seen.receipted.add(tx),
    },
    list,
    completeness,
    isParticipating: () => isParticipating,
    publish: ({ act }: { readonly act: string }) => (seen.acts.push(act), state.published),
    onLost: (txs: readonly Hash[]) => seen.lost.push(...txs),
    onBlockNeeded: () => (seen.blockRequests += 1),
    now: () => state.nowMs,
  } as unknown as ConstructorParameters<typeof Receipts>[0]);
  onTestFinished(async () => {
    receipts.stop();
    await turn();
    await spool.close();
  });

  /** Whether it gives a receipt for an attestation that comes now. */
  const accepts = (content = 'change'): boolean => {
    const tx = new TextEncoder().encode(content);
    mempool.add(checkTx(tx), tx);
    receipts.onTransaction(hashIn(tx));
    return mempool.isPinned(hashIn(tx));
  };
  const commit = (decisions: readonly object[] = []): void => {
    state.height += 1;
    receipts.onCommitted({
      block: { header: { height: state.height } },
      txs: [],
      decisions,
    } as unknown as ExecutedBlock);
  };
  const check = async (): Promise<void> => {
    receipts.check();
    await turn();
  };
  return { receipts, list, completeness, state, seen, accepts, commit, check };
}

describe('P8 a validator gives a receipt', () => {
  test.each<[Start, boolean]>([
    [{}, true],
    [{ isParticipating: false }, false],
    [{ isListLost: true }, false],
  ])('only if it signs and knows what it uncommitted: %j', async (start, isGiven) => {
    expect((await started(start)).accepts()).toBe(isGiven);
  });

  test('while at least 900 blocks may contain the change', async () => {
    const { state, accepts } = await started();
    expect(
      [904, 905].map((untilHeight) => (Object.assign(state.terms, { untilHeight }), accepts(`until ${untilHeight}`))),
    ).toEqual([false, true]);
  });

  test('for attestations of up to 60,000 bytes', async () => {
    const { accepts } = await started();
    expect([60_001, 60_000].map((length) => accepts('x'.repeat(length)))).toEqual([false, true]);
  });

  test('for eight attempts at one change, and no more', async () => {
    const { accepts } = await started();
    expect(Array.from({ length: 9 }, (_, i) => accepts(`attempt ${i}`)).indexOf(false)).toBe(8);
  });
});

describe('P2 a validator', () => {
  test.each<[string, Start]>([
    ['does not sign', { epoch: CLOSING, isParticipating: false }],
    ['is not one of the epoch', { epoch: { ...CLOSING, validators: VALIDATORS.slice(1) } }],
    ['has closed it already', { epoch: { ...CLOSING, closed: VALIDATORS.slice(0, 1) } }],
  ])('closes no epoch if it %s', async (_why, start) => {
    const { check, list, seen } = await started(start);
    await check();
    expect([list.closedEpoch === 3, seen.acts]).toEqual([false, []]);
  });

  test('closes no epoch while a receipt is on its way to the disk', async () => {
    const { accepts, state, check, list } = await started();
    accepts();
    state.epoch = { ...state.epoch, ...CLOSING };
    await check();
    expect(list.closedEpoch).not.toBe(3);
  });

  test('reports that it has closed an epoch once, while that report waits for its block', async () => {
    const { check, state, seen } = await started({ epoch: CLOSING });
    state.published = new Promise(() => undefined);
    await check();
    await vi.waitFor(() => expect(seen.acts).toEqual(['closed']), { timeout: 30_000, interval: 2 });
    await check();
    expect(seen.acts).toEqual(['closed']);
  });

  test('that has lost its list asks for a new epoch once a minute, and knows only later epochs', async () => {
    const { check, state, seen, completeness } = await started({ isListLost: true });
    const counts = [];
    for (state.nowMs of [0, 60_000, 60_001]) {
      await check();
      counts.push(seen.acts.length);
    }
    expect([counts, [2, 3, 4].map((epoch) => completeness.isCompleteIn(epoch))]).toEqual([
      [1, 1, 2],
      [false, false, true],
    ]);
  });

  test.each([1, 2, 3])('of %i, which every quorum needs, continues after it has lost its list', async (count) => {
    const start = { isListLost: true, epoch: { validators: VALIDATORS.slice(0, count) } };
    expect((await started(start)).accepts()).toBe(true);
    const { check, receipts, seen } = await started({ ...start, epoch: { ...start.epoch, ...CLOSING } });
    expect(await receipts.serve()).toEqual(new ByteWriter().u64(5).finish());
    await check();
    await vi.waitFor(() => expect(seen.acts).toEqual(['closed']), { timeout: 30_000, interval: 2 });
  });

  test('that does not sign tells nobody that its receipts are committed', async () => {
    await expect((await started({ isParticipating: false })).receipts.serve()).rejects.toMatchObject({
      code: 'NODE_NOT_READY',
    });
  });

  test('that stops with an uncommitted receipt does not say that it is in the log', async () => {
    const { receipts } = await started({ uncommitted: [receipted('one')] });
    const answer = receipts.serve();
    receipts.stop();
    await expect(answer).rejects.toMatchObject({ code: 'NODE_NOT_READY' });
  });

  test('without uncommitted receipts answers without asking for a block', async () => {
    const { receipts, seen } = await started();
    expect([await receipts.serve(), seen.blockRequests]).toEqual([new ByteWriter().u64(5).finish(), 0]);
  });
});

describe('P8 a node knows that every allowed change is in the log', () => {
  /** Far less than one question lasts. */
  const SOON_MS = 200;
  const without = (count: number): Partial<Epoch> => ({
    ...CLOSING,
    validators: VALIDATORS.slice(0, count),
    closed: VALIDATORS.slice(count - 1, count),
  });

  test.each([
    [2, [], true],
    [3, ['beta'], true],
    [3, [], false],
    [4, ['beta'], true],
    [4, ['delta'], false],
  ])('after one of %i replicas has left, if %j answer: %s', async (count, answering, isKnown) => {
    const { receipts, state } = await started({ epoch: without(count) });
    Object.assign(state, { answering, set: state.set.slice(0, count - 1) });
    expect(await receipts.settled(SOON_MS)).toBe(isKnown);
  });

  test('not from the report of a validator that stays, which may have given receipts in a later epoch', async () => {
    const { receipts } = await started({ epoch: without(2) });
    expect(await receipts.settled(SOON_MS)).toBe(false);
  });

  test('as soon as the replica that it waits for has left', async () => {
    const { receipts, state, commit } = await started({ epoch: { validators: VALIDATORS.slice(0, 2) } });
    const isKnown = receipts.settled(SOON_MS);
    await turn();
    Object.assign(state, { epoch: { ...state.epoch, ...without(2) }, set: state.set.slice(0, 1) });
    commit();
    expect(await isKnown).toBe(true);
  });

  test('from the validators of the next epoch, if that begins while it asks', async () => {
    const { receipts, state, commit } = await started({ epoch: { validators: VALIDATORS.slice(0, 2) } });
    state.answering = ['gamma', 'delta'];
    const isKnown = receipts.settled(SOON_MS);
    await turn();
    state.epoch = { ...state.epoch, from: 6, validators: VALIDATORS };
    commit();
    expect(await isKnown).toBe(true);
  });
});

describe('an uncommitted receipt', () => {
  test('is kept after a restart only if a later block of this epoch may contain its change', async () => {
    const kept = receipted('kept', { untilHeight: 6 });
    const { list } = await started({
      uncommitted: [receipted('passed', { untilHeight: 5 }), receipted('earlier', { epoch: 2 }), kept],
    });
    expect(list.changes).toEqual([kept]);
  });

  test.each([
    ['LEDGER_DUPLICATE', 0],
    ['LEDGER_PLACE', 1],
  ])('whose change the state refuses with %s leaves %i in the list', async (refusal, count) => {
    expect((await started({ uncommitted: [receipted('one')], refusal })).list.changes).toHaveLength(count);
  });

  test('ends with its epoch only when the block that ends it is durable', async () => {
    const { state, commit, list } = await started({ uncommitted: [receipted('one')] });
    state.epoch = { ...state.epoch, from: 7 };
    expect([6, 7].map(() => (commit(), list.changes.length))).toEqual([1, 0]);
  });

  test('is reported as lost after the last block that may contain it', async () => {
    const { commit, seen } = await started({ uncommitted: [receipted('one', { untilHeight: 6 })] });
    expect([6, 7].map(() => (commit(), seen.lost.length))).toEqual([0, 1]);
  });

  test('is not deleted because the disk fails for a moment', async () => {
    const dir = folder();
    await (await openReceiptSpool(dir, nodeDisk)).close();
    const names = readdirSync(dir);
    const failing = { ...nodeDisk, open: () => Promise.reject(new ChainError('STORE_IO', { path: dir } as never)) };
    await expect(openReceiptSpool(dir, failing)).rejects.toMatchObject({ code: 'STORE_IO' });
    expect(readdirSync(dir)).toEqual(names);
  });
});

describe('the node of a hook', () => {
  test.each([
    ['ADMITTED', 0],
    ['REFUSED', 1],
  ])(
    'answers with a quorum of receipts; if a block then says %s, it reports %i changes as lost',
    async (decision, count) => {
      const { receipts, state, seen, commit, check } = await started();
      const tx = hashOf('tx');
      state.isAwaited = true;
      for (const from of VALIDATORS.slice(1)) {
        const signature = signerOf(`${from} vote`).sign(receiptBytes(CHAIN, 3, [tx]));
        const frame = new ByteWriter()
          .u8(1)
          .bytes(encodeReceipt({ epoch: 3, txs: [tx], signature }))
          .finish();
        expect(receipts.onFrame(from, frame)).toBe(true);
      }
      await check();
      commit([{ tx, result: { decision } }]);
      expect([[...seen.receipted], seen.lost.length]).toEqual([[tx], count]);
    },
  );

  test.each([
    [true, 1],
    [false, 0],
  ])('asks for a block if a change still waits for receipts: %s', async (isAwaited, blockRequests) => {
    const { accepts, state, seen } = await started({ isParticipating: false });
    state.isAwaited = isAwaited;
    vi.useFakeTimers({ toFake: ['setTimeout', 'clearTimeout'] });
    onTestFinished(() => void vi.useRealTimers());
    accepts();
    vi.runAllTimers();
    expect(seen.blockRequests).toBe(blockRequests);
  });
});
