import { expect, test } from 'vitest';
import { deployment, manifest, Pipeline, poolDefinition, TIMEOUT_MS } from '../harness/pipeline.ts';
import { withCompany } from '../harness/with-playground.ts';

const STEP = { timeout: TIMEOUT_MS };
const PROPOSE = 'kubectl chain propose change -n shop --yes -f';
const APPLY = '--apply --timeout 2m';

let pipeline: Pipeline;
const world = withCompany({}, async (started) => {
  pipeline = new Pipeline(started, 'alice');
  pipeline.write('web.yaml', deployment('shop', { app: 'web' }));
  await pipeline.oneRound(`${PROPOSE} web.yaml ${APPLY}`);
});

let replicas = 0;
const writeStatus = async (): Promise<void> => {
  await pipeline.passes(
    `kubectl patch deployment web -n shop --subresource=status --type=merge -p '{"status":{"replicas":${++replicas}}}'`,
  );
};
const exportWith = (image: string, file = 'export.yaml'): Promise<string> =>
  pipeline.passes(
    `kubectl get deployments -n shop -o yaml --show-managed-fields | sed 's/image: web:.*/image: ${image}/' > ${file}`,
  );
const image = (): Promise<string> => pipeline.passes("kubectl get deployment web -n shop -o jsonpath='{..image}'");

test.each([
  ['on the client', 'web:2', ''],
  ['on the server', 'web:3', '--server-side --force-conflicts'],
])('an export is applied %s, although its status changes before and during the vote', STEP, async (_, to, flags) => {
  await exportWith(to);
  await writeStatus();
  const { shown } = await pipeline.oneRound(`${PROPOSE} export.yaml ${APPLY} ${flags}`, writeStatus);
  expect(shown).not.toMatch(/after your file was exported|resourceVersion/);
  expect(await image()).toContain(to);
});

test('without --apply, the author is warned that kubectl apply may fail', STEP, async () => {
  await exportWith('web:4');
  expect(await pipeline.passes(`${PROPOSE} export.yaml --server-side --force-conflicts --dry-run`)).toMatch(
    /warning: the files contain metadata\.resourceVersion and metadata\.managedFields.*--apply/,
  );
});

test("an export does not undo a colleague's change unnoticed", STEP, async () => {
  const colleague = new Pipeline(world, 'bob');
  colleague.write('web.yaml', deployment('shop', { app: 'web' }, 'web:6'));
  await exportWith('web:5');
  const applying = pipeline.run(`${PROPOSE} export.yaml ${APPLY}`);
  const open = async () => {
    const live = await Promise.all((await world.committee.liveProposals()).map((id) => world.committee.proposal(id)));
    return live.find(({ state, votes }) => state === 'OPEN' && votes.length > 0);
  };
  await expect.poll(open, { timeout: 60_000 }).toBeDefined();
  await colleague.oneRound(`${PROPOSE} web.yaml ${APPLY}`);
  const { code, shown } = await applying;
  expect([code, shown]).toEqual([1, expect.stringContaining('was overtaken by another change to the same object')]);
  expect(await image()).toContain('web:6');
  expect(await pipeline.passes(`${PROPOSE} export.yaml --dry-run`)).toContain(
    'warning: deployments/web changed after your file was exported',
  );
});

test('a custom resource can be exported again after kubectl has applied an export', STEP, async () => {
  pipeline.write('pools.yaml', poolDefinition('example.org', { v1: { size: { type: 'integer' } } }));
  pipeline.write('pool.yaml', manifest('example.org/v1', 'Pool', { name: 'main' }, { spec: { size: 1 } }));
  await pipeline.oneRound(`${PROPOSE} pools.yaml -f pool.yaml ${APPLY}`);
  // The annotation of the last apply then contains a resourceVersion. Alice may write it, because she is a deployer.
  await pipeline.passes('kubectl get pool main -n shop -o yaml | kubectl apply -f -');
  await pipeline.passes("kubectl get pool main -n shop -o yaml | sed 's/size: 1/size: 2/' > export.yaml");
  await pipeline.oneRound(`${PROPOSE} export.yaml ${APPLY}`);
});
