import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import { firstPolicy } from '../../../cmd/kubectl-chain/founding/first-policy.ts';
import { proposalIn } from '../harness/committee.ts';
import { asAdmin, createNamespace } from '../harness/objects.ts';
import { govern, world } from './shared-playground.ts';

const NS = 'porous';
const WEBHOOKS = '/apis/admissionregistration.k8s.io/v1/mutatingwebhookconfigurations';
const slow = { timeout: 180_000 };
const plugin = (person: string | null, ...args: readonly string[]) => world.playground.chain(person, [...args, '--context=admin']);

function propose(spec: object, flag: string) {
  const file = join(world.playground.dir, `${NS}.json`);
  writeFileSync(file, JSON.stringify({ apiVersion: 'kubectl-chain.dev/v1alpha1', kind: 'ChangePolicy', name: NS, spec }));
  return plugin('alice', 'propose', 'policy', '-f', file, flag);
}

async function furnish(): Promise<void> {
  const create = (path: string, name: string, more: object = {}) => asAdmin(world.playground, 'POST', path, { metadata: { name }, ...more });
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
  await create(`/apis/policy/v1/namespaces/${NS}/poddisruptionbudgets`, 'one', { spec: { maxUnavailable: 1, selector: { matchLabels: { app: 'budgeted' } } } });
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

  test('the policy of --protect warns its proposer and voters, and fails check, which also finds misspelt names', slow, async () => {
    const exclude = [
      { users: [`system:serviceaccount:${NS}:scalre`, `${NS}:scaler`], resources: [{ group: 'apps', resource: 'deploymnets' }, { group: 'aps', resource: 'things' }] },
    ];
    const proposed = await propose({ ...firstPolicy(['a', 'b', 'c'], [NS, 'poruos']).spec, exclude }, '--yes');
    const id = proposalIn(proposed.stdout);
    const shown = await plugin('bob', 'show', `proposal/${id}`);
    await world.committee.approve(id, ['alice', 'bob', 'carol'], 'EXECUTED');
    const checked = await plugin(null, 'check');
    console.log(proposed.stderr.slice(0,3500), checked.stdout, checked.stderr);
    for (const text of [proposed.stderr, shown.stdout, checked.stderr])
      expect(text).toMatch(/^(!|warning).* in porous, poruos, one person can still change what runs: configmaps/m);
    for (const { stderr } of [proposed, checked])
      for (const meant of [NS, `${NS}:scaler`, `system:serviceaccount:${NS}:scaler`, 'deployments', 'apps'])
        expect(stderr).toContain(`(did you mean ${meant}?)`);
    expect(await plugin(null, 'check', 'workloads')).toMatchObject({ code: 1 });
  });

  test('a governed namespace passes check, which says what is left', slow, async () => {
    await govern(NS);
    expect(await plugin(null, 'status', '--wait-for=healthy', '--timeout=90s')).toMatchObject({ code: 0 });
    const { code, stderr } = await plugin(null, 'check');
    console.log(stderr);
    expect([code, stderr]).toEqual([0, expect.not.stringContaining('warning')]);
    for (const said of ['image tags can move', 'all pods of porous/exposed:', 'a built-in controller', 'cluster RBAC', 'porous-data', 'mesh/injector', 'priorityclasses/porous'])
      expect(stderr).toContain(said);
  });

  test('and govern covers every way in', slow, async () => {
    const proposed = await plugin('alice', 'propose', 'govern', NS, '--cover=all', '--yes');
    console.log(proposed.stderr.replaceAll(/^[-+ ] .*\n/gm,''));
    await world.committee.approve(proposalIn(proposed.stdout), ['alice', 'bob', 'carol'], 'EXECUTED');
    const { stdout } = await plugin(null, 'check');
    for (const layer of ['ways in', 'findings']) expect(stdout).toMatch(new RegExp(`^${layer} +ok`, 'm'));
    expect(stdout).toMatch(/^workloads +ok/m);
  });

  afterAll(async () => {
    const proposed = await plugin('alice', 'propose', 'policy', '--delete', NS, '--yes');
    await world.committee.approve(proposalIn(proposed.stdout), ['alice', 'bob', 'carol'], 'EXECUTED');
    await asAdmin(world.playground, 'DELETE', `${WEBHOOKS}/${NS}`);
    await world.playground.installHooks();
  }, slow.timeout);
});
