import { expect, onTestFinished, test, vi } from 'vitest';
import { ReviewThread, type ReviewThreadLimits } from '../../../../webhook/review/review-thread.ts';
import { readReview, type ReadOutcome } from '../../../../webhook/index.ts';
import { exclusionsFor } from '../../../../src/change/index.ts';
import { isChainError } from '../../../../src/errors/chain-error.ts';
import { APP_VERSION_NEWEST } from '../../../../src/ledger/app-version.ts';
import type { ClusterId } from '../../../../src/types/brand.ts';
import { bytesOf, CLUSTER_KEY, configMapUpdate, context, type Plain } from '../../change/reviews.ts';
import { makeCertificates, send, start } from '../fixture.ts';

function thread(limits: Partial<ReviewThreadLimits> = {}, key: Uint8Array | null = CLUSTER_KEY): ReviewThread {
  const made = new ReviewThread({
    cluster: 'prod-1' as ClusterId,
    exclusions: {},
    operators: () => [],
    clusterKey: () => key ?? undefined,
    appVersion: () => APP_VERSION_NEWEST,
    policies: () => [],
    now: () => Date.now(),
    limits,
  });
  onTestFinished(() => made.close());
  return made;
}

const review = (keys: number): Plain => {
  const data = (value: string): Record<string, string> =>
    Object.fromEntries(Array.from({ length: keys }, (_, i) => [`key-${i}`, value]));
  return configMapUpdate(data('before'), data('after'));
};
const bytes = (built: unknown): Uint8Array<ArrayBuffer> => new Uint8Array(bytesOf(built));
let hugeBytes: Uint8Array | undefined;
/** Takes seconds to read. A copy each time, because the thread takes the bytes away. */
const huge = (): Uint8Array<ArrayBuffer> => new Uint8Array((hugeBytes ??= bytesOf(review(150_000))));
const soon = (): number => Date.now() + 60_000;
const codeOf = (error: unknown): string => (isChainError(error) ? error.code : String(error));
const codeIn = (outcome: ReadOutcome): string => (outcome.ok ? 'OK' : codeOf(outcome.error));

test('the thread reads a review exactly as the event loop would', async () => {
  const built = review(2_000);
  const here = readReview(bytesOf(built), { exclusions: exclusionsFor({}), attest: context });
  const there = await thread().read(bytes(built), soon());
  expect(there).toEqual(here);
  expect(there.ok && there.review.change?.attestation.attributes.name).toBe('settings');
});

test('a review that is refused keeps its code and its uid; without the cluster key there is no change', async () => {
  const reader = thread({}, null);
  const broken = review(1);
  broken['request'].operation = 'PATCH';
  const refused = await reader.read(bytes(broken), soon());
  expect(refused).toMatchObject({ ok: false, uid: broken['request'].uid });
  expect(codeIn(refused)).toBe('CHANGE_REVIEW_SHAPE');
  expect(codeIn(await reader.read(bytes('{"a":1,"a":2}'), soon()))).toBe('CODEC_JSON_DUPLICATE_KEY');
  const keyless = await reader.read(bytes(review(1)), soon());
  expect(keyless.ok && keyless.review.change).toBe(undefined);
});

test('a large review that cannot be read is refused with its reason, although its bytes are in the thread', async () => {
  const certificates = await makeCertificates();
  const { port, webhook } = await start(certificates, { reader: thread() });
  onTestFinished(() => webhook.close());
  const ask = (body: string) => send(port, body, { client: certificates.apiServer });
  const large = JSON.stringify(review(3_000));
  const deep = large.replace('"before"', `${'['.repeat(300)}${']'.repeat(300)}`);
  const { response } = (await ask(deep)).json;
  expect(response).toMatchObject({ allowed: false, status: { code: 400 } });
  expect(response.status.message).toContain('CODEC_JSON_DEPTH');
  expect(await ask(large.slice(0, -1))).toMatchObject({ status: 400, json: { code: 'CODEC_JSON_SYNTAX' } });
});

test('the event loop continues while the thread reads something that would block it for seconds', async () => {
  const large = bytes(review(60_000));
  // The usual limit is wall time, which a busy machine can exceed. The next test is about that limit.
  const reader = thread({ jobTimeoutMs: 60_000 });
  await reader.read(bytes(review(1)), soon());
  const copy = new Uint8Array(large);
  // Processor time of this thread, which other processes do not change.
  const usedUs = (): number => process.threadCpuUsage().user + process.threadCpuUsage().system;
  const before = usedUs();
  readReview(copy, { exclusions: exclusionsFor({}), attest: context });
  const between = usedUs();
  expect((await reader.read(large, soon())).ok).toBe(true);
  expect(usedUs() - between).toBeLessThan((between - before) / 3);
});

test('each review has its outcome in time: one that takes too long, those behind it, and the next one', async () => {
  const reader = thread({ jobTimeoutMs: 300 });
  // The limit applies to the small reviews too, so time only passes where the test says so.
  vi.useFakeTimers({ toFake: ['setTimeout', 'clearTimeout'] });
  onTestFinished(() => void vi.useRealTimers());
  // With a thread that is ready, the time of the next review starts at once.
  expect((await reader.read(bytes(review(1)), soon())).ok).toBe(true);
  const endless = reader.read(huge(), soon());
  const waiting = reader.read(bytes(review(1)), soon());
  const late = reader.read(bytes(review(2)), Date.now());
  vi.advanceTimersByTime(299);
  expect(reader.load).toBe(2);
  vi.advanceTimersByTime(1);
  expect(reader.load).toBe(1);
  expect(codeIn(await late)).toBe('WEBHOOK_REVIEW_COSTLY');
  expect(await endless).toMatchObject({ ok: false, uid: review(1)['request'].uid });
  expect(codeIn(await endless)).toBe('WEBHOOK_REVIEW_COSTLY');
  expect((await waiting).ok).toBe(true);
  expect(reader.load).toBe(0);
});

test('a review that nobody waits for is dropped, and not read to its end', async () => {
  const reader = thread();
  const large = huge();
  const first = reader.read(new Uint8Array(large), Date.now() + 1_500);
  const behind = reader.read(large, Date.now());
  expect(codeIn(await behind)).toBe('WEBHOOK_REVIEW_COSTLY');
  expect(reader.load).toBeLessThanOrEqual(1);
  await first;
  expect(reader.load).toBe(0);
  expect((await reader.read(bytes(review(1)), soon())).ok).toBe(true);
});

test('a thread without memory affects nothing else', async () => {
  const reader = thread({ heapMegabytesMax: 24 });
  expect(codeIn(await reader.read(huge(), soon()))).toBe('WEBHOOK_REVIEW_COSTLY');
  expect((await reader.read(bytes(review(1)), soon())).ok).toBe(true);
});

test('more waiting reviews than allowed are refused, and the thread ends when it has nothing to do', async () => {
  const reader = thread({ waitingMax: 2, idleMs: 1 });
  const read = Array.from({ length: 5 }, (_, i) => reader.read(bytes(review(i + 1)), soon()));
  const codes = await Promise.allSettled(read);
  expect(codes.filter(({ status }) => status === 'fulfilled')).toHaveLength(2);
  expect(codes.flatMap((result) => (result.status === 'rejected' ? [codeOf(result.reason)] : []))).toEqual([
    'WEBHOOK_BUSY',
    'WEBHOOK_BUSY',
    'WEBHOOK_BUSY',
  ]);
  await new Promise((resolve) => setTimeout(resolve, 50));
  expect((await reader.read(bytes(review(1)), soon())).ok).toBe(true);
});

test('P6: a user who sends many large reviews waits behind one who sends a single one, and does not use the last slot', async () => {
  const reader = thread({ waitingMax: 8 });
  const done: string[] = [];
  const read = (user: string): Promise<string> => {
    const built = review(1);
    built['request'].userInfo = { ...built['request'].userInfo, username: user };
    const outcome = reader.read(bytes(built), soon()).then(codeIn, codeOf);
    return outcome.then((code) => (code === 'OK' ? done.push(user) : undefined, code));
  };
  // No review is read before the thread has started.
  const greedy = Array.from({ length: 10 }, () => read('greedy'));
  const modest = [read('alice'), read('bob')];
  expect(await Promise.all(modest)).toEqual(['OK', 'OK']);
  const codes = await Promise.all(greedy);
  expect(codes.filter((code) => code === 'OK')).toHaveLength(5);
  expect(codes.filter((code) => code === 'WEBHOOK_USER_BUSY')).toHaveLength(5);
  expect(done.slice(0, 3)).toEqual(['greedy', 'alice', 'bob']);
  expect(reader.load).toBe(0);
});
