/** A company with replicas, and a client that writes while they come and go. */
import { setTimeout as sleep } from 'node:timers/promises';
import { expect, onTestFinished } from 'vitest';
import type { GapJson } from '../../../cmd/kubectl-chain/installation/status/gaps.ts';
import { nativeBackend } from '../../../src/crypto/index.ts';
import { versionHash } from '../../../src/ledger/version-hash.ts';
import { EQUIVOCATIONS_KEY, REPLICAS_KEY } from '../../../src/modules/committee/state-keys.ts';
import type { Replicas } from '../../../src/types/chain.ts';
import type { Playground } from '../../../tools/playground/playground.ts';
import { allFindings, stateOf } from './findings.ts';
import { until } from './killing.ts';
import { createdOn } from './log-of.ts';
import { createConfigMap, proposalOf, type ApiResult } from './objects.ts';
import { spooledRecords } from './outage.ts';
import type { World } from './with-playground.ts';

const PAUSE_MS = 200;
const WAIT_MS = 120_000;
const NAMESPACES = { governed: 'shop', ungoverned: 'default' } as const;

type Zone = keyof typeof NAMESPACES;

export interface Writes extends Readonly<Record<Zone, readonly string[]>> {
  /** The reason for each write that was not stored. */
  readonly failures: readonly string[];
  /** The proposal of the last governed write that was stored. */
  readonly lastProposal: number;
}

export interface Writer {
  /** Returns when more writes of both kinds have been stored. */
  readonly untilMoreStored: () => Promise<void>;
  readonly stop: () => Promise<Writes>;
}

function expectStored({ status, message }: ApiResult): void {
  if (status !== 201) throw new Error(`${status} ${message}`);
}

/**
 * Creates ConfigMaps whose names begin with `prefix`, and repeats no request. A governed one is first refused, then approved by two members, and then
 * created. Ungoverned ones are created several times a second.
 */
export function startWriter({ playground, committee }: World, prefix: string): Writer {
  const stored: Record<Zone, string[]> = { governed: [], ungoverned: [] };
  const failures: string[] = [];
  let lastProposal = 0;
  let isStopped = false;
  const create = (zone: Zone, name: string) => createConfigMap(playground, 'alice', NAMESPACES[zone], name);

  async function keepWriting(zone: Zone, write: (name: string) => Promise<void>): Promise<void> {
    for (let i = 0; !isStopped; i += 1) {
      const name = `${prefix}-${i}`;
      try {
        await write(name);
        stored[zone].push(name);
      } catch (error) {
        failures.push(`${new Date().toISOString()} ${zone} ${name}: ${(error as Error).message}`);
      }
      await sleep(PAUSE_MS);
    }
  }

  const writing = Promise.all([
    keepWriting('ungoverned', async (name) => expectStored(await create('ungoverned', name))),
    keepWriting('governed', async (name) => {
      const proposal = proposalOf(await create('governed', name));
      await committee.approve(proposal, ['alice', 'carol']);
      expectStored(await create('governed', name));
      lastProposal = proposal;
    }),
  ]);
  // After a failure, it would disturb the next test.
  onTestFinished(() => void (isStopped = true));
  return {
    untilMoreStored: async () => {
      // One write may have been on its way already.
      const wanted = Object.values(stored).map((names) => ({ names, count: names.length + 2 }));
      const isStored = () => wanted.every(({ names, count }) => names.length >= count);
      await until('writes are stored', isStored, WAIT_MS).catch((error: unknown) => {
        throw new Error(`the last failures: ${failures.slice(-3).join('\n')}`, { cause: error });
      });
    },
    stop: async () => {
      isStopped = true;
      await writing;
      return { ...stored, failures, lastProposal };
    },
  };
}

export const describeWrites = ({ governed, ungoverned, failures }: Writes): string =>
  [`${failures.length} of ${governed.length + ungoverned.length + failures.length} writes failed`, ...failures].join(
    '\n  ',
  );

/** Those of these ConfigMaps whose creation is not in the log. Replica 0 must be running. */
export async function unrecorded(playground: Playground, zone: Zone, names: readonly string[]): Promise<string[]> {
  const recorded = await createdOn(playground, 0, NAMESPACES[zone]);
  for (const entry of (await spooledRecords(playground)).flatMap(({ entries }) => entries))
    if ('attributes' in entry && entry.attributes.namespace === NAMESPACES[zone]) recorded.add(entry.attributes.name);
  return names.filter((name) => !recorded.has(name));
}

export async function untilHealthy({ chain }: Playground): Promise<void> {
  const args = ['status', '--context=alice', '--wait-for=healthy', '--timeout=110s'];
  const { code, shown } = await chain(null, args, { timeoutMs: WAIT_MS });
  expect(code, shown).toBe(0);
}

/** The gaps that `status` shows, and that had not ended before this time. */
export async function gapsSince({ chain }: Playground, sinceMs: number): Promise<readonly GapJson[]> {
  const { stdout } = await chain(null, ['status', '--context=alice', '--output=json']);
  const { gaps } = JSON.parse(stdout) as { gaps: readonly GapJson[] };
  return gaps.filter(({ until: end }) => end === null || Date.parse(end) > sinceMs);
}

/** The log has every governed write, an observer has seen them all and found nothing, and no replica has signed twice. */
export async function expectInOrder({ playground, committee }: World, writes: Writes): Promise<void> {
  await committee.until(writes.lastProposal, ({ changes }) => changes[0]?.state === 'EXECUTED');
  expect(await unrecorded(playground, 'governed', writes.governed)).toEqual([]);
  expect(await allFindings(committee.reader)).toEqual([]);
  expect(await stateOf(committee.reader, EQUIVOCATIONS_KEY)).toBeUndefined();
}

/** Two members vote for this number of replicas, and the playground starts or stops them. */
export function scale({ playground, committee }: World, count: number): Promise<void> {
  return playground.scale(count, async (addresses) => {
    await committee.reader.freshness();
    const before = await stateOf<Replicas>(committee.reader, REPLICAS_KEY);
    const replaces = before === undefined ? null : versionHash(nativeBackend.sha256, before);
    await committee.decide([{ type: 'replicas-put', addresses, replaces }]);
  });
}
