import { expect, test } from 'vitest';
import { OwnTransactions } from '../../../../src/replica/signing/own-transactions.ts';
import { checkRules } from '../../../../src/state-machine/application.ts';
import type { Hash } from '../../../../src/types/brand.ts';
import { quietLogger } from '../../../sim/world/quiet.ts';
import { signerOf, validatorOf } from '../../state-machine/test-chain.ts';

const TICK = { kind: 'tick', dueMs: 1, id: 'proposal/1', height: 1 };

/** The first transaction of alpha, which holds one key, while the chain registers another one, or none. */
function submitted(registered: readonly string[], content: object = TICK) {
  const held = signerOf('alpha tx');
  const { id } = validatorOf('alpha');
  const own = new OwnTransactions({
    chain: 'ab'.repeat(32) as Hash,
    self: id,
    key: { of: (publicKey?: string) => (publicKey === held.publicKey ? held : undefined) } as never,
    app: {
      info: () => ({
        timeMs: 0,
        appVersion: 1,
        validators: registered.map((name) => ({ id, txKey: signerOf(name).publicKey })),
      }),
      joiners: () => [],
    } as never,
    submitter: { submit: async () => ({ kind: 'unknown', tx: 'cd'.repeat(32) as Hash }) },
    checkRules,
    log: quietLogger,
  });
  return own.submit(content as never);
}

test('a node whose key an old state does not register yet submits nothing, and does not end because of it', async () => {
  for (const registered of [[], ['an older key']])
    expect(await submitted(registered)).toMatchObject({ kind: 'rejected', code: 'NODE_NOT_READY' });
  expect(await submitted(['alpha tx'])).toMatchObject({ kind: 'unknown' });
});

test('a transaction that the rules do not know yet is not submitted', async () => {
  const observation = { kind: 'observation', cluster: 'main', sequence: 1, results: [] };
  expect(await submitted(['alpha tx'], observation)).toMatchObject({ kind: 'unknown' });
  expect(await submitted(['alpha tx'], { ...observation, sees: false })).toMatchObject({ code: 'LEDGER_RULES' });
});
