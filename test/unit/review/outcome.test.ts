/** The review of a decided proposal says in a plain sentence what has become of it. */
import { expect, test } from 'vitest';
import type { ShownJson } from '../../../src/review/proposal/shown-json.ts';
import { outcomeText } from '../../../src/review/proposal/outcome.ts';
import { FakeTransport } from '../client/fake-node.ts';
import { newChain, refused } from '../cmd/chain-fixtures.ts';
import { cleanUp, keyFile, newWorld, pin } from '../cmd/fake-terminal.ts';
import type { TestChain } from '../state-machine/test-chain.ts';

cleanUp();

const MONTH_MS = 30 * 86_400_000;
const VOTERS = ['beta', 'gamma'];

function approve(chain: TestChain): void {
  for (const org of VOTERS) chain.vote(org, 1);
}

function reject(chain: TestChain): void {
  for (const org of VOTERS) chain.vote(org, 1, { choice: 'reject', sequence: 2 });
}

const wait = (chain: TestChain): void => void chain.advance(MONTH_MS).block();

test.each([
  ['approved', [approve], 'APPROVED', /is approved, but not applied/],
  ['rejected', [reject], 'REJECTED', /is rejected, because too few/],
  ['approved, and then rejected', [approve, reject], 'APPROVED', /has lost its approval, because too few/],
  ['approved, but never applied', [approve, wait], 'APPROVED', /its approval has expired/],
  ['never decided', [wait], 'REJECTED', /expired before it got enough votes/],
])('a proposal that was %s', async (_fate, steps, state, sentence) => {
  const world = newWorld();
  const spec = { clusters: ['*'], match: [{}], require: { approvals: 2 } };
  const made = newChain({ policies: [{ name: 'production', spec }] });
  world.transport = new FakeTransport().add('https://a.example', made.node);
  world.nowMs = () => made.chain.nowMs;
  pin(world, made.chain, ['https://a.example']);
  refused(made, 'v1', 'v2');
  made.chain.held(1);
  for (const step of steps) step(made.chain);
  const show = async (...flags: string[]): Promise<string> =>
    (await world.run('show', 'proposal/1', '--key', keyFile(world, 'ann of beta'), ...flags)).out;
  const shown = JSON.parse(await show('-o=json')) as ShownJson;
  expect([shown.state, outcomeText(shown)]).toEqual([state, expect.stringMatching(sentence)]);
  for (const text of [await show(), await show('-o=html')]) {
    expect(text).toMatch(sentence);
    expect(text).not.toContain('GOVERNANCE_');
  }
});
