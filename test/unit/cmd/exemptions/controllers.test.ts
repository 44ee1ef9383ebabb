import { expect, test } from 'vitest';
import { controllersFor } from '../../../../src/review/controllers/controllers.ts';
import { exemptionChanges } from '../../../../cmd/kubectl-chain/configuration/exemptions/of-release.ts';
import type { ReleaseSurvey } from '../../../../src/review/controllers/writer.ts';
import { afterVote, governedWith } from './release-fixtures.ts';
import { account, type Granted } from './sites.ts';

const SEAL = { group: 'bitnami.com', resource: 'sealedsecrets', namespace: 'shop', name: 'db' };
const WATCH = 'bitnami.com:sealedsecrets:get,list,watch';
const STATUS = 'bitnami.com:sealedsecrets/status:update';
const CONTROLLER = { user: account('unsealer'), rules: [WATCH, STATUS, ':secrets'] };

const warned = (survey: ReleaseSurvey, object = SEAL): readonly string[] =>
  controllersFor(survey, [object]).flatMap(({ user, namespaces }) => (namespaces.length > 0 ? user : []));

const BYSTANDERS: readonly Granted[] = [
  { user: account('backup'), rules: ['*:*:get,list,watch', ':secrets'] },
  { user: account('root'), rules: ['*:*'], role: 'cluster-admin' },
  { user: account('editor'), rules: [WATCH, STATUS, ':secrets'], role: 'edit' },
  { user: account('argocd-server'), rules: [WATCH, ':secrets'] },
  { user: account('metrics'), rules: [WATCH] },
  { user: account('elsewhere'), rules: [WATCH, STATUS, ':secrets'], namespace: 'bank' },
  { user: account('of-another-object'), rules: [`${STATUS}:other`, ':secrets'] },
  { user: 'dave', rules: [WATCH, STATUS, ':secrets'] },
];

test('readers, deployers, administrators and people are not taken for the controller', () => {
  expect(warned(governedWith(BYSTANDERS))).toEqual([]);
  expect(warned(governedWith([...BYSTANDERS, CONTROLLER]))).toEqual([CONTROLLER.user]);
});

test('an account that only watches the kind counts only if nobody writes its status', () => {
  const watcher = { user: account('mirror'), rules: [WATCH, ':configmaps'] };
  expect(warned(governedWith([watcher]))).toEqual([watcher.user]);
  expect(warned(governedWith([watcher, CONTROLLER]))).toEqual([CONTROLLER.user]);
});

test('there is no warning if the controller only reports, the namespace is not governed, or the policy only warns', () => {
  expect(warned(governedWith([{ ...CONTROLLER, rules: [WATCH, STATUS, ':events'] }]))).toEqual([]);
  expect(warned(governedWith([CONTROLLER]), { ...SEAL, namespace: 'lab' })).toEqual([]);
  expect(warned(governedWith([CONTROLLER], { mode: 'warn' }))).toEqual([]);
});

test('an exemption ends the warning in its namespace, until RBAC outgrows it', () => {
  const survey = governedWith([{ ...CONTROLLER, rules: [...CONTROLLER.rules, ':pods/exec'] }]);
  const changes = exemptionChanges([{ survey, user: CONTROLLER.user, namespaces: ['shop'], allowed: [] }]);
  expect(warned(afterVote(survey, changes))).toEqual([]);
  expect(warned(afterVote(survey, changes), { ...SEAL, namespace: 'bank' })).toEqual([CONTROLLER.user]);
  const grown = governedWith([{ ...CONTROLLER, rules: [...CONTROLLER.rules, ':configmaps'] }]);
  expect(warned(afterVote(grown, changes))).toEqual([CONTROLLER.user]);
});

test('an exemption that the voters narrowed on purpose ends the warning too', () => {
  const exclude = [{ users: [CONTROLLER.user], resources: [{ group: '', resource: 'secrets' }], names: ['db'] }];
  expect(warned(governedWith([CONTROLLER], { exclude }))).toEqual([]);
});
