import { afterEach, beforeEach, expect, test, vi } from 'vitest';
import { utf8Encode } from '../../../src/codec/index.ts';
import type { Condition } from '../../../src/notify/conditions.ts';
import { Notifier } from '../../../src/notify/notifier.ts';
import { conditionsOfReplica, LostReplicas, mergedConditions } from '../../../src/notify/replica-conditions.ts';
import { SharedProgress } from '../../../src/notify/shared-progress.ts';
import type { ValidatorId } from '../../../src/types/brand.ts';
import { alone, changeOf, type TestChain } from '../state-machine/test-chain.ts';
import { ReceiverServer } from './receiver.ts';
import { ORG, pass, ReplicaSet, useFakeTime } from './replica-set.ts';

const MINUTE_MS = 60_000;
const ALL = [0, 1, 2, 3];

interface Replica {
  stored: Map<string, string>;
  conditions: readonly Condition[];
  halted: string | null;
  /** Blocks that it lacks. */
  lag: number;
  progress?: SharedProgress;
  stop?: () => void;
}

let chain: TestChain;
let server: ReceiverServer;
let set: ReplicaSet;
let replicas: readonly Replica[];
let postsInProgress: number;
let startedMs: number;

beforeEach(async () => {
  useFakeTime();
  chain = alone().ready();
  server = await new ReceiverServer().start();
  set = new ReplicaSet();
  postsInProgress = 0;
  startedMs = Date.now();
  replicas = ALL.map(() => ({ stored: new Map(), conditions: [], halted: null, lag: 0 }));
  // The last to start is the first to see a quorum, and so gets the duty.
  for (const number of ALL.toReversed()) start(number);
  await wait(15_000);
  if (set.where('isMine')[0] !== 0) throw new Error('the tests expect that replica 0 begins with the duty');
});

afterEach(async () => {
  for (const number of ALL) kill(number);
  vi.useRealTimers();
  await server.close();
});

function start(number: number): void {
  const replica = replicas[number]!;
  const { self, duty, network, methods } = set.start(number);
  const nowMs = (): number => Date.now();
  const own = (): readonly Condition[] => conditionsOfReplica(self, replica.conditions, replica.halted);
  const holdFor = duty.holdFor.bind(duty);
  duty.holdFor = (work) => {
    postsInProgress += 1;
    return holdFor(work).finally(() => (postsInProgress -= 1));
  };
  const progress = new SharedProgress({
    self,
    local: {
      text: (name) => replica.stored.get(name),
      json: (name) => (replica.stored.has(name) ? JSON.parse(replica.stored.get(name)!) : undefined),
      save: (name, value) => void replica.stored.set(name, String(value)),
    },
    network,
    duty,
    chain: () => ({ height: chain.app.info().height - replica.lag, validators: set.validators }),
    conditions: own,
    nowMs,
  });
  methods.set('notified', (from, request) => progress.serve(from, request));
  const lost = new LostReplicas({ self, validators: () => set.validators, connected: network.connected, nowMs });
  const url = server.url();
  const notifier = new Notifier({
    receiver: () => ({ url, format: 'json' }),
    chain: chain.app.genesisHash,
    org: ORG,
    reader: chain.app,
    detailsOf: () => undefined,
    local: progress,
    turn: () => progress.turn(),
    isCurrent: () => true,
    quorum: () => ({ needed: 3, connected: network.connected().length + 1, replica: number }),
    conditions: ({ ofPeers }) => mergedConditions([own(), ...ofPeers], lost.conditions(), ALL.length),
    nowMs: () => chain.nowMs + Date.now() - startedMs,
    posted: () => undefined,
    heldForMs: () => 0,
    info: () => undefined,
    warn: () => undefined,
  });
  for (const task of [lost, notifier]) task.start();
  Object.assign(replica, { progress, stop: () => [lost, notifier].map((task) => task.stop()) });
}

function kill(number: number): void {
  replicas[number]?.stop?.();
  set.kill(number);
}

/** The clock stands still during a post, so that a slow machine changes nothing. */
async function wait(ms: number): Promise<void> {
  const isPosting = (): boolean => postsInProgress > 0;
  for (let passedMs = 0; passedMs < ms; passedMs += 250) {
    await pass(250);
    while (isPosting()) await new Promise((resolve) => setImmediate(resolve));
  }
}

function propose(): string {
  // Each is about an object of its own, so that none replaces an earlier one.
  const name = `v${chain.app.info().height}`;
  const id = chain.review(changeOf(name, { name, user: 'ann@beta' })).result.proposal ?? 0;
  chain.held(id);
  // The message waits for further refusals.
  chain.advance(10_000);
  return `proposal/${id} waiting`;
}

const heard = (): readonly string[] =>
  server.received.map(({ body }) => `${body.subject.replace(/^quorum.*/, 'quorum')} ${body.type.split('.').at(-1)}`);
const texts = (): readonly string[] => server.received.map(({ body }) => body.data.text);
const condition = (subject: string): Condition => ({ subject, state: 'bad', text: 'it is bad', remedy: 'Mend it' });

test('each event comes once while the replicas die in turn, and come back from old copies', async () => {
  const oldCopy = new Map(replicas[0]!.stored);
  const expected: string[] = [];
  for (const number of [...ALL, ...ALL]) {
    kill(number);
    expected.push(propose());
    await wait(8_000);
    expect(heard()).toEqual(expected);
    replicas[number]!.stored = new Map(oldCopy);
    start(number);
    await wait(8_000);
  }
  await wait(MINUTE_MS);
  expect(heard()).toEqual(expected);
});

test('a replica that dies right after a message has already told the others', async () => {
  const expected = [propose()];
  while (heard().length === 0) await wait(250);
  kill(0);
  await wait(20_000);
  expect(heard()).toEqual(expected);
});

test('a replica that gets the duty back without a restart repeats nothing', async () => {
  const expected: string[] = [];
  for (const onDuty of [1, 0]) {
    for (const [number, process] of set.running) process.isReady = number === onDuty;
    await wait(8_000);
    expected.push(propose());
    await wait(8_000);
    expect(set.where('isMine')).toEqual([onDuty]);
  }
  expect(heard()).toEqual(expected);
});

test('a replica that takes over asks for what was posted while it was away', async () => {
  kill(1);
  const expected = [propose()];
  await wait(8_000);
  for (const other of [2, 3]) set.running.get(other)!.isReady = false;
  kill(0);
  start(1);
  await wait(20_000);
  expect(set.where('isMine')).toEqual([1]);
  expect(heard()).toEqual(expected);
});

test('a replica that takes over posts nothing from a state that is older than the last message', async () => {
  const first = propose();
  await wait(8_000);
  kill(0);
  for (const replica of replicas) replica.lag = 100;
  const second = propose();
  await wait(20_000);
  expect(heard()).toEqual([first]);
  for (const replica of replicas) replica.lag = 0;
  await wait(8_000);
  expect(heard()).toEqual([first, second]);
});

test("a replica's own condition names it, a common one comes once, and one recent backup is enough", async () => {
  for (const replica of replicas) replica.conditions = [condition('certificate/api'), condition('backup/alpha')];
  replicas[2]!.conditions = [condition('certificate/api'), condition('volume/alpha')];
  replicas[3]!.halted = 'its state differs';
  await wait(8_000);
  kill(0);
  await wait(20_000);
  expect(heard().toSorted()).toEqual(['certificate/api bad', 'replica/3 halted', 'volume/alpha/2 bad']);
  expect(texts().slice(1).toSorted()).toEqual([
    'replica 2: it is bad. Mend it',
    'replica 3 of alpha has halted, and no longer signs: its state differs. To see what to do, run: kubectl chain status',
  ]);
});

test('a backup is not overdue while the only replica that knows of one restarts, but when it is lost', async () => {
  for (const replica of replicas.slice(1)) replica.conditions = [condition('backup/alpha')];
  kill(0);
  await wait(MINUTE_MS);
  expect(heard()).toEqual([]);
  await wait(5 * MINUTE_MS);
  expect(heard()).toEqual(['backup/alpha bad', 'replica/0 lost']);
});

test('a lost replica is told once after five minutes, and so is its return', async () => {
  kill(0);
  await wait(4 * MINUTE_MS);
  expect(heard()).toEqual([]);
  await wait(2 * MINUTE_MS);
  expect(heard()).toEqual(['replica/0 lost']);
  start(0);
  await wait(16 * MINUTE_MS);
  expect(heard()).toEqual(['replica/0 lost', 'replica/0 resolved']);
});

test('a lost quorum is told once, also if the survivor that told it dies, and no replica is reported as lost', async () => {
  kill(0);
  kill(1);
  await wait(20_000);
  expect(texts()).toEqual([
    expect.stringMatching(/^the replicas of alpha have lost their quorum, or replica 2 is cut off/),
  ]);
  kill(2);
  await wait(6 * MINUTE_MS);
  for (const number of [0, 1, 2]) start(number);
  await wait(MINUTE_MS);
  expect(heard()).toEqual(['quorum lost', 'quorum restored']);
});

test('a replica that starts from an old copy, and reaches nobody for a while, tells nothing', async () => {
  const oldCopy = new Map(replicas[3]!.stored);
  for (const replica of replicas) replica.conditions = [condition('certificate/api')];
  const expected = ['certificate/api bad', propose()];
  await wait(8_000);
  kill(3);
  replicas[3]!.stored = oldCopy;
  set.isCut = (one) => one === 3;
  start(3);
  await wait(40_000);
  set.isCut = () => false;
  await wait(MINUTE_MS);
  expect(heard()).toEqual(expected);
});

test('the node of another organisation can neither read nor set the progress', () => {
  const request = utf8Encode('{"versions":{},"values":{}}');
  expect(() => replicas[0]!.progress!.serve('beta' as ValidatorId, request)).toThrow('method notified');
});
