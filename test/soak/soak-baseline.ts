/** P1, P4: what is older than the chain is adopted and can be rolled back, however much it is and whatever happens to the observers. A bypass is not. */
import assert from 'node:assert/strict';
import { randomUUID } from 'node:crypto';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { namespacePolicy } from '../../src/review/configuration/policies/namespace-policy.ts';
import { hasFinished } from '../../src/modules/baselines/baseline-report.ts';
import { baselineKey } from '../../src/modules/baselines/state-keys.ts';
import type { BaselineProgress } from '../../src/modules/baselines/types.ts';
import { CLUSTER_NAME } from '../../tools/playground/paths.ts';
import { startPlayground, type Playground } from '../../tools/playground/playground.ts';
import { Committee, proposalIn } from '../cluster/harness/committee.ts';
import { compactEtcd, putConfigMapIntoEtcd } from '../cluster/harness/etcd.ts';
import { allFindings, stateOf } from '../cluster/harness/findings.ts';

const OBJECTS = Number(process.env['SOAK_BASELINE_OBJECTS'] ?? 2_000);
const WAIT_MS = 120_000;

export async function soak(): Promise<Readonly<Record<string, number>>> {
  const dir = mkdtempSync(join(tmpdir(), 'kubectl-chain-baseline-'));
  const policies = [namespacePolicy('shop', { approvals: 2 })];
  const playground = await startPlayground({ dir, controlPlane: 'full', policies, beforeInstall: fill });
  const committee = new Committee(playground);
  try {
    const startedMs = performance.now();
    const { adopted } = await progressOf(committee, 'shop', 0, isFinished);
    const adoptedMs = Math.round(performance.now() - startedMs);
    assert.ok(adopted > OBJECTS, `only ${adopted} objects are adopted`);
    await rollBack(playground, committee);
    assert.deepEqual(await allFindings(committee.reader), []);
    await adoptUnderFaults(playground, committee);
    return { adopted, adoptedMs };
  } finally {
    committee.close();
    await playground.stop();
    rmSync(dir, { recursive: true, force: true });
  }
}

async function kubectl(playground: Playground, line: string, stdin = ''): Promise<string> {
  const { code, shown } = await playground.kubectl('alice', line.split(' '), { stdin, timeoutMs: WAIT_MS });
  assert.equal(code, 0, shown);
  return shown;
}

async function chain(playground: Playground, line: string): Promise<string> {
  return (await playground.chain('alice', line.split(' '))).shown;
}

async function fill(playground: Playground): Promise<void> {
  for (const namespace of ['shop', 'depot']) {
    await kubectl(playground, `create namespace ${namespace}`);
    await kubectl(playground, `create deployment web --image=web:1 -n ${namespace}`);
  }
  await kubectl(playground, 'autoscale deployment web --max=3 -n shop');
  const items = Array.from({ length: OBJECTS }, (_, i) => ({
    apiVersion: 'v1',
    kind: 'ConfigMap',
    metadata: { name: `settings-${i}` },
  }));
  await kubectl(
    playground,
    'create --validate=false -n shop -f -',
    JSON.stringify({ apiVersion: 'v1', kind: 'List', items }),
  );
}

const isFinished = ({ observers }: BaselineProgress): boolean => observers.filter(hasFinished).length >= 3;

async function progressOf(
  committee: Committee,
  policy: string,
  proposal: number,
  holds: (progress: BaselineProgress) => boolean,
): Promise<BaselineProgress> {
  for (const endMs = performance.now() + WAIT_MS; ; await sleep(500)) {
    const progress = await stateOf<BaselineProgress>(committee.reader, baselineKey(CLUSTER_NAME, { policy, proposal }));
    if (progress !== undefined && holds(progress)) return progress;
    assert.ok(performance.now() < endMs, `the baseline of ${policy} stays ${JSON.stringify(progress)}`);
  }
}

async function rollBack(playground: Playground, committee: Committee): Promise<void> {
  for (const object of ['deployment/web', 'hpa/web', 'namespace/shop'])
    assert.match(await chain(playground, `verify ${object} -n shop`), /MATCH.*as adopted .*genesis/);
  const release = 'set image deployment/web web=web:2 -n shop';
  await committee.approve(proposalIn((await playground.kubectl('alice', release.split(' '))).stderr), ['bob', 'carol']);
  await kubectl(playground, release);
  await kubectl(playground, 'rollout status deployment/web -n shop');
  await kubectl(playground, 'rollout undo deployment/web -n shop');
  assert.match(await chain(playground, 'verify deployment/web -n shop'), /MATCH.*as adopted .*rolled back/);
  assert.match(await kubectl(playground, 'chain policies shop'), /\d+ objects adopted/);
  assert.match(await kubectl(playground, 'chain audit -n shop --decision ADOPTED'), /web .*ADOPTED/);
  assert.match(await kubectl(playground, 'chain report -A --since 1h -o csv'), /adopted baseline/);
  const folder = join(playground.dir, 'period');
  await kubectl(playground, `chain export --since 1h --out ${folder}`);
  assert.match(await kubectl(playground, `chain verify --bundle ${folder} --offline`), /led to an adopted baseline/);
}

/** One observer is down when the proposal opens, and two others are killed during the vote. */
async function adoptUnderFaults(playground: Playground, committee: Committee): Promise<void> {
  await putConfigMapIntoEtcd(playground.cluster, {
    metadata: { name: 'forged', namespace: 'depot', uid: randomUUID() },
  });
  await playground.stopNode(3);
  const policy = namespacePolicy('depot', { approvals: 2 });
  const proposal = await committee.proposeConfig('alice', [{ type: 'policy-put', ...policy, replaces: null }]);
  await progressOf(committee, 'depot', proposal, ({ observers }) => observers.length === 3);
  const revision = await kubectl(playground, 'create configmap later -n depot -o jsonpath={.metadata.resourceVersion}');
  await Promise.all([1, 2].map((node) => playground.kill(node)));
  await compactEtcd(playground.cluster, revision);
  await Promise.all([1, 2, 3].map((node) => playground.startNode(node)));
  await committee.approve(proposal, ['alice', 'bob', 'carol'], 'EXECUTED');
  await progressOf(committee, 'depot', proposal, isFinished);
  assert.match(await chain(playground, 'verify deployment/web -n depot'), /MATCH.*as adopted/);
  assert.match(await chain(playground, 'verify configmap/forged -n depot'), /NOT_LOGGED/);
  assert.match(await chain(playground, 'verify configmap/later -n depot'), /no vote was needed/);
}
