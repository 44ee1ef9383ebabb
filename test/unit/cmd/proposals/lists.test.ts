import { expect, test } from 'vitest';
import { queueProblems } from '../../../../cmd/kubectl-chain/installation/status/full-queues.ts';
import { plainLine } from '../../../../src/client/problems/problem.ts';
import { FakeTransport, tampering, type Tamper } from '../../client/fake-node.ts';
import { changeOf } from '../../state-machine/test-chain.ts';
import { attested, newChain, updateRequest } from '../chain-fixtures.ts';
import { cleanUp, keyFile, newWorld, pin } from '../fake-terminal.ts';

const endpoint = 'https://a.example';
const SYNC = 'system:serviceaccount:ops:sync';
cleanUp();

/** Ann of alpha has withdrawn proposal 1, and her proposal 2 is open. */
function company() {
  const world = newWorld();
  const { chain, node } = newChain({ params: { proposalRetentionMs: 60_000 } });
  world.nowMs = () => chain.nowMs;
  pin(world, chain, [endpoint]);
  const serve = (tamper?: Tamper): FakeTransport => (world.transport = new FakeTransport().add(endpoint, node, tamper));
  serve();
  for (const content of ['old', 'new']) chain.propose('alpha', [changeOf(content)]);
  chain.withdraw('alpha', 1);
  const { keyId } = attested(updateRequest('v1', 'v2')).change;
  let attempts = 0;
  const loop = (count: number, nameOf = (_attempt: number): string => 'synced'): void => {
    const attempt = (): Uint8Array => {
      attempts += 1;
      return chain.attest({ ...changeOf(`at ${attempts}`, { name: nameOf(attempts), user: SYNC }), keyId }, 'alpha');
    };
    chain.block(...Array.from({ length: count }, attempt));
    expect(chain.app.liveProposals().at(-1)?.id).toBe(2 + attempts);
  };
  const list = async (flags: string, who = 'ann of alpha'): Promise<readonly number[]> => {
    const { out } = await world.run('proposals', ...flags.split(' '), '--no-headers', '--key', keyFile(world, who));
    return (out.match(/(?<=^(proposal\/)?)\d+/gm) ?? []).map(Number);
  };
  return { world, chain, serve, loop, list };
}

test("a list that is cut has people's proposals first, and then what a program has open", async () => {
  const { loop, list } = company();
  loop(80);
  expect(await list('--limit=4')).toEqual([2, 1, 82, 81]);
  expect(await list('--limit=2')).toEqual([2, 82]);
  loop(10, (attempt) => `object-${attempt}`);
  expect(await list('--awaiting-me --limit=2', 'ann of beta')).toEqual([2, 92]);
  expect(await list('--state=OPEN --limit=1')).toEqual([2]);
});

test('no filter reads more when the history grows, in the state or in the archive', async () => {
  const { chain, serve, loop, list } = company();
  const cost = async () => {
    const { asked } = serve();
    const found = [];
    for (const flags of ['--mine', '--state=WITHDRAWN', '--state=REJECTED', '--state=OPEN', '--awaiting-me'])
      found.push((await list(flags)).filter((id) => id <= 2));
    const read = asked.join(' ').match(/proposal(%2F|\/)\d+/g)?.length;
    return { found: found.slice(0, 4), read };
  };
  loop(70);
  const before = await cost();
  expect(before).toEqual({ found: [[2, 1], [1], [], [2]], read: expect.any(Number) });
  chain.advance(120_000).block();
  loop(140);
  expect(chain.app.proposal(1)).toBeUndefined();
  expect(await cost()).toEqual(before);
});

test('a node that names wrong proposals adds none to a list, and one that cannot search hides none', async () => {
  const { serve, loop, list } = company();
  loop(70);
  serve(tampering('/v1/proposals', () => ({ ids: [5, 2, 1, 1, 9_999] })));
  expect(await list('--mine')).toEqual([2, 1]);
  serve(tampering('/v1/proposals', () => ({})));
  expect(await list('--mine')).toEqual([2, 1]);
});

test('status warns before a user reaches the limit, and names who fills a shared one', async () => {
  const { world, chain, loop } = company();
  const warnings = async () => (await world.run('status', '-o=json')).out;
  loop(79, (attempt) => `object-${attempt}`);
  expect(await warnings()).not.toContain('open proposals');
  loop(1);
  expect(await warnings()).toContain('ops:sync has 80 open proposals, and the limit for one user is 100');

  const proposal = chain.proposal(3);
  const queue = Object.entries({ a: 40, b: 70, c: 61, d: 69 }).flatMap(([user, length]) =>
    Array.from({ length }, () => ({ proposal: { ...proposal, requester: { ...proposal.requester, user } } })),
  );
  expect(queueProblems(queue.slice(1))).toEqual([]);
  expect(queueProblems(queue).map(plainLine)).toEqual([
    expect.stringContaining('240 open proposals share a limit of 300, led by b (70), d (69), c (61)'),
  ]);
});
