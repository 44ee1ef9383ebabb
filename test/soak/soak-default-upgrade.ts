import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect } from 'vitest';
import { APP_VERSION_NEWEST } from '../../src/ledger/index.ts';
import { readme, upgrade } from '../install/default/readme.ts';
import { prepareCompany } from '../install/default/site.ts';
import { buildRelease } from '../install/earlier-release.ts';
import { Machine } from '../install/machine/machine.ts';
import type { Site } from '../install/outages.ts';
import type { People } from '../install/people.ts';
import { compiledPrograms } from '../install/programs.ts';
import * as steps from './default-upgrade/steps.ts';
import * as team from './default-upgrade/team.ts';
import * as work from './default-upgrade/work.ts';

const RELEASE = { commit: 'fb6b2fdd', version: '0.6.0', rules: 11 };
/** One for each replica, and three new ones for each restore. */
const VOLUMES = 10;

/** What the last release leaves to the new one. */
interface Before {
  readonly pending: work.Pending;
  readonly records: readonly work.LogRecord[];
  readonly time: string;
}

/**
 * P9: four replicas of the last release are upgraded on a real node, with the commands of docs/operate/upgrade.md. No write is refused, nothing is
 * lost, and the new rules work. Then both backups are restored, and the replicas go back to the old image and forward again.
 */
export async function soak(): Promise<Readonly<Record<string, number>>> {
  // The machine starts with both images and plugins. default.test.ts types these two commands.
  expect([upgrade.loadImage, upgrade.installPlugin]).toEqual([readme.loadImage, readme.installPlugin]);
  const dir = mkdtempSync(join(tmpdir(), 'kubectl-chain-default-upgrade-'));
  const { bin, image } = await compiledPrograms(dir);
  const machine = await Machine.start(dir, [image, await buildRelease(RELEASE, join(dir, 'release'), bin)], [bin]);
  const figures: Record<string, number> = {};
  try {
    const site = await prepareCompany(machine, dir, VOLUMES);
    const before = await useOldRelease(site.people);
    for (const scene of [
      upgradeUnderWrites,
      continueWork,
      useNewRules,
      restoreNewBackup,
      restoreOldBackup,
      goBackAndForward,
    ]) {
      const startedMs = performance.now();
      process.stderr.write(`${scene.name}\n`);
      await scene(site, before);
      figures[`${scene.name}Ms`] = Math.round(performance.now() - startedMs);
    }
    return figures;
  } finally {
    await machine.kill();
    if (process.env['KEEP_PLAYGROUND'] === undefined) rmSync(dir, { recursive: true, force: true });
  }
}

async function useOldRelease(people: People): Promise<Before> {
  await work.install(people, await work.encryptBackups(people));
  await steps.scaleWithOldPlugin(people, RELEASE.version);
  await work.installChart(people);
  await work.changePrices(people);
  const pending = await work.leavePending(people);
  return { pending, records: await work.recordsIn(people, 'old-plugin'), time: new Date().toISOString() };
}

async function upgradeUnderWrites(site: Site): Promise<void> {
  const { people } = site;
  await work.whileWriting(site, async () => {
    await steps.backUp(people);
    await steps.upgradeNodeAndGate(people);
    await steps.activateRules(people);
    await steps.nameCommittee(people);
  });
}

async function continueWork({ people }: Site, { pending, records }: Before): Promise<void> {
  await work.finishPending(people, pending);
  await work.rollBackPrices(people);
  await work.continueChart(people);
  await work.expectOnlyDeployers(people);
  await work.expectRecords(people, records);
}

async function useNewRules(site: Site, { time }: Before): Promise<void> {
  const { people } = site;
  await team.giveNamespace(people);
  await team.addPasskey(site);
  await team.expectPasskeyDecides(site, 'rates');
  await steps.check(people);
  expect(await people.must('bob', `kubectl chain report -A --since ${time}`)).toMatch(
    /^The controls held .*\(green\)/m,
  );
  expect(await work.verifyEvidence(people)).toMatchObject({ code: 0 });
}

async function restoreNewBackup(site: Site, { records }: Before): Promise<void> {
  const { people } = site;
  // The page has now seen blocks that the restore loses.
  await team.expectPasskeyDecides(site, 'lost');
  await steps.restore(people, 'after-upgrade.tar.gz', APP_VERSION_NEWEST);
  await work.expectRecords(people, records);
  await team.expectPasskeyDecides(site, 'fees');
}

async function restoreOldBackup({ people }: Site, { records }: Before): Promise<void> {
  await steps.restore(people, 'before-upgrade.tar.gz', RELEASE.rules);
  await work.expectRecords(people, records);
  // The evidence must not hide that the restore has lost the records since the backup.
  const { code, out } = await work.verifyEvidence(people);
  expect([code, out]).toEqual([2, expect.stringMatching(/INCOMPLETE.*were lost/)]);
}

async function goBackAndForward({ people }: Site): Promise<void> {
  const records = await work.recordsIn(people, 'kubectl chain');
  await steps.goBack(people, RELEASE.version);
  await work.expectVotesNeeded(people, 'old-plugin', 'on-old-image');
  await steps.upgradeNodeAndGate(people);
  await steps.activateRules(people);
  await work.expectVotesNeeded(people, 'kubectl chain', 'upgraded-again');
  await work.expectRecords(people, records);
}
