import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { APP_VERSION_NEWEST } from '../../../../src/ledger/app-version.ts';
import { versionHash } from '../../../../src/ledger/version-hash.ts';
import type { OrgId } from '../../../../src/types/brand.ts';
import { FakeTransport } from '../../client/fake-node.ts';
import { freeze, memberOf, newKey, rotate } from '../../modules/committee/member-keys.ts';
import { sha256, type ChainOptions } from '../../state-machine/test-chain.ts';
import { cleanUp, keyFile, newWorld, pin } from '../fake-terminal.ts';
import { attested, newChain, refused, updateRequest } from '../chain-fixtures.ts';

const endpoint = 'https://a.example';
cleanUp();

const specOf = (require: object) => ({ clusters: ['*'], match: [{}], require: { approvals: 1, ...require } });

function committee(require: object, options: ChainOptions = {}) {
  const world = newWorld();
  const made = newChain({ policies: [{ name: 'production', spec: specOf(require) }], ...options });
  world.transport = new FakeTransport().add(endpoint, made.node);
  world.nowMs = () => made.chain.nowMs;
  pin(world, made.chain, [endpoint]);
  const as = (who: string, ...words: string[]) => world.run(...words, '--key', keyFile(world, who));
  const propose = (what: string, text: string) => {
    const file = join(world.home, 'file.yaml');
    writeFileSync(file, text);
    return as('ann of alpha', 'propose', what, '-f', file, '--yes');
  };
  const shown = async (): Promise<string> => (await as('bob of alpha', 'show', 'proposal/1', '--full')).out;
  return { ...made, world, as, propose, shown };
}

test('P1 a review says whether the author has signed, and whose consent is missing', async () => {
  const made = committee({ requiredOrgs: ['delta'] });
  refused(made, 'v1', 'v2', 'ann@delta');
  expect(await made.shown()).toMatch(
    /\(delta\) \(according to the cluster; not signed\)\n[^]*still needs the consent of delta/,
  );
  const { err } = await made.as('ann of delta', 'claim', '1', '--yes');
  expect(err).toMatch(/-> v2[^]*this claim counts as your consent/);
  made.chain.vote('alpha', 1);
  expect(await made.shown()).toMatch(/APPROVED[^]*\(delta\) \(signed\)/);
  freeze(made.chain, 'delta', 'ann');
  expect(await made.shown()).toMatch(/a key that no longer counts[^]*still needs the consent of delta/);
});

test.each([
  [APP_VERSION_NEWEST, 'person', "not counting the author's own vote"],
  [APP_VERSION_NEWEST, 'org', 'the author may vote'],
  [5, 'person', 'the author may vote'],
])(
  'with one organisation on version %i, the review of excludeAuthor %s says: %s',
  async (appVersion, excludeAuthor, words) => {
    const made = committee({ excludeAuthor }, { orgs: ['alpha'], appVersion });
    made.chain.review(refusedChange(made));
    expect(await made.shown()).toContain(words);
  },
);

function refusedChange({ chain, node }: ReturnType<typeof newChain>) {
  const { change, body } = attested(updateRequest('v1', 'v2', 'ann@alpha'), chain.genesis.appVersion);
  node.bodies.set(change.bodyHash, body);
  return change;
}

test('propose policy says what one person can still do alone', async () => {
  const policy = (require: object): string =>
    JSON.stringify({
      apiVersion: 'kubectl-chain.dev/v1alpha1',
      kind: 'ChangePolicy',
      name: 'p',
      spec: specOf(require),
    });
  const sole = committee({}, { orgs: ['alpha'] });
  expect((await sole.propose('policy', policy({}))).err).toContain('write excludeAuthor: person');
  expect((await sole.propose('policy', policy({ excludeAuthor: 'person' }))).err).toContain('--votes-required 2');
});

test('votesRequired is proposed with a flag, or in printed members', async () => {
  const { as, chain, propose, world } = committee({});
  const flag = (value: string) => as('ann of alpha', 'propose', 'member', '--votes-required', value, '--yes');
  expect((await flag('2')).err).toContain('the vote of alpha needs 2 members instead of 1');
  await flag('beta=2');
  await propose(
    'member',
    (await world.run('members', '-o', 'yaml')).out.replace('votesRequired: 1', 'votesRequired: 2'),
  );
  expect([1, 2, 3].map((id) => chain.proposal(id).config)).toEqual(
    ['alpha', 'beta', 'alpha'].map((org) => [{ type: 'votes-required-put', org, from: 1, votesRequired: 2 }]),
  );
  const problems = {
    '0': 'a whole number of at least 1',
    '1': 'CLI_NOTHING',
    '3': 'GOVERNANCE_CONFIG_INVALID',
    'x=2': 'organisation x',
  };
  for (const [value, words] of Object.entries(problems)) expect((await flag(value)).err).toContain(words);
});

test('the review of a vote on roles shows no other key after a rotation and a freeze', async () => {
  const { chain, shown } = committee({});
  const before = memberOf(chain, 'delta', 'bob');
  const member = { ...before, roles: ['auditor' as const] };
  chain.configure('alpha', [
    { type: 'member-put', org: 'delta' as OrgId, member, replaces: versionHash(sha256, before) },
  ]);
  rotate(chain, 'delta', 'bob', 'next');
  freeze(chain, 'delta', 'bob');
  const text = await shown();
  expect(text).toContain('delta/bob loses the role member');
  expect(text).not.toMatch(/warning|new key|^[-+] (key|frozen)/m);
});

test('teams are proposed, named by a policy and listed, and reviews say what that means', async () => {
  const { as, chain, propose, world } = committee({});
  const said = async (words: string) => (await as('ann of alpha', 'propose', ...words.split(' '), '--yes')).err;
  const carry = (id: number): void => ['alpha', 'beta', 'gamma'].forEach((org) => chain.vote(org, id));
  const policy = (count: number) =>
    propose(
      'policy',
      JSON.stringify({
        apiVersion: 'kubectl-chain.dev/v1alpha1',
        kind: 'ChangePolicy',
        name: 'orders',
        spec: specOf({ approvals: 0, approvers: [{ teams: ['database'], count }] }),
      }),
    );
  expect((await policy(2)).err).toContain('that team would not exist');
  await said('team other --add bob --dry-run');
  expect(chain.app.liveProposals()).toEqual([]);
  expect(await said('team database --add bob,beta/bob')).toContain('alpha/bob and beta/bob join team database');
  carry(1);
  const { err } = await policy(2);
  expect(err).toContain('team database has alpha/bob, beta/bob');
  expect(err).toContain('too few approvers for a change by alpha/bob or beta/bob');
  carry(2);
  expect((await world.run('policies')).out).toMatch(/orders +2 +database:2/);
  expect((await policy(1)).err).toContain('different approvers are enough: 2 of team database -> 1 of team database');
  const answers = {
    'team database --add gamma/bob':
      /Weakenings:\n! change team database:\n! +gamma\/bob joins team database, and so can approve changes under policy orders/,
    'team database --add bob': 'CLI_NOTHING',
    'team database --add eve': 'alpha/eve is not a voting member',
    'team database --remove ann': 'alpha/ann is not in team database',
    'team database --remove bob --dry-run': 'GOVERNANCE_APPROVERS_NEVER_MET',
    'team database --delete': 'GOVERNANCE_APPROVERS_NEVER_MET',
    'team other --delete': 'CLI_NOT_FOUND',
    'team Database --add bob': 'lowercase',
    'team database': 'give --add',
    // Being the last approver protects nobody from removal, so this is only a warning.
    'member --delete beta/bob --dry-run':
      /policy orders would have too few approvers[^]*no longer counts as an approver for team database/,
  };
  for (const [words, answer] of Object.entries(answers)) expect(await said(words), words).toMatch(answer);
  freeze(chain, 'beta', 'bob');
  expect((await world.run('members', '--teams')).out).toMatch(/database +alpha\/bob,beta\/bob \(frozen\) +orders/);
  chain.configure('beta', [newKey(chain, 'beta', 'bob', 'next')]);
  const { out } = await as('ann of alpha', 'show', `proposal/${chain.app.liveProposals().at(-1)!.id}`);
  expect(out).toContain('whoever has this key counts as an approver for team database');
});

test('the review of a change names its approvers, and never says that the author may vote', async () => {
  const approvers = [{ members: ['alpha/ann', 'alpha/bob'] }];
  const made = committee({ approvals: 0, approvers, excludeAuthor: 'org' }, { orgs: ['alpha'] });
  made.chain.review(refusedChange(made));
  made.chain.vote('alpha', 1, { member: 'bob' });
  expect(await made.shown()).toContain(
    "production: 1 of alpha/ann or alpha/bob; not counting the author's own vote; the author must sign; approved by bob",
  );
});
