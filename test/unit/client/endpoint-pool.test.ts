import { describe, expect, test } from 'vitest';
import { EndpointPool } from '../../../src/client/endpoint-pool.ts';
import type { Answer, Transport } from '../../../src/client/transport.ts';
import { ChainError } from '../../../src/errors/chain-error.ts';
import type { Hash } from '../../../src/types/brand.ts';
import { hashOf } from '../state-machine/test-chain.ts';

type Said = 'ok' | 'gone' | 'silent' | { readonly code: string };

/** Nodes by name: `gone` accepts no connection, `silent` accepts the request and does not answer, others answer or refuse. */
function nodes(said: Readonly<Record<string, Said>>) {
  const asked: string[] = [];
  const got: string[] = [];
  const answer = async (endpoint: string, _path: string, body?: Uint8Array): Promise<Answer> => {
    asked.push(endpoint);
    if (body !== undefined) got.push(`${endpoint} got ${Buffer.from(body).toString()}`);
    const say = said[endpoint] ?? 'gone';
    if (say === 'gone' || say === 'silent')
      throw new ChainError('CLIENT_UNREACHABLE', { endpoints: endpoint, reason: say, wasSent: say === 'silent' });
    const json = say === 'ok' ? {} : { code: say.code, message: 'no' };
    return { status: say === 'ok' ? 200 : 409, body: Buffer.from(JSON.stringify(json)) };
  };
  const transport: Transport = {
    get: answer,
    post: answer,
    certificate: async (endpoint) => `certificate of ${endpoint}` as Hash,
    close: () => undefined,
  };
  return { pool: new EndpointPool(Object.keys(said), transport), asked, got };
}

describe('P8: the result for a client that submits', () => {
  const submit = async (said: Readonly<Record<string, Said>>) => {
    const { pool, asked } = nodes(said);
    const outcome = await pool.post('/v1/transactions', new Uint8Array(1), hashOf('tx')).then(
      () => 'accepted',
      (error: ChainError) => error.code,
    );
    return [outcome, asked.length];
  };
  const busy = { code: 'NO_QUORUM' };

  test.each<[what: string, said: Readonly<Record<string, Said>>, outcome: string, asked: number]>([
    ['that it is done, by the first who can', { a: 'gone', b: busy, c: 'ok', d: 'ok' }, 'accepted', 3],
    ['that nobody has it, where nobody took it', { a: 'gone', b: 'gone' }, 'CLIENT_UNREACHABLE', 2],
    ['why nobody can, where nobody took it', { a: 'gone', b: busy }, 'CLIENT_REFUSED', 2],
    ['that nobody knows, where one took it and fell silent', { a: 'silent', b: 'gone' }, 'CLIENT_OUTCOME_UNKNOWN', 2],
    ['nor is that hidden by others who cannot', { a: 'silent', b: busy }, 'CLIENT_OUTCOME_UNKNOWN', 2],
    [
      'that it is refused, which no other node would change',
      { a: { code: 'LEDGER_CONFLICT' }, b: 'ok' },
      'CLIENT_REFUSED',
      1,
    ],
  ])('%s', async (_what, said, outcome, asked) => {
    expect(await submit(said)).toEqual([outcome, asked]);
  });
});

test('P5: each node gets a request signed for its own certificate', async () => {
  const { pool, got } = nodes({ a: { code: 'BODY_UNKNOWN' }, b: 'ok' });
  await pool.signed(
    '/v1/bodies',
    async (audience) => Buffer.from(audience),
    () => undefined,
  );
  expect(got).toEqual(['a got certificate of a', 'b got certificate of b']);
});

test('an agent that declines to sign is asked once, and no node is blamed for it', async () => {
  const { pool, got } = nodes({ a: 'ok', b: 'ok' });
  const declined = new ChainError('CLI_AGENT', { reason: 'it declined' });
  let signed = 0;
  const sign = async (): Promise<Uint8Array> => {
    signed += 1;
    throw declined;
  };
  await expect(pool.signed('/v1/bodies', sign, () => undefined)).rejects.toBe(declined);
  expect([signed, got, pool.liars]).toEqual([1, [], []]);
});
