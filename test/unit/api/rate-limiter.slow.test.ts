import type { AddressInfo } from 'node:net';
import { describe, expect, it, onTestFinished } from 'vitest';
import { RateLimiter, rateLimitsDefault, type RateLimits } from '../../../src/api/rate-limiter.ts';
import { timeSlicer } from '../../../src/time-slicer.ts';
import { createApi } from '../../../src/api/server.ts';
import { httpsTransport } from '../../../src/client/transport.ts';
import { makeServerCertificates } from '../../../src/pki/certificates.ts';
import { isChainError } from '../../../src/errors/chain-error.ts';
import type { ApiBackend } from '../../../src/ports/api-backend.ts';
import { header } from '../ledger/fixtures.ts';

const codeOf = (act: () => unknown): string => {
  try {
    act();
    return 'OK';
  } catch (error) {
    return isChainError(error) ? error.code : String(error);
  }
};

describe('limits per address', () => {
  const limiterWith = (limits: Partial<RateLimits> = {}) => {
    const seen = { nowMs: 0, refused: [] as string[] };
    const limiter = new RateLimiter({ ...rateLimitsDefault, ...limits }, () => seen.nowMs, (reason) => void seen.refused.push(reason)); // prettier-ignore
    return { limiter, seen };
  };

  it('an address with endless requests is refused, another one is not, and a second later it may send again', () => {
    const { limiter, seen } = limiterWith({ costAtOnce: 100, costPerSecond: 10 });
    const codes = Array.from({ length: 30 }, () => codeOf(() => limiter.enter('a', 10)()));
    expect(codes.filter((code) => code === 'OK')).toHaveLength(10);
    expect(new Set(codes.slice(10))).toEqual(new Set(['API_TOO_FAST']));
    expect(codeOf(() => limiter.enter('b', 10))).toBe('OK');
    seen.nowMs = 1_000;
    expect(codeOf(() => limiter.enter('a', 10))).toBe('OK');
    expect(codeOf(() => limiter.enter('a', 10))).toBe('API_TOO_FAST');
    expect(seen.refused).toHaveLength(21);
  });

  it('expensive answers have few slots, cheap ones continue beside them; a slot is released once', () => {
    const { limiter, seen } = limiterWith({ heavyMax: 2, costAtOnce: 10_000 });
    const leave = [limiter.enter('a', 100), limiter.enter('b', 100)];
    expect(codeOf(() => limiter.enter('c', 100))).toBe('API_OVERLOADED');
    expect(codeOf(() => limiter.enter('c', 1)())).toBe('OK');
    leave[0]?.();
    leave[0]?.();
    expect(codeOf(() => limiter.enter('c', 100))).toBe('OK');
    expect(codeOf(() => limiter.enter('d', 100))).toBe('API_OVERLOADED');
    expect(seen.refused).toEqual(['heavy-busy', 'heavy-busy']);
  });

  it('one address cannot use all slots, and all addresses together not more than exist', () => {
    const { limiter, seen } = limiterWith({ requestsMax: 6, requestsPerAddressMax: 4 });
    for (let i = 0; i < 4; i += 1) limiter.enter('a', 1);
    expect(codeOf(() => limiter.enter('a', 1))).toBe('API_OVERLOADED');
    for (let i = 0; i < 2; i += 1) limiter.enter('b', 1);
    expect(codeOf(() => limiter.enter('c', 1))).toBe('API_OVERLOADED');
    expect(seen.refused).toEqual(['address-busy', 'busy']);
  });
});

/** A node that needs a millisecond for every leaf. */
async function slowNode(limits: Partial<RateLimits> = {}) {
  const { certificatePem, privateKeyPem, caBundlePem } = await makeServerCertificates({
    dnsNames: ['localhost'],
    ipAddresses: ['127.0.0.1'],
    commonName: 'node',
    days: 1,
  });
  /** Leaves that were read: a busy machine can only lower their number in one turn of the event loop. */
  const work = { all: 0, inTurn: 0, mostInTurn: 0 };
  const leaf = (index: number) => {
    if (work.inTurn === 0) setImmediate(() => (work.inTurn = 0));
    work.all += 1;
    work.inTurn += 1;
    work.mostInTurn = Math.max(work.mostInTurn, work.inTurn);
    for (const untilMs = performance.now() + 1; performance.now() < untilMs;);
    return { index, leaf: new Uint8Array(10), proof: [] };
  };
  const head = { header, certificate: { height: 1, round: 0, blockId: header.chain, signatures: [] }, state: { logSize: 1_000, logRoot: header.chain, stateRoot: header.chain } }; // prettier-ignore
  const backend = {
    head: () => head,
    status: () => ({}),
    settled: async () => undefined,
    leaf,
    records: async ({ limit }: { limit: number }) => {
      const items = [];
      const yieldIfDue = timeSlicer();
      for (let i = 0; i < limit; i += 1) {
        items.push({ ...leaf(i), observations: [] });
        await yieldIfDue();
      }
      return { items, observations: [], blocks: [], next: null };
    },
  } as unknown as ApiBackend;
  const refused: string[] = [];
  const app = await createApi({
    checkCaller: () => undefined,
    backend,
    tls: { key: privateKeyPem, cert: certificatePem },
    readiness: () => ({ ready: true, reasons: [] }),
    onRefused: (reason) => refused.push(reason),
    limits,
  });
  await app.listen({ host: '127.0.0.1', port: 0 });
  const transport = httpsTransport({ caBundle: caBundlePem, timeoutMs: 60_000 });
  onTestFinished(async () => {
    transport.close();
    await app.close();
  });
  const endpoint = `https://127.0.0.1:${(app.server.address() as AddressInfo).port}`;
  return { refused, transport, endpoint, work };
}

const indexes = Array.from({ length: 400 }, (_, i) => i).join(',');

describe('P8: a flood of reads', () => {
  it.each([
    ['leaves', `/v1/leaves?indexes=${indexes}`],
    ['records', '/v1/records?limit=400'],
  ])(
    '400 %s are processed in slices: the event loop, and consensus in it, continue in between',
    async (_what, path) => {
      const { transport, endpoint, work } = await slowNode();
      expect((await transport.get(endpoint, path)).status).toBe(200);
      expect(work.all).toBeGreaterThanOrEqual(400);
      expect(work.mostInTurn).toBeLessThan(20);
    },
  );

  it('is refused with a code and a waiting time, is counted, and the client waits', async () => {
    const { transport, endpoint, refused } = await slowNode({ costAtOnce: 2.5, costPerSecond: 1 });
    const never = await slowNode({ costAtOnce: 0.5, costPerSecond: 0 });
    // Both clients wait for seconds, so they wait at the same time.
    const [answers, answer] = await Promise.all([
      Promise.all(Array.from({ length: 4 }, () => transport.get(endpoint, '/v1/status'))),
      never.transport.get(never.endpoint, '/v1/status'),
    ]);
    expect(answers.map(({ status }) => status)).toEqual([200, 200, 200, 200]);
    expect(refused.length).toBeGreaterThan(0);
    expect(new Set(refused)).toEqual(new Set(['too-fast']));
    // Probes are answered whatever the load.
    expect((await transport.get(endpoint, '/livez')).status).toBe(200);
    expect(answer.status).toBe(429);
    expect(JSON.parse(new TextDecoder().decode(answer.body))).toMatchObject({ code: 'API_TOO_FAST' });
    expect(never.refused).toHaveLength(4);
  });
});
