import { execFile } from 'node:child_process';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { afterEach, beforeEach, expect, test, vi } from 'vitest';
import { post as answerTo } from '../../../src/notify/post.ts';
import { startProxy, startRecordingServer, type RecordingServer } from '../kube/recording-server.ts';
import { ReceiverServer } from './receiver.ts';

const payload = { contentType: 'application/json', body: '{}' };
const running = new AbortController().signal;
const post = async (...args: Parameters<typeof answerTo>) => (await answerTo(...args)).problem;
let server: RecordingServer;
let ca: string;

beforeEach(async () => {
  server = await startRecordingServer({ isHttp1: true });
  ca = server.certificates.caBundlePem;
  for (const name of ['https_proxy', 'no_proxy', 'HTTPS_PROXY', 'NO_PROXY']) vi.stubEnv(name, '');
});

afterEach(async () => {
  vi.unstubAllEnvs();
  await server.close();
});

/** Only the proxy of the test knows this name. */
const behindProxy = (): string => `https://apiserver.example:${server.port}/hook?sig=a%2Fb`;

test.each(['http', 'https', 'socks5'] as const)('a notification goes through a proxy that speaks %s', async (kind) => {
  const proxy = await startProxy(kind, server.certificates);
  vi.stubEnv('HTTPS_PROXY', `${kind}://ann:secret@127.0.0.1:${proxy.port}`);
  const hosts: unknown[] = [];
  server.answer = (request, response) => void response.end(String(hosts.push(request.headers.host)));
  expect(await post({ url: behindProxy(), ca, ...payload }, running)).toBeUndefined();
  expect(proxy.asked).toEqual([expect.stringContaining(`apiserver.example:${server.port} `)]);
  expect(server.received).toMatchObject([{ path: '/hook?sig=a%2Fb', serverName: 'apiserver.example' }]);
  expect(hosts).toEqual([`apiserver.example:${server.port}`]);
  await proxy.close();
});

test('a notification says which program sends it, because web firewalls refuse it otherwise', async () => {
  server.answer = ({ headers }, response) =>
    void response.writeHead(headers['user-agent']?.startsWith('kubectl-chain/') === true ? 204 : 403).end();
  expect(await post({ url: `https://127.0.0.1:${server.port}/`, ca, ...payload }, running)).toBeUndefined();
});

test('a receiver on this machine is reached without the proxy, with the login in its address', async () => {
  const proxy = await startProxy('http', server.certificates);
  vi.stubEnv('HTTPS_PROXY', `127.0.0.1:${proxy.port}`);
  expect(await post({ url: `https://a:b@127.0.0.1:${server.port}/`, ca, ...payload }, running)).toBeUndefined();
  expect(server.received[0]?.headers).toEqual({ authorization: 'Basic YTpi' });
  expect(proxy.asked).toEqual([]);
  await proxy.close();
});

test('a failure of the proxy is named as that, without an address', async () => {
  // It does not know CONNECT, and closes the connection.
  const proxy = await new ReceiverServer().start();
  const reason = (address: string): Promise<string | undefined> => {
    vi.stubEnv('HTTPS_PROXY', address);
    return post({ url: behindProxy(), ca, ...payload }, running);
  };
  const address = proxy.url();
  expect(await reason(address)).toBe('proxy: ECONNRESET');
  await proxy.close();
  expect(await reason(address)).toBe('proxy: ECONNREFUSED');
  expect(await reason('http://ann:secret@')).toBe('HTTPS_PROXY: ERR_INVALID_URL');
});

test('the authorities of the system are trusted, and no others', async () => {
  const message = { url: `https://127.0.0.1:${server.port}/`, ...payload };
  expect(await post(message, running)).toMatch(/^(UNABLE_TO_|SELF_SIGNED)/);
  expect(server.received).toEqual([]);

  // A process reads them once.
  const folder = mkdtempSync(join(tmpdir(), 'kubectl-chain-post-'));
  writeFileSync(join(folder, 'ca.pem'), ca);
  const script = `const { post } = await import('${new URL('../../../src/notify/post.ts', import.meta.url).href}');
    console.log((await post(${JSON.stringify(message)}, new AbortController().signal)).problem);`;
  const env = { SSL_CERT_FILE: join(folder, 'ca.pem') };
  const { stdout } = await promisify(execFile)(process.execPath, ['--input-type=module', '--eval', script], { env });
  rmSync(folder, { recursive: true });
  expect([stdout, server.received.length]).toEqual(['undefined\n', 1]);
});
