import { afterEach, beforeEach, describe, expect, onTestFinished, test, vi } from 'vitest';
import { readTicketReply, readTicketRequest, ticketRequest } from '../../../../src/codec/ticket-request.ts';
import { ChainError } from '../../../../src/errors/chain-error.ts';
import type { OrgId, ValidatorId } from '../../../../src/types/brand.ts';
import type { ProposedChange } from '../../../../src/modules/proposals/types.ts';
import { TicketService } from '../../../../webhook/ledger/tickets.ts';
import { CLUSTER, type TestChain } from '../../state-machine/test-chain.ts';
import { decide } from '../../modules/committee/set-changes.ts';
import { fix, glassOf, issue, ticketed, ticketsOf, use } from '../../modules/emergency/tickets.ts';

const lost = new ChainError('NO_QUORUM', { connected: 2, needed: 3 });
let chain: TestChain;
let isLost: boolean;
beforeEach(() => {
  chain = ticketed();
  isLost = true;
});

const desks: TicketService[] = [];
afterEach(() => {
  for (const desk of desks.splice(0)) desk.stop();
});

/** What a node keeps over restarts. */
class Disk {
  readonly values = new Map<string, Uint8Array>();
  isFull = false;
  get = (name: string) => this.values.get(name);
  put = async (name: string, value: Uint8Array): Promise<void> => {
    if (this.isFull) throw new Error('disk');
    this.values.set(name, value);
  };
  delete = async (name: string): Promise<void> => {
    this.values.delete(name);
  };
  names = (prefix: string): string[] => [...this.values.keys()].filter((name) => name.startsWith(prefix));
}

function node(org: string, disk = new Disk()) {
  const desk = new TicketService({
    cluster: CLUSTER,
    org: org as OrgId,
    reader: chain.app,
    local: disk,
    notReadyReason: () => (isLost ? lost : null),
    submit: async (content) => {
      const tx = chain.sign({ ...content, node: org as ValidatorId });
      const check = chain.app.checkTx(tx, chain.nowMs);
      if (!check.ok) return { kind: 'rejected', code: check.code, message: check.message };
      const [executed] = chain.block(tx).txs;
      return { kind: 'committed', tx: executed!.hash, height: 1, leaf: executed!.leaf, result: executed!.result };
    },
    now: () => chain.nowMs,
    warn: () => undefined,
  });
  desks.push(desk);
  let reviews = 0;
  const change = async (one: ProposedChange = fix(), keep = async (): Promise<void> => undefined) =>
    desk.spend({ ...one, admissionUid: `${org}-${(reviews += 1)}` }, keep);
  const say = (ticket = use(chain), user = 'ann@alpha') => readTicketReply(desk.answer(user, ticket))?.word;
  return { desk, disk, change, say };
}

/** All nodes record what they admitted. */
async function recorded(...nodes: readonly ReturnType<typeof node>[]): Promise<void> {
  isLost = false;
  await expect.poll(() => nodes.every(({ disk }) => disk.values.size === 0), { timeout: 5_000 }).toBe(true);
}

describe('a node without a quorum', () => {
  test('admits one change with a ticket, and records it once when there is a quorum again', async () => {
    const [alpha, gamma] = [node('alpha'), node('gamma')];
    expect(readTicketReply(alpha.desk.answer('ann@alpha', null))).toMatchObject({ word: 'has', text: '1.1 1.2' });
    expect(await alpha.change()).toBeUndefined();
    for (const { say, change } of [alpha, gamma]) {
      expect(say()).toBe('ready');
      expect(await change()).toEqual({ ticket: '1.1', problem: null });
      expect(await change(fix('other'))).toBeUndefined();
      expect(say()).toBe('refuses');
    }
    expect(readTicketReply(alpha.desk.answer('ann@alpha', null))?.text).toBe('1.2');
    await recorded(alpha, gamma);
    expect(ticketsOf(chain)[0]!.spent.map(({ org }) => org)).toEqual(['alpha', 'gamma']);
    expect(glassOf(chain).unratified).toHaveLength(1);
  });

  test('remembers over a restart what it admitted', async () => {
    const before = node('alpha');
    before.say();
    await before.change();
    before.desk.stop();
    const after = node('alpha', before.disk);
    expect(after.say()).toBe('refuses');
    await recorded(after);
    isLost = true;
    expect(after.say()).toBe('refuses');
  });

  test('answers only when the use is durable, and gives the ticket to one of two requests', async () => {
    const { say, change, disk } = node('alpha');
    say();
    let keep = (): void => undefined;
    const first = change(fix('a'), () => new Promise((resolve) => (keep = resolve)));
    expect(await change(fix('b'))).toBeUndefined();
    expect(disk.values.size).toBe(0);
    keep();
    expect(await first).toMatchObject({ problem: null });
    expect(disk.values.size).toBe(1);
  });

  test('does not admit it if the disk fails, and does not give the ticket again', async () => {
    const { say, change, disk } = node('alpha');
    say();
    disk.isFull = true;
    await expect(change()).rejects.toThrow('disk');
    disk.isFull = false;
    expect(say()).toBe('refuses');
  });

  test('keeps the ticket ready when another change comes first, and says why that is refused', async () => {
    const { say, change } = node('alpha');
    say();
    const other = await change(fix('x', { namespace: 'prod-api' }));
    expect(other).toEqual({ ticket: '1.1', problem: 'it does not cover this change' });
    expect(await change(fix('x', { user: 'mallory' }))).toBeUndefined();
    expect(await change()).toMatchObject({ problem: null });
  });

  test('admits the same update again if the object has changed meanwhile, and records only the latest review', async () => {
    const { say, change, disk, desk } = node('alpha');
    expect(desk.isReady('ann@alpha')).toBe(false);
    say();
    expect(desk.isReady('ann@alpha')).toBe(true);
    await change();
    expect(await change(fix('fix', { resourceVersion: '2' }))).toEqual({ ticket: '1.1', problem: null });
    expect(await change(fix('other'))).toBeUndefined();
    expect([...disk.values.values()].map((value) => Buffer.from(value).toString())).toEqual([
      expect.stringContaining('"resourceVersion":"2"') as string,
    ]);
    // Later it is another change, which needs its own ticket.
    chain.advance(60_001);
    expect(await change()).toBeUndefined();
    say(use(chain, { number: 2 }));
    expect(await change()).toEqual({ ticket: '1.2', problem: null });
    await recorded({ disk } as ReturnType<typeof node>);
    isLost = true;
    expect(await change()).toBeUndefined();
    expect(ticketsOf(chain)[0]!.spent.map(({ ticket }) => ticket)).toEqual([1, 2]);
  });

  const deletion = (more = {}): ProposedChange => fix('nothing', { operation: 'DELETE', ...more });

  test('admits all reviews of a forced deletion with one ticket, also at the end of its minute, and records the last', async () => {
    chain = ticketed();
    const nodes = [node('alpha'), node('gamma')];
    for (const { say } of nodes) say();
    chain.advance(59_000);
    for (const resourceVersion of ['1', '1', '2']) {
      for (const { change } of nodes)
        expect(await change(deletion({ resourceVersion }))).toEqual({ ticket: '1.1', problem: null });
      chain.advance(1_000);
    }
    expect(await nodes[0]!.change(deletion({ uid: 'the next of this name' }))).toBeUndefined();
    chain.advance(60_000);
    expect(await nodes[0]!.change(deletion())).toBeUndefined();
    await recorded(...nodes);
    const { spent } = ticketsOf(chain)[0]!;
    expect([spent.length, new Set(spent.map(({ pair }) => pair)).size]).toEqual([2, 1]);
    expect(glassOf(chain).unratified).toHaveLength(1);
  });

  test('admits only one review of a creation', async () => {
    const one = fix('x', { operation: 'CREATE' });
    chain = ticketed();
    const { say, change } = node('alpha');
    say();
    expect([await change(one), await change(one)]).toEqual([{ ticket: '1.1', problem: null }, undefined]);
  });

  test('does not admit an update again after another person has changed the object with a ticket', async () => {
    chain = ticketed();
    expect(decide(chain, [issue({ org: 'beta' })])).toBe('EXECUTED');
    const { say, change } = node('alpha');
    say();
    await change();
    expect(say(use(chain, { id: 2 }, 'ann of beta'), 'ann@beta')).toBe('ready');
    expect(await change(fix('back', { user: 'ann@beta' }))).toEqual({ ticket: '2.1', problem: null });
    expect(await change()).toBeUndefined();
  });

  test('forgets after a minute that it is ready', async () => {
    const { say, change } = node('alpha');
    say();
    chain.advance(60_001);
    expect(await change()).toBeUndefined();
  });
});

test('a node with a quorum makes no ticket ready', () => {
  isLost = false;
  expect(node('alpha').say()).toBe('refuses');
});

test('the request of a ticket fits into the name of a ConfigMap, and nothing else is one', () => {
  const ticket = use(chain, { orgs: ['acme-industries', 'north-sea-shipping'] as OrgId[] });
  const name = ticketRequest(ticket);
  expect(name).toMatch(/^[a-z0-9]([a-z0-9.-]{0,251}[a-z0-9])$/);
  expect(readTicketRequest(name)).toEqual(ticket);
  expect(readTicketRequest('kubectl-chain-ticket')).toBeNull();
  for (const other of ['web', 'kubectl-chain-tickets', `${name}0`, 'kubectl-chain-ticket.1.1.5'])
    expect(readTicketRequest(other)).toBeUndefined();
});

test('a ticket is ready, and its update may be repeated, for exactly a minute', async () => {
  const { say, change } = node('alpha');
  say();
  chain.advance(60_000);
  const used = { ticket: '1.1', problem: null };
  expect([await change(), await change(fix('fix', { resourceVersion: '2' }))]).toEqual([used, used]);
});

describe('when there is a quorum again', () => {
  /** A node that has admitted this change. Its timer only runs in `tick`. */
  async function admitted(one: ProposedChange) {
    vi.useFakeTimers({ toFake: ['setInterval', 'clearInterval'] });
    onTestFinished(() => void vi.useRealTimers());
    const alpha = node('alpha');
    alpha.say();
    await alpha.change(one);
    return { ...alpha, tick: () => vi.advanceTimersByTimeAsync(100) };
  }

  test('a use that the chain refuses stays on disk, and is sent again after five seconds', async () => {
    const { disk, tick } = await admitted({ ...fix(), keyId: fix().bodyHash });
    const sign = vi.spyOn(chain, 'sign');
    isLost = false;
    const sent = [];
    for (const ms of [0, 4_999, 1]) {
      chain.advance(ms);
      await tick();
      sent.push(sign.mock.calls.length);
    }
    expect([sent, disk.values.size]).toEqual([[1, 1, 2], 1]);
  });

  test('a second review that is overtaken by the record of the first is not admitted, and no timer stays', async () => {
    const { change, disk, tick } = await admitted(fix());
    const overtake = async (): Promise<void> => {
      isLost = false;
      await tick();
    };
    expect(await change(fix('fix', { resourceVersion: '2' }), overtake)).toBeUndefined();
    expect([disk.values.size, vi.getTimerCount()]).toEqual([0, 0]);
  });
});
