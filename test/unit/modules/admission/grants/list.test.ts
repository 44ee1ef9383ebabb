import { expect, test } from 'vitest';
import { grantsOf } from '../../../../../src/modules/admission/grants/list.ts';
import { checkDetails } from '../../../../../src/modules/proposals/details.ts';
import type { DetailedChange } from '../../../../../src/modules/proposals/types.ts';
import type { GrantList, Terms } from '../../../../../src/types/grant.ts';
import { hashOf, sha256, START_MS } from '../../../state-machine/test-chain.ts';
import { DAY_MS, HELM, RELEASE, running, Shop, V1, V2 } from './shop.ts';

test.each<[string, Partial<GrantList> | undefined]>([
  ['is missing, although the body has terms', undefined],
  ['has another deployer', { deployer: 'dana' }],
  ['has another applier', { applier: 'dana' }],
  ['has another window', { notAfterMs: START_MS + DAY_MS }],
  ['has another Helm release', { helm: { ...HELM.helm, name: 'gate' } }],
  ['has other grants', { groups: [{ names: ['apply', 'remove'], changes: [0] }] }],
  ['has an unreviewed follow-up', { followUps: [{ name: 'test', object: hashOf('a'), digest: hashOf('b') }] }],
])('P1 nodes and voters refuse a list that %s', (_, lie) => {
  const shop = running();
  const { chain } = shop;
  const id = shop.approve([[shop.web, V2]], { ...HELM, applier: 'ci' });
  const { grants, ...proposal } = chain.proposal(id);
  const check = (stated?: GrantList) => () =>
    checkDetails(
      { ...proposal, ...(stated && { grants: stated }) },
      chain.app.digestsOf(id),
      shop.bodies.get(id)!,
      chain.policies(),
      sha256,
    );
  expect(check(grants)).not.toThrow();
  expect(check(lie && { ...grants!, ...lie })).toThrow('its grants');
});

test.each<[Partial<DetailedChange>, string | undefined, Terms]>([
  [{}, 'remove', RELEASE],
  [{ kept: true }, undefined, HELM],
  [{ binding: 'diff' }, undefined, HELM],
  [{ generatedName: true }, undefined, HELM],
  [{ resource: 'statefulsets' }, 'remove-data', RELEASE],
  [{ namespace: '' }, undefined, RELEASE],
  [{ group: '', resource: 'persistentvolumeclaims' }, undefined, RELEASE],
  [{ group: '', resource: 'persistentvolumeclaims' }, 'remove-data', HELM],
])('the way back from a CREATE with %j is %s', (fields, name, terms) => {
  const shop = new Shop();
  const details = shop.chain.details([shop.web.change(null, V1)]);
  const { groups } = grantsOf({ ...details, terms, changes: [{ ...details.changes[0]!, ...fields }] }, sha256);
  expect(groups[0]!.names.find((one) => one.startsWith('remove'))).toBe(name);
});
