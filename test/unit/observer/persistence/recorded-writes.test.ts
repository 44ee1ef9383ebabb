import { expect, test } from 'vitest';
import { recordedWrites, replacesContent } from '../../../../src/observer/persistence/recorded-writes.ts';
import { contentHash, objectPairOf } from '../../../../src/observer/watch/normalised-object.ts';
import type { ClusterId } from '../../../../src/types/brand.ts';
import { attestReview, bytesOf, configMapUpdate, context, secret, secretUpdate } from '../../change/reviews.ts';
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

function updateOf(review: unknown) {
  const { attestation, body } = attestReview(bytesOf(review));
  return { attestation, body, base: contentHash(objectPairOf(body).old, context) };
}

test('an update replaces only the content of its base, and only its own body proves that', () => {
  const { attestation, body, base } = updateOf(configMapUpdate({ key: 'a' }, { key: 'b' }));
  const other = updateOf(configMapUpdate({ key: 'c' }, { key: 'b' }));
  expect(replacesContent(attestation, body, base, context)).toBe(true);
  expect(replacesContent(attestation, body, other.base, context)).toBe(false);
  expect(replacesContent(other.attestation, body, base, context)).toBe(false);
});

test("an update of a Secret's annotations replaces no content, so equal contents do not show that it was lost", () => {
  const { attestation, body, base } = updateOf(secretUpdate(secret({}), secret({}, { team: 'shop' })));
  expect(replacesContent(attestation, body, base, context)).toBe(false);
});
