import { expect, onTestFinished, test } from 'vitest';
import type { RateLimits } from '../../../src/api/rate-limiter.ts';
import { createApi } from '../../../src/api/server.ts';
import { makeServerCertificates } from '../../../src/pki/certificates.ts';
import type { ApiBackend } from '../../../src/ports/api-backend.ts';

/** Sends one request, and returns the code of its refusal, or OK. */
async function apiWith(limits: Partial<RateLimits> = {}) {
  const { certificatePem, privateKeyPem } = await makeServerCertificates({
    dnsNames: ['localhost'],
    ipAddresses: [],
    commonName: 'node',
    days: 1,
  });
  const backend = {
    submit: async () => ({ kind: 'unknown', hash: '' }),
    body: async () => Buffer.from('{}'),
    command: async () => null,
    putDetails: async () => '',
    canonicalize: async () => ({ change: null, body: new Uint8Array(2) }),
  } as unknown as ApiBackend;
  const app = await createApi({
    checkCaller: () => undefined,
    backend,
    tls: { key: privateKeyPem, cert: certificatePem },
    readiness: () => ({ ready: true, reasons: [] }),
    limits,
  });
  onTestFinished(() => app.close());
  return async (method: 'GET' | 'POST', url: string, kib = 0): Promise<string> => {
    const answer = await app.inject({ method, url, ...(kib > 0 && { payload: Buffer.alloc(kib * 1024, 'A') }) });
    return answer.json<{ code?: string }>().code ?? 'OK';
  };
}

test('P8: only objects and the bodies of proposals may be long', async () => {
  const ask = await apiWith();
  for (const path of ['/v1/transactions', '/v1/bodies', '/v1/command-lines']) {
    expect(await ask('POST', path, 100)).toBe('OK');
    expect(await ask('POST', path, 129)).toBe('API_TOO_LARGE');
  }
  for (const path of ['/v1/details', '/v1/canonicalize']) {
    expect(await ask('POST', path, 20 * 1024)).toBe('OK');
    expect(await ask('POST', path, 20 * 1024 + 1)).toBe('API_TOO_LARGE');
  }
});

test('P8: long bodies and many proposals have few slots', async () => {
  const ask = await apiWith({ heavyMax: 0 });
  expect(await ask('POST', '/v1/details', 100)).toBe('OK');
  expect(await ask('POST', '/v1/details', 129)).toBe('API_OVERLOADED');
  const proposals = Array.from({ length: 500 }, (_, i) => i + 1).join(',');
  expect(await ask('GET', `/v1/archive?proposals=${proposals}`)).toBe('API_OVERLOADED');
});
