import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect } from 'vitest';
import type { StatusJson } from '../../cmd/kubectl-chain/installation/status/status-json.ts';
import { APP_VERSION_NEWEST } from '../../src/ledger/index.ts';
import { cacheDir, ensureBinaries } from '../../tools/control-plane/build.ts';
import { NODE, ROOT } from '../../tools/playground/paths.ts';
import { attachPlayground, stopPlayground, type Playground } from '../../tools/playground/playground.ts';
import { shippedNode } from '../../tools/playground/programs.ts';
import { mustRun, succeeded } from '../../tools/playground/run-command.ts';
import { waitFor } from '../fault/harness/wait-for.ts';

const RELEASE = { commit: 'fb6b2fdd', version: '0.6.0', rules: 11 };
const CLIENTS = 4;
const writesPerStep = Number(process.env['SOAK_UPGRADE_WRITES'] ?? 100);
const PROGRESS_TIMEOUT_MS = 300_000;

const POLICY = `apiVersion: kubectl-chain.dev/v1alpha1
kind: ChangePolicy
metadata: {name: accounts}
spec:
  clusters: ["*"]
  match: [{resources: [{group: "", resource: serviceaccounts}]}]
  require: {approvals: 2, excludeAuthor: org}
`;

/** Runs a command of the plugin that must succeed, and returns its output. */
type Plugin = (...args: string[]) => Promise<string>;

/**
 * P8, P9: the last release, built from git, creates a chain in front of a real API server. Under load, its four nodes are upgraded one by one, then
 * the gate, then the rules. Until the last step, members vote and audit with the old plugin. No admitted write is lost, and no finding is raised.
 */
export async function soak(): Promise<Readonly<Record<string, number>>> {
  const folder = mkdtempSync(join(tmpdir(), 'kubectl-chain-upgrade-'));
  const dir = join(folder, 'playground');
  try {
    await startRelease(folder, dir);
    const admitted = await upgrade(await attachPlayground(dir));
    // After a failure, the logs stay.
    rmSync(folder, { recursive: true });
    return { admitted };
  } finally {
    await stopPlayground(dir);
  }
}

async function startRelease(folder: string, dir: string): Promise<void> {
  await ensureBinaries(['etcd', 'kube-apiserver', 'kubectl']);
  await mustRun('git', ['archive', `--output=${join(folder, 'sources.tar')}`, RELEASE.commit], { cwd: ROOT });
  await mustRun('tar', ['-xf', 'sources.tar'], { cwd: folder });
  const options = { cwd: folder, env: { KUBECTL_CHAIN_BINARIES: cacheDir() }, timeoutMs: 1_800_000 };
  await mustRun(NODE, ['tools/bootstrap.mjs', 'playground', 'up', '--dir', dir], options);
}

/** Returns the number of admitted writes. */
async function upgrade(playground: Playground): Promise<number> {
  // kubectl finds the plugin that the release put on the playground's PATH.
  const old: Plugin = async (...args) => succeeded(args, await playground.kubectl('admin', ['chain', ...args])).stdout;
  const current: Plugin = async (...args) => succeeded(args, await playground.chain(null, args)).stdout;
  const program = await shippedNode();
  expect(await old('version', '--client')).toContain(RELEASE.version);
  const policy = join(playground.dir, 'policy.yaml');
  writeFileSync(policy, POLICY);
  await decide(old, 'policy', '-f', policy);

  const load = startLoad(playground);
  try {
    await load.progress();
    for (const [i, { org }] of playground.state.nodes.entries()) {
      await voteAcross(playground, old, org, async () => {
        await playground.stopNode(i);
        // Each of the other three is needed now, whatever its version.
        await load.progress();
        await playground.startNode(i, { program: [program] });
        await old('status', '--wait-for=healthy', '--timeout=50s');
        await load.progress();
      });
    }
    await voteAcross(playground, old, 'gate', async () => {
      await current('install', '--context=admin');
      await load.progress();
    });
    await expectRecorded(old, [...load.admitted]);
    await voteAcross(playground, current, 'rules', async () => {
      if (RELEASE.rules < APP_VERSION_NEWEST) await decide(current, 'upgrade');
      await load.progress();
    });
  } finally {
    await load.stop();
  }

  await expectRecorded(current, load.admitted);
  const { nodes } = JSON.parse(await current('status', '--wait-for=healthy', '--timeout=50s', '-o=json')) as StatusJson;
  expect(nodes).toMatchObject(playground.state.nodes.map(() => ({ rules: { inForce: APP_VERSION_NEWEST } })));
  expect(JSON.parse(await current('audit', '-A', '--findings', '-o=json'))).toMatchObject({ items: [] });
  await playground.stop();
  for (const { org } of playground.state.nodes)
    await mustRun(NODE, [program, 'fsck', '--config', playground.layout.org(org).config]);
  expect(load.failures, 'writes that failed').toEqual([]);
  return load.admitted.length;
}

async function decide(plugin: Plugin, ...what: string[]): Promise<void> {
  const [proposal = ''] = (await plugin('propose', ...what, '--key=alice', '--yes')).split(' ');
  for (const member of ['alice', 'bob', 'carol'])
    await plugin('vote', proposal, '--approve', `--key=${member}`, '--yes');
  await plugin('wait', proposal, '--for=executed', '--timeout=50s');
}

/** A governed change gets one vote before the step and one after it, and is admitted only then. */
async function voteAcross(
  playground: Playground,
  plugin: Plugin,
  name: string,
  step: () => Promise<void>,
): Promise<void> {
  const args = ['create', 'serviceaccount', name];
  const create = () => playground.kubectl('alice', args);
  const { stderr } = await create();
  expect(stderr).toContain('GOVERNANCE_VOTES_REQUIRED');
  const [proposal = ''] = /proposal\/\d+/.exec(stderr) ?? [];
  await plugin('vote', proposal, '--approve', '--key=bob', '--yes');
  await step();
  expect((await create()).stderr).toContain('GOVERNANCE_VOTES_MISSING');
  await plugin('vote', proposal, '--approve', '--key=carol', '--yes');
  succeeded(args, await create());
  process.stderr.write(`upgraded: ${name}\n`);
}

async function expectRecorded(plugin: Plugin, names: readonly string[]): Promise<void> {
  const audit = await plugin(
    'audit',
    'configmaps',
    '--namespace=default',
    '--decision=ADMITTED',
    `--limit=${10 * names.length}`,
    '-o=json',
  );
  const recorded = new Set((JSON.parse(audit) as { items: { name: string }[] }).items.map(({ name }) => name));
  expect(
    names.filter((name) => !recorded.has(name)),
    'admitted writes without a record',
  ).toEqual([]);
}

/** Each client creates one ConfigMap after the other, and repeats none. */
function startLoad({ cluster }: Playground) {
  const admitted: string[] = [];
  const failures: string[] = [];
  const stopped = new AbortController();
  const clients = Array.from({ length: CLIENTS }, async (_, client) => {
    for (let i = 0; !stopped.signal.aborted; i += 1) {
      const name = `load-${client}-${i}`;
      const { status, text } = await cluster
        .request('/api/v1/namespaces/default/configmaps', { method: 'POST', body: { metadata: { name } } }, 'dave')
        .catch((error: unknown) => ({ status: 0, text: String(error) }));
      if (status === 201) admitted.push(name);
      else failures.push(`${name}: ${text}`);
    }
  });
  return {
    admitted,
    failures,
    async progress(): Promise<void> {
      const wanted = admitted.length + writesPerStep;
      await waitFor(`${wanted} admitted writes`, () => Promise.resolve(admitted[wanted - 1]), PROGRESS_TIMEOUT_MS);
    },
    async stop(): Promise<void> {
      stopped.abort();
      await Promise.all(clients);
    },
  };
}
