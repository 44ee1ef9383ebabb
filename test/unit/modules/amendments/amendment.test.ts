import { expect, test } from 'vitest';
import { amendmentKey } from '../../../../src/modules/amendments/state-keys.ts';
import type { Hash } from '../../../../src/types/brand.ts';
import type { ConfigChange } from '../../../../src/types/config-change.ts';
import { decide } from '../committee/set-changes.ts';
import { alone, changeOf, hashOf, TestChain } from '../../state-machine/test-chain.ts';

const amendment = (record: number, replaces: Hash | null = null): ConfigChange => ({
  type: 'amendment-put',
  record,
  action: 'retract',
  text: 'wrong',
  replaces,
});

test('an amendment changes neither its record nor what is admitted', () => {
  const chain = new TestChain().ready();
  const dev = changeOf('v2', { namespace: 'dev' });
  const { leaf } = chain.review(dev);
  const before = chain.source.readLeaf(leaf);
  expect(decide(chain, [amendment(leaf)])).toBe('EXECUTED');
  expect(chain.source.readLeaf(leaf)).toEqual(before);
  expect(chain.review(dev).result.decision).toBe('ADMITTED');
});

test('an amendment is only for a record that exists, and replaces the one that its voters saw', () => {
  const chain = alone().ready();
  const { logSize } = chain.app.info().state;
  expect(chain.configure('alpha', [amendment(logSize)])).toBe('REFUSED GOVERNANCE_CONFIG_INVALID');
  expect(chain.configure('alpha', [amendment(0, hashOf('other'))])).toBe('REFUSED GOVERNANCE_CONFIG_CONFLICT');
  expect(decide(chain, [amendment(0)])).toBe('EXECUTED');
  expect(chain.configure('alpha', [amendment(0)])).toBe('REFUSED GOVERNANCE_CONFIG_CONFLICT');
});

test('under older rules there are no amendments, not even refused ones', () => {
  const chain = alone({ appVersion: 3 }).ready();
  expect(chain.configure('alpha', [amendment(0)])).toBe('LEDGER_RULES');
  expect(chain.app.stateGet(amendmentKey(0))).toBeUndefined();
});
