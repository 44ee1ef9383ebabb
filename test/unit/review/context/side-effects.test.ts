import { expect, test, vi } from 'vitest';
import { LAST_APPLIED } from '../../../../src/change/index.ts';
import type { ClusterReader } from '../../../../src/review/cluster/reader.ts';
import { contextOf } from '../../../../src/review/context/context.ts';
import type { Subject } from '../../../../src/review/context/subject.ts';
import { plainText } from '../../../../src/text/sentence.ts';
import type { JsonObject } from '../../../../src/types/json.ts';
import type { Written } from '../../cmd/chain-fixtures.ts';
import { draftOf, request, Scene, web } from './scene.ts';

const image = draftOf(web(['web:1', 2], ['web:2', 2]));
const toFour = draftOf(web(['web:1', 2], ['web:1', 4]));

/** The reader's cluster has an autoscaler for the deployment `target`. `spec` is that of the file that was last applied to `web`. */
function readerOf(target: string, spec: JsonObject) {
  const scaleTargetRef = { apiVersion: 'apps/v1', kind: 'Deployment', name: target };
  const annotations = { [LAST_APPLIED]: JSON.stringify({ spec }) };
  return {
    items: async () => [{ metadata: { name: 'by-cpu' }, spec: { scaleTargetRef } }],
    get: vi.fn<ClusterReader['get']>(async () => ({ metadata: { annotations }, spec: { replicas: 2 } })),
  };
}

function remarksOn(draft: Subject, kube: ReturnType<typeof readerOf> | undefined) {
  const clusters = { current: async () => undefined, open: () => kube as ClusterReader | undefined };
  return contextOf({ ...new Scene().sources, clusters }, draft);
}

test('a change that scales a workload against its autoscaler gets a warning that names the autoscaler', async () => {
  const remarks = await remarksOn(toFour, readerOf('web', {}));
  expect(remarks).toMatchObject([{ kind: 'autoscaled', level: 'warning' }]);
  expect(plainText(remarks[0]?.text ?? '')).toContain('by-cpu');
  expect(await remarksOn(toFour, readerOf('api', {}))).toEqual([]);
  expect(await remarksOn(toFour, undefined)).toMatchObject([{ kind: 'autoscalers-unchecked' }]);
});

test('a new image of an autoscaled workload gets a note only if its file sets the replicas', async () => {
  expect(await remarksOn(image, readerOf('web', { replicas: 2 }))).toMatchObject([
    { kind: 'autoscaled', level: 'note' },
  ]);
  expect(await remarksOn(image, readerOf('web', {}))).toEqual([]);
});

test('the version that a proposer states cannot lead the review to another path of the API', async () => {
  const kube = readerOf('web', {});
  const { change } = web(['web:1', 2], ['web:1', 4]);
  const attributes = { ...change.attributes, version: 'v1/namespaces/other/deployments/api?' };
  await remarksOn({ contents: [{ change: { ...change, attributes, binding: 'result' }, body: undefined }] }, kube);
  expect(kube.get).toHaveBeenCalledExactlyOnceWith(
    '/apis/apps/v1%2Fnamespaces%2Fother%2Fdeployments%2Fapi%3F/namespaces/prod-web/deployments/web',
  );
});

test.each([
  ['bob', ['changed-since']],
  ['system:serviceaccount:prod-web:operator', []],
])('when %s changes a field that needs no votes during the vote, the remarks are %j', async (user, kinds) => {
  const scene = new Scene('result', undefined, { exclude: [{ operations: ['UPDATE'], paths: ['/data/banner'] }] });
  const edit = (data: JsonObject, by: string): Written =>
    request({
      resource: 'configmaps',
      apiVersion: 'v1',
      kind: 'ConfigMap',
      name: 'flags',
      user: by,
      policies: scene.chain.policies(),
      old: { data: { mode: 'a', banner: 'old' } },
      object: { data },
    });
  const id = scene.propose([edit({ mode: 'b', banner: 'ours' }, 'ci')]);
  expect(await scene.kinds(id)).toEqual([]);
  expect(scene.apply(edit({ mode: 'a', banner: 'theirs' }, user))).toBe(true);
  expect(await scene.kinds(id)).toEqual(kinds);
});
