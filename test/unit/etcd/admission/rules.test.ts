import { pino } from 'pino';
import { expect, onTestFinished, test, vi } from 'vitest';
import { createStoreRules } from '../../../../src/etcd/admission/rules.ts';
import type { CheckedStore, StoreRules } from '../../../../src/etcd/ports.ts';
import type { OrgId } from '../../../../src/types/brand.ts';
import { decideByAll } from '../../modules/committee/member-keys.ts';
import { CLUSTER, hashOf, ORGS } from '../../state-machine/test-chain.ts';
import { objectOf, Signer } from './signer.ts';

const SHOP = { match: [{ namespaces: ['shop'] }] };

/** The rules of a signer's node, and the transactions that they have sent. Both clocks stand still until the test moves them. */
function rulesOf({ host, chain }: Signer) {
  const clock = { passedMs: 0 };
  const startMs = chain.nowMs;
  const spies = [
    vi.spyOn(Date, 'now').mockImplementation(() => startMs + clock.passedMs),
    vi.spyOn(performance, 'now').mockImplementation(() => clock.passedMs),
  ];
  onTestFinished(() => spies.forEach((spy) => spy.mockRestore()));
  const sent: object[] = [];
  const own = { submit: (payload: object) => Promise.resolve(sent.push(payload)) };
  const deps = { config: {}, cluster: CLUSTER, host, own, log: pino({ level: 'silent' }) };
  return { rules: createStoreRules(deps as unknown as Parameters<typeof createStoreRules>[0]), sent, clock };
}

const report = (rules: StoreRules, sender: string): void =>
  rules.report({ sender: sender as OrgId, hash: hashOf('batch'), signature: new Uint8Array(64), reason: 'no record' });

test('a chain without a store defines none', async () => {
  expect(rulesOf(await Signer.start([])).rules.definition()).toBeUndefined();
});

test('a node reports three refused batches of each sender in a minute', async () => {
  const { rules, sent, clock } = rulesOf(await Signer.start([]));
  for (const sender of ['beta', 'beta', 'beta', 'beta', 'gamma']) report(rules, sender);
  clock.passedMs = 60_000;
  report(rules, 'beta');
  expect(sent).toMatchObject(
    ['beta', 'beta', 'beta', 'gamma', 'beta'].map((sender) => ({ kind: 'store-refusal', sender })),
  );
});

test('a new policy governs at once, but for 15 seconds no sender is reported', async () => {
  const signer = await Signer.start([]);
  const { rules, sent, clock } = rulesOf(signer);
  const before = rules.changedAtHeight();
  signer.chain.block();
  await signer.follow();
  expect(rules.changedAtHeight()).toBe(before);

  const spec = { clusters: ['*'], require: { approvals: 2 }, ...SHOP };
  expect(decideByAll(signer.chain, [{ type: 'policy-put', name: 'shop', spec, replaces: null }], ORGS)).toBe(
    'EXECUTED',
  );
  await signer.follow();
  expect(rules.changedAtHeight()).toBeGreaterThan(before);
  const reportsAfter = (passedMs: number): number => {
    clock.passedMs = passedMs;
    report(rules, 'beta');
    return sent.length;
  };
  expect([14_999, 15_000].map(reportsAfter)).toEqual([0, 1]);
});

test.each([
  ['a use of break-glass', 'shop', false, 1],
  ['no use that another write has stored', 'shop', true, 0],
  ['nothing for a change that needed no break-glass', 'other', false, 0],
])('a refused write gives back %s', async (_what, namespace, isUsed, refunds) => {
  const signer = await Signer.start([SHOP]);
  const match = [{ resources: [{ group: '', resource: 'configmaps' }], namespaces: ['shop'] }];
  const open = { cluster: CLUSTER, match, incident: 'INC-7', forMs: 1_800_000, uses: 1 };
  signer.chain.run({ kind: 'breakglass', org: 'alpha' as OrgId, member: 'ann', nonce: 'open', open });
  const { leaf, result } = signer.chain.review(
    signer.change('configmaps', null, objectOf('v1', 'ConfigMap', `${namespace}/a`)),
  );
  expect(result.decision).toBe('ADMITTED');
  await signer.follow();
  const { rules, sent } = rulesOf(signer);
  await rules.refund(`/registry/configmaps/${namespace}/a`, { isUsed: () => isUsed } as unknown as CheckedStore);
  expect(sent).toEqual(refunds === 0 ? [] : [{ kind: 'breakglass-refund', owner: 'alpha', record: leaf }]);
});
