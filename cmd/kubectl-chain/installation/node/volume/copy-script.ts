/** The last line of a run that succeeded. kubectl may exit with 0 when a proxy closes its stream. */
export const COPY_DONE = 'done';

/**
 * For `node - check|clear|copy FROM TO`; `clear` empties TO before the check. The image has no `cp`.
 * It copies every file, also the consensus log and the spool, so the node continues as after a restart. It never writes to FROM.
 */
export const COPY_SCRIPT = `
const [mode, from, to] = process.argv.slice(2);
const [fs, path] = [require('node:fs'), require('node:path')];
const MIB = 2 ** 20;
const ROOM_TO_START = 64 * MIB;
const namesIn = (dir) => fs.readdirSync(dir).filter((name) => name !== 'lost+found');

function* walk(dir) {
  for (const name of namesIn(path.join(from, dir)).map((name) => path.join(dir, name))) {
    // During the check, the node still runs.
    const stat = fs.lstatSync(path.join(from, name), { throwIfNoEntry: mode === 'copy' });
    if (stat) yield { name, stat };
    if (stat?.isDirectory()) yield* walk(name);
  }
}

async function hashOf(file) {
  const hash = require('node:crypto').createHash('sha256');
  for await (const chunk of fs.createReadStream(file)) hash.update(chunk);
  return hash.digest('hex');
}

async function sync(file) {
  const handle = await fs.promises.open(file);
  await handle.sync().finally(() => handle.close());
}

async function main() {
  if (mode === 'clear') for (const name of namesIn(to)) fs.rmSync(path.join(to, name), { recursive: true });
  const entries = [...walk('')];
  const bytes = entries.reduce((sum, { stat }) => sum + stat.size, 0);
  const { bavail, bsize } = fs.statfsSync(to);
  const [needed, free] = [bytes + ROOM_TO_START, bavail * bsize].map((size) => Math.ceil(size / MIB));
  if (namesIn(to).length > 0) throw new Error('the new volume is not empty');
  if (free < needed) throw new Error('the node needs ' + needed + 'Mi, and the new volume has ' + free + 'Mi free');
  if (mode !== 'copy') return;
  console.log('copying and verifying ' + Math.ceil(bytes / MIB) + 'Mi');
  setInterval(() => console.log('still copying, after ' + Math.round(process.uptime()) + ' s'), 10000).unref();
  for (const { name, stat } of entries) {
    const [source, target] = [path.join(from, name), path.join(to, name)];
    if (stat.isDirectory()) fs.mkdirSync(target, { mode: stat.mode });
    if (stat.isSymbolicLink()) fs.symlinkSync(fs.readlinkSync(source), target);
    if (!stat.isFile()) continue;
    await fs.promises.copyFile(source, target);
    await sync(target);
    if ((await hashOf(source)) !== (await hashOf(target))) throw new Error('the copy of ' + name + ' differs');
  }
  for (const { name, stat } of entries) if (stat.isDirectory()) await sync(path.join(to, name));
  await sync(to);
}

main().then(
  () => console.log('${COPY_DONE}'),
  (error) => {
    console.error(error.message);
    process.exitCode = 1;
  },
);
`;
