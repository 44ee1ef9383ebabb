/** Backup and restore on a volume that is more than half full: a tmpfs in a mount namespace of the commands. */
import { randomBytes } from 'node:crypto';
import { cpSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, beforeAll, expect, onTestFinished, test } from 'vitest';
import { openDatabase } from '../../src/db/index.ts';
import type { Hash } from '../../src/types/brand.ts';
import { NODE } from '../../tools/playground/paths.ts';
import { shippedNode } from '../../tools/playground/programs.ts';
import { runCommand } from '../../tools/playground/run-command.ts';
import { Committee } from './harness/committee.ts';

const DATABASE_BYTES = 22 * 2 ** 20;
const VOLUME_BYTES = 58 * 2 ** 20;
const RESTORE = 'chain_node restore --accept-data-loss=drill --from';
const IS_UNCHANGED = 'cmp "$DATA/db/data.mdb" before/db/data.mdb && echo unchanged';

let committee: Committee;

/** Runs a script whose data directory is a new volume with a copy of the node's data. */
async function onVolume(script: string, of = committee): Promise<string> {
  const { dataDir, config } = of.node('alpha').files;
  const lines = [
    `exec 2>&1; cd "${of.dir}"; DATA="${dataDir}"; export TMPDIR="$PWD/scratch"; mkdir -p scratch`,
    `chain_node() { "${NODE}" "${await shippedNode()}" "$@" --config "${config}"; }`,
    `mount -t tmpfs -o size=${VOLUME_BYTES} tmpfs "$DATA" && cp -r before/. "$DATA" || exit`,
    script,
    'echo "left: $(ls -d scratch/* "$DATA"/chain-node-* "$DATA"/restor* 2>/dev/null)."',
  ];
  const flags = process.getuid?.() === 0 ? '-m' : '-rm';
  const { stdout } = await runCommand('unshare', [flags, 'sh', '-c', lines.join('\n')], { timeoutMs: 110_000 });
  expect(stdout).toContain('left: .');
  return stdout;
}

async function addBallast(of: Committee): Promise<void> {
  const store = await openDatabase(of.node('alpha').files.dataDir, { chain: of.founded.genesisHash as Hash });
  await store.local.put('ballast', randomBytes(DATABASE_BYTES));
  await store.close();
}

beforeAll(async () => {
  committee = await Committee.found(1, { profile: 'single' });
  const node = committee.node('alpha');
  await committee.start();
  await committee.mustChange('kept');
  await node.stop();
  await addBallast(committee);
  cpSync(node.files.dataDir, join(committee.dir, 'before'), { recursive: true });
  await node.command('backup', '--archive', join(committee.dir, 'node.tgz'));
});

afterAll(() => committee?.close());

test('P3: a backup is restored where it does not fit beside the old database, and says how far it is', async () => {
  const said = await onVolume(`chain_node backup --archive new.tgz && ${RESTORE} - <new.tgz && chain_node fsck`);
  expect(said).toMatch(/unpacking[^]*verifying signatures[^]*deleted .*data.mdb[^]*restored at height[^]*no problems/);
});

test('P3: the old database stays if the backup is damaged, or if no disk has room', async () => {
  const damaged = `head -c -9 node.tgz >cut.tgz; ${RESTORE} cut.tgz`;
  const noRoom = `export TMPDIR="$DATA"; ${RESTORE} node.tgz; chain_node backup --archive none.tgz`;
  expect(await onVolume(`${damaged}; ${noRoom}; ${IS_UNCHANGED}`)).toMatch(
    /BACKUP_DAMAGED[^]*needs 22Mi.*BACKUP_NO_SPACE[^]*BACKUP_NO_SPACE[^]*unchanged/,
  );
});

test('P7: a node does not begin the chain anew after a restore that was interrupted without a database', async () => {
  const interrupted = 'touch "$DATA/restore-unfinished" && rm "$DATA/db/data.mdb"';
  expect(await onVolume(`${interrupted}; chain_node start; ${RESTORE} node.tgz`)).toMatch(
    /STORE_RESTORE_UNFINISHED[^]*restored at height/,
  );
});

test('P3: a backup fails if its temporary copy is removed meanwhile', async () => {
  // The pipe takes this much only when the backup reads it, which is after the copy.
  const remove = 'head -c 1000000 /dev/zero; rm -rf scratch/chain-node-copy-* "$DATA"/chain-node-copy-*';
  expect(await onVolume(`(${remove}) | chain_node backup --archive empty.tgz --include -`)).toMatch(
    /data\.mdb.*NODE_FILE_UNREADABLE/,
  );
});

test('P3: a node with peers deletes a database that is newer than the backup only if the loss is accepted', async () => {
  const several = await Committee.found();
  onTestFinished(() => several.close());
  const node = several.node('alpha');
  await several.start();
  await node.stop();
  await addBallast(several);
  await node.command('backup', '--archive', join(several.dir, 'node.tgz'));
  await node.start();
  await node.ready();
  await several.mustChange('later');
  await several.agreed();
  await Promise.all(several.nodes.map((each) => each.stop()));
  cpSync(node.files.dataDir, join(several.dir, 'before'), { recursive: true });
  expect(await onVolume(`chain_node restore --from node.tgz; ${IS_UNCHANGED}; ${RESTORE} node.tgz`, several)).toMatch(
    /no room for both.*BACKUP_UNSAFE[^]*unchanged[^]*deleted .*data.mdb[^]*restored at height/,
  );
});
