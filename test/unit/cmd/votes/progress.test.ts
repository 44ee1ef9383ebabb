import { expect, test } from 'vitest';
import type { ProposalJson } from '../../../../src/review/proposal/proposal-json.ts';
import { proposalView, proposalViewFor } from '../../../../cmd/kubectl-chain/core/proposals/proposal-view.ts';
import { refusedAnswer } from '../../../../webhook/refusal/answer.ts';
import { hashOf, type ChainOptions } from '../../state-machine/test-chain.ts';
import { FakeNode, FakeTransport } from '../../client/fake-node.ts';
import { attested, newChain, refused, updateRequest } from '../chain-fixtures.ts';
import { cleanUp, keyFile, newWorld, pin } from '../fake-terminal.ts';
import { inline } from '../../../../src/text/terminal.ts';

const endpoint = 'https://a.example';
cleanUp();

/** With proposal 1, which a refusal of ann of alpha has opened. */
function committee(require: object, options: ChainOptions = {}) {
  const world = newWorld();
  const spec = { clusters: ['*'], match: [{}], require };
  const made = newChain({ policies: [{ name: 'production', spec }], ...options });
  world.transport = new FakeTransport().add(endpoint, made.node);
  world.nowMs = () => made.chain.nowMs;
  pin(world, made.chain, [endpoint]);
  const as = (who: string, ...words: string[]) => world.run(...words, '--key', keyFile(world, who));
  return { ...made, ...refused(made, 'v1', 'v2'), as, world };
}

test('in one company, the vote, the refusal, the list and the review count and name people', async () => {
  const { as, chain, change } = committee({ approvals: 1 }, { orgs: ['alpha'], votesRequired: 2 });
  const progress = '1 of 2: ann; waiting for bob';
  expect((await as('ann of alpha', 'approve', '1', '--yes')).err).toMatch(new RegExp(`proposal/1: ${progress}\n$`));

  const proposal = chain.proposal(1);
  const nothing = { otherApproved: null, binding: null, leaseMs: null, height: null, leaf: null };
  const outcome = { kind: 'refused', code: 'GOVERNANCE_VOTES_MISSING', proposal, ...nothing } as const;
  const { refusal } = refusedAnswer(
    { ...change, admissionUid: '' },
    { ...outcome, counts: chain.app.countsOf(proposal) },
    chain.app.info(),
  );
  expect(refusal?.message).toContain('proposal/1 is OPEN. Now bob must run: kubectl chain approve 1\n');
  expect(refusal?.causes).toContainEqual({ reason: 'Missing', message: '0 of 1 approval', field: 'policy/production' });
  expect((await as('bob of alpha', 'proposals')).out).toMatch(new RegExp(`ann:approve +1 of bob .* ${progress}\n`));
  const { items } = JSON.parse((await as('bob of alpha', 'proposals', '-o=json')).out) as { items: unknown };
  expect(items).toMatchObject([{ progress, missing: { approvals: 1, notVoted: ['alpha'], people: ['alpha/bob'] } }]);

  const { err } = await as('bob of alpha', 'approve', '1', '--yes', '--full');
  expect(err).toMatch(new RegExp(`2 approvals;.* approved by ann\nVote: .*\nProgress: +${progress}\n`));
  expect(err).toMatch(
    /2 of 2: ann, bob\nYour vote decides: proposal\/1 is approved until .*\nNext, .* runs the refused command/,
  );
});

test('a ballot that the log has refused does not keep its member from voting again', async () => {
  const { as, chain } = committee({ approvals: 2 });
  for (const sequence of [1, 2]) {
    const { txs } = chain.block(chain.sign(chain.ballot('beta', 1, { sequence, termsHash: hashOf('earlier terms') })));
    expect(txs[0]?.result).toMatchObject({ decision: 'REFUSED', code: 'GOVERNANCE_BALLOT_TERMS' });
  }
  const { out } = await as('ann of beta', 'approve', '1', '--yes', '-o=json');
  expect(JSON.parse(out)).toMatchObject({ sequence: 3 });
  expect(chain.proposal(1).votes).toMatchObject([{ org: 'beta', choice: 'approve' }]);
});

test.each([
  ['approve', 'APPROVED'],
  ['reject', 'REJECTED'],
])('only the last needed vote to %s is deciding', async (verb, state) => {
  const { as } = committee({ approvals: 2 });
  const vote = async (org: string): Promise<unknown> =>
    JSON.parse((await as(`ann of ${org}`, verb, '1', '--yes', '-o=json')).out);
  expect(await vote('beta')).toMatchObject({ state: 'OPEN', deciding: false });
  expect(await vote('gamma')).toMatchObject({ state, deciding: true });
});

test.each(['proposals', 'proposals 1'])('the wide table of `%s` shows the digest', async (command) => {
  const { world, change } = committee({ approvals: 2 });
  expect((await world.run(...command.split(' '), '-o', 'wide')).out).toContain(` ${change.digest.diff.slice(0, 16)} `);
});

test('the deciding vote on a refused Pod names `apply`, which a copy by kubectl debug needs', async () => {
  const { as, chain, node } = committee({ approvals: 1 });
  const { change, body } = attested({
    ...(updateRequest('', '', 'ann@alpha') as object),
    kind: { group: '', version: 'v1', kind: 'Pod' },
    resource: { group: '', version: 'v1', resource: 'pods' },
    operation: 'CREATE',
    object: {
      apiVersion: 'v1',
      kind: 'Pod',
      metadata: { name: 'web', namespace: 'prod-web' },
      spec: { containers: [{ name: 'debugger-x7k2p', image: 'busybox' }] },
    },
    oldObject: null,
    options: null,
  });
  node.bodies.set(change.bodyHash, body);
  chain.review(change);
  chain.held(2);
  expect((await as('ann of beta', 'approve', '2', '--yes')).err).toMatch(/kubectl debug: kubectl chain apply 2\n$/);
});

test('the outcome of a claim names the proposal, the signer and the record', async () => {
  const { out } = await committee({ approvals: 2 }).as('ann of alpha', 'claim', '1', '--yes', '-o=json');
  const record: unknown = expect.any(Number);
  expect(JSON.parse(out)).toMatchObject({ outcome: 'claimed', proposal: 1, org: 'alpha', member: 'ann', record });
});

test('a vote after the approval decides nothing, and one that revokes it says so', async () => {
  const { as, chain } = committee({ approvals: 1 });
  chain.vote('beta', 1);
  expect((await as('bob of beta', 'approve', '1', '--yes')).err).toContain('\nproposal/1 is approved until');
  expect((await as('bob of beta', 'reject', '1', '--yes')).err).toContain('\nproposal/1 has lost its approval');
});

test.each([
  [['--timeout=1m'], '--timeout needs --apply'],
  [['--apply', '--timeout=soon'], '--timeout soon: must be'],
  [['--apply', '--applied-by=helm/web'], '--apply uses kubectl'],
])('propose change refuses %j', async (flags, problem) => {
  expect((await newWorld().run('propose', 'change', '-f', 'web.yaml', ...flags)).err).toContain(problem);
});

test('a vote finds a proposal that the first node does not have yet', async () => {
  const { as, world, ...made } = committee({ approvals: 2 });
  const behind = new FakeNode(committee({ approvals: 2 }).chain);
  for (const org of ['beta', 'gamma']) behind.cosignedAgo.set(org, 3_600);
  refused(made, 'v1', 'v3');
  world.transport = new FakeTransport().add('https://behind.example', behind).add(endpoint, made.node);
  pin(world, made.chain, ['https://behind.example', endpoint]);
  expect(await as('ann of beta', 'approve', '2', '--yes')).toMatchObject({ code: 0 });
  expect(made.chain.proposal(2).votes).toMatchObject([{ org: 'beta' }]);
});

test('without a quorum, reads work, and "not found" says that it is unconfirmed', async () => {
  const { as, node } = committee({ approvals: 2 });
  expect((await as('ann of beta', 'approve', '2', '--yes')).err).not.toContain('confirm');
  for (const org of ['beta', 'gamma']) node.cosignedAgo.set(org, 3_600);
  expect((await as('ann of beta', 'approve', '2', '--yes')).err).toContain('proposal/2 was not found (unconfirmed');
  const { code, err } = await as('ann of beta', 'whoami');
  expect([code, err]).toEqual([0, expect.stringContaining('cannot confirm that this is the newest state')]);
});

test('on a terminal a proposal fits 100 columns; a pipe and -o keep every column', async () => {
  const { out } = await committee({ approvals: 2 }).as('bob of beta', 'proposals', '1', '-o=json');
  const long = { id: 12_345, state: 'UNAVAILABLE', author: 'a'.repeat(99), changeCount: 57 } as const;
  const proposal = {
    ...(JSON.parse(out) as ProposalJson),
    ...long,
    title: `UPDATE deployments.apps shop/${'b'.repeat(99)}`,
  };
  const { columns } = proposalViewFor({ isStdoutTerminal: true }, {});
  const row = columns.map(({ cell }) => inline(cell(proposal, Date.parse(proposal.opened) + 125_000))).join('   ');
  expect(row).toMatch(/update deployment shop\/b+\.{3} \(\+56\) +0 of 2$/);
  expect(row.length).toBeLessThanOrEqual(100);
  expect(proposalViewFor({ isStdoutTerminal: false }, {})).toBe(proposalView);
  expect(proposalViewFor({ isStdoutTerminal: true }, { output: 'wide' })).toBe(proposalView);
});
