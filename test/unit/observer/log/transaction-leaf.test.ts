import { expect, test } from 'vitest';
import { leafOfTransaction } from '../../../../src/observer/log/transaction-leaf.ts';
import type { Hash } from '../../../../src/types/brand.ts';
import { alone, changeOf, hashOf } from '../../state-machine/test-chain.ts';
import { DecidedChain, Node } from '../../replica/snapshot/snapshot-fixture.ts';

test('P4: a write is found by the transaction that the hook named, however long the observer was away', async () => {
  const chain = alone({ params: { receipts: true } }).ready();
  const atMs = chain.nowMs;
  const attested = (user: string) => {
    const change = changeOf('x');
    return chain.sign({
      kind: 'mutation',
      node: 'alpha',
      height: chain.app.info().height,
      attestation: { ...change, admissionUid: user, attributes: { ...change.attributes, user } },
    } as never);
  };
  const { txs } = chain.block(attested('ci'), attested('bob'));
  const [, { hash, leaf } = { hash: '' as Hash, leaf: 0 }] = txs;
  const decided = new DecidedChain(chain);
  decided.note();
  const { app, store } = await Node.of(decided);
  const find = (tx: Hash, user = 'bob') => leafOfTransaction(app, store, tx, { user, atMs });
  expect([find(hash), find(hashOf('of a liar'))]).toEqual([leaf, undefined]);
  // A thousand blocks later, the state has forgotten it.
  const later = {
    readLeaf: (index: number) => store.readLeaf(index),
    heightOfLeaf: (index: number) => store.heightOfLeaf(index),
    state: () => store.state(store.lastHeight()),
    index: (...of: Parameters<typeof store.index>) => store.index(...of),
    indexRange: (...of: Parameters<typeof store.indexRange>) => store.indexRange(...of),
  };
  const findLater = (tx: Hash, user = 'bob') =>
    leafOfTransaction({ stateGet: () => undefined }, later, tx, { user, atMs });
  expect([findLater(hash), findLater(hash, 'ci'), findLater(hashOf('of a liar'))]).toEqual([leaf, null, null]);
});
