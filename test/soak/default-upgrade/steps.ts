/** Types the steps of docs/operate/upgrade.md, and checks what the page says to expect after each. */
import { expect } from 'vitest';
import { APP_VERSION_NEWEST } from '../../../src/ledger/index.ts';
import { version } from '../../../src/version.ts';
import { upgrade } from '../../install/default/readme.ts';
import type { People } from '../../install/people.ts';
import { decide, jsonOf, MEMBERS, proposalIn } from './work.ts';

const withOldPlugin = (command: string): string => command.replace('kubectl chain', 'old-plugin');

const statusOf = (people: People) => jsonOf<{ appVersion: number }>(people, upgrade.status);

async function expectFourReplicas(people: People, release: string): Promise<void> {
  const fields = '{.spec.containers[0].image} {.status.containerStatuses[0].ready}';
  const pods = await people.must(
    'alice',
    `for n in {0..3}; do kubectl get pod/acme-$n -n chain -o 'jsonpath=${fields},'; done`,
  );
  expect(pods).toBe(`kubectl-chain:${release} true,`.repeat(4));
}

/** Step 6, which this company has taken before the upgrade. */
export async function scaleWithOldPlugin(people: People, oldVersion: string): Promise<void> {
  const seen = Promise.withResolvers<string>();
  const scaling = people.type('alice', withOldPlugin(upgrade.scale), {
    onShown: (shown) => shown.includes('kubectl chain approve') && seen.resolve(shown),
  });
  const id = proposalIn(await Promise.race([seen.promise, scaling]));
  await Promise.all([scaling, people.type('bob', withOldPlugin(upgrade.approveScale).replace('N', id))]);
  await people.must('alice', withOldPlugin(upgrade.status));
  await expectFourReplicas(people, oldVersion);
}

export async function backUp(people: People): Promise<void> {
  await people.type('alice', withOldPlugin(upgrade.backUp));
}

export async function upgradeNodeAndGate(people: People): Promise<void> {
  expect(await people.type('alice', upgrade.node)).not.toContain('warning');
  await expectFourReplicas(people, version);
  await people.type('alice', upgrade.gate);
  // Carol has not upgraded her plugin yet.
  expect(await people.must('carol', 'old-plugin proposals')).toMatch(/OPEN.*shop\/menu/);
}

export async function activateRules(people: People): Promise<void> {
  await decide(people, upgrade.proposeRules, upgrade.approveRules);
  expect(await statusOf(people)).toMatchObject({ appVersion: APP_VERSION_NEWEST });
}

export async function nameCommittee(people: People): Promise<void> {
  await decide(people, upgrade.committee);
  // With --yes it offers no exemption, which would end the approvals in `shop`.
  const id = proposalIn(await people.must('alice', `${upgrade.clusterWide} --yes -o name 2>/dev/null`));
  for (const who of ['alice', 'bob']) await people.must(who, `kubectl chain approve ${id} --yes`);
  expect(await people.must('bob', 'kubectl chain policies')).toContain('cluster-wide');
}

export async function check(people: People): Promise<void> {
  for (const command of [upgrade.status, upgrade.check, upgrade.findings, upgrade.backUpAgain])
    await people.type('alice', command);
  expect(await jsonOf(people, upgrade.findings)).toMatchObject({ items: [] });
}

export async function restore(people: People, file: string, rules: number): Promise<void> {
  const command = upgrade.restore.replace('before-upgrade.tar.gz', file).replace('REASON', 'drill');
  expect(await people.type('alice', `! ${command}`)).toContain('BACKUP_ENCRYPTED');
  await people.type('alice', `${command} --identity backup.key`);
  for (const who of MEMBERS) await people.type(who, upgrade.acceptLoss);
  await people.type('alice', upgrade.restoredGate);
  expect(await statusOf(people)).toMatchObject({ appVersion: rules });
  await expectFourReplicas(people, version);
}

/** Under rules 11 the way back is the same, whether or not a restore led there. The old image runs behind both gates. */
export async function goBack(people: People, oldVersion: string): Promise<void> {
  expect(upgrade.oldImage).toBe(upgrade.goBack);
  // The old release has no voting page. It is left on, so that the next upgrade has to bring it back.
  expect(await people.type('alice', `! ${upgrade.goBack}`)).toMatch(
    /node\/acme upgraded[^]*page cannot start[^]*--no-page/,
  );
  await expectFourReplicas(people, oldVersion);
  for (const command of [withOldPlugin(upgrade.status), upgrade.status]) await people.must('bob', command);
  await people.type('alice', withOldPlugin(upgrade.oldGate));
}
