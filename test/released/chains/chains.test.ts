import { describe, expect, test } from 'vitest';
import * as z from 'zod';
import { APP_VERSION_NEWEST } from '../../../src/ledger/app-version.ts';
import { configChangeSchema, transactionFormats } from '../../../src/ledger/payload-schemas.ts';
import { FROZEN, FROZEN_REPLICAS } from './frozen.ts';
import { readRecording } from './recording.ts';
import { replay, type Replayed } from './replay.ts';

function knownKinds(): readonly string[] {
  if (!(configChangeSchema instanceof z.ZodDiscriminatedUnion)) throw new Error('the schema is no union by `type`');
  const options = configChangeSchema.options as readonly z.ZodObject<{ type: z.ZodLiteral<string> }>[];
  return [
    ...Object.keys(transactionFormats).map((kind) => `transaction ${kind}`),
    ...options.map(({ shape }) => `configuration ${shape.type.value}`),
  ];
}

/** The newest version may be a released one, and a replay takes seconds. */
const replays: Record<number, Replayed> = {};
const replayOf = (version: number): Replayed => (replays[version] ??= replay(readRecording(`version-${version}`)));

describe('P9: recorded blocks execute to their app hashes', () => {
  test('under the released versions 1 to 6', () => {
    const { lastBlockId, used } = replay(readRecording('released'));
    // Never record this chain again: if the test fails, the sources are wrong.
    expect(lastBlockId).toBe('96c7f08591c30828515dfb84ac31e82be3f2ec0848c974c26b53c71a302412d4');
    expect(Object.fromEntries([...used].map(([version, kinds]) => [version, kinds.size]))).toEqual({
      1: 33,
      2: 33,
      3: 33,
      4: 40,
      5: 42,
      6: 43,
    });
  });

  test.each(FROZEN)('under the released version $version', ({ version, lastBlockId, kinds }) => {
    expect(replayOf(version).lastBlockId).toBe(lastBlockId);
    expect(replayOf(version).used.get(version)?.size).toBe(kinds);
  });

  test.each(FROZEN_REPLICAS)('with replicas under the released version $version', ({ version, lastBlockId, kinds }) => {
    const replayed = replay(readRecording(`replicas-${version}`));
    expect(replayed.lastBlockId).toBe(lastBlockId);
    expect(replayed.used.get(version)?.size).toBe(kinds);
  });

  test('under the newest version, with every kind of transaction and of configuration change', () => {
    const both = [replayOf(APP_VERSION_NEWEST), replay(readRecording(`replicas-${APP_VERSION_NEWEST}`))];
    const used = new Set(both.flatMap((one) => [...(one.used.get(APP_VERSION_NEWEST) ?? [])]));
    expect([...used].sort(), 'add a scene, then `npm run record-chain`').toEqual(knownKinds().toSorted());
  });

  test('and the replay notices another app hash', () => {
    const { genesis, blocks } = readRecording('released');
    const [first, second] = blocks as [(typeof blocks)[number], (typeof blocks)[number]];
    const header = { ...first.block.header, appHash: second.block.header.appHash };
    expect(() => replay({ genesis, blocks: [{ ...first, block: { ...first.block, header } }] })).toThrow(/^block 1 /);
  });
});
