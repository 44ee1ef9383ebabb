import type { AddressInfo } from 'node:net';
import { createServer } from 'node:https';
import { X509Certificate } from 'node:crypto';
import { expect, onTestFinished, test, vi } from 'vitest';
import { openRequest, requestLifeMs, signRequest } from '../../../src/client/signed-request.ts';
import { httpsTransport } from '../../../src/client/transport.ts';
import { makeServerCertificates } from '../../../src/pki/certificates.ts';
import type { Hash, OrgId } from '../../../src/types/brand.ts';
import type { Member } from '../../../src/types/chain.ts';
import { expectCode } from '../codec/expect-code.ts';
import { hashOf, signerOf } from '../state-machine/test-chain.ts';

const signer = signerOf('ann of alpha');
const ann = { org: 'alpha' as OrgId, member: 'ann', signer };
const member: Member = { name: 'ann', key: signer.publicKey, roles: ['member'] };
const own = hashOf('certificate of alpha');
const trust = (audiences: readonly Hash[], nowMs = 1_000_000) => ({
  chain: hashOf('chain'),
  nowMs,
  audiences,
  member: (org: OrgId, name: string) => (org === ann.org && name === 'ann' ? member : undefined),
});
const request = (audience: Hash, nowMs = 1_000_000): Uint8Array =>
  signRequest({ kind: 'body-request', hash: hashOf('body') }, hashOf('chain'), ann, nowMs, audience);

test('P5: a request for one node is invalid for another one', () => {
  expect(openRequest(request(own), 'body-request', trust([own])).content).toMatchObject({ hash: hashOf('body') });
  const passedOn = request(hashOf('certificate of mallory'));
  expect(expectCode('API_UNAUTHORIZED', () => openRequest(passedOn, 'body-request', trust([own])))).toEqual({
    reason: 'the request is for a node with a different certificate',
  });
  // While a node changes its certificate, clients with older connections have seen the old one.
  expect(openRequest(request(own), 'body-request', trust([hashOf('new'), own])).member).toBe(member);
});

test('it is also invalid later, for another purpose, and without its signature', () => {
  const old = request(own, 1_000_000 - 2 * requestLifeMs);
  expectCode('API_UNAUTHORIZED', () => openRequest(old, 'body-request', trust([own])));
  expectCode('API_UNAUTHORIZED', () => openRequest(request(own), 'canonicalize-request', trust([own])));
  const forged = signRequest({ kind: 'body-request', hash: hashOf('body') }, hashOf('chain'), { ...ann, signer: signerOf('mallory') }, 1_000_000, own); // prettier-ignore
  expectCode('API_UNAUTHORIZED', () => openRequest(forged, 'body-request', trust([own])));
  const elsewhere = signRequest({ kind: 'body-request', hash: hashOf('body') }, hashOf('a second chain'), ann, 1_000_000, own); // prettier-ignore
  expectCode('API_UNAUTHORIZED', () => openRequest(elsewhere, 'body-request', trust([own])));
  // A thief could use it for as long as it is valid.
  const lasting = request(own, 1_000_000 + 2 * requestLifeMs);
  expectCode('API_UNAUTHORIZED', () => openRequest(lasting, 'body-request', trust([own])));
});

test('the request names the certificate that the node presented, and each endpoint is verified by its own authority', async () => {
  let asked = 0;
  const nodes = await Promise.all(
    ['alpha', 'beta'].map(async (commonName) => {
      const made = await makeServerCertificates({ dnsNames: [], ipAddresses: ['127.0.0.1'], commonName, days: 1 });
      const server = createServer({ key: made.privateKeyPem, cert: made.certificatePem }, (_request, response) => {
        asked += 1;
        response.end('{}');
      });
      await new Promise<void>((resolve) => server.listen(0, '127.0.0.1', resolve));
      onTestFinished(() => void server.close());
      return { ...made, endpoint: `https://127.0.0.1:${(server.address() as AddressInfo).port}` };
    }),
  );
  const [alpha, beta] = nodes;
  if (alpha === undefined || beta === undefined) throw new Error('no nodes');
  const hashOfPem = (pem: string): string => new X509Certificate(pem).fingerprint256.replaceAll(':', '').toLowerCase();
  const transport = httpsTransport({
    caBundle: alpha.caBundlePem,
    caBundles: new Map([[beta.endpoint, beta.caBundlePem]]),
    timeoutMs: 30_000,
  });
  onTestFinished(() => transport.close());
  for (const { endpoint, certificatePem } of nodes)
    expect(await transport.certificate(endpoint)).toBe(hashOfPem(certificatePem));
  // The node may change its certificate, so a new connection needs a new question. Simultaneous requests share it.
  transport.reconnect?.([]);
  await Promise.all([1, 2, 3].map(() => transport.certificate(alpha.endpoint)));
  expect(asked).toBe(3);
  // A connection that has just answered has shown its certificate.
  vi.useFakeTimers({ toFake: ['performance'] });
  onTestFinished(() => void vi.useRealTimers());
  await transport.get(alpha.endpoint, '/');
  expect([await transport.certificate(alpha.endpoint), asked]).toEqual([hashOfPem(alpha.certificatePem), 4]);
  vi.advanceTimersByTime(10_000);
  expect([await transport.certificate(alpha.endpoint), asked]).toEqual([hashOfPem(alpha.certificatePem), 5]);
  // The authority of one node must not be valid for another one.
  const swapped = httpsTransport({ caBundle: '', caBundles: new Map([[alpha.endpoint, beta.caBundlePem]]), timeoutMs: 30_000 }); // prettier-ignore
  onTestFinished(() => swapped.close());
  await expect(swapped.get(alpha.endpoint, '/')).rejects.toMatchObject({ code: 'CLIENT_UNREACHABLE' });
});

test("P5: naming the member's key is not enough without its signature", () => {
  const posing = {
    ...ann,
    signer: { publicKey: signer.publicKey, sign: (bytes: Uint8Array) => signerOf('mallory').sign(bytes) },
  };
  const forged = signRequest({ kind: 'body-request', hash: hashOf('body') }, hashOf('chain'), posing, 1_000_000, own);
  expectCode('API_UNAUTHORIZED', () => openRequest(forged, 'body-request', trust([own])));
});

test('P5: the page reads only in the name of a member, and nobody else can', () => {
  const page = { ...trust([own]), member: (): Member => ({ ...member, roles: ['page'] }) };
  const forBob = signRequest(
    { kind: 'body-request', hash: own },
    hashOf('chain'),
    { ...ann, for: 'bob' },
    1_000_000,
    own,
  );
  expect(openRequest(forBob, 'body-request', page).content.for).toBe('bob');
  expectCode('API_UNAUTHORIZED', () => openRequest(request(own), 'body-request', page));
  expectCode('API_UNAUTHORIZED', () => openRequest(forBob, 'body-request', trust([own])));
});

test.each([
  [-90_001, false],
  [-90_000, true],
  [30_000, true],
  [30_001, false],
])('a request that was signed %i ms from now is accepted: %s', (ms, isAccepted) => {
  const open = () => openRequest(request(own, 1_000_000 + ms), 'body-request', trust([own]));
  if (isAccepted) expect(open().member).toBe(member);
  else expectCode('API_UNAUTHORIZED', open);
});

test('a request has exactly one signature', () => {
  const envelope = JSON.parse(Buffer.from(request(own)).toString()) as { signatures: unknown[] };
  envelope.signatures.push(envelope.signatures[0]);
  expectCode('API_UNAUTHORIZED', () =>
    openRequest(Buffer.from(JSON.stringify(envelope)), 'body-request', trust([own])),
  );
});
