import { expect, test } from 'vitest';
import { manifest, Pipeline, TIMEOUT_MS } from '../harness/pipeline.ts';
import { kindsOf, reviewOf } from '../harness/review.ts';
import { withCompany } from '../harness/with-playground.ts';

const STEP = { timeout: TIMEOUT_MS };
const RBAC = 'rbac.authorization.k8s.io';
const PROPOSE = 'kubectl chain propose change -n shop -f operator.yaml';

let alice: Pipeline;
const world = withCompany({}, async (started) => {
  alice = new Pipeline(started, 'alice');
  await alice.passes('kubectl create clusterrole installed --verb=patch --resource=validatingwebhookconfigurations');
  const labels = { app: 'operator' };
  const pod = { serviceAccountName: 'operator', containers: [{ name: 'main', image: 'operator:1' }] };
  const bindingOf = (name: string): object =>
    manifest(
      `${RBAC}/v1`,
      'ClusterRoleBinding',
      { name },
      {
        roleRef: { apiGroup: RBAC, kind: 'ClusterRole', name },
        subjects: [{ kind: 'ServiceAccount', namespace: 'shop', name: 'operator' }],
      },
    );
  const rules = [
    { apiGroups: [''], resources: ['secrets'], verbs: ['list'] },
    { apiGroups: [''], resources: ['pods'], verbs: ['create'] },
  ];
  alice.write(
    'operator.yaml',
    manifest('v1', 'ServiceAccount', { name: 'operator' }),
    manifest(`${RBAC}/v1`, 'ClusterRole', { name: 'operator' }, { rules }),
    bindingOf('operator'),
    bindingOf('installed'),
    manifest(
      'apps/v1',
      'Deployment',
      { name: 'operator' },
      { spec: { selector: { matchLabels: labels }, template: { metadata: { labels }, spec: pod } } },
    ),
  );
});

test("the author's warnings come before the review", STEP, async () => {
  expect(await alice.passes(`${PROPOSE} --dry-run 2>&1`)).toMatch(
    /^warning: deployment\/operator will be refused[^]*^! can remove the gate/m,
  );
});

test('each voter learns what the account can do, as far as their own access shows it', STEP, async () => {
  await alice.passes(`${PROPOSE} --exempt shop:operator --yes`);
  const [release, exemption] = (await world.committee.liveProposals()).toSorted((a, b) => a - b);
  const risksFor = async (person: string) => {
    const { risks, unchecked } = await reviewOf(world.playground, person, release as number, `--context=${person}`);
    const own = risks.filter(({ holders }) => holders?.includes('ServiceAccount shop:operator'));
    expect(own.find(({ kind }) => kind === 'exempt-from-votes')?.text).toContain(`proposal/${exemption}`);
    return [kindsOf(own), kindsOf(unchecked).includes('existing-rights')];
  };
  const known = ['can-run-pods', 'can-read-secrets', 'exempt-from-votes'];
  expect(await risksFor('alice')).toEqual([['can-remove-gate', ...known], false]);
  // Bob may not list ClusterRoles.
  expect(await risksFor('bob')).toEqual([[...known, 'unknown-rights'], true]);
});
