/**
 * P8: minutes with more work than the nodes can do: an organisation that floods the others with correctly signed transactions, and hundreds of
 * clients at their hooks. Memory does not grow, every refusal has a clear code, the changes of the other organisations continue, and no allowed
 * change is lost.
 */
import { setTimeout as sleep } from 'node:timers/promises';
import { quantile } from '../bench/figure.ts';
import { Committee, type Change, type FaultNode } from '../fault/harness/committee.ts';
import type { HookAnswer } from '../../tools/playground/hook-client.ts';
import { FloodingPeer } from '../fault/harness/flooding-peer.ts';
import type { LogRecord } from '../fault/harness/node-reader.ts';
import { MemoryWatch } from './measure/memory-watch.ts';
import { tally } from './measure/tally.ts';

const MINUTES = Number(process.env['SOAK_OVERLOAD_MINUTES'] ?? 10);
const RECEIPTS = process.env['SOAK_OVERLOAD_RECEIPTS'] !== 'false';
/**
 * Much more than possible, relative to the speed of four writers of one user alone: the number of clients in each group, and of transactions that an
 * organisation sends each second, up to these limits. One user may have at most 256 changes in progress.
 */
const OVERLOAD = {
  greedy: { perRate: 9, most: 270 },
  busy: { perRate: 3, most: 100 },
  pushes: { perRate: 50, most: 2_000 },
} as const;
const NODE_MEGABYTES_MAX = 600;
/** In a shorter run the buffers are still filling. */
const FLAT_FROM_MINUTES = 3;
/** Among this many blocks there must be a change of a modest user, however long the machine takes for them. */
const STRETCH_BLOCKS = 20;
const MODEST_CLIENTS = 4;
const ALONE_MS = 15_000;
/** Possible answers for a change that is not allowed: all mean "later" or "unknown", none "recorded". */
const REFUSALS = [
  'WEBHOOK_USER_BUSY',
  'WEBHOOK_BUSY',
  'WEBHOOK_HTTP',
  'MEMPOOL_FULL',
  'ADMISSION_QUEUE_LONG',
  'OUTCOME_UNKNOWN',
  'OUTCOME_TOO_LATE',
  'WEBHOOK_DEADLINE',
];

export async function soak(): Promise<Readonly<Record<string, number | string>>> {
  const committee = await Committee.found(4, { plan: { receipts: RECEIPTS } });
  try {
    await committee.start();
    await committee.mustChange('first');
    const alpha = committee.node('alpha');
    const like = await alpha.reader.newestAttestation();
    await alpha.stop();
    const others = committee.nodes.filter((node) => node !== alpha);
    const via = ['beta', 'gamma'];

    const alone = await modest(committee, via, AbortSignal.timeout(ALONE_MS));
    const rate = alone.filter(({ change }) => change.isAllowed).length / (ALONE_MS / 1_000);
    const scaled = ({ perRate, most }: { readonly perRate: number; readonly most: number }): number =>
      Math.min(most, Math.max(8, Math.round(perRate * rate)));
    const crowds = (['greedy', 'busy'] as const).map((user) => [user, scaled(OVERLOAD[user])] as const);
    const flood = await FloodingPeer.start(committee, alpha, like);
    const memory = new MemoryWatch(others.map(({ run }) => run.pid));
    flood.begin(scaled(OVERLOAD.pushes));
    const ended = AbortSignal.timeout(MINUTES * 60_000);
    const asking = crowds.flatMap(([user, clients]) =>
      Array.from({ length: clients }, (_, i) => client(committee, `${user}-${i}`, user, via, ended)),
    );
    const beside = await modest(committee, via, ended);
    const crowd = (await Promise.all(asking)).flat();
    await flood.stop();
    const highest = memory.stop();
    const changes = [...alone, ...beside, ...crowd];
    const allowed = changes.filter(({ change }) => change.isAllowed);

    const refusals = changes.flatMap(({ change }) => change.answers.filter(({ isAllowed }) => !isAllowed));
    // If this process itself is too busy to receive an answer in time, it gives up like an API server, and does not know the result.
    const isClear = ({ code, message }: HookAnswer): boolean =>
      REFUSALS.includes(code) || (code === 'NO_ANSWER' && message.startsWith('no answer within'));
    const strange = tally(
      refusals.filter((answer) => !isClear(answer)).map(({ code, message }) => `${code} ${message.slice(0, 60)}`),
    );
    const longest = longestGapMs(beside);
    const ms = (seen: readonly Seen[]): number[] =>
      seen.filter(({ change }) => change.isAllowed).map((each) => each.ms);
    const timesOf = (seen: readonly Seen[]): string => {
      const times = ms(seen);
      const at = (share: number): number => Math.round(times.length === 0 ? 0 : quantile(times, share));
      return `${times.length} of ${seen.length} allowed, p50 ${at(0.5)} ms, p99 ${at(0.99)} ms`;
    };
    const ofUser = (user: string): readonly Seen[] => crowd.filter(({ change }) => change.name.startsWith(user));
    await committee.agreed(600_000);
    const delta = committee.node('delta');
    const admitted = await admittedOf(delta);
    const ofModest = new Set(beside.flatMap(({ change }) => (change.isAllowed ? [change.name] : [])));
    const mostBlocks = mostBlocksBetween(admitted.filter(({ name }) => ofModest.has(name)));
    const figures = {
      minutes: MINUTES,
      receipts: String(RECEIPTS),
      pushed: flood.pushed,
      nodeMegabytes: highest.join(' '),
      nodeMegabytesSecondAndLastQuarter: memory.quarters.map((each) => each.join('-')).join(' '),
      nodeMegabytesAMinute: memory.slopes.join(' '),
      modestAlone: timesOf(alone),
      modestBeside: timesOf(beside),
      longestWithoutModestMs: longest,
      mostBlocksWithoutModest: mostBlocks,
      ...Object.fromEntries(
        crowds.map(([user, clients]) => [user, `${clients} clients, ${timesOf(ofUser(user))}`] as const),
      ),
      refusals: tally(refusals.map(({ code }) => code)),
      refusalsOfModest: tally(
        beside.flatMap(({ change }) => change.answers.filter(({ isAllowed }) => !isAllowed).map(({ code }) => code)),
      ),
    };
    const isHeld = (holds: boolean, otherwise: string): void => {
      if (!holds) throw new Error(`${otherwise}; ${JSON.stringify(figures)}`);
    };
    isHeld(strange === '', `refusals without a clear code: ${strange}`);
    isHeld(
      highest.every((megabytes) => megabytes <= NODE_MEGABYTES_MAX),
      'memory',
    );
    if (MINUTES >= FLAT_FROM_MINUTES) memory.expectFlat();
    isHeld(mostBlocks <= STRETCH_BLOCKS, `no change of a modest user in ${mostBlocks} blocks`);
    const share = ms(beside).length / MODEST_CLIENTS;
    for (const [user, clients] of crowds)
      isHeld(ms(ofUser(user)).length / clients <= share, `a client of ${user} got more than one of a modest user`);
    isHeld(ms(beside).length > 0, 'no change of a modest user was allowed');
    for (const node of others)
      expectInLog(
        node === delta ? admitted : await admittedOf(node),
        allowed.map(({ change }) => change),
      );
    await alpha.start();
    await alpha.ready(600_000);
    const { height } = await committee.agreed(600_000);
    // The rest of the flood in the pools may make one more block while they stop.
    await Promise.all(committee.nodes.map((node) => node.stop()));
    const found = (await Promise.all(committee.nodes.map((node) => node.fsck()))).flatMap(({ problems }) => problems);
    if (found.length > 0) throw new Error(`fsck: ${JSON.stringify(found)}`);
    return { ...figures, height };
  } finally {
    await committee.close();
  }
}

interface Seen {
  readonly change: Change;
  readonly ms: number;
  /** In the time of `performance`. */
  readonly endMs: number;
}

let modestRuns = 0;

/** Some writers of one user, to whom the others must be fair. */
async function modest(committee: Committee, via: readonly string[], ended: AbortSignal): Promise<readonly Seen[]> {
  const id = (modestRuns += 1);
  const seen = await Promise.all(
    Array.from({ length: MODEST_CLIENTS }, (_, i) => client(committee, `modest-${id}-${i}`, 'alice', via, ended)),
  );
  return seen.flat();
}

/** One change after the other. After a refusal it waits for a second, like normal clients. */
async function client(
  committee: Committee,
  name: string,
  user: string,
  via: readonly string[],
  ended: AbortSignal,
): Promise<readonly Seen[]> {
  const seen: Seen[] = [];
  for (let i = 0; !ended.aborted; i += 1) {
    const startedMs = performance.now();
    const change = await committee.change(`${name}-${i}`, via, undefined, user);
    const endMs = performance.now();
    seen.push({ change, ms: endMs - startedMs, endMs });
    if (!change.isAllowed) await sleep(1_000);
  }
  return seen;
}

function longestGapMs(seen: readonly Seen[]): number {
  const ends = seen.map(({ endMs }) => endMs).sort((a, b) => a - b);
  const allowed = seen
    .filter(({ change }) => change.isAllowed)
    .map(({ endMs }) => endMs)
    .sort((a, b) => a - b);
  const marks = [ends[0] ?? 0, ...allowed, ends.at(-1) ?? 0];
  return Math.round(Math.max(...marks.map((mark, i) => mark - (marks[i - 1] ?? mark))));
}

/** The most blocks between two of these records, oldest first. This shows whose turn it was, however slow the machine is. */
function mostBlocksBetween(records: readonly LogRecord[]): number {
  return records.reduce((most, { height }, i) => Math.max(most, height - (records[i - 1]?.height ?? height)), 0);
}

/** The admitted changes, with proof. An answer by receipts names no place in the log. */
async function admittedOf({ reader }: FaultNode): Promise<readonly LogRecord[]> {
  return (await reader.records({ decision: 'ADMITTED' })).filter(({ decision }) => decision === 'ADMITTED');
}

/** Every allowed change is admitted, and at the index that an answer has named. */
function expectInLog(admitted: readonly LogRecord[], changes: readonly Change[]): void {
  const indexes = new Map(admitted.map(({ name, index }) => [name, index]));
  for (const { name, answers } of changes) {
    const index = indexes.get(name);
    if (index === undefined || answers.some(({ leaf }) => leaf !== null && leaf !== index))
      throw new Error(`${name} was allowed with ${JSON.stringify(answers)}, and is admitted at ${index}`);
  }
}
