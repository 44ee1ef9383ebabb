import https from 'node:https';
import { createServer, type AddressInfo, type Socket } from 'node:net';
import { setTimeout as sleep } from 'node:timers/promises';
import { expect, onTestFinished, test } from 'vitest';
import { httpsTransport } from '../../../src/client/transport.ts';
import { makeServerCertificates } from '../../../src/pki/certificates.ts';

const TIMEOUT_MS = 400;

test('P8: the client waits for a hanging process, which still accepts TCP, only until the timeout', async () => {
  const taken: Socket[] = [];
  const server = createServer((socket) => void taken.push(socket.on('error', () => undefined)));
  await new Promise<void>((resolve) => server.listen(0, '127.0.0.1', resolve));
  const endpoint = `https://127.0.0.1:${(server.address() as AddressInfo).port}`;
  const transport = httpsTransport({ caBundle: '', timeoutMs: TIMEOUT_MS });
  onTestFinished(() => {
    transport.close();
    for (const socket of taken) socket.destroy();
    server.close();
  });
  const reason = transport.get(endpoint, '/v1/head').catch((error: Error) => error.message);
  // Both timers run in the same event loop, so a busy machine delays both.
  expect(await Promise.race([reason, sleep(TIMEOUT_MS * 1.8, 'longer')])).toContain('timed out after 400 ms');
});

test('a forwarded connection ends at the node in the URL, or nowhere', async () => {
  const names = { ipAddresses: [], days: 1, commonName: 'test' };
  const own = await makeServerCertificates({ ...names, dnsNames: ['dev.shop.svc'] });
  const server = https.createServer({ key: own.privateKeyPem, cert: own.certificatePem }, (request, response) => {
    response.end(request.headers.host);
  });
  await new Promise<void>((resolve) => server.listen(0, '127.0.0.1', resolve));
  const asked: string[] = [];
  const transport = httpsTransport({
    caBundle: own.caBundlePem,
    timeoutMs: 5_000,
    route: {
      portTo: async (host, port) => {
        asked.push(`${host}:${port}`);
        return (server.address() as AddressInfo).port;
      },
      close: () => asked.push('closed'),
    },
  });
  onTestFinished(() => void server.close());
  const { body } = await transport.get('https://dev.shop.svc:7001', '/v1/head');
  expect(Buffer.from(body).toString()).toBe('dev.shop.svc:7001');
  await expect(transport.get('https://ops.shop.svc:7001', '/v1/head')).rejects.toThrow(/altnames/);
  transport.close();
  expect(asked).toEqual(['dev.shop.svc:7001', 'ops.shop.svc:7001', 'closed']);
});

test.each([
  ['0.001', 4],
  ['0', 1],
])('an overloaded node that says Retry-After: %s is asked %i times', async (seconds, times) => {
  const own = await makeServerCertificates({ ipAddresses: ['127.0.0.1'], dnsNames: [], days: 1, commonName: 'test' });
  let asked = 0;
  const server = https.createServer({ key: own.privateKeyPem, cert: own.certificatePem }, (_request, response) => {
    asked += 1;
    response.writeHead(429, { 'retry-after': seconds }).end();
  });
  await new Promise<void>((resolve) => server.listen(0, '127.0.0.1', resolve));
  const transport = httpsTransport({ caBundle: own.caBundlePem, timeoutMs: 30_000 });
  onTestFinished(() => {
    transport.close();
    server.close();
  });
  const { status } = await transport.get(`https://127.0.0.1:${(server.address() as AddressInfo).port}`, '/v1/head');
  expect([status, asked]).toEqual([429, times]);
});

/** A node that has closed each connection by the time that it is used again. */
async function forgetfulNode(): Promise<{ server: https.Server; port: number; caBundle: string }> {
  const names = { ipAddresses: ['127.0.0.1'], dnsNames: ['dev.shop.svc'], days: 1, commonName: 'test' };
  const own = await makeServerCertificates(names);
  const used = new Set<Socket>();
  const server = https.createServer({ key: own.privateKeyPem, cert: own.certificatePem }, ({ socket }, response) => {
    if (used.has(socket)) socket.destroy();
    else response.end();
    used.add(socket);
  });
  await new Promise<void>((resolve) => server.listen(0, '127.0.0.1', resolve));
  onTestFinished(() => void server.close());
  return { server, port: (server.address() as AddressInfo).port, caBundle: own.caBundlePem };
}

test('a connection that was closed while it was idle fails no request', async () => {
  const { server, port, caBundle } = await forgetfulNode();
  const [endpoint, transport] = [`https://127.0.0.1:${port}`, httpsTransport({ caBundle, timeoutMs: 30_000 })];
  onTestFinished(() => transport.close());
  const submit = () => transport.post(endpoint, '/v1/transactions', new Uint8Array(1));
  await Promise.all([transport.get(endpoint, '/v1/head'), transport.get(endpoint, '/v1/head')]);
  expect(await transport.certificate(endpoint)).toHaveLength(64);
  expect(await submit()).toMatchObject({ status: 200 });
  // If the node dies with the request, the outcome stays unknown although the second attempt sent nothing.
  server.prependOnceListener('request', () => server.close());
  await expect(submit()).rejects.toMatchObject({ payload: { wasSent: true } });
});

test('a forward whose tunnel was closed is replaced', async () => {
  const { port, caBundle } = await forgetfulNode();
  const dead = createServer((socket) => socket.destroy());
  await new Promise<void>((resolve) => dead.listen(0, '127.0.0.1', resolve));
  const ports = [(dead.address() as AddressInfo).port, port];
  const route = { portTo: async () => ports[0], forget: () => ports.shift() !== undefined, close: () => dead.close() };
  const transport = httpsTransport({ caBundle, timeoutMs: 30_000, route });
  onTestFinished(() => transport.close());
  expect(await transport.get('https://dev.shop.svc:7001', '/v1/head')).toMatchObject({ status: 200 });
});

test('after a reconnection, no request uses an earlier connection', async () => {
  const own = await makeServerCertificates({ ipAddresses: ['127.0.0.1'], dnsNames: [], days: 1, commonName: 'test' });
  const used = new Set<Socket>();
  const server = https.createServer({ key: own.privateKeyPem, cert: own.certificatePem }, ({ socket }, response) => {
    response.end(String(used.add(socket).size));
  });
  await new Promise<void>((resolve) => server.listen(0, '127.0.0.1', resolve));
  const endpoint = `https://127.0.0.1:${(server.address() as AddressInfo).port}`;
  const transport = httpsTransport({ caBundle: own.caBundlePem, timeoutMs: 30_000 });
  onTestFinished(() => {
    transport.close();
    server.close();
  });
  const connections = async (): Promise<string> => Buffer.from((await transport.get(endpoint, '/')).body).toString();
  expect([await connections(), await connections()]).toEqual(['1', '1']);
  transport.reconnect?.([endpoint]);
  expect(await connections()).toBe('2');
});
