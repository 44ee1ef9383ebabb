import { setTimeout as sleep } from 'node:timers/promises';
import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import { exclusionsFor } from '../../src/change/index.ts';
import type { Hash } from '../../src/types/brand.ts';
import { nodeAgents } from '../../tools/playground/full-control-plane.ts';
import { auditedWrites, isNamedByExclusions, type AuditedWrite } from './mutations/audited.ts';
import { allFindings } from './harness/findings.ts';
import { attestContext, digestsOfStored, textOf } from './mutations/digest.ts';
import { expectAdmitted, expectRefused } from './mutations/expected.ts';
import { followedLines, foundLines, unrecorded, type FollowedWorld } from './mutations/followed.ts';
import { History, WATCHED } from './mutations/history.ts';
import { MutationLog, type MutationLeaf } from './mutations/mutation-log.ts';
import {
  belongsTo,
  decisionsOf,
  namespaceOf,
  play,
  PREPARER,
  voteAndRepeat,
  type Played,
  type Voted,
} from './mutations/play.ts';
import { recordedWrites, type RecordedWrite } from './mutations/recorded-log.ts';
import type { Row } from './mutations/row.ts';
import { CONCURRENCY } from './mutations/rows/concurrency.ts';
import { SUITE_POLICY } from './mutations/suite-policy.ts';
import { CHAPTERS, ROWS } from './mutations/table.ts';
import { createNamespace } from './harness/objects.ts';
import { withPlayground } from './harness/with-playground.ts';

/** Requests that come together share a block. */
const NAMESPACES_AT_ONCE = 16;
/** Rows that run at the same time: most of them wait for controllers and need little processor time. */
const PLAYED_AT_ONCE = 4;
/** Only for a play that hangs: on two slow processors, it takes ten minutes. */
const PLAY_TIMEOUT_MS = 1_800_000;
/** Writes of the control plane reach the log a moment later, and the effects of a row may continue for a while. */
const RECORDED_TIMEOUT_MS = 120_000;
const POLL_INTERVAL_MS = 1_000;
/** Minimum number of stored versions without a decision. */
const FOLLOWED_MIN = 150;
/** Minimum number of records whose object nobody else changed. */
const COMPARED_MIN = 35;

type Outcome = Played | Error;
interface Both {
  readonly free: Outcome;
  readonly governed: Outcome;
}

const outcomes = new Map<string, Both>();
const votedFor = new Map<string, Voted | Error>();
/** Records of the governed halves, before anything was voted for. */
const refusals = new Map<string, readonly MutationLeaf[]>();
let leaves: readonly MutationLeaf[] = [];
let writes: readonly AuditedWrite[] = [];
let log: MutationLog;
let history: History | undefined;
let followed: FollowedWorld;

const world = withPlayground({ controlPlane: 'full', steady: true }, async ({ committee }) => {
  await committee.enforce('rows', SUITE_POLICY);
});

beforeAll(async () => {
  const { playground, committee } = world;
  log = new MutationLog(committee);
  await log.catchUp();
  history = await History.start(playground);
  const namespaces = ROWS.flatMap((row) => [namespaceOf(row, false), namespaceOf(row, true)]);
  await eachAtOnce(NAMESPACES_AT_ONCE, namespaces, (name) => createNamespace(playground, name, PREPARER));
  const halves = ROWS.flatMap((row) => [
    { row, isGoverned: false },
    { row, isGoverned: true },
  ]);
  const played = new Map<string, Outcome>();
  await eachAtOnce(PLAYED_AT_ONCE, halves, async ({ row, isGoverned }) => {
    const outcome = await play({ playground, committee, log }, row, isGoverned).catch(
      (error: unknown) => error as Error,
    );
    played.set(namespaceOf(row, isGoverned), outcome);
    if (!isGoverned || outcome instanceof Error) return;
    refusals.set(row.id, decisionsOf(log, outcome.ns));
    if (row.voted !== true) return;
    const again = voteAndRepeat({ playground, committee, log }, row, outcome);
    votedFor.set(row.id, await again.catch((error: unknown) => error as Error));
  });
  for (const row of ROWS) {
    const half = (isGoverned: boolean) => played.get(namespaceOf(row, isGoverned)) ?? new Error('not played');
    outcomes.set(row.id, { free: half(false), governed: half(true) });
  }
  followed = await everythingRecorded(history);
  leaves = log.leaves;
  writes = auditedWrites(playground.cluster.auditLog);
}, PLAY_TIMEOUT_MS);

afterAll(() => history?.stop());

/** Returns when all expected records exist, or after a timeout: then the tests report what is missing. */
async function everythingRecorded(seen: History): Promise<FollowedWorld> {
  const context = attestContext(world.playground);
  const deadline = performance.now() + RECORDED_TIMEOUT_MS;
  let recorded: readonly RecordedWrite[] = [];
  for (;;) {
    await seen.catchUp();
    const versions = ofRows(seen);
    await log.catchUp();
    recorded = await recordedWrites(world.committee, recorded);
    const now = { versions, decisions: log.leaves, writes: recorded };
    const isThere = FOLLOWING.every(({ row, follows }) => {
      const ns = namespaceOf(row, false);
      return foundLines(follows, ns, now).join('\n') === followedLines(follows, ns).join('\n');
    });
    if ((isThere && unrecorded(now, context).length === 0) || performance.now() > deadline) return now;
    await sleep(POLL_INTERVAL_MS);
  }
}

/** Some namespaces have the name of a row's namespace with a suffix. */
function ofRows({ versions }: History): FollowedWorld['versions'] {
  const scopes = ROWS.flatMap((row) => [namespaceOf(row, false), namespaceOf(row, true)]);
  return versions.filter(({ namespace }) => scopes.some((ns) => namespace === ns || namespace.startsWith(`${ns}-`)));
}

async function eachAtOnce<T>(atOnce: number, items: readonly T[], act: (item: T) => Promise<void>): Promise<void> {
  const queue = [...items];
  const worker = async () => {
    for (let item = queue.shift(); item !== undefined; item = queue.shift()) await act(item);
  };
  await Promise.all(Array.from({ length: atOnce }, worker));
}

const FOLLOWING = ROWS.flatMap((row) => (row.follows === undefined ? [] : [{ row, follows: row.follows }]));

function playedOf(row: Row, half: keyof Both): Played {
  const outcome = outcomes.get(row.id)?.[half];
  if (outcome === undefined || outcome instanceof Error) throw outcome ?? new Error(`${row.id} was not played`);
  return outcome;
}

describe.each(CHAPTERS)('P2 every mutation is on the log: $title', ({ rows }) => {
  test.each(rows)('$id: $what', (row) => {
    const played = playedOf(row, 'free');
    expectAdmitted(row, played, decisionsOf(log, played.ns));
  });
});

describe.each(CHAPTERS)('P1 no governed change is admitted before the votes: $title', ({ rows }) => {
  test.each(rows)('$id: $what', (row) => {
    expectRefused(row, playedOf(row, 'governed'), refusals.get(row.id) ?? []);
  });
});

describe('P1 exactly the approved change is stored', () => {
  test.each(ROWS.filter(({ voted }) => voted))('$id: $what', ({ id }) => {
    const outcome = votedFor.get(id);
    if (outcome === undefined || outcome instanceof Error) throw outcome ?? new Error(`${id} was not voted for`);
    const { attempts, proposals, decisions } = outcome;
    for (const { ok, said } of attempts) expect(ok, said).toBe(true);
    expect(proposals).toHaveLength(1);
    const [proposal] = proposals;
    // The digest of the stored object is the one that was voted for: observers of f + 1 organisations compared them.
    expect(proposal?.changes.map(({ state }) => state)).toEqual(['EXECUTED']);
    expect(proposal?.changes[0]?.persistedBy?.length).toBeGreaterThanOrEqual(2);
    expect(decisions.length).toBeGreaterThan(0);
    for (const { result } of decisions) expect(result).toMatchObject({ decision: 'ADMITTED', proposal: proposal?.id });
  });
});

test('the recorded digest is that of the stored object', () => {
  const context = attestContext(world.playground);
  const recorded: string[] = [];
  const stored: string[] = [];
  for (const row of ROWS) {
    const played = playedOf(row, 'free');
    const decisions = decisionsOf(log, played.ns);
    for (const leaf of decisions) {
      const { uid } = leaf.attributes;
      // After several changes of one object, only the result of the last one can be read.
      if (decisions.filter(({ attributes }) => attributes.uid === uid).length > 1) continue;
      const digests = digestsOfStored(leaf, played, context);
      if (digests === undefined) continue;
      const { operation, resource, name } = leaf.attributes;
      recorded.push(`${row.id} ${operation} ${resource} ${name}: ${textOf(leaf.digest)}`);
      stored.push(`${row.id} ${operation} ${resource} ${name}: ${digests}`);
    }
  }
  expect(recorded).toEqual(stored);
  expect(stored.length).toBeGreaterThan(COMPARED_MIN);
});

describe('P2 writes of the control plane that follow from a change are in the log, with the owners that lead back to it', () => {
  test.each(FOLLOWING)('$row.id: $row.what', ({ row, follows }) => {
    const ns = namespaceOf(row, false);
    expect(foundLines(follows, ns, followed)).toEqual(followedLines(follows, ns));
  });

  test('each stored version has a decision or a record, with the digest of exactly that version', () => {
    expect(unrecorded(followed, attestContext(world.playground))).toEqual([]);
    const decided = new Set(followed.decisions.map(({ attributes }) => attributes.uid));
    const left = followed.versions.filter(({ uid }) => !decided.has(uid));
    expect(left.length).toBeGreaterThan(FOLLOWED_MIN);
    expect(new Set(left.map(({ resource }) => resource))).toEqual(new Set(WATCHED));
  });

  test.each(WATCHED)('for %s, a missing or wrong record would have been noticed', (resource) => {
    const context = attestContext(world.playground);
    const isRecorded = (uid: string): boolean =>
      followed.writes.some(({ attributes: a }) => a.uid === uid && a.operation === 'CREATE');
    const made = followed.versions.find(
      (version) => version.resource === resource && version.how === 'ADDED' && isRecorded(version.uid),
    );
    const isOf = ({ attributes }: FollowedWorld['writes'][number]): boolean =>
      attributes.uid === made?.uid && attributes.operation === 'CREATE';
    const missing = [`ADDED ${resource} ${made?.namespace}/${made?.name} at ${made?.resourceVersion}`];
    const versions = followed.versions.filter(({ uid }) => uid === made?.uid);
    const writes = followed.writes.filter((write) => !isOf(write));
    expect(unrecorded({ ...followed, versions, writes }, context)).toEqual(missing);
    const digest = { diff: '0'.repeat(64) as Hash, strict: '0'.repeat(64) as Hash };
    const altered = followed.writes.map((write) => (isOf(write) ? { ...write, digest } : write));
    expect(unrecorded({ ...followed, versions, writes: altered }, context)).toEqual(missing);
  });
});

describe('the log is complete and correct', () => {
  test('every decision belongs to a row, or to its preparation; none belongs to a controller', () => {
    const scopes = ROWS.flatMap((row) => [namespaceOf(row, false), namespaceOf(row, true)]);
    const others = leaves.filter(
      ({ attributes }) => attributes.user !== PREPARER && !scopes.some((ns) => belongsTo(attributes, ns)),
    );
    expect(others.map(({ attributes }) => attributes)).toEqual([]);
    expect(leaves.length).toBeGreaterThan(2 * ROWS.length);
  });

  test('each decision has a witness of every hook, and no witness is left without a partner', () => {
    const decided = leaves.filter(({ result }) => result.decision !== 'WAITING');
    const waiting = leaves.filter(({ result }) => result.decision === 'WAITING');
    expect(decided.map(({ result }) => result.witnesses.length)).toEqual(decided.map(() => 1));
    const paired = new Set<number>(decided.flatMap(({ result }) => result.witnesses));
    // For identical simultaneous requests, one node may answer from the open proposal, while another still submits.
    const refused = new Set(
      decided.flatMap(({ result, digest }) => (result.decision === 'REFUSED' ? [digest.diff] : [])),
    );
    const raced = CONCURRENCY.map((row) => namespaceOf(row, true));
    const isRaced = ({ attributes, digest }: MutationLeaf): boolean =>
      refused.has(digest.diff) && raced.some((ns) => belongsTo(attributes, ns));
    expect(waiting.filter((leaf) => !paired.has(leaf.index) && !isRaced(leaf))).toEqual([]);
  });

  test('every write that the API server executed is in the log, or matches an (actor, operation, resource) of the exclusions', () => {
    const exclusions = exclusionsFor({ nodeAgents: nodeAgents('full') });
    // Rows without a record have their own checks: an empty difference, a dry run inside the object.
    const judged = ROWS.filter(({ records }) => records.length === 0).flatMap((row) => [
      namespaceOf(row, false),
      namespaceOf(row, true),
    ]);
    const unknown = writes.filter(
      (write) =>
        write.leaf === undefined && !judged.includes(write.namespace) && !isNamedByExclusions(write, exclusions),
    );
    expect(unknown).toEqual([]);
    // Controllers really worked: most kinds of their writes occurred.
    const left = writes.filter(({ leaf }) => leaf === undefined);
    expect(new Set(left.map(({ user, resource }) => `${user} ${resource}`)).size).toBeGreaterThan(25);
  });

  test('no write with an answer of a hook counts as one that went around the hooks', async () => {
    const unasked = (await allFindings(world.committee.reader)).filter(({ kind }) => kind === 'unasked');
    expect(unasked.flatMap(({ objects }) => objects)).toEqual([]);
  });

  test("the record that the API server's audit log names is the one of that change", () => {
    const decisions = new Map(leaves.map((leaf) => [leaf.index, leaf]));
    const joined = writes.filter(({ leaf }) => leaf !== undefined && decisions.has(leaf));
    expect(joined.length).toBeGreaterThan(ROWS.length);
    for (const { leaf = -1, user, resource, namespace } of joined) {
      const attributes = decisions.get(leaf)?.attributes;
      const { group = '', resource: name = '', subresource = '' } = attributes ?? {};
      expect(`${attributes?.user} ${[group, name, subresource].join('/')}`).toBe(`${user} ${resource}`);
      // Only the review of a Namespace has a namespace.
      if (name !== 'namespaces') expect(attributes?.namespace).toBe(namespace);
    }
  });
});
