/** What must hold for the state of every release. */
import { mkdtempSync, readFileSync, writeFileSync } from 'node:fs';
import { basename, join } from 'node:path';
import { expect } from 'vitest';
import type { StatusJson } from '../../cmd/kubectl-chain/installation/status/status-json.ts';
import { APP_VERSION_NEWEST } from '../../src/ledger/app-version.ts';
import { SINCE_VERSION, APP_VERSION_OLDEST_SERVED } from '../../src/types/rules.ts';
import { runChainNode } from '../fault/harness/node-run.ts';
import type { StoredState } from './state.ts';

export const WAIT = { timeout: 120_000, interval: 500 };

const POLICY = `apiVersion: kubectl-chain.dev/v1alpha1
kind: ChangePolicy
metadata: {name: later}
spec:
  clusters: ["*"]
  match: [{operations: [DELETE], resources: [{group: "", resource: configmaps}]}]
  require: {approvals: 1, excludeAuthor: org}
  deadlines: {voting: 1h, execution: 1h}
`;

export async function expectFsckPasses(state: StoredState): Promise<void> {
  const checked = await Promise.all(state.configs.map((config) => runChainNode(['fsck', '--config', config])));
  expect(checked.filter(({ code }) => code !== 0)).toEqual([]);
}

/** The data passes `fsck`, the nodes start on it, and the client reads what the release printed. */
export async function expectOpens(state: StoredState): Promise<void> {
  await expectFsckPasses(state);
  await state.start();
  await expectOfEveryNode(state, { ready: true, notReady: [] });
  await expectRecords(state);
  expect(await listed(state, 'policies')).toMatchObject(state.expected('policies'));
}

/** No webhook runs here, so a gate with an open zone must report a gap, and nothing else. */
export async function expectHealthy(state: StoredState): Promise<void> {
  if (state.genesis.clusters.some(({ failClosed }) => failClosed === 'governed')) {
    const reasons = [expect.stringContaining('has a gap in its records since')];
    await expect.poll(() => status(state), WAIT).toMatchObject({ health: 'degraded', reasons });
  } else await state.output('status', '--wait-for=healthy', '--timeout=60s');
}

/** The bundle that the release exported into this directory still verifies. */
export async function expectVerifies(state: StoredState, bundle: string): Promise<void> {
  const dir = join(state.folder, bundle);
  const pinned = ['--offline', `--genesis=${readFileSync(`${dir}.genesis`, 'utf8').trim()}`];
  expect(await state.output('verify', `--bundle=${dir}`, ...pinned, '-o=jsonpath={.outcome}'), bundle).toBe('MATCH');
}

/** Commands that must work on every chain. */
const READING = [
  ...['proposals', 'releases', 'tasks', 'blocks', 'show proposal/1 --key=alice', 'whoami --key=alice'],
  ...['clusters --cluster-name=main', 'bindings --cluster-name=main', 'members', 'validators', 'params', 'engine'],
];

/** The chain can be read and exported, and its export verifies. */
export async function expectReadable(state: StoredState): Promise<void> {
  for (const command of READING) await state.output(...command.split(' '));
  await state.output('show', String(state.expected('audit')[0]?.['index']));
  const out = mkdtempSync(join(state.folder, 'export-'));
  const genesis = await state.output('export', '--since=2001-01-01', `--out=${out}`, '-o=jsonpath={.genesis}');
  writeFileSync(`${out}.genesis`, genesis);
  await expectVerifies(state, basename(out));
}

/** The command prints nothing but the error that asks for the upgrade. */
export async function expectNeedsUpgrade(state: StoredState, ...words: readonly string[]): Promise<void> {
  const { code, shown } = await state.chain(...words);
  expect({ code, shown }, words.join(' ')).toEqual({
    code: 1,
    shown: expect.stringMatching(/^error: .* \[CLI_OLD_RULES\]\n.*kubectl chain propose upgrade.*\n$/),
  });
}

/** The committee votes for the newest rules if it lacks them, and decides under those, with receipts. Only the last release can decide before. */
export async function expectUpgrades(state: StoredState): Promise<void> {
  const file = join(state.folder, 'policy.yaml');
  writeFileSync(file, POLICY);
  const { appVersion } = await status(state);
  if (appVersion >= APP_VERSION_OLDEST_SERVED) await decide(state, 'policy', '-f', file);
  else await expectNeedsUpgrade(state, 'propose', 'policy', '-f', file, '--key=alice', '--yes');

  // That version always has receipts, and no upgrade takes them away.
  const hadReceipts = appVersion === SINCE_VERSION.epochs || state.genesis.params.receipts === true;
  if (appVersion < APP_VERSION_NEWEST) await decide(state, 'upgrade');
  expect((await status(state)).appVersion).toBe(APP_VERSION_NEWEST);
  expect(await state.output('params')).toMatch(new RegExp(`receipts +${hadReceipts}`));
  if (!hadReceipts) await decide(state, 'receipts');
  expect(await state.output('params')).toMatch(/receipts +true/);
  writeFileSync(file, `${POLICY}  mode: warn\n`);
  await decide(state, 'policy', '-f', file);

  // Three nodes are a quorum, so the votes do not show that the fourth has followed.
  await expectOfEveryNode(state, { ready: true, rules: { inForce: APP_VERSION_NEWEST } });
  await expectRecords(state);
}

/** Whatever the exit code, which tells the health. */
export async function status(state: StoredState): Promise<StatusJson> {
  const { stdout, stderr } = await state.chain('status', '-o=json');
  if (stdout === '') throw new Error(`${stderr}\n${state.logs}`);
  return JSON.parse(stdout) as StatusJson;
}

async function expectOfEveryNode(state: StoredState, expected: object): Promise<void> {
  await expect.poll(async () => (await status(state)).nodes, WAIT).toMatchObject(state.configs.map(() => expected));
}

export async function expectRecords(state: StoredState): Promise<void> {
  const records = await listed(state, 'audit', '-A', '--raw', '--limit=1000');
  for (const record of state.expected('audit'))
    expect(records.find(({ index }) => index === record['index'])).toMatchObject(record);
}

async function listed(state: StoredState, ...words: readonly string[]): Promise<readonly Record<string, unknown>[]> {
  return (JSON.parse(await state.output(...words, '-o=json')) as { items: Record<string, unknown>[] }).items;
}

async function decide(state: StoredState, ...what: readonly string[]): Promise<void> {
  const [proposal = ''] = (await state.output('propose', ...what, '--key=alice', '--yes')).split(' ');
  for (const member of ['alice', 'bob', 'carol'])
    await state.output('vote', proposal, '--approve', `--key=${member}`, '--yes');
  await state.output('wait', proposal, '--for=executed', '--timeout=60s');
}
