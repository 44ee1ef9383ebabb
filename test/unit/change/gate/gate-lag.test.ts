import { expect, test } from 'vitest';
import { conditionOf } from '../../../../src/notify/conditions.ts';
import { gateProblems } from '../../../../src/notify/gate-problems.ts';
import { standardSpec } from '../../../../src/review/configuration/policies/standard-spec.ts';
import { scopeLag } from '../../../../src/change/index.ts';
import { requiredScope } from '../../../../src/governance/zone.ts';
import type { ClusterId } from '../../../../src/types/brand.ts';
import { genesisOf } from '../../state-machine/test-chain.ts';

const { orgs } = genesisOf();
const scope = (namespaces: readonly string[], recoveryUsers: readonly string[] = []) =>
  requiredScope(
    { name: 'main' as ClusterId, failClosed: 'governed', recoveryUsers },
    namespaces.map((name) => ({ spec: standardSpec(name, orgs) })),
  );

test.each([
  ['a new policy', scope(['shop']), scope(['shop', 'bank']), 'does not yet fail closed'],
  ['a deleted policy', scope(['shop', 'bank']), scope(['shop']), 'still refuse ungoverned writes'],
  ['the last deleted policy', scope(['shop']), scope([]), 'still refuse ungoverned writes'],
  ['a new repairer', scope(['shop']), scope(['shop'], ['bob']), 'does not yet let bob repair'],
  ['a former repairer', scope(['shop'], ['ann', 'bob']), scope(['shop'], ['ann']), 'still lets bob repair'],
  ['a vote to fail closed for all', scope(['shop']), {}, 'does not yet fail closed'],
  ['a vote to fail closed only where governed', {}, scope(['shop']), 'still refuse ungoverned writes'],
])('the gate lags behind %s until it is updated', (_, installed, required, phrase) => {
  expect(scopeLag(installed, required, undefined)).toEqual([expect.stringContaining(phrase)]);
  expect(scopeLag(required, required, undefined)).toEqual([]);
});

test('an open proposal permits a wider zone, and does not demand it', () => {
  const proposed = scope(['shop', 'bank']);
  for (const installed of [proposed, scope(['shop'])])
    expect(scopeLag(installed, scope(['shop']), proposed.zone)).toEqual([]);
});

test('the notification names the remedy, and a user name stays text', () => {
  expect(gateProblems('main', [])).toEqual([]);
  const [condition] = gateProblems('main', scopeLag(scope([], ['<!channel>']), scope([]), undefined)).map(conditionOf);
  expect(condition?.text).toContain('still lets ‹!channel› repair');
  expect(condition?.remedy).toContain('kubectl chain install');
});
