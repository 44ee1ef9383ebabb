import { afterEach, expect, test, vi } from 'vitest';
import { Heartbeat } from '../../../src/notify/heartbeat.ts';
import { ALONE } from '../../../src/notify/turn.ts';
import type { Hash, OrgId } from '../../../src/types/brand.ts';
import { ReceiverServer } from './receiver.ts';

const SECRET = 'T0pS3cret';
const stops: (() => unknown)[] = [];
afterEach(() => Promise.all(stops.splice(0).map((stop) => stop())));

async function beating() {
  const server = await new ReceiverServer().start();
  const node = { problems: [] as string[], height: 1, isPending: false, canSign: true, log: [] as string[] };
  const log = (message: string, details: object): void => void node.log.push(`${message} ${JSON.stringify(details)}`);
  const heartbeat = new Heartbeat({
    receiver: () => ({ url: server.url(`/${SECRET}`), format: 'heartbeat', everyMs: 5 }),
    chain: 'ab'.repeat(32) as Hash,
    org: 'acme' as OrgId,
    local: { json: () => undefined, save: () => undefined },
    turn: async () => ALONE,
    problems: () => node.problems,
    progress: () => node,
    checkpoint: () => (node.canSign ? Promise.resolve('note\n') : Promise.reject(new Error('no'))),
    nowMs: () => 0,
    posted: () => undefined,
    heldForMs: () => 0,
    info: log,
    warn: log,
  });
  stops.push(
    () => heartbeat.stop(),
    () => server.close(),
  );
  heartbeat.start();
  await vi.waitUntil(() => server.received.length > 1, 10_000);
  return { server, node };
}

test.each([
  ['is not ready', { problems: ['it is stopping'] }],
  ['decides no blocks', { isPending: true }],
  ['gets no signed checkpoint', { canSign: false }],
])('the heartbeat stops while the node %s', async (_, fault) => {
  const { server, node } = await beating();
  expect(server.received[0]).toMatchObject({
    contentType: 'application/json',
    body: { type: 'dev.kubectl-chain.node.heartbeat', data: { height: 1, checkpoint: 'note\n' } },
  });
  Object.assign(node, fault);
  await vi.waitUntil(() => node.log.length === 1, 10_000);
  const before = server.received.length;
  await new Promise((resolve) => setTimeout(resolve, 50));
  expect(server.received).toHaveLength(before);
  Object.assign(node, { problems: [], isPending: false, canSign: true });
  await vi.waitUntil(() => node.log.length === 2, 10_000);
  expect(node.log[1]).toBe('heartbeats are sent again {}');
});

test('a refusal is logged without the URL', async () => {
  const { server, node } = await beating();
  server.answer = (response) => response.writeHead(404).end();
  await vi.waitUntil(() => node.log.length === 1, 10_000);
  expect(node.log).toEqual(['no heartbeat {"reason":"the receiver did not accept it: HTTP 404"}']);
});
