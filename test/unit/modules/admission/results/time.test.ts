import { describe, expect, test } from 'vitest';
import { APP_VERSION_NEWEST } from '../../../../../src/ledger/app-version.ts';
import type { OrgId } from '../../../../../src/types/brand.ts';
import { GovernedObject } from './governed-object.ts';
import { decideByAll } from '../../committee/member-keys.ts';
import { SPEC } from './results.ts';
import { ORGS } from '../../../state-machine/test-chain.ts';

const HOUR_MS = 3_600_000;

describe.each([7, APP_VERSION_NEWEST])('under rules %i', (appVersion) => {
  /** The second release was admitted in the last block. */
  function released(): GovernedObject {
    const object = new GovernedObject({ appVersion });
    object.voted({ image: 'v1' });
    object.approve(object.request({ image: 'v2' }).proposal);
    object.chain.advance(1_000);
    return object;
  }

  test.each([
    [HOUR_MS, true],
    [HOUR_MS + 1, false],
  ])('a rollback %i ms after a release needs no votes: %s', (ms, isAdmitted) => {
    const object = released();
    const releasedMs = object.chain.nowMs;
    object.patch({ image: 'v2' });
    object.chain.nowMs = releasedMs + ms;
    expect(object.patch({ image: 'v1' })).toBe(isAdmitted);
  });

  test('a brake that ended before a release does not shorten the time for its rollback', () => {
    const object = new GovernedObject({ appVersion });
    const { chain } = object;
    chain.run({
      kind: 'brake',
      org: 'delta' as OrgId,
      member: 'ann',
      nonce: 'n',
      clusters: ['*'],
      match: [{}],
      reason: 'odd images',
      forMs: 60_000,
    });
    object.pass(2 * HOUR_MS);
    for (const image of ['v1', 'v2']) object.voted({ image });
    object.pass(HOUR_MS - 1_000);
    expect(object.patch({ image: 'v1' })).toBe(true);
  });

  test('an approval ends when its policy excludes more voters than it did', () => {
    const spec = { ...SPEC, require: { approvals: 2, excludeAuthor: 'none' } };
    const object = new GovernedObject({ appVersion, spec });
    object.voted({ image: 'v1' });
    object.put(null);
    const stricter = {
      type: 'policy-put',
      name: 'production',
      spec: SPEC,
      replaces: object.chain.policies()[0]!.digest,
    } as const;
    expect(decideByAll(object.chain, [stricter], ORGS)).toBe('EXECUTED');
    expect(object.admits({ image: 'v1' })).toBe(false);
  });
});
