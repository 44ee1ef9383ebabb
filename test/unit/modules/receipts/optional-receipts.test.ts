import { describe, expect, test } from 'vitest';
import { upgradeMark } from '../../../../src/ledger/index.ts';
import { versionHash } from '../../../../src/ledger/version-hash.ts';
import type { ValidatorId } from '../../../../src/types/brand.ts';
import type { ChainParams } from '../../../../src/types/chain.ts';
import type { ConfigChange } from '../../../../src/types/config-change.ts';
import { decide } from '../committee/set-changes.ts';
import { changeOf, sha256, TestChain } from '../../state-machine/test-chain.ts';
import { EPOCH_KEY } from '../../../../src/modules/receipts/state-keys.ts';

const marks = (...versions: number[]): ConfigChange[] =>
  versions.map((version) => ({ type: 'tombstone', body: upgradeMark(sha256, version), replaces: null }));

/** Replaces the parameters; `receipts` is kept only if `changed` has it. */
function paramsPut(chain: TestChain, changed: Partial<ChainParams>): ConfigChange[] {
  const before = chain.app.params();
  const { receipts: _, ...numbers } = before;
  return [{ type: 'params-put', params: { ...numbers, ...changed }, replaces: versionHash(sha256, before) }];
}

const withHeight = (chain: TestChain) =>
  chain.sign({
    kind: 'mutation',
    node: 'alpha' as ValidatorId,
    attestation: { ...changeOf('a map', { group: '', resource: 'configmaps' }), admissionUid: 'uid' },
    height: chain.app.info().height,
  });

function endEpoch(chain: TestChain): void {
  const { from } = chain.app.epoch()!;
  for (const node of ['alpha', 'beta', 'gamma'])
    chain.verdict({ kind: 'epoch', node: node as ValidatorId, epoch: from, act: 'closed' });
}

describe('P9: from version 7 on, receipts', () => {
  test('are off at first: configuration takes effect at once, and no attestation names a height', () => {
    const chain = new TestChain().ready();
    expect(decide(chain, paramsPut(chain, { blockTxsMax: 77 }))).toBe('EXECUTED');
    expect([chain.app.epoch(), chain.app.stateGet(EPOCH_KEY)]).toEqual([null, undefined]);
    const tx = withHeight(chain);
    expect(chain.app.checkTx(tx, chain.nowMs)).toMatchObject({ code: 'LEDGER_RECEIPTS_OFF' });
    expect(chain.block(tx).txs).toEqual([]);
  });

  test('stay off on a chain that passes version 6 in one vote', () => {
    const chain = new TestChain({ appVersion: 5 }).ready();
    expect(decide(chain, marks(6, 7))).toBe('EXECUTED');
    chain.block();
    expect([chain.app.info().appVersion, chain.app.epoch()]).toEqual([7, null]);
    expect(chain.blocks.map(({ block }) => block.header.appVersion)).not.toContain(6);
  });

  test('stay on for a chain that ran under version 6, whatever its parameters become', () => {
    const chain = new TestChain({ appVersion: 6 }).ready();
    expect(decide(chain, marks(7))).toBe('OPEN');
    endEpoch(chain);
    expect(chain.app.info().appVersion).toBe(7);
    expect(decide(chain, paramsPut(chain, { blockTxsMax: 77 }))).toBe('OPEN');
    endEpoch(chain);
    expect(chain.app.params().blockTxsMax).toBe(77);
    expect(chain.app.receiptable(withHeight(chain))).toMatchObject({ epoch: chain.app.epoch()?.from });
  });

  test('begin with the block after the vote for them, and cannot be turned off', () => {
    const chain = new TestChain().ready();
    expect(decide(chain, paramsPut(chain, { receipts: true }))).toBe('EXECUTED');
    expect(chain.app.epoch()).toBeNull();
    chain.block();
    expect(chain.restarted().epoch()?.from).toBe(chain.app.info().height);
    expect(chain.app.receiptable(withHeight(chain))).not.toBeNull();
    expect(decide(chain, paramsPut(chain, {}))).toBe('REFUSED GOVERNANCE_CONFIG_INVALID');
    expect(decide(chain, paramsPut(chain, { receipts: true, blockTxsMax: 77 }))).toBe('OPEN');
  });
});

test.each([5, 6])('P9: version %i has no parameter for receipts', (appVersion) => {
  const chain = new TestChain({ appVersion }).ready();
  expect(decide(chain, paramsPut(chain, { receipts: true }))).toBe('LEDGER_RULES');
});
