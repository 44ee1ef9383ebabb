import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { databaseFolder } from '../../../src/db/index.ts';
import { filesOf } from '../../../tools/playground/layout.ts';
import type { Playground } from '../../../tools/playground/playground.ts';
import { anonymousBytes, bytesOnDisk, residentBytes } from '../process-usage.ts';
import type { Values } from './scenarios.ts';

/** Until the last creates are in a block, and each replica has stored it and copied their contents. */
const SETTLE_MS = 2_000;
const MEGABYTE = 1e6;

const sum = (values: readonly number[]): number => values.reduce((total, value) => total + value, 0);

/** The memory of all nodes together after `create` has made so many objects, and the growth of their databases. */
export async function footprintOf(
  playground: Playground,
  creates: number,
  create: () => Promise<unknown>,
): Promise<Values> {
  const { layout, state } = playground;
  const diskBytes = (): number =>
    sum(state.nodes.map((node) => bytesOnDisk(join(filesOf(layout, node).dataDir, databaseFolder))));
  const before = diskBytes();
  await create();
  await sleep(SETTLE_MS);
  return {
    ...memoryOf(playground),
    'disk of all nodes for each create': { value: (diskBytes() - before) / creates, unit: 'B' },
  };
}

export function memoryOf({ state }: Playground): Values {
  const pids = state.nodes.flatMap(({ process }) => process?.pid ?? []);
  return {
    'resident memory of all nodes': { value: sum(pids.map(residentBytes)) / MEGABYTE, unit: 'MB' },
    'anonymous memory of all nodes': { value: sum(pids.map(anonymousBytes)) / MEGABYTE, unit: 'MB' },
  };
}
