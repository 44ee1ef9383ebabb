import { expect, test } from 'vitest';
import { deployerEntry } from '../../../../src/review/configuration/policies/namespace-policy.ts';
import { userOf } from '../../../../src/review/cluster/rbac.ts';
import type { ProposalJson } from '../../../../src/review/proposal/proposal-json.ts';
import type { RightRow } from '../../../../src/review/who-can/right-rows.ts';
import type { Answer } from '../../../../src/review/who-can/search.ts';
import { upgradeMark } from '../../../../src/ledger/app-version.ts';
import { versionHash } from '../../../../src/ledger/version-hash.ts';
import { encodeDetails, hashOfDetails } from '../../../../src/modules/proposals/details.ts';
import type { OrgId } from '../../../../src/types/brand.ts';
import { FakeNode, FakeTransport } from '../../client/fake-node.ts';
import {
  DAY_MS,
  HELM,
  HOOK,
  HOUR_MS,
  NEEDS_VOTES,
  ONE_COMPANY,
  RELEASE,
  running,
  Shop,
  V1,
  V2,
} from '../../modules/admission/grants/shop.ts';
import { SPEC } from '../../modules/admission/results/results.ts';
import { grantAccess } from '../../modules/access/grants.ts';
import { decideByAll } from '../../modules/committee/member-keys.ts';
import { ORGS, sha256 } from '../../state-machine/test-chain.ts';
import { cleanUp, newWorld, pin } from '../fake-terminal.ts';

cleanUp();

const ANYBODY = 'Group system:authenticated';
const ARGO = { user: 'system:serviceaccount:argocd:controller', hasToken: true };

/** The cluster has the Deployment web of the release shop, and no RBAC. */
async function runCounting({ chain, bodies }: Shop, ...args: readonly string[]) {
  const world = newWorld();
  const node = new FakeNode(chain);
  for (const body of bodies.values().map(encodeDetails)) node.bodies.set(hashOfDetails(body, sha256), body);
  const transport = new FakeTransport().add('https://a.example', node);
  world.transport = transport;
  world.nowMs = () => chain.nowMs;
  pin(world, chain, ['https://a.example']);
  const printed = (words: readonly string[]): string => {
    if (words.includes('--namespaced')) return 'deployments  deploy  apps/v1  true  Deployment\n';
    if (words.includes('--namespace=prod-web')) return 'apps/v1\tDeployment\tweb\tshop\n';
    return words.includes('--raw') ? '{}' : '';
  };
  let processes = 0;
  world.kubectl = (words) => {
    processes += 1;
    return { code: 0, stdout: Buffer.from(printed(words)), stderr: '' };
  };
  const { code, out, err } = await world.run(...args);
  expect(code, err).toBe(0);
  const fetched = transport.asked.filter((url) => url.includes('/v1/details')).length;
  return { out, cost: { processes, requests: transport.asked.length, bodies: fetched } };
}

const run = async (shop: Shop, ...args: readonly string[]): Promise<string> => (await runCounting(shop, ...args)).out;

const whoCan = (shop: Shop, ...args: readonly string[]): Promise<string> => run(shop, 'who-can', ...args);

/** Each right, and each way that an approval can open. */
async function rights(shop: Shop, namespace = 'prod-web'): Promise<readonly string[]> {
  const answer = JSON.parse(await whoCan(shop, namespace, '-o=json')) as { items: Answer[]; rights: RightRow[] };
  const left = (until: string | null): string =>
    until === null ? '' : ` for ${Math.round((Date.parse(until) - shop.chain.nowMs) / HOUR_MS)}h`;
  return [
    ...answer.items
      .filter(({ way }) => ['helm-release', 'access'].includes(way))
      .map(({ subject, way }) => `${subject} ${way}`),
    ...answer.rights.map(({ subject, right, until }) => `${subject} ${right}${left(until)}`),
  ];
}

function removeAnn({ chain }: Shop): void {
  const org = 'alpha' as OrgId;
  const replaces = versionHash(sha256, chain.app.organisation(org)!.members[0]!);
  const removal = { type: 'member-delete', org, name: 'ann', replaces } as const;
  expect(decideByAll(chain, [removal], ORGS.slice(1))).toBe('EXECUTED');
}

test('an approval is listed from the vote until its deadlines, and only in its namespace', async () => {
  const shop = running();
  shop.pass(DAY_MS);
  const id = shop.propose([[shop.web, V2]]) as number;
  expect(await rights(shop)).toEqual([]);
  shop.web.approve(id);
  expect([await rights(shop), await rights(shop, 'prod-other')]).toEqual([[`${ANYBODY} apply for 1h`], []]);
  shop.ask(shop.web, V2);
  expect(await rights(shop)).toEqual(['User ann@alpha roll-back for 1h', 'User ann@alpha repair-drift for 1h']);
  expect(await whoCan(shop, 'prod-web')).toMatch(
    /\n\nSUBJECT +RIGHT.*\nUser ann@alpha +roll back proposal\/2 of alpha /s,
  );
  expect(await whoCan(shop, 'prod-web', '--no-headers')).not.toContain('ann@alpha');
  shop.pass(2 * HOUR_MS);
  expect(await rights(shop)).toEqual([]);
});

test('ten times the past proposals cost no more requests, and no bodies but those of several changes in the namespace', async () => {
  const shop = running();
  shop.release([
    [shop.web, V2],
    [shop.settings, V1],
  ]);
  const costsAfter = async (from: number, to: number) => {
    for (let i = from; i < to; i += 1) shop.release([[shop.web, { image: `release-${i}` }]]);
    const costs = [];
    for (const name of ['prod-web', 'dev']) costs.push((await runCounting(shop, 'who-can', name)).cost);
    return costs;
  };
  const few = await costsAfter(0, 3);
  expect(few.map(({ bodies }) => bodies)).toEqual([1, 0]);
  expect(await costsAfter(3, 30)).toEqual(few);
});

test.each([
  ['alone', []],
  ['with another change', [V2]],
])('a deletion can be rolled back, although the cluster lacks its object: %s', async (_name, others) => {
  const shop = running();
  shop.release([[shop.settings, V1]]);
  const id = shop.release(
    [[shop.settings, null], ...others.map((wanted) => [shop.firewall, wanted] as const)],
    RELEASE,
  );
  const listed = (JSON.parse(await whoCan(shop, 'prod-web', '-o=json')) as { rights: RightRow[] }).rights;
  expect(listed.find(({ right }) => right === 'roll-back')?.proposals).toContain(id);
});

test('an applier, a controller and a deployer of the policy repair drift when the proposal has left the state', async () => {
  const shop = new Shop({ ...ONE_COMPANY, spec: { exclude: [deployerEntry('prod-web', 'dana')] } });
  shop.approve([[shop.web, V1]]);
  shop.ask(shop.web, V1, ARGO);
  shop.release([[shop.web, V2]], { applier: 'ci' });
  for (const days of [1, 100]) shop.pass(days * DAY_MS);
  expect(await rights(shop)).toEqual([
    'User dana helm-release',
    'ServiceAccount argocd:controller repair-drift',
    'User ci repair-drift',
    'User dana repair-drift',
  ]);
});

test("Helm's Secrets are a way until the rollback deadline, and tests a right for 30 days, until the member leaves", async () => {
  const shop = running();
  shop.release([[shop.web, V2]], HELM, { test: [shop.probe, HOOK] });
  expect(await rights(shop)).toContain('User ann@alpha helm-release');
  shop.pass(DAY_MS);
  expect(await rights(shop)).toEqual([`User ann@alpha test for ${29 * 24}h`]);
  removeAnn(shop);
  expect([await rights(shop), shop.store()]).toEqual([[], NEEDS_VOTES]);
});

test("Helm's Secrets are listed even if no object names the release, because another tool has applied it", async () => {
  const shop = running();
  shop.approve([[shop.web, V2]], { ...HELM, helm: { ...HELM.helm, name: 'rendered' } });
  shop.ask(shop.web, V2, ARGO);
  expect(await rights(shop)).toContain('User ann@alpha helm-release');
  expect(await rights(shop, 'prod-other')).toEqual([]);
  expect(shop.store({}, 'rendered')).toBe('helm-storage');
});

const DEPLOYERS = ['ci', 'ann@beta', { user: 'ann@gamma', anyCompany: true }];
const USERS = [...['ann@alpha', 'ann@beta', 'ann@gamma', 'ci', 'dana'].map((user) => ({ user })), ARGO];

test.each([
  ['one company', ONE_COMPANY, ['ann@alpha', 'ann@beta', 'ann@gamma', 'ci', ARGO.user]],
  ['several companies', {}, ['ann@alpha', 'ann@gamma']],
])('with %s, the review and who-can name exactly those whom the gate admits', async (_name, options, mayUndo) => {
  const shop = running({ ...options, spec: { deployers: DEPLOYERS } });
  const id = shop.approve([[shop.web, V2]]);
  shop.ask(shop.web, V2, ARGO);
  shop.pass(HOUR_MS / 4);
  shop.web.control({ image: 'drift' });
  const { grants = [] } = JSON.parse(await run(shop, 'show', `proposal/${id}`, '-o=json')) as ProposalJson;
  const listed = (JSON.parse(await whoCan(shop, 'prod-web', '-o=json')) as { rights: RightRow[] }).rights;
  const those = (fits: (one: { user: string }) => boolean): string[] => USERS.filter(fits).map(({ user }) => user);
  for (const [grant, right, state] of [
    ['restore', 'roll-back', V1],
    ['keep', 'repair-drift', V2],
  ] as const) {
    const admitted = those((one) => shop.web.admits(state, one));
    const words = grants.find(({ name }) => name === grant)?.who.split(/,? /);
    expect(
      those(({ user }) => words?.includes(user) === true),
      grant,
    ).toEqual(admitted);
    expect(
      those(({ user }) => listed.some((row) => row.right === right && userOf(row.subject) === user)),
      right,
    ).toEqual(admitted);
    if (grant === 'restore') expect(admitted).toEqual(mayUndo);
  }
});

test('with several companies, it says who may roll back whose next release', async () => {
  const text = await whoCan(new Shop({ spec: { deployers: DEPLOYERS } }), 'prod-web');
  expect(text.match(/^User \S+ +roll back.*?(?=  )/gm)?.map((row) => row.replace(/ +/g, ' '))).toEqual([
    'User ann@beta roll back any release of beta',
    `User ann@gamma roll back any release of ${ORGS.toSorted().join(', ')}`,
  ]);
});

test('a state from before the policy was enforced again gives no right', async () => {
  const shop = running();
  shop.release([[shop.web, V2]], { ...HELM, applier: 'ci' });
  expect(await rights(shop)).toEqual(['User ci helm-release', 'User ci roll-back for 1h', 'User ci repair-drift']);
  for (const spec of [{ ...SPEC, mode: 'warn' }, SPEC]) {
    const put = { type: 'policy-put', name: 'production', spec, replaces: shop.chain.policies()[0]!.digest } as const;
    expect(decideByAll(shop.chain, [put], ORGS.slice(0, 3))).toBe('EXECUTED');
    shop.pass(1);
    expect(await rights(shop)).toEqual([]);
  }
  expect(shop.ask(shop.web, V1, { user: 'ci' })).toBe(NEEDS_VOTES);
});

test('the review says that no rollback is left when the only holder has left', async () => {
  const shop = running();
  const id = shop.release([[shop.web, V2]]);
  removeAnn(shop);
  expect(await run(shop, 'show', `proposal/${id}`)).toMatch(/^Roll back +no rollback: ann@alpha has left/m);
  expect([await rights(shop), shop.ask(shop.web, V1)]).toEqual([[], NEEDS_VOTES]);
});

test('an access is a way in its namespace, while it is open', async () => {
  const shop = new Shop();
  grantAccess(shop.chain);
  expect([await rights(shop), await rights(shop, 'prod-other')]).toEqual([['User ann@alpha access'], []]);
  shop.pass(HOUR_MS);
  expect(await rights(shop)).toEqual([]);
});

test('P9 controllers repair the drift of an approval from rules 9 for 30 days after the upgrade', async () => {
  const shop = running({ appVersion: 9 });
  shop.release([[shop.web, V2]], HELM);
  shop.pass(DAY_MS);
  removeAnn(shop);
  const upgrade = [10, 11].map(
    (version) => ({ type: 'tombstone', body: upgradeMark(sha256, version), replaces: null }) as const,
  );
  expect(decideByAll(shop.chain, upgrade, ORGS.slice(1))).toBe('EXECUTED');
  shop.pass(1);
  expect(await rights(shop)).toEqual([`Group system:serviceaccounts repair-drift for ${30 * 24}h`]);
  shop.pass(31 * DAY_MS);
  expect(await rights(shop)).toEqual([]);
});
