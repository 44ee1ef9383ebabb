import { rmSync } from 'node:fs';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import type { Playground } from '../playground/playground.ts';
import { readCredential } from '../playground/plugin.ts';
import { startAlteringProxy } from './altering-proxy.ts';
import { copyWithChangedByte } from './damage.ts';
import type { ListJson, RecordJson } from './founding-story.ts';
import { StoryError, type Stage } from './stage.ts';
import { admitted } from './voting-story.ts';

const [ALPHA, GAMMA, DELTA] = [0, 2, 3] as const;
const REFUSED_WITHIN_MS = 10_000;
const GO_ON_WITHIN_MS = 10_000;

/** Step 8. The node of alpha serves webhook a, that of gamma webhook b, as long as they run. */
export async function killStep(stage: Stage, playground: Playground): Promise<void> {
  const before = await admitted(stage, 'dev');
  await playground.kill(ALPHA);
  stage.show("kill -9 <alpha's node>", '');
  const killedMs = performance.now();
  stage.show(...(await applyUntilAdmitted(stage, 'one-is-dead')));
  stage.figures['admittedAfterKillMs'] = Math.round(performance.now() - killedMs);
  await stage.check('kubectl chain status', { code: [0, 1], stdout: [/degraded/] });

  await playground.kill(GAMMA);
  stage.show("kill -9 <gamma's node>", '');
  const refused = await stage.run('kubectl create configmap two-are-dead -n dev --from-literal=a=1 --context alice', {
    code: 1,
    shows: /not recorded|outcome unknown|failed calling webhook/,
    stderr: [/not recorded|outcome unknown|failed calling webhook/],
  });
  stage.figures['refusedWithoutQuorumMs'] = refused.ms;
  stage.expect(`it was refused within ${REFUSED_WITHIN_MS / 1000} s`, refused.ms < REFUSED_WITHIN_MS);
  await stage.check('kubectl get configmaps -n dev', { stdout: [/settings/] });
  await stage.check('kubectl chain audit -n dev', { stdout: [/settings/] });

  const startedMs = performance.now();
  for (const node of [ALPHA, GAMMA]) await playground.startNode(node, { isReady: false });
  await stage.check('kubectl chain status --wait-for=healthy --timeout=60s', { stdout: [/healthy/] });
  stage.figures['healthyAfterRestartMs'] = Math.round(performance.now() - startedMs);
  await applyUntilAdmitted(stage, 'both-are-back');
  const after = await admitted(stage, 'dev');
  stage.expect(
    'no confirmed record is lost',
    [...before].every((entry) => after.has(entry)) && after.has('CREATE one-is-dead'),
  );
  await stage.check('kubectl get configmap two-are-dead -n dev', { code: 1, stderr: [/NotFound/] });
  stage.conclude('both nodes are back, changes pass again, and no record is lost');
}

/** A change in the moment before the failover notices that a node has ended is refused, never lost. Then it is sent again. */
async function applyUntilAdmitted(stage: Stage, name: string): Promise<[line: string, output: string]> {
  const deadline = performance.now() + GO_ON_WITHIN_MS;
  for (;;) {
    const line = `kubectl create configmap ${name} -n dev --from-literal=a=1 --context alice`;
    // The time of sending counts: if one webhook fails, the other one waits 8 s for its attestation.
    const isLast = performance.now() > deadline;
    const { code, shown } = await stage.check(line, { code: [0, 1] });
    if (code === 0) return [line, shown];
    if (isLast) throw new StoryError(`${name} was not admitted within ${GO_ON_WITHIN_MS} ms`);
    await sleep(200);
  }
}

/** Step 9. */
export async function evidenceStep(stage: Stage, playground: Playground): Promise<void> {
  const audit = 'kubectl chain audit deployment/web -n prod-shop';
  await stage.run(audit, { shows: /^INDEX| CREATE /, stdout: [/alice.*CREATE.*web.*ADMITTED/, /DELETE/, /REFUSED/] });
  const history = await stage.ask<ListJson<RecordJson>>(`${audit} --limit=1000 -o json`);
  stage.expect('the client verified that the history is complete', history.provenComplete === true);
  const record = history.items.find(({ operation, decision }) => operation === 'CREATE' && decision === 'ADMITTED');
  if (record === undefined || record.proposal === null)
    throw new StoryError('the approved change is not in the history');
  stage.expect('observers saw it stored', record.persisted === true);
  await stage.check(`kubectl chain show ${record.index}`, {
    stdout: [/alice/, /Witnesses:/, /Height:/, /certified at height/],
  });
  await stage.check(`kubectl chain show proposal/${record.proposal} --key dave`, {
    stdout: [/bob: approve/, /carol: approve/],
  });

  await damagedStore(stage, playground, record.index);
  stage.conclude(`chain-node fsck finds one changed byte of record ${record.index} in a copy of delta's store`);
  await lyingNode(stage, playground, audit);
  stage.conclude("when delta's node claims that mallory made the change, the plugin rejects the answer");
}

async function damagedStore(stage: Stage, playground: Playground, record: number): Promise<void> {
  const { layout, state } = playground;
  const files = layout.org(state.nodes[DELTA]?.org ?? '');
  const copy = join(layout.dir, 'damaged');
  await playground.stopNode(DELTA);
  rmSync(copy, { recursive: true, force: true });
  await copyWithChangedByte(files.dataDir, copy, record);
  await stage.check('chain-node fsck --config orgs/delta/node.yaml', { stdout: [/^no problems: height \d+/m] });
  await stage.check('chain-node fsck --data-dir damaged --genesis orgs/delta/genesis.json', {
    code: 1,
    stdout: [/\d+ problems?/],
  });
  rmSync(copy, { recursive: true, force: true });
  await playground.startNode(DELTA);
}

async function lyingNode(stage: Stage, playground: Playground, audit: string): Promise<void> {
  const { layout, state } = playground;
  const [honest, liar] = [state.nodes[ALPHA], state.nodes[DELTA]];
  if (honest === undefined || liar === undefined) throw new StoryError('there are fewer than four nodes');
  const tls = `${layout.org(liar.org).nodeDir}/tls`;
  const proxy = await startAlteringProxy({
    target: `https://127.0.0.1:${liar.ports.api}`,
    certificateFile: `${tls}/api.crt`,
    keyFile: `${tls}/api.key`,
    caFile: `${tls}/api-ca.crt`,
    credential: await readCredential(layout, state),
    from: '"user":"alice"',
    to: '"user":"mallory"',
  });
  try {
    const endpoints = `--endpoint ${proxy.url} --endpoint https://127.0.0.1:${honest.ports.api}`;
    const asked = await stage.check(`${audit} ${endpoints}`, {
      stdout: [/alice.*CREATE.*ADMITTED/],
      stderr: [new RegExp(proxy.url)],
    });
    stage.expect(
      'the client received the false record and did not show it',
      proxy.altered() > 0 && !asked.stdout.includes('mallory'),
    );
    await proxy.catchUp();
    await stage.check(`${audit} --endpoint ${proxy.url}`, { code: 4 });
  } finally {
    await proxy.stop();
  }
}
