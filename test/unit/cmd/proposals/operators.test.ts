/** The charts of operators: what their custom resources and CRDs amount to, and what reaches the first screen. */
import { expect, test } from 'vitest';
import type { ObjectChange } from '../../../../src/review/objects/object-change.ts';
import { reviewObjects } from '../../../../src/review/objects/objects-review.ts';
import { riskLines } from '../../../../src/review/terminal/risks.ts';
import type { Plain } from '../../change/reviews.ts';
import { changeOf, kindsIn, release } from './chart.ts';

const risksOf = (...changes: ObjectChange[]) => reviewObjects(changes, false).risks;
const claim = (storage: string): Plain => ({ spec: { resources: { requests: { storage } } } });
const tenant = (servers: number, size = '500Gi'): Plain => ({
  spec: { pools: [{ servers, volumesPerServer: 4, volumeClaimTemplate: claim(size) }] },
});
const database = (old: Plain | null, changed: Plain | null) => changeOf('databases', 'db', old, changed);

test.each([
  [/\b16\b.*500Gi/, database(null, tenant(4))],
  [/\b32\b.*500Gi/, database(tenant(4), tenant(8))],
  [/\b16\b.*1Ti/, database(tenant(4), tenant(4, '1Ti'))],
  [/\b3\b.*1Gi/, database(null, { spec: { instances: 3, storage: { size: '1Gi' } } })],
  [/\b2\b.*8Gi/, changeOf('statefulsets', 'db', null, { spec: { replicas: 2, volumeClaimTemplates: [claim('8Gi')] } })],
  [/20Gi/, changeOf('persistentvolumeclaims', 'db', null, claim('20Gi'))],
])('the volume claims that an object asks for are counted: %s', (numbers, change) => {
  expect(risksOf(change)).toMatchObject([{ kind: 'claims-storage', text: expect.stringMatching(numbers) }]);
});

test('claims that stay, become fewer or are switched off are no risk', () => {
  const off = { spec: { persistence: { enabled: false, size: '8Gi' }, cache: { size: '1Gi' } } };
  expect(kindsIn(database(tenant(4), tenant(4)), database(tenant(8), tenant(4)), database(null, off))).toEqual([]);
});

test('the deletion of a custom resource names its claims', () => {
  expect(risksOf(database(tenant(4), null))).toMatchObject([
    { kind: 'deletes-custom', severity: 'high', text: expect.stringMatching(/\b16\b.*500Gi/) },
  ]);
});

test.each<[string, Plain]>([
  ['host-namespace', { agent: { hostNetwork: true } }],
  ['host-path', { dataDirHostPath: '/var/lib' }],
  ['privileged-container', { pools: [{ containerSecurityContext: { privileged: true, runAsUser: 0 } }] }],
  ['host-namespace', { pod: { hostPID: true, containers: [{ name: 'a' }] } }],
])('a custom resource can ask for %s, with or without a PodSpec: %j', (kind, spec) => {
  expect(kindsIn(database(null, { spec }))).toEqual([kind]);
  expect(kindsIn(database({ spec }, { spec }))).toEqual([]);
});

function definition(name: string): ObjectChange {
  const change = changeOf('customresourcedefinitions', `${name}.db.example`, {}, null);
  return { ...change, place: { ...change.place, namespace: '' } };
}

test('an uninstall begins with its data, and has a line for each kind of object', async () => {
  const instances = new Map([
    ['backups.db.example', { names: [], more: 0 }],
    ['restores.db.example', { names: [], more: 0 }],
    ['databases.db.example', { names: ['bank/orders', 'shop/carts'], more: 7 }],
  ]);
  const changes = [
    ...release(['api', 'web'], '1', null),
    ...['backups', 'databases', 'restores', 'unseen'].map(definition),
    database(tenant(4), null),
  ];
  const { risks } = reviewObjects(changes, false, [], { facts: { rbac: {}, exemptions: [], instances } });
  const definitions = risks.filter(({ place }) => place?.resource === 'customresourcedefinitions');
  expect(Object.fromEntries(definitions.map(({ place, kind }) => [place?.name, kind]))).toEqual({
    'databases.db.example': 'deletes-data',
    'unseen.db.example': 'deletes-data',
    'backups.db.example': 'deletes-unused-kind',
    'restores.db.example': 'deletes-unused-kind',
  });
  await expect(`${riskLines(risks).join('\n')}\n`).toMatchFileSnapshot('risks-of-uninstall.txt');
});

test('an installation begins with its critical risks, and no sentence is torn apart', async () => {
  const agent = (name: string, i: number): ObjectChange => {
    const securityContext = { capabilities: { add: ['NET_RAW', i === 0 ? 'SYS_ADMIN' : 'CHOWN'] } };
    const containers = [{ name, image: `registry.example/operators/${name}:1.0.0`, securityContext }];
    return changeOf('deployments', name, null, { spec: { template: { spec: { containers, hostNetwork: i === 7 } } } });
  };
  const rules = [
    { apiGroups: [''], resources: ['secrets', 'pods', 'services'], verbs: ['*'] },
    { apiGroups: ['a.example', 'b.example'], resources: ['toys'], verbs: ['create'] },
  ];
  const binding = (name: string) =>
    changeOf('rolebindings', name, null, {
      roleRef: { kind: 'Role', name },
      subjects: [{ kind: 'ServiceAccount', name: 'operator' }],
    });
  const risks = risksOf(
    ...Array.from({ length: 8 }, (_, i) => agent(`network-agent-${i}`, i)),
    { ...changeOf('roles', 'listed', null, { rules }), statedBy: 'ci' },
    ...['listed', 'elsewhere'].map(binding),
    database(null, tenant(4)),
  );
  await expect(`${riskLines(risks).join('\n')}\n`).toMatchFileSnapshot('risks-of-install.txt');
});
