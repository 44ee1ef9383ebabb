/** What would fail after the vote either works, or is refused or announced before it. */
import { randomBytes } from 'node:crypto';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { proposalIds } from '../../../src/review/proposal/proposal.ts';
import { ensureBinaries } from '../../../tools/control-plane/build.ts';
import { manifest, Pipeline, poolDefinition, TIMEOUT_MS } from '../harness/pipeline.ts';
import { withCompany } from '../harness/with-playground.ts';
import { configMap, writeChart } from '../helm/chart.ts';

const STEP = { timeout: TIMEOUT_MS };
const PROPOSE = 'kubectl chain propose change --yes -n shop';
const APPLY = `${PROPOSE} --apply --timeout 2m`;
const LARGE = 'a query that is long enough\n'.repeat(14_000);
const PASSWORD = manifest(
  'v1',
  'Secret',
  { name: '{{ .Release.Name }}' },
  { stringData: { a: '{{ randAlphaNum 16 }}' } },
);

let programs: Readonly<Record<'helm' | 'helm4', string>>;
const world = withCompany({}, async () => {
  programs = await ensureBinaries(['helm', 'helm4']);
});

const pipelineOf = (tool: 'helm' | 'helm4' = 'helm4'): Pipeline =>
  new Pipeline(world, 'alice', { helm: programs[tool] });
const release = (name: string): string => `${APPLY} --helm -- upgrade --install ${name} ./chart`;
const board = (name: string, title: string): object =>
  manifest('v1', 'ConfigMap', { name }, { data: { title, LARGE } });
const stored = async (pipeline: Pipeline, object: string): Promise<unknown> =>
  JSON.parse((await pipeline.run(`kubectl get ${object} -n shop -o json`)).stdout);

async function lastProposal(): Promise<number> {
  await world.committee.reader.freshness();
  return (await proposalIds(world.committee.reader)).last;
}

async function expectRefusal(pipeline: Pipeline, script: string, errorCode: string): Promise<void> {
  const before = await lastProposal();
  const { code, shown } = await pipeline.run(script);
  expect([code, await lastProposal()], shown).toEqual([1, before]);
  expect(shown).toContain(`[${errorCode}]`);
}

test('Helm 4 installs aliases, merge keys and odd scalars as they were approved', STEP, async () => {
  const pipeline = pipelineOf();
  const map = (name: string, rest: string): string =>
    `apiVersion: v1\nkind: ConfigMap\nmetadata:\n  name: ${name}\n${rest}`;
  writeChart(
    pipeline,
    PASSWORD,
    map('alias', '  labels: &owner {team: payments}\n  annotations: *owner\ndata: {"on": "0o14"}'),
    map('anchor', '  annotations: &owner {team: payments}\n  labels: *owner\ndata: *owner'),
    map('merged', '  labels: &owner {team: payments}\n  annotations: {<<: *owner, tier: web}'),
    map('inline', '  <<: {annotations: {team: payments}}'),
    map('twice', '  annotations: {}\n  annotations: {team: payments}'),
    map('scalars', 'data:\n  folded: >\n    a\n      b\n    c\n  kept: |+\n    a\n\n  last: x'),
    map('empty', '  annotations: {}\nbinaryData: {nothing: }'),
  );
  await pipeline.oneRound(release('aliased'));
  for (const name of ['alias', 'anchor', 'merged', 'inline', 'twice'])
    expect(await stored(pipeline, `configmap/${name}`), name).toMatchObject({
      metadata: { annotations: { team: 'payments' } },
    });
  expect(await stored(pipeline, 'configmap/alias')).toMatchObject({ data: { on: '0o14' } });
  expect(await stored(pipeline, 'configmap/scalars')).toMatchObject({ data: { folded: 'a\n  b\nc\n', kept: 'a\n\n' } });
});

test('an annotation that Helm 4 would rewrite is refused before the vote', STEP, async () => {
  const pipeline = pipelineOf();
  const annotations = { 'config.kubernetes.io/index': '3' };
  writeChart(pipeline, PASSWORD, manifest('v1', 'ConfigMap', { name: 'indexed', annotations }));
  await expectRefusal(pipeline, release('indexed'), 'CLI_HELM_WOULD_FAIL');
});

test.each(['helm', 'helm4'] as const)(
  '%s: only a release that fits into its Secret is proposed',
  STEP,
  async (tool) => {
    const pipeline = pipelineOf(tool);
    writeChart(pipeline, configMap('settings'));
    // Random bytes cannot be compressed, and Helm stores the result in base64.
    writeFileSync(join(pipeline.dir, 'chart/logo.png'), randomBytes(820_000));
    await expectRefusal(pipeline, release(`${tool}-large`), 'CLI_HELM_WOULD_FAIL');
    writeFileSync(join(pipeline.dir, 'chart/logo.png'), randomBytes(740_000));
    await pipeline.oneRound(release(`${tool}-large`));
  },
);

test('--apply creates and changes an object that is too large for a client-side apply', STEP, async () => {
  const pipeline = pipelineOf();
  for (const title of ['one', 'two']) {
    pipeline.write(
      'board.yaml',
      board('board', title),
      manifest('v1', 'ConfigMap', { name: 'small' }, { data: { title } }),
    );
    await pipeline.oneRound(`${APPLY} -f board.yaml`);
    expect(await stored(pipeline, 'configmap/board')).toMatchObject({ data: { title } });
  }
  // The object that has outgrown its annotation loses the field that its file has lost.
  pipeline.write('board.yaml', manifest('v1', 'ConfigMap', { name: 'small' }, { data: { LARGE } }));
  await pipeline.oneRound(`${APPLY} -f board.yaml`);
  expect(await stored(pipeline, 'configmap/small')).not.toHaveProperty('data.title');
});

test('--apply goes on with a server-side apply, which removes what the file has lost', STEP, async () => {
  const pipeline = pipelineOf();
  pipeline.write('both.yaml', manifest('v1', 'ConfigMap', { name: 'kept' }, { data: { a: '1', b: '2' } }));
  pipeline.write('one.yaml', manifest('v1', 'ConfigMap', { name: 'kept' }, { data: { a: '2' } }));
  await pipeline.oneRound(`${APPLY} -f both.yaml --server-side`);
  await pipeline.oneRound(`${APPLY} -f one.yaml`);
  expect(await stored(pipeline, 'configmap/kept')).toHaveProperty('data', { a: '2' });
});

test('without --apply, a large object needs --server-side, and then apply ID sends it', STEP, async () => {
  const pipeline = pipelineOf();
  const pool = manifest('example.org/v1', 'Pool', { name: 'main' }, { spec: { text: LARGE } });
  pipeline.write('pool.yaml', poolDefinition('example.org', { v1: { text: { type: 'string' } } }), pool);
  await expectRefusal(pipeline, `${PROPOSE} -f pool.yaml`, 'CLI_OBJECT_TOO_LARGE');
  pipeline.write('board.yaml', board('sent', 'one'));
  await expectRefusal(pipeline, `${PROPOSE} -f board.yaml`, 'CLI_OBJECT_TOO_LARGE');
  for (const title of ['one', 'two']) {
    pipeline.write('board.yaml', board('sent', title));
    await pipeline.oneRound(`id=$(${PROPOSE} -f board.yaml --server-side --force-conflicts -o jsonpath='{.proposal}')
      kubectl chain wait $id --for=approved --timeout=2m
      kubectl chain apply $id --yes`);
    expect(await stored(pipeline, 'configmap/sent')).toMatchObject({ data: { title } });
  }
});
