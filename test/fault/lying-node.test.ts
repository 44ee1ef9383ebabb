import { randomUUID } from 'node:crypto';
import { setTimeout as sleep } from 'node:timers/promises';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import type { FaultName } from '../faulty-node/faults.ts';
import { expectOneLogWith } from './harness/checks.ts';
import { Committee, type Change, type FaultNode } from './harness/committee.ts';
import type { LogRecord } from './harness/node-reader.ts';
import { configMapReview } from './harness/review.ts';
import { waitFor } from './harness/wait-for.ts';

/** The other hook waits for its partner until 1.5 s before this timeout. */
const ASK_TIMEOUT_MS = 4_000;
/** Longer than the wait for a proposal (500 ms), with room for a busy machine. */
const VOTED_AFTER_MS = 1_600;
/** For a node that starts, next to others that decide nothing meanwhile. */
const CAUGHT_UP_MS = 500;
const UNPAIRED = ['OUTCOME_UNKNOWN', 'WEBHOOK_DEADLINE'];

let committee: Committee;
const changes: Change[] = [];

beforeAll(async () => {
  committee = await Committee.found();
  await committee.start();
});

afterAll(() => committee?.close());

const decisionsOf = (log: readonly LogRecord[], name: string) =>
  log.filter((record) => record.name === name).map(({ by, decision }) => `${by} ${decision}`);

/** A hook refuses at its deadline, also if its attestation is in no block yet. */
const attested = (name: string, count: number): Promise<void> =>
  expect.poll(async () => decisionsOf(await committee.node('alpha').reader.records(), name)).toHaveLength(count);

describe('P1, P2: a node that lies about a change (witnessed)', () => {
  it('cannot admit it by answering "allowed" alone: the other hook refuses and nothing is admitted', async () => {
    await (await committee.rerun('delta', 'allows-everything')).ready();
    const change = await committee.change('alone', ['alpha', 'delta'], ASK_TIMEOUT_MS);
    const [honest, liar] = change.answers;
    expect(liar).toMatchObject({ org: 'delta', isAllowed: true });
    expect(honest).toMatchObject({ org: 'alpha', isAllowed: false });
    expect(UNPAIRED).toContain(honest?.code);
    await attested('alone', 1);
    const log = await expectOneLogWith(committee, changes);
    expect(decisionsOf(log, 'alone')).toEqual(['alpha WAITING']);
    await (await committee.rerun('delta')).ready();
  });

  it('gets no matching attestation if it omits a changed path or names another user', async () => {
    await Promise.all([committee.rerun('delta', 'omits-path'), committee.rerun('beta', 'names-mallory')]);
    await Promise.all(committee.nodes.map((node) => node.ready()));
    const refused = await Promise.all([
      committee.change('path-left-out', ['alpha', 'delta'], ASK_TIMEOUT_MS),
      committee.change('user-forged', ['beta', 'gamma'], ASK_TIMEOUT_MS),
    ]);
    for (const { answers } of refused) {
      for (const { isAllowed, code } of answers) expect([isAllowed, UNPAIRED.includes(code)]).toEqual([false, true]);
    }
    changes.push(await committee.mustChange('honest-pair', ['alpha', 'gamma']));
    for (const { name } of refused) await attested(name, 2);
    const log = await expectOneLogWith(committee, changes);
    expect(decisionsOf(log, 'path-left-out').sort()).toEqual(['alpha WAITING', 'delta WAITING']);
    expect(decisionsOf(log, 'user-forged').sort()).toEqual(['beta WAITING', 'gamma WAITING']);
    await Promise.all([committee.rerun('delta'), committee.rerun('beta')]);
    await Promise.all(committee.nodes.map((node) => node.ready()));
  });
});

describe('P7: a node with a wrong clock', () => {
  for (const [what, fault, direction] of [
    ['an hour ahead', 'clock-hour-ahead', 'ahead of'],
    ['an hour behind', 'clock-hour-behind', 'behind'],
  ] as const) {
    it(`${what} neither stops nor forks the chain, does not change its time, and reports that its clock is wrong`, async () => {
      const before = await committee.agreed();
      await committee.rerun('delta', fault);
      // More than one turn of every proposer.
      for (let i = 0; i < 6; i += 1) changes.push(await committee.mustChange(`${fault}-${i}`, ['alpha', 'gamma']));
      // A busy machine receives a block some seconds after its time.
      const told = new RegExp(`^its clock is 3[56]\\d\\d s ${direction} the others`);
      await waitFor(
        'a node that says that its clock is wrong',
        async () => {
          // A node that is behind fetches blocks, and these do not show the time of their proposers.
          await sleep(CAUGHT_UP_MS);
          changes.push(await committee.mustChange(`${fault}-${changes.length}`, ['alpha', 'gamma']));
          const { notReady } = await committee.node('delta').reader.status();
          return notReady.some((reason) => told.test(reason)) ? true : undefined;
        },
        120_000,
      );
      const log = await expectOneLogWith(committee, changes);
      expect(log.filter(({ kind }) => kind === 'evidence')).toEqual([]);
      const blocks = await committee.node('alpha').reader.blocks(before.height + 1);
      expect(blocks.length).toBeGreaterThanOrEqual(6);
      for (const { timeMs } of blocks) expect(Math.abs(timeMs - Date.now())).toBeLessThan(120_000);
    });
  }
});

describe('a node whose state machine diverges', () => {
  it('is outvoted, stops signing with STATE_DIVERGENCE and still serves certified data', async () => {
    const delta = await committee.rerun('delta', 'diverges-on-admitted');
    await delta.ready();
    const before = await delta.reader.head();
    changes.push(await committee.mustChange('outvoting', ['alpha', 'gamma']));
    const status = await waitFor('a halted node', async () => {
      const now = await delta.reader.status();
      return now.halted === null ? undefined : now;
    });
    expect(status.halted).toContain('STATE_DIVERGENCE');
    expect(status.ready).toBe(false);
    expect(delta.run.logText).toContain('this node has stopped signing');
    expect((await delta.reader.head())?.height).toBeGreaterThanOrEqual(before?.height ?? 0);
    // The first witness may be in a separate block, for which this node computes the same result.
    const undecided = decisionsOf(await delta.reader.records(), 'outvoting');
    expect(undecided.filter((each) => !each.endsWith(' WAITING'))).toEqual([]);

    const refused = await delta.ask(configMapReview('asked-of-the-halted', randomUUID()), ASK_TIMEOUT_MS);
    expect(refused).toMatchObject({ isAllowed: false, code: 'NODE_NOT_READY' });
    changes.push(await committee.mustChange('without-the-halted', ['alpha', 'gamma']));
  });

  it('continues from its own folder with the correct program', async () => {
    await (await committee.rerun('delta')).ready();
    changes.push(await committee.mustChange('with-the-healed', ['alpha', 'delta']));
    await expectOneLogWith(committee, changes);
    expect((await committee.node('delta').reader.status()).halted).toBeNull();
  });
});

describe('a node that signs twice', () => {
  const evidenceAgainst = async (org: string): Promise<LogRecord[] | undefined> => {
    const log = await committee.node('alpha').reader.records();
    const found = log.filter(({ accused }) => accused === org);
    return found.length === 0 ? undefined : found;
  };

  it('has its equivocation recorded in the log by the others, and no height has two outcomes', async () => {
    await (await committee.rerun('delta', 'signs-twice')).ready();
    // Nobody checks a vote that arrives after the decision, so this may need some attempts.
    let sent = 0;
    const evidence = await waitFor('evidence', async () => {
      changes.push(await committee.mustChange(`signed-twice-${(sent += 1)}`, ['alpha', 'gamma']));
      return evidenceAgainst('delta');
    });
    expect(evidence.every(({ decision }) => decision === 'DONE')).toBe(true);
    await (await committee.rerun('delta')).ready();
    await expectOneLogWith(committee, changes);
  });

  /**
   * It is gamma's turn, but gamma is paused: alpha and beta prevote nil. Beta is killed and restarted while alpha, which has beta's vote, is paused.
   * Then gamma continues and proposes. If beta forgot its vote, it votes again, for the block.
   */
  const killedAfterItsVote = async (name: string, ...faults: readonly FaultName[]): Promise<void> => {
    await (await committee.rerun('beta', ...faults)).ready();
    for (let i = 0; ((await committee.agreed()).height + 1) % committee.nodes.length !== 3; i += 1) {
      changes.push(await committee.mustChange(`${name}-${i}`, ['alpha', 'gamma']));
    }
    const [alpha, beta, gamma, delta] = committee.nodes.map(({ org }) => committee.node(org)) as [
      FaultNode,
      FaultNode,
      FaultNode,
      FaultNode,
    ];
    gamma.pause();
    delta.pause();
    // One witness is enough for a block.
    const unpaired = alpha.ask(configMapReview(`${name}-voted`, randomUUID()), ASK_TIMEOUT_MS);
    await sleep(VOTED_AFTER_MS);
    await beta.kill();
    alpha.pause();
    await beta.start({ faults });
    await beta.answering();
    gamma.resume();
    await sleep(VOTED_AFTER_MS);
    alpha.resume();
    await sleep(VOTED_AFTER_MS);
    delta.resume();
    await unpaired;
    await Promise.all(committee.nodes.map((node) => node.ready()));
    changes.push(await committee.mustChange(`${name}-after`, ['alpha', 'gamma']));
  };

  it('is not confused with a correct node that was killed between its vote and the decision', async () => {
    await killedAfterItsVote('remembered');
    await expectOneLogWith(committee, changes);
    expect(await evidenceAgainst('beta')).toBeUndefined();
  });

  it('because it sends votes before they are durable has its equivocation recorded, and nothing forks', async () => {
    // On a busy machine gamma may continue too late for a timely proposal; then nobody votes for it.
    for (let i = 0; i < 3 && (await evidenceAgainst('beta')) === undefined; i += 1) {
      await killedAfterItsVote(`forgotten-${i}`, 'skips-wal', 'forgets-signatures');
      await committee.agreed();
    }
    expect(await evidenceAgainst('beta')).toBeDefined();
    await expectOneLogWith(committee, changes);
  });
});
