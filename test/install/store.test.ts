import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, beforeAll, expect, test } from 'vitest';
import { playgroundLayout } from '../../tools/playground/layout.ts';
import { proposalIn } from '../cluster/harness/committee.ts';
import { twoApprovals } from '../cluster/harness/policies.ts';
import { Machine } from './machine/machine.ts';

const layout = playgroundLayout(mkdtempSync(join(tmpdir(), 'kubectl-chain-store-')));
const WAIT = { timeout: 120_000, interval: 1_000 };
let machine: Machine;

beforeAll(async () => {
  machine = await Machine.start(layout.dir, [], [layout.binDir], 'chain');
});

afterAll(async () => {
  await machine?.kill();
  rmSync(layout.dir, { recursive: true, force: true });
});

const kubectl = (...args: string[]) => machine.run('kubectl', args, { env: { KUBECTL_CHAIN_HOME: layout.chainHome } });

async function must(...args: string[]): Promise<string> {
  const { code, out, err } = await kubectl(...args);
  if (code !== 0) throw new Error(`kubectl ${args.join(' ')}: exit ${code}\n${out}${err}`);
  return out + err;
}

/** The plugin may ask a node that does not have the proposal yet. */
async function approve(id: number, people: readonly string[]): Promise<void> {
  await expect.poll(async () => (await kubectl('chain', 'show', `proposal/${id}`)).code, WAIT).toBe(0);
  for (const person of people) await must('chain', 'vote', `${id}`, '--approve', '--key', person, '--yes');
}

test('without etcd, a real kubelet runs what the committee approved, also after a power failure', async () => {
  await must('create', 'namespace', 'prod-shop');
  const policy = { apiVersion: 'kubectl-chain.dev/v1alpha1', kind: 'ChangePolicy', metadata: { name: 'production' } };
  writeFileSync(join(layout.dir, 'policy.json'), JSON.stringify({ ...policy, spec: twoApprovals('prod-*') }));
  const proposed = await must('chain', 'propose', 'policy', '--filename=policy.json', '--key', 'alice', '--yes');
  await approve(proposalIn(proposed), ['alice', 'bob', 'carol']);

  const inShop = ['--namespace=prod-shop', '--context=alice'];
  const create = ['create', 'deployment', 'web', '--image=localhost/pause:1', ...inShop];
  // What the hooks would answer: their nodes may be a block behind.
  const warnings = async () => (await kubectl(...create, '--dry-run=server')).err;
  await expect.poll(warnings, WAIT).toMatch(/approvals/);
  const refused = await kubectl(...create);
  expect(refused.err).toMatch(/needs 2 approvals/);
  await approve(proposalIn(refused.err), ['bob', 'carol']);
  await expect.poll(warnings, WAIT).not.toMatch(/needs \d+ more/);
  await must(...create);
  await must('rollout', 'status', 'deployment/web', '--timeout=120s', ...inShop);

  const pod = (fields: string) => must('get', 'pods', `--output=jsonpath={.items[*]${fields}}`, ...inShop);
  const uid = await pod('.metadata.uid');
  await machine.kill();
  await machine.up();
  // Only the kubelet reports that it has started the container again.
  await expect.poll(() => pod('.status.containerStatuses[0].restartCount'), WAIT).toBe('1');
  expect(await pod('.metadata.uid')).toBe(uid);
});
