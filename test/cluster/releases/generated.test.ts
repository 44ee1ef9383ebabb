import { expect, test } from 'vitest';
import { manifest, Pipeline, TIMEOUT_MS } from '../harness/pipeline.ts';
import { withCompany } from '../harness/with-playground.ts';
import { reviewOf } from '../harness/review.ts';

const STEP = { timeout: TIMEOUT_MS };
const PROPOSE = 'kubectl chain propose change -k app -n bank --yes';
const REPLACES = /~ configmap bank\/web-\w+ \(replaces web-\w+ in deployment web\)/;
const ROUTES = Array.from({ length: 60 }, (_, i) => `route = /${i}`).join('\n');

let alice: Pipeline;
let bob: Pipeline;

function write(login: string): void {
  const pod = {
    containers: [{ name: 'web', image: 'web:1', envFrom: [{ secretRef: { name: 'db' } }] }],
    volumes: [{ name: 'settings', configMap: { name: 'web' } }],
  };
  const labels = { app: 'web' };
  const spec = { selector: { matchLabels: labels }, template: { metadata: { labels }, spec: pod } };
  alice.write('app/web.yaml', manifest('apps/v1', 'Deployment', { name: 'web' }, { spec }));
  alice.write('app/web.conf', `${ROUTES}\nlogin = ${login}\n${ROUTES}`);
  const options = { annotations: { copy: `hush-${login}` } };
  alice.write('app/kustomization.yaml', {
    namespace: 'bank',
    labels: [{ pairs: { part: 'web' } }],
    resources: ['web.yaml'],
    configMapGenerator: [{ name: 'web', files: ['web.conf'] }],
    secretGenerator: [{ name: 'db', literals: [`password=hush-${login}`, `${login}=x`], options }],
  });
}

function expectChange(review: string, from: string, to: string): void {
  expect(review).toMatch(REPLACES);
  expect(review).toMatch(new RegExp(`^- +login = ${from}\\n\\+ +login = ${to}$`, 'm'));
  expect(review.match(/route = /g)).toHaveLength(4);
  for (const text of [`removed: data.${from}`, `added: data.${to}`]) expect(review).toContain(text);
  expect(review).toMatch(/may have changed .*data\.password/);
  expect(review).not.toContain('hush-');
}

// The first release is older than the policy, so the log has none of its content.
const world = withCompany({}, async (started) => {
  [alice, bob] = [new Pipeline(started, 'alice'), new Pipeline(started, 'bob')];
  write('ldap');
  await alice.passes(`kubectl create namespace bank; kubectl apply -k app
    kubectl create rolebinding bob --clusterrole=edit --user=bob -n bank`);
  const id = await alice.passes('kubectl chain propose govern bank --yes -o jsonpath={.proposal} 2>/dev/null');
  await started.committee.approve(Number(id), ['alice', 'bob'], 'EXECUTED');
  await alice.passes('kubectl chain install --yes');
});

test('objects that are older than the policy are read from the cluster, by voters who may', STEP, async () => {
  write('oidc');
  // The observers report the baseline shortly after the vote.
  await expect.poll(() => alice.passes(`${PROPOSE} --dry-run`), { timeout: 60_000 }).toMatch(REPLACES);
  const id = await alice.passes(`${PROPOSE} -o 'jsonpath={.proposals[0]}' 2>/dev/null`);
  const review = await bob.passes(`kubectl chain show proposal/${id} -o markdown`);
  expectChange(review, 'ldap', 'oidc');
  expect(review).toContain('read from your kube context bob');
  const withoutAccess = await new Pipeline(world, 'carol').passes(`kubectl chain show proposal/${id}`);
  expect(withoutAccess.match(/route = /g)).toHaveLength(120);
  await world.committee.approve(Number(id), ['bob', 'carol']);
  await alice.passes('kubectl apply -k app');
});

test('a release that prunes is compared with the accepted state, before and after its vote', STEP, async () => {
  write('none');
  const id = await alice.passes(`${PROPOSE} --prune -l part=web -o 'jsonpath={.proposals[0]}' 2>/dev/null`);
  const review = await bob.passes(`kubectl chain approve ${id} --yes`);
  expectChange(review, 'oidc', 'none');
  const { risks } = await reviewOf(world.playground, 'bob', id.trim());
  const deleted = risks.filter(({ kind }) => kind === 'deletes').map(({ place }) => place?.resource);
  expect(deleted).toEqual(['configmaps', 'configmaps']);
  expect(review).not.toContain('read from');
  expect(review).toMatch(/^note: there may be dependents in bank .*you may not list \d+ kinds \(see --full\)$/m);
  expect(await bob.passes(`kubectl chain show proposal/${id} --full`)).toMatch(/you may not list .*rolebindings/);
  await world.committee.approve(Number(id), ['carol']);
  await alice.passes('kubectl apply -k app --prune -l part=web');
  expectChange(await bob.passes(`kubectl chain show proposal/${id}`), 'oidc', 'none');
});

test('a proposal that refusals have opened is reviewed in the same way', STEP, async () => {
  write('saml');
  const [proposal] = /proposal\/\d+/.exec((await alice.run('kubectl apply -k app')).stderr) ?? [];
  expectChange(await bob.passes(`kubectl chain show ${proposal}`), 'none', 'saml');
});
