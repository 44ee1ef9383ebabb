import { expect, test } from 'vitest';
import { ChainError } from '../../../src/errors/chain-error.ts';
import type { Policy } from '../../../src/governance/policy.ts';
import { inspectEviction } from '../../../webhook/eviction.ts';
import { readReview } from '../../../webhook/review/read-review.ts';
import { bytesOf, context, eviction } from '../change/reviews.ts';
import { matching } from '../governance/random-policies.ts';

const spec: Policy['spec'] = { ...matching({}), clusters: ['*'], exclude: [{ traits: ['replaced-pod'] }] };

test.each([
  ['HTTP 403', 'replaced-pod'],
  ['ECONNREFUSED', 'replaced-pod'],
  ['HTTP 429', 'try again'],
  ['HTTP 503', 'try again'],
])('P6 a webhook whose read of an evicted Pod ends in %s says: %s', async (reason, expected) => {
  const read = readReview(bytesOf(eviction(undefined)), { exclusions: [], attest: context });
  if (!read.ok) throw read.error;
  const sources = {
    policies: () => [{ spec } as Policy],
    evictionObstacle: () => Promise.reject(new ChainError('CLUSTER_REQUEST', { path: '/pods', reason })),
  };
  const inspected = await inspectEviction(read.review, Date.now() + 60_000, sources, { warn: () => undefined });
  expect(inspected ? inspected.review.change?.attestation.attributes.trait : 'try again').toBe(expected);
});
