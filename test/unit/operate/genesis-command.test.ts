import { execFile } from 'node:child_process';
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { expect, onTestFinished, test } from 'vitest';
import { parse, stringify } from 'yaml';
import { committeePlan } from '../../../cmd/kubectl-chain/configuration/committee/genesis-plan.ts';
import { makeGenesis } from '../../../src/operate/genesis-command.ts';
import { APP_VERSION_NEWEST, type LoadedGenesis } from '../../../src/ledger/index.ts';
import { found } from '../../fault/harness/founding.ts';

test('a plan may name the first operators of a cluster; without them the genesis is the same as before', async () => {
  const dir = mkdtempSync(join(tmpdir(), 'kubectl-chain-genesis-'));
  onTestFinished(() => rmSync(dir, { recursive: true, force: true }));
  const { layout, genesisHash, members } = await found(dir, 1, [7_000, 7_001, 7_002, 7_003], { profile: 'single' });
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

test('a plan of version 2 may limit the gate to some namespaces; one of version 1 may not', async () => {
  const dir = mkdtempSync(join(tmpdir(), 'kubectl-chain-genesis-'));
  onTestFinished(() => rmSync(dir, { recursive: true, force: true }));
  const { layout, members } = await found(dir, 1, [7_000, 7_001, 7_002, 7_003], { profile: 'single' });
  const plan = parse(readFileSync(layout.planFile, 'utf8')) as { clusters: object[] };
  const descriptors = members.map(({ org }) => layout.org(org).descriptor);
  const genesisWith = (appVersion: number, namespaces: unknown): Promise<LoadedGenesis> => {
    writeFileSync(layout.planFile, stringify({ ...plan, appVersion, clusters: [{ ...plan.clusters[0], namespaces }] }));
    return makeGenesis(layout.planFile, descriptors);
  };
  expect((await genesisWith(2, ['trial', 'shop'])).genesis.clusters[0]?.namespaces).toEqual(['trial', 'shop']);
  await expect(genesisWith(1, ['trial'])).rejects.toThrow('/clusters/0/namespaces: a gate for selected namespaces');
  for (const bad of [[], ['trial', 'trial'], ['prod-*'], 'trial'])
    await expect(genesisWith(2, bad)).rejects.toThrow(/:\d+:\d+: .*namespaces/s);
});

test('a plan of version 7 may turn receipts on; off gives the same genesis as omitting them', async () => {
  const dir = mkdtempSync(join(tmpdir(), 'kubectl-chain-genesis-'));
  onTestFinished(() => rmSync(dir, { recursive: true, force: true }));
  const { layout, members } = await found(dir, 1, [7_000, 7_001, 7_002, 7_003], { profile: 'single' });
  const plan = parse(readFileSync(layout.planFile, 'utf8')) as object;
  const descriptors = members.map(({ org }) => layout.org(org).descriptor);
  const genesisWith = (appVersion: number, params: object): Promise<LoadedGenesis> => {
    writeFileSync(layout.planFile, stringify({ ...plan, appVersion, params }));
    return makeGenesis(layout.planFile, descriptors);
  };
  const { params } = (await genesisWith(7, { receipts: true, blockTxsMax: 77 })).genesis;
  expect(params).toMatchObject({ receipts: true, blockTxsMax: 77 });
  expect((await genesisWith(7, { receipts: false })).hash).toBe((await genesisWith(7, {})).hash);
  await expect(genesisWith(5, { receipts: true })).rejects.toThrow('receipts needs appVersion 7');
  await expect(genesisWith(6, { receipts: false })).rejects.toThrow('receipts needs appVersion 7');
  for (const bad of [{ receipts: 1 }, { receipt: true }, { blockTxsMax: true }])
    await expect(genesisWith(7, bad)).rejects.toThrow(/:\d+:\d+: .*params/s);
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

test('P9: a plan without a version gives the genesis of version 1, and the command says what to add', async () => {
  const dir = mkdtempSync(join(tmpdir(), 'kubectl-chain-genesis-'));
  onTestFinished(() => rmSync(dir, { recursive: true, force: true }));
  const { layout, members } = await found(dir, 1, [7_000, 7_001, 7_002, 7_003], {
    profile: 'single',
    plan: { appVersion: 1 },
  });
  const { appVersion: _version, ...plan } = parse(readFileSync(layout.planFile, 'utf8')) as { appVersion: number };
  const descriptors = members.map(({ org }) => layout.org(org).descriptor);
  const warnings: string[] = [];
  const { hash } = await makeGenesis(layout.planFile, descriptors, (text) => warnings.push(text));
  expect(warnings).toEqual([]);

  writeFileSync(layout.planFile, stringify(plan));
  const command = join(import.meta.dirname, '..', '..', '..', 'cmd', 'chain-node.ts');
  const files = ['--plan', layout.planFile, '--descriptor', ...descriptors, '--out', join(dir, 'unversioned.json')];
  const { stdout, stderr } = await promisify(execFile)(process.execPath, [command, 'genesis', ...files]);
  expect(JSON.parse(stdout)).toMatchObject({ genesisHash: hash });
  expect(stderr).toContain(`warning: ${layout.planFile}: the plan has no appVersion`);
  expect(stderr).toContain(`add "appVersion: ${APP_VERSION_NEWEST}"`);
});

test('a condition of the plan that does not compile is refused with its line, also under earlier rules', async () => {
  const dir = mkdtempSync(join(tmpdir(), 'kubectl-chain-genesis-'));
  onTestFinished(() => rmSync(dir, { recursive: true, force: true }));
  const { layout, members } = await found(dir, 1, [7_000, 7_001, 7_002, 7_003], { profile: 'single' });
  const plan = parse(readFileSync(layout.planFile, 'utf8')) as object;
  const spec = { clusters: ['*'], match: [{}], when: "has(object.spec) == 'true'", require: { approvals: 1 } };
  const text = stringify({ ...plan, appVersion: 5, policies: [{ name: 'p', spec }] });
  writeFileSync(layout.planFile, text);
  const line = text.split('\n').findIndex((one) => one.includes('when:')) + 1;
  const descriptors = members.map(({ org }) => layout.org(org).descriptor);
  await expect(makeGenesis(layout.planFile, descriptors)).rejects.toThrow(
    new RegExp(`:${line}:\\d+: .*to bool and string`),
  );
});
