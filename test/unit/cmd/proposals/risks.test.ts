import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import { reviewMarkdown } from '../../../../src/review/proposal/markdown.ts';
import { reviewObjects } from '../../../../src/review/objects/objects-review.ts';
import { labelOf, type RiskKind } from '../../../../src/review/risks/risk.ts';
import { objectLines } from '../../../../src/review/terminal/objects.ts';
import type { Plain } from '../../change/reviews.ts';
import { changeOf, component, containerOf, kindsIn, linesOf, podOf, release, type Resource } from './chart.ts';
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

/** Each with the kind of its risk, and the value that this must name. */
const DANGERS: readonly [RiskKind, value: string, Resource, Edit][] = [
  ['deletes-data', '', 'persistentvolumeclaims', 'delete'],
  ['deletes-secret', '', 'secrets', 'delete'],
  ['deletes-custom', '', 'databases', 'delete'],
  ['deletes-guard', '', 'networkpolicies', 'delete'],
  [
    'deletes-data-later',
    '',
    'statefulsets',
    inSpec({ persistentVolumeClaimRetentionPolicy: { whenScaled: 'Delete' } }),
  ],
  ['privileged-container', '', 'deployments', inContainer({ securityContext: { privileged: true } })],
  [
    'host-capability',
    'SYS_ADMIN',
    'statefulsets',
    inContainer({ securityContext: { capabilities: { add: ['SYS_ADMIN'] } } }),
  ],
  ['lost-safeguard', 'runAsNonRoot', 'deployments', inContainer({ securityContext: {} })],
  ['host-namespace', 'hostNetwork', 'deployments', inPod({ hostNetwork: true })],
  ['host-path', '/etc', 'deployments', mounting({ hostPath: { path: '/etc' } })],
  ['host-path', '/run', 'deployments', inPod({ volumes: [{ name: 'v', hostPath: { path: '/run' } }] })],
  ['uses-secret', 'bank', 'deployments', mounting({ secret: { secretName: 'bank' } })],
  ['uses-secret', 'bank', 'deployments', inContainer({ envFrom: [{ secretRef: { name: 'bank' } }] })],
  ['service-account', 'admin', 'deployments', inPod({ serviceAccountName: 'admin' })],
  ['new-image', 'other.example/shop:2.4.0', 'deployments', inContainer({ image: 'other.example/shop:2.4.0' })],
  ['new-image', 'extra', 'deployments', inPod({ initContainers: [{ name: 'extra', image: 'shop:2.4.0' }] })],
  ['changed-command', 'command', 'deployments', inContainer({ command: ['sh'] })],
  ['changed-command', 'args', 'deployments', inContainer({ args: ['serve', '--no-login'] })],
  [
    'changed-command',
    'lifecycle',
    'deployments',
    inContainer({ lifecycle: { postStart: { exec: { command: ['sh'] } } } }),
  ],
  ['changed-command', 'LD_PRELOAD', 'deployments', inContainer({ env: [{ name: 'LD_PRELOAD', value: '/tmp/x' }] })],
  ['volume-access', 'bank', 'deployments', mounting({ persistentVolumeClaim: { claimName: 'bank' } })],
  [
    'name-resolution',
    'hostAliases',
    'deployments',
    inPod({ hostAliases: [{ ip: '192.0.2.1', hostnames: ['bank.example'] }] }),
  ],
  ['placement', 'tolerations', 'deployments', inPod({ tolerations: [{ operator: 'Exists' }] })],
  [
    'placement',
    'nodeSelector',
    'deployments',
    inPod({ nodeSelector: { 'node-role.kubernetes.io/control-plane': '' } }),
  ],
  ['volume-access', 'bank:/', 'deployments', mounting({ nfs: { server: 'bank', path: '/' } })],
  ['redirected-traffic', '80', 'services', inSpec({ ports: [{ port: 80, targetPort: 9000 }] })],
  ['closed-port', '80', 'services', inSpec({ ports: [{ port: 81 }] })],
  ['routes', 'auth-url', 'ingresses', inMetadata({ annotations: { 'nginx.ingress.kubernetes.io/auth-url': '' } })],
  ['stopped', '', 'statefulsets', inSpec({ replicas: 0 })],
  ['exposed-port', 'LoadBalancer', 'services', inSpec({ type: 'LoadBalancer' })],
  ['redirected-traffic', '', 'services', inSpec({ selector: { app: 'other' } })],
  ['routes', 'bank.example', 'ingresses', inSpec({ rules: [{ host: 'bank.example' }] })],
  ['network-policy', '', 'networkpolicies', inSpec({ ingress: [{}] })],
  [
    'namespace-rights',
    'anything',
    'roles',
    (role) => role['rules'].push({ apiGroups: ['*'], resources: ['*'], verbs: ['*'] }),
  ],
  ['unknown-rights', 'eve', 'rolebindings', (binding) => binding['subjects'].push({ kind: 'User', name: 'eve' })],
  ['replaced-secret', 'password', 'secrets', (secret) => (secret['data'].password = 'hash-2')],
  [
    'cloud-identity',
    'role/admin',
    'serviceaccounts',
    inMetadata({ annotations: { 'eks.amazonaws.com/role-arn': 'role/admin' } }),
  ],
  [
    'changed-owners',
    'Pod p',
    'configmaps',
    inMetadata({ ownerReferences: [{ apiVersion: 'v1', kind: 'Pod', name: 'p', uid: '1' }] }),
  ],
];

const names = (prefix: string, length: number): string[] => Array.from({ length }, (_, i) => `${prefix}-${i}`);

/** Each risk as one line, up to the first change. */
const leadingRisks = (text: string): readonly string[] =>
  (/^(!.*\n)*/.exec(text)?.[0] ?? '').replaceAll(/\n! {2,}/g, ' ').split('\n');

test.each(DANGERS)(
  'P1 %s "%s" of one of the %s of any large release is among the risks',
  async (kind, value, resource, edit) => {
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
        const own = review.risks.filter(({ place, text }) => (place?.name ?? text).includes('needle'));
        expect(own).toContainEqual(expect.objectContaining({ kind, text: expect.stringContaining(value) }));
        for (const text of [
          objectLines(review).join('\n'),
          reviewMarkdown(asReview(review)).split('```diff\n')[1] ?? '',
        ])
          expect(leadingRisks(text).filter((risk) => risk.includes('needle'))).toContainEqual(
            expect.stringMatching(`^! ${labelOf(kind)} .*${RegExp.escape(value)}`),
          );
      }),
      { numRuns: 4, seed: kind.length },
    );
  },
);

const running = (value: string) => ({ containers: [{ name: 'a', args: ['$(TASK)'], env: [{ name: 'TASK', value }] }] });

const database = (volumeMounts: readonly Plain[]) => ({
  volumeClaimTemplates: [{ metadata: { name: 'data' } }],
  template: { spec: { containers: [{ name: 'db', volumeMounts }] } },
});

test.each([
  ['changed-command', 'pods', running('report'), running('drop')],
  ['changed-schedule', 'cronjobs', { schedule: '0 0 1 * *' }, { schedule: '* * * * *' }],
  ['unmounted-claim', 'pods', { volumes: [{ persistentVolumeClaim: { claimName: 'db' } }] }, {}],
  ['unmounted-claim', 'statefulsets', database([{ name: 'data' }]), database([])],
  ['removed-container', 'pods', { containers: [{ name: 'a' }, { name: 'login' }] }, { containers: [{ name: 'a' }] }],
])('%s is a risk of the spec of %s', (kind, resource, old, spec) => {
  expect(kindsIn(changeOf(resource, 'web', { spec: old }, { spec }))).toEqual([kind]);
});

test.each<[string, string, Plain, Plain]>([
  ['redirected-traffic', 'endpointslices', { endpoints: [] }, { endpoints: [{ addresses: ['192.0.2.1'] }] }],
  ['lost-safeguard', 'serviceaccounts', { automountServiceAccountToken: false }, {}],
  [
    'lost-deletion-guard',
    'persistentvolumeclaims',
    { metadata: { annotations: { 'helm.sh/resource-policy': 'keep' } } },
    {},
  ],
])('%s is a risk of %s', (kind, resource, old, changed) => {
  expect(kindsIn(changeOf(resource, 'web', old, changed))).toEqual([kind]);
});

const newPod = (spec: Plain) => changeOf('pods', 'p', null, { spec });

test("a new Pod's claims and tolerations are risks, but not the tolerations that every Pod gets", () => {
  const volumes = [{ name: 'v', persistentVolumeClaim: { claimName: 'orders' } }];
  expect(kindsIn(newPod({ volumes, tolerations: [{ operator: 'Exists' }] }))).toEqual(['volume-access', 'placement']);
  expect(kindsIn(newPod({ tolerations: [{ key: 'node.kubernetes.io/not-ready', operator: 'Exists' }] }))).toEqual([]);
});

test('an empty field is no risk, and neither is a DNS option', () => {
  const empty = { dnsConfig: {}, hostAliases: [], nodeSelector: {}, tolerations: [], nodeName: '' };
  expect(kindsIn(newPod(empty), changeOf('deployments', 'web', { spec: {} }, { spec: empty }))).toEqual([]);
  expect(kindsIn(newPod({ dnsConfig: { options: [{ name: 'ndots', value: '2' }] } }))).toEqual([]);
  expect(kindsIn(newPod({ dnsConfig: { nameservers: ['192.0.2.1'] } }))).toEqual(['name-resolution']);
});

const secured = (securityContext: Plain): Plain => ({ securityContext });

test.each<[RiskKind, string, Plain, Plain]>([
  ['lost-safeguard', 'medium', { hostUsers: false }, {}],
  ['host-process', 'critical', {}, secured({ windowsOptions: { hostProcess: true } })],
  ['host-capability', 'critical', {}, secured({ capabilities: { add: ['cap_sys_module'] } })],
  ['added-capability', 'high', {}, secured({ capabilities: { add: ['CHOWN'] } })],
  ['pod-privilege', 'medium', {}, secured({ capabilities: { add: ['NET_BIND_SERVICE'] } })],
  ['unconfined', 'high', {}, secured({ seccompProfile: { type: 'Unconfined' } })],
  ['unconfined', 'high', {}, secured({ seLinuxOptions: { type: 'spc_t' } })],
  ['service-account', 'medium', {}, { serviceAccountName: 'unconfined' }],
  ['uses-secret', 'medium', {}, { imagePullSecrets: [{ name: 'a privileged: b' }] }],
])('the fields decide on %s, which is %s: %j becomes %j', (kind, severity, ...specs) => {
  const [old = {}, changed = {}] = specs.map((spec) => ({ spec: { containers: [{ name: 'a' }], ...spec } }));
  expect(reviewObjects([changeOf('pods', 'p', old, changed)], false).risks).toMatchObject([{ kind, severity }]);
});

test('P1 an ungoverned creation does not hide the deletion of a governed hook', () => {
  const deleted = { ...changeOf('secrets', 'key', {}, null), role: 'hook' as const };
  const created = { ...changeOf('secrets', 'key', null, {}), role: 'hook' as const };
  expect(kindsIn(deleted, created)).toEqual([]);
  expect(kindsIn(deleted, { ...created, statedBy: 'ci' })).toEqual(['deletes-secret', 'ungoverned']);
});

test('a new version alone has no risk', () => {
  expect(reviewObjects(release(names('part', 5), '2.3.0', '2.4.0'), false).risks).toEqual([]);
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
  expect(reviewObjects([{ ...role, statedBy: 'ci' }], false).risks).toMatchObject([
    { kind: 'namespace-rights', holders: ['roles/shop/web'] },
    { kind: 'ungoverned', place: role.place, text: expect.stringContaining('ci') },
  ]);
});

test('content that cannot be read is the first risk', () => {
  const unread = { ...changeOf('roles', 'web', null, {}), body: undefined };
  expect(kindsIn(...release(['old'], '1', null), unread)[0]).toBe('unreadable-content');
});
