// The steps before and after rclone, for a single node. The script is an argument of the container.
import { existsSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { setTimeout as sleep } from 'node:timers/promises';

const [step, dir, notes, resultFile, org, suffix, every] = process.argv.slice(1);
const UNIT_MS = { d: 86_400_000, h: 3_600_000, m: 60_000, s: 1_000, ms: 1 };
const timeOf = (name) => Date.parse(/\.([\d-]{10}T\d\d)(\d\d)(\d\dZ)\.tar/.exec(name)?.slice(1).join(':'));
const newest = () =>
  readdirSync(dir)
    .filter((name) => name.startsWith(`${org}.`) && name.endsWith(suffix) && timeOf(name) <= Date.now())
    .sort((a, b) => timeOf(b) - timeOf(a))[0];

function fail(message) {
  console.error(message);
  process.exit(1);
}

if (step === 'request') {
  const [request, failure] = ['requested', 'failed'].map((name) => `${dir}/${org}.${name}`);
  const [before, startedMs] = [newest(), Date.now()];
  rmSync(failure, { force: true });
  writeFileSync(request, '');
  // A node that is down leaves the request there. Its newest backup must do then.
  const isIgnored = () => before !== undefined && existsSync(request) && Date.now() - startedMs > 20_000;
  while (newest() === before && !isIgnored()) {
    if (existsSync(failure)) fail(readFileSync(failure, 'utf8'));
    await sleep(250);
  }
  rmSync(request, { force: true });
}
if (step === 'confirm') {
  // This archive was there before rclone began, so rclone has copied it, or has found it at the destination.
  const timeMs = timeOf(readFileSync(`${notes}/archive`, 'utf8'));
  const everyMs = [...every.matchAll(/(\d+)([a-z]*)/g)].reduce(
    (sum, [, n, unit]) => sum + n * UNIT_MS[unit || 'ms'],
    0,
  );
  const time = new Date(timeMs).toISOString();
  const begunMs = Number(readFileSync(`${notes}/begun`, 'utf8'));
  if (begunMs - timeMs > everyMs + UNIT_MS.h) fail(`the node has written no backup since ${time}`);
  writeFileSync(resultFile, time);
} else {
  writeFileSync(`${notes}/archive`, newest() ?? fail('the node has not written a backup yet'));
  writeFileSync(`${notes}/begun`, String(Date.now()));
}
