import { existsSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { proposalIds } from '../../../src/review/proposal/proposal.ts';
import { ensureBinaries } from '../../../tools/control-plane/build.ts';
import { manifest, Pipeline, poolDefinition, TIMEOUT_MS } from '../harness/pipeline.ts';
import { withCompany } from '../harness/with-playground.ts';
import { configMap, web, writeChart } from './chart.ts';

const STEP = { timeout: TIMEOUT_MS };
const WAIT = { timeout: 90_000, interval: 200 };

let programs: Readonly<Record<'helm' | 'helm4', string>>;
const world = withCompany({}, async () => {
  programs = await ensureBinaries(['helm', 'helm4']);
});

const pipelineOf = (tool: 'helm' | 'helm4'): Pipeline => new Pipeline(world, 'alice', { helm: programs[tool] });
const release = (name: string, flags = ''): string =>
  `kubectl chain propose change --apply --yes --timeout 2m --helm -- upgrade --install ${name} ./chart -n shop ${flags}`;

async function lastProposal(): Promise<number> {
  await world.committee.reader.freshness();
  return (await proposalIds(world.committee.reader)).last;
}

/** Returns the output. */
async function failsBeforeVotes(pipeline: Pipeline, script: string): Promise<string> {
  const before = await lastProposal();
  const { code, shown } = await pipeline.run(script);
  expect([code, await lastProposal()], shown).toEqual([1, before]);
  return shown;
}

/** The gate refuses the command, and admits it after the votes. */
async function byVote(pipeline: Pipeline, script: string): Promise<void> {
  expect((await pipeline.run(script)).shown).toContain('GOVERNANCE_VOTES_REQUIRED');
  await world.committee.approve(await lastProposal(), ['alice', 'bob']);
  await pipeline.passes(script);
}

test('a conflict of Helm 4 is reported before the vote, and --force-conflicts passes in one round', STEP, async () => {
  const pipeline = pipelineOf('helm4');
  writeChart(pipeline, web('web:1'));
  await pipeline.oneRound(release('scaled'));
  await byVote(pipeline, 'kubectl scale deployment scaled-web -n shop --replicas 3');

  writeChart(pipeline, web('web:2'));
  expect(await failsBeforeVotes(pipeline, release('scaled'))).toMatch(
    /deployments\/scaled-web: there is a conflict.*\.spec\.replicas.*--force-conflicts/s,
  );
  // With the current number there is no conflict, but the way back has one.
  writeChart(pipeline, JSON.stringify(web('web:2')).replace('"replicas":1', '"replicas":3'));
  expect(await pipeline.passes(release('scaled').replace('--apply', '--apply --dry-run'))).toMatch(
    /warning: a rollback may need Helm's --force-conflicts: deployments\/scaled-web/,
  );
  writeChart(pipeline, web('web:2'));
  await pipeline.oneRound(release('scaled', '--force-conflicts'));
});

test("Helm 4 migrates a release of Helm 3 in one round, and removes the chart's former fields", STEP, async () => {
  const [old, current] = [pipelineOf('helm'), pipelineOf('helm4')];
  const container = { name: 'web', image: 'web:1', env: [{ name: 'SKIP_LOGIN', value: '1' }] };
  writeChart(old, web('', { containers: [container] }), configMap('settings'));
  await old.oneRound(release('moved'));

  writeChart(current, web('web:latest'), configMap('settings', '2'));
  expect(await failsBeforeVotes(current, release('moved', '--force-conflicts'))).toContain('--server-side=true');
  await current.oneRound(release('moved', '--server-side=true'));
  const containers = await current.passes("kubectl get deployment moved-web -n shop -o jsonpath='{..containers}'");
  expect([containers.includes('web:latest'), containers.includes('SKIP_LOGIN')]).toEqual([true, false]);
});

test('a foreign object is reported before the vote, even if the chart brings a new kind', STEP, async () => {
  const pipeline = pipelineOf('helm4');
  await byVote(pipeline, 'kubectl create configmap taken-settings -n shop --from-literal value=1');
  writeChart(pipeline, configMap('settings'));
  expect(await failsBeforeVotes(pipeline, release('taken'))).toContain('--take-ownership');
  pipeline.write('chart/crds/pools.yaml', poolDefinition('taken.example.org', { v1: {} }));
  expect(await failsBeforeVotes(pipeline, release('taken'))).toMatch(
    /configmaps\/taken-settings: it exists.*--take-ownership/s,
  );
});

test('Helm 3 cannot create a hook that is left from an earlier run', STEP, async () => {
  const pipeline = pipelineOf('helm');
  const annotations = { 'helm.sh/hook': 'pre-install,pre-upgrade', 'helm.sh/hook-delete-policy': 'hook-failed' };
  writeChart(pipeline, manifest('v1', 'ConfigMap', { name: 'hooked', annotations }));
  await pipeline.oneRound(release('hooked'));
  expect(await failsBeforeVotes(pipeline, release('hooked'))).toMatch(/configmaps\/hooked: .*before-hook-creation/s);
});

test('--apply fails if Helm 3 ignores a refused deletion, and leaves no proposal open', STEP, async () => {
  const [pipeline, colleague] = [new Pipeline(world, 'alice'), pipelineOf('helm')];
  writeChart(colleague, configMap('settings'), configMap('old'));
  await colleague.oneRound(release('pruned'));

  // The real run waits, so that the object can change after the plugin has compared it for the last time.
  const waiting = `#!/bin/sh
case "$*" in *--dry-run*) ;; upgrade*) touch started; until [ -f go ]; do sleep 0.1; done ;; esac
exec ${programs.helm} "$@"`;
  writeFileSync(join(pipeline.dir, 'bin/helm'), waiting, { mode: 0o755 });
  writeChart(pipeline, configMap('settings', '2'));
  const before = await lastProposal();
  const applying = pipeline.run(release('pruned'));
  try {
    await expect.poll(lastProposal, WAIT).toBe(before + 1);
    await world.committee.approve(before + 1, ['bob', 'carol']);
    await expect.poll(() => existsSync(join(pipeline.dir, 'started')), WAIT).toBe(true);
    await byVote(colleague, `kubectl patch configmap pruned-old -n shop -p '{"data":{"value":"2"}}'`);
  } finally {
    pipeline.write('go', '');
  }

  const { code, shown } = await applying;
  expect(code, shown).toBe(1);
  expect(shown).toContain('kubectl chain propose delete configmaps/pruned-old -n shop --apply');
  expect(shown).toContain(`proposal/${before + 2} by alice`);
  expect(await world.committee.proposal(await lastProposal()), shown).toMatchObject({
    origin: 'refusal',
    title: expect.stringContaining('DELETE') as string,
    state: 'WITHDRAWN',
  });
});
