import { expect, test, vi } from 'vitest';
import { attestRequest, exclusionsFor, verifyBody } from '../../../../src/change/index.ts';
import { policyMatches } from '../../../../src/governance/match.ts';
import { ControllerWriteCheck } from '../../../../src/kube/controller-write-check.ts';
import { APP_VERSION_NEWEST } from '../../../../src/ledger/app-version.ts';
import { Attribution } from '../../../../src/observer/drift/attribution.ts';
import type { ObservedDeps } from '../../../../src/observer/drift/observed-only.ts';
import { objectPairOf, requestOf } from '../../../../src/observer/watch/normalised-object.ts';
import type { JsonObject } from '../../../../src/types/json.ts';
import { context, sha256 } from '../../change/reviews.ts';
import { injector, INJECTORS } from '../../change/workloads/injectors.ts';
import { governing } from '../../governance/governed-namespace.ts';

const shop = governing('shop');
const [adopted, relabelled, changed] = [
  injector({}, 5),
  injector({}, 30, { chart: '2' }),
  injector({ failurePolicy: 'Ignore' }, 30),
];
const update = attestRequest(requestOf(INJECTORS, 'UPDATE', changed, adopted), {
  ...context,
  appVersion: APP_VERSION_NEWEST,
  policies: [shop],
});

/** Whether an observer objects when `adopted` becomes `object`, or is deleted. */
async function isFinding(object: JsonObject | null, observed: Partial<ObservedDeps>, policy = shop): Promise<boolean> {
  let nowMs = 1_000_000;
  const read = { resourceOf: () => INJECTORS, live: async () => undefined, now: () => nowMs };
  const attribution = new Attribution({
    ...read,
    writeCheck: new ControllerWriteCheck(read),
    records: () => [],
    body: async () => 'withheld',
    context: () => ({ ...context, policies: [policy] }),
    exclusions: exclusionsFor(),
    operators: () => [],
    namespaces: () => undefined,
    acceptedThrough: () => 10n,
    isScaled: async () => false,
    isExcused: async () => false,
    caughtUp: async () => true,
    observed: {
      baseline: { load: () => [adopted], begin: vi.fn(), save: vi.fn(), remove: vi.fn() },
      approvals: async () => [],
      attest: vi.fn(),
      needsVotes: (attributes) => policyMatches(policy.spec, attributes),
      isApproved: () => false,
      isDormant: async () => false,
      voted: async () => undefined,
      isPartOfGate: () => false,
      isFound: () => false,
      ...observed,
    },
  });
  attribution.willWatch(INJECTORS);
  attribution.changed(INJECTORS, object ?? injector({}, 30), object === null, null);
  for (const afterMs of [1_500, 1_500]) {
    nowMs += afterMs;
    await attribution.evaluate();
    await new Promise(setImmediate);
  }
  return attribution.problems().length > 0;
}

test.each<[string, boolean, JsonObject, boolean | undefined]>([
  ['other behaviour', true, changed, false],
  ['the same behaviour', false, relabelled, false],
  ['a dormant change', false, changed, true],
  ['a change that may be dormant', false, changed, undefined],
])('P4 a mutator with %s is a finding: %s; under an older policy, always', async (_what, found, object, isDormant) => {
  const observed = { isDormant: async () => isDormant };
  expect(await isFinding(object, observed)).toBe(found);
  expect(await isFinding(object, observed, governing('shop', 8))).toBe(true);
});

test('a rollback that the chain allows, and no proposal lists, is attested with its own body', async () => {
  const attest = vi.fn<ObservedDeps['attest']>();
  expect(
    await isFinding(changed, {
      attest,
      isApproved: ({ digest }) => digest.result === update.attestation.digest.result,
    }),
  ).toBe(false);
  const [change, body] = attest.mock.lastCall!;
  expect(change.attributes).toMatchObject({ operation: 'UPDATE', uid: 'injector', resourceVersion: '29' });
  verifyBody(body!, change, sha256);
});

test('P4 a deletion is a finding, unless the chain allows it as a rollback: then it is attested', async () => {
  expect(await isFinding(null, {})).toBe(true);
  const attest = vi.fn<ObservedDeps['attest']>();
  expect(await isFinding(null, { attest, isApproved: () => true })).toBe(false);
  const [change, body] = attest.mock.lastCall!;
  expect(change.attributes).toMatchObject({ operation: 'DELETE', uid: 'injector' });
  verifyBody(body!, change, sha256);
});

test.each([
  [{}, false],
  [{ trait: 'harmless-mutator' }, true],
] as const)('P4 other behaviour whose approval states %j is a finding: %s', async (stated, found) => {
  const change = { ...update.attestation, attributes: { ...update.attestation.attributes, ...stated } };
  expect(await isFinding(changed, { approvals: async () => [{ change, sides: objectPairOf(update.body) }] })).toBe(
    found,
  );
});
