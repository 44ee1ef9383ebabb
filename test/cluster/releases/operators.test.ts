/** The removal of an operator: only the cluster knows what its CRDs take with them. */
import { expect, test } from 'vitest';
import { proposalIn } from '../harness/committee.ts';
import { manifest, Pipeline, TIMEOUT_MS } from '../harness/pipeline.ts';
import { kindsOf, reviewOf } from '../harness/review.ts';
import { withCompany } from '../harness/with-playground.ts';

const STEP = { timeout: TIMEOUT_MS };

function definition(plural: string, kind: string): object {
  const versions = [{ name: 'v1', served: true, storage: true, schema: { openAPIV3Schema: { type: 'object' } } }];
  const spec = { group: 'toys.example', scope: 'Namespaced', names: { plural, kind }, versions };
  return manifest('apiextensions.k8s.io/v1', 'CustomResourceDefinition', { name: `${plural}.toys.example` }, { spec });
}

let alice: Pipeline;
const world = withCompany({}, async (started) => {
  alice = new Pipeline(started, 'alice');
  alice.write('kinds.yaml', definition('balls', 'Ball'), definition('kites', 'Kite'));
  alice.write('kites.yaml', ...['a', 'b', 'c', 'd', 'e'].map((name) => manifest('toys.example/v1', 'Kite', { name })));
  await alice.passes(`
    kubectl apply -f kinds.yaml
    kubectl wait --for=condition=Established -f kinds.yaml
    kubectl apply -n default -f kites.yaml`);
});

test('a deleted CRD loses data unless the voter sees that it has no objects', STEP, async () => {
  const id = proposalIn(await alice.passes('kubectl chain propose delete -f kinds.yaml --yes 2>/dev/null'));
  const [ofAdmin, ofBob] = await Promise.all(
    ['alice', 'bob'].map((person) => reviewOf(world.playground, person, id, `--context=${person}`)),
  );
  expect(ofAdmin?.risks).toMatchObject([
    { kind: 'deletes-data', place: { name: 'kites.toys.example' }, text: expect.stringMatching(/default\/a.* 2 /) },
    { kind: 'deletes-unused-kind', place: { name: 'balls.toys.example' } },
  ]);
  expect(kindsOf(ofAdmin?.unchecked ?? [])).not.toContain('instances');
  // Bob may not read CRDs.
  expect(kindsOf(ofBob?.risks ?? [])).toEqual(['deletes-data', 'deletes-data']);
  expect(kindsOf(ofBob?.unchecked ?? [])).toContain('instances');
  expect(JSON.stringify(ofBob?.unchecked)).not.toContain('toys.example');
});

test('a Pod that was created with its Node is deleted without a warning', STEP, async () => {
  const spec = { nodeName: 'first', containers: [{ name: 'main', image: 'tool:1' }] };
  alice.write('pod.yaml', manifest('v1', 'Pod', { name: 'pinned', namespace: 'shop' }, { spec }));
  const propose = async (what: string): Promise<number> =>
    proposalIn(await alice.passes(`kubectl chain propose ${what} -f pod.yaml --yes 2>/dev/null`));
  await world.committee.approve(await propose('change'), ['bob', 'carol']);
  await alice.passes('kubectl apply -f pod.yaml');
  const { notes } = await reviewOf(world.playground, 'bob', await propose('delete'));
  expect(kindsOf(notes)).not.toContain('doubtful-base');
});
