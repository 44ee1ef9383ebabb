import { readdirSync, rmSync, writeFileSync } from 'node:fs';
import { hostname } from 'node:os';
import { join } from 'node:path';
import { describe, expect, test } from 'vitest';
import { openDatabase } from '../../../src/db/index.ts';
import { chain, opened, temporaryFolder } from './fixture.ts';

describe('a holder that the kernel cannot answer for', () => {
  test.each([
    ['that runs', { pid: process.ppid, host: hostname() }],
    ['on another host, where nobody can check', { pid: 999_999_999, host: 'elsewhere' }],
  ])('keeps its lock: a process %s', async (_what, holder) => {
    const dir = temporaryFolder();
    writeFileSync(join(dir, 'lock'), JSON.stringify({ ...holder, started: '', token: 't' }));
    const refusal = { code: 'STORE_IN_USE', payload: { ...holder, isLocked: false } };
    await expect(openDatabase(dir, { chain })).rejects.toMatchObject(refusal);
    rmSync(join(dir, 'lock'));
    await opened(dir);
  });

  test.each([
    ['of a process that is gone', { pid: 999_999_999, host: hostname(), started: '', token: 't' }],
    ['of an earlier process with our pid', { pid: process.pid, host: hostname(), started: 'boot/1', token: 't' }],
    ['that was cut off by a power failure', undefined],
  ])('loses a lock %s', async (_what, holder) => {
    const dir = temporaryFolder();
    writeFileSync(join(dir, 'lock'), holder === undefined ? '{"pid":' : JSON.stringify(holder));
    await (await openDatabase(dir, { chain })).close();
    expect(readdirSync(dir)).toEqual(['db', 'flock']);
  });
});
