import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { describe, expect, it, vi } from 'vitest';
import { openDatabaseForReading } from '../../../src/db/index.ts';
import { numberKey } from '../../../src/db/lmdb/key.ts';
import { genesisBytes } from '../../../src/ledger/index.ts';
import { runFsck } from '../../../src/operate/fsck.ts';
import { lastOf, problemOf } from '../../../src/operate/repair.ts';
import { TestChain } from '../state-machine/test-chain.ts';
import { DecidedChain, Node } from '../replica/snapshot/snapshot-fixture.ts';

describe('P3: a store without problems is not rebuilt', () => {
  const ended = { stdout: '', stderr: '', code: null };

  it.each([
    ['the kernel ended, for want of memory', { ...ended, signal: 'SIGKILL' as const }],
    [
      'V8 ended, for want of memory',
      {
        ...ended,
        signal: 'SIGABRT' as const,
        stderr: 'FATAL ERROR: Reached heap limit: JavaScript heap out of memory',
      },
    ],
    ['somebody ended', { ...ended, signal: 'SIGTERM' as const }],
  ])('because an fsck %s', (_, end) => {
    expect(() => problemOf(end)).toThrow('is not corrupt');
  });

  it('but one with a page that LMDB cannot read is', () => {
    expect(problemOf({ ...ended, signal: 'SIGBUS' })).toMatchObject({ isReadable: false });
  });

  it('and fsck, which executes every block again, finds no problems in it', async () => {
    const node = await Node.of(new DecidedChain(new TestChain({}, false).ready()).grow(30));
    const genesis = join(node.dir, 'genesis.json');
    writeFileSync(genesis, genesisBytes(node.genesis.genesis));
    await node.store.close();
    const said = vi.spyOn(console, 'log').mockImplementation(() => undefined);
    expect(await runFsck({ dataDir: node.dir, genesis, output: 'text' })).toBe(0);
    expect(said.mock.lastCall?.[0]).toContain('no problems: height 3');
    said.mockRestore();
  });
});

it('P3: a repair keeps the blocks whose states are lost', async () => {
  const { store, dir } = await Node.of(new DecidedChain(new TestChain({}, false).ready()).grow(5));
  const height = store.lastHeight();
  const block = store.block(height);
  await store.table.write([height - 1, height].map((at) => [numberKey('state', at), null]));
  await store.close();
  const old = await openDatabaseForReading(dir);
  const found = [old.lastHeight(), lastOf(old), old.block(height)];
  await old.close();
  expect(found).toEqual([height - 2, height, block]);
});
