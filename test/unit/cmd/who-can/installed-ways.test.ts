import { expect, test } from 'vitest';
import type { Facts } from '../../../../src/review/who-can/facts.ts';
import { whoCanChange } from '../../../../src/review/who-can/search.ts';
import { EDITIONS } from '../../../../src/change/exclusions/exclusion-list.ts';
import { confirmedEntries, webhookConfiguration } from '../../../../src/change/index.ts';
import { requiredScope } from '../../../../src/governance/zone.ts';
import type { OperatorWrites } from '../../../../src/types/chain.ts';
import { governing } from '../../governance/governed-namespace.ts';
import { editors, FACTS } from './facts.ts';

type Options = Partial<Parameters<typeof webhookConfiguration>[0]>;

const CLUSTER = { ...FACTS.rules.cluster, failClosed: 'governed' } as const;
const policies = [governing('shop')];
const scopeWith = (...recoveryUsers: string[]) => requiredScope({ ...CLUSTER, recoveryUsers }, policies);
const gateWith = (options: Options) =>
  webhookConfiguration({
    name: 'kubectl-chain',
    hooks: [{ name: 'east', url: 'https://east.example/admit', caBundle: '' }],
    zone: scopeWith().zone,
    ...options,
  });

function rows(facts: Partial<Facts>, required = scopeWith(), confirmed = required): readonly string[] {
  const all = {
    ...FACTS,
    rules: { cluster: CLUSTER, policies },
    rbac: editors('shop', ['configmaps'], 'dana'),
    scopes: { first: {}, confirmed, required },
    ...facts,
  };
  return whoCanChange(all, 'shop')
    .filter(({ subject }) => subject.startsWith('User '))
    .map(({ subject, how, remedy }) => `${subject}: ${how}: ${remedy}`);
}

const INSTALL = 'run kubectl chain install';

test.each<Options>([{}, { zone: undefined }, { exclusions: { namespaces: ['other', 'shop'] } }])(
  'a gate that is installed as voted adds nobody: %j',
  (options) => expect(rows({ gate: gateWith(options) })).toEqual([]),
);

test('a pair of entries fails closed, but not without the confirming one', () => {
  const single = gateWith({
    hooks: [{ name: 'east', url: `https://east.example/admit/${'s'.repeat(22)}`, caBundle: '' }],
  });
  const webhooks = single.webhooks!.flatMap((entry) => confirmedEntries(entry));
  expect(rows({ gate: { webhooks } })).toEqual([]);
  expect(rows({ gate: { webhooks: webhooks.filter(({ name }) => !name.includes('.confirm.')) } })).toEqual([
    `User dana: write while the chain is down: ${INSTALL}`,
  ]);
});

test('a repairer is listed, and after the vote that revokes it, until install has run', () => {
  const gate = gateWith({ zone: scopeWith('bob').zone });
  expect(rows({ gate }, scopeWith('bob'))).toEqual([expect.stringMatching(/^User bob: repair .*--revoke-repair/)]);
  expect(rows({ gate })).toEqual([`User bob: still repair while the chain is down: ${INSTALL}`]);
});

test('whoever cannot read the gate gets the one that observers have confirmed', () => {
  expect(rows({ unread: ['webhook configurations'] }, scopeWith(), scopeWith('bob'))).toEqual([
    `User bob: still repair while the chain is down: ${INSTALL}`,
  ]);
});

test.each<[string, Options | undefined, string]>([
  [
    'lacks the zone of the policy',
    { zone: requiredScope(CLUSTER, [governing('other')]).zone },
    'while the chain is down',
  ],
  ['fails open', { failurePolicy: 'Ignore' }, 'while the chain is down'],
  ['lacks the namespace', { exclusions: { namespaces: ['other'] } }, 'where no gate is installed'],
  ['is missing', undefined, 'where no gate is installed'],
])('editors are listed if the gate %s', (_what, options, how) => {
  expect(rows({ gate: options && gateWith(options) })).toEqual([`User dana: write ${how}: ${INSTALL}`]);
});

test.each(EDITIONS)('an operator is listed while a gate of edition %i leaves it more than was voted', (edition) => {
  const writes = { operations: ['UPDATE'], group: 'net.example', resources: ['pools'], reason: '' } as const;
  const [cni, csi] = [
    { ...writes, user: 'cni' },
    { ...writes, user: 'csi' },
  ];
  const wider = { ...cni, group: '', resources: ['configmaps'], namespaces: ['shop'] };
  const listed = (installed: readonly OperatorWrites[], operators: readonly OperatorWrites[]) =>
    rows({
      gate: gateWith({ exclusions: { edition, operators: installed } }),
      rules: { cluster: { ...CLUSTER, operators }, policies },
    });
  const revoked = [`User cni: still use a revoked exemption: ${INSTALL}`];
  expect(listed([cni, csi], [csi, cni])).toEqual([]);
  expect(listed([csi], [csi, cni])).toEqual([]);
  expect(listed([cni, csi], [csi])).toEqual(revoked);
  expect(listed([cni, wider, csi], [cni, csi])).toEqual(revoked);
  expect(listed([cni], [])).toEqual(revoked);
});
