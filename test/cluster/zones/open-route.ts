import { describe, expect, test } from 'vitest';
import type { RecordJson } from '../../../src/review/records/record.ts';
import { nativeBackend } from '../../../src/crypto/index.ts';
import { versionHash } from '../../../src/ledger/version-hash.ts';
import { clusterKey } from '../../../src/execution/state-keys.ts';
import type { ClusterRecord } from '../../../src/types/chain.ts';
import { CLUSTER_NAME } from '../../../tools/playground/paths.ts';
import { allFindings, stateOf } from '../harness/findings.ts';
import { createConfigMap } from '../harness/objects.ts';
import { untilAnchored } from '../harness/outage.ts';
import { world } from './shared-playground.ts';

const WAIT = { timeout: 60_000, interval: 250 };

const create = (name: string) => world.playground.kubectl('alice', ['-n', 'dev', 'create', 'configmap', name]);
const chain = (...args: readonly string[]) => world.playground.chain(null, args);

async function audited(name: string, decision: string): Promise<readonly RecordJson[]> {
  const { stdout } = await chain('audit', `configmap/${name}`, '-n', 'dev', '--decision', decision, '-o', 'json');
  return (JSON.parse(stdout) as { items: RecordJson[] }).items;
}

async function expectHealthy(): Promise<void> {
  expect(await chain('status', '--wait-for=healthy', '--timeout=90s')).toMatchObject({ code: 0 });
}

describe('the open route', () => {
  test('P2 a healthy chain decides, with both hooks as witnesses', async () => {
    expect(await create('decided')).toMatchObject({ code: 0 });
    await expect.poll(() => audited('decided', 'ADMITTED'), WAIT).toMatchObject([{ witnesses: [{}, {}] }]);
  });

  test('P6 without a quorum a write passes with a warning, and reaches the log as one marked change', async () => {
    const { playground, committee } = world;
    const findings = await allFindings(committee.reader);
    // Each hook keeps one node.
    await Promise.all([1, 3].map((node) => playground.stopNode(node)));
    expect(await createConfigMap(playground, 'alice', 'shop', 'held')).toMatchObject({ status: 503 });
    expect(await create('spooled')).toMatchObject({
      code: 0,
      stderr: expect.stringContaining('admitted without a quorum'),
    });

    for (const node of [1, 3]) await playground.startNode(node);
    await untilAnchored(playground);
    const lines = await audited('spooled', 'NO-QUORUM');
    expect(lines).toMatchObject([{ actor: 'alice', undecided: 'NO_QUORUM', witnesses: [{}, {}] }]);
    expect((await chain('show', `${lines[0]?.index}.${lines[0]?.entry}`)).stdout).toMatch(/Decision: +NO-QUORUM/);
    expect((await chain('verify', 'configmap/spooled', '-n', 'dev')).stdout).toMatch(/NOT_LOGGED.*without a quorum/s);
    // Observers are healthy only when they have judged every object.
    await expectHealthy();
    expect(await allFindings(committee.reader)).toEqual(findings);
  });

  test('a node that a vote takes out of its hook hands its callers to another one, and status says so', async () => {
    const { playground, committee } = world;
    const before = (await stateOf<ClusterRecord>(committee.reader, clusterKey(CLUSTER_NAME))) as ClusterRecord;
    // Since the last test, the first node of each hook has its connections.
    const hooks = before.hooks.map((hook, i) => (i === 1 ? { ...hook, orgs: hook.orgs.slice(1) } : hook));
    const vote = (from: ClusterRecord, cluster: ClusterRecord) =>
      committee.decide([{ type: 'cluster-put', cluster, replaces: versionHash(nativeBackend.sha256, from) }]);
    await vote(before, { ...before, hooks });
    const { message } = await createConfigMap(playground, 'alice', 'shop', 'after-leaving');
    expect(message).toContain('GOVERNANCE_VOTES_REQUIRED');
    expect(JSON.parse((await chain('status', '-o', 'json')).stdout)).toMatchObject({
      health: 'degraded',
      reasons: expect.arrayContaining([expect.stringContaining('no longer serves a webhook')]),
    });
    await vote({ ...before, hooks }, before);
    await expectHealthy();
  });
});
