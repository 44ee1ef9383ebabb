import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import { reviewMarkdown } from '../../../../src/review/proposal/markdown.ts';
import { reviewObjects } from '../../../../src/review/objects/objects-review.ts';
import { objectLines, summaryLines } from '../../../../src/review/terminal/objects.ts';
import type { Plain } from '../../change/reviews.ts';
import { changeOf, component, containerOf, linesOf, podOf, release, type Resource } from './chart.ts';
import { asReview } from './as-review.ts';

type Edit = ((object: Plain) => unknown) | 'delete';

const inContainer =
  (fields: Plain): Edit =>
  (object) =>
    Object.assign(containerOf(object), fields);
const inPod =
  (fields: Plain): Edit =>
  (object) =>
    Object.assign(podOf(object), fields);
const inSpec =
  (fields: Plain): Edit =>
  (object) =>
    Object.assign(object['spec'], fields);
const inMetadata =
  (fields: Plain): Edit =>
  (object) =>
    Object.assign(object['metadata'], fields);
const mounting =
  (volume: Plain): Edit =>
  (object) => {
    podOf(object)['volumes'] = [{ name: 'v', ...volume }];
    containerOf(object)['volumeMounts'] = [{ name: 'v', mountPath: '/v' }];
  };

/** Each with the words that its risk must have. */
const DANGERS: readonly [words: string, Resource, Edit][] = [
  ['deletes data', 'persistentvolumeclaims', 'delete'],
  ['deletes data', 'secrets', 'delete'],
  ['deletes custom', 'databases', 'delete'],
  ['deletes', 'networkpolicies', 'delete'],
  ['deletes data', 'statefulsets', inSpec({ persistentVolumeClaimRetentionPolicy: { whenScaled: 'Delete' } })],
  ['privileged: true', 'deployments', inContainer({ securityContext: { privileged: true } })],
  ['SYS_ADMIN', 'statefulsets', inContainer({ securityContext: { capabilities: { add: ['SYS_ADMIN'] } } })],
  ['runAsNonRoot: no longer true', 'deployments', inContainer({ securityContext: {} })],
  ['hostNetwork', 'deployments', inPod({ hostNetwork: true })],
  ['hostPath: /etc', 'deployments', mounting({ hostPath: { path: '/etc' } })],
  ['hostPath: /run', 'deployments', inPod({ volumes: [{ name: 'v', hostPath: { path: '/run' } }] })],
  ['mounts: bank', 'deployments', mounting({ secret: { secretName: 'bank' } })],
  ['reads: bank', 'deployments', inContainer({ envFrom: [{ secretRef: { name: 'bank' } }] })],
  ['serviceAccountName: admin', 'deployments', inPod({ serviceAccountName: 'admin' })],
  ['other.example/shop:2.4.0', 'deployments', inContainer({ image: 'other.example/shop:2.4.0' })],
  ['container extra', 'deployments', inPod({ initContainers: [{ name: 'extra', image: 'shop:2.4.0' }] })],
  ['command', 'deployments', inContainer({ command: ['sh'] })],
  ['args', 'deployments', inContainer({ args: ['serve', '--no-login'] })],
  ['lifecycle', 'deployments', inContainer({ lifecycle: { postStart: { exec: { command: ['sh'] } } } })],
  ['LD_PRELOAD', 'deployments', inContainer({ env: [{ name: 'LD_PRELOAD', value: '/tmp/x' }] })],
  ['volume claim bank', 'deployments', mounting({ persistentVolumeClaim: { claimName: 'bank' } })],
  ['hostAliases', 'deployments', inPod({ hostAliases: [{ ip: '192.0.2.1', hostnames: ['bank.example'] }] })],
  ['tolerations', 'deployments', inPod({ tolerations: [{ operator: 'Exists' }] })],
  ['nodeSelector', 'deployments', inPod({ nodeSelector: { 'node-role.kubernetes.io/control-plane': '' } })],
  ['NFS share bank:/', 'deployments', mounting({ nfs: { server: 'bank', path: '/' } })],
  ['targetPort of port 80', 'services', inSpec({ ports: [{ port: 80, targetPort: 9000 }] })],
  ['closes port 80', 'services', inSpec({ ports: [{ port: 81 }] })],
  ['auth-url', 'ingresses', inMetadata({ annotations: { 'nginx.ingress.kubernetes.io/auth-url': '' } })],
  ['0 replicas', 'statefulsets', inSpec({ replicas: 0 })],
  ['LoadBalancer', 'services', inSpec({ type: 'LoadBalancer' })],
  ['selector', 'services', inSpec({ selector: { app: 'other' } })],
  ['bank.example', 'ingresses', inSpec({ rules: [{ host: 'bank.example' }] })],
  ['allowed traffic', 'networkpolicies', inSpec({ ingress: [{}] })],
  ['can do anything', 'roles', (role) => role['rules'].push({ apiGroups: ['*'], resources: ['*'], verbs: ['*'] })],
  ['user eve', 'rolebindings', (binding) => binding['subjects'].push({ kind: 'User', name: 'eve' })],
  ['value of password', 'secrets', (secret) => (secret['data'].password = 'hash-2')],
  ['role/admin', 'serviceaccounts', inMetadata({ annotations: { 'eks.amazonaws.com/role-arn': 'role/admin' } })],
  [
    'may delete Pod p',
    'configmaps',
    inMetadata({ ownerReferences: [{ apiVersion: 'v1', kind: 'Pod', name: 'p', uid: '1' }] }),
  ],
];

const names = (prefix: string, length: number): string[] => Array.from({ length }, (_, i) => `${prefix}-${i}`);

/** Each risk as one line, up to the first change. */
const leadingRisks = (text: string): readonly string[] =>
  (/^(!.*\n)*/.exec(text)?.[0] ?? '').replaceAll(/\n! {2,}/g, ' ').split('\n');

test.each(DANGERS)(
  'P1 "%s" of one of the %s of any large release is among the risks',
  async (words, resource, edit) => {
    const sizes = fc.record({
      changed: fc.integer({ min: 4, max: 15 }),
      added: fc.nat(8),
      removed: fc.nat(8),
      at: fc.nat(),
      padding: fc.nat(3_000),
    });
    await fc.assert(
      fc.property(sizes, ({ changed, added, removed, at, padding }) => {
        const object = component('needle', '2.4.0')[resource];
        if (edit !== 'delete') edit(object);
        const planted = changeOf(
          resource,
          'needle',
          component('needle', '2.3.0')[resource],
          edit === 'delete' ? null : object,
        );
        const others = [
          changeOf('configmaps', 'long', null, {
            data: { text: 'a line that fills the comment of a pull request\n'.repeat(padding) },
          }),
          ...release(names('new', added), null, '2.4.0'),
          ...release(names('old', removed), '2.3.0', null),
          ...release(names('part', changed), '2.3.0', '2.4.0'),
        ];
        const review = reviewObjects(others.toSpliced(at % others.length, 0, planted), false);
        for (const text of [
          objectLines(review).join('\n'),
          reviewMarkdown(asReview(review)).split('```diff\n')[1] ?? '',
        ])
          expect(leadingRisks(text).filter((risk) => risk.includes('needle'))).toContainEqual(
            expect.stringContaining(words),
          );
      }),
      { numRuns: 4, seed: words.length },
    );
  },
);

const running = (value: string) => ({ containers: [{ name: 'a', args: ['$(TASK)'], env: [{ name: 'TASK', value }] }] });

const database = (volumeMounts: readonly Plain[]) => ({
  volumeClaimTemplates: [{ metadata: { name: 'data' } }],
  template: { spec: { containers: [{ name: 'db', volumeMounts }] } },
});

test.each([
  ['changes its TASK', 'pods', running('report'), running('drop')],
  ['a different schedule', 'cronjobs', { schedule: '0 0 1 * *' }, { schedule: '* * * * *' }],
  ['no longer uses the volume claim db', 'pods', { volumes: [{ persistentVolumeClaim: { claimName: 'db' } }] }, {}],
  ['no longer uses the volume claim data', 'statefulsets', database([{ name: 'data' }]), database([])],
  [
    'loses the container login',
    'pods',
    { containers: [{ name: 'a' }, { name: 'login' }] },
    { containers: [{ name: 'a' }] },
  ],
])('"%s" is a risk', (words, resource, old, spec) => {
  expect(summaryLines(reviewObjects([changeOf(resource, 'web', { spec: old }, { spec })], false)).join()).toContain(
    words,
  );
});

test.each<[string, string, Plain, Plain]>([
  ['other addresses', 'endpointslices', { endpoints: [] }, { endpoints: [{ addresses: ['192.0.2.1'] }] }],
  ['get its token', 'serviceaccounts', { automountServiceAccountToken: false }, {}],
  [
    'no longer keeps',
    'persistentvolumeclaims',
    { metadata: { annotations: { 'helm.sh/resource-policy': 'keep' } } },
    {},
  ],
])('"%s" is a risk of %s', (words, resource, old, changed) => {
  expect(summaryLines(reviewObjects([changeOf(resource, 'web', old, changed)], false)).join()).toContain(words);
});

test("a new Pod's claims and tolerations are risks, but not the tolerations that every Pod gets", () => {
  const risksOf = (spec: Plain): string =>
    summaryLines(reviewObjects([changeOf('pods', 'p', null, { spec })], false)).join();
  const volumes = [{ name: 'v', persistentVolumeClaim: { claimName: 'orders' } }];
  expect(risksOf({ volumes, tolerations: [{ operator: 'Exists' }] })).toMatch(/claim orders.*sets its tolerations/);
  expect(risksOf({ tolerations: [{ key: 'node.kubernetes.io/not-ready', operator: 'Exists' }] })).toBe('');
});

test('P1 an ungoverned creation does not hide the deletion of a governed hook', () => {
  const deleted = { ...changeOf('secrets', 'key', {}, null), role: 'hook' as const };
  const created = { ...changeOf('secrets', 'key', null, {}), role: 'hook' as const };
  expect(linesOf(deleted, created).join()).not.toContain('deletes');
  expect(linesOf(deleted, { ...created, statedBy: 'ci' })[0]).toBe('! deletes data   secret shop/key');
});

test('a new version alone has no risk', () => {
  expect(reviewObjects(release(names('part', 5), '2.3.0', '2.4.0'), false).risks).toEqual([]);
});

test('an uninstall takes one line for each object, and begins with its data', () => {
  const lines = linesOf(...release(names('part', 5), '2.3.0', null));
  expect(lines).toHaveLength(60);
  expect(lines.slice(0, 10).every((line) => line.startsWith('! deletes data'))).toBe(true);
  expect(lines).toContain('! deletes data   persistentvolumeclaim shop/part-4: 20Gi');
});

test.each([
  ['{"gracePeriodSeconds":30,"propagationPolicy":"Background"}', false],
  ['{"gracePeriodSeconds":0,"propagationPolicy":"Background"}', true],
  ['{"propagationPolicy":"Orphan"}', true],
])('the options %s of a deletion are shown: %s', (options, isShown) => {
  const { place, body } = changeOf('pods', 'web', { spec: { nodeName: 'a', terminationGracePeriodSeconds: 30 } }, null);
  expect(
    linesOf({ place, body: { changes: [], whole: { ...body!.whole, options } } })
      .join()
      .includes(options),
  ).toBe(isShown);
});

test.each([
  [0, 'forced, with no grace period instead of 30 s'],
  [1, 'with a shorter grace period of 1 s instead of 30 s'],
  [90, 'with a longer grace period of 90 s instead of 30 s'],
])('a deletion with a grace period of %i s says so in words', (asked, text) => {
  const { place, body } = changeOf('pods', 'web', { spec: { nodeName: 'a', terminationGracePeriodSeconds: 30 } }, null);
  const whole = { ...body!.whole, options: `{"gracePeriodSeconds":${asked}}` };
  const shown = linesOf({
    place: { ...place, gracePeriod: { asked, usual: 30 } },
    body: { changes: [], whole },
  }).join();
  expect(shown).toContain(text);
  expect(shown).not.toContain('options');
});

test('an eviction says that it is forced', () => {
  const { place, body } = changeOf('pods', 'web', null, { deleteOptions: { gracePeriodSeconds: 0 } });
  expect(linesOf({ place: { ...place, subresource: 'eviction' }, body }).join()).toContain('forced');
});

test('an ungoverned object says who states it, and has its risks', () => {
  const role = changeOf('roles', 'web', null, { rules: [{ apiGroups: ['*'], resources: ['*'], verbs: ['*'] }] });
  expect(linesOf({ ...role, statedBy: 'ci' }).slice(0, 2)).toEqual([
    '! in a namespace whoever gets the unbound role shop/web can do anything in shop',
    '! ungoverned     role shop/web: as listed by ci; needs no vote',
  ]);
});

test('content that cannot be read is the first risk', () => {
  const unread = { ...changeOf('roles', 'web', null, {}), body: undefined };
  expect(linesOf(...release(['old'], '1', null), unread)[0]).toMatch(/^! unknown +1 of 13 changes/);
});
