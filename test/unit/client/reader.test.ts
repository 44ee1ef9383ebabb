import { describe, expect, test } from 'vitest';
import { memoryLastSeen, type LastSeenStore } from '../../../src/client/last-seen.ts';
import { ChainReader } from '../../../src/client/reader.ts';
import { documentOf } from '../../../src/review/chain/state-documents.ts';
import { nativeBackend } from '../../../src/crypto/index.ts';
import { isChainError } from '../../../src/errors/chain-error.ts';
import { encodeArchived } from '../../../src/ledger/archive.ts';
import { auditKey } from '../../../src/schema/audit-keys.ts';
import { objectKey } from '../../../src/modules/admission/state-keys.ts';
import { policyKey } from '../../../src/execution/state-keys.ts';
import { proposalKey } from '../../../src/modules/proposals/state-keys.ts';
import { stateProofToJson } from '../../../src/ledger/index.ts';
import type { ApiBackend, LeafProof, RecordQuery } from '../../../src/ports/api-backend.ts';
import { encodeDetails, hashOfDetails } from '../../../src/modules/proposals/details.ts';
import type { Hash } from '../../../src/types/brand.ts';
import { attributesOf, changeOf, CLUSTER, hashOf, TestChain } from '../state-machine/test-chain.ts';
import { FakeNode, FakeTransport, tampering, type Tamper } from './fake-node.ts';

const { sha256 } = nativeBackend;
const honest = 'https://honest.example';
const liar = 'https://liar.example';
const web = attributesOf({ namespace: 'dev' });
const webKey = auditKey.object(web);
const webLatest = objectKey(sha256, web);

/** Three changes of dev/web and one of dev/api; they are admitted, because no policy matches them. */
function writtenChain(): TestChain {
  const chain = new TestChain().ready();
  for (const content of ['one', 'two', 'three']) chain.review(changeOf(content, { namespace: 'dev' }));
  chain.review(changeOf('other', { namespace: 'dev', name: 'api' }));
  return chain;
}

/** Tests that only read share one chain, because its state tree takes half a second. */
const shared = writtenChain();
const chainOfChanges = (): TestChain => shared;

function readerOf(chain: TestChain, transport: FakeTransport, lastSeen: LastSeenStore = memoryLastSeen()): ChainReader {
  return new ChainReader({
    genesisHash: chain.app.genesisHash,
    endpoints: [liar, honest],
    transport,
    lastSeen,
    nowMs: () => chain.nowMs,
    maxAgeMs: 60_000,
  });
}

const codeOf = (error: unknown): string => (isChainError(error) ? error.code : String(error));

describe('a reader that pins only the genesis', () => {
  test('reads heads, state, leaves, blocks and histories of an honest node', async () => {
    const chain = chainOfChanges();
    const reader = readerOf(chain, new FakeTransport().add(honest, new FakeNode(chain)));
    expect((await reader.head())?.header.height).toBe(5);
    const { values } = await reader.state([policyKey('production'), policyKey('absent')]);
    expect(values.get(policyKey('production'))).toBeDefined();
    expect(values.get(policyKey('absent'))).toBeUndefined();
    const history = await reader.history('object', webKey, webLatest, 50);
    expect(history.isProvenComplete).toBe(true);
    expect(history.records.map(({ index }) => index)).toEqual([6, 4, 2]);
    const times = await reader.times(history.records);
    expect([...times.keys()].sort((a, b) => a - b)).toEqual([2, 3, 4]);
    expect((await reader.blocks([2]))[0]?.header.timeMs).toBe(times.get(2));
    expect(reader.liars).toEqual([]);
  });

  test('uses block times that came with the records, and requests missing ones', async () => {
    const chain = chainOfChanges();
    const all = new FakeTransport().add(honest, new FakeNode(chain));
    const reader = readerOf(chain, all);
    const { records } = await reader.history('object', webKey, webLatest, 50);
    const asked = all.asked.length;
    const times = await reader.times(records);
    expect(all.asked).toHaveLength(asked);
    expect([...times.keys()].sort((a, b) => a - b)).toEqual([2, 3, 4]);
    // If a node sends the leaves of records instead of those of blocks, there is no time.
    const withoutBlocks = lying(new FakeNode(chain), '/v1/records', (page: Page) => ({ ...page, blocks: page.items }));
    const other = new FakeTransport().add(honest, new FakeNode(chain), withoutBlocks);
    const cautious = readerOf(chain, other);
    const same = await cautious.history('object', webKey, webLatest, 50);
    expect(await cautious.times(same.records)).toEqual(times);
    expect(other.asked.some((path) => path.includes('/v1/leaves'))).toBe(true);
  });

  test('reports that a part of a history is incomplete, and still finds a gap in it', async () => {
    const chain = chainOfChanges();
    const reader = readerOf(chain, new FakeTransport().add(honest, new FakeNode(chain)));
    const newest = await reader.history('object', webKey, webLatest, 2);
    expect(newest.isProvenComplete).toBe(false);
    expect(newest.records.map(({ index }) => index)).toEqual([6, 4]);
    expect(newest.next).toBe(4);
  });

  test('notices that the newest record is missing in a part of a history', async () => {
    const chain = chainOfChanges();
    const node = new FakeNode(chain);
    const older = {
      ...bound(node),
      records: (query: RecordQuery) => node.records({ ...query, before: query.before ?? 6 }),
    };
    const reader = readerOf(chain, new FakeTransport().add(liar, older));
    await expect(reader.history('object', webKey, webLatest, 1)).rejects.toMatchObject({
      code: 'CLIENT_NO_VERIFIED_ANSWER',
    });
    expect(reader.liars[0]?.code).toBe('CLIENT_INCOMPLETE');
  });

  test('takes an expired review in a history for no gap, and for no excuse of one', async () => {
    const chain = writtenChain();
    for (const content of ['four', 'five']) {
      chain.review(changeOf(content, { namespace: 'dev' }));
      const late = chain.attest(changeOf('late', { namespace: 'dev' }), 'alpha');
      chain.advance(8_001).block(late);
    }
    const node = new FakeNode(chain);
    const { records } = await readerOf(chain, new FakeTransport().add(honest, node)).history(
      'object',
      webKey,
      webLatest,
      50,
    );
    expect(records.map(({ leaf }) => leaf.result.decision).join(' ')).toBe(
      'EXPIRED ADMITTED EXPIRED ADMITTED ADMITTED ADMITTED ADMITTED',
    );

    const older = {
      ...bound(node),
      records: (query: RecordQuery) => node.records({ ...query, before: records[1]!.index }),
    };
    const reader = readerOf(chain, new FakeTransport().add(liar, older));
    await expect(reader.history('object', webKey, webLatest, 1)).rejects.toThrow('CLIENT_INCOMPLETE');
  });

  test('gets a proof that an object has no history', async () => {
    const chain = chainOfChanges();
    const reader = readerOf(chain, new FakeTransport().add(honest, new FakeNode(chain)));
    const nobody = attributesOf({ namespace: 'dev', name: 'nobody' });
    const history = await reader.history('object', auditKey.object(nobody), objectKey(sha256, nobody), 50);
    expect(history).toMatchObject({ isProvenComplete: true, records: [] });
  });

  test('submits, and verifies the proof of its record', async () => {
    const chain = writtenChain();
    const reader = readerOf(chain, new FakeTransport().add(honest, new FakeNode(chain)));
    chain.review(changeOf('guarded'), ['alpha']);
    chain.held(1);
    const { result } = await reader.submit(chain.sign({ ...chain.ballot('beta', 1), notAfterMs: chain.nowMs + 8_000 }));
    expect(result.decision).toBe('DONE');
    expect(chain.proposal(1).votes.map(({ org }) => org)).toEqual(['beta']);
  });

  test('gets the message of the node for a refusal', async () => {
    const chain = writtenChain();
    const reader = readerOf(chain, new FakeTransport().add(honest, new FakeNode(chain)));
    const ballot = chain.sign({ ...chain.ballot('beta', 7), notAfterMs: chain.nowMs + 8_000 });
    await expect(reader.submit(ballot)).rejects.toMatchObject({ code: 'CLIENT_REFUSED' });
  });

  test('distinguishes a fresh tree from one that no quorum has confirmed recently', async () => {
    const chain = chainOfChanges();
    const transport = new FakeTransport().add(honest, new FakeNode(chain));
    expect(await readerOf(chain, transport).freshness()).toMatchObject({ isFresh: true });
    const byClock = (aheadMs: number): ChainReader =>
      new ChainReader({
        genesisHash: chain.app.genesisHash,
        endpoints: [honest],
        transport,
        lastSeen: memoryLastSeen(),
        nowMs: () => chain.nowMs + aheadMs,
        maxAgeMs: 60_000,
      });
    expect(await byClock(120_000).freshness()).toMatchObject({
      isFresh: false,
      reason: "the nodes' signatures on the log are too old",
    });
    expect(await byClock(-120_000).freshness()).toMatchObject({
      isFresh: false,
      reason: "the nodes' signatures on the log are from the future: check this machine's clock",
    });
  });

  test('uses the oldest cosignature of the quorum for the age of a tree', async () => {
    const chain = chainOfChanges();
    const node = new FakeNode(chain);
    for (const org of ['beta', 'gamma']) node.cosignedAgo.set(org, 3_600);
    expect(await readerOf(chain, new FakeTransport().add(honest, node)).freshness()).toMatchObject({ isFresh: false });
    node.cosignedAgo.delete('beta');
    expect(await readerOf(chain, new FakeTransport().add(honest, node)).freshness()).toMatchObject({ isFresh: true });
  });

  test('asks the next node if the first one shows an old confirmation, and does not stay behind with it', async () => {
    const chain = chainOfChanges();
    const old = new FakeNode(chain);
    old.shownHeight = 3;
    for (const org of ['beta', 'gamma']) old.cosignedAgo.set(org, 3_600);
    const reader = readerOf(chain, new FakeTransport().add(liar, old).add(honest, new FakeNode(chain)));
    expect(await reader.freshness()).toMatchObject({ isFresh: true });
    expect((await reader.head())?.header.height).toBe(5);
    expect(reader.liars).toEqual([]);
  });

  test('does not accept a state as fresh that is older than the tree of a quorum', async () => {
    const chain = chainOfChanges();
    const [node, behind] = [new FakeNode(chain), new FakeNode(chain)];
    behind.shownHeight = 3;
    const split = { ...bound(behind), checkpoint: () => node.checkpoint(true) };
    expect(await readerOf(chain, new FakeTransport().add(honest, split)).freshness()).toMatchObject({ isFresh: false });
  });

  test('P8: waits once for a node that hangs, not at every request', async () => {
    const chain = chainOfChanges();
    const transport = new FakeTransport().add(honest, new FakeNode(chain));
    const reader = new ChainReader({
      genesisHash: chain.app.genesisHash,
      endpoints: ['https://hangs', honest],
      transport,
      lastSeen: memoryLastSeen(),
      nowMs: () => chain.nowMs,
      maxAgeMs: 60_000,
    });
    await reader.statuses();
    await reader.head();
    await reader.freshness();
    expect(transport.asked.filter((asked) => asked.startsWith('https://hangs'))).toEqual(['https://hangs/v1/status']);
  });

  test('reports that no node is reachable', async () => {
    const chain = chainOfChanges();
    await expect(readerOf(chain, new FakeTransport()).head()).rejects.toMatchObject({ code: 'CLIENT_UNREACHABLE' });
  });
});

interface Lie {
  readonly lie: string;
  readonly path: string;
  readonly change: (json: never) => unknown;
  readonly read: (reader: ChainReader) => Promise<unknown>;
  readonly code: string;
}

const history = (reader: ChainReader): Promise<unknown> => reader.history('object', webKey, webLatest, 50);
const newest = (reader: ChainReader): Promise<unknown> => reader.records({ actor: 'ci' });
const policy = (reader: ChainReader): Promise<unknown> => reader.state([policyKey('production')]);
interface Page {
  head: { state: { logSize: number } };
  items: { index: number; leaf: string }[];
  observations: { index: number }[];
  blocks: { index: number; leaf: string }[];
  proof?: readonly string[];
  next: number | null;
}
/** Replaces a character in the middle of a base64 text by another one of its alphabet. */
const altered = (text: string): string => {
  const at = Math.floor(text.length / 2);
  return text.slice(0, at) + (text.charAt(at) === 'A' ? 'B' : 'A') + text.slice(at + 1);
};

const lies: readonly Lie[] = [
  {
    lie: 'alters a record',
    path: '/v1/records',
    change: ({ items }: Page) => {
      (items[0] as { leaf: string }).leaf = altered(items[0]?.leaf ?? '');
    },
    read: history,
    code: 'LEDGER_INCLUSION',
  },
  {
    lie: 'alters the time of a block',
    path: '/v1/records',
    change: ({ blocks }: Page) => {
      const [block] = blocks;
      if (block === undefined) return;
      const text = Buffer.from(block.leaf, 'base64').toString();
      block.leaf = Buffer.from(text.replace(/"timeMs":\d/, '"timeMs":2')).toString('base64');
    },
    read: history,
    code: 'LEDGER_INCLUSION',
  },
  {
    lie: 'leaves out the newest record',
    path: '/v1/records',
    change: ({ items }: Page) => void items.shift(),
    read: history,
    code: 'CLIENT_INCOMPLETE',
  },
  {
    lie: 'leaves out a record in the middle',
    path: '/v1/records',
    change: ({ items }: Page) => void items.splice(1, 1),
    read: history,
    code: 'CLIENT_INCOMPLETE',
  },
  {
    lie: 'leaves out the oldest record',
    path: '/v1/records',
    change: ({ items }: Page) => void items.pop(),
    read: history,
    code: 'CLIENT_INCOMPLETE',
  },
  {
    lie: 'leaves out everything',
    path: '/v1/records',
    change: (page: Page) => ({ ...page, items: [], next: null }),
    read: history,
    code: 'CLIENT_INCOMPLETE',
  },
  {
    lie: 'reorders records',
    path: '/v1/records',
    change: ({ items }: Page) => void items.reverse(),
    read: history,
    code: 'CLIENT_ANSWER_FORM',
  },
  {
    lie: 'shows one record twice',
    path: '/v1/records',
    change: ({ items }: Page) => void items.push(items.at(-1) as never),
    read: newest,
    code: 'CLIENT_ANSWER_FORM',
  },
  {
    lie: 'says that a record has another index',
    path: '/v1/records',
    change: ({ items }: Page) => {
      (items[0] as { index: number }).index += 1;
    },
    read: newest,
    code: 'LEDGER_INCLUSION',
  },
  {
    lie: 'alters a value of the state',
    path: '/v1/state',
    change: ({ entries }: { entries: { proof: { bucket: string } }[] }) => {
      const [entry] = entries;
      if (entry !== undefined) entry.proof.bucket = altered(entry.proof.bucket);
    },
    read: policy,
    code: 'LEDGER_STATE_PROOF',
  },
  {
    lie: 'leaves out a value of the state',
    path: '/v1/state',
    change: (json: object) => ({ ...json, entries: [] }),
    read: policy,
    code: 'CLIENT_ANSWER_FORM',
  },
  {
    lie: 'shows other leaves than those that were asked for',
    path: '/v1/leaves',
    change: ({ leaves }: { leaves: unknown[] }) => void leaves.reverse(),
    read: (reader) => reader.leaves([1, 2]),
    code: 'CLIENT_ANSWER_FORM',
  },
  {
    lie: 'shows fewer leaves than were asked for',
    path: '/v1/leaves',
    change: ({ leaves }: { leaves: unknown[] }) => void leaves.pop(),
    read: (reader) => reader.leaves([1, 2]),
    code: 'CLIENT_ANSWER_FORM',
  },
  {
    lie: 'alters the time of a past block',
    path: '/v1/blocks/2',
    change: ({ header }: { header: { timeMs: number } }) => {
      header.timeMs += 1;
    },
    read: (reader) => reader.blocks([2]),
    code: 'LEDGER_HEAD_MISMATCH',
  },
  {
    lie: 'alters a header',
    path: '/v1/head',
    change: ({ header }: { header: { timeMs: number } }) => {
      header.timeMs += 1;
    },
    read: (reader) => reader.head(),
    code: 'LEDGER_HEAD_MISMATCH',
  },
  {
    lie: 'claims a longer log',
    path: '/v1/head',
    change: ({ state }: { state: { logSize: number } }) => {
      state.logSize += 1;
    },
    read: (reader) => reader.head(),
    code: 'LEDGER_HEAD_STATE',
  },
  {
    lie: 'shows fewer precommits than a quorum',
    path: '/v1/head',
    change: ({ certificate }: { certificate: { signatures: unknown[] } }) => void certificate.signatures.splice(2),
    read: (reader) => reader.head(),
    code: 'LEDGER_CERTIFICATE_QUORUM',
  },
  {
    lie: 'serves another genesis',
    path: '/v1/genesis',
    change: (json: object) => ({ ...json, chainName: 'other' }),
    read: (reader) => reader.head(),
    code: 'CLIENT_GENESIS',
  },
  {
    lie: 'answers with something else than JSON of the API',
    path: '/v1/head',
    change: () => [1, 2],
    read: (reader) => reader.head(),
    code: '',
  },
];

/** A careful liar sends the right proof for the leaves that are left on its page. */
function lying(node: FakeNode, path: string, change: Lie['change']): Tamper {
  return tampering(path, (json: never) => {
    const changed = change(json) ?? json;
    const { head, items, observations, blocks } = changed as Page;
    if (path !== '/v1/records') return changed;
    const indexes = [...items, ...observations, ...blocks].map(({ index }) => index);
    return { ...(changed as Page), proof: node.sharedProof(indexes, head.state.logSize) };
  });
}

describe('a node that', () => {
  test.each(lies)('$lie is named as dishonest, and another node is asked', async ({ path, change, read, code }) => {
    const chain = chainOfChanges();
    const transport = new FakeTransport()
      .add(liar, new FakeNode(chain), lying(new FakeNode(chain), path, change))
      .add(honest, new FakeNode(chain));
    const reader = readerOf(chain, transport);
    await read(reader);
    expect(reader.liars.map(({ endpoint }) => endpoint)).toEqual([liar]);
    expect(reader.liars[0]?.code ?? '').toMatch(code === '' ? /^(CODEC|LEDGER)_/ : new RegExp(`^${code}`));
  });

  test.each(lies)('$lie is not believed, even if no other node is available', async ({ path, change, read }) => {
    const chain = chainOfChanges();
    const reader = readerOf(
      chain,
      new FakeTransport().add(liar, new FakeNode(chain), lying(new FakeNode(chain), path, change)),
    );
    const error = await read(reader).then(
      () => undefined,
      (reason: unknown) => reason,
    );
    expect(codeOf(error)).toBe('CLIENT_NO_VERIFIED_ANSWER');
  });

  test('returns to an earlier state is skipped, although everything that it shows was certified once', async () => {
    const chain = chainOfChanges();
    const lastSeen = memoryLastSeen();
    await readerOf(chain, new FakeTransport().add(honest, new FakeNode(chain)), lastSeen).head();
    const behind = new FakeNode(chain);
    behind.shownHeight = 2;
    await expect(readerOf(chain, new FakeTransport().add(liar, behind), lastSeen).head()).rejects.toMatchObject({
      code: 'CLIENT_BEHIND',
    });
    const reader = readerOf(chain, new FakeTransport().add(liar, behind).add(honest, new FakeNode(chain)), lastSeen);
    expect((await reader.head())?.header.height).toBe(5);
  });

  test('shows an older tree than the one that a quorum has just confirmed is skipped', async () => {
    const chain = chainOfChanges();
    const node = new FakeNode(chain);
    const reader = readerOf(chain, new FakeTransport().add(honest, node));
    await reader.freshness();
    node.shownHeight = 3;
    await expect(reader.head()).rejects.toMatchObject({ code: 'CLIENT_BEHIND' });
  });

  test('returns behind the newest of several seen heads is skipped, also if it says that there is nothing', async () => {
    const chain = chainOfChanges();
    const node = new FakeNode(chain);
    const reader = readerOf(chain, new FakeTransport().add(honest, node));
    for (const height of [2, 5]) {
      node.shownHeight = height;
      expect((await reader.head())?.header.height).toBe(height);
    }
    node.shownHeight = 4;
    await expect(reader.head()).rejects.toMatchObject({ code: 'CLIENT_BEHIND' });
    node.shownHeight = 0;
    await expect(reader.head()).rejects.toMatchObject({ code: 'CLIENT_REFUSED' });
  });

  test('is asked again if its answer to a later request arrives first', async () => {
    const chain = chainOfChanges();
    const node = new FakeNode(chain);
    const transport = new FakeTransport().add(honest, node);
    const reader = readerOf(chain, transport);
    node.shownHeight = 3;
    await reader.head();
    const get = transport.get.bind(transport);
    transport.get = async (endpoint, path) => {
      transport.get = get;
      const overtaken = await get(endpoint, path);
      node.shownHeight = 5;
      await reader.head();
      return overtaken;
    };
    expect((await reader.head())?.header.height).toBe(5);
  });

  test('answers late with an older head does not replace the newer one', async () => {
    const chain = chainOfChanges();
    const [slow, quick] = [new FakeNode(chain), new FakeNode(chain)];
    const lastSeen = memoryLastSeen();
    const transport = new FakeTransport().add(honest, slow);
    slow.shownHeight = 1;
    await readerOf(chain, transport, lastSeen).head();
    slow.shownHeight = 3;
    const consistency = Promise.withResolvers<void>();
    const get = transport.get.bind(transport);
    transport.get = async (endpoint, path) => {
      if (path.startsWith('/v1/consistency')) await consistency.promise;
      return get(endpoint, path);
    };
    const late = readerOf(chain, transport, lastSeen).head();
    expect((await readerOf(chain, new FakeTransport().add(honest, quick), lastSeen).head())?.header.height).toBe(5);
    consistency.resolve();
    await late;
    expect(lastSeen.get()?.height).toBe(5);
  });

  test('P7: shows another block at a known height is named, even if a quorum signed both', async () => {
    const chain = chainOfChanges();
    const fork = new TestChain().ready();
    for (const content of ['1', '2', '3', '4']) fork.review(changeOf(content, { namespace: 'dev' }));
    const lastSeen = memoryLastSeen();
    await readerOf(chain, new FakeTransport().add(honest, new FakeNode(chain)), lastSeen).head();
    const reader = readerOf(chain, new FakeTransport().add(liar, new FakeNode(fork)), lastSeen);
    await expect(reader.head()).rejects.toMatchObject({ code: 'CLIENT_NO_VERIFIED_ANSWER' });
    expect(reader.liars[0]?.code).toBe('CLIENT_ROLLED_BACK');
  });

  test('shows another block than the requested one is named', async () => {
    const chain = chainOfChanges();
    const node = new FakeNode(chain);
    const other = { ...bound(node), block: () => node.block(3) };
    const reader = readerOf(chain, new FakeTransport().add(liar, other).add(honest, node));
    expect((await reader.blocks([2]))[0]?.header.height).toBe(2);
    expect(reader.liars.map(({ endpoint }) => endpoint)).toEqual([liar]);
  });

  test('sends a body that does not match its hash is named, and the next one is asked', async () => {
    const chain = writtenChain();
    chain.review(changeOf('guarded'));
    chain.review(changeOf('another'));
    const [wanted, other] = [1, 2].map((id) => chain.proposal(id).details as Hash) as [Hash, Hash];
    const node = new FakeNode(chain);
    const swapped = { ...bound(node), details: () => node.details(other) };
    const reader = readerOf(chain, new FakeTransport().add(liar, swapped).add(honest, node));
    const details = await reader.details(wanted);
    expect(details && hashOfDetails(encodeDetails(details), sha256)).toBe(wanted);
    expect(reader.liars.map(({ endpoint }) => endpoint)).toEqual([liar]);
  });

  test('shows an earlier state of an ended proposal as its last one is named, and the next one is asked', async () => {
    const chain = writtenChain();
    chain.review(changeOf('guarded'));
    const key = proposalKey(1);
    const { height, state } = chain.app.info();
    const index = state.logSize - 1;
    const proof = stateProofToJson(chain.app.prove(key));
    const archived = encodeArchived({ v: 1, height, leaf: index, entries: [{ key, proof }] });
    chain.advance(3_600_000).block();
    chain.advance(31 * 86_400_000).block();
    const node = new FakeNode(chain);
    const leaf = node.leaf(index, chain.app.info().state.logSize) as LeafProof;
    const earlier = { ...bound(node), archived: () => [{ archived, leaf }] };
    const reader = readerOf(chain, new FakeTransport().add(liar, earlier).add(honest, node));
    const [last] = await reader.archived([1]);
    expect(documentOf(last?.values ?? new Map(), key)).toMatchObject({ id: 1, state: 'UNAVAILABLE' });
    expect(reader.liars.map(({ endpoint }) => endpoint)).toEqual([liar]);
  });

  test('does not know the result of a transaction yet does not count as a refusal', async () => {
    const chain = writtenChain();
    const ballot = chain.sign({ ...chain.ballot('beta', 1), notAfterMs: chain.nowMs + 8_000 });
    const slow = {
      ...bound(new FakeNode(chain)),
      submit: async () => ({ kind: 'unknown' as const, hash: hashOf('x') }),
    };
    await expect(readerOf(chain, new FakeTransport().add(honest, slow)).submit(ballot)).rejects.toMatchObject({
      code: 'CLIENT_OUTCOME_UNKNOWN',
    });
  });

  test('forks the chain behind a known head is detected by the consistency proof', async () => {
    const chain = chainOfChanges();
    const fork = new TestChain().ready();
    for (const content of ['1', '2', '3', '4', '5']) fork.review(changeOf(content, { namespace: 'dev' }));
    const lastSeen = memoryLastSeen();
    await readerOf(chain, new FakeTransport().add(honest, new FakeNode(chain)), lastSeen).head();
    const reader = readerOf(chain, new FakeTransport().add(liar, new FakeNode(fork)), lastSeen);
    await expect(reader.head()).rejects.toMatchObject({ code: 'CLIENT_NO_VERIFIED_ANSWER' });
    expect(reader.liars[0]?.code).toBe('LEDGER_CONSISTENCY');
  });

  test('adds records of another object to a history is named', async () => {
    const chain = chainOfChanges();
    const transport = new FakeTransport().add(liar, {
      ...bound(new FakeNode(chain)),
      records: (query) =>
        new FakeNode(chain).records({
          ...query,
          filter: { by: 'object', key: auditKey.object({ ...web, name: 'api', cluster: CLUSTER }) },
        }),
    });
    const reader = readerOf(chain, transport);
    await expect(history(reader)).rejects.toMatchObject({ code: 'CLIENT_NO_VERIFIED_ANSWER' });
    expect(reader.liars[0]?.code).toBe('CLIENT_FOREIGN_RECORD');
  });

  test('gives a wrong record for a transaction is named', async () => {
    const chain = writtenChain();
    chain.review(changeOf('guarded'));
    chain.held(1);
    const transport = new FakeTransport().add(
      liar,
      new FakeNode(chain),
      tampering('/v1/transactions', (json: object) => ({ ...json, leaf: 2 })),
    );
    const ballot = chain.sign({ ...chain.ballot('beta', 1), notAfterMs: chain.nowMs + 8_000 });
    await expect(readerOf(chain, transport).submit(ballot)).rejects.toMatchObject({ code: 'CLIENT_RESULT_MISMATCH' });
  });
});

/** The node's methods as own functions, so that a test can replace one. */
function bound(node: FakeNode): ApiBackend {
  const methods = [
    'genesis',
    'status',
    'head',
    'block',
    'leaf',
    'sharedProof',
    'consistency',
    'state',
    'records',
    'settled',
    'submit',
    'body',
    'canonicalize',
    'checkpoint',
    'details',
  ] as const;
  return Object.fromEntries(
    methods.map((name) => [name, (node[name] as (...args: unknown[]) => unknown).bind(node)]),
  ) as unknown as ApiBackend;
}
