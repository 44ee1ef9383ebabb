/** On a playground of its own, because `check` judges all policies of a cluster together. */
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { beforeAll, describe, expect, test, vi } from 'vitest';
import { workloadPolicy } from '../../unit/cmd/policies/workload-policy.ts';
import { proposalIn } from '../harness/committee.ts';
import { asAdmin, createNamespace } from '../harness/objects.ts';
import { withPlayground } from '../harness/with-playground.ts';

const NS = 'porous';
const WEBHOOKS = '/apis/admissionregistration.k8s.io/v1/mutatingwebhookconfigurations';
const world = withPlayground({ failClosed: 'governed' });
const slow = { timeout: 180_000 };
const plugin = (person: string | null, ...args: readonly string[]) =>
  world.playground.chain(person, [...args, '--context=admin']);

function propose(spec: object) {
  const file = join(world.playground.dir, `${NS}.json`);
  writeFileSync(
    file,
    JSON.stringify({ apiVersion: 'kubectl-chain.dev/v1alpha1', kind: 'ChangePolicy', name: 'workloads', spec }),
  );
  return plugin('alice', 'propose', 'policy', '-f', file, '--yes');
}

async function decide(...args: readonly string[]): Promise<void> {
  const proposed = await plugin('alice', 'propose', ...args, '--yes');
  expect(proposed).toMatchObject({ code: 0 });
  await world.committee.approve(proposalIn(proposed.stdout), ['alice', 'bob', 'carol'], 'EXECUTED');
}

async function furnish(): Promise<void> {
  const create = (path: string, name: string, more: object = {}) =>
    asAdmin(world.playground, 'POST', path, { metadata: { name }, ...more });
  await createNamespace(world.playground, NS);
  await create(`/api/v1/namespaces/${NS}/serviceaccounts`, 'scaler');
  await create(`/api/v1/namespaces/${NS}/persistentvolumeclaims`, 'data', {
    spec: { volumeName: 'porous-data', accessModes: ['ReadWriteOnce'], resources: { requests: { storage: '1Gi' } } },
  });
  const owner = await create('/apis/scheduling.k8s.io/v1/priorityclasses', NS, { value: 1 });
  const { uid } = owner['metadata'] as { uid: string };
  const ownerReferences = [{ apiVersion: 'scheduling.k8s.io/v1', kind: 'PriorityClass', name: NS, uid }];
  for (const name of ['budgeted', 'exposed']) {
    const labels = { app: name };
    const template = { metadata: { labels }, spec: { containers: [{ name, image: 'web:1' }] } };
    const spec = { replicas: 0, selector: { matchLabels: labels }, template };
    await create(`/apis/apps/v1/namespaces/${NS}/deployments`, name, { metadata: { name, ownerReferences }, spec });
  }
  await create(`/apis/policy/v1/namespaces/${NS}/poddisruptionbudgets`, 'one', {
    spec: { maxUnavailable: 1, selector: { matchLabels: { app: 'budgeted' } } },
  });
  // It selects no namespace, so it is never called.
  const webhook = {
    name: 'inject.porous.example',
    clientConfig: { service: { namespace: 'mesh', name: 'injector' } },
    rules: [{ operations: ['CREATE'], apiGroups: [''], apiVersions: ['v1'], resources: ['pods'] }],
    namespaceSelector: { matchLabels: { porous: 'never' } },
    admissionReviewVersions: ['v1'],
    sideEffects: 'None',
  };
  await create(WEBHOOKS, NS, { webhooks: [webhook] });
}

describe('holes are named', () => {
  beforeAll(furnish, slow.timeout);

  test(
    'a policy for workloads only warns its proposer and voters, and fails check, which also finds misspelt names',
    slow,
    async () => {
      const exclude = [
        {
          users: [`system:serviceaccount:${NS}:scalre`, `${NS}:scaler`],
          resources: [
            { group: 'apps', resource: 'deploymnets' },
            { group: 'aps', resource: 'things' },
          ],
        },
      ];
      const proposed = await propose({ ...workloadPolicy(['a', 'b', 'c'], [NS, 'poruos']).spec, exclude });
      const id = proposalIn(proposed.stdout);
      const shown = await plugin('bob', 'show', `proposal/${id}`);
      await world.committee.approve(id, ['alice', 'bob', 'carol'], 'EXECUTED');
      const checked = await plugin(null, 'check');
      for (const text of [proposed.stderr, shown.stdout, checked.stderr])
        expect(text).toMatch(/^(!|warning).* in porous, poruos, one person can still change what runs: configmaps/m);
      for (const { stderr } of [proposed, checked])
        for (const meant of [NS, `${NS}:scaler`, `system:serviceaccount:${NS}:scaler`, 'deployments', 'apps'])
          expect(stderr).toContain(`(did you mean ${meant}?)`);
      expect(await plugin(null, 'check', 'workloads')).toMatchObject({ code: 1 });
    },
  );

  test('a governed namespace passes check, which says what is left', slow, async () => {
    await decide('govern', NS);
    await decide('policy', '--delete=workloads');
    // The zone of the deleted policy stays closed until the next installation.
    expect((await plugin(null, 'check')).stderr).toContain(`the installed gate refuses status updates in ${NS}`);
    await world.playground.installHooks();
    // The observers must first see the wider zone, and list what it governs.
    const stderr = await vi.waitFor(
      async () => {
        const checked = await plugin(null, 'check');
        expect([checked.code, checked.stderr]).toEqual([0, expect.not.stringContaining('warning')]);
        return checked.stderr;
      },
      { timeout: 120_000, interval: 1_000 },
    );
    for (const said of [
      'image tags can move',
      'all pods of porous/exposed:',
      'a built-in controller',
      'cluster RBAC',
      'porous-data',
      'mesh/injector',
      'priorityclasses/porous',
    ])
      expect(stderr).toContain(said);
  });

  test('and govern covers every way in', slow, async () => {
    await decide('govern', NS, '--cover=all');
    const { stdout } = await plugin(null, 'check');
    for (const layer of ['ways in', 'workloads']) expect(stdout).toMatch(new RegExp(`^${layer} +ok`, 'm'));
  });
});
