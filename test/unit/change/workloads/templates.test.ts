import { describe, expect, test } from 'vitest';
import { appArmorProfileOf } from '../../../../src/change/workloads/app-armor.ts';
import { followsTemplate, keepsPrograms, requestedLabels } from '../../../../src/change/workloads/templates.ts';
import { podCreate, type Plain } from '../reviews.ts';

const { spec: tokenSpec } = podCreate('bcdfg')['request'].object;
const [TOKEN_VOLUME, TOKEN_MOUNT] = [tokenSpec.volumes[0], tokenSpec.containers[0].volumeMounts[0]];
const main = { name: 'main', image: 'v1' };
const templateOf = (spec: Plain = {}, metadata: Plain = {}): Plain => ({
  metadata,
  spec: { containers: [main], ...spec },
});
const ownerOf = (kind: string, template = templateOf(), more: Plain = {}): Plain => ({
  kind,
  spec: { template, ...more },
});
const podWith = (spec: Plain = {}): Plain => ({ kind: 'Pod', ...templateOf(spec, { name: 'db-0' }) });
const withMain = (more: Plain, spec: Plain = {}): Plain => podWith({ containers: [{ ...main, ...more }], ...spec });

describe('P4 a Pod follows the template of its owner', () => {
  const set = ownerOf('ReplicaSet');
  const claiming = (template?: Plain): Plain =>
    ownerOf('StatefulSet', template, { volumeClaimTemplates: [{ metadata: { name: 'data' } }] });
  const claimed = (name: string, claimName: string): Plain =>
    podWith({ volumes: [{ name, persistentVolumeClaim: { claimName } }] });
  const shadowed = claiming(templateOf({ volumes: [{ name: 'data', emptyDir: {} }] }));
  const indexed = withMain({ env: [{ name: 'JOB_COMPLETION_INDEX' }] });
  const annotations = { 'container.apparmor.security.beta.kubernetes.io/main': 'unconfined' };
  const unconfined = withMain({ securityContext: { appArmorProfile: { type: 'Unconfined' } } });

  // prettier-ignore
  test.each<[string, boolean, Plain, Plain]>([
    ['with its node and its resources', true, withMain({ resources: { limits: { cpu: '1' } } }, { nodeName: 'n' }), set],
    ['with another image', false, withMain({ image: 'v2' }), set],
    ['with an init container', false, podWith({ initContainers: [main] }), set],
    ['in the network of its node', false, podWith({ hostNetwork: true }), set],
    ['with the default account', true, podWith({ serviceAccountName: 'default' }), set],
    ['with another account', false, podWith({ serviceAccountName: 'admin' }), set],
    ['with the claim of its ordinal', true, claimed('data', 'data-db-0'), claiming()],
    ['with that claim in place of a volume of the template', true, claimed('data', 'data-db-0'), shadowed],
    ['with the claim of another Pod', false, claimed('data', 'data-db-1'), claiming()],
    ['with a claim that has no template', false, claimed('logs', 'logs-db-0'), claiming()],
    ['with the token volume', true, withMain({ volumeMounts: [TOKEN_MOUNT] }, { volumes: [TOKEN_VOLUME] }), set],
    ['with another volume of that name', false, podWith({ volumes: [{ name: TOKEN_VOLUME.name, hostPath: {} }] }), set],
    ['with its index in a Job', true, indexed, ownerOf('Job')],
    ['with another variable in a Job', false, withMain({ env: [{ name: 'LD_PRELOAD' }] }), ownerOf('Job')],
    ['with an index outside a Job', false, indexed, set],
    ['with the AppArmor profile of its annotation', true, unconfined, ownerOf('ReplicaSet', templateOf({}, { annotations }))],
    ['with an AppArmor profile of its own', false, unconfined, set],
  ])('%s: %s', (_what, follows, pod, owner) => {
    expect(followsTemplate(pod, owner)).toBe(follows);
  });
});

test.each<[string, boolean, Plain]>([
  ['more labels', true, templateOf({}, { labels: { 'job-name': 'j' } })],
  ['more annotations', false, templateOf({}, { annotations: { a: 'b' } })],
  ['another node', false, templateOf({ nodeName: 'n' })],
])('P4 a Job with %s follows its CronJob: %s', (_what, follows, template) => {
  const cronJob = { kind: 'CronJob', spec: { jobTemplate: { spec: { template: templateOf() } } } };
  expect(followsTemplate(ownerOf('Job', template), cronJob)).toBe(follows);
});

test.each<[string, boolean, Plain]>([
  ['a sidecar', true, podWith({ containers: [{ name: 'proxy', image: 'proxy' }, main] })],
  ['another image', false, withMain({ image: 'v2' })],
  ['another command', false, withMain({ command: ['sh'] })],
])('a Pod with %s keeps the programs of its owner: %s', (_what, keeps, pod) => {
  expect(keepsPrograms(pod, ownerOf('ReplicaSet'))).toBe(keeps);
});

test("the requested labels are those of the template, and the controller's own", () => {
  const owner = ownerOf('StatefulSet', templateOf({}, { labels: { app: 'db' } }));
  const pod = (labels: unknown): Plain => ({ kind: 'Pod', metadata: { labels } });
  const own = { 'controller-revision-hash': 'a' };
  expect(requestedLabels(pod({ app: 'other', mesh: 'on', ...own }), owner)).toEqual({ app: 'db', ...own });
  for (const labels of ['text', ['list']])
    expect(requestedLabels(pod(own), ownerOf('StatefulSet', templateOf({}, { labels })))).toEqual(own);
});

test.each([
  ['unconfined', { type: 'Unconfined' }],
  ['runtime/default', { type: 'RuntimeDefault' }],
  ['localhost/strict', { type: 'Localhost', localhostProfile: 'strict' }],
  ['', undefined],
])('the AppArmor annotation "%s" stands for the profile %j', (annotation, profile) => {
  expect(appArmorProfileOf(annotation)).toEqual(profile);
});
