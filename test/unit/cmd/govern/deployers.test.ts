/** How deployers get into a policy and out of it, and what voters read about them. */
import { expect, test } from 'vitest';
import { deployerEntry } from '../../../../src/review/configuration/policies/namespace-policy.ts';
import { deployersOf } from '../../../../src/governance/deployers/entries.ts';
import { reviewConfig } from '../../../../src/review/configuration/change-views.ts';
import { withReadSession } from '../../../../cmd/kubectl-chain/core/chain/session.ts';
import { storedPolicy } from '../../governance/stored-policy.ts';
import { running, V2 } from '../../modules/admission/grants/shop.ts';
import { descriptorOf } from '../../modules/committee/set-changes.ts';
import { validatorOf, type ChainOptions, type TestChain } from '../../state-machine/test-chain.ts';
import { FakeNode, FakeTransport } from '../../client/fake-node.ts';
import { attested, newChain, updateRequest } from '../chain-fixtures.ts';
import { cleanUp, keyFile, newWorld, pin, terminalOf } from '../fake-terminal.ts';
import { sourcesOf } from '../../../../cmd/kubectl-chain/core/proposals/sources.ts';

cleanUp();

const NS = 'prod-web';
const FLUX = 'system:serviceaccount:flux:helm';
const ONE_COMPANY = { orgs: ['alpha'], votesRequired: 2 };
const UNDOES = "can undo any company's release alone";

const governed = (appVersion: number, ...deployers: readonly string[]) =>
  storedPolicy(NS, { approvals: 1, excludeAuthor: 'none' }, appVersion, deployers);
const fileOf = (policy: object): string =>
  JSON.stringify({ apiVersion: 'kubectl-chain.dev/v1alpha1', kind: 'ChangePolicy', ...policy });

function begin(options: ChainOptions, chain: TestChain = newChain({ policies: [], ...options }).chain) {
  const world = newWorld();
  world.transport = new FakeTransport().add('https://a.example', new FakeNode(chain));
  world.nowMs = () => chain.nowMs;
  pin(world, chain, ['https://a.example']);
  const key = keyFile(world, 'ann of alpha');
  const propose = (line: string) =>
    world.run('propose', ...line.split(' '), '--yes', '-o=jsonpath={.proposal}', '--key', key);
  const decide = async (line: string): Promise<string> => {
    const { out, err } = await propose(line);
    expect(out, err).toMatch(/^\d+$/);
    for (const org of options.orgs ?? ['alpha', 'beta', 'gamma'])
      for (const member of ['ann', 'bob'].slice(0, options.votesRequired ?? 1))
        chain.vote(org, Number(out), { member });
    chain.advance(1_000).block();
    expect(chain.state(Number(out))).toBe('EXECUTED');
    return err;
  };
  const deployers = () => chain.policies().flatMap(({ spec }) => deployersOf(spec));
  return { world, chain, propose, decide, deployers };
}

function kubectlOfAnn(args: readonly string[]) {
  const answer = { kind: 'List', items: [], status: { userInfo: { username: 'ann' } } };
  const text = args.includes('api-resources') ? 'pods po v1 true Pod\n' : JSON.stringify(answer);
  return { code: 0, stdout: Buffer.from(text), stderr: '' };
}

test('P1: with several companies nobody is a deployer by default, and voters read what --deployer gives', async () => {
  const { world, decide, propose, deployers } = begin({});
  world.kubectl = kubectlOfAnn;
  expect(await decide('govern shop --server=https://api.example')).toContain('nobody is a deployer by default');
  expect(deployers()).toEqual([]);
  expect(await decide('govern shop --deployer ann')).toContain(`the deployer ann ${UNDOES}`);
  expect(deployers()).toEqual([{ users: ['ann'], anyCompany: true }]);
  expect((await propose('govern shop --deployer ann')).err).toContain('nothing to do');
});

test('whoever gives a new namespace to a team does not become its deployer', async () => {
  const { world, decide, deployers } = begin({ orgs: ['alpha'], votesRequired: 2 });
  await decide('team pay --add ann,bob');
  world.kubectl = kubectlOfAnn;
  const said = await decide('govern pay --team pay --server=https://api.example');
  expect(said).toContain('nobody is a deployer by default');
  expect(deployers()).toEqual([]);
  await decide('govern shop --server=https://api.example');
  expect(deployers()).toMatchObject([{ users: ['ann'] }]);
});

test('--deployer gives a deployer of a released policy the right between companies, and keeps its impersonation', async () => {
  const { name, spec } = governed(10);
  const exclude = [...(spec as { exclude: object[] }).exclude, deployerEntry(NS, FLUX, true)];
  const { chain, decide } = begin({ policies: [{ name, spec: { ...spec, exclude } }] });
  expect(await decide(`govern ${NS} --deployer ${FLUX}`)).toContain(`whoever impersonates it, ${UNDOES}`);
  expect(chain.policies().at(-1)?.spec.deployers).toEqual([{ user: FLUX, impersonation: true, anyCompany: true }]);
});

test.each(['enforce', 'warn'])('P1: the review of a new policy file in mode %s names that right too', async (mode) => {
  const { world, propose } = begin({});
  const { name, spec } = governed(11);
  world.stdin = fileOf({ name, spec: { ...spec, mode, deployers: [{ user: 'ann', anyCompany: true }] } });
  expect((await propose('policy -f - --dry-run')).err).toMatch(new RegExp(`Weakenings:[^]*ann ${UNDOES}`));
});

test('P1: so does the review of a wider policy, and that of a mapping says whose releases a deployer can undo', async () => {
  const { name, spec } = governed(11);
  const narrow = { ...spec, deployers: [{ user: 'ann', anyCompany: true }, 'ci'] };
  const { world, propose } = begin({ policies: [{ name, spec: narrow }] });
  const reviewOf = async (changed: object): Promise<string> => {
    world.stdin = fileOf({ name, spec: { ...narrow, ...changed } });
    return (await propose('policy -f - --dry-run')).err;
  };
  const more = { namespaces: ['pay'], resources: [{ group: 'apps', resource: 'deployments' }] };
  expect(await reviewOf({ match: [...(spec as { match: object[] }).match, more] })).toContain(`ann ${UNDOES}`);
  expect(await reviewOf({ deadlines: { voting: '2h' } })).not.toContain(UNDOES);
  const mapping = async (user: string) =>
    (await propose(`binding --kube-user ${user} --member beta/bob --dry-run`)).err;
  expect(await mapping('ci')).toContain(`the deployer ci of policy ${NS} can then undo the releases of beta alone`);
  expect(await mapping('dana')).not.toContain('deployer');
});

test.each([10, 11])(
  'P9: a released file or script asks for no vote before the upgrade, on a policy written under rules %i',
  async (rules) => {
    const { world, propose } = begin({ ...ONE_COMPANY, appVersion: 11, policies: [governed(rules, 'ann', FLUX)] });
    world.stdin = fileOf(governed(10, 'ann', FLUX));
    for (const line of ['policy -f -', `govern ${NS} --deployer ann --deployer ${FLUX}`])
      expect((await propose(line)).err).toContain('nothing to do');
    world.stdin = fileOf(governed(10, 'ann'));
    expect((await propose('policy -f -')).err).toContain(`flux:helm is no longer a deployer in ${NS}`);
  },
);

test.each([
  [10, `govern ${NS} --remove-deployer ann`],
  [11, `govern ${NS} --remove-deployer ann`],
  [11, `exemption --remove --actor ann -n ${NS}`],
])('a deployer of rules %i is removed by propose %s, and open proposals stay', async (rules, line) => {
  const { chain, decide, deployers } = begin({ policies: [governed(rules, 'ann', 'bob')] });
  const id = chain.review(attested(updateRequest('v1', 'v2')).change).result.proposal ?? 0;
  await decide(line);
  expect(deployers()).toMatchObject([{ users: ['bob'] }]);
  expect(chain.proposal(id).state).toBe('OPEN');
  await decide(`govern ${NS} --mode warn --remove-deployer bob --deployer carol`);
  expect(deployers()).toMatchObject([{ users: ['carol'] }]);
  expect(chain.proposal(id).state).toBe('SUPERSEDED');
});

test('--remove-deployer edits a policy that was written by hand, and says what it cannot remove', async () => {
  const entry = { ...deployerEntry('shop', 'ann'), users: ['ann', 'dev-*'], namespaces: ['shop', 'bank'] };
  const spec = { clusters: ['*'], match: [{}], exclude: [entry], deployers: [FLUX], require: { approvals: 2 } };
  const { chain, decide, propose, deployers } = begin({ policies: [{ name: 'all', spec }] });
  expect((await propose('govern shop --remove-deployer eve')).err).toContain(
    'Current deployers: flux:helm, ann, dev-*.',
  );
  expect((await propose('govern shop --remove-deployer dev-1')).err).toContain("--remove-deployer 'dev-*'");
  expect((await propose('govern shop --remove-deployer ann --deployer ann')).err).toContain('both name ann');
  expect(await decide('govern shop --remove-deployer ann --remove-deployer flux:helm')).toMatch(
    /flux:helm is no longer a deployer in any namespace\n.*ann is no longer a deployer in shop\n[^]*ann can still write the Helm Secrets of each release/,
  );
  expect(chain.policies().map(({ name }) => name)).toEqual(['all']);
  expect(deployers()).toMatchObject([
    { users: ['dev-*'], namespaces: ['shop', 'bank'] },
    { users: ['ann'], namespaces: ['bank'] },
  ]);
});

test("P1: the review of a member's removal says what ends and what stays", async () => {
  const { name, spec } = governed(10, 'ann@beta');
  const exclude = [...(spec as { exclude: object[] }).exclude, { users: ['ann@beta'], names: ['scratch'] }];
  const { propose } = begin({ policies: [{ name, spec: { ...spec, exclude } }] });
  const { err } = await propose('member --delete beta/ann --dry-run');
  expect(err).toContain('note: the rights of ann@beta as a deployer of policy prod-web end');
  expect(err).toContain('policy prod-web still exempts the user ann@beta');
  expect((await propose('member --delete beta/bob --dry-run')).err).not.toMatch(/deployer|exempts/);
});

test('the upgrade of an old chain says how to keep a deployer, and tells one company nothing about companies', async () => {
  const { propose } = begin({ ...ONE_COMPANY, appVersion: 10, policies: [governed(10, 'ann@alpha', 'dana', FLUX)] });
  const { err } = await propose('upgrade --dry-run');
  expect(err).toMatch(/Only deployers and appliers[^]*--deployer USER/);
  expect(err).not.toMatch(/ann@alpha|flux|companies|any company/);
});

test('with several companies it names deployers and controllers, and the command that keeps GitOps working', async () => {
  const argo = { user: 'system:serviceaccount:argocd:controller', hasToken: true };
  const exclude = [deployerEntry(NS, 'ann@gamma')];
  const shop = running({ appVersion: 10, spec: { exclude } });
  shop.approve([[shop.web, V2]]);
  shop.ask(shop.web, V2, argo);
  const { world, propose } = begin({}, shop.chain);
  const upgrade = 'upgrade --dry-run --without beta --without gamma --without delta';
  expect((await propose(upgrade)).err).toContain('cannot read the objects of cluster prod');
  const printed = (words: readonly string[]): string => {
    if (words.includes('--namespaced')) return 'deployments  deploy  apps/v1  true  Deployment\n';
    if (words.includes(`--namespace=${NS}`)) return 'apps/v1\tDeployment\tweb\t\n';
    return JSON.stringify({ items: [{ metadata: { name: NS } }] });
  };
  world.kubectl = (words) => ({ code: 0, stdout: Buffer.from(printed(words)), stderr: '' });
  const { err } = await propose(`${upgrade} --server=https://api.example`);
  expect(err).toMatch(/the deployer ann@gamma .* can roll back and test only the releases of gamma/);
  expect(err).toContain(`argocd:controller became a deployer in ${NS} by being the first to apply`);
  expect(err).toContain(`add {user: "${argo.user}", anyCompany: true} to the deployers of policy production`);
  expect(err).not.toContain('cannot read');
});

test('so does the vote that brings a second company, and not the one for a fifth', async () => {
  const join = { type: 'validator-join', descriptor: descriptorOf(validatorOf('epsilon')), replaces: null } as const;
  const warnings = async (options: ChainOptions): Promise<string> => {
    const { world } = begin({ ...options, policies: [governed(11, FLUX)] });
    const reviews = await withReadSession(terminalOf(world, { out: '', err: '' }), {}, (session) =>
      reviewConfig(sourcesOf(session), [join]),
    );
    return reviews?.flatMap((review) => review.warnings).join('\n') ?? '';
  };
  expect(await warnings(ONE_COMPANY)).toContain(
    `run this after the vote: kubectl chain propose govern ${NS} --deployer ${FLUX}`,
  );
  expect(await warnings({})).not.toContain('deployer');
});
