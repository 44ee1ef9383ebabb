/** What the people of a company with a committee and two teams read when they propose and vote. */
import { writeFileSync } from 'node:fs';
import { expect, test, vi } from 'vitest';
import { descriptorOfKey } from '../../../../cmd/kubectl-chain/core/chain/signing-key.ts';
import { signMemberDescriptor } from '../../../../src/client/descriptor.ts';
import { withoutOrg } from '../../../../src/client/sentences/naming.ts';
import { ChainError } from '../../../../src/errors/chain-error.ts';
import { FakeNode, FakeTransport } from '../../client/fake-node.ts';
import { ALPHA, decideBy, newcomer, newestProposal } from '../../modules/committee/company.ts';
import { freeze } from '../../modules/committee/member-keys.ts';
import { stepInForPay } from '../../modules/committee/step-ins.ts';
import { FOUNDERS, twoTeams } from '../../modules/committee/two-teams.ts';
import { signerOf } from '../../state-machine/test-chain.ts';
import { attested, deployment, keys, updateRequest } from '../chain-fixtures.ts';
import { canonicalisesForMembers, clusterOf } from '../fake-cluster.ts';
import { cleanUp, keyFile, newWorld, pin, terminalOf } from '../fake-terminal.ts';
import { BRAKES_KEY } from '../../../../src/modules/emergency/state-keys.ts';
import { refusedAnswer } from '../../../../webhook/refusal/answer.ts';
import { stateDocument } from '../../../../src/replica/state-document.ts';
import { main } from '../../../../cmd/kubectl-chain/main.ts';

cleanUp();

/** Proposal 2 is a refused change of ian in pay, and proposal 3 is about the configuration. */
function begin() {
  const chain = twoTeams({ clusterKeyId: keys.keyId });
  const node = new FakeNode(chain);
  const { change, body } = attested(updateRequest('v1', 'v2', 'ian@alpha', 'pay'));
  node.bodies.set(change.bodyHash, body);
  chain.review(change);
  chain.held(2);
  chain.configure('alpha', [newcomer('zoe')], 'sam');
  const world = newWorld();
  world.transport = new FakeTransport().add('https://a.example', node);
  world.nowMs = () => chain.nowMs;
  pin(world, chain, ['https://a.example']);
  const as = (name: string, line: string, ...replies: string[]) => {
    world.replies = replies.length > 0 ? replies : undefined;
    return world.run(...line.split(' '), '--key', keyFile(world, `${name} of alpha`));
  };
  return { chain, node, world, as };
}

/** Runs the command with a key that needs a passphrase, which nobody types. */
function withLockedKey({ world }: ReturnType<typeof begin>, name: string, line: string) {
  const signer = signerOf(`${name} of alpha`);
  const file = keyFile(world, `${name} of alpha`, 'secret');
  const member = { name, key: signer.publicKey, roles: ['member'] } as const;
  writeFileSync(descriptorOfKey(file), signMemberDescriptor({ org: ALPHA, member }, signer));
  world.replies = [];
  return world.run(...line.split(' '), '--key', file);
}

const PAY = 'Votes: 0 of 2; waiting for 2 members of team pay (ian, joy, kim).';
const COMMITTEE = 'Votes: 0 of 2; waiting for 2 members of the committee (ann, bob, cat).';
const NOT_IN_PAY = `error: sam is not an approver of proposal 2, which belongs to team pay [GOVERNANCE_BALLOT_NOT_NAMED]\n${PAY}\n`;

test.each([
  ['sam', 'approve 2', NOT_IN_PAY],
  ['sam', 'claim 2', /^error: .*belongs to team pay, and sam is neither in that team nor in the committee/],
  ['ian', 'reject 3 -m no', `error: only the committee votes on proposal 3, and ian is not in it [GOVERNANCE_BALLOT_COMMITTEE]\n${COMMITTEE}\n`],
  ['ci', 'approve 2', `error: ci does not have the role member [GOVERNANCE_ROLE]\n${PAY}\n`],
  ['sam', 'vote', 'No proposal is waiting for the vote of sam\nnote: some open proposals are decided without you, by team pay and the committee\n'],
  ['ci', 'proposals --awaiting-me', 'No resources found\nnote: you cannot vote: ci does not have the role member\n'],
  ['joy', 'approve 2', /^Passphrase of /],
])('what %s reads first after `%s`', async (name, line, first) => {
  const { err } = await withLockedKey(begin(), name, line);
  expect(err).toEqual(typeof first === 'string' ? first : expect.stringMatching(first));
}); // prettier-ignore

test('a frozen member learns it before the passphrase, and is not awaited', async () => {
  const made = begin();
  freeze(made.chain, 'alpha', 'joy');
  expect((await withLockedKey(made, 'joy', 'approve 2')).err).toMatch(/^error: the key of joy is frozen/);
  expect((await made.as('joy', 'proposals --awaiting-me')).err).toContain('you cannot vote: the key of joy is frozen');
});

test('with an open key, an outsider is refused before the review, and a dry run only warns', async () => {
  const { as } = begin();
  expect(await as('sam', 'approve 2')).toMatchObject({ code: 1, err: NOT_IN_PAY });
  const warning: unknown = expect.stringMatching(/^warning: sam is not an approver/);
  expect(await as('sam', 'approve 2 --dry-run')).toMatchObject({ code: 0, err: warning });
});

test('the votes of a team are counted as people, and no screen names the company', async () => {
  const { as } = begin();
  await as('kim', 'comment 2 -m why? --yes');
  const { err } = await as('ian', 'approve 2', 'y');
  expect(err).toContain('Comment by kim');
  expect(err).toContain('approve proposal/2 as ian? [y/N] proposal/2: 1 of 2: ian; waiting for joy or kim of team pay');
  expect(err).not.toMatch(/alpha\/|:author|Policy:/);
  const { out } = await as('ann', 'show proposal/3 --full');
  expect(out).toContain('add member zoe');
  expect(out).not.toContain('alpha/');
});

test('a member of another team reads the title and the state, and who may read the rest', async () => {
  const { as, node } = begin();
  vi.spyOn(node, 'body').mockRejectedValue(new ChainError('BODY_FORBIDDEN', { hash: '', org: 'alpha/sam' }));
  const { code, out, err } = await as('sam', 'show proposal/2');
  expect([code, err]).toEqual([0, '']);
  expect(out).toMatch(/pay\/web[^]*only team pay, the committee, auditors and the author may read the contents/);
  expect(out).toContain('waiting for 2 members of team pay');
  expect(out).not.toContain('BODY_');
});

test('only the committee is offered a vote on the configuration, and a bare name names a member', async () => {
  const { as, chain } = begin();
  const { err } = await as('sam', 'propose binding --kube-user sam2 --member sam', 'y');
  expect(err).toMatch(/as sam\? \[y\/N\] proposal\/4: 0 of 2; waiting for 2 members of the committee/);
  expect(chain.proposal(4).config).toMatchObject([{ binding: { org: 'alpha', member: 'sam' } }]);
  expect((await as('ann', 'propose binding --kube-user sue2 --member sue', 'y')).err).toContain('and add your vote');
  expect(chain.proposal(newestProposal(chain)).votes).toMatchObject([{ member: 'ann' }]);
});

test('a member of the committee is offered no vote on her own removal, with or without --apply', async () => {
  for (const flags of ['', ' --apply']) {
    const asked = async (name: string) => (await begin().as(name, `propose member --delete cat${flags}`, 'n')).err;
    expect(await asked('ann')).toContain('as ann, and add your vote');
    expect(await asked('cat')).toContain('as cat? [y/N]');
  }
});

test('on a terminal, members, whoami and status do not name the company, but a pipe still gets it', async () => {
  const { as, world } = begin();
  const onTerminal = async (line: string): Promise<string> => {
    const written = { out: '', err: '' };
    await main({ ...terminalOf(world, written), isStdoutTerminal: true }, line.split(' '));
    return written.out;
  };
  world.env['KUBECTL_CHAIN_KEY'] = keyFile(world, 'ann of alpha');
  expect(await onTerminal('members')).toMatch(/^NAME .*\nann /);
  expect(await onTerminal('members --teams')).toMatch(/\npay +ian,joy,kim /);
  expect(await onTerminal('whoami')).toMatch(/^MEMBER .*\nann /);
  expect((await world.run('members')).out).toMatch(/^ORG .*\nalpha +ann /);
  expect((await world.run('members', '--teams')).out).toContain('alpha/ian,alpha/joy,alpha/kim');
  expect((await as('ann', 'whoami')).out).toContain('\nalpha/ann ');
  expect((await world.run('members', '-o=wide')).out).toMatch(/^ORG +NAME +ROLES +VOTES-REQUIRED +KEY +PUBLIC-KEY /);
  expect(await onTerminal('brake -n pay --reason odd --yes')).toBe('brake engaged\n');
  expect((await as('bob', 'brake -n shop --reason odd --yes')).out).toBe('brake/alpha engaged\n');
  expect(await onTerminal('keys freeze --dry-run')).toBe('key/ann would be frozen by ann (dry run)\n');
  expect(await onTerminal('status')).toContain('propose brake --release ann\n');
  expect((await as('joy', 'keys freeze --yes')).err).toContain('join INVITATION --me joy\n');
});

test('the author of a change is offered a vote only if it can count', async () => {
  const made = begin();
  const { as, world, chain } = made;
  canonicalisesForMembers(made);
  const propose = async (namespace: string, author = 'sam'): Promise<string> => {
    const path = `/apis/apps/v1/namespaces/${namespace}/deployments/web`;
    world.kubectl = clusterOf(new Map([[path, deployment('v1', '1', namespace)]]));
    world.stdin = JSON.stringify(deployment('v3', '1', namespace));
    return (await as(author, 'propose change -f=-', 'y')).err;
  };
  const require = { approvals: 1, committee: true };
  const spec = { clusters: ['*'], match: [{ namespaces: ['base'] }], require };
  decideBy(chain, FOUNDERS, { type: 'policy-put', name: 'base', spec, replaces: null });
  expect(await propose('pay')).toMatch(/and add your vote.*1 of 2: sam; waiting for ian, joy or kim of team pay/);
  expect(await propose('base')).toMatch(/as sam\? \[y\/N\] .*of the committee/);

  const approvers = [{ teams: ['pay'], count: 2 }];
  const ofTeam = {
    ...spec,
    match: [{ namespaces: ['bank'] }],
    owner: 'pay',
    require: { approvers, excludeAuthor: 'none' },
  };
  decideBy(chain, FOUNDERS, { type: 'policy-put', name: 'bank', spec: ofTeam, replaces: null });
  stepInForPay(chain, 3_600_000);
  expect(await propose('bank', 'ann')).toContain('as ann, and add your vote');
});

test('the refusal of a braked change names the member, and its command works with that name', async () => {
  const { as, chain } = begin();
  await as('ann', 'brake -n pay --reason odd --yes');
  const { change } = attested(updateRequest('v1', 'v2', 'ian@alpha', 'pay'));
  const [brake] = stateDocument(chain.app, BRAKES_KEY) ?? [];
  const nothing = { proposal: null, otherApproved: null, binding: null, leaseMs: null, height: null, leaf: null };
  const { refusal } = refusedAnswer(
    { ...change, admissionUid: '' },
    { kind: 'refused', code: 'GOVERNANCE_BRAKE', counts: [], ...nothing, brake: brake ?? null },
    { ...chain.app.info(), isOneCompany: chain.app.isOneCompany() },
  );
  expect(refusal?.message).toMatch(/is stopped: ann has stopped such changes[^]*propose brake --release ann$/);
  expect((await as('bob', 'propose brake --release ann --dry-run')).err).toContain('  by: ann\n');
});

test('only the names of the members of the only organisation are shortened', () => {
  const acme = { name: 'acme', members: [{ name: 'al' }, { name: 'acme' }] };
  const kept = 'acme/web, acme/al-1, acme/al.x, key/acme/al, acme/acme, al of acme-0';
  expect(withoutOrg(`acme/al. al of acme: ${kept}`, [acme])).toBe(`al. al: ${kept}`);
  expect(withoutOrg('acme/al', [acme, { name: 'beta', members: [] }])).toBe('acme/al');
});
