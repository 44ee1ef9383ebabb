import { describe, expect, test } from 'vitest';
import { APP_VERSION_NEWEST } from '../../../../src/ledger/app-version.ts';
import type { ChangeAttributes } from '../../../../src/types/change.ts';
import type { ProposedChange } from '../../../../src/modules/proposals/types.ts';
import type { Hash } from '../../../../src/types/brand.ts';
import type { ConfigChange } from '../../../../src/types/config-change.ts';
import { upgradeMark } from '../../../../src/ledger/index.ts';
import { approve } from './results/results.ts';
import { decide } from '../committee/set-changes.ts';
import { changeOf, sha256, TestChain } from '../../state-machine/test-chain.ts';

const match = [{ resources: [{ group: 'apps', resource: 'deployments' }] }];
const ship = { clusters: ['*'], match, when: "object.spec.phase == 'shipped'", require: { approvals: 1 } };
const other = { ...ship, when: "object.spec.phase != 'shipped'", require: { approvals: 3 } };

const chainOf = (policies: object, appVersion = APP_VERSION_NEWEST): TestChain =>
  new TestChain({
    appVersion,
    policies: Object.entries(policies).map(([name, spec]) => ({ name, spec })) as never,
  }).ready();
const judged = (unmet: readonly Hash[], more: Partial<ChangeAttributes> = {}): ProposedChange =>
  changeOf('x', { user: 'ann@alpha', ...more, ...(unmet.length > 0 && { unmet }) });

test('a policy does not hold for a change that was attested with its condition as false', () => {
  const chain = chainOf({ ship, other });
  const [others, shipped] = chain.policies().map(({ digest }) => digest) as [Hash, Hash];
  expect(chain.review(judged([others, shipped])).result).toMatchObject({ decision: 'ADMITTED', proposal: null });
  expect(chain.review(judged([])).result.decision).toBe('REFUSED');
  const { proposal } = chain.review(judged([others], { name: 'api' })).result;
  expect(chain.proposal(proposal as number).requirements).toMatchObject([{ policy: 'ship', approvals: 1 }]);
});

test('one that has changed since the review holds', () => {
  const chain = chainOf({ ship });
  const [before] = chain.policies().map(({ digest }) => digest) as [Hash];
  const spec = { ...ship, when: 'object.spec.phase != null' };
  expect(chain.configure('alpha', [{ type: 'policy-put', name: 'ship', spec, replaces: before }])).toBe('DONE OK');
  for (const org of ['alpha', 'beta', 'gamma']) chain.vote(org, 1);
  expect(chain.policies()[0]?.digest).not.toBe(before);
  expect(chain.review(judged([before])).result.decision).toBe('REFUSED');
});

test('the approval of one step is not one of another step', () => {
  const chain = chainOf({ ship, other });
  const [others, shipped] = chain.policies().map(({ digest }) => digest) as [Hash, Hash];
  approve(chain, judged([others]));
  // The same patch, when the object is in another phase.
  expect(chain.review(judged([shipped])).result.decision).toBe('REFUSED');
  expect(chain.review(judged([others])).result.decision).toBe('ADMITTED');
});

test('before version 4 there are no conditions', () => {
  const { when: _, ...plain } = ship;
  const chain = chainOf({ plain }, 3);
  const [digest] = chain.policies().map((policy) => policy.digest) as [Hash];
  expect(chain.app.checkTx(chain.attest(judged([digest]), 'alpha'), chain.nowMs)).toMatchObject({
    ok: false,
    code: 'LEDGER_RULES',
  });
  expect(chain.configure('alpha', [{ type: 'policy-put', name: 'ship', spec: ship, replaces: null }])).toBe(
    'REFUSED GOVERNANCE_POLICY_FIELD_UNKNOWN',
  );
  // Nor can a policy without one be left out.
  const newer = chainOf({ plain });
  expect(newer.review(judged(newer.policies().map((policy) => policy.digest))).result.decision).toBe('REFUSED');
});

describe('a condition that does not compile', () => {
  const off = { ...ship, when: "size(object.spec.items) == '2'" };
  const put = (name: string, spec: object = off): ConfigChange[] => [
    { type: 'policy-put', name, spec, replaces: null },
  ];
  const upgrade = [6, 7].map((version): ConfigChange => ({
    type: 'tombstone',
    body: upgradeMark(sha256, version),
    replaces: null,
  }));

  test('is refused, also in a genesis', () => {
    expect(decide(chainOf({ ship }), put('off'))).toBe('REFUSED GOVERNANCE_POLICY_WHEN');
    expect(() => chainOf({ off })).toThrow('does not apply to int and string');
  });

  test('P9: is stored by earlier versions, and does not stop the chain after an upgrade', () => {
    const chain = chainOf({ first: off }, 5);
    expect(decide(chain, put('second'))).toBe('EXECUTED');
    expect(chain.configure('alpha', put('third'))).toBe('DONE OK');
    expect(decide(chain, upgrade)).toBe('EXECUTED');
    for (const org of ['alpha', 'beta', 'gamma']) chain.vote(org, 2);
    expect(chain.proposal(2)).toMatchObject({ state: 'FAILED', endCode: 'GOVERNANCE_POLICY_WHEN' });
    expect(decide(chain, put('ship', ship))).toBe('EXECUTED');
    expect(chain.policies().map(({ name }) => name)).toEqual(['first', 'second', 'ship']);
  });
});
