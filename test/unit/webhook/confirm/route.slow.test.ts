import { randomUUID } from 'node:crypto';
import { Agent } from 'node:https';
import { setTimeout as sleep } from 'node:timers/promises';
import type { ConnectionOptions } from 'node:tls';
import { afterEach, beforeAll, expect, onTestFinished, test, vi } from 'vitest';
import type { AdmissionOutcome } from '../../../../src/ports/admission-ledger.ts';
import type { ValidatorId } from '../../../../src/types/brand.ts';
import { Confirmations } from '../../../../webhook/confirm/confirmations.ts';
import { encodeMessages } from '../../../../webhook/confirm/messages.ts';
import { RequestHash } from '../../../../webhook/confirm/request-hash.ts';
import type { WebhookOptions } from '../../../../webhook/index.ts';
import { configMapUpdate, deploymentCreate, exec, type Loose, type Plain } from '../../change/reviews.ts';
import { ADMITTED, makeCertificates, send, start, type Certificates, type Running } from '../fixture.ts';
import { RawClient, rawHttp1 } from '../raw.ts';

const SECRET = 's'.repeat(22);
const REFUSED: AdmissionOutcome = { kind: 'unavailable', code: 'NO_QUORUM' };
const WAIT = { timeout: 30_000, interval: 5 };
let certificates: Certificates;
let running: Running;

beforeAll(async () => {
  certificates = await makeCertificates();
});
afterEach(() => running.webhook.close());

/** A confirming call without a decision is refused after one second more than `answerTimeoutMs`. */
async function startServer({ limits, ...options }: Partial<WebhookOptions> = {}): Promise<Running> {
  const tls = { key: certificates.server.privateKey, cert: certificates.server.certificate };
  const short = { answerTimeoutMs: 1_500, drainTimeoutMs: 50, ...limits };
  return (running = await start(certificates, { tls, pathSecret: SECRET, limits: short, ...options }));
}

const callOf = (review: Plain): string =>
  JSON.stringify({ ...review, request: { ...review['request'], uid: randomUUID() } });
const decide = async (review: Plain, route = 'admit'): Promise<Loose> =>
  (await send(running.port, callOf(review), { path: `/${route}/${SECRET}/decide` })).json.response;
const confirm = async (review: Plain, agent = connection(), path = '/confirm'): Promise<Loose> =>
  (await send(running.port, callOf(review), { path, agent })).json.response;

function connection(localAddress = '127.0.0.1'): Agent {
  const agent = new Agent({ keepAlive: true, maxSockets: 1, localAddress });
  onTestFinished(() => agent.destroy());
  return agent;
}

/** It has confirmed a CREATE, whose uid only the API server knew. */
async function provenConnection(): Promise<Agent> {
  const [agent, review] = [connection(), deploymentCreate(randomUUID())];
  await Promise.all([decide(review), confirm(review, agent)]);
  return agent;
}

const UNCONFIRMED = {
  allowed: false,
  status: { code: 503, message: expect.stringContaining('WEBHOOK_NOT_CONFIRMED') },
};

test('P2: a request that only the public path has seen is refused, and the ledger never hears of it', async () => {
  const { ledger, records, recorder } = await startServer();
  const paths = ['/confirm', '/confirm/record'];
  const answers = await Promise.all(paths.map((path) => confirm(deploymentCreate(), connection(), path)));
  expect(answers).toMatchObject([UNCONFIRMED, UNCONFIRMED]);
  expect([ledger.asked, ledger.evaluated, records.given, records.misses]).toEqual([[], 0, [], 0]);
  expect(recorder.refusals).toEqual(['no-decision', 'no-decision']);
});

test('P2: a decision confirms one call, which may come before or after it', async () => {
  await startServer();
  const early = confirm(exec(['ls']));
  expect(await decide(exec(['ls']))).toMatchObject({ allowed: true });
  expect(await early).toMatchObject({ allowed: true });
  await decide(exec(['ps']));
  const late = await Promise.all([confirm(exec(['ps'])), confirm(exec(['ps'])), confirm(exec(['ls']))]);
  expect(late.filter(({ allowed }) => allowed)).toHaveLength(1);
});

test('a call on the route of a single entry confirms nothing, and neither does one of the record webhook', async () => {
  const { port } = await startServer();
  await send(port, callOf(exec(['ls'])), { path: `/admit/${SECRET}` });
  expect(await decide(exec(['ls']), 'record')).toMatchObject({ allowed: true });
  expect(await confirm(exec(['ls']))).toMatchObject(UNCONFIRMED);
  expect(await confirm(exec(['ls']), connection(), '/confirm/record')).toMatchObject({ allowed: true });
});

test('only a proven connection learns more than whether the request is allowed', async () => {
  const { ledger } = await startServer();
  const proven = await provenConnection();
  const both = async (review: Plain, agent?: Agent) => {
    const [decided, confirmed] = await Promise.all([decide(review), confirm(review, agent)]);
    return { decided: { ...decided, uid: '' }, confirmed: { ...confirmed, uid: '' } };
  };
  const allowed = await both(exec(['a']));
  expect(allowed.decided.auditAnnotations).toHaveProperty('digest');
  expect(allowed.confirmed).toEqual({ uid: '', allowed: true, auditAnnotations: { outcome: 'confirmed' } });

  ledger.outcome = REFUSED;
  const [repeated, hidden, unknown] = await Promise.all([
    both(exec(['b']), proven),
    both(exec(['c'])),
    confirm(exec(['d'])),
  ]);
  expect(repeated.confirmed).toEqual(repeated.decided);
  expect(hidden.confirmed).toEqual({ ...unknown, uid: '' });
});

test('a request that can be guessed proves no connection', async () => {
  const { ledger } = await startServer();
  const [agent, withoutUid] = [connection(), deploymentCreate('')];
  for (const review of [exec(['a']), configMapUpdate({}, { a: 'b' }), withoutUid])
    await Promise.all([decide(review), confirm(review, agent)]);
  ledger.outcome = REFUSED;
  expect((await Promise.all([decide(exec(['b'])), confirm(exec(['b']), agent)]))[1]).toMatchObject(UNCONFIRMED);
});

test.each([
  ['a proven connection', 'the same address', provenConnection, '127.0.0.1'],
  ['the address of the deciding call', 'another address', async () => connection(), '127.0.0.2'],
])('P1: a confirming call on %s beats an exact guess from %s', async (_, __, honestConnection, address) => {
  const { ledger, recorder } = await startServer({ limits: { answerTimeoutMs: 3_000 } });
  const agent = await honestConnection();
  const held = Promise.withResolvers<AdmissionOutcome>();
  ledger.outcome = () => held.promise;
  const claim = vi.spyOn(Confirmations.prototype, 'claim');
  onTestFinished(() => claim.mockRestore());
  const honest = confirm(exec(['ls']), agent);
  const decided = decide(exec(['ls']));
  await vi.waitFor(() => expect(claim).toHaveBeenCalledOnce(), WAIT);
  const guess = confirm(exec(['ls']), connection(address));
  await vi.waitFor(() => expect(claim).toHaveBeenCalledTimes(2), WAIT);
  held.resolve(ADMITTED);
  expect(await Promise.all([decided, honest, guess])).toMatchObject([
    { allowed: true },
    { allowed: true },
    UNCONFIRMED,
  ]);
  expect(recorder.refusals).toEqual(['decision-taken']);
});

const withoutVersion = (review: Plain): Plain =>
  JSON.parse(JSON.stringify(review, (key, value) => (key === 'resourceVersion' ? undefined : value)));

test.each([
  ['an allowed update', 2, configMapUpdate({}, { a: 'b' }), ADMITTED],
  ['a refused update', 0, configMapUpdate({}, { a: 'b' }), REFUSED],
  ['an update of an object without a version', 1, withoutVersion(configMapUpdate({}, { a: 'b' })), ADMITTED],
  ['an exec', 1, exec(['ls']), ADMITTED],
])('P2: %s is confirmed to %i of two strangers, who learn nothing else', async (_, count, review, outcome) => {
  const { ledger } = await startServer({ limits: { answerTimeoutMs: 2_000 } });
  ledger.outcome = outcome;
  const claim = vi.spyOn(Confirmations.prototype, 'claim');
  onTestFinished(() => claim.mockRestore());
  const calls = ['127.0.0.2', '127.0.0.3'].map((address) => confirm(review, connection(address)));
  await vi.waitFor(() => expect(claim).toHaveBeenCalledTimes(2), WAIT);
  await decide(review);
  const { true: allowed = [], false: refused = [] } = Object.groupBy(await Promise.all(calls), (one) =>
    String(one.allowed),
  );
  const confirmed = { uid: expect.any(String), allowed: true, auditAnnotations: { outcome: 'confirmed' } };
  expect(allowed).toEqual(Array(count).fill(confirmed));
  expect(refused).toMatchObject(Array(2 - count).fill(UNCONFIRMED));
});

test('P1: of two identical requests with one approval, exactly one passes, whichever confirming call belongs to which', async () => {
  const { ledger } = await startServer({ limits: { answerTimeoutMs: 8_000 } });
  const outcomes = [Promise.withResolvers<AdmissionOutcome>(), Promise.withResolvers<AdmissionOutcome>()];
  ledger.outcome = () => outcomes[ledger.asked.length - 1]!.promise;
  const decided = [decide(exec(['ls'])), decide(exec(['ls']))];
  const confirmed = [confirm(exec(['ls'])), confirm(exec(['ls']))];
  await vi.waitFor(() => expect(ledger.asked).toHaveLength(2), WAIT);
  outcomes[0]!.resolve(ADMITTED);
  outcomes[1]!.resolve(REFUSED);
  expect(await Promise.all(decided)).toMatchObject([{ allowed: true }, { allowed: true }]);
  expect((await Promise.all(confirmed)).filter(({ allowed }) => allowed)).toHaveLength(1);
});

test('P1: one of two identical requests passes even if its confirming call comes after both deciding calls', async () => {
  const { ledger } = await startServer();
  const [firstDecided, secondConfirmed] = await Promise.all([decide(exec(['ls'])), confirm(exec(['ls']))]);
  ledger.outcome = REFUSED;
  expect([firstDecided, secondConfirmed, await decide(exec(['ls']))]).toMatchObject([
    { allowed: true },
    { allowed: true },
    { allowed: true, auditAnnotations: { outcome: 'deferred' } },
  ]);
  const reason = { allowed: false, status: { message: expect.stringContaining('NO_QUORUM') } };
  expect(await confirm(exec(['ls']))).toMatchObject(reason);

  const [, fromElsewhere] = await Promise.all([decide(exec(['ls'])), confirm(exec(['ls']), connection('127.0.0.2'))]);
  expect(fromElsewhere).toMatchObject(UNCONFIRMED);
  expect(await decide(exec(['ps']))).toMatchObject(reason);
});

test('the large body of a stranger is read only if a deciding call has its size', async () => {
  const { port } = await startServer({ limits: { inlineBytesMax: 2_000 } });
  const large = (length: number): Plain => configMapUpdate({}, { a: 'x'.repeat(length) });
  const update = vi.spyOn(RequestHash.prototype, 'update');
  onTestFinished(() => update.mockRestore());
  expect((await send(port, callOf(large(3_000)), { path: '/confirm' })).json.code).toBe('WEBHOOK_NOT_CONFIRMED');
  expect(update).not.toHaveBeenCalled();
  expect(await Promise.all([confirm(large(3_000)), decide(large(3_000))])).toMatchObject([
    { allowed: true },
    { allowed: true },
  ]);
});

test('a connection that sends a second call before the answer to its first is closed', async () => {
  const { port, recorder } = await startServer({ limits: { answerTimeoutMs: 60_000 } });
  const body = callOf(exec(['ls']));
  const call = `POST /confirm HTTP/1.1\r\nhost: x\r\ncontent-type: application/json\r\ncontent-length: ${body.length}\r\n\r\n${body}`;
  const client = rawHttp1(port, undefined);
  client.write(call, call);
  await client.closed;
  expect(recorder.refusals).toContain('http');
});

test('strangers displace only each other, and not a connection that has confirmed a request', async () => {
  const { port, recorder } = await startServer({ limits: { unauthenticatedPerAddressMax: 3 } });
  const agent = connection();
  await Promise.all([decide(exec(['a'])), confirm(exec(['a']), agent)]);
  const [kept] = Object.values(agent.freeSockets).flat();
  for (let i = 0; i < 10; i++) rawHttp1(port, undefined);
  await vi.waitFor(() => expect(recorder.refusals).toHaveLength(7), WAIT);
  await Promise.all([decide(exec(['b'])), confirm(exec(['b']), agent)]);
  expect(Object.values(agent.freeSockets).flat()).toEqual([kept]);
  expect(kept?.destroyed).toBe(false);
});

test('while another node of the webhook is not connected, the API server is asked to call again on a new connection', async () => {
  const network = { connected: () => [], request: () => Promise.reject(new Error('not connected')) };
  const confirmations = new Confirmations({ nodes: () => ['beta' as ValidatorId], network });
  const { port } = await startServer({ confirmations });
  const { status, headers, json } = await send(port, callOf(exec(['ls'])), { path: '/confirm', agent: connection() });
  expect([status, json.code]).toEqual([429, 'WEBHOOK_DECIDED_ELSEWHERE']);
  expect(headers).toMatchObject({ 'retry-after': '1', connection: 'close' });
});

test('P1: a node of another webhook cannot offer a decision', async () => {
  const network = { connected: () => ['beta' as ValidatorId], request: vi.fn(async () => new Uint8Array()) };
  const confirmations = new Confirmations({ nodes: () => ['beta' as ValidatorId], network });
  await startServer({ confirmations });
  const hash = new RequestHash('/confirm');
  hash.update(Buffer.from(callOf(exec(['ls']))));
  const offer = encodeMessages([{ type: 'offer', id: 'a', ...hash.end()!, address: '127.0.0.1' }]);
  confirmations.serve('gamma' as ValidatorId, offer);
  await confirm(exec(['ls']));
  expect(network.request).not.toHaveBeenCalled();
  confirmations.serve('beta' as ValidatorId, offer);
  await confirm(exec(['ls']));
  expect(network.request).toHaveBeenCalledOnce();
});

test('a node that was not connected is offered a decision once it is back', async () => {
  const connected: ValidatorId[] = [];
  const network = { connected: () => connected, request: vi.fn(async () => new Uint8Array()) };
  await startServer({ confirmations: new Confirmations({ nodes: () => ['beta' as ValidatorId], network }) });
  await decide(exec(['ls']));
  connected.push('beta' as ValidatorId);
  await vi.waitFor(() => expect(network.request).toHaveBeenCalledOnce(), WAIT);
});

/** A connection on which a deciding call has been answered. It can go on sending after the node has closed its side. */
async function usedConnection(): Promise<RawClient & { readonly call: () => void }> {
  const client = new RawClient(running.port, undefined, { allowHalfOpen: true } as ConnectionOptions);
  const call = (): void => {
    const body = callOf(exec(['ls']));
    const headers = `host: node\r\ncontent-type: application/json\r\ncontent-length: ${body.length}`;
    client.write(`POST /admit/${SECRET}/decide HTTP/1.1\r\n${headers}\r\n\r\n`, body);
  };
  call();
  await vi.waitFor(() => expect(client.received).toContain('"allowed"'), WAIT);
  return Object.assign(client, { call });
}

const isDismissed = ({ received }: RawClient): boolean => /HTTP\/1.1 429 .*\r\nretry-after: 0\r\n/.test(received);

test('of the idle connections of an entry, only the one that any node has answered last stays open', async () => {
  const network = { connected: () => ['beta' as ValidatorId], request: async () => new Uint8Array() };
  const confirmations = new Confirmations({ nodes: () => ['beta' as ValidatorId], network });
  const { ledger } = await startServer({ confirmations, limits: { spareIdleMs: 500 } });
  const [spare, last] = [await usedConnection(), await usedConnection()];
  await vi.waitFor(() => expect(isDismissed(spare)).toBe(true), WAIT);
  // This call was already on its way, and a caller without the secret has no say.
  spare.call();
  await send(running.port, callOf(exec(['ls'])), { path: '/admit/wrong/decide', agent: connection() });
  await sleep(1_500);
  expect([ledger.asked.length, isDismissed(last)]).toEqual([2, false]);

  const offer = { type: 'offer', id: 'a', hash: 'other', bytes: 1, address: '127.0.0.1' } as const;
  confirmations.serve('beta' as ValidatorId, encodeMessages([offer]));
  await vi.waitFor(() => expect(isDismissed(last)).toBe(true), WAIT);
});

test('the only node of a webhook leaves all idle connections open', async () => {
  await startServer({ limits: { spareIdleMs: 500 } });
  const clients = [await usedConnection(), await usedConnection()];
  await sleep(1_500);
  expect(clients.map(isDismissed)).toEqual([false, false]);
});
