import { expect, test } from 'vitest';
import { APP_VERSION_NEWEST } from '../../../../src/ledger/app-version.ts';
import type { ProposedChange } from '../../../../src/modules/proposals/types.ts';
import type { OrgId } from '../../../../src/types/brand.ts';
import type { Terms } from '../../../../src/types/grant.ts';
import { SINCE_VERSION } from '../../../../src/types/rules.ts';
import { persisted } from '../../state-machine/test-chain.ts';
import { objectOf, Signer, withMetadata } from './signer.ts';

const MAP = 'configmaps/shop/a';
const map = objectOf('v1', 'ConfigMap', 'shop/a', { data: { key: 'one' } });
const FROM_ALPHA = { sender: 'alpha' as OrgId };
const ACCOUNT = 'system:serviceaccount:ci:deployer';

const start = (more: object = {}, appVersion = APP_VERSION_NEWEST): Promise<Signer> =>
  Signer.start([{ match: [{ namespaces: ['shop'] }], binding: 'result', ...more }], { appVersion });

function approve({ chain }: Signer, change: ProposedChange, terms: Terms): void {
  expect(chain.propose('alpha', [change], { body: { terms } })).toBe('DONE OK');
  const { id } = chain.app.liveProposals().at(-1)!;
  chain.held(id);
  for (const org of ['beta', 'gamma']) chain.vote(org, id);
}

test.each([
  [{ release: true } as const, 'ann@alpha', 'recorded'],
  [{ applier: ACCOUNT }, ACCOUNT, 'recorded'],
  [{ applier: 'ann@alpha' }, 'ann@alpha', 'apply grant of ann@alpha, who is not bound to gamma'],
])("a first use with the terms %j by %s, at another organisation's API server: %s", async (terms, user, verdict) => {
  const signer = await start();
  approve(signer, signer.change('configmaps', null, map), terms);
  expect(await signer.review('configmaps', null, map, { user })).toBe('ADMITTED');
  expect(await signer.verdict(MAP, map)).toContain(verdict);
  expect(await signer.verdict(MAP, map, FROM_ALPHA)).toBe('recorded');
});

test('a release that names no applier rolls back through any API server', async () => {
  const signer = await start();
  approve(signer, signer.change('configmaps', null, map), { release: true });
  await signer.review('configmaps', null, map);
  signer.has(MAP, map).has('namespaces/shop', objectOf('v1', 'Namespace', 'shop'));
  expect(await signer.review('configmaps', map, null)).toBe('ADMITTED');
  expect(await signer.verdict(MAP, null)).toBe('recorded');
});

test("without an applier, Helm's Secret and the removal of data still count only for the deployer's organisation", async () => {
  const signer = await start();
  const claim = objectOf('v1', 'PersistentVolumeClaim', 'shop/data');
  const helm = { namespace: 'shop', name: 'web', finishMs: 60_000 };
  approve(signer, signer.change('persistentvolumeclaims', null, claim), { release: true, helm });
  const place = 'shop/sh.helm.release.v1.web.v1';
  const secret = objectOf('v1', 'Secret', place, { type: 'helm.sh/release.v1' });
  expect(await signer.review('secrets', null, secret)).toBe('ADMITTED');
  expect(await signer.verdict(`secrets/${place}`, secret)).toContain('helm-storage grant of ann@alpha');

  await signer.review('persistentvolumeclaims', null, claim);
  signer.has('persistentvolumeclaims/shop/data', claim).has('namespaces/shop', objectOf('v1', 'Namespace', 'shop'));
  expect(await signer.review('persistentvolumeclaims', claim, null)).toBe('ADMITTED');
  expect(await signer.verdict('persistentvolumeclaims/shop/data', null)).toContain('remove-data grant of ann@alpha');
});

test("with an applier, a rollback and Helm's Secret count only for the deployer's organisation", async () => {
  // Under later rules, no group rolls back the release of another company.
  const exclude = [{ secretTypes: ['helm.sh/release.v1'], groups: ['deployers'] }];
  const signer = await start({ exclude }, SINCE_VERSION.rights);
  const helm = { namespace: 'shop', name: 'web', finishMs: 60_000 };
  approve(signer, signer.change('configmaps', null, map), { release: true, helm, applier: 'ann@alpha' });
  const place = 'shop/sh.helm.release.v1.web.v1';
  const secret = objectOf('v1', 'Secret', place, { type: 'helm.sh/release.v1' });
  expect(await signer.review('secrets', null, secret)).toBe('ADMITTED');
  expect(await signer.verdict(`secrets/${place}`, secret)).toContain('helm-storage grant of ann@alpha');
  expect(await signer.verdict(`secrets/${place}`, secret, FROM_ALPHA)).toBe('recorded');

  await signer.review('configmaps', null, map);
  signer.has(MAP, map).has('namespaces/shop', objectOf('v1', 'Namespace', 'shop'));
  // No token has this group.
  expect(await signer.review('configmaps', map, null, { user: ACCOUNT, groups: ['deployers'] })).toBe('ADMITTED');
  expect(await signer.verdict(MAP, null)).toContain(`remove grant of ${ACCOUNT}`);
  expect(await signer.review('configmaps', map, null)).toBe('ADMITTED');
  expect(await signer.verdict(MAP, null)).toContain('not bound to gamma');
  expect(await signer.verdict(MAP, null, FROM_ALPHA)).toBe('recorded');
});

test.each([
  ['ann@alpha', SINCE_VERSION.rights, 'keep grant of ann@alpha, who is not bound to gamma'],
  [ACCOUNT, SINCE_VERSION.rights, 'recorded'],
])("drift repair by %s under rules %i, at another organisation's API server: %s", async (user, appVersion, verdict) => {
  const policy = { match: [{ namespaces: ['shop'] }], exclude: [{ users: ['admin'] }], binding: 'result' };
  const signer = await Signer.start([policy], { appVersion });
  const { chain } = signer;
  const sender = { user, ...(user === ACCOUNT && { hasUserUid: true as const }) };
  approve(signer, signer.change('configmaps', null, map), user === ACCOUNT ? { release: true } : { applier: user });
  const { leaf } = chain.review(signer.change('configmaps', null, map, sender));
  for (const org of ['beta', 'gamma']) chain.observe(org, [persisted(leaf, 'uid-a')]);
  const drifted = { ...map, data: { key: 'two' } };
  await signer.review('configmaps', map, drifted, { user: 'admin' });
  // The proposal and its rollout leave the state.
  chain.advance(400 * 86_400_000).block();
  expect(await signer.review('configmaps', drifted, map, sender)).toBe('ADMITTED');
  expect(await signer.has(MAP, drifted).verdict(MAP, map)).toContain(verdict);
});

test.each([
  ['its name', { users: [ACCOUNT] }, 'recorded'],
  ['a group that no token has', { groups: ['admins'] }, 'not bound to gamma'],
])(
  "a ServiceAccount that is exempt by %s (%j), at another organisation's API server: %s",
  async (_what, exempt, verdict) => {
    const signer = await Signer.start([{ match: [{ namespaces: ['shop'] }], exclude: [exempt] }]);
    expect(await signer.review('configmaps', null, map, { user: ACCOUNT, groups: ['admins'] })).toBe('ADMITTED');
    expect(await signer.verdict(MAP, map)).toContain(verdict);
  },
);

test("ServiceAccounts write Helm's Secret as the applier, and roll back as a deployer of the policy, through any API server", async () => {
  const signer = await start({ deployers: [{ user: ACCOUNT, anyCompany: true }] });
  const applier = { user: 'system:serviceaccount:ci:applier', hasUserUid: true } as const;
  const helm = { namespace: 'shop', name: 'web', finishMs: 60_000 };
  approve(signer, signer.change('configmaps', null, map), { release: true, helm, applier: applier.user });
  const place = 'shop/sh.helm.release.v1.web.v1';
  const secret = objectOf('v1', 'Secret', place, { type: 'helm.sh/release.v1' });
  expect(await signer.review('secrets', null, secret, applier)).toBe('ADMITTED');
  expect(await signer.verdict(`secrets/${place}`, secret)).toBe('recorded');
  await signer.review('configmaps', null, map, applier);
  signer.has(MAP, map).has('namespaces/shop', objectOf('v1', 'Namespace', 'shop'));
  expect(await signer.review('configmaps', map, null, { user: ACCOUNT, hasUserUid: true })).toBe('ADMITTED');
  expect(await signer.verdict(MAP, null)).toBe('recorded');
});

test('a rollback restores a pruned webhook configuration, and removes a created one', async () => {
  const [group, resource] = ['admissionregistration.k8s.io', 'validatingwebhookconfigurations'];
  const signer = await start({ match: [{ resources: [{ group, resource }] }] });
  const key = `${resource}/checks`;
  const checks = objectOf(`${group}/v1`, 'ValidatingWebhookConfiguration', 'checks', {
    webhooks: [{ name: 'a.example' }],
  });
  const terms = { release: true, helm: { namespace: 'shop', name: 'web', finishMs: 60_000 } } as const;
  approve(signer, signer.change(resource, null, checks), terms);
  await signer.review(resource, null, checks);
  expect(await signer.has(key, withMetadata(checks, { uid: 'other' })).verdict(key, null)).toContain(
    'no admitted record',
  );
  expect(await signer.has(key, checks).verdict(key, null)).toBe('free');

  approve(signer, signer.change(resource, checks, null), terms);
  await signer.review(resource, checks, null);
  expect(await signer.lost(key, 0).verdict(key, withMetadata(checks, { uid: 'again' }))).toBe('free');
});
