/** Chains with rules that the plugin no longer serves, in front of a real API server. */
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { expect, onTestFinished, test } from 'vitest';
import { parse, parseDocument } from 'yaml';
import { startCluster, type Cluster } from '../../tools/control-plane/cluster.ts';
import { freePorts } from '../../tools/control-plane/ports.ts';
import { ROOT } from '../../tools/playground/paths.ts';
import { mustRun } from '../../tools/playground/run-command.ts';
import { runChainNode } from '../fault/harness/node-run.ts';
import {
  expectNeedsUpgrade,
  expectOpens,
  expectReadable,
  expectUpgrades,
  expectVerifies,
  status,
  WAIT,
} from './checks.ts';
import { StoredState } from './state.ts';

const SIGNED = ['--key=alice', '--yes'];
const GATES = '/apis/admissionregistration.k8s.io/v1/validatingwebhookconfigurations';
const PORT_FORWARD = '/api/v1/namespaces/default/pods/node/portforward';
/** The stored chains have two webhooks. The first node of each serves it here. */
const HOOKS = { a: 'alpha', b: 'gamma' };

interface Site {
  readonly cluster: Cluster;
  /** By the name of the webhook. */
  readonly urls: ReadonlyMap<string, string>;
}

/** Starts an API server, and adds a webhook for it to the configuration of two nodes. */
async function connect(state: StoredState): Promise<Site> {
  const ports = await freePorts(Object.keys(HOOKS).length);
  const hosts = ports.map((port) => `127.0.0.1:${port}`);
  const dir = mkdtempSync(join(tmpdir(), 'kubectl-chain-released-'));
  const users = [{ name: 'alice', groups: [], role: 'cluster-admin' }];
  const cluster = await startCluster({ dir, users, webhookHosts: hosts });
  onTestFinished(async () => {
    await cluster.stop();
    rmSync(dir, { recursive: true });
  });
  state.cluster = cluster;
  for (const [i, org] of Object.values(HOOKS).entries()) {
    const file = join(state.folder, 'orgs', org, 'node.yaml');
    const config = parseDocument(readFileSync(file, 'utf8'));
    const tls = { key: 'node/tls/webhook.key', certificate: 'node/tls/webhook.crt' };
    config.set('webhook', { listen: hosts[i], ...tls, clientCa: cluster.webhookClientCaFile });
    config.set('cluster', { name: 'main' });
    writeFileSync(file, config.toString());
  }
  return { cluster, urls: new Map(Object.keys(HOOKS).map((hook, i) => [hook, `https://${hosts[i]}/admit`])) };
}

async function create({ cluster }: Site, path: string, body: object): Promise<void> {
  const { status: code, text } = await cluster.request(path, { method: 'POST', body }, 'alice');
  expect(code, text).toBe(201);
}

/** Installs the entries of release 0.1, which fail closed for everything. Needs the git history. */
async function installFirstGate(state: StoredState, site: Site): Promise<void> {
  const shown = await mustRun('git', ['show', 'ea7cba1:manifests/base/webhook-configuration.yaml'], { cwd: ROOT });
  const gate = parse(shown.stdout) as { webhooks: [object] };
  const caBundle = readFileSync(state.authorityFile, 'base64');
  const webhooks = [...site.urls].map(([hook, url]) => ({
    ...gate.webhooks[0],
    name: `${hook}.gate.kubectl-chain.dev`,
    clientConfig: { url, caBundle },
  }));
  await create(site, GATES, { ...gate, webhooks });
}

/** Without a kubelet, a port-forward that the gate has admitted fails because its Pod runs nowhere. */
const portForward = async ({ cluster }: Site): Promise<string> =>
  (await cluster.request(PORT_FORWARD, { method: 'POST' }, 'alice')).text;

/** Alice's Deployment in this namespace is refused. Returns the name of the proposal that the refusal has opened. */
async function refusedDeployment(state: StoredState, site: Site, namespace: string, name: string): Promise<string> {
  const request = { method: 'POST', body: deployment(name) };
  const { text } = await site.cluster.request(deploymentsIn(namespace), request, 'alice');
  expect(text).toContain('GOVERNANCE_VOTES_REQUIRED');
  const ids = await state.output('proposals', '-o=jsonpath={.items[*].id}');
  return `proposal/${Math.max(...ids.split(' ').map(Number))}`;
}

const deploymentsIn = (namespace: string): string => `/apis/apps/v1/namespaces/${namespace}/deployments`;

function deployment(name: string): object {
  const labels = { app: name };
  const template = { metadata: { labels }, spec: { containers: [{ name, image: 'nginx:1' }] } };
  return { metadata: { name }, spec: { selector: { matchLabels: labels }, template } };
}

async function expectGoverns(state: StoredState, site: Site, namespace: string, name: string): Promise<void> {
  const proposal = await refusedDeployment(state, site, namespace, name);
  for (const member of ['bob', 'carol']) await state.output('approve', proposal, `--key=${member}`, '--yes');
  await create(site, deploymentsIn(namespace), deployment(name));
}

async function install(state: StoredState, { urls }: Site): Promise<void> {
  const hooks = [...urls].map(([hook, url]) => `--hook=${hook}=${url}`);
  await state.output('install', ...hooks, `--webhook-ca=${state.authorityFile}`, '--yes');
}

/** The chain can be read, exported, verified and backed up. Other commands change neither the chain nor the gate. */
async function expectOnlyReads(state: StoredState, { cluster }: Site, rules: number): Promise<void> {
  await expectOpens(state);
  await expectReadable(state);
  const [config = ''] = state.configs;
  const archive = join(dirname(config), 'backup.tar.gz');
  expect(await runChainNode(['backup', `--config=${config}`, `--archive=${archive}`])).toMatchObject({ code: 0 });

  const untouched = async () => [
    await state.output('proposals'),
    JSON.parse((await cluster.request(GATES)).text).items,
  ];
  const before = await untouched();
  await expectNeedsUpgrade(state, 'install', '--yes');
  await expectNeedsUpgrade(state, 'check');
  await expectNeedsUpgrade(state, 'propose', 'govern', 'default', ...SIGNED);
  await expectNeedsUpgrade(state, 'brake', '--namespace=default', '--reason=outage', ...SIGNED);
  await expectNeedsUpgrade(state, 'apply', '1');
  expect(await untouched()).toEqual(before);
  expect((await status(state)).appVersion).toBe(rules);
}

test('P9: a chain of rules 1 whose gate fails closed keeps deciding, and reaches the newest rules by one vote', () =>
  StoredState.use('ea7cba1', async (state) => {
    const site = await connect(state);
    await create(site, '/api/v1/namespaces', { metadata: { name: 'prod-shop' } });
    await create(site, '/api/v1/namespaces/default/serviceaccounts', { metadata: { name: 'default' } });
    const pod = { metadata: { name: 'node' }, spec: { containers: [{ name: 'node', image: 'kubectl-chain:1' }] } };
    await create(site, '/api/v1/namespaces/default/pods', pod);
    await installFirstGate(state, site);
    // Members reach a node in a pod by port-forward, so they can vote only if the old chain admits one.
    await expect.poll(() => portForward(site), WAIT).toContain('failed calling webhook');

    await expectOnlyReads(state, site, 1);
    expect(await portForward(site)).toContain('does not have a host assigned');
    const waiting = await refusedDeployment(state, site, 'prod-shop', 'early');
    await expectNeedsUpgrade(state, 'approve', waiting, '--key=bob', '--yes');

    await expectUpgrades(state);
    expect(await portForward(site)).toContain('does not have a host assigned');
    await expectGoverns(state, site, 'prod-shop', 'behind-the-old-gate');
    await install(state, site);
    await expectGoverns(state, site, 'prod-shop', 'behind-the-new-gate');
  }));

test('P9: a restored backup of rules 10 reaches the newest rules by one vote, and governs a new cluster', () =>
  StoredState.use('a943ee48', async (state) => {
    const [config = ''] = state.configs;
    for (const lost of ['data', 'node/keys']) rmSync(join(dirname(config), lost), { recursive: true });
    const stored = join(import.meta.dirname, 'a943ee48');
    const backup = [`--from=${join(stored, 'backup.tar.gz.age')}`, `--identity=${join(stored, 'backup.identity')}`];
    const { code, stderr } = await runChainNode(['restore', `--config=${config}`, ...backup]);
    expect(code, stderr).toBe(0);
    await state.renewCertificates();
    const site = await connect(state);
    await create(site, '/api/v1/namespaces', { metadata: { name: 'shop' } });

    await expectOnlyReads(state, site, 10);
    await expectVerifies(state, 'period');

    await expectUpgrades(state);
    await install(state, site);
    await expectGoverns(state, site, 'shop', 'web');
  }));
