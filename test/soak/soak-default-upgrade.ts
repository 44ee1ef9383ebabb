import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect } from 'vitest';
import { readme, upgrade } from '../install/default/readme.ts';
import { prepareCompany } from '../install/default/site.ts';
import { buildRelease } from '../install/earlier-release.ts';
import { Machine } from '../install/machine/machine.ts';
import type { People } from '../install/people.ts';
import { compiledPrograms } from '../install/programs.ts';
import * as page from './default-upgrade/page.ts';
import * as work from './default-upgrade/work.ts';

const RELEASE = { commit: 'fb6b2fdd', version: '0.6.0', rules: 11 };
const VOLUMES = 4;

/**
 * P9: the README's installation of the last release is upgraded on a real node, with the commands of docs/operate/upgrade.md, and loses nothing.
 * It also goes back before the vote, grows to four replicas, and is restored from its own backup.
 */
export async function soak(): Promise<Readonly<Record<string, number>>> {
  // The machine starts with both images and plugins. default.test.ts types these two commands.
  expect([upgrade.loadImage, upgrade.installPlugin]).toEqual([readme.loadImage, readme.installPlugin]);
  const dir = mkdtempSync(join(tmpdir(), 'kubectl-chain-default-upgrade-'));
  const { bin, image } = await compiledPrograms(dir);
  const machine = await Machine.start(dir, [image, await buildRelease(RELEASE, join(dir, 'release'), bin)], [bin]);
  try {
    const { people } = await prepareCompany(machine, dir, VOLUMES);
    const startedMs = performance.now();
    await upgradeAndRestore(people);
    return { ms: Math.round(performance.now() - startedMs) };
  } finally {
    await machine.kill();
    if (process.env['KEEP_PLAYGROUND'] === undefined) rmSync(dir, { recursive: true, force: true });
  }
}

async function upgradeAndRestore(people: People): Promise<void> {
  await work.install(people, await work.encryptBackups(people));
  await work.installChart(people);
  await work.changePrices(people);
  const pending = await work.leavePending(people);
  const records = await work.recordsIn(people, 'old-plugin');

  await page.backUp(people);
  await page.upgradeNodeAndGate(people);
  await page.goBack(people, RELEASE.version);
  await page.upgradeNodeAndGate(people);
  await page.activateRules(people);
  await page.scale(people);

  await work.finishPending(people, pending);
  await work.rollBackPrices(people);
  await work.continueChart(people);
  await work.expectOnlyDeployers(people);
  await work.expectRecords(people, records);
  expect(await work.verifyEvidence(people)).toMatchObject({ code: 0 });
  await page.check(people);

  await page.restore(people, RELEASE.rules);
  await work.expectRecords(people, records);
  // The evidence must not hide that the restore has lost the records since the backup.
  const { code, out } = await work.verifyEvidence(people);
  expect([code, out]).toEqual([2, expect.stringMatching(/INCOMPLETE.*were lost/)]);
  await work.expectVotesNeeded(people, 'kubectl chain', 'after-restore');
  await page.goBackAfterRestore(people, RELEASE.version);
  await work.expectVotesNeeded(people, 'old-plugin', 'on-old-image');
  await page.upgradeNodeAndGate(people);
  await page.activateRules(people);
  await work.expectVotesNeeded(people, 'kubectl chain', 'upgraded-again');
}
