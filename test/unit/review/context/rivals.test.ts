import { expect, test } from 'vitest';
import { whoCameFirst } from '../../../../src/review/context/race.ts';
import { plainText } from '../../../../src/text/sentence.ts';
import type { ConfigChange } from '../../../../src/types/config-change.ts';
import type { Written } from '../../cmd/chain-fixtures.ts';
import { draftOf, flags, policyOf, request, scale, Scene, web } from './scene.ts';

const OLD = { a: '1', b: '1' };
const [setsA, setsB] = [flags(OLD, { ...OLD, a: '2' }), flags(OLD, { ...OLD, b: '2' })];
const bAfterA = flags({ a: '2', b: '1' }, { a: '2', b: '2' });
const image = web(['web:1', 2], ['web:2', 2]);

/** The last change of each row is ours as it would be requested after theirs. */
test.each<[string, string, Written, Written, string, Written]>([
  ['another key', 'result', setsA, setsB, 'rival-excludes', bAfterA],
  ['another key', 'strict', setsA, setsB, 'rival-excludes', bAfterA],
  ['another key', 'diff', setsA, setsB, 'rival-proposal', bAfterA],
  ['the same key', 'diff', setsA, flags(OLD, { ...OLD, a: '3' }), 'rival-excludes', flags({ a: '2' }, { a: '3' })],
  ['the scale', 'result', scale(2, 3), image, 'rival-proposal', web(['web:1', 3], ['web:2', 3])],
  ['the same replicas', 'result', scale(2, 3), web(['a', 2], ['b', 4]), 'rival-outdates-this', web(['a', 3], ['b', 4])],
])('a rival for %s under the scope %s is described as the chain treats it', async (...row) => {
  const [, binding, theirs, ours, kind, afterwards] = row;
  const scene = new Scene(binding);
  const [first, second] = [scene.propose([theirs]), scene.propose([ours])];
  const rivals = async () => (await scene.kinds(second)).filter((one) => one.startsWith('rival'));
  expect(await rivals()).toEqual([`${kind} ${first}`]);
  for (const id of [first, second]) scene.approve(id);
  expect(await rivals()).toEqual([`${kind} ${first}`]);
  expect(scene.apply(theirs)).toBe(true);
  expect(await rivals()).toEqual([]);
  expect(scene.apply(afterwards)).toBe(kind === 'rival-proposal');
});

test('the deletion of the object, or of its namespace, is a rival', async () => {
  const scene = new Scene();
  const namespace = { resource: 'namespaces', apiVersion: 'v1', kind: 'Namespace', name: 'prod-web' };
  scene.propose([flags(OLD, null)]);
  scene.propose([request({ ...namespace, old: {}, object: null })]);
  expect(await scene.kinds(scene.propose([setsA]))).toEqual(['rival-outdates-this 2', 'rival-excludes 1']);
  expect(await scene.kinds(2)).toEqual(['rival-outdated-by-this 3', 'rival-outdated-by-this 1']);
});

test('the deletion of a CRD is a rival of the changes to objects of its kind, and of no others', async () => {
  const scene = new Scene('result', undefined, { match: [{ resources: [{ group: '*', resource: '*/*' }] }] });
  const deletion = scene.propose([
    request({
      resource: 'customresourcedefinitions',
      apiVersion: 'apiextensions.k8s.io/v1',
      kind: 'CustomResourceDefinition',
      name: 'topics.kafka.example',
      old: {},
      object: null,
    }),
  ]);
  const resize = (resource: string, kind: string, apiVersion: string): number =>
    scene.propose([request({ resource, kind, apiVersion, name: 'orders', old: { size: 1 }, object: { size: 2 } })]);
  const rivalsOf = async (id: number) => (await scene.kinds(id)).filter((one) => one.startsWith('rival'));
  const topic = resize('topics', 'Topic', 'kafka.example/v1');
  const others = [resize('users', 'User', 'kafka.example/v1'), resize('topics', 'Topic', 'other.example/v1')];
  expect(await rivalsOf(topic)).toEqual([`rival-outdates-this ${deletion}`]);
  expect(await rivalsOf(deletion)).toEqual([`rival-outdated-by-this ${topic}`]);
  for (const id of others) expect(await rivalsOf(id)).toEqual([]);
});

test('a proposal for other objects of the same Helm release is a rival', async () => {
  const scene = new Scene();
  const of = (name: string) => ({
    body: { terms: { helm: { namespace: 'prod-web', name, finishMs: 1_000 } } },
  });
  scene.propose([setsA], 'alpha', of('shop'));
  scene.propose([flags(null, OLD, 'new')], 'alpha', of('blog'));
  expect(await scene.kinds(scene.propose([image], 'alpha', of('shop')))).toEqual(['rival-proposal 1']);
});

test('of many rivals five are described, and the others are counted', async () => {
  const scene = new Scene();
  for (let i = 0; i < 7; i++) scene.propose([flags(OLD, { ...OLD, a: `v${i}` })]);
  const described = [7, 6, 5, 4, 3].map((id) => `rival-excludes ${id}`);
  expect(await scene.kinds(draftOf(setsB))).toEqual([...described, 'more-rivals']);
});

test('two votes on one policy exclude each other, and the loser learns which came first', async () => {
  const scene = new Scene();
  const replaces = scene.chain.policies()[0]?.digest ?? null;
  const put = (binding: string): ConfigChange => ({
    type: 'policy-put',
    name: 'production',
    spec: policyOf(binding),
    replaces,
  });
  const [loser, winner] = [scene.configure(put('diff')), scene.configure(put('strict'))];
  scene.configure({ type: 'policy-put', name: 'other', spec: policyOf(), replaces: null });
  expect(await scene.kinds(loser)).toEqual([`rival-excludes ${winner}`]);
  scene.approve(winner);
  expect(await scene.kinds(loser)).toEqual([`lost-race ${winner}`]);
});

test('the review and the gate tell the loser of a race which proposal came first', async () => {
  const scene = new Scene();
  const { chain } = scene;
  const lost = scene.approve(scene.propose([setsB]));
  const bundle = scene.propose([flags(OLD, { ...OLD, b: '3' }), image]);
  const bobs = flags(OLD, { ...OLD, a: '2' }, 'flags', 'bob');
  const first = scene.approve(scene.propose([bobs], 'beta'));
  expect(chain.app.lostRace(bAfterA.change.attributes)).toBeUndefined();
  expect(scene.apply(bobs)).toBe(true);
  expect(await whoCameFirst(scene.sources.reader, [chain.proposal(lost)])).toMatchObject({ proposal: first });
  expect(await scene.kinds(lost)).toEqual([`lost-race ${first}`]);
  expect(await scene.kinds(bundle)).toEqual([`outdated-change ${first}`]);
  expect(chain.app.lostRace(bAfterA.change.attributes)).toMatchObject({ lost: bundle });
  expect(chain.app.lostRace(bAfterA.change.attributes, lost)).toMatchObject({ lost, first: { id: first } });
  expect(chain.app.lostRace({ ...bAfterA.change.attributes, user: 'somebody else' })).toBeUndefined();
});

test('a voter without a cluster learns from the log that the replicas have changed during the vote', async () => {
  const scene = new Scene();
  const id = scene.propose([image]);
  expect(await scene.kinds(id)).toEqual([]);
  scene.apply(scale(2, 6, 'keda'));
  const remarks = await scene.context(id);
  expect(remarks).toMatchObject([{ kind: 'replicas-overridden', level: 'warning' }]);
  expect(plainText(remarks[0]?.text ?? '')).toMatch(/^keda .* from 6 to 2$/);
  scene.apply(scale(6, 2, 'keda'));
  expect(await scene.kinds(id)).toEqual([]);
});

test('the gate names the first winner, and forgets the race once its loser has redone the change', () => {
  const scene = new Scene();
  const release = (old: Record<string, string>, edit: Record<string, string>, user: string): number => {
    const written = flags(old, { ...old, ...edit }, 'flags', user);
    const id = scene.approve(scene.propose([written]));
    expect(scene.apply(written)).toBe(true);
    return id;
  };
  const lostRace = () => scene.chain.app.lostRace(setsB.change.attributes);
  const lost = scene.propose([setsB]);
  const first = release(OLD, { a: '2' }, 'bob');
  release({ a: '2', b: '1' }, { a: '3' }, 'dave');
  expect(lostRace()).toMatchObject({ lost, first: { id: first } });
  release({ a: '3', b: '1' }, { b: '2' }, 'ci');
  release({ a: '3', b: '2' }, { a: '4' }, 'bob');
  expect(lostRace()).toBeUndefined();
});
