import { copyFileSync, mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { createServer, type AddressInfo } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { connect, type TLSSocket } from 'node:tls';
import { afterEach, beforeEach, expect, test } from 'vitest';
import { httpsTransport } from '../../../src/client/transport.ts';
import { makeServerCertificates } from '../../../src/pki/certificates.ts';
import { ApiService } from '../../../src/node/api-service.ts';
import { rotateCertificates, type CertificateStep } from '../../../src/operate/certificates-command.ts';
import type { NodeConfig } from '../../../src/config/config.ts';
import { serverFiles } from '../../../src/config/identity.ts';
import { TlsReload } from '../../../src/node/tls/reload.ts';

let dir: string;
let port: number;
let api: ApiService;
let reload: TlsReload;
let log: string[];

const file = (name: string): string => join(dir, 'tls', name);
const text = (name: string): string => readFileSync(file(name), 'utf8');

beforeEach(async () => {
  dir = mkdtempSync(join(tmpdir(), 'kubectl-chain-api-'));
  mkdirSync(join(dir, 'tls'));
  const made = await makeServerCertificates({ commonName: 'alpha', dnsNames: [], ipAddresses: ['127.0.0.1'], days: 1 });
  writeFileSync(file('api.key'), made.privateKeyPem);
  writeFileSync(file('api.crt'), made.certificatePem);
  writeFileSync(file('api-ca.key'), made.authority.privateKeyPem);
  writeFileSync(file('api-ca.crt'), made.caBundlePem);
  port = await freePort();
  const config = {
    api: { listen: `127.0.0.1:${port}`, key: file('api.key'), certificate: file('api.crt') },
  } as NodeConfig;
  const current = serverFiles(config);
  const ignore = { inc: () => undefined };
  api = new ApiService({
    config,
    tls: current.api,
    backend: {} as never,
    checkCaller: () => undefined,
    readiness: () => ({ ready: true, reasons: [] }),
    metrics: { apiRequests: ignore, apiRejected: ignore } as never,
    log: { error: () => undefined } as never,
  });
  await api.start();
  log = [];
  const say = (message: string): void => void log.push(message);
  reload = new TlsReload({ config, current, apply: (files) => api.setTls(files.api), info: say, warn: say });
});
afterEach(async () => {
  await api.stop();
  rmSync(dir, { recursive: true });
});

function freePort(): Promise<number> {
  return new Promise((resolve) => {
    const server = createServer().listen(0, '127.0.0.1', () => {
      const { port } = server.address() as AddressInfo;
      server.close(() => resolve(port));
    });
  });
}

/** The answer for a client that trusts this bundle: the status, or nothing. */
async function ask(caBundle: string): Promise<number | 'not trusted'> {
  const transport = httpsTransport({ caBundle, timeoutMs: 5_000 });
  try {
    return (await transport.get(`https://127.0.0.1:${port}`, '/livez')).status;
  } catch {
    return 'not trusted';
  } finally {
    transport.close();
  }
}

/** Returns the certificates that it prints. */
async function step(name: CertificateStep): Promise<string | undefined> {
  const { pem } = await rotateCertificates(dir, 'api', name);
  reload.check();
  return pem;
}

test('the certificate of the API is renewed while it serves: open connections continue, new ones see the new certificate', async () => {
  const old = api.certificates;
  const open = await new Promise<TLSSocket>((resolve, reject) => {
    const socket = connect({ host: '127.0.0.1', port, ca: text('api-ca.crt') }, () => resolve(socket));
    socket.on('error', reject);
  });
  await step('renew');
  expect(log).toEqual(['loaded new certificates']);
  // A client signs for the certificate that it has seen, so both are valid.
  expect(api.certificates).toEqual([expect.not.stringMatching(old[0] ?? '') as string, old[0]]);
  const seen = await new Promise<string>((resolve, reject) => {
    const socket = connect({ host: '127.0.0.1', port, ca: text('api-ca.crt') }, () => {
      resolve(socket.getPeerCertificate().fingerprint256.replaceAll(':', '').toLowerCase());
      socket.destroy();
    });
    socket.on('error', reject);
  });
  expect(seen).toBe(api.certificates[0]);
  open.write('GET /livez HTTP/1.1\r\nhost: a\r\nconnection: close\r\n\r\n');
  expect(String(await new Promise((resolve) => open.once('data', resolve)))).toContain('200 OK');
  open.destroy();
});

test('its authority is replaced in three steps: clients with the current bundle always trust it, others lose access', async () => {
  const first = text('api-ca.crt');
  const trusted = async () => [await ask(first), await ask(text('api-ca.crt'))];
  expect(await trusted()).toEqual([200, 200]);
  const both = await step('prepare-authority');
  expect(both).toBe(text('api-ca.crt'));
  expect(await trusted()).toEqual([200, 200]);
  await step('switch-authority');
  expect(await trusted()).toEqual(['not trusted', 200]);
  await step('retire-authority');
  expect([await ask(first), await ask(both ?? ''), await ask(text('api-ca.crt'))]).toEqual(['not trusted', 200, 200]);
  expect(text('api-ca.crt')).not.toContain(first.trim());
  // The next renewal is by the new authority.
  await step('renew');
  expect(await trusted()).toEqual(['not trusted', 200]);
});

test('a repeated step keeps the prepared authority, and the old one is not retired while it is in use', async () => {
  const first = text('api-ca.crt');
  const both = await step('prepare-authority');
  expect(await step('prepare-authority')).toBe(both);
  await expect(step('retire-authority')).rejects.toMatchObject({ code: 'NODE_AUTHORITY_UNUSED' });
  expect(text('api-ca.crt')).toBe(both);
  await step('switch-authority');
  expect([await ask(first), await ask(both ?? '')]).toEqual(['not trusted', 200]);
  await step('retire-authority');
  // The next rotation has another authority.
  const used = text('api-ca-next.crt');
  await step('prepare-authority');
  expect(text('api-ca-next.crt')).not.toBe(used);
});

test('a certificate without its key is not used, and reported once; the old one stays in use', async () => {
  const bundle = text('api-ca.crt');
  copyFileSync(file('api.key'), file('old.key'));
  await rotateCertificates(dir, 'api', 'renew');
  copyFileSync(file('api.key'), file('new.key'));
  copyFileSync(file('old.key'), file('api.key'));
  for (let looks = 0; looks < 3; looks += 1) reload.check();
  expect(log).toEqual(['new certificates cannot be used yet']);
  expect(await ask(bundle)).toBe(200);
  copyFileSync(file('new.key'), file('api.key'));
  reload.check();
  expect(log.at(-1)).toBe('loaded new certificates');
  expect(await ask(bundle)).toBe(200);
});
