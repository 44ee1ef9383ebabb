/** Types the steps of docs/operate/upgrade.md, and checks what the page says to expect after each. */
import { expect } from 'vitest';
import { entriesOf } from '../../../cmd/kubectl-chain/core/installed-gate/configurations.ts';
import { pathOf } from '../../../src/change/index.ts';
import { at, textAt } from '../../../src/change/json.ts';
import { APP_VERSION_NEWEST } from '../../../src/ledger/index.ts';
import type { JsonObject } from '../../../src/types/json.ts';
import { version } from '../../../src/version.ts';
import { upgrade } from '../../install/default/readme.ts';
import type { People } from '../../install/people.ts';
import { decide, jsonOf, MEMBERS, proposalIn } from './work.ts';

const [DECIDING, CONFIRMING] = ['a.gate.kubectl-chain.dev', 'a.confirm.gate.kubectl-chain.dev'];

const withOldPlugin = (command: string): string => command.replace('kubectl chain', 'old-plugin');

const statusOf = (people: People) => jsonOf<{ appVersion: number; warnings: string[] }>(people, upgrade.status);

const nodeVersion = (people: People): Promise<string> =>
  people.must('alice', 'kubectl exec acme-0 -n chain -c node -- chain-node --version');

async function readyReplicas(people: People): Promise<number> {
  return Number(
    await people.must('alice', 'kubectl get statefulset/acme -n chain -o jsonpath={.status.readyReplicas}'),
  );
}

async function gateEntry(people: People, name: string): Promise<JsonObject | undefined> {
  const gate = await jsonOf<JsonObject>(people, 'kubectl get validatingwebhookconfiguration/kubectl-chain', 'alice');
  return entriesOf(gate).find((entry) => entry['name'] === name);
}

/** Sends the node an empty request at the entry's path. It answers 403 to a wrong secret, and otherwise 400. */
async function acceptsSecretOf(people: People, entry: JsonObject = {}): Promise<boolean> {
  const port = Number(at(entry, 'clientConfig', 'service', 'port'));
  const host = ['name', 'namespace'].map((part) => textAt(entry, 'clientConfig', 'service', part)).join('.');
  const ca = `<(echo ${textAt(entry, 'clientConfig', 'caBundle')} | base64 -d)`;
  const curl = `curl -sS --noproxy '*' --cacert ${ca} --json {} -o /dev/null -w %{http_code}`;
  const status = await people.must('alice', `${curl} https://${host}.svc:${port}${pathOf(entry)}`);
  expect(['400', '403']).toContain(status);
  return status === '400';
}

export async function backUp(people: People, oldVersion: string): Promise<void> {
  // The page tells users of 0.3 to take the new plugin, because theirs can fail to receive the archive.
  await people.type('alice', oldVersion === '0.3.0' ? upgrade.backUp : withOldPlugin(upgrade.backUp));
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

/** For a gate from before rules 11. Bob may not edit the gate, so his vote for the new rules has left the secret to Alice. */
export async function replaceSecret(people: People): Promise<void> {
  const secretWarnings = async () =>
    (await statusOf(people)).warnings.filter((line) => /secret.*kubectl chain install/.test(line));
  const before = await gateEntry(people, DECIDING);
  expect(await secretWarnings()).toHaveLength(1);
  expect(await gateEntry(people, CONFIRMING)).toBeUndefined();
  expect(await acceptsSecretOf(people, before)).toBe(true);

  await people.type('alice', upgrade.gate);
  expect(await acceptsSecretOf(people, before)).toBe(false);
  const deciding = await gateEntry(people, DECIDING);
  expect(await acceptsSecretOf(people, deciding)).toBe(true);
  expect(deciding).toMatchObject({ failurePolicy: 'Ignore' });
  expect(await gateEntry(people, CONFIRMING)).toMatchObject({
    failurePolicy: 'Fail',
    clientConfig: { service: { path: '/confirm' } },
  });
  expect(await secretWarnings()).toEqual([]);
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
