import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect } from 'vitest';
import { SINCE_VERSION } from '../../src/types/rules.ts';
import { readme, upgrade } from '../install/default/readme.ts';
import { prepareCompany } from '../install/default/site.ts';
import { buildRelease } from '../install/earlier-release.ts';
import { Machine } from '../install/machine/machine.ts';
import type { People } from '../install/people.ts';
import { compiledPrograms } from '../install/programs.ts';
import * as page from './default-upgrade/page.ts';
import * as work from './default-upgrade/work.ts';

/** The first is the one that the page is written for. */
const RELEASES = [
  { commit: 'fb6b2fdd', version: '0.6.0', rules: 11 },
  { commit: 'a943ee48', version: '0.5.0', rules: 10 },
  { commit: '885e109d', version: '0.4.0', rules: 9 },
  { commit: 'f18d2348', version: '0.3.0', rules: 8 },
];
type Release = (typeof RELEASES)[number];

const VOLUMES = 4;

/**
 * P9: the README's installation of an earlier release is upgraded on a real node, with the commands of docs/operate/upgrade.md, and loses nothing.
 * The last release also goes back before the vote, grows to four replicas, and is restored from its own backup.
 */
export async function soak(): Promise<Readonly<Record<string, number>>> {
  // The machine starts with both images and plugins. default.test.ts types these two commands.
  expect([upgrade.loadImage, upgrade.installPlugin]).toEqual([readme.loadImage, readme.installPlugin]);
  const asked = process.env['SOAK_DEFAULT_UPGRADE_FROM']?.split(',');
  const releases = RELEASES.filter(({ version }) => asked?.includes(version) ?? true);
  expect(releases, 'SOAK_DEFAULT_UPGRADE_FROM names no release').not.toEqual([]);
  const figures: Record<string, number> = {};
  for (const release of releases) figures[`ms from ${release.version}`] = await onMachine(release);
  return figures;
}

async function onMachine(release: Release): Promise<number> {
  const dir = mkdtempSync(join(tmpdir(), 'kubectl-chain-default-upgrade-'));
  const { bin, image } = await compiledPrograms(dir);
  const machine = await Machine.start(dir, [image, await buildRelease(release, join(dir, 'release'), bin)], [bin]);
  try {
    const { people } = await prepareCompany(machine, dir, VOLUMES);
    const startedMs = performance.now();
    await (release === RELEASES[0] ? fromLastRelease : fromEarlierRelease)(people, release);
    return Math.round(performance.now() - startedMs);
  } finally {
    await machine.kill();
    if (process.env['KEEP_PLAYGROUND'] === undefined) rmSync(dir, { recursive: true, force: true });
  }
}

async function fromLastRelease(people: People, release: Release): Promise<void> {
  await work.install(people, await work.encryptBackups(people));
  await work.installChart(people);
  await work.changePrices(people);
  const pending = await work.leavePending(people);
  const records = await work.recordsIn(people, 'old-plugin');

  await page.backUp(people, release.version);
  await page.upgradeNodeAndGate(people);
  await page.goBack(people, release.version);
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

  await page.restore(people, release.rules);
  await work.expectRecords(people, records);
  // The evidence must not hide that the restore has lost the records since the backup.
  const { code, out } = await work.verifyEvidence(people);
  expect([code, out]).toEqual([2, expect.stringMatching(/INCOMPLETE.*were lost/)]);
  await work.expectVotesNeeded(people, 'kubectl chain', 'after-restore');
  await page.goBackAfterRestore(people, release.version);
  await work.expectVotesNeeded(people, 'old-plugin', 'on-old-image');
  await page.upgradeNodeAndGate(people);
  await page.activateRules(people);
  await work.expectVotesNeeded(people, 'kubectl chain', 'upgraded-again');
}

async function fromEarlierRelease(people: People, release: Release): Promise<void> {
  const hasHelm = release.rules >= SINCE_VERSION.addOns;
  await work.install(people);
  if (hasHelm) await work.installChart(people);
  const pending = await work.leavePending(people);
  const records = await work.recordsIn(people, 'old-plugin');

  await page.backUp(people, release.version);
  await page.upgradeNodeAndGate(people);
  await page.activateRules(people);
  await page.replaceSecret(people);

  await work.finishPending(people, pending);
  await (hasHelm ? work.continueChart : work.updatePolicy)(people);
  await work.expectOnlyDeployers(people);
  await work.expectRecords(people, records);
  expect(await work.verifyEvidence(people)).toMatchObject({ code: 0 });
  await page.check(people);
}
