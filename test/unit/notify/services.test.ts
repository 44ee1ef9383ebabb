import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterEach, beforeEach, expect, onTestFinished, test, vi } from 'vitest';
import { receiverEdits, withReceivers } from '../../../cmd/kubectl-chain/installation/node/receivers/flags.ts';
import { DEFAULT_VALUES, patched } from '../../../cmd/kubectl-chain/installation/node/values.ts';
import { stateOf } from '../../../cmd/kubectl-chain/installation/production/notifications.ts';
import type { Receiver } from '../../../src/config/receiver.ts';
import { Delivery } from '../../../src/notify/delivery.ts';
import { payloadOf } from '../../../src/notify/payload.ts';
import { ALONE } from '../../../src/notify/turn.ts';
import { alone, changeOf, type TestChain } from '../state-machine/test-chain.ts';
import { ReceiverServer } from './receiver.ts';
import { ORG, pass } from './replica-set.ts';

/** Like the other URLs of real services here, it is only parsed. */
const TEAMS = 'https://example.00.environment.api.powerplatform.com:443/powerautomate/automations/direct/workflows/0';

let chain: TestChain;
let server: ReceiverServer;
let stored: Map<string, string>;
let running: Delivery[];
let postsInProgress: number;
let startedMs: number;

beforeEach(async () => {
  vi.useFakeTimers({ toFake: ['setTimeout', 'clearTimeout', 'Date', 'performance'] });
  chain = alone().ready();
  server = await new ReceiverServer().start();
  [stored, running, postsInProgress, startedMs] = [new Map(), [], 0, Date.now()];
});

afterEach(async () => {
  for (const delivery of running) delivery.stop();
  vi.useRealTimers();
  await server.close();
});

function deliveryTo(receiver: Receiver): Delivery {
  const share = <T>(work: Promise<T>): Promise<T> => {
    postsInProgress += 1;
    return work.finally(() => (postsInProgress -= 1));
  };
  const deps: ConstructorParameters<typeof Delivery>[0] = {
    chain: chain.app.genesisHash,
    org: ORG,
    reader: chain.app,
    detailsOf: () => undefined,
    local: {
      json: (name) => (stored.has(name) ? JSON.parse(stored.get(name)!) : undefined),
      save: (name, value) => void stored.set(name, value),
    },
    turn: async () => ({ ...ALONE, share }),
    isOnDuty: () => true,
    isCurrent: () => true,
    quorum: () => ({ needed: 1, connected: 1 }),
    conditions: () => [],
    problems: () => [],
    progress: () => ({ height: 1, isPending: false }),
    checkpoint: async () => 'note\n',
    nowMs: () => chain.nowMs + Date.now() - startedMs,
    posted: () => undefined,
    info: () => undefined,
    warn: () => undefined,
  };
  return new Delivery(deps, receiver, 'chat');
}

/** Only ever with the server of the test. */
function start(format: Receiver['format'], greets = true): Delivery {
  const delivery = deliveryTo({ url: server.url('/hook?thread_id=7'), format });
  running.push(delivery);
  delivery.start(greets);
  return delivery;
}

/** The clock stands still during a post, so that a slow machine changes nothing. */
async function wait(ms: number): Promise<void> {
  const isPosting = (): boolean => postsInProgress > 0;
  for (let passedMs = 0; passedMs < ms; passedMs += 250) {
    await pass(250, () => running.at(-1)?.check(undefined));
    await new Promise((resolve) => setImmediate(resolve));
    while (isPosting()) await new Promise((resolve) => setImmediate(resolve));
  }
}

const checked = (delivery: Delivery) =>
  stateOf('notifications', [{ name: 'chat' }], [{ items: [delivery.status()], configProblem: null }], chain.nowMs);

function formatAfterSet(url: string, before?: string, flag?: string): unknown {
  const dir = mkdtempSync(join(tmpdir(), 'kubectl-chain-services-'));
  onTestFinished(() => rmSync(dir, { recursive: true }));
  writeFileSync(join(dir, 'url'), url);
  const receivers = before === undefined ? [] : [{ urlFile: '/notify/chat', format: before }];
  const edits = receiverEdits({ receiver: [`chat=${join(dir, 'url')}`], ...(flag && { format: flag }) });
  const values = withReceivers(patched(DEFAULT_VALUES, { org: 'acme', notify: { receivers } }), edits!);
  return (values.notify.receivers[0] as Receiver).format;
}

test.each([
  ['https://hooks.slack.com/services/T0/B0/none', 'text'],
  ['https://chat.googleapis.com/v1/spaces/0/messages?key=none', 'text'],
  ['https://discord.com/api/webhooks/0/none', 'discord'],
  ['https://discord.com/api/webhooks/0/none/slack', 'text'],
  ['https://prod-00.westeurope.logic.azure.com:443/workflows/0/triggers/manual/paths/invoke', 'teams'],
  [TEAMS, 'teams'],
])('%s gets the format %s, from the plugin and from a configuration that names none', (url, format) => {
  expect([formatAfterSet(url), formatAfterSet(url, 'teams')]).toEqual([format, format]);
  expect(deliveryTo({ url }).status()).toMatchObject({ format, problem: null });
});

test('only the host names a service', () => {
  const url = 'https://discord.com@a.logic.azure.com.example/hooks.slack.com';
  expect([formatAfterSet(url), deliveryTo({ url }).status().format]).toEqual(['text', 'cloudevents']);
});

test("a workflow of the user's own may get events, but the format of another chat fails", () => {
  expect([formatAfterSet(TEAMS, undefined, 'json'), formatAfterSet(TEAMS, 'json')]).toEqual(['json', 'json']);
  const problem = 'a Teams workflow, which needs the format teams instead of text';
  expect(() => formatAfterSet(TEAMS, undefined, 'text')).toThrow(problem);
  expect(checked(deliveryTo({ url: TEAMS, format: 'text' }))).toMatchObject({
    state: 'failing',
    text: expect.stringContaining(problem),
  });
});

test.each([
  [200, 'done', 'A message was accepted by "chat".'],
  [202, 'unconfirmed', 'queued by "chat" (HTTP 202), which does not show that it was posted'],
])('after the answer %d, check says %s, and the message is not repeated', async (status, state, text) => {
  server.answer = (response) => response.writeHead(status).end();
  const delivery = start('teams');
  await wait(10_000);
  expect(server.received).toHaveLength(1);
  expect(checked(delivery)).toMatchObject({ state, text: expect.stringContaining(text) });
});

test('Discord is asked to answer only once it has stored the message', async () => {
  start('discord');
  await wait(1_000);
  expect(server.received).toMatchObject([
    { path: '/hook?thread_id=7&wait=true', body: { content: expect.stringContaining('a test message') } },
  ]);
});

test('a long message for Discord keeps its mentions and its command, and cuts no code span', () => {
  const text = `proposal/1: ${'`a https://evil.example b` '.repeat(200)}Run: kubectl chain approve proposal/1`;
  const awaited = ['ann', 'bob'].map((member) => ({ org: ORG, member }));
  const event = { chain: chain.app.genesisHash, org: ORG, key: 'proposal/1', eventType: 'waiting', data: {} };
  const { body } = payloadOf(
    { format: 'discord', chatNames: { ann: '<@12>', bob: '@bob' } },
    { ...event, awaited, text },
  );
  const { content, allowed_mentions: allowed } = JSON.parse(body);
  expect(content).toMatch(/^<@12> proposal\/1: .*` \.\.\. `.* Run: kubectl chain approve proposal\/1$/);
  expect(content.length).toBeLessThanOrEqual(2_000);
  expect(content.replaceAll(/`[^`]*`/g, '')).not.toContain('evil');
  expect(allowed).toEqual({ parse: [], users: ['12'] });
});

function refuseOnce(headers: Record<string, string>): void {
  server.answer = (response) => response.writeHead(server.received.length === 1 ? 429 : 204, headers).end();
}

test.each([
  ['a test message', 'json', { 'retry-after': '30' }],
  ['a heartbeat', 'heartbeat', { 'retry-after': '30' }],
  [
    'a receiver with its own clock',
    'json',
    { date: 'Mon, 01 Jan 2001 00:00:00 GMT', 'retry-after': 'Mon, 01 Jan 2001 00:00:30 GMT' },
  ],
] as const)('Retry-After is obeyed for %s, also across a restart', async (_what, format, headers) => {
  refuseOnce(headers);
  const first = start(format);
  await wait(14_000);
  first.stop();
  start(format, false);
  await wait(14_000);
  expect(server.received).toHaveLength(1);
  await wait(4_000);
  expect(server.received).toHaveLength(2);
});

test('events wait for Retry-After, and then come in their order', async () => {
  refuseOnce({ 'retry-after': '20' });
  start('json', false);
  await wait(2_000);
  for (const content of ['v1', 'v2'])
    chain.held(chain.review(changeOf(content, { user: `${content}@beta` })).result.proposal ?? 0);
  chain.advance(10_000);
  await wait(20_000);
  expect(server.heard).toEqual(['proposal/1/waiting']);
  await wait(20_000);
  expect(server.heard).toEqual(['proposal/1/waiting', 'proposal/1/waiting', 'proposal/2/waiting']);
});

test('no Retry-After silences a receiver for more than an hour', async () => {
  refuseOnce({ 'retry-after': '5400' });
  start('json');
  await wait(3_000);
  vi.setSystemTime(Date.now() + 3_590_000);
  await wait(3_000);
  expect(server.received).toHaveLength(1);
  await wait(10_000);
  expect(server.received).toHaveLength(2);
});
