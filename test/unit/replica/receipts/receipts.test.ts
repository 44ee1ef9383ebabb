import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { describe, expect, onTestFinished, test, vi } from 'vitest';
import { nativeBackend } from '../../../../src/crypto/index.ts';
import { ByteWriter } from '../../../../src/codec/index.ts';
import { transactionHash } from '../../../../src/ledger/index.ts';
import type { ExecutedBlock } from '../../../../src/ports/application.ts';
import type { Receiptable } from '../../../../src/ports/ledger-reader.ts';
import { Mempool } from '../../../../src/replica/pool/mempool.ts';
import { ReceiptTimeout } from '../../../../src/replica/receipts/receipt-timeout.ts';
import { lostAfter } from '../../../../src/replica/receipts/completeness.ts';
import { openReceiptSpool } from '../../../../src/replica/receipts/open-spool.ts';
import { UncommittedReceipts, type ReceiptedChange } from '../../../../src/replica/receipts/uncommitted-receipts.ts';
import { ReceiptCounter } from '../../../../src/replica/receipts/receipt-counter.ts';
import { decodeReceipt, encodeReceipt, receiptBytes } from '../../../../src/replica/receipts/receipt.ts';
import { ReceiptIssuer } from '../../../../src/replica/receipts/receipt-issuer.ts';
import { Receipts } from '../../../../src/replica/receipts/receipts.ts';
import { nodeDisk, type Spool } from '../../../../src/db/index.ts';
import type { Epoch } from '../../../../src/modules/receipts/types.ts';
import type { Validator } from '../../../../src/types/chain.ts';
import type { Hash, ValidatorId } from '../../../../src/types/brand.ts';
import { hashOf, ORGS, sha256, signerOf, validatorOf } from '../../state-machine/test-chain.ts';

const bytesOf = (name: string): Uint8Array => new TextEncoder().encode(name);
const hashIn = (tx: Uint8Array): Hash => transactionHash(tx, sha256);
const txOf = (name: string) => ({ hash: hashIn(bytesOf(name)), bytes: bytesOf(name) });
const change = (name: string, more: Partial<ReceiptedChange> = {}): ReceiptedChange => ({
  epoch: 3,
  untilHeight: 1_003,
  txs: [txOf(`${name} a`), txOf(`${name} b`)],
  shares: [],
  ...more,
});
const folder = (): string => {
  const dir = mkdtempSync(join(tmpdir(), 'owed-'));
  onTestFinished(() => rmSync(dir, { recursive: true, force: true }));
  return dir;
};

describe('an uncommitted receipt', () => {
  test('is there after a restart, until all its attestations are in the log', async () => {
    const dir = folder();
    const first = await openReceiptSpool(dir, nodeDisk);
    const list = new UncommittedReceipts(first, hashIn);
    await list.add([change('one'), change('two')]);
    list.recorded([txOf('one a').hash, txOf('one b').hash, txOf('two a').hash]);
    expect(list.changes).toEqual([change('two')]);
    await first.close();
    const again = await openReceiptSpool(dir, nodeDisk);
    expect(again.id).toBe(first.id);
    const after = new UncommittedReceipts(again, hashIn);
    expect(after.changes).toContainEqual(change('two'));
    after.recorded([txOf('two b').hash]);
    expect(after.changes).toContainEqual(change('two'));
    after.recorded([txOf('two a').hash]);
    expect(after.changes.filter(({ txs }) => txs[0]?.hash === txOf('two a').hash)).toEqual([]);
    await again.close();
  });

  test('is there with the closed epoch, until the next one begins', async () => {
    const dir = folder();
    const first = await openReceiptSpool(dir, nodeDisk);
    await new UncommittedReceipts(first, hashIn).close(3);
    await first.close();
    const again = await openReceiptSpool(dir, nodeDisk);
    const list = new UncommittedReceipts(again, hashIn);
    expect(list.closedEpoch).toBe(3);
    list.begun(3);
    expect(list.closedEpoch).toBe(3);
    list.begun(9);
    expect(list.closedEpoch).toBeNull();
    await again.close();
  });

  test('stays on disk when other entries go just before its position is known', async () => {
    const dropped: number[] = [];
    const spool = {
      first: 0,
      next: 0,
      count: 0,
      oldest: () => [],
      drop: (before: number) => void dropped.push(before),
    };
    const append = async (): Promise<number> => (spool.next += 1) - 1;
    const list = new UncommittedReceipts(Object.assign(spool, { append }) as unknown as Spool, hashIn);
    const adding = list.add([change('one')]);
    list.recorded([]);
    await adding;
    expect(dropped).toEqual([]);
  });

  test('a missing list is another list', async () => {
    const spools = await Promise.all([folder(), folder()].map((dir) => openReceiptSpool(dir, nodeDisk)));
    expect(spools[0]?.id).not.toBe(spools[1]?.id);
    await Promise.all(spools.map((spool) => spool.close()));
  });
});

test.each<[string, number | null, string, string, number | null]>([
  ['nothing happened', -1, '', '', -1],
  ['a new store', -1, '', '{"reason":"empty","through":null}', null],
  ['the founding of the chain', null, '{"reason":"empty","through":null}', '{"reason":"empty","through":0}', -1],
  [
    'it knows how far it may have signed',
    null,
    '{"reason":"empty","through":null}',
    '{"reason":"empty","through":7}',
    null,
  ],
  ['a backup', 5, '{"reason":"empty","through":0}', '{"reason":"restored","through":null}', null],
  ['a backup, and the operator knows the height', 5, '', '{"reason":"restored","through":9}', null],
  ['the same backup at the next start', 5, '{"reason":"restored","through":9}', '{"reason":"restored","through":9}', 5],
])('a node forgets its receipts or not: %s', (_what, lostIn, before, past, after) => {
  expect(lostAfter({ past: before, lostIn }, past)).toBe(after);
});

const EPOCH: Epoch = { from: 3, validators: ORGS as unknown as ValidatorId[], closing: null, closed: [], waiting: [] };

/** A validator that gives receipts; its disk syncs when the test says so. */
function giver({ closed = null as number | null, mayIssue = true, epoch = EPOCH, height = 10 } = {}) {
  const syncs: (() => void)[] = [];
  const sent: { readonly txs: readonly Hash[]; readonly to: readonly string[] }[] = [];
  let next = 0;
  const spool = {
    first: 0,
    next: 0,
    count: 0,
    oldest: () => [],
    drop: () => undefined,
    append: (entries: readonly Uint8Array[]) =>
      new Promise<number>((resolve) => syncs.push(() => resolve((next += entries.length)))),
  } as unknown as Spool;
  const list = new UncommittedReceipts(spool, hashIn);
  if (closed !== null) void list.close(closed);
  syncs.length = 0;
  const mempool = new Mempool(() => 0);
  const terms = new Map<string, Receiptable | null>();
  const receiptable = vi.fn((tx: Uint8Array) => terms.get(hashIn(tx)) ?? null);
  const issuer = new ReceiptIssuer({
    self: 'alpha' as ValidatorId,
    app: { epoch: () => epoch, receiptable },
    height: () => height,
    mempool,
    list,
    mayIssue: () => mayIssue,
    send: (_epoch, txs, to) => void sent.push({ txs, to: [...to] }),
    fatal: (error) => {
      throw error;
    },
  });
  const arrive = (name: string, node: 'alpha' | 'beta', more: Partial<Receiptable> | null = {}, copy = ''): void => {
    const pair = hashOf(name);
    const { hash, bytes } = txOf(`${name} ${node}${copy}`);
    const own = {
      epoch: 3,
      node: node as ValidatorId,
      hook: `hook of ${node}`,
      hooks: 2,
      pair,
      cluster: 'prod',
      user: 'ann',
    };
    terms.set(hash, more === null ? null : { ...own, height, untilHeight: height + 1_000, ...more });
    const check = {
      ok: true as const,
      hash,
      org: node,
      user: 'ann',
      lane: 'normal' as const,
      bytes: bytes.length,
      notAfterMs: 1e9,
    };
    mempool.add({ ...check, pair: { key: pair, witnesses: 2 } }, bytes);
    issuer.consider(hash);
  };
  const both = (name: string, more: Partial<Receiptable> | null = {}): void => {
    arrive(name, 'alpha', more);
    arrive(name, 'beta', more);
  };
  const commit = (): void => {
    height += 1;
    issuer.onCommitted();
  };
  return { arrive, both, commit, receiptable, syncs, sent, list, mempool };
}
const turn = (): Promise<void> => new Promise((resolve) => setImmediate(resolve));

describe('P8: a receipt', () => {
  test('is sent when the change is on disk, to the nodes of its hooks; changes of one turn share a sync and a receipt', async () => {
    const { arrive, both, syncs, sent, mempool } = giver();
    arrive('one', 'alpha');
    await turn();
    expect([syncs.length, sent]).toEqual([0, []]);
    arrive('one', 'beta');
    both('two');
    await turn();
    expect([syncs.length, sent.length, mempool.neededInMs]).toEqual([1, 0, 500]);
    syncs[0]?.();
    await turn();
    expect(sent).toEqual([
      { txs: expect.arrayContaining([txOf('one alpha').hash, txOf('two beta').hash]) as Hash[], to: ['beta', 'alpha'] },
    ]);
    expect(sent[0]?.txs).toHaveLength(4);
  });

  test.each<[string, Parameters<typeof giver>[0], Partial<Receiptable> | null]>([
    ['a policy matches the change, or the rules are about to change', {}, null],
    ['it has closed the epoch', { closed: 3 }, {}],
    ['it does not sign, is behind, or has lost its list', { mayIssue: false }, {}],
    ['it is no validator of the epoch', { epoch: { ...EPOCH, validators: ['beta' as ValidatorId] } }, {}],
    ['the change has few blocks of its inclusion window left', {}, { untilHeight: 900 }],
  ])('is not given if %s', async (_why, state, terms) => {
    const { both, syncs, mempool } = giver(state);
    both('one', terms);
    await turn();
    expect([syncs.length, mempool.neededInMs]).toEqual([0, 0]);
  });

  test.each(['first', 'second'])('waits for the block that the %s attestation names', async (which) => {
    const { arrive, commit, list } = giver({ height: 10 });
    arrive('one', 'alpha', which === 'first' ? { height: 12 } : {});
    arrive('one', 'beta', which === 'second' ? { height: 12 } : {});
    commit();
    await turn();
    expect(list.changes).toEqual([]);
    commit();
    await turn();
    expect(list.changes).toHaveLength(1);
  });

  test('is given once if both attestations were early', async () => {
    const { both, commit, list } = giver({ height: 10 });
    both('one', { height: 11 });
    commit();
    await turn();
    expect(list.changes).toHaveLength(1);
  });

  test('checks each copy once that a faulty node sends of its attestation', async () => {
    const { arrive, receiptable, list } = giver();
    for (let i = 0; i < 200; i += 1) arrive('one', 'beta', {}, `copy ${i}`);
    arrive('one', 'alpha');
    await turn();
    expect(list.changes).toHaveLength(1);
    expect(receiptable.mock.calls.length).toBeLessThanOrEqual(202);
  });

  test('one user gets no more than half of the room', async () => {
    const { both, list } = giver();
    for (let i = 0; i < 300; i += 1) both(`change ${i}`);
    await turn();
    expect(list.changes).toHaveLength(128);
  });
});

describe('P2: a hook counts receipts', () => {
  const tx = hashOf('tx');
  const chain = hashOf('chain');
  const signed = (org: string, epoch = 3, txs = [tx]) => ({
    epoch,
    txs,
    signature: signerOf(`${org} vote`).sign(receiptBytes(chain, epoch, txs)),
  });
  const counting = (key: 'voteKey' | 'checkpointKey' = 'voteKey') => {
    const answered: Hash[] = [];
    const lost: Hash[] = [];
    const count = new ReceiptCounter({
      chain,
      self: 'epsilon' as ValidatorId,
      app: {
        epoch: () => EPOCH,
        validators: () => ORGS.map((org): Validator => validatorOf(org)),
        receiptKey: (id) => validatorOf(id)[key],
      },
      submitter: {
        awaitsReceipts: (hash) => hash === tx && answered.length === 0,
        receipted: (hash) => void answered.push(hash),
      },
      verify: nativeBackend.verifyEd25519,
      onLost: (hash) => void lost.push(hash),
    });
    const from = (org: string, receipt = signed(org)): boolean =>
      count.onReceipt(org as ValidatorId, decodeReceipt(encodeReceipt(receipt)));
    return { count, from, answered, lost };
  };

  test('of a quorum of different validators', () => {
    const { from, answered } = counting();
    for (const org of ['alpha', 'beta', 'beta', 'alpha']) expect(from(org)).toBe(true);
    expect(answered).toEqual([]);
    from('gamma');
    expect(answered).toEqual([tx]);
  });

  test('on CometBFT by their checkpoint keys, without blaming a peer that may have just replaced its own', () => {
    const { from, answered } = counting('checkpointKey');
    for (const org of ORGS) expect(from(org)).toBe(true);
    expect(answered).toEqual([]);
    for (const org of ORGS)
      from(org, { ...signed(org), signature: signerOf(`${org} checkpoint`).sign(receiptBytes(chain, 3, [tx])) });
    expect(answered).toEqual([tx]);
  });

  test('of its own epoch only, with valid signatures, and of validators only', () => {
    const { from, answered } = counting();
    from('alpha');
    from('beta');
    expect(from('gamma', signed('gamma', 2))).toBe(true);
    expect(from('zeta')).toBe(true);
    expect(from('gamma', signed('delta'))).toBe(false);
    expect(from('gamma', { ...signed('gamma', 3, [hashOf('other')]), txs: [tx] })).toBe(false);
    expect(answered).toEqual([]);
  });

  test('not of an earlier epoch, even from all validators', () => {
    const { from, answered } = counting();
    for (const org of ORGS) from(org, signed(org, 2));
    expect(answered).toEqual([]);
  });

  test('and reports if a block decides otherwise', () => {
    const { from, count, lost } = counting();
    for (const org of ORGS) from(org);
    count.onCommitted({ decisions: [{ tx, leaf: 1, result: { decision: 'REFUSED' } }] } as unknown as ExecutedBlock);
    expect(lost).toEqual([tx]);
  });
});

test('a hook waits longer for receipts where they are slow, and asks for a block sooner where they do not come', () => {
  const timeout = new ReceiptTimeout();
  const [one, two] = [hashOf('one'), hashOf('two')];
  timeout.receipted(one);
  timeout.recorded([one]);
  expect(timeout.ms).toBe(100);
  for (const ms of [200, 400, 400]) {
    timeout.ended([one, two]);
    timeout.receipted(one);
    timeout.receipted(two);
    timeout.recorded([one, two]);
    expect(timeout.ms).toBe(ms);
  }
  for (const ms of [200, 100, 100]) {
    timeout.ended([one, two]);
    timeout.recorded([two, one]);
    expect(timeout.ms).toBe(ms);
  }
});

describe('P2: a validator', () => {
  const running = async ({ epoch = EPOCH, heights = {} as Record<string, number>, isCompleteIn = true } = {}) => {
    const said: string[] = [];
    const asked: string[] = [];
    const pushed: Hash[] = [];
    let height = 5;
    const spool = await openReceiptSpool(folder(), nodeDisk);
    onTestFinished(() => spool.close());
    const list = new UncommittedReceipts(spool, hashIn);
    const mempool = new Mempool(() => 0);
    const checkTx = (tx: Uint8Array) => ({
      ok: true,
      hash: hashIn(tx),
      org: 'beta',
      user: '',
      lane: 'normal',
      pair: null,
    });
    const terms = { epoch: 3, node: 'beta', hook: 'a', hooks: 1, pair: 'pair', height: 6, untilHeight: 1_006 };
    const receipts = new Receipts({
      self: 'alpha' as ValidatorId,
      app: {
        epoch: () => epoch,
        validators: () => ORGS.map(validatorOf),
        info: () => ({ height }),
        checkTx,
        receiptable: () => terms,
      },
      mempool,
      network: {
        request: async (id: string) => {
          asked.push(id);
          return new ByteWriter().u64(heights[id] ?? 0).finish();
        },
      },
      gossip: { pushSoon: (hash: Hash) => pushed.push(hash) },
      submitter: { awaitsReceipts: () => false },
      list,
      completeness: { isCompleteIn: () => isCompleteIn, isParticipating: async () => undefined },
      isParticipating: () => true,
      publish: async ({ act }: { readonly act: string }) => void said.push(act),
      onBlockNeeded: () => undefined,
      now: () => 0,
    } as unknown as ConstructorParameters<typeof Receipts>[0]);
    onTestFinished(() => receipts.stop());
    const commit = (...txs: readonly Hash[]): void => {
      height += 1;
      const block = { header: { height } };
      receipts.onCommitted({ block, txs: txs.map((hash) => ({ hash })), decisions: [] } as unknown as ExecutedBlock);
    };
    return { receipts, list, spool, mempool, said, asked, pushed, commit };
  };

  test.each([
    ['its own webhook needs no signature', 'alpha', ['allowed']],
    ['another node is signed and sent', 'beta', ['signed', 'sent to beta']],
  ])('gives receipts: one for %s', async (_what, node, expected) => {
    const spool = await openReceiptSpool(folder(), nodeDisk);
    onTestFinished(() => spool.close());
    const done: string[] = [];
    const mempool = new Mempool(() => 0);
    const terms = { epoch: 3, node, hook: 'a', hooks: 1, pair: 'pair', height: 5, untilHeight: 1_005 };
    const epoch = { ...EPOCH, validators: ['alpha'] };
    const sign = (): Uint8Array => {
      done.push('signed');
      return new Uint8Array(64);
    };
    const receipts = new Receipts({
      chain: hashOf('chain'),
      self: 'alpha',
      signer: () => ({ sign }),
      app: {
        epoch: () => epoch,
        validators: () => ORGS.map(validatorOf),
        info: () => ({ height: 5 }),
        receiptable: () => terms,
        receiptKey: () => 'key',
      },
      mempool,
      network: { send: (to: string) => done.push(`sent to ${to}`), broadcast: () => undefined },
      submitter: { awaitsReceipts: () => node === 'alpha' && done.length === 0, receipted: () => done.push('allowed') },
      list: new UncommittedReceipts(spool, hashIn),
      completeness: { isCompleteIn: () => true },
      isParticipating: () => true,
      onBlockNeeded: () => undefined,
      fatal: (error: Error) => done.push(error.message),
    } as unknown as ConstructorParameters<typeof Receipts>[0]);
    onTestFinished(() => receipts.stop());
    const { hash, bytes } = txOf('change');
    const place = { org: node, user: '', lane: 'normal', notAfterMs: 1e9, pair: null } as const;
    mempool.add({ ok: true, hash, bytes: bytes.length, ...place } as never, bytes);
    receipts.onTransaction(hash);
    await vi.waitFor(() => expect(done).toEqual(expected), 30_000);
  });

  test('closes an epoch when all its receipts are committed', async () => {
    const { receipts, list, said, commit } = await running({ epoch: { ...EPOCH, closing: { height: 4, atMs: 0 } } });
    await list.add([change('one')]);
    receipts.check();
    await turn();
    commit(txOf('one a').hash);
    await turn();
    expect([said, list.closedEpoch]).toEqual([[], null]);
    commit(txOf('one b').hash);
    await vi.waitFor(() => expect(said).toEqual(['closed']), 30_000);
    expect(list.closedEpoch).toBe(3);
  });

  test('says that it has closed an epoch only when its disk has that', async () => {
    const { receipts, spool, said } = await running({ epoch: { ...EPOCH, closing: { height: 4, atMs: 0 } } });
    let sync = (_place: number): void => undefined;
    vi.spyOn(spool, 'append').mockReturnValueOnce(new Promise((resolve) => (sync = resolve)));
    receipts.check();
    await turn();
    expect(said).toEqual([]);
    sync(spool.next);
    await turn();
    expect(said).toEqual(['closed']);
  });

  test.each([
    ['asks for a new epoch', null, ['renew']],
    ['does not close one', { height: 4, atMs: 0 }, []],
  ])('that has lost its list %s, and never reports its receipts as committed', async (_what, closing, acts) => {
    const { receipts, list, said } = await running({ epoch: { ...EPOCH, closing }, isCompleteIn: false });
    receipts.check();
    await turn();
    expect([said, list.closedEpoch === EPOCH.from]).toEqual([acts, false]);
    await expect(receipts.serve()).rejects.toMatchObject({ code: 'NODE_NOT_READY' });
  });

  test('receipts a change that came one block too early as soon as it has that block', async () => {
    const { receipts, mempool, commit } = await running();
    const { hash, bytes } = txOf('early');
    mempool.add(
      { ok: true, hash, org: 'beta', user: '', lane: 'normal', bytes: bytes.length, notAfterMs: 1e9, pair: null },
      bytes,
    );
    receipts.onTransaction(hash);
    expect(mempool.isPinned(hash)).toBe(false);
    commit();
    expect(mempool.isPinned(hash)).toBe(true);
    // Before it signs the receipt: this validator has no key.
    receipts.stop();
  });

  test('pins its uncommitted receipts in its pool again, and sends them to its peers', async () => {
    const { receipts, list, mempool, pushed } = await running();
    await list.add([change('one')]);
    receipts.check();
    expect(mempool.batch(1_000, 10, 0)).toEqual([bytesOf('one a'), bytesOf('one b')]);
    expect(pushed).toEqual([txOf('one a').hash, txOf('one b').hash]);
  });

  test('proposes the oldest receipted change first, whoever made it, so that newer changes cannot delay it beyond its inclusion window', async () => {
    const { mempool } = await running();
    for (const name of ['busy 1', 'busy 2', 'busy 3', 'calm 1']) {
      const { hash, bytes } = txOf(name);
      const place = { org: 'beta', user: name.slice(0, 4), lane: 'normal', notAfterMs: 0, pair: null } as const;
      mempool.addPinned({ ok: true, hash, bytes: bytes.length, ...place } as never, bytes);
    }
    expect(mempool.batch(1_000, 3, 0)).toEqual(['busy 1', 'busy 2', 'busy 3'].map(bytesOf));
  });

  test('answers with its height when the receipts that it had at the request are committed', async () => {
    const { receipts, list, commit } = await running();
    await list.add([change('one')]);
    const answer = receipts.serve();
    await list.add([change('later')]);
    commit(txOf('one a').hash);
    await turn();
    commit(txOf('one b').hash);
    expect(await answer).toEqual(new ByteWriter().u64(7).finish());
  });

  test('knows what was allowed when it has the blocks of a quorum without uncommitted receipts, whatever one of them says', async () => {
    const { receipts, commit } = await running({ heights: { beta: 7, gamma: 7, delta: 1e9 } });
    expect(await receipts.settled(20)).toBe(false);
    const isSettled = receipts.settled(5_000);
    commit();
    commit();
    expect(await isSettled).toBe(true);
  });

  test('asks again while its caller has time, and no longer', async () => {
    const { receipts, asked, commit } = await running({ heights: { beta: 6, gamma: 6, delta: 6 } });
    vi.useFakeTimers({ toFake: ['setTimeout', 'clearTimeout'] });
    onTestFinished(() => void vi.useRealTimers());
    const impatient = receipts.settled(3_000);
    await vi.advanceTimersByTimeAsync(60_000);
    expect([await impatient, asked.length]).toEqual([false, 6]);
    const patient = receipts.settled(8_000);
    await vi.advanceTimersByTimeAsync(5_000);
    commit();
    expect(await patient).toBe(true);
  });

  test('counts an answer that comes after it has asked again, because on a slow chain every answer does', async () => {
    const { receipts, list, commit } = await running({ heights: { delta: 1e9 } });
    await list.add([change('one')]);
    vi.useFakeTimers({ toFake: ['setTimeout', 'clearTimeout'] });
    onTestFinished(() => void vi.useRealTimers());
    const isSettled = receipts.settled(3_500);
    await vi.advanceTimersByTimeAsync(1_000);
    await list.add([change('later')]);
    await vi.advanceTimersByTimeAsync(2_000);
    commit(txOf('one a').hash, txOf('one b').hash);
    await vi.advanceTimersByTimeAsync(1_000);
    expect(await isSettled).toBe(true);
  });

  test('asks once for all who want to know at the same time', async () => {
    const { receipts, asked } = await running();
    const all = Array.from({ length: 100 }, () => receipts.settled(5_000));
    expect(new Set(await Promise.all(all))).toEqual(new Set([true]));
    expect(asked).toHaveLength(3);
    expect(await receipts.settled(5_000)).toBe(true);
    expect(asked).toHaveLength(6);
  });
});

test('a damaged frame is refused', () => {
  expect(() => decodeReceipt(new ByteWriter().u64(3).u16(2).bytes(new Uint8Array(64)).finish())).toThrow();
});

test.each([
  ['nothing is known about its past now', '{"reason":"restored","through":9}', '', 5],
  [
    'an empty store is replaced by a backup',
    '{"reason":"empty","through":null}',
    '{"reason":"restored","through":9}',
    null,
  ],
])('what a node has forgotten if %s', (_what, before, past, after) => {
  expect(lostAfter({ past: before, lostIn: 5 }, past)).toBe(after);
});
