import { describe, expect, test } from 'vitest';
import { namespacePolicy } from '../../../src/review/configuration/policies/namespace-policy.ts';
import type { ProposalJson } from '../../../src/review/proposal/proposal-json.ts';
import type { Policy } from '../../../src/governance/policy.ts';
import { policyKey } from '../../../src/execution/state-keys.ts';
import { hasFinished } from '../../../src/modules/baselines/baseline-report.ts';
import { baselineKey } from '../../../src/modules/baselines/state-keys.ts';
import type { BaselineProgress } from '../../../src/modules/baselines/types.ts';
import { ensureBinaries } from '../../../tools/control-plane/build.ts';
import { CLUSTER_NAME } from '../../../tools/playground/paths.ts';
import { openFindings, stateOf } from '../harness/findings.ts';
import { deployment, manifest, Pipeline, TIMEOUT_MS } from '../harness/pipeline.ts';
import { world } from './shared-playground.ts';

const NS = 'adopted';
const WAIT = { timeout: 120_000, interval: 300 };

async function chain(...args: readonly string[]): Promise<string> {
  const { code, shown } = await world.playground.chain(args[0] === 'audit' ? null : 'alice', args);
  expect(code, shown).toBe(0);
  return shown;
}

/** Each version has its own ConfigMap, as with a generator. */
function writeChart(pipeline: Pipeline, version: number): void {
  pipeline.write('chart/Chart.yaml', { apiVersion: 'v2', name: 'web', version: `${version}.0.0` });
  pipeline.write(
    'chart/templates/all.yaml',
    deployment(NS, { app: 'web' }, `web:${version}`),
    manifest('v1', 'ConfigMap', { name: `web-${version}` }, { data: { version: `${version}` } }),
    manifest('v1', 'Secret', { name: 'web' }, { data: { password: btoa(`password ${version}`) } }),
    manifest('v1', 'Service', { name: 'web' }, { spec: { ports: [{ port: 80, targetPort: 8000 + version }] } }),
  );
}

describe('a baseline', () => {
  test(
    'lets a Helm release that is older than its policy roll back without a vote',
    { timeout: TIMEOUT_MS },
    async () => {
      const { playground, committee } = world;
      const pipeline = new Pipeline(world, 'alice', await ensureBinaries(['helm']));
      writeChart(pipeline, 1);
      await pipeline.passes(
        `kubectl create namespace ${NS}; kubectl -n ${NS} create configmap edited; helm install web chart -n ${NS}`,
      );
      const spec = { ...namespacePolicy(NS, { approvals: 2 }).spec, deployers: ['alice'] };
      await committee.enforce(NS, { ...spec, mode: 'warn' });
      const replaces = (await stateOf<Policy>(committee.reader, policyKey(NS)))?.digest ?? null;
      const proposal = await committee.proposeConfig('alice', [{ type: 'policy-put', name: NS, spec, replaces }]);
      const observers = async (): Promise<BaselineProgress['observers']> =>
        (await stateOf<BaselineProgress>(committee.reader, baselineKey(CLUSTER_NAME, { policy: NS, proposal })))
          ?.observers ?? [];
      await expect.poll(observers, WAIT).toHaveLength(4);
      expect(await chain('show', `proposal/${proposal}`)).toMatch(/\d+ objects at revision \d+/);

      await pipeline.passes(
        `kubectl -n ${NS} label configmap edited during=vote; kubectl -n ${NS} create configmap later`,
      );
      await committee.approve(proposal, ['alice', 'bob', 'carol'], 'EXECUTED');
      await playground.installHooks();
      await expect.poll(async () => (await observers()).filter(hasFinished).length, WAIT).toBeGreaterThan(2);
      expect(await chain('verify', 'secret/web', '-n', NS)).toContain(`the record, as adopted when policy ${NS} began`);
      for (const name of ['edited', 'later'])
        expect(await chain('verify', `configmap/${name}`, '-n', NS)).not.toContain('as adopted');

      writeChart(pipeline, 2);
      const { id } = await pipeline.oneRound(
        `helm template web chart -n ${NS} | kubectl chain propose change -f - -n ${NS} --applied-by helm/web --yes`,
      );
      const review = await chain('show', `proposal/${id}`, '--full');
      expect(review).toMatch(/^ +restore +alice may roll back .* for 1h after/m);
      const { stdout } = await playground.chain('alice', ['show', `proposal/${id}`, '-o=json']);
      const { grants = [] } = JSON.parse(stdout) as ProposalJson;
      const covered = (grant: string) => grants.find(({ name }) => name === grant)?.objects;
      expect(covered('restore')).toContain(`configmaps ${NS}/web-1`);
      expect(covered('remove')).toEqual([`configmaps ${NS}/web-2`]);
      const state = `kubectl -n ${NS} get deployment/web configmap/web-1 configmap/web-2 --ignore-not-found -o jsonpath='{..image} {..data.version}'`;
      await pipeline.passes(`helm upgrade web chart -n ${NS}`);
      expect(await pipeline.passes(state)).toBe('web:2 2');
      await pipeline.passes(`helm rollback web 1 -n ${NS}`);
      expect(await pipeline.passes(state)).toBe('web:1 1');

      expect(await chain('verify', 'configmap/web-1', '-n', NS)).toContain(`rolled back from proposal/${id}`);
      expect(await chain('audit', '-n', NS, '--decision', 'ADOPTED')).toContain('web-1');
      expect(await chain('audit', 'configmap/web-2', '-n', NS, '-o=wide')).toMatch(
        new RegExp(`DELETE .* ADMITTED .* ${id}/remove`),
      );
      expect(
        (await openFindings(committee.reader))
          .flatMap(({ objects }) => objects)
          .filter(({ namespace }) => namespace === NS),
      ).toEqual([]);
    },
  );
});
