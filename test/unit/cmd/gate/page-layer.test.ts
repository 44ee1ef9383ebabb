import { once } from 'node:events';
import http from 'node:http';
import https from 'node:https';
import type { AddressInfo } from 'node:net';
import { expect, onTestFinished, test } from 'vitest';
import { pageLayers } from '../../../../cmd/kubectl-chain/installation/gate/people/page-layer.ts';
import { keyIdOf } from '../../../../src/crypto/index.ts';
import { makeServerCertificates } from '../../../../src/pki/certificates.ts';
import type { Member } from '../../../../src/types/chain.ts';
import { ALPHA } from '../../modules/committee/company.ts';
import { withPage } from '../../modules/committee/passkeys/company.ts';
import { signerOf } from '../../state-machine/test-chain.ts';

const { chain, page } = withPage(1, []);
const IDENTITY = { chain: chain.app.genesisHash, org: ALPHA, keyId: keyIdOf(signerOf('page of alpha').publicKey) };

async function portOf(server: http.Server): Promise<number> {
  await once(server.listen(0, 'localhost'), 'listening');
  onTestFinished(() => server.close().closeAllConnections());
  return (server.address() as AddressInfo).port;
}

async function answering(status: number, body: unknown): Promise<string> {
  const server = http.createServer(({ url }, response) =>
    response.writeHead(url === '/.well-known/kubectl-chain' ? status : 404).end(JSON.stringify(body)),
  );
  return `http://vote.localhost:${await portOf(server)}`;
}

/** The state of each layer, and the kinds of its problems. Null: the organisation has no page. */
async function checked(change: Partial<Member> | null, policies = chain.policies()): Promise<readonly string[]> {
  const members = page.own.members.flatMap((one) =>
    one.url === undefined ? one : change ? { ...one, ...change } : [],
  );
  const orgs = [{ ...page.own, members }];
  const layers = await pageLayers({ chain: chain.app.genesisHash, orgs, own: orgs, policies, pages: [] }, {});
  return layers.flatMap(({ state, problems = [] }) => [state, ...problems.map(({ kind }) => kind)]);
}

test('the page of this chain, with the voted key, is fine', async () => {
  expect(await checked({ url: await answering(200, IDENTITY) })).toEqual(['ok']);
});

test.each([
  ['page-of-another-chain', 200, { ...IDENTITY, chain: 'staging' }],
  ['page-of-another-chain', 200, { ...IDENTITY, org: 'beta' }],
  ['page-key', 200, { ...IDENTITY, keyId: 'another' }],
  ['page-not-served', 200, 'Welcome to nginx'],
  ['page-not-served', 200, { ...IDENTITY, padding: 'x'.repeat(10_000) }],
  ['page-not-served', 302, IDENTITY],
  ['page-not-served', 503, ''],
])('another answer is reported as %s (%#)', async (kind, status, body) => {
  expect(await checked({ url: await answering(status, body) })).toEqual(['missing', kind]);
});

test('a certificate that this machine does not trust is told from a page that does not answer', async () => {
  const { privateKeyPem: key, certificatePem: cert } = await makeServerCertificates({
    commonName: 'page',
    dnsNames: ['localhost'],
    ipAddresses: [],
    days: 1,
  });
  const untrusted = `https://localhost:${await portOf(https.createServer({ key, cert }))}`;
  expect(await checked({ url: untrusted })).toEqual(['missing', 'page-certificate']);
  const closing = `http://localhost:${await portOf(http.createServer(({ socket }) => socket.destroy()))}`;
  expect(await checked({ url: closing })).toEqual(['missing', 'page-unreachable']);
});

test('a frozen page is reported, and so is a policy that allows passkeys without a page', async () => {
  expect(await checked({ frozen: true })).toEqual(['missing', 'page-frozen']);
  expect(await checked(null)).toEqual(['missing', 'page-missing']);
});

test('a company without passkeys hears nothing of a page', async () => {
  expect(await checked(null, [])).toEqual([]);
});
