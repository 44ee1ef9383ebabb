import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, onTestFinished, test } from 'vitest';
import { parse, stringify } from 'yaml';
import { committeePlan } from '../../../cmd/kubectl-chain/configuration/committee/genesis-plan.ts';
import { makeGenesis } from '../../../src/operate/genesis-command.ts';
import { APP_VERSION_OLDEST_SERVED } from '../../../src/types/rules.ts';
import { APP_VERSION_NEWEST, type LoadedGenesis } from '../../../src/ledger/index.ts';
import { found } from '../../fault/harness/founding.ts';

test('a plan may name the first operators of a cluster; without them the genesis is the same as before', async () => {
  const dir = mkdtempSync(join(tmpdir(), 'kubectl-chain-genesis-'));
  onTestFinished(() => rmSync(dir, { recursive: true, force: true }));
  const { layout, genesisHash, members } = await found(dir, 1, [7_000, 7_001, 7_002, 7_003], {
    profile: 'single',
    plan: { receipts: true },
  });
  const plan = parse(readFileSync(layout.planFile, 'utf8')) as { clusters: object[] };
  const genesisWith = (operators: readonly object[]): Promise<LoadedGenesis> => {
    writeFileSync(layout.planFile, stringify({ ...plan, clusters: [{ ...plan.clusters[0], operators }] }));
    return makeGenesis(
      layout.planFile,
      members.map(({ org }) => layout.org(org).descriptor),
    );
  };
  const cni = { user: 'cni', operations: ['CREATE'], group: 'x.io', resources: ['blocks'], reason: 'r' };
  expect((await genesisWith([])).hash).toBe(genesisHash);
  expect((await genesisWith([cni])).genesis.clusters[0]?.operators).toEqual([cni]);
  const controller = { ...cni, user: 'system:serviceaccount:kube-system:deployment-controller' };
  await expect(genesisWith([controller])).rejects.toThrow('whose permissions are built in');
  await expect(genesisWith([{ ...cni, resources: ['*'] }])).rejects.toThrow('not the exact name of a resource');
});

test('a plan may limit the gate to some namespaces', async () => {
  const dir = mkdtempSync(join(tmpdir(), 'kubectl-chain-genesis-'));
  onTestFinished(() => rmSync(dir, { recursive: true, force: true }));
  const { layout, members } = await found(dir, 1, [7_000, 7_001, 7_002, 7_003], { profile: 'single' });
  const plan = parse(readFileSync(layout.planFile, 'utf8')) as { clusters: object[] };
  const descriptors = members.map(({ org }) => layout.org(org).descriptor);
  const genesisWith = (namespaces: unknown): Promise<LoadedGenesis> => {
    writeFileSync(layout.planFile, stringify({ ...plan, clusters: [{ ...plan.clusters[0], namespaces }] }));
    return makeGenesis(layout.planFile, descriptors);
  };
  expect((await genesisWith(['trial', 'shop'])).genesis.clusters[0]?.namespaces).toEqual(['trial', 'shop']);
  for (const bad of [[], ['trial', 'trial'], ['prod-*'], 'trial'])
    await expect(genesisWith(bad)).rejects.toThrow(/:\d+:\d+: .*namespaces/s);
});

test('every new chain has receipts, and a plan cannot turn them off', async () => {
  const dir = mkdtempSync(join(tmpdir(), 'kubectl-chain-genesis-'));
  onTestFinished(() => rmSync(dir, { recursive: true, force: true }));
  const { layout, members } = await found(dir, 1, [7_000, 7_001, 7_002, 7_003], { profile: 'single' });
  const plan = parse(readFileSync(layout.planFile, 'utf8')) as object;
  const descriptors = members.map(({ org }) => layout.org(org).descriptor);
  const genesisWith = (params: object): Promise<LoadedGenesis> => {
    writeFileSync(layout.planFile, stringify({ ...plan, params }));
    return makeGenesis(layout.planFile, descriptors);
  };
  expect((await genesisWith({ blockTxsMax: 77 })).genesis.params).toMatchObject({ receipts: true, blockTxsMax: 77 });
  expect((await genesisWith({ receipts: true })).hash).toBe((await genesisWith({})).hash);
  await expect(genesisWith({ receipts: false })).rejects.toThrow(/:\d+:\d+: .*every new chain has receipts/);
  for (const bad of [{ receipts: 1 }, { receipt: true }, { blockTxsMax: true }])
    await expect(genesisWith(bad)).rejects.toThrow(/:\d+:\d+: .*params/s);
});

test('the plan of the manual makes a genesis', async () => {
  const dir = mkdtempSync(join(tmpdir(), 'kubectl-chain-genesis-'));
  onTestFinished(() => rmSync(dir, { recursive: true, force: true }));
  const ports = Array.from({ length: 16 }, (_, i) => 7_000 + i);
  const { layout, members } = await found(dir, 4, ports);
  const manual = readFileSync(join(import.meta.dirname, '..', '..', '..', 'docs', 'install', 'manual.md'), 'utf8');
  const [, plan = ''] = /```yaml\n([\s\S]*?kind: GenesisPlan[\s\S]*?)```/.exec(manual) ?? [];
  // The same text as that of `init`.
  expect(plan).toBe(committeePlan(['alpha', 'beta', 'gamma', 'delta'], '2026-01-01T00:00:00Z'));
  writeFileSync(layout.planFile, plan.replace('# {cluster: main, user: alice', '{cluster: main, user: alice'));
  const descriptors = members.map(({ org }) => layout.org(org).descriptor);
  await expect(makeGenesis(layout.planFile, descriptors)).resolves.toMatchObject({
    genesis: { appVersion: APP_VERSION_NEWEST },
  });
});

test('a policy of the plan that can match nothing causes a warning with its line, and the genesis is still created', async () => {
  const dir = mkdtempSync(join(tmpdir(), 'kubectl-chain-genesis-'));
  onTestFinished(() => rmSync(dir, { recursive: true, force: true }));
  const { layout, members } = await found(dir, 1, [7_000, 7_001, 7_002, 7_003], { profile: 'single' });
  const plan = parse(readFileSync(layout.planFile, 'utf8')) as object;
  const spec = { clusters: ['production'], match: [{}], require: { approvals: 1 } };
  writeFileSync(layout.planFile, stringify({ ...plan, policies: [{ name: 'p', spec }] }));
  const descriptors = members.map(({ org }) => layout.org(org).descriptor);
  const warnings: string[] = [];
  const { genesis } = await makeGenesis(layout.planFile, descriptors, (text) => warnings.push(text));
  expect(genesis.policies).toHaveLength(1);
  expect(warnings).toEqual([expect.stringMatching(/:\d+:\d+: policy p: it can never match: there is no cluster/)]);
});

test('a plan gives the newest rules by default, may name those of the last release, and no older ones', async () => {
  const dir = mkdtempSync(join(tmpdir(), 'kubectl-chain-genesis-'));
  onTestFinished(() => rmSync(dir, { recursive: true, force: true }));
  const { layout, members } = await found(dir, 1, [7_000, 7_001, 7_002, 7_003], { profile: 'single' });
  const plan = parse(readFileSync(layout.planFile, 'utf8')) as object;
  const descriptors = members.map(({ org }) => layout.org(org).descriptor);
  const rulesOf = async (appVersion: number | undefined): Promise<number> => {
    writeFileSync(layout.planFile, stringify({ ...plan, appVersion }));
    return (await makeGenesis(layout.planFile, descriptors)).genesis.appVersion;
  };
  expect(await rulesOf(undefined)).toBe(APP_VERSION_NEWEST);
  expect((await makeGenesis(layout.planFile, descriptors)).genesis.orgs[0]?.committee).toEqual(['alice']);
  expect(await rulesOf(APP_VERSION_OLDEST_SERVED)).toBe(APP_VERSION_OLDEST_SERVED);
  expect((await makeGenesis(layout.planFile, descriptors)).genesis.orgs[0]).not.toHaveProperty('committee');
  await expect(rulesOf(APP_VERSION_OLDEST_SERVED - 1)).rejects.toThrow(
    /:\d+:\d+: .*appVersion.*cannot use rules older than version \d+; remove this line/,
  );
});

test('a condition of the plan that does not compile is refused with its line', async () => {
  const dir = mkdtempSync(join(tmpdir(), 'kubectl-chain-genesis-'));
  onTestFinished(() => rmSync(dir, { recursive: true, force: true }));
  const { layout, members } = await found(dir, 1, [7_000, 7_001, 7_002, 7_003], { profile: 'single' });
  const plan = parse(readFileSync(layout.planFile, 'utf8')) as object;
  const spec = { clusters: ['*'], match: [{}], when: "has(object.spec) == 'true'", require: { approvals: 1 } };
  const text = stringify({ ...plan, policies: [{ name: 'p', spec }] });
  writeFileSync(layout.planFile, text);
  const line = text.split('\n').findIndex((one) => one.includes('when:')) + 1;
  const descriptors = members.map(({ org }) => layout.org(org).descriptor);
  await expect(makeGenesis(layout.planFile, descriptors)).rejects.toThrow(
    new RegExp(`:${line}:\\d+: .*to bool and string`),
  );
});
