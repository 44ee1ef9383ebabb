/** `propose govern --team`: what the plugin writes and says, and what the chain then does. */
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { apiVersion } from '../../../../cmd/kubectl-chain/core/output/print.ts';
import { matchedPolicies } from '../../../../src/governance/match.ts';
import { parsePolicySpec } from '../../../../src/governance/policy-parse.ts';
import { unknownChange } from '../../../../src/governance/possible-policy.ts';
import { isMet, requirementOfPolicy } from '../../../../src/governance/requirement.ts';
import { teamRule } from '../../../../src/governance/teams/owners.ts';
import { APP_VERSION_NEWEST } from '../../../../src/ledger/app-version.ts';
import { namespacePolicy } from '../../../../src/review/configuration/policies/namespace-policy.ts';
import type { ChangeAttributes } from '../../../../src/types/change.ts';
import type { ChainOptions } from '../../state-machine/test-chain.ts';
import { cleanUp } from '../fake-terminal.ts';
import { begin } from './begin.ts';

cleanUp();

const RULE = 'a change in pay needs two people: its author and a member of team pay, or two members of that team';
const ANY_TWO = { approvals: 1, requiredOrgs: ['alpha'], excludeAuthor: 'none' };
const CRDS = { group: 'apiextensions.k8s.io', resource: 'customresourcedefinitions' };

async function company(options: ChainOptions = {}) {
  const started = begin({ orgs: ['alpha'], votesRequired: 2, ...options });
  for (const team of ['pay', 'shop']) await started.decide(`${team} --add ann,bob`, 'team');
  const deciders = (write: Partial<ChangeAttributes>): readonly string[] => {
    const target = { operation: 'DELETE', group: '', resource: '', subresource: '', namespace: '', name: 'x' } as const;
    const change = { ...unknownChange(target), cluster: 'prod', ...write } as ChangeAttributes;
    return matchedPolicies(started.chain.policies(), change).map(({ name }) => name);
  };
  return { ...started, deciders };
}

const oneLine = (text: string): string => text.replaceAll(/\s+/g, ' ');

test('a team gets a new namespace, and the review calls its policy the standard one', async () => {
  const { world, decide, specOf } = await company();
  const said = oneLine(await decide('pay --team pay --require-reason PAY-[0-9]+'));
  expect(said).toContain(RULE);
  expect(said).toContain('team pay owns pay: it decides on changes');
  expect(said).toMatch(/standard policy of `propose govern --team pay`[^+]*\+ require: \+ reason: PAY-\S+ /);
  expect(specOf('pay')).toMatchObject({ owner: 'pay', require: { ...teamRule('pay'), reason: 'PAY-[0-9]+' } });
  expect(specOf('cluster-wide')?.require).toEqual({ ...ANY_TWO, veto: [], committee: true });
  expect((await world.run('policies')).out).toMatch(/OWNER\n[^]*^pay .* pay$/m);
  expect((await world.run('policies', '-o=name')).out).toMatch(/policy\/pay\n[^]*policy\/cluster-wide\n?$/);
});

test('going from any two members to a team is no weakening, but going from two companies to one team is', async () => {
  const weakenings = async ({ world, propose }: ReturnType<typeof begin>): Promise<string> => {
    const { out } = await propose('pay --team pay');
    const shown = await world.run('show', `proposal/${out}`);
    return oneLine(shown.out);
  };
  const single = await company({ policies: [namespacePolicy('pay', ANY_TWO)] });
  const shown = await weakenings(single);
  expect(shown).toContain('what was approved and applied stays accepted');
  expect(shown).not.toMatch(/weaken|-> 0|no longer|narrower/i);
  const several = await company({ orgs: ['alpha', 'beta'], votesRequired: 1 });
  await several.decide('pay');
  expect(await weakenings(several)).toContain('team pay decides alone');
});

test('a repetition keeps the owner, another team takes over, and --no-team takes the namespace back', async () => {
  const { propose, decide, specOf } = await company();
  await decide('pay --team pay --require-reason PAY');
  for (const line of ['pay', 'pay --team pay']) expect((await propose(line)).err).toContain('nothing to do');
  expect(await decide('pay --team shop')).toContain('team pay no longer owns');
  expect(specOf('pay')).toMatchObject({ owner: 'shop', require: { ...teamRule('shop'), reason: 'PAY' } });
  await decide('pay --no-team');
  expect(specOf('pay')?.owner).toBeUndefined();
  expect(specOf('pay')?.require).toEqual({ ...ANY_TWO, veto: [], reason: 'PAY' });
});

test('what was accepted stays accepted under each new owner, until the policy asks for more votes', async () => {
  const { world, chain, decide, specOf } = await company({ policies: [namespacePolicy('pay', ANY_TWO)] });
  const policy = () => chain.policies().filter(({ name }) => name === 'pay');
  const accepted = policy().map(requirementOfPolicy);
  const isAccepted = (): boolean => policy().every((one) => isMet(one, accepted));
  for (const line of ['pay --team pay', 'pay --require-reason PAY', 'pay --team shop']) {
    await decide(line);
    expect(isAccepted(), line).toBe(true);
  }
  const spec = { ...specOf('pay'), require: { approvers: [{ teams: ['shop'], count: 2 }], excludeAuthor: 'none' } };
  const file = join(world.home, 'stricter.json');
  writeFileSync(file, JSON.stringify({ apiVersion, kind: 'ChangePolicy', name: 'pay', spec }));
  await decide(`-f ${file}`, 'policy');
  expect(isAccepted()).toBe(false);
});

test('P1: the committee, and no team, decides on what reaches an owned namespace from outside', async () => {
  const { decide, deciders } = await company();
  await decide('pay --team pay');
  const outside: readonly Partial<ChangeAttributes>[] = [
    { ...CRDS, name: 'rollouts.argoproj.io' },
    { group: 'apiregistration.k8s.io', resource: 'apiservices', name: 'v1.apps' },
    { operation: 'CONNECT', resource: 'nodes', subresource: 'proxy' },
    { operation: 'CREATE', group: 'admissionregistration.k8s.io', resource: 'mutatingwebhookconfigurations' },
  ];
  for (const write of outside) expect(deciders(write), write.resource).toEqual(['cluster-wide']);
  expect(deciders({ resource: 'namespaces', namespace: 'pay', name: 'pay' })).toEqual(['pay']);
  expect(deciders({ ...CRDS, operation: 'CREATE' })).toEqual([]);
  expect(deciders({ ...CRDS, trait: 'no-namespaced-objects' })).toEqual([]);
  expect(deciders({ resource: 'namespaces', namespace: 'other', name: 'other' })).toEqual([]);
});

test("a controller's exemption for CRDs and the covers follow the handover, and the exemption comes back", async () => {
  const { name, spec } = namespacePolicy('pay', ANY_TWO);
  const standard = parsePolicySpec(spec, APP_VERSION_NEWEST);
  const rbac = { resources: [{ group: 'rbac.authorization.k8s.io', resource: 'clusterroles' }], scopes: ['Cluster'] };
  const exemption = { users: ['keda'], resources: [CRDS], rights: ['definitions'] };
  const edited = { ...standard, match: [...standard.match, rbac], exclude: [...standard.exclude, exemption] };
  const { decide, deciders, specOf } = await company({ policies: [{ name, spec: edited }] });
  await decide('pay --team pay');
  expect(deciders({ ...rbac.resources[0] })).toEqual(['cluster-wide']);
  expect(deciders({ ...CRDS, user: 'keda' })).toEqual([]);
  expect(specOf('pay')?.exclude).not.toContainEqual(exemption);
  await decide('pay --no-team');
  expect([deciders({ ...CRDS, user: 'keda' }), deciders(CRDS)]).toEqual([[], ['pay']]);
});

test.each([
  ['pay --team pai', {}, 'there is no team pai'],
  ['pay --team solo', {}, 'team solo has 1 member'],
  ['pay --team pay', { appVersion: 11 }, 'kubectl chain propose upgrade'],
])('propose govern %s is refused with %j', async (line, options, problem) => {
  const { propose, decide } = await company(options);
  await decide('solo --add ann', 'team');
  expect(await propose(line)).toMatchObject({ code: 1, out: '', err: expect.stringContaining(problem) });
});

test('a team that still waits for its votes is named with its proposal, and is not to be created again', async () => {
  const { propose } = await company();
  const { out: id } = await propose('search --add ann,bob', 'team');
  const { code, err } = await propose('search --team search');
  expect(code).toBe(1);
  expect(oneLine(err)).toContain(`team search exists only once proposal/${id} is in force`);
  expect(err).not.toContain('To create it');
});

test('two teams can get their namespaces at the same time, and neither review says otherwise', async () => {
  const { world, chain, propose } = await company();
  const ids = [(await propose('pay --team pay')).out, (await propose('shop --team shop')).out];
  for (const id of ids) {
    const shown = oneLine((await world.run('show', `proposal/${id}`)).out);
    expect(shown).toContain('policy cluster-wide');
    expect(shown).not.toContain('also changes');
  }
  for (const id of ids) for (const member of ['ann', 'bob']) chain.vote('alpha', Number(id), { member });
  chain.advance(1_000).block();
  expect(ids.map((id) => chain.state(Number(id)))).toEqual(['EXECUTED', 'EXECUTED']);
});

const written = { clusters: ['*'], match: [{ namespaces: ['pay'] }], owner: 'pay' };

test("a written policy with an owner has the team's rule unless it names approvers", () => {
  const requireOf = (more: object) => parsePolicySpec({ ...written, ...more }, APP_VERSION_NEWEST).require;
  expect(requireOf({})).toEqual(teamRule('pay'));
  expect(requireOf({ require: { reason: 'PAY' } })).toEqual({ ...teamRule('pay'), reason: 'PAY' });
  expect(requireOf({ require: { approvers: [{ teams: ['pay'], count: 3 }] } }).approvers).toHaveLength(1);
});

test.each([
  [{ match: [...written.match, { scopes: ['Cluster'] }] }, 'spec.match[1]'],
  [{ match: [...written.match, { namespaces: ['shop'], names: ['web'] }] }, 'spec.match[1]'],
  [{ match: [{ namespaces: ['pay', 'pay-*'] }] }, 'spec.match[0]'],
  [{ indirectChanges: true }, 'spec.indirectChanges'],
  [{ require: { approvals: 1 } }, 'spec.require.approvers'],
])('P1: a policy with an owner and %j is refused', (more, path) => {
  expect(() => parsePolicySpec({ ...written, ...more }, APP_VERSION_NEWEST)).toThrow(path);
});

test("a controller's exemption for CRDs goes to the committee's policy, and only on request", async () => {
  const { world, decide, specOf } = await company();
  await decide('pay --team pay');
  const rules = [{ apiGroups: ['', CRDS.group], resources: ['configmaps', CRDS.resource], verbs: ['update'] }];
  const roleRef = { kind: 'ClusterRole', name: 'bot' };
  const subjects = [{ kind: 'ServiceAccount', namespace: 'ops', name: 'bot' }];
  const lists = { clusterroles: { rules }, clusterrolebindings: { roleRef, subjects } };
  world.kubectl = (args) => {
    const items = Object.entries(lists)
      .filter(([resource]) => args.some((arg) => arg.includes(`/${resource}`)))
      .map(([, object]) => ({ metadata: { name: 'bot' }, ...object }));
    const answer = args.includes('api-resources') ? 'pods po v1 true Pod\n' : JSON.stringify({ kind: 'List', items });
    return { code: 0, stdout: Buffer.from(answer), stderr: '' };
  };
  const exempt = (flags: string) =>
    decide(`--serviceaccount ops:bot ${flags} --server=https://api.example`, 'exemption');
  const freeingCrds = () =>
    ['pay', 'cluster-wide'].filter((name) =>
      specOf(name)?.exclude.some(({ resources, namespaces }) => !namespaces && resources?.[0]?.group === CRDS.group),
    );
  expect(await exempt('-n pay')).toContain('--policy cluster-wide');
  expect(freeingCrds()).toEqual([]);
  await exempt('-n pay --policy cluster-wide');
  expect(freeingCrds()).toEqual(['cluster-wide']);
  expect(await exempt('-n pay --remove')).toContain('policy cluster-wide still exempts');
  await exempt('--remove');
  expect(freeingCrds()).toEqual([]);
});
