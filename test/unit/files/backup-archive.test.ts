import { Readable } from 'node:stream';
import { buffer, text } from 'node:stream/consumers';
import { gunzipSync, gzipSync } from 'node:zlib';
import { expect, test } from 'vitest';
import { backupArchive, readBackupArchive } from '../../../src/files/backup-archive.ts';

const summary = { version: '0.3.0', chain: 'a'.repeat(64), org: 'alpha', height: 1, timeMs: 2, validators: 1 };

async function archiveOf(name: string, content = 'secret'): Promise<Buffer> {
  return buffer(await backupArchive(summary, new Map([[name, Buffer.from(content)]]), (manifest) => manifest));
}

async function read(archive: Buffer): Promise<Record<string, string>> {
  const files: Record<string, string> = {};
  await readBackupArchive('file', Readable.from([archive]), async (name, content) => {
    files[name] = await text(content);
  });
  return files;
}

test.each([0, 6, 3_000_000])('an archive returns a file of %i bytes', async (size) => {
  const content = 'x'.repeat(size);
  expect(await read(await archiveOf('keys/vote.pem', content))).toEqual({ 'keys/vote.pem': content });
});

test('an archive that is cut anywhere, altered, or leads out of its directory is refused', async () => {
  const archive = await archiveOf('key');
  const altered = gzipSync(gunzipSync(archive).toString().replace('secret', 'public'));
  const cuts = Array.from(archive.keys(), (length) => archive.subarray(0, length));
  for (const wrong of [...cuts, altered, Buffer.from('text'), await archiveOf('../key'), await archiveOf('/key')])
    await expect(read(wrong)).rejects.toMatchObject({ code: 'BACKUP_DAMAGED' });
});
