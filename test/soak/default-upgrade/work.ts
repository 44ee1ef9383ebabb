/** What a company does with the old release, and must be able to continue after the upgrade. `init` makes Alice the deployer of `shop`. */
import { generateIdentity, identityToRecipient } from 'age-encryption';
import { expect } from 'vitest';
import type { JsonObject } from '../../../src/types/json.ts';
import { startWriter } from '../../install/default/writer.ts';
import type { Site } from '../../install/outages.ts';
import type { People } from '../../install/people.ts';

export const MEMBERS = ['alice', 'bob', 'carol'];

type Plugin = 'old-plugin' | 'kubectl chain';

export interface Pending {
  /** Has Alice's vote only. */
  readonly open: string;
  /** Approved, but not applied. */
  readonly unused: string;
}

export type LogRecord = JsonObject & { readonly index: number };

export const proposalIn = (screen: string): string => /proposal\/(\d+)/.exec(screen)?.[1] ?? '';

/** Notes go to stderr, and are only shown if the command fails. */
export async function jsonOf<Shape>(people: People, command: string, who = 'bob'): Promise<Shape> {
  return JSON.parse(await people.must(who, `${command} -o json 2>notes || { cat notes; false; }`)) as Shape;
}

/** Gives Alice the file `backup.key`, and returns the flag of `init` for it. */
export async function encryptBackups(people: People): Promise<string> {
  const identity = await generateIdentity();
  await people.must('alice', `echo ${identity} > backup.key`);
  return `--set 'backup.recipients=[${await identityToRecipient(identity)}]'`;
}

export async function install(people: People, flags: string): Promise<void> {
  for (const who of ['bob', 'carol']) await people.must(who, `old-plugin keys generate ${who} --org acme`);
  const users = MEMBERS.map((who) => `${who}=${who}@acme.example`).join(' ');
  const members = `--member bob.descriptor.json carol.descriptor.json --kube-user ${users}`;
  await people.must('alice', `old-plugin init acme --me alice --govern shop ${members} ${flags} --yes`);
  for (const who of ['bob', 'carol']) await people.must(who, 'old-plugin join production.invitation.json --yes');
}

/** Proposes a change as the first voter, and returns the number of the proposal. */
async function propose(
  people: People,
  plugin: Plugin,
  change: string,
  voters: readonly [string, ...string[]],
): Promise<string> {
  const id = proposalIn(await people.must(voters[0], `${plugin} propose change --yes -o name ${change} 2>/dev/null`));
  for (const who of voters) await people.must(who, `${plugin} vote ${id} --approve --yes`);
  return id;
}

/** Writes the manifest of a ConfigMap, and returns the flag that names it. */
export async function manifest(people: People, who: string, name: string, flags = '-n shop'): Promise<string> {
  await people.must(who, `kubectl create configmap ${name} ${flags} --dry-run=client -o yaml > ${name}.yaml`);
  return `-f ${name}.yaml`;
}

const valueOf = (people: People, name: string, key: string): Promise<string> =>
  people.must('bob', `kubectl get configmap/${name} -n shop -o jsonpath={.data.${key}}`);

export async function leavePending(people: People): Promise<Pending> {
  return {
    open: await propose(people, 'old-plugin', await manifest(people, 'alice', 'menu'), ['alice']),
    unused: await propose(people, 'old-plugin', await manifest(people, 'alice', 'hours'), ['alice', 'bob']),
  };
}

export async function finishPending(people: People, { open, unused }: Pending): Promise<void> {
  expect(await people.type('alice', '! kubectl create -f menu.yaml')).toContain(`approve ${open}`);
  await people.type('carol', `kubectl chain approve ${open}`);
  for (const id of [open, unused]) {
    await people.type('alice', `kubectl chain apply ${id}`);
    await people.must('bob', `kubectl chain wait ${id} --for=executed`);
  }
  await people.must('bob', 'kubectl get configmap menu hours -n shop');
}

/** Bob proposes and applies it, so that Alice can roll it back only because she is a deployer. */
export async function changePrices(people: People): Promise<void> {
  const change = await manifest(people, 'bob', 'prices', '-n shop --from-literal=tea=4');
  const id = await propose(people, 'old-plugin', change, ['bob', 'carol']);
  await people.must('bob', `old-plugin apply ${id} --yes && old-plugin wait ${id} --for=executed`);
}

export async function rollBackPrices(people: People): Promise<void> {
  const rollBack = `kubectl patch configmap/prices -n shop -p '{"data": {"tea": "3"}}'`;
  expect(await people.must('carol', `! ${rollBack}`)).toContain('GOVERNANCE_');
  expect(await valueOf(people, 'prices', 'tea')).toBe('4');
  await people.must('alice', rollBack);
  expect(await valueOf(people, 'prices', 'tea')).toBe('3');
}

async function releaseChart(people: People, plugin: Plugin, price: number): Promise<void> {
  const helm = `upgrade --install cart ./cart -n shop --set price=${price}`;
  const id = await propose(people, plugin, `--helm -- ${helm}`, ['alice', 'bob']);
  await people.must(
    'alice',
    `${plugin} wait ${id} --for=approved && helm ${helm} && ${plugin} wait ${id} --for=executed`,
  );
}

export async function installChart(people: People): Promise<void> {
  const files = {
    'Chart.yaml': '{apiVersion: v2, name: cart, version: 1.0.0}',
    'templates/cart.yaml':
      'apiVersion: v1\nkind: ConfigMap\nmetadata: {name: cart}\ndata: {price: "{{ .Values.price }}"}',
  };
  for (const [name, text] of Object.entries(files))
    await people.must('alice', `mkdir -p cart/templates && echo '${text}' > cart/${name}`);
  for (const price of [1, 2]) await releaseChart(people, 'old-plugin', price);
}

/** The rollback that voters read before the upgrade still works, and so do the next release and its rollback. */
export async function continueChart(people: People): Promise<void> {
  const price = () => valueOf(people, 'cart', 'price');
  await people.must('alice', 'helm rollback cart -n shop');
  expect(await price()).toBe('1');
  await releaseChart(people, 'kubectl chain', 3);
  expect(await price()).toBe('3');
  await people.must('alice', 'helm rollback cart -n shop');
  expect(await price()).toBe('1');
}

/** Alice types a command that proposes something, and Bob's vote decides. */
export async function decide(people: People, command: string, approve = 'kubectl chain approve N'): Promise<void> {
  const screen = await people.type('alice', command);
  await people.type('bob', approve.replace('N', proposalIn(screen.slice(screen.lastIndexOf('proposal/')))));
}

export async function expectOnlyDeployers(people: People): Promise<void> {
  const write = 'kubectl create secret generic sh.helm.release.v1.web.v1 --type=helm.sh/release.v1 -n shop';
  expect(await people.type('carol', `! ${write}`)).toContain('--helm');
}

/** The gate refuses a new change, and admits it after two votes. */
export async function expectVotesNeeded(people: People, plugin: Plugin, name: string): Promise<void> {
  const change = await manifest(people, 'alice', name);
  expect(await people.must('alice', `! kubectl create ${change}`)).toContain('GOVERNANCE_VOTES_REQUIRED');
  const id = await propose(people, plugin, change, ['alice', 'bob']);
  await people.must('alice', `${plugin} apply ${id} --yes && ${plugin} wait ${id} --for=executed`);
}

export async function recordsIn(people: People, plugin: Plugin): Promise<readonly LogRecord[]> {
  const list = await jsonOf<{ items: LogRecord[] }>(people, `${plugin} audit -A --raw --all --limit 10000`);
  expect(list).toMatchObject({ truncated: false });
  expect(list.items).not.toEqual([]);
  // A proof leads to the newest root of the log, and the observer's report on a write can arrive later.
  return list.items.map((record) => ({ ...record, proof: null, persisted: null, persistedBy: [] }));
}

/** The log still begins with these records. */
export async function expectRecords(people: People, before: readonly LogRecord[]): Promise<void> {
  const last = Math.max(...before.map(({ index }) => index));
  const now = await recordsIn(people, 'kubectl chain');
  expect(now.filter(({ index }) => index <= last)).toMatchObject(before);
}

/** What an auditor gets for the whole log, offline. */
export async function verifyEvidence(people: People): Promise<{ code: number; out: string }> {
  await people.must('bob', 'rm -rf evidence && kubectl chain export --since 1d --out evidence');
  return people.run('bob', 'kubectl chain verify --bundle evidence --offline');
}

/** A client writes during these steps, under an approval of the old release. It sees no refusal, and the log has each of its writes. */
export async function whileWriting(site: Site, steps: () => Promise<void>): Promise<void> {
  const stop = await startWriter(site, 'old-plugin');
  await steps();
  const writes = await stop();
  expect(writes.filter(({ failure }) => failure !== undefined)).toEqual([]);
  expect(new Set(writes.map(({ namespace }) => namespace))).toEqual(new Set(['shop', 'default']));
  const audit = 'kubectl chain audit configmaps -A --decision ADMITTED --limit 100000';
  const { items } = await jsonOf<{ items: { name: string }[] }>(site.people, audit);
  const recorded = new Set(items.map(({ name }) => name));
  expect(writes.filter(({ name }) => !recorded.has(name))).toEqual([]);
}
