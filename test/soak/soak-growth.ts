/**
 * P1, P8: by the commands of the manual, on a real node, one company handles an emergency and a lost key, and grows to four organisations in pods; a
 * committee on hosts gains a fifth. All then observe and answer webhooks, and no finding is made. Needs root.
 */
import assert from 'node:assert/strict';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { Machine } from '../install/machine/machine.ts';
import { play, section, signInColleagues } from '../install/pages.ts';
import { People, prepareSite } from '../install/people.ts';
import { compiledPrograms } from '../install/programs.ts';

/** Observers wait for a late record before they report a change. */
const LATE_FINDINGS_MS = 60_000;
const HEALTHY = 'kubectl chain status --wait-for=healthy --timeout=180s';
const GATE = 'kubectl get validatingwebhookconfiguration kubectl-chain -o jsonpath={..clientConfig}';

async function assertAllObserve(people: People, who: string, count: number): Promise<void> {
  await sleep(LATE_FINDINGS_MS);
  const status = JSON.parse(await people.must(who, `${HEALTHY} -o json 2>/dev/null`)) as {
    clusters: [{ looking: string[] }];
  };
  assert.partialDeepStrictEqual(status.clusters, [{ hooks: 2, observers: count, protected: true }]);
  assert.equal(status.clusters[0].looking.length, count);
  assert.match(await people.must(who, 'kubectl chain audit --findings -o wide'), /No resources found/);
}

/** Only a block that both hooks have attested gives this answer. */
async function assertAnswered(people: People, who: string, name: string): Promise<void> {
  for (const untilMs = Date.now() + 60_000; ; await sleep(1_000)) {
    const { out } = await people.run(who, `kubectl create configmap ${name} -n shop`);
    if (/GOVERNANCE_VOTES_(REQUIRED|MISSING)/.test(out)) return;
    assert.ok(Date.now() < untilMs, out);
  }
}

async function pods(machine: Machine, dir: string): Promise<void> {
  const people = new People(machine, dir, 'pods');
  await signInColleagues(people);
  for (const title of ['Set it up', 'Change something', 'At night, alone', 'Pipelines and auditors'])
    await play(people, section('one-company', title));
  await play(people, section('several-companies', 'Grow to four organisations'));
  await assertAllObserve(people, 'bob', 4);
  const gate = await people.must('alice', GATE);
  const proposal = await people.must('ida', 'kubectl chain proposals 5 -o json');
  assert.match(proposal, /guard-put/);
  assert.ok(!proposal.includes(/admit\/(\w+)/.exec(gate)?.[1] ?? ''), 'the log has the secret path of a hook');

  // Each hook has two nodes, so the other one answers.
  for (const org of ['acme', 'gamma']) {
    const scale = `kubectl scale statefulset/${org} -n chain --replicas`;
    await people.must('alice', `${scale}=0 && kubectl wait pod/${org}-0 -n chain --for=delete --timeout=90s`);
    await assertAnswered(people, 'alice', `without-${org}`);
    await people.must('alice', `${scale}=1 && kubectl rollout status statefulset/${org} -n chain --timeout=180s`);
  }

  await people.must('laptop', 'kubectl chain join production.invitation.json --yes');
  await people.must('laptop', 'kubectl chain uninstall --yes && kubectl chain install --yes');
  assert.equal(await people.must('alice', GATE), gate);
  await people.must('carol', HEALTHY);
}

async function hosts(machine: Machine, dir: string): Promise<void> {
  const people = new People(machine, dir, 'hosts', true);
  await people.addHosts(['alpha', 'beta', 'gamma', 'delta', 'epsilon']);
  for (const title of ['On hosts', 'The first change', 'A fifth organisation'])
    await play(people, section('several-companies', title));
  await people.must(
    'gamma',
    'KUBECTL_CHAIN_HOME=forged kubectl chain prepare epsilon --me eve --address chain.epsilon.example',
  );
  const forged = await people.run(
    'gamma',
    `${HEALTHY}; kubectl chain enlist epsilon --request epsilon.request.json --yes`,
  );
  assert.match(forged.out, /no --request file matches its node/);
  const dryRun = await people.must('alpha', 'kubectl chain enlist epsilon --request epsilon.request.json --dry-run');
  assert.match(dryRun, /would be created/);
  await play(people, section('several-companies', 'Let it observe and answer webhooks'));
  await assertAllObserve(people, 'delta', 5);
  const failover = 'kubectl get deployment kubectl-chain-hook-a -n chain -o jsonpath={..args}';
  assert.match(await people.must('alpha', failover), /chain\.epsilon\.example/);
  await assertAnswered(people, 'alpha', 'five');
}

export async function soak(): Promise<Readonly<Record<string, number>>> {
  const folder = mkdtempSync(join(tmpdir(), 'kubectl-chain-growth-'));
  process.stderr.write(`a failure leaves its logs and transcript in ${folder}\n`);
  const { bin, image } = await compiledPrograms(folder);
  const figures: Record<string, number> = {};
  for (const [name, grow] of Object.entries({ pods, hosts })) {
    if (process.env['SOAK_GROWTH']?.split(',').includes(name) === false) continue;
    const [dir, startedMs] = [join(folder, name), performance.now()];
    const machine = await Machine.start(dir, [image], [bin]);
    try {
      await prepareSite(machine, dir, 4);
      await grow(machine, dir);
    } finally {
      await machine.kill();
    }
    figures[`${name}Seconds`] = Math.round((performance.now() - startedMs) / 1_000);
  }
  rmSync(folder, { recursive: true, force: true });
  return figures;
}
