/** Types the steps of docs/operate/upgrade.md, and checks what the page says to expect after each. */
import { expect } from 'vitest';
import { APP_VERSION_NEWEST } from '../../../src/ledger/index.ts';
import { version } from '../../../src/version.ts';
import { upgrade } from '../../install/default/readme.ts';
import type { People } from '../../install/people.ts';
import { decide, jsonOf, MEMBERS, proposalIn } from './work.ts';

const withOldPlugin = (command: string): string => command.replace('kubectl chain', 'old-plugin');

const statusOf = (people: People) => jsonOf<{ appVersion: number; warnings: string[] }>(people, upgrade.status);

const nodeVersion = (people: People): Promise<string> =>
  people.must('alice', 'kubectl exec acme-0 -n chain -c node -- chain-node --version');

async function readyReplicas(people: People): Promise<number> {
  return Number(
    await people.must('alice', 'kubectl get statefulset/acme -n chain -o jsonpath={.status.readyReplicas}'),
  );
}

export async function backUp(people: People): Promise<void> {
  await people.type('alice', withOldPlugin(upgrade.backUp));
}

export async function upgradeNodeAndGate(people: People): Promise<void> {
  expect(await people.type('alice', upgrade.node)).not.toContain('warning');
  expect(await nodeVersion(people)).toContain(version);
  await people.type('alice', upgrade.gate);
  // Carol has not upgraded her plugin yet.
  expect(await people.must('carol', 'old-plugin proposals')).toMatch(/OPEN.*shop\/menu/);
}

export async function goBack(people: People, oldVersion: string): Promise<void> {
  await people.type('alice', upgrade.goBack);
  expect(await nodeVersion(people)).toContain(oldVersion);
  for (const command of [withOldPlugin(upgrade.status), upgrade.status]) await people.must('bob', command);
}

export async function activateRules(people: People): Promise<void> {
  await decide(people, upgrade.proposeRules, upgrade.approveRules);
  expect(await statusOf(people)).toMatchObject({ appVersion: APP_VERSION_NEWEST });
}

export async function scale(people: People): Promise<void> {
  const seen = Promise.withResolvers<string>();
  const scaling = people.type('alice', upgrade.scale, {
    onShown: (shown) => shown.includes('kubectl chain approve') && seen.resolve(shown),
  });
  const id = proposalIn(await Promise.race([seen.promise, scaling]));
  await Promise.all([scaling, people.type('bob', upgrade.approveScale.replace('N', id))]);
  expect(await readyReplicas(people)).toBe(4);
}

export async function check(people: People): Promise<void> {
  for (const command of [upgrade.status, upgrade.check, upgrade.findings, upgrade.backUpAgain])
    await people.type('alice', command);
  expect(await jsonOf(people, upgrade.findings)).toMatchObject({ items: [] });
}

export async function restore(people: People, oldRules: number): Promise<void> {
  const command = upgrade.restore.replace('REASON', 'drill');
  expect(await people.type('alice', `! ${command}`)).toContain('BACKUP_ENCRYPTED');
  await people.type('alice', `${command} --identity backup.key`);
  for (const who of MEMBERS) await people.type(who, upgrade.acceptLoss);
  await people.type('alice', upgrade.restoredGate);
  expect(await statusOf(people)).toMatchObject({ appVersion: oldRules });
  expect(await readyReplicas(people)).toBe(1);
  expect(await nodeVersion(people)).toContain(version);
}

export async function goBackAfterRestore(people: People, oldVersion: string): Promise<void> {
  await people.type('alice', upgrade.oldImage);
  await people.type('alice', withOldPlugin(upgrade.oldGate));
  expect(await nodeVersion(people)).toContain(oldVersion);
  await people.must('bob', withOldPlugin(upgrade.status));
}
