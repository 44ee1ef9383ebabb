import { expect, test } from 'vitest';
import { recordedWrites } from '../../../../src/observer/persistence/recorded-writes.ts';
import type { ClusterId } from '../../../../src/types/brand.ts';
import { alone, changeOf, CLUSTER } from '../../state-machine/test-chain.ts';
import { DecidedChain, Node } from '../../replica/snapshot/snapshot-fixture.ts';

test('an observer looks for the admitted changes of its cluster, each once, and for nothing else', async () => {
  const chain = alone({ hooks: 2 }).ready();
  const free = (name: string) => changeOf(name, { namespace: 'dev', name });
  const one = chain.review(free('one'), ['alpha', 'beta']);
  chain.review(free('without the other hook'));
  chain.review(changeOf('refused'), ['alpha', 'beta']);
  const two = chain.review(free('two'), ['beta', 'alpha']);
  const decided = new DecidedChain(chain);
  decided.note();
  const { store, app } = await Node.of(decided);
  const { logSize } = app.info().state;
  const found = async (cluster: ClusterId, nowMs = chain.nowMs) => {
    const writes = [];
    for await (const { leaf, attributes, commitment } of recordedWrites(store, cluster, 0, logSize, nowMs))
      writes.push([leaf, attributes.name, commitment]);
    return writes;
  };
  expect(await found(CLUSTER)).toEqual([
    [one.leaf, 'one', free('one').commitment.strict],
    [two.leaf, 'two', free('two').commitment.strict],
  ]);
  expect(await found('other' as ClusterId)).toEqual([]);
  // Too old: a new watch does not show them.
  expect(await found(CLUSTER, chain.nowMs + 3_600_000)).toEqual([]);
});
