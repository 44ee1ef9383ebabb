import { describe, expect, test } from 'vitest';
import { APP_VERSION_NEWEST, upgradeMark } from '../../../src/ledger/index.ts';
import type { ConfigChange } from '../../../src/types/config-change.ts';
import { decide } from '../modules/committee/set-changes.ts';
import { alone, changeOf, sha256, TestChain } from './test-chain.ts';

const upgradeTo = (appVersion: number): ConfigChange => ({
  type: 'tombstone',
  body: upgradeMark(sha256, appVersion),
  replaces: null,
});
const warning: ConfigChange = {
  type: 'policy-put',
  name: 'maps',
  spec: {
    clusters: ['*'],
    match: [{ resources: [{ group: '', resource: 'configmaps' }] }],
    require: { approvals: 2 },
    mode: 'warn',
  },
  replaces: null,
};
const versions = (chain: TestChain): readonly number[] => chain.blocks.map(({ block }) => block.header.appVersion);

describe('P9: new rules', () => {
  // An upgrade needs older rules to start from.
  const FIRST_RULES = { appVersion: 1 };

  test('apply from the block after the vote, for every node and after a restart', () => {
    const chain = new TestChain(FIRST_RULES).ready();
    expect(decide(chain, [upgradeTo(2)])).toBe('EXECUTED');
    expect(new Set(versions(chain))).toEqual(new Set([1]));
    expect(chain.app.info().appVersion).toBe(2);
    expect(chain.restarted().info().appVersion).toBe(2);
    chain.block();
    chain.block();
    expect(versions(chain).slice(-3)).toEqual([1, 2, 2]);
    expect(chain.restarted().info().appVersion).toBe(2);
  });

  test('do not apply to earlier blocks: what they allow is refused until then', () => {
    const chain = alone(FIRST_RULES).ready();
    expect(decide(chain, [warning])).toBe('REFUSED GOVERNANCE_POLICY_FIELD_UNKNOWN');
    decide(chain, [upgradeTo(2)]);
    expect(decide(chain, [warning])).toBe('EXECUTED');
  });

  test('are not skipped, and not activated twice', () => {
    const chain = alone(FIRST_RULES).ready();
    decide(chain, [upgradeTo(3)]);
    expect(chain.app.info().appVersion).toBe(1);
    expect(decide(chain, [upgradeTo(3)])).toBe('REFUSED GOVERNANCE_CONFIG_INVALID');
    decide(chain, [upgradeTo(2)]);
    expect(chain.app.info().appVersion).toBe(3);
  });

  test('that a program does not know stop it after the block of the vote, which it still executes', () => {
    const chain = new TestChain(FIRST_RULES, true, 1).ready();
    decide(chain, [upgradeTo(2)]);
    const { follower } = chain;
    expect(follower.info()).toMatchObject({ height: chain.app.info().height, appVersion: 2 });
    expect([chain.app.outdated(), follower.outdated()]).toEqual([null, { appVersion: 2, newest: 1 }]);
    expect(() => chain.block()).toThrow(expect.objectContaining({ code: 'LEDGER_APP_VERSION' }));
  });

  test('are known up to the newest: a node refuses a genesis with later ones', () => {
    const chain = alone({ appVersion: APP_VERSION_NEWEST + 1 });
    expect(() => chain.block()).toThrow(expect.objectContaining({ code: 'LEDGER_APP_VERSION' }));
  });
});

describe('a policy that only warns', () => {
  const map = changeOf('a map', { group: '', resource: 'configmaps', namespace: 'dev' });

  test('admits what it matches, records that votes would be needed, and tells which', () => {
    const chain = alone().ready();
    expect(decide(chain, [warning])).toBe('EXECUTED');
    expect(chain.app.warnedBy(map.attributes)).toEqual([{ policy: 'maps', approvals: 2 }]);
    expect(chain.review(map).result).toMatchObject({
      decision: 'ADMITTED',
      code: 'GOVERNANCE_VOTES_NOT_ENFORCED',
      proposal: null,
    });
    expect(chain.review(changeOf('a pod', { group: '', resource: 'pods', namespace: 'dev' })).result.code).toBe('OK');
  });

  test('does not weaken an enforced policy', () => {
    const chain = alone().ready();
    decide(chain, [{ ...warning, spec: { ...(warning as { spec: object }).spec, match: [{}] } } as ConfigChange]);
    expect(chain.review(changeOf('v2')).result).toMatchObject({ decision: 'REFUSED', proposal: 2 });
    expect(chain.proposal(2).requirements.map(({ policy }) => policy)).toEqual(['production']);
  });
});
