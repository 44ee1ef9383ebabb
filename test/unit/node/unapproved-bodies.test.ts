import { pino } from 'pino';
import { expect, onTestFinished, test } from 'vitest';
import { toHex } from '../../../src/codec/index.ts';
import { openDatabase } from '../../../src/db/index.ts';
import { encodeDetails } from '../../../src/modules/proposals/details.ts';
import { committedBlock } from '../../../src/replica/blocks/commit-pipeline.ts';
import { UnapprovedBodies } from '../../../src/node/unapproved/unapproved-bodies.ts';
import type { Hash } from '../../../src/types/brand.ts';
import type { ChangeAttributes } from '../../../src/types/change.ts';
import type { ProposedChange } from '../../../src/modules/proposals/types.ts';
import { temporaryFolder } from '../db/fixture.ts';
import { changeOf, ORGS, sha256, TestChain } from '../state-machine/test-chain.ts';

const DAY_MS = 86_400_000;
const LOAN_MS = 600_000;

/** The real state machine and database, without consensus. */
async function node() {
  const chain = new TestChain().ready();
  const store = await openDatabase(temporaryFolder(), { chain: chain.app.genesisHash });
  onTestFinished(() => store.close());
  const started = (): UnapprovedBodies => {
    const one = new UnapprovedBodies({
      app: chain.app,
      store,
      logSize: () => chain.app.info().state.logSize,
      isCurrent: () => true,
      details: ({ details }) => store.getBody(details as Hash),
      sha256,
      nowMs: () => chain.nowMs,
      log: pino({ level: 'silent' }),
    });
    one.start();
    one.stop();
    return one;
  };
  let bodies = started();
  let storedBlocks = 0;
  const keep = async (bytes: Uint8Array, lifeMs = 90 * DAY_MS): Promise<Hash> => {
    const hash = toHex(sha256(bytes)) as Hash;
    bodies.stored(hash);
    await store.putBody(hash, bytes, { orgs: [], expiresMs: chain.nowMs + lifeMs });
    return hash;
  };
  const sent = async (content: string, attributes: Partial<ChangeAttributes> = {}, lifeMs?: number) => {
    const bodyHash = await keep(Buffer.from(`{"alg":"sha256","change":"${content}"}`), lifeMs);
    return { ...changeOf(content, attributes), bodyHash };
  };
  const newest = (): number => chain.app.liveProposals().at(-1)?.id ?? 0;
  return {
    chain,
    store,
    sent,
    bodies: () => bodies,
    restart: () => void (bodies = started()),
    refuse: (change: ProposedChange): number => chain.review(change).result.proposal ?? 0,
    propose: async (change: ProposedChange): Promise<number> => {
      await keep(encodeDetails(chain.details([change])));
      expect(chain.propose('alpha', [change])).toBe('DONE OK');
      return newest();
    },
    decide: (id: number, choice: 'approve' | 'reject'): string => {
      chain.held(id);
      for (const org of ORGS) if (chain.proposal(id).state === 'OPEN') chain.vote(org, id, { choice });
      return chain.proposal(id).state;
    },
    has: async ({ bodyHash }: Pick<ProposedChange, 'bodyHash'>): Promise<boolean> => {
      for (const block of chain.blocks.slice(storedBlocks))
        await store.commitBlock(committedBlock(block, chain.certificate));
      storedBlocks = chain.blocks.length;
      // A step is limited in time, and reads at least one leaf.
      for (let i = 0; i < chain.app.info().state.logSize; i += 1) await bodies.step();
      return store.hasBody(bodyHash);
    },
  };
}

test('a refused change stays while members vote on it, and is deleted when they reject it', async () => {
  const { sent, refuse, decide, has } = await node();
  const change = await sent('canary');
  const id = refuse(change);
  expect(await has(change)).toBe(true);
  expect(decide(id, 'reject')).toBe('REJECTED');
  expect(await has(change)).toBe(false);
});

test('a change that a member proposed stays after its rejection, so that it can be proposed again', async () => {
  const { sent, propose, decide, has } = await node();
  const change = await sent('release');
  expect(decide(await propose(change), 'reject')).toBe('REJECTED');
  expect(await has(change)).toBe(true);
});

test('a refusal that expired and left the state while the node was down loses its content', async () => {
  const { chain, sent, refuse, has, restart } = await node();
  const change = await sent('canary');
  const id = refuse(change);
  chain
    .held(id)
    .advance(60 * DAY_MS)
    .block();
  expect(chain.app.liveProposals()).toEqual([]);
  chain.advance(400 * DAY_MS).block();
  expect(chain.app.proposal(id)).toBeUndefined();
  restart();
  expect(await has(change)).toBe(false);
});

test('a withdrawn change can be proposed again, and then stays with its approval even if that is never used', async () => {
  const { chain, sent, propose, decide, has } = await node();
  const change = await sent('canary');
  chain.withdraw('alpha', await propose(change));
  expect(await has(change)).toBe(false);
  const id = await propose(await sent('canary'));
  chain.advance(11_000);
  expect(await has(change)).toBe(true);
  expect(decide(id, 'approve')).toBe('APPROVED');
  chain.advance(60 * DAY_MS).block();
  chain.withdraw('alpha', await propose(change));
  expect(await has(change)).toBe(true);
});

test('a withdrawal leaves a body that another open proposal names, until that one ends too', async () => {
  const { chain, sent, propose, has } = await node();
  const change = await sent('canary');
  const first = await propose(change);
  const second = await propose({ ...changeOf('another', { name: 'other' }), bodyHash: change.bodyHash });
  chain.withdraw('alpha', first);
  expect(await has(change)).toBe(true);
  chain.withdraw('alpha', second);
  expect(await has(change)).toBe(false);
});

test('nobody deletes the content of an admitted change by naming it in a proposal and withdrawing that', async () => {
  const { chain, sent, propose, has } = await node();
  const admitted = await sent('evidence', { namespace: 'free' });
  expect(chain.review(admitted).result.decision).toBe('ADMITTED');
  chain.withdraw('alpha', await propose({ ...changeOf('another'), bodyHash: admitted.bodyHash }));
  expect(await has(admitted)).toBe(true);
});

test('nobody deletes the list of changes of another proposal in that way', async () => {
  const { chain, sent, propose, has } = await node();
  const bodyHash = chain.proposal(await propose(await sent('canary'))).details as Hash;
  chain.withdraw('alpha', await propose({ ...changeOf('another', { name: 'other' }), bodyHash }));
  expect(await has({ bodyHash })).toBe(true);
});

test('a refusal that opens no proposal is deleted, but not while the webhook decides about the same body', async () => {
  const { chain, sent, refuse, decide, bodies, has } = await node();
  const change = await sent('canary');
  decide(refuse(changeOf('canary')), 'reject');
  expect(chain.review(change).result).toMatchObject({ decision: 'REFUSED', code: 'GOVERNANCE_REJECTED' });
  await bodies().whileDeciding(change.bodyHash, async () => {
    expect(await has(change)).toBe(true);
    return { kind: 'refused' };
  });
  expect(await has(change)).toBe(false);
});

test.each(['admitted', 'ticket'])(
  'a deleted body stays once its change is allowed, however long the record takes: %s',
  async (kind) => {
    const { chain, sent, refuse, decide, bodies, has, restart } = await node();
    const change = await sent('canary');
    decide(refuse(change), 'reject');
    expect(await has(change)).toBe(false);
    await bodies().whileDeciding(change.bodyHash, async () => ({ ...(await sent('canary')), kind }));
    restart();
    chain.advance(3_600_000);
    expect(await has(change)).toBe(true);
  },
);

test('a deleted body that another replica sends back is deleted again, but a draft is left to expire', async () => {
  const { chain, sent, refuse, decide, has, restart } = await node();
  const change = await sent('canary');
  decide(refuse(change), 'reject');
  expect(await has(change)).toBe(false);
  await sent('canary');
  restart();
  chain.advance(11_000);
  expect(await has(change)).toBe(false);
  await sent('canary', {}, 600_000);
  chain.advance(11_000);
  expect(await has(change)).toBe(true);
});

test.each(['before', 'after'])(
  'a rejected request that is repeated just %s its deletion stays until its loan ends, and no longer',
  async (when) => {
    const { chain, store, sent, refuse, decide, bodies, has } = await node();
    const change = await sent('canary');
    decide(refuse(change), 'reject');
    if (when === 'after') expect(await has(change)).toBe(false);
    bodies().lend(change.bodyHash, LOAN_MS);
    // Keeping a body never shortens its life.
    if (when === 'after') await sent('canary', {}, LOAN_MS);
    const untilMs = chain.nowMs + LOAN_MS;
    chain.advance(11_000);
    expect(await has(change)).toBe(true);
    expect(store.expiredBodies(untilMs - 1, 10)).toEqual([]);
    expect(store.expiredBodies(untilMs, 10)).toEqual([change.bodyHash]);
  },
);

test('a draft outlasts the withdrawal of an earlier proposal of the same change, but not that of its own', async () => {
  const { chain, sent, propose, bodies, has } = await node();
  const change = await sent('canary');
  const earlier = await propose(change);
  bodies().lend(change.bodyHash, LOAN_MS);
  chain.withdraw('alpha', earlier);
  expect(await has(change)).toBe(true);
  chain.withdraw('alpha', await propose(change));
  expect(await has(change)).toBe(false);
});

test('lending a body does not shorten the life of an admitted change with the same content', async () => {
  const { chain, store, sent, refuse, decide, bodies, has } = await node();
  const change = await sent('canary');
  await bodies().whileDeciding(change.bodyHash, () => Promise.resolve({ kind: 'admitted' }));
  decide(refuse(change), 'reject');
  bodies().lend(change.bodyHash, LOAN_MS);
  expect(await has(change)).toBe(true);
  expect(store.expiredBodies(chain.nowMs + DAY_MS, 10)).toEqual([]);
});

test('P9 what an earlier release kept stays, unless its proposal ends after the upgrade', async () => {
  const { store, sent, refuse, decide, has, restart } = await node();
  const [ended, open] = [await sent('ended'), await sent('open', { name: 'other' })];
  decide(refuse(ended), 'reject');
  const id = refuse(open);
  await store.local.delete('gc/inherited');
  restart();
  decide(id, 'reject');
  expect([await has(ended), await has(open)]).toEqual([true, false]);
});
