import { describe, expect, test } from 'vitest';
import type { LiveFacts } from '../../../../src/review/accounts/account-risks.ts';
import { bodyBetween, type ObjectChange } from '../../../../src/review/objects/object-change.ts';
import { reviewObjects } from '../../../../src/review/objects/objects-review.ts';
import { objectLines, summaryLines } from '../../../../src/review/terminal/objects.ts';
import type { Plain } from '../../change/reviews.ts';
import { changeOf } from './chart.ts';

const RBAC = 'rbac.authorization.k8s.io';
const ADMISSION = 'admissionregistration.k8s.io';

const rule = (verbs: string, group: string, resources: string, ...resourceNames: string[]): Plain => ({
  verbs: verbs.split(','),
  apiGroups: [group],
  resources: resources.split(','),
  resourceNames,
});
const SECRETS = rule('get', '', 'secrets');
const GATE = rule('patch', ADMISSION, 'validatingwebhookconfigurations');
const HARMLESS = rule('get,list,watch', 'toys.example', '*');

const account = (name: string): Plain => ({ kind: 'ServiceAccount', namespace: 'shop', name });
const role = (name: string, ...rules: Plain[]): Plain => ({ kind: 'ClusterRole', metadata: { name }, rules });
const binding = (name: string, subjects = [account('web')], namespace = ''): Plain => ({
  kind: namespace === '' ? 'ClusterRoleBinding' : 'RoleBinding',
  metadata: { name, namespace },
  roleRef: { kind: 'ClusterRole', name },
  subjects,
});
const labelled = (object: Plain, labels: Plain): Plain => ({ ...object, metadata: { ...object['metadata'], labels } });

function changed(old: Plain | null, object: Plain | null): ObjectChange {
  const { kind, metadata } = (object ?? old) as Plain;
  const { name, namespace = '' } = metadata;
  const place = { group: RBAC, resource: `${kind.toLowerCase()}s`, subresource: '', namespace, name };
  return { place, body: bodyBetween(old, object) };
}
const created = (...objects: Plain[]): ObjectChange[] => objects.map((object) => changed(null, object));
const stated = (changes: ObjectChange[]): ObjectChange[] => changes.map((one) => ({ ...one, statedBy: 'ci' }));
const running = (serviceAccountName: string, more: Plain = {}): Plain => ({
  spec: { serviceAccountName, containers: [{ name: 'a', image: 'a:1', ...more }] },
});

const reviewed = (changes: ObjectChange[], facts: Partial<LiveFacts> = {}) =>
  reviewObjects(changes, false, [], { facts: { rbac: {}, exemptions: [], ...facts } }).risks;

/** The kind of each risk, and who gains it. */
const risksOf = (changes: ObjectChange[], facts?: Partial<LiveFacts>): string[] =>
  reviewed(changes, facts).map(({ kind, holders = [] }) => [kind, ...holders].join(' '));
const WEB = 'ServiceAccount shop:web';
const bound = (...rules: Plain[]): string[] => risksOf(created(role('web', ...rules), binding('web')));

test.each([
  ['can-do-anything', rule('*', '*', '*')],
  ['can-remove-gate', GATE],
  ['can-remove-gate', rule('delete', ADMISSION, 'validatingwebhookconfigurations', 'kubectl-chain')],
  ['can-gain-any-right', rule('escalate', RBAC, 'clusterroles')],
  ['can-gain-any-right', rule('bind', RBAC, 'clusterroles', 'cluster-admin')],
  ['can-gain-any-right', rule('impersonate', '', 'groups', 'system:masters')],
  ['can-gain-any-right', rule('impersonate:serviceaccount', 'authentication.k8s.io', 'serviceaccounts')],
  ['can-gain-any-right', rule('create', '', 'serviceaccounts/token')],
  ['can-gain-any-right', rule('approve', 'certificates.k8s.io', 'signers', 'kubernetes.io/*')],
  ['can-change-requests', rule('update', ADMISSION, 'mutatingwebhookconfigurations', 'its-own')],
  ['can-change-requests', rule('create', ADMISSION, 'mutatingadmissionpolicies')],
  ['can-run-pods', rule('patch', 'apps', 'daemonsets')],
  ['can-enter-pods', rule('create', '', 'pods/exec')],
  ['can-enter-pods', rule('get', '', 'nodes/proxy')],
  ['can-read-secrets', rule('watch', '*', 'secrets')],
  ['can-redefine-kinds', rule('update', 'apiextensions.k8s.io', 'customresourcedefinitions')],
])('an account %s with the rule %j', (kind, given) => {
  expect(bound(HARMLESS, given)).toEqual([`${kind} ${WEB}`]);
});

test.each([
  HARMLESS,
  rule('use', 'toys.example', 'painters', 'toys.example/*'),
  rule('get', 'toys.example', 'secrets'),
  rule('get,list', ADMISSION, 'validatingwebhookconfigurations'),
  rule('bind', RBAC, 'clusterroles', 'view'),
  rule('approve', 'certificates.k8s.io', 'signers', 'issuers.example/*'),
  rule('create,patch', '', 'events'),
  { verbs: '*', apiGroups: 7, resources: [{}] },
])('the rule %j is no risk', (given) => {
  expect(bound(given)).toEqual([]);
});

test('a rule for named objects reaches only these, even if the name is a star', () => {
  expect(bound(rule('get', '', 'secrets', '*'))).toEqual([`namespace-rights ${WEB}`]);
  const own = created(role('web', { ...GATE, resourceNames: ['ours', '*'] }), binding('web'));
  expect(risksOf(own)).toEqual([`can-write ${WEB}`]);
  expect(risksOf(own, { gates: ['ours'] })).toEqual([`can-remove-gate ${WEB}`]);
});

test('a RoleBinding gives a ClusterRole only in its namespace', () => {
  const changes = created(role('web', SECRETS, GATE), binding('web', [account('web')], 'bank'));
  expect(risksOf(changes)).toEqual([`namespace-rights ${WEB}`, `can-write ${WEB}`]);
  expect(reviewed(changes)[0]?.text).toContain('bank');
});

test('each power is said once, worst first, and not of an account that can do anything', () => {
  const [both, root] = [[account('web'), account('api')], [account('api')]];
  const objects = [role('a', SECRETS), role('b', SECRETS, GATE), binding('a', both), binding('b', both)];
  expect(risksOf(created(...objects, binding('cluster-admin', root)))).toEqual([
    'can-do-anything ServiceAccount shop:api',
    `can-remove-gate ${WEB}`,
    `can-read-secrets ${WEB}`,
  ]);
});

describe('a binding to a role outside the proposal', () => {
  test('has the rules that the cluster shows, or says that they are unknown', () => {
    const rbac = { clusterroles: [role('old', SECRETS)] };
    expect(risksOf(created(binding('old')), { rbac })).toEqual([`can-read-secrets ${WEB}`]);
    expect(risksOf(created(binding('old')))).toEqual([`unknown-rights ${WEB}`]);
  });

  test('needs no cluster for the roles of Kubernetes', () => {
    expect(risksOf(created(binding('admin', [account('web')], 'shop')))[0]).toBe(`namespace-rights ${WEB}`);
    expect(risksOf(created(binding('view')))).toEqual([]);
    expect(reviewed(created(binding('view', [{ kind: 'Group', name: 'system:authenticated' }])))).toMatchObject([
      { kind: 'role', text: expect.stringContaining('system:authenticated') },
    ]);
  });

  test('P1 is not hidden by a harmless role of that name which only the proposer states', () => {
    const changes = [...created(binding('cluster-admin')), ...stated(created(role('cluster-admin', HARMLESS)))];
    expect(risksOf(changes)[0]).toBe(`can-do-anything ${WEB}`);
  });
});

describe('an upgrade', () => {
  const wider = changed(role('web', SECRETS), role('web', SECRETS, GATE));

  test('names only what is gained, for those who have the role already', () => {
    expect(risksOf([wider], { rbac: { clusterrolebindings: [binding('web')] } })).toEqual([`can-remove-gate ${WEB}`]);
    expect(risksOf([wider])).toEqual(['can-remove-gate clusterroles//web']);
  });

  test('names only the new subject of a binding', () => {
    const more = changed(binding('edit'), binding('edit', [account('web'), { kind: 'User', name: 'eve' }]));
    expect(risksOf([more])).toContain('can-read-secrets User eve');
    expect(risksOf([more]).join()).not.toContain('web');
  });

  test('gains nothing by renaming a role', () => {
    const removed = [role('a', GATE), binding('a')].map((old) => changed(old, null));
    const risks = risksOf([...removed, ...created(role('b', GATE), binding('b'))]);
    expect(risks).toEqual(['deletes', 'deletes']);
  });

  test('P1 cannot hide a gain behind a false old object', () => {
    const claimed = stated([changed(binding('cluster-admin'), null)]);
    expect(risksOf([...claimed, ...created(role('web', GATE), binding('web'))])[0]).toMatch(/^can-remove-gate /);
    const unconfirmed = { ...changed(role('web', GATE), role('web', GATE, HARMLESS)), checkedOld: role('web') };
    expect(risksOf([unconfirmed])[0]).toMatch(/^can-remove-gate /);
  });
});

describe('P1 what only the proposer states hides nothing that the vote gives:', () => {
  test('an old version of the same role', () => {
    const claimed = stated([changed(role('web', GATE), role('web', GATE, HARMLESS))]);
    expect(risksOf([changed(role('web'), role('web', GATE)), ...claimed])[0]).toMatch(/^can-remove-gate /);
  });

  test('a harmless role with the name of one that the voter cannot read', () => {
    const changes = [...created(binding('old')), ...stated(created(role('old', HARMLESS)))];
    expect(risksOf(changes)[0]).toBe(`unchecked-roles ${WEB}`);
    expect(risksOf(changes, { rbac: { clusterroles: [] } })).toEqual(['ungoverned']);
  });

  test('a CRD of the kinds that a role writes', () => {
    const name = 'applications.argoproj.io';
    const place = {
      group: 'apiextensions.k8s.io',
      resource: 'customresourcedefinitions',
      subresource: '',
      namespace: '',
      name,
    };
    const definition = { place, body: bodyBetween(null, { metadata: { name } }) };
    const rights = created(role('web', rule('create', 'argoproj.io', 'applications')), binding('web'));
    expect(risksOf([...rights, ...stated([definition])])).toContain(`can-write ${WEB}`);
    expect(risksOf([...rights, definition])).toEqual([]);
  });
});

test('a label stands once beside all who have the right', () => {
  expect(
    summaryLines(reviewObjects(created(role('web', SECRETS), binding('web'), role('spare', SECRETS)), false)),
  ).toEqual([
    '! reads all Secrets  serviceaccount shop/web',
    '!                    whoever gets the unbound clusterrole spare',
  ]);
});

test('what a chart repeats for each role and each watched namespace is said once', () => {
  const roles = ['a', 'b'].map((name) => role(name, SECRETS, rule('update', '', 'configmaps')));
  const bindings = ['shop', 'bank'].flatMap((namespace) =>
    ['a', 'b'].map((name) => binding(name, undefined, namespace)),
  );
  const changes = [...stated(created(...roles)), ...created(...bindings)];
  expect(risksOf(changes)).toEqual([
    `namespace-rights ${WEB}`,
    `unchecked-roles ${WEB}`,
    `can-write ${WEB}`,
    'ungoverned',
    'ungoverned',
  ]);
  for (const { text } of reviewed(changes).slice(0, 3)) expect(text).toMatch(/shop and bank/);
});

test('an operator that may write only the CRDs of its own chart redefines no kinds', () => {
  const own = changeOf('customresourcedefinitions', 'toys.example', null, {});
  const writing = (...names: string[]) =>
    created(role('web', rule('patch', own.place.group, own.place.resource, ...names)), binding('web'));
  expect(risksOf([own, ...writing('toys.example')])).toEqual([`can-write ${WEB}`]);
  for (const names of [[], ['toys.example', 'other.example']])
    expect(risksOf([own, ...writing(...names)])).toEqual([`can-redefine-kinds ${WEB}`]);
});

test('a dangerous role that nothing binds is named', () => {
  expect(risksOf(created(role('spare', SECRETS)))).toEqual(['can-read-secrets clusterroles//spare']);
});

test('a role gives its rules to the roles that aggregate it', () => {
  const intoView = labelled(role('extra', SECRETS), { [`${RBAC}/aggregate-to-view`]: 'true' });
  expect(risksOf(created(intoView))).toEqual(['can-read-secrets clusterroles//view']);
  const selector = { matchExpressions: [{ key: 'part', operator: 'Exists' }] };
  const whole = { ...role('web'), aggregationRule: { clusterRoleSelectors: [selector] } };
  const rbac = { clusterroles: [whole], clusterrolebindings: [binding('web')] };
  expect(risksOf(created(labelled(role('extra', SECRETS), { part: '1' })), { rbac })).toEqual([
    `can-read-secrets ${WEB}`,
  ]);
  expect(risksOf(created(whole, binding('web')))).toEqual([`unchecked-roles ${WEB}`]);
});

test('a Pod gains what its account has already, but a new image of it does not', () => {
  const rbac = { clusterrolebindings: [binding('cluster-admin')] };
  expect(risksOf([changeOf('pods', 'p', null, running('web'))], { rbac })[0]).toBe(`can-do-anything ${WEB}`);
  expect(risksOf([changeOf('pods', 'p', running('web'), running('web', { image: 'a:2' }))], { rbac })).toEqual([]);
});

test('P1 no number of accounts or lesser risks pushes a dangerous right off the first screen', () => {
  const many = Array.from({ length: 60 }, (_, i) => `decoy-with-a-long-name-${i}`);
  const changes = [
    ...many.map((name) => changeOf('secrets', name, {}, null)),
    ...many.map((name) =>
      changeOf('pods', name, null, running(name, { name, securityContext: { capabilities: { add: ['CHOWN'] } } })),
    ),
    ...created(binding('cluster-admin', many.map(account)), role('a', GATE), binding('a')),
    ...created(
      role('b', SECRETS),
      binding('b', [...many.map((name) => account(`${name}-b`)), { kind: 'Group', name: 'guests' }]),
    ),
    changeOf('pods', 'needle', null, running('default', { securityContext: { privileged: true } })),
  ];
  const risks = summaryLines(reviewObjects(changes, false));
  const top = risks.slice(0, 19).join('\n');
  for (const text of [
    /can do anything/,
    /the gate .*shop\/web/,
    /all Secrets +group guests/,
    /needle.*privileged/,
    /deletes data/,
    /! runs/,
  ])
    expect(top).toMatch(text);
  for (const name of many) expect(risks.join()).toContain(`${name}-b`);
});

test('many ungoverned roles take one line, unless --full is given', () => {
  const changes = stated(
    ['a', 'b', 'c'].flatMap((name) => created(role(name, name === 'c' ? GATE : HARMLESS), binding(name))),
  );
  expect(objectLines(reviewObjects(changes, false))).toEqual([
    '! can remove the gate  serviceaccount shop/web (edits validating webhooks)',
    '  also: 6 roles and bindings, ungoverned and listed by ci (--full lists them)',
  ]);
  expect(reviewObjects(changes, true).sections).toHaveLength(6);
});
