import { hash, randomBytes } from 'node:crypto';
import { readdirSync, readFileSync, statSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { copyDatabase, openDatabaseForReading, type NodeDatabase } from '../../../src/db/index.ts';
import { encodePieces } from '../../../src/db/lmdb/body-record.ts';
import { blockOf, chain, hashOf, opened, temporaryFolder } from './fixture.ts';
import { runAndKill } from './killed-child.ts';

/** The files below `dir` that have any part of the stored form of a body. */
const filesWith = (dir: string, text: string): string[] =>
  filesWithBytes(dir, Buffer.from(encodePieces([Buffer.from(text)])));

function filesWithBytes(dir: string, stored: Buffer): string[] {
  const parts = [0, stored.length >> 1, stored.length - 32].map((at) => stored.subarray(at, at + 32));
  const files = readdirSync(dir, { recursive: true, encoding: 'utf8' }).filter((name) => name.endsWith('.mdb'));
  return files.filter((name) => parts.some((part) => readFileSync(join(dir, name)).includes(part)));
}

const randomText = (length: number): string => randomBytes(length / 2).toString('hex');
const put = (store: NodeDatabase, text: string): Promise<void> => store.putBody(hashOf(text), Buffer.from(text));
const inodeOf = (dir: string): number => statSync(join(dir, 'db', 'data.mdb')).ino;

/** More than one step of the copy takes. */
async function fill(store: NodeDatabase): Promise<string[]> {
  const texts = Array.from({ length: 3_000 }, () => randomText(200));
  await Promise.all(texts.map((text) => put(store, text)));
  return texts;
}

test.each([
  ['that shares its page', 200],
  ['with a page of its own', 3_000],
  ['that is stored compressed', 200_000],
])('an erased body %s is in no file, and all others stay', async (_how, length) => {
  const dir = temporaryFolder();
  const store = await opened(dir);
  const [text, sealed] = [randomText(length), randomText(100)];
  await put(store, text);
  const others = await fill(store);
  await store.putBody(hashOf(text), Buffer.from(text), { orgs: ['beta'], expiresMs: 5, sealed });
  const files = (): string[][] => [filesWith(dir, text), filesWithBytes(dir, Buffer.from(sealed))];
  expect(files()).toEqual([['db/data.mdb'], ['db/data.mdb']]);
  await store.eraseBodies([hashOf(text)]);
  await fill(store);
  expect(files().flat()).toEqual([]);
  expect([store.getBody(hashOf(text)), store.expiredBodies(9, 9)]).toEqual([undefined, []]);
  await store.close();
  const again = await opened(dir);
  expect(others.filter((other) => Buffer.from(again.getBody(hashOf(other)) ?? []).toString() !== other)).toEqual([]);
  expect(readdirSync(join(dir, 'db'))).toEqual(['data.mdb', 'lock.mdb']);
});

test('a body that was deleted before its erasure is removed too, and only once', async () => {
  const dir = temporaryFolder();
  const store = await opened(dir);
  const text = randomText(3_000);
  await put(store, text);
  await store.deleteBody(hashOf(text));
  expect(filesWith(dir, text)).toEqual(['db/data.mdb']);
  await store.eraseBodies([hashOf(text)]);
  expect(filesWith(dir, text)).toEqual([]);
  await store.close();
  const before = inodeOf(dir);
  await (await opened(dir)).eraseBodies([hashOf(text)]);
  expect(inodeOf(dir)).toBe(before);
});

test('P3: what is written, replaced, deleted and erased during an erasure stays so', async () => {
  const dir = temporaryFolder();
  const store = await opened(dir);
  // In the order of the copy, so that it has passed the first ones when they change.
  const texts = (await fill(store)).toSorted((a, b) => (hash('sha256', a) < hash('sha256', b) ? -1 : 1));
  const [first, second] = texts.splice(0, 2) as [string, string];
  let erasures: Promise<unknown> = store.eraseBodies([hashOf(first)]);
  const state = { isDone: false };
  void erasures.then(() => (state.isDone = true));
  let height = 0;
  while (!state.isDone || height < 4) {
    height += 1;
    if (height === 4) erasures = Promise.all([erasures, store.eraseBodies([hashOf(second)])]);
    await Promise.all([store.commitBlock(blockOf(height)), store.deleteBody(hashOf(texts[height] ?? ''))]);
  }
  await erasures;
  await store.close();
  const again = await opened(dir);
  for (let at = 1; at <= height; at++) {
    expect(Buffer.from(again.block(at) ?? [])).toEqual(Buffer.from(blockOf(at).blockBytes));
    expect(again.hasBody(hashOf(texts[at] ?? ''))).toBe(false);
  }
  expect([first, second].flatMap((text) => filesWith(dir, text))).toEqual([]);
});

test('a store that closes during an erasure completes it when it is asked again', async () => {
  const dir = temporaryFolder();
  const store = await opened(dir);
  const [text = ''] = await fill(store);
  const erasing = store.eraseBodies([hashOf(text)]).catch((error: unknown) => error);
  await store.commitBlock(blockOf(1));
  await store.close();
  expect(await erasing).toMatchObject({ code: 'STORE_CLOSED' });
  await (await opened(dir)).eraseBodies([hashOf(text)]);
  expect(filesWith(dir, text)).toEqual([]);
});

test('a backup after an erasure has the later blocks, and not the body', async () => {
  const [dir, backup] = [temporaryFolder(), join(temporaryFolder(), 'backup')];
  const store = await opened(dir);
  const [text = ''] = await fill(store);
  await store.eraseBodies([hashOf(text)]);
  await store.commitBlock(blockOf(1));
  await copyDatabase(dir, backup);
  const copy = await openDatabaseForReading(backup);
  expect([copy.lastHeight(), filesWith(backup, text)]).toEqual([1, []]);
  await copy.close();
});

test('P3: after kill -9 during erasures every durable block is there, and the erasures complete', async () => {
  const dir = temporaryFolder();
  for (const lines of [5, 23, 58, 111]) {
    const said = await runAndKill('erase-forever.ts', [dir, chain, String(lines)], lines);
    const store = await opened(dir);
    const heights = said.map(Number).filter(Number.isInteger);
    expect(store.lastHeight()).toBeGreaterThanOrEqual(Math.max(...heights));
    for (let at = 1; at <= store.lastHeight(); at++) expect(store.state(at)).toEqual(blockOf(at).state);
    const texts = said.filter((line) => line.startsWith('personal'));
    await store.eraseBodies(texts.map(hashOf));
    expect(readdirSync(join(dir, 'db'))).toEqual(['data.mdb', 'lock.mdb']);
    expect(texts.flatMap((text) => filesWith(dir, text))).toEqual([]);
    await store.close();
  }
});
