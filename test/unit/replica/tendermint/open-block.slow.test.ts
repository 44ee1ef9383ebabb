import { cpSync } from 'node:fs';
import { setImmediate as turn } from 'node:timers/promises';
import { describe, expect, onTestFinished, test, vi } from 'vitest';
import { nodeDisk, openDatabaseForReading, openWal, type Disk } from '../../../../src/db/index.ts';
import { decodeLeaf, transactionHash } from '../../../../src/ledger/index.ts';
import type { ConsensusHost } from '../../../../src/replica/host.ts';
import type { SubmitOutcome } from '../../../../src/replica/pool/submitter.ts';
import { BURST, openMs } from '../../../../src/replica/tendermint/open-block.ts';
import type { ValidatorId } from '../../../../src/types/brand.ts';
import { SINCE_VERSION } from '../../../../src/types/rules.ts';
import { alone, changeOf, sha256, signerOf, START_MS, type TestChain } from '../../state-machine/test-chain.ts';
import { hosted } from '../hosted.ts';
import { temporaryFolder } from '../snapshot/snapshot-fixture.ts';

type Committed = Extract<SubmitOutcome, { kind: 'committed' }>;

const node = 'alpha' as ValidatorId;
const policy = {
  clusters: ['*'],
  match: [{ resources: [{ group: 'apps', resource: 'deployments' }], namespaces: ['prod-*'] }],
  require: { approvals: 1 },
};
const changes = Array.from({ length: 40 }, (_, i) => changeOf(`image ${i}`, { name: `web-${i}`, uid: `uid-${i}` }));

/** The only node of a chain, on a real disk. Its clock and timers stand still. `cost` counts the syncs of its log, and its signatures of blocks. */
async function start(chain: TestChain, dir = temporaryFolder(), afterSync = (): void => undefined) {
  const cost = { syncs: 0, signatures: 0 };
  const disk: Disk = {
    ...nodeDisk,
    async open(path, options) {
      const file = await nodeDisk.open(path, options);
      const sync = file.sync.bind(file);
      const counted = async (): Promise<void> => {
        cost.syncs += 1;
        await sync();
        afterSync();
      };
      // Spare segments are prepared in the background.
      return path.includes('spare-') ? file : Object.assign(file, { sync: counted });
    },
  };
  const key = signerOf('alpha vote');
  const sign = (message: Uint8Array): Uint8Array => {
    cost.signatures += 1;
    return key.sign(message);
  };
  const vote = { ...key, sign };
  const world = { openWal: ((path, options) => openWal(path, { ...options, disk })) as typeof openWal };
  const { host, stop, fatal } = await hosted(dir, undefined, { chain, vote, world });
  // The database writes the last blocks after a timer, and timers of the test stand still.
  const end = async (): Promise<void> => {
    const run = { isOver: false };
    const stopped = stop().finally(() => (run.isOver = true));
    for (; !run.isOver && vi.isFakeTimers(); await turn()) vi.advanceTimersByTime(1);
    await stopped;
  };
  onTestFinished(end);
  return { host, end, dir, cost, fatal };
}

/** A node whose members have approved all `changes`. */
async function approved(receipts = true, appVersion: number = SINCE_VERSION.openBlocks) {
  vi.useFakeTimers({
    now: START_MS,
    toFake: ['Date', 'performance', 'setTimeout', 'clearTimeout', 'setInterval', 'clearInterval'],
  });
  onTestFinished(() => void vi.useRealTimers());
  const policies = [{ name: 'production', spec: policy }];
  const chain = alone({ orgs: ['alpha'], appVersion, policies, ...(receipts && { params: { receipts } }) }).ready();
  chain.propose('alpha', changes);
  chain.held(1, ['alpha']);
  const started = await start(chain);
  const { host } = started;
  const include = async (tx: Uint8Array): Promise<void> => {
    const outcome = host.submitter.submit(tx, Date.now() + 60_000, 'inclusion');
    vi.advanceTimersByTime(100);
    await outcome;
  };
  for (const { block } of chain.blocks) for (const tx of block.txs) await include(tx);
  const { termsHash } = host.app.proposal(1)!;
  await include(chain.sign(chain.ballot('alpha', 1, { member: 'bob', termsHash })));
  let reviews = 0;
  const write = async (i: number): Promise<Committed> => {
    const attestation = { ...changes[i]!, admissionUid: `review-${(reviews += 1)}` };
    const height = receipts ? { height: host.app.info().height } : {};
    const tx = chain.sign({ kind: 'mutation', node, attestation, ...height });
    return (await host.submitter.submit(tx, Date.now() + 60_000, 'decision')) as Committed;
  };
  /** What these writes cost until their answers, one after the other. */
  const writeAll = async (from: number, count: number) => {
    const before = { ...started.cost, blocks: host.app.info().height };
    const answers: Committed[] = [];
    for (let i = from; i < from + count; i += 1) answers.push(await write(i));
    const { syncs, signatures } = started.cost;
    const blocks = host.app.info().height - before.blocks;
    return { answers, cost: { syncs: syncs - before.syncs, signatures: signatures - before.signatures, blocks } };
  };
  return { ...started, chain, write, writeAll };
}

/** The same, after so many quick writes that the next one opens a block. */
async function inBurst() {
  const started = await approved();
  await started.writeAll(0, BURST.changes);
  return started;
}

function expectRecorded(host: Pick<ConsensusHost, 'store'>, answers: readonly Committed[]): void {
  const records = answers.map(({ leaf }) => {
    const decoded = decodeLeaf(host.store.readLeaf(leaf)!);
    if (decoded.kind !== 'transaction') throw new Error(`leaf ${leaf} is a block's`);
    const { height, index, result } = decoded.leaf;
    return { kind: 'committed', tx: transactionHash(decoded.tx, sha256), height, leaf: index, result };
  });
  expect(records).toEqual(answers);
  expect(answers.filter(({ result }) => result.decision !== 'ADMITTED')).toEqual([]);
}

/** What `kill -9` would leave. */
function copyOf(dir: string): string {
  const copy = temporaryFolder();
  cpSync(dir, copy, { recursive: true, filter: (path) => !/lock$|spare-/.test(path) });
  return copy;
}

describe('an approved write on one node', () => {
  test('costs one block, its three signatures and two syncs of the log, if it comes alone', async () => {
    const { host, writeAll } = await approved();
    const { answers, cost } = await writeAll(0, 1);
    expect(cost).toEqual({ blocks: 1, signatures: 3, syncs: 2 });
    expectRecorded(host, answers);
  });

  test('costs only the two syncs in a release, whose writes share a block', async () => {
    const { host, writeAll, cost: total } = await inBurst();
    const { answers, cost } = await writeAll(BURST.changes, 20);
    expect(cost).toEqual({ blocks: 0, signatures: 0, syncs: 2 * 20 });
    const { signatures } = total;
    vi.advanceTimersByTime(openMs);
    while (host.hasOpenBlock) await turn();
    expect([total.signatures - signatures, new Set(answers.map(({ height }) => height)).size]).toEqual([3, 1]);
    expectRecorded(host, answers);
  });

  test('shares the syncs with those that come at the same time', async () => {
    const { write, cost } = await inBurst();
    const { syncs } = cost;
    await Promise.all(Array.from({ length: 16 }, (_, i) => write(BURST.changes + i)));
    expect(cost.syncs - syncs).toBe(2);
  });

  test('always waits for its block on a chain without receipts', async () => {
    const { writeAll } = await approved(false);
    expect((await writeAll(0, 20)).cost.blocks).toBe(20);
  });

  test('P9: always waits for its block under rules that an earlier release can run', async () => {
    const { writeAll } = await approved(true, SINCE_VERSION.openBlocks - 1);
    expect((await writeAll(0, 20)).cost.blocks).toBe(20);
  });
});

describe('an open block', () => {
  test('P1: lets an approval be used once, and answers the refusal only with the block', async () => {
    const { host, chain, writeAll } = await inBurst();
    const { answers } = await writeAll(20, 1);
    const attestation = { ...changeOf('image 20', { name: 'web-20', uid: 'another' }), admissionUid: 'again' };
    const again = chain.sign({ kind: 'mutation', node, attestation, height: host.app.info().height });
    const outcome = await host.submitter.submit(again, Date.now() + 60_000, 'decision');
    expect(outcome).toMatchObject({ height: host.app.info().height, result: { decision: 'REFUSED' } });
    expectRecorded(host, answers);
  });

  test.each(['readBarrier', 'allowedAreRecorded'] as const)('is in the log when %s resolves', async (barrier) => {
    const { host, writeAll } = await inBurst();
    const { answers } = await writeAll(20, 3);
    expect([await host.writeBarrier(1_000), await host.receiptedAreRecorded(), host.hasOpenBlock]).toEqual([
      true,
      true,
      true,
    ]);
    expect(await host[barrier](1_000)).toBe(true);
    expectRecorded(host, answers);
  });

  test('P3: is in the database when the node has stopped', async () => {
    const { dir, end, writeAll } = await inBurst();
    const { answers } = await writeAll(20, 3);
    await end();
    const store = await openDatabaseForReading(dir);
    onTestFinished(() => store.close());
    expectRecorded({ store }, answers);
  });

  test('takes no change after its time, even if its timer is late', async () => {
    const { writeAll } = await inBurst();
    const [first] = (await writeAll(20, 1)).answers;
    vi.setSystemTime(Date.now() + 2 * openMs);
    expect((await writeAll(21, 1)).answers[0]!.height).toBe(first!.height + 1);
  });

  test('P7: takes no change once another process signs with the key', async () => {
    const { host, write, writeAll } = await inBurst();
    await writeAll(20, 1);
    host.stopSigning(host.app.info().height);
    const outcome = write(21);
    // Long enough for a write of the log.
    await host.store.local.put('pause', new Uint8Array());
    await turn();
    vi.advanceTimersByTime(60_000);
    expect((await outcome).kind).toBe('unknown');
  });

  test.each([
    ['before it is closed', false],
    ['when it is decided, and the database lacks it', true],
  ])('P3, P8: keeps every answer true through a crash %s, also if the approval has ended', async (_, isClosed) => {
    const { host, chain, dir, end, writeAll } = await approved();
    const { answers } = await writeAll(0, 20);
    if (isClosed) await host.readBarrier(1_000);
    const left = copyOf(dir);
    await end();
    // The real time is more than a year later.
    vi.useRealTimers();
    const after = await start(chain, left);
    expect(await after.host.allowedAreRecorded(30_000)).toBe(true);
    expectRecorded(after.host, answers);
    expect(after.fatal).not.toHaveBeenCalled();
  });

  test('P3: keeps them through a second crash while the next start decides the block', async () => {
    const { chain, dir, end, writeAll } = await approved();
    const { answers } = await writeAll(0, 20);
    const left = copyOf(dir);
    await end();
    vi.useRealTimers();
    const images: string[] = [];
    const second = await start(chain, left, () => images.push(copyOf(left)));
    await second.host.allowedAreRecorded(30_000);
    expect(images.length).toBeGreaterThan(4);
    for (const image of images.slice(-4)) {
      const { host } = await start(chain, image);
      await host.allowedAreRecorded(30_000);
      expectRecorded(host, answers);
    }
  });
});
