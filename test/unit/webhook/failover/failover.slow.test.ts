import { spawn, type ChildProcess } from 'node:child_process';
import { once } from 'node:events';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { Agent, createServer as createHttpsServer, request } from 'node:https';
import { connect, createServer as createTcpServer, Server as TcpServer, type AddressInfo, type Socket } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { beforeAll, expect, onTestFinished, test } from 'vitest';
import { makeServerCertificates, type ServerCertificates } from '../../../../src/pki/certificates.ts';
import { probeReadiness } from '../../../../webhook/failover/probe.ts';
import {
  startFailover,
  type Failover,
  type FailoverBackend,
  type FailoverOptions,
} from '../../../../webhook/failover/failover.ts';

const CHILD = fileURLToPath(new URL('child-backend.ts', import.meta.url));
const MAIN = fileURLToPath(new URL('../../../../cmd/chain-node.ts', import.meta.url));
let certificates: ServerCertificates;
let others: ServerCertificates;

beforeAll(async () => {
  const options = { commonName: 'hook', dnsNames: ['localhost'], ipAddresses: ['127.0.0.1'], days: 9 };
  certificates = await makeServerCertificates(options);
  others = await makeServerCertificates(options);
});

const backendAt = (port: number): FailoverBackend => ({
  host: '127.0.0.1',
  port,
  probe: { url: `https://127.0.0.1:${port}/readyz`, caPem: certificates.caBundlePem },
});

interface FakeNode {
  readonly backend: FailoverBackend;
  status: number;
  /** Number of probes without an answer. */
  silent: number;
  /** If set, probes wait here until the test answers them. */
  held?: (() => void)[];
  /** Accepts no new connections; open ones continue. */
  readonly stopListening: () => void;
}

/** A node in this process whose readiness the test sets. */
async function startNode(name: string, made: ServerCertificates = certificates): Promise<FakeNode> {
  const node = { status: 200, silent: 0 } as { -readonly [K in keyof FakeNode]: FakeNode[K] };
  const server = createHttpsServer({ key: made.privateKeyPem, cert: made.certificatePem }, (incoming, response) => {
    if (incoming.url === '/readyz') {
      response.statusCode = node.status;
      if (node.held) return void node.held.push(() => response.end());
      if (node.silent > 0) {
        node.silent -= 1;
        return;
      }
    }
    response.end(name);
  });
  await new Promise<void>((resolve) => server.listen(0, '127.0.0.1', resolve));
  onTestFinished(() => {
    server.close();
    server.closeAllConnections();
  });
  // The https server's own close also ends idle connections.
  node.stopListening = () => void TcpServer.prototype.close.call(server);
  node.backend = backendAt((server.address() as AddressInfo).port);
  return node;
}

async function startChild(
  name: string,
  port = 0,
): Promise<{ child: ChildProcess; port: number; backend: FailoverBackend }> {
  const options = { name, key: certificates.privateKeyPem, cert: certificates.certificatePem, port };
  const child = spawn(process.execPath, [CHILD, JSON.stringify(options)], { stdio: ['ignore', 'pipe', 'inherit'] });
  onTestFinished(() => void child.kill('SIGKILL'));
  const [line] = (await once(child.stdout, 'data')) as [Buffer];
  const bound = (JSON.parse(line.toString()) as { port: number }).port;
  return { child, port: bound, backend: backendAt(bound) };
}

async function start(backends: readonly FailoverBackend[], options: Partial<FailoverOptions> = {}): Promise<Failover> {
  // Longer than in production, so that a loaded machine answers in time.
  const defaults = { listenHost: '127.0.0.1', listenPort: 0, probeIntervalMs: 1_100, probeTimeoutMs: 1_050 };
  const failover = await startFailover({ ...defaults, backends, ...options });
  onTestFinished(() => failover.stop());
  return failover;
}

/** The name of the answering node, or the error code. TLS is verified through the failover. */
function ask(failover: { address: string }, agent?: Agent): Promise<string> {
  return new Promise((resolve) => {
    const call = request(
      `https://${failover.address}/validate`,
      { ca: certificates.caBundlePem, agent: agent ?? false },
      (response) => {
        let text = '';
        response.on('data', (chunk: Buffer) => (text += chunk.toString()));
        response.on('end', () => resolve(text));
      },
    );
    call.on('error', (error: NodeJS.ErrnoException) => resolve(error.code ?? error.message));
    call.end();
  });
}

async function until(condition: () => boolean | Promise<boolean>): Promise<void> {
  while (!(await condition())) await new Promise((resolve) => setTimeout(resolve, 2));
}

/** `once` would treat an earlier error as a failure of the test. */
function closed(socket: Socket | undefined): Promise<void> {
  return new Promise((resolve) => socket?.resume().once('close', () => resolve()));
}

function open(failover: Failover): Socket {
  const [host, port] = failover.address.split(':');
  const socket = connect({ host: host ?? '', port: Number(port) });
  socket.on('error', () => undefined);
  onTestFinished(() => void socket.destroy());
  return socket;
}

test('the first ready node in order answers, and TLS ends in that node', async () => {
  const [first, second] = await Promise.all([startNode('first'), startNode('second')]);
  first.status = 503;
  const failover = await start([first.backend, second.backend]);
  expect(failover.status().current).toBe(1);
  expect(failover.status().backends[0]).toMatchObject({ ready: false, detail: 'status 503' });
  expect(await ask(failover)).toBe('second');
});

test('the choice is kept: a node that comes back is only used when the other one fails', async () => {
  const [first, second] = await Promise.all([startNode('first'), startNode('second')]);
  const failover = await start([first.backend, second.backend]);
  expect(await ask(failover)).toBe('first');
  first.status = 500;
  await until(() => failover.status().current === 1);
  first.status = 200;
  await until(() => failover.status().backends[0]?.ready === true);
  expect(await ask(failover)).toBe('second');
  second.status = 500;
  await until(() => failover.status().current === 0);
  expect(await ask(failover)).toBe('first');
});

test('a node that reports that it is not ready gets no new connection while another is ready, answers on its open ones, and loses them in the end', async () => {
  const [node, other] = await Promise.all([startNode('leaving'), startNode('other')]);
  const failover = await start([node.backend, other.backend], { drainMs: 3_000 });
  const agent = new Agent({ keepAlive: true });
  expect(await ask(failover, agent)).toBe('leaving');
  node.status = 503;
  await until(() => failover.status().current === 1);
  expect(await ask(failover)).toBe('other');
  expect(await ask(failover, agent)).toBe('leaving');
  expect(failover.status().backends[0]).toMatchObject({ cut: 0, connections: 1, ready: false });
  await until(() => failover.status().backends[0]?.connections === 0);
  expect(failover.status().backends[0]).toMatchObject({ cut: 1, ready: false });
  agent.destroy();
});

test('P6: the connections of a node that no longer listens and still answers stay open when a new caller finds it closed', async () => {
  const [node, other] = await Promise.all([startNode('leaving'), startNode('other')]);
  const failover = await start([node.backend, other.backend], { probeIntervalMs: 60_000, probeTimeoutMs: 5_000 });
  const agent = new Agent({ keepAlive: true });
  expect(await ask(failover, agent)).toBe('leaving');
  node.stopListening();
  expect(await ask(failover)).toBe('other');
  expect(await ask(failover, agent)).toBe('leaving');
  expect(failover.status().backends[0]).toMatchObject({ cut: 0, connections: 1, ready: false });
  agent.destroy();
});

test('a busy node that answers two probes late keeps its connections, and its answers on them arrive', async () => {
  const [node, other] = await Promise.all([startNode('busy'), startNode('other')]);
  const failover = await start([node.backend, other.backend]);
  const agent = new Agent({ keepAlive: true });
  expect(await ask(failover, agent)).toBe('busy');
  node.silent = 2;
  await until(() => failover.status().backends[0]?.probesFailed === 2);
  await until(() => node.silent === 0);
  expect(await ask(failover, agent)).toBe('busy');
  expect(failover.status().backends[0]).toMatchObject({ ready: true, cut: 0, connections: 1 });
  agent.destroy();
});

test('a node too busy for any probe keeps its connections as long as it answers on them', async () => {
  const [node, other] = await Promise.all([startNode('busy'), startNode('other')]);
  const failover = await start([node.backend, other.backend]);
  const agent = new Agent({ keepAlive: true });
  expect(await ask(failover, agent)).toBe('busy');
  node.silent = Infinity;
  await until(async () => {
    expect(await ask(failover, agent)).toBe('busy');
    return (failover.status().backends[0]?.probesFailed ?? 0) >= 5;
  });
  expect(failover.status().backends[0]).toMatchObject({ ready: true, cut: 0 });
  await until(() => failover.status().current === 1);
  agent.destroy();
});

test.each([
  ['ready keeps', 200, { ready: true, cut: 0 }],
  ['not ready loses', 503, { ready: false, cut: 1 }],
])('P6: a node that answers every probe late and is %s its idle connections', async (_outcome, status, expected) => {
  const node = await startNode('slow');
  const failover = await start([node.backend]);
  const agent = new Agent({ keepAlive: true });
  onTestFinished(() => agent.destroy());
  expect([await ask(failover, agent), await ask(failover, agent)]).toEqual(['slow', 'slow']);
  node.status = status;
  node.held = [];
  for (let late = 1; late <= 5; late += 1) {
    await until(() => failover.status().backends[0]!.probesFailed >= late);
    node.held.shift()?.();
  }
  expect(failover.status().backends[0]).toMatchObject(expected);
});

test('P6: if no node answers probes in time, one that says late that it is ready gets the callers', async () => {
  const node = await startNode('slow');
  node.held = [];
  const failover = await start([node.backend], { answerTimeoutMs: 50_000 });
  await until(() => failover.status().backends[0]!.probesFailed >= 5);
  expect(await ask(failover)).toBe('ECONNRESET');
  node.held.shift()!();
  await until(() => failover.status().backends[0]!.probesFailed >= 6);
  expect(await ask(failover)).toBe('slow');
});

test('a late answer does not make a node ready while another one answers in time', async () => {
  const [node, other] = await Promise.all([startNode('slow'), startNode('other')]);
  node.held = [];
  const failover = await start([node.backend, other.backend]);
  await until(() => failover.status().current === 1 && node.held!.length > 0);
  const { probesFailed } = failover.status().backends[0]!;
  node.held.shift()!();
  await until(() => failover.status().backends[0]!.probesFailed > probesFailed);
  expect(failover.status()).toMatchObject({ current: 1, backends: [{ ready: false }, { ready: true }] });
});

/** A process that has just started may miss its first probe, and the failover would then keep to the second node. */
async function startOnFirst(
  first: Parameters<typeof start>[0][number],
  second: Awaited<ReturnType<typeof startNode>>,
  options: Parameters<typeof start>[1],
): ReturnType<typeof start> {
  second.status = 503;
  const failover = await start([first, second.backend], options);
  await until(() => failover.status().current === 0 && failover.status().backends[0]?.ready === true);
  second.status = 200;
  await until(() => failover.status().backends[1]?.ready === true);
  return failover;
}

test('a stopped process, which still accepts TCP, is replaced by the next node, and its open connection is closed', async () => {
  const [first, second] = await Promise.all([startChild('first'), startNode('second')]);
  const failover = await startOnFirst(first.backend, second, { answerTimeoutMs: 5_000 });
  const agent = new Agent({ keepAlive: true });
  expect(await ask(failover, agent)).toBe('first');
  first.child.kill('SIGSTOP');
  const hanging = ask(failover, agent);
  // More than all buffers can hold: unread data must not keep a connection open.
  const flooding = open(failover);
  flooding.write(Buffer.alloc(30_000_000));
  expect(await hanging).toBe('ECONNRESET');
  await closed(flooding);
  await until(() => failover.status().backends[0]?.connections === 0);
  expect(failover.status().backends[0]?.cut).toBe(2);
  expect(await ask(failover)).toBe('second');
  expect(failover.status().backends[0]?.detail).toBe('no answer within 1050 ms');
  first.child.kill('SIGCONT');
  await until(() => failover.status().backends[0]?.ready === true);
  agent.destroy();
});

test('P6: requests to a node that becomes silent wait as long as an answer is possible; idle connections are closed, and no new ones are sent there', async () => {
  const [first, second] = await Promise.all([startChild('first'), startNode('second')]);
  const failover = await startOnFirst(first.backend, second, { answerTimeoutMs: 50_000, drainMs: 100_000 });
  const [idle, busy] = [new Agent({ keepAlive: true }), new Agent({ keepAlive: true })];
  for (const agent of [idle, busy, idle, busy]) expect(await ask(failover, agent)).toBe('first');
  first.child.kill('SIGSTOP');
  const waiting = ask(failover, busy);
  await until(() => failover.status().current === 1);
  await until(() => (failover.status().backends[0]?.connections ?? 0) < 2);
  expect(failover.status().backends[0]).toMatchObject({ ready: false, connections: 1, cut: 1 });
  expect(await ask(failover)).toBe('second');
  first.child.kill('SIGCONT');
  expect(await waiting).toBe('first');
  for (const agent of [idle, busy]) agent.destroy();
});

test('P6: a connection without a handshake from a node that became silent goes to the next one', async () => {
  const [first, second] = await Promise.all([startChild('first'), startNode('second')]);
  const failover = await startOnFirst(first.backend, second, { answerTimeoutMs: 50_000, drainMs: 100_000 });
  first.child.kill('SIGSTOP');
  expect(failover.status().current).toBe(0);
  expect(await Promise.all([ask(failover), ask(failover)])).toEqual(['second', 'second']);
  expect(failover.status().backends[0]).toMatchObject({ connections: 0, cut: 0 });
});

test('P6: a connection that an ending node accepts and closes without data has no effect for the caller', async () => {
  const [node, other] = await Promise.all([startNode('node'), startNode('other')]);
  for (const close of ['destroy', 'end', 'resetAndDestroy'] as const) {
    const ending = createTcpServer(
      (socket) => void socket.on('error', () => undefined).once('data', () => socket[close]()),
    );
    await new Promise<void>((resolve) => ending.listen(0, '127.0.0.1', resolve));
    onTestFinished(() => void ending.close());
    const { port } = ending.address() as AddressInfo;
    const failover = await start([{ ...node.backend, port }, other.backend]);
    expect(await ask(failover)).toBe('other');
    // The node must not lose its connections because of that.
    expect(failover.status()).toMatchObject({ current: 0, backends: [{ ready: true, connections: 0 }, {}] });
  }
});

test('a client that no node answers is closed, after one attempt for each node', async () => {
  const taken: number[] = [];
  const nodes = await Promise.all(
    [0, 1].map(async (index) => {
      const node = await startNode('ready');
      const server = createTcpServer((socket) => void socket.once('data', () => taken.push(index) && socket.destroy()));
      await new Promise<void>((resolve) => server.listen(0, '127.0.0.1', resolve));
      onTestFinished(() => void server.close());
      return { ...node.backend, port: (server.address() as AddressInfo).port };
    }),
  );
  const failover = await start(nodes);
  const client = open(failover);
  client.write('hello');
  await closed(client);
  expect(taken).toEqual([0, 1]);
  expect(failover.status().connections).toBe(0);
});

test('P6: an answer that arrives while this process is blocked is in time', async () => {
  const node = await startNode('node');
  const probed = probeReadiness(node.backend.probe, 3_000);
  // Nothing runs here for longer than the probe's timeout, including its first step.
  Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, 3_100);
  expect(await probed).toEqual({ ready: true });
});

test('P6: a caller that connects while no node is ready is answered by the first that is; in an outage nobody waits', async () => {
  const [node, other] = await Promise.all([startNode('node'), startNode('other')]);
  other.status = 503;
  const failover = await start([node.backend, other.backend], { readyWaitMs: 10_000 });
  node.status = 503;
  await until(() => failover.status().current === null);
  const waiting = [ask(failover), ask(failover)];
  await until(() => failover.status().connections === 2);
  other.status = 200;
  expect(await Promise.all(waiting)).toEqual(['other', 'other']);
  const hopeless = await start([node.backend], { readyWaitMs: 200 });
  await new Promise((resolve) => setTimeout(resolve, 200));
  expect(await ask(hopeless)).toBe('ECONNRESET');
  expect(hopeless.status()).toMatchObject({ refused: { notReady: 1 }, connections: 0 });
});

test('a killed process does not delay the next caller, which goes to the next node before any probe has failed', async () => {
  const [first, second] = await Promise.all([startChild('first'), startNode('second')]);
  const failover = await start([first.backend, second.backend], { probeIntervalMs: 60_000, probeTimeoutMs: 60_000 });
  expect(await ask(failover)).toBe('first');
  first.child.kill('SIGKILL');
  await once(first.child, 'exit');
  expect(await ask(failover)).toBe('second');
  expect(failover.status().backends[0]).toMatchObject({ ready: false, detail: 'ECONNREFUSED', probesFailed: 0 });
});

test('a node whose certificate is from another authority is not ready', async () => {
  const impostor = await startNode('impostor', others);
  const failover = await start([impostor.backend], { readyWaitMs: 0 });
  expect(failover.status().backends[0]?.ready).toBe(false);
  expect(failover.status().backends[0]?.detail).toMatch(/SELF_SIGNED|UNABLE_TO|SIGNATURE/);
  expect(await ask(failover)).toBe('ECONNRESET');
});

/** A ready node on one port, and on another port a plain TCP server that replaces it. */
async function startPlain(
  onConnection: (socket: Socket) => void,
  options: Partial<FailoverOptions> = {},
): Promise<Failover> {
  const node = await startNode('ready');
  const server = createTcpServer({ allowHalfOpen: true }, (socket) => {
    socket.on('error', () => undefined);
    onTestFinished(() => void socket.destroy());
    onConnection(socket);
  });
  await new Promise<void>((resolve) => server.listen(0, '127.0.0.1', resolve));
  onTestFinished(() => void server.close());
  return start([{ ...node.backend, port: (server.address() as AddressInfo).port }], options);
}

test('a client that has closed its side still gets the whole answer', async () => {
  const answer = Buffer.alloc(3_000_000, 'x');
  const failover = await startPlain((socket) => socket.resume().once('end', () => socket.end(answer)));
  const client = open(failover);
  client.end('question');
  let received = 0;
  client.on('data', (chunk: Buffer) => (received += chunk.length));
  await closed(client);
  expect(received).toBe(answer.length);
  await until(() => failover.status().connections === 0);
});

test('a half-open connection is closed after its time', async () => {
  const failover = await startPlain((socket) => void socket.resume(), { halfOpenTimeoutMs: 50 });
  const client = open(failover);
  client.end('question');
  await closed(client);
  await until(() => failover.status().connections === 0);
  expect(failover.status().backends[0]?.cut).toBe(0);
});

test('an abort on one side ends the other', async () => {
  const upstreams: Socket[] = [];
  const failover = await startPlain((socket) => upstreams.push(socket));
  const client = open(failover);
  client.write('question');
  await until(() => upstreams.length === 1);
  upstreams[0]?.resetAndDestroy();
  await closed(client);
  const second = open(failover);
  second.write('question');
  await until(() => upstreams.length === 2);
  second.resetAndDestroy();
  await new Promise((resolve) => upstreams[1]?.resume().once('end', resolve));
  await until(() => failover.status().connections === 0);
  expect(upstreams).toHaveLength(2);
});

test('connections are limited, and a closed one makes room', async () => {
  const failover = await startPlain((socket) => void socket.resume(), { connectionsMax: 2 });
  const first = open(failover);
  open(failover);
  await until(() => failover.status().connections === 2);
  await closed(open(failover));
  expect(failover.status().refused.tooMany).toBe(1);
  first.resetAndDestroy();
  await until(() => failover.status().connections === 1);
  open(failover);
  await until(() => failover.status().connections === 2);
});

test('invalid options are refused', async () => {
  await expect(start([])).rejects.toThrowError(RangeError);
  await expect(start([backendAt(1)], { probeIntervalMs: 10, probeTimeoutMs: 20 })).rejects.toThrowError(RangeError);
});

test('chain-node failover with a file prints where it listens, forwards, and ends on SIGTERM', async () => {
  const node = await startNode('node');
  const directory = mkdtempSync(join(tmpdir(), 'failover-'));
  onTestFinished(() => rmSync(directory, { recursive: true }));
  const file = join(directory, 'config.json');
  writeFileSync(file, JSON.stringify({ listenHost: '127.0.0.1', listenPort: 0, backends: [node.backend] }));
  const child = spawn(process.execPath, [MAIN, 'failover', '--config', file], { stdio: ['ignore', 'pipe', 'inherit'] });
  onTestFinished(() => void child.kill('SIGKILL'));
  let output = '';
  child.stdout.on('data', (chunk: Buffer) => (output += chunk.toString()));
  await until(() => output.includes('failover listens'));
  const { address } = JSON.parse(output.split('\n').find((line) => line.includes('address')) ?? '{}') as {
    address: string;
  };
  expect(await ask({ address })).toBe('node');
  child.kill('SIGTERM');
  expect(await once(child, 'exit')).toEqual([0, null]);
  writeFileSync(file, '{"listenHost":"127.0.0.1","listenPort":0}');
  const refused = spawn(process.execPath, [MAIN, 'failover', '--config', file], {
    stdio: ['ignore', 'ignore', 'pipe'],
  });
  let complaint = '';
  refused.stderr.on('data', (chunk: Buffer) => (complaint += chunk.toString()));
  expect(await once(refused, 'exit')).toEqual([1, null]);
  expect(complaint).toContain('backends');
});
