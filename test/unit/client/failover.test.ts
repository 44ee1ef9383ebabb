import { afterEach, beforeEach, expect, test, vi } from 'vitest';
import { EndpointPool } from '../../../src/client/endpoint-pool.ts';
import type { Answer, Transport } from '../../../src/client/transport.ts';
import { ChainError } from '../../../src/errors/chain-error.ts';
import type { Hash } from '../../../src/types/brand.ts';
import { hashOf } from '../state-machine/test-chain.ts';

beforeEach(() => void vi.useFakeTimers());
afterEach(() => void vi.useRealTimers());

/** One address, which leads to the next replica after each reconnection. A replica answers `ok`, is `gone`, falls `silent`, or refuses with a code. */
function company(replicas: readonly string[], hasReplicas = true) {
  let connection = 0;
  const asked: string[] = [];
  const answer = async (endpoint: string): Promise<Answer> => {
    const said = replicas[connection % replicas.length]!;
    asked.push(said);
    if (said === 'gone' || said === 'silent')
      throw new ChainError('CLIENT_UNREACHABLE', { endpoints: endpoint, reason: said, wasSent: said === 'silent' });
    return { status: { ok: 200, undecided: 202 }[said] ?? 409, body: Buffer.from(JSON.stringify({ code: said })) };
  };
  const transport: Transport = {
    get: answer,
    post: answer,
    certificate: async () => 'shared' as Hash,
    reconnect: () => Boolean((connection += 1)),
    close: () => undefined,
  };
  const pool = new EndpointPool(['acme'], transport);
  pool.failover.hasReplicas = hasReplicas;
  const read = () => pool.ask('/v1/head', async () => undefined);
  const submit = () => pool.post('/v1/transactions', new Uint8Array(1), hashOf('tx'));
  return { pool, asked, read, submit, connections: () => connection + 1 };
}

async function outcomeOf(step: Promise<unknown>): Promise<string> {
  const outcome = step.then(
    () => 'done',
    ({ code }: ChainError) => code,
  );
  await vi.runAllTimersAsync();
  return outcome;
}

test.each([
  [['gone', 'NODE_NOT_READY', 'NO_QUORUM', 'ok'], 'done', ['gone', 'NODE_NOT_READY', 'NO_QUORUM', 'ok']],
  [['API_NOT_FOUND', 'ok'], 'done', ['API_NOT_FOUND', 'API_NOT_FOUND', 'ok']],
  [['BODY_FORBIDDEN', 'ok'], 'CLIENT_REFUSED', ['BODY_FORBIDDEN']],
])('a read at the replicas %j is %s', async (replicas, outcome, expected) => {
  const { read, asked, pool } = company(replicas);
  expect([await outcomeOf(read()), asked, pool.liars]).toEqual([outcome, expected, []]);
});

test.each([
  [['silent', 'undecided', 'ok'], 'done'],
  [['silent', 'LEDGER_CONFLICT'], 'CLIENT_OUTCOME_UNKNOWN'],
  [['gone', 'LEDGER_CONFLICT'], 'CLIENT_REFUSED'],
  [['gone'], 'CLIENT_UNREACHABLE'],
])('a transaction at the replicas %j is %s', async (replicas, outcome) => {
  expect(await outcomeOf(company(replicas).submit())).toBe(outcome);
});

test('a single node that is down is asked once', async () => {
  const { read, asked, connections } = company(['gone', 'ok'], false);
  expect([await outcomeOf(read()), asked, connections()]).toEqual(['CLIENT_UNREACHABLE', ['gone'], 1]);
});

test('if all replicas are down, only the first step of a command waits for them', async () => {
  const { read, asked } = company(['gone']);
  await outcomeOf(read());
  const atFirst = asked.length;
  await outcomeOf(read());
  expect([atFirst > 4, asked.length - atFirst]).toEqual([true, 1]);
});

test('steps that fail together move to the same replica', async () => {
  const { read, connections } = company(['gone', 'ok', 'gone', 'gone']);
  expect([await outcomeOf(Promise.all([read(), read(), read()])), connections()]).toEqual(['done', 2]);
});

test('the user signs a request once for all replicas', async () => {
  const sign = vi.fn<() => Promise<Uint8Array>>(async () => new Uint8Array(1));
  const signed = company(['silent', 'ok']).pool.signed('/v1/details', sign, () => undefined);
  expect([await outcomeOf(signed), sign.mock.calls.length]).toEqual(['done', 1]);
});
