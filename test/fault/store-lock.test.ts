import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { readFileSync, rmSync } from 'node:fs';
import { hostname } from 'node:os';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { describe, expect, onTestFinished, test } from 'vitest';
import { openDatabase } from '../../src/db/index.ts';
import type { Holder } from '../../src/db/lmdb/lock-holder.ts';
import { chain, opened, temporaryFolder } from '../unit/db/fixture.ts';

const script = fileURLToPath(new URL('harness/hold-forever.ts', import.meta.url));
// A user without root permissions gets them in a user namespace.
const asRoot = process.getuid?.() === 0 ? [] : ['--map-root-user'];
/** The script is pid 1, and sees no other process and no network. */
const container = ['unshare', ...asRoot, '--pid', '--net', '--uts', '--fork', '--kill-child', '--mount-proc'];
const renamed = [...container, 'sh', '-c', 'hostname other && exec "$@"', 'sh'];

/** A process that tries to open the store. */
function start(dir: string, within: readonly string[] = []): { said: Promise<string>; kill: () => void } {
  const [program, ...args] = [...within, process.execPath, script, dir, chain];
  const child = spawn(program, args, { stdio: ['ignore', 'pipe', 'inherit'] });
  const kill = (): void => void child.kill('SIGKILL');
  onTestFinished(kill);
  const said = Promise.race([once(child.stdout, 'data'), once(child, 'close')]);
  return { said: said.then(([first]) => String(first).trim()), kill };
}

const holderOf = (dir: string): Holder => JSON.parse(readFileSync(join(dir, 'lock'), 'utf8')) as Holder;

describe('P7: only one process opens a store', () => {
  test.each([
    ['both are pid 1 of a container', container, container],
    ['only the second is in a container', [], container],
    ['the first is in a container with another host name', renamed, []],
  ])('if %s; after kill -9 the next one does', async (_how, first, second) => {
    const dir = temporaryFolder();
    const holder = start(dir, first);
    expect(await holder.said).toBe('open');
    const before = holderOf(dir);
    expect(await start(dir, second).said).toBe('STORE_IN_USE');
    expect(holderOf(dir)).toEqual(before);
    holder.kill();
    expect(await start(dir, second).said).toBe('open');
  });

  test('of several that start at once', async () => {
    const dir = temporaryFolder();
    const said = await Promise.all([1, 2, 3].map(() => start(dir, container).said));
    expect(said.toSorted()).toEqual(['STORE_IN_USE', 'STORE_IN_USE', 'open']);
  });

  test.each(['lock', 'flock'])('also if somebody deletes the file %s', async (name) => {
    const dir = temporaryFolder();
    expect(await start(dir).said).toBe('open');
    rmSync(join(dir, name));
    await expect(openDatabase(dir, { chain })).rejects.toMatchObject({ code: 'STORE_IN_USE' });
  });

  test('also after its own process has tried a second time', async () => {
    const dir = temporaryFolder();
    await opened(dir);
    await expect(openDatabase(dir, { chain })).rejects.toThrow(
      `process ${process.pid} on host ${hostname()}, which is`,
    );
    expect(await start(dir, container).said).toBe('STORE_IN_USE');
  });
});
