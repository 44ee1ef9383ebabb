import { expect, test } from 'vitest';
import { withoutZone, zoneEntries } from '../../../src/change/gate/zone-entries.ts';
import type { Policy } from '../../../src/governance/policy.ts';
import { containsRule, type ZoneRequest } from '../../../src/governance/zone-rules.ts';
import { isClosed, requiredScope } from '../../../src/governance/zone.ts';
import type { Zone } from '../../../src/types/zone.ts';
import { hashOf } from '../state-machine/test-chain.ts';
import { governing, shopExcluding } from './governed-namespace.ts';
import { change } from './policy-fixtures.ts';
import { zonedCluster } from './random-policies.ts';

const zoneOf = (...policies: readonly Pick<Policy, 'spec'>[]): Zone => requiredScope(zonedCluster, policies).zone!;
const [older, newer] = [zoneOf(governing('shop', 8)), zoneOf(governing('shop'))];
const mixed = zoneOf(governing('shop'), governing('bank', 8));
const update = { ...change, group: '', resource: 'pods', namespace: 'shop' };
const report = { ...update, subresource: 'status', trait: 'status-report' } as const;
const eviction = { ...update, operation: 'CREATE', subresource: 'eviction' } as const;

test.each<[string, ZoneRequest, boolean]>([
  ['a status report', report, false],
  ['intent through status', { ...update, subresource: 'status' }, true],
  ['an update', update, true],
  ['a drain', { ...eviction, trait: 'drain' }, false],
  ["an editor's eviction", { ...eviction, trait: 'replaced-pod' }, true],
  ['an eviction under an older policy', { ...eviction, namespace: 'bank' }, false],
  ['a creation', { ...update, operation: 'CREATE' }, true],
  ['a deletion', { ...update, operation: 'DELETE' }, true],
  ['a connection', { ...update, operation: 'CONNECT', subresource: 'exec' }, true],
  ['a report under an older policy', { ...report, namespace: 'bank' }, true],
  ['an update under an older policy', { ...update, namespace: 'bank' }, true],
  ['an update without a policy', { ...update, namespace: 'dev' }, false],
])('P1 %s fails closed exactly if it may need votes', (_what, request, closed) => {
  expect(isClosed(mixed, request)).toBe(closed);
});

test.each([{ users: ['ann'] }, { names: ['web'] }, { namespaces: ['dev'] }])(
  'P1 reports that are free only for %j stay closed',
  (limit) => {
    const spec = { ...shopExcluding([]), exclude: [{ ...limit, traits: ['status-report' as const] }] };
    expect(isClosed(zoneOf({ spec }), report)).toBe(true);
  },
);

test('P1 a second policy of the namespace keeps its reports closed', () => {
  expect(isClosed(zoneOf(governing('shop'), governing('shop', 8)), report)).toBe(true);
});

test('an installed zone that closes reports covers one that opens them, and not the reverse', () => {
  const covers = (outer: Zone, inner: Zone): boolean =>
    inner.governed.every((rule) => containsRule(outer.governed, rule));
  const closing = zoneOf({ spec: { ...shopExcluding([]), exclude: [{ namespaces: ['shop'], traits: ['drain'] }] } });
  expect([covers(closing, newer), covers(newer, closing)]).toEqual([true, false]);
});

test.each(Object.entries({ older, newer, mixed }))('the %s zone is read back from its entry', (_name, zone) => {
  expect(withoutZone(zoneEntries({}, zone)[0]).zone).toEqual(zone);
});

test('P9 an older policy keeps the entry that the release of rules 8 installs', () => {
  expect(hashOf(JSON.stringify(zoneEntries({}, older)[0]))).toBe(
    '06925205c4c8c41104a03ad0651bca2e0c906211b765dcf6f3f381ae6cd8d2d9',
  );
});
