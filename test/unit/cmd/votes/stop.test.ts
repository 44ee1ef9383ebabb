import { expect, test } from 'vitest';
import { encodeDetails } from '../../../../src/modules/proposals/details.ts';
import { refusedAnswer } from '../../../../webhook/refusal/answer.ts';
import { FakeTransport, type FakeNode } from '../../client/fake-node.ts';
import { persisted } from '../../state-machine/test-chain.ts';
import { attested, newChain, updateRequest } from '../chain-fixtures.ts';
import { cleanUp, keyFile, newWorld, pin } from '../fake-terminal.ts';

const endpoint = 'https://a.example';
cleanUp();

function written(node: FakeNode, namespace: string) {
  const { change, body } = attested(updateRequest('v1', 'v2', 'ci', namespace));
  node.bodies.set(change.bodyHash, body);
  return change;
}

/** Ann of alpha has proposed two changes, and the first is stored. */
function begun(approvers: readonly string[]) {
  const world = newWorld();
  const spec = { clusters: ['*'], match: [{}], require: { approvals: 2 } };
  const { chain, node } = newChain({ policies: [{ name: 'production', spec }] });
  world.transport = new FakeTransport().add(endpoint, node);
  world.nowMs = () => chain.nowMs;
  pin(world, chain, [endpoint]);
  const first = written(node, 'prod-web');
  const second = written(node, 'prod-api');
  chain.propose('alpha', [first, second]);
  node.bodies.set(chain.proposal(1).details, encodeDetails(chain.details([first, second])));
  chain.held(1);
  for (const org of approvers) chain.vote(org, 1);
  const { leaf } = chain.review(first);
  for (const org of ['beta', 'gamma']) chain.observe(org, [persisted(leaf)]);
  const as = (org: string, ...words: string[]) =>
    world.run(...words, '--yes', '--key', keyFile(world, `ann of ${org}`));
  return { chain, world, as, second };
}

test('a rejection says what a stop ends and leaves, and whether it has stopped the approval', async () => {
  const { as } = begun(['beta', 'gamma', 'delta']);
  const { err } = await as('beta', 'reject', '1');
  expect(err).toMatch(
    /is in use \(READY 1, EXECUTED 1\).*\n {2}Ends: +its unapplied changes.*\n {2}Remains: .*roll back/,
  );
  expect(err).toContain('your rejection does not stop the proposal');
  expect((await as('beta', 'vote', '1', '--abstain')).code).toBe(0);
  expect((await as('gamma', 'reject', '1')).err).toContain(
    'Your vote decides: proposal/1 was stopped by the vote of gamma/ann',
  );
  expect((await as('delta', 'reject', '1')).err).toContain('proposal 1 is stopped');
});

test('show, proposals, wait, apply and the refusal name the stop', async () => {
  const { as, chain, world, second } = begun(['beta', 'gamma']);
  await as('gamma', 'reject', '1', '-m', 'bad image');
  const { out } = await world.run('show', 'proposal/1', '--key', keyFile(world, 'ann of beta'));
  expect(out).toMatch(/Stopped: .* by the vote of gamma\/ann\nEnded: .*\nRemains: /);
  expect(out).toMatch(/Vote: +gamma\/ann: approve\nLater vote: +gamma\/ann: reject \(bad image\)/);
  expect((await world.run('proposals', '1')).out).toContain('REVOKED 1, EXECUTED 1 (stopped)');
  const waited = await world.run('wait', '1', '--for=approved');
  expect(waited).toMatchObject({ code: 1, err: expect.stringContaining('stopped') as unknown });
  expect((await as('alpha', 'apply', '1')).err).toContain('was stopped by the vote of gamma/ann');

  const nothing = { otherApproved: null, leaseMs: null, height: null, leaf: null, counts: [] };
  const outcome = { kind: 'refused', ...chain.app.refusedOpenProposal(second)!, ...nothing } as const;
  expect(refusedAnswer({ ...second, admissionUid: '' }, outcome, chain.app.info()).refusal?.message).toMatch(
    /is no longer approved: proposal\/1 was stopped[^]*proposal\/1 is STOPPED[^]*"bad image"/,
  );
});

test('the proposer stops it by a withdrawal, once', async () => {
  const { as } = begun(['beta', 'gamma']);
  expect(await as('alpha', 'withdraw', '1')).toMatchObject({
    code: 0,
    err: expect.stringContaining('This stops it for good') as unknown,
  });
  expect((await as('alpha', 'withdraw', '1')).err).toContain('it has already been stopped');
});
