import { beforeEach, expect, test } from 'vitest';
import { identityOf } from '../../../../cmd/kubectl-chain/core/chain/identity.ts';
import { withSession } from '../../../../cmd/kubectl-chain/core/chain/session.ts';
import { encodeDetails, hashOfDetails } from '../../../../src/modules/proposals/details.ts';
import { buildReview } from '../../../../src/review/build-review.ts';
import type { LoadedProposal } from '../../../../src/review/proposal/proposal.ts';
import type { ShownJson } from '../../../../src/review/proposal/shown-json.ts';
import { termsToSign, type Review } from '../../../../src/review/review.ts';
import { loadWithRights } from '../../../../src/review/rights/load.ts';
import { noteLines, reviewLines } from '../../../../src/review/terminal/review.ts';
import type { JsonObject } from '../../../../src/types/json.ts';
import { FakeTransport } from '../../client/fake-node.ts';
import { sha256 } from '../../state-machine/test-chain.ts';
import { attested, deployment, newChain, refused, updateRequest } from '../chain-fixtures.ts';
import { cleanUp, keyFile, newWorld, pin, terminalOf, type World } from '../fake-terminal.ts';

const ENDPOINT = 'https://a.example';
cleanUp();

let world: World;
let made: ReturnType<typeof newChain>;
function begin(options?: Parameters<typeof newChain>[0]): void {
  world = newWorld();
  made = newChain(options);
  world.transport = new FakeTransport().add(ENDPOINT, made.node);
  world.nowMs = () => made.chain.nowMs;
  pin(world, made.chain, [ENDPOINT]);
}
beforeEach(() => begin());

const key = (): string => keyFile(world, 'ann of beta');
const kindsOf = (items: readonly { readonly kind?: string }[]): unknown[] => items.map(({ kind }) => kind);
const withCode = (code: string): Error => expect.objectContaining({ code }) as Error;

/** Of proposal/1, with only the chain and perhaps a key, as a program without kubectl builds it. */
async function built(hasKey: boolean, alter?: (loaded: LoadedProposal) => LoadedProposal): Promise<Review> {
  let review: Review | undefined;
  await withSession(terminalOf(world), {}, async (session) => {
    const { reader, nowMs, validators } = session;
    const requester = async () => (hasKey ? identityOf(session, { key: key() }) : undefined);
    const subject = alter ? alter(await loadWithRights(reader, 1)) : 1;
    review = await buildReview({ reader, nowMs, validators, requester }, subject);
  });
  return review as Review;
}

function refusePrivileged(): void {
  const containers = [{ name: 'web', image: 'v2', securityContext: { privileged: true } }];
  const object = { ...deployment('v2'), spec: { replicas: 2, template: { spec: { containers } } } };
  const { change, body } = attested({ ...(updateRequest('v1', 'v2', 'ann@alpha') as JsonObject), object });
  made.node.bodies.set(change.bodyHash, body);
  made.chain.held(made.chain.review(change).result.proposal ?? 0);
}

test('a review without a cluster says so, and can be signed', async () => {
  refusePrivileged();
  const review = await built(true);
  expect(kindsOf(review.unchecked)).toContain('cluster-not-read');
  expect(kindsOf(review.unchecked)).not.toContain('no-key');
  expect(review.risks[0]).toMatchObject({ severity: 'critical', place: { name: 'web' } });
  expect(termsToSign(review, 'approve')).toBe(made.chain.proposal(1).termsHash);
});

test('a review without a key says so, and allows no approval', async () => {
  refusePrivileged();
  const review = await built(false);
  expect(kindsOf(review.unchecked)).toContain('no-key');
  expect(kindsOf(review.risks)).toEqual(['unreadable-content']);
  expect(() => termsToSign(review, 'approve')).toThrow(withCode('CLI_BODY'));
});

test.each([true, false])('a review survives JSON (with a key: %s)', async (hasKey) => {
  refusePrivileged();
  const review = await built(hasKey);
  const copy = JSON.parse(JSON.stringify(review)) as Review;
  expect(copy).toStrictEqual(review);
  expect([reviewLines(copy), noteLines(copy)]).toEqual([reviewLines(review), noteLines(review)]);
});

test('a change whose content no node has can be rejected, but not approved', async () => {
  made.node.bodies.delete(refused(made, 'v1', 'v2').change.bodyHash);
  const review = await built(true);
  expect(kindsOf(review.notes)).toContain('not-approvable');
  expect(() => termsToSign(review, 'approve')).toThrow(withCode('CLI_BODY'));
  expect(termsToSign(review, 'reject')).toBe(made.chain.proposal(1).termsHash);
});

test('no ballot is signed if the terms on the chain differ from those that are shown', async () => {
  refused(made, 'v1', 'v2');
  const review = await built(true, (loaded) => ({ ...loaded, proposal: { ...loaded.proposal, reason: 'another' } }));
  expect(review).toMatchObject({ termsHash: null, obstacle: { code: 'CLI_TERMS' } });
  expect(() => termsToSign(review, 'reject')).toThrow(withCode('CLI_TERMS'));
});

test('P1 a proposal that names a weaker policy than the one that governs its change can be rejected, but not approved', async () => {
  const { spec } = made.chain.policies()[0]!;
  const lax = { ...spec, match: [{ namespaces: ['sandbox'] }], require: { ...spec.require, approvals: 1 } };
  begin({
    policies: [
      { name: 'production', spec },
      { name: 'sandbox', spec: lax },
    ],
  });
  const { chain, node } = made;
  const { change, body } = attested(updateRequest('v1', 'v2', 'ann@alpha'));
  const details = encodeDetails(chain.details([change]));
  node.bodies.set(change.bodyHash, body).set(hashOfDetails(details, sha256), details);
  const policies = chain.policies().flatMap(({ name, digest }) => (name === 'sandbox' ? digest : []));
  expect(chain.propose('alpha', [change], { policies })).toBe('DONE OK');

  const review = await built(true);
  expect(review.obstacle).toMatchObject({ code: 'GOVERNANCE_DETAILS', payload: { part: 'its policies' } });
  expect(() => termsToSign(review, 'approve')).toThrow(withCode('GOVERNANCE_DETAILS'));
  expect(termsToSign(review, 'reject')).toBe(chain.proposal(1).termsHash);
});

const shown = async (): Promise<ShownJson> =>
  JSON.parse((await world.run('show', 'proposal/1', '-o=json', '--key', key())).out) as ShownJson;

test('the JSON of a change has its review, with each sentence as a string', async () => {
  refusePrivileged();
  const json = await shown();
  expect(json.voterReview.heading.title).toContain('proposal/1 by ann@alpha');
  expect(json.voterReview.risks[0]).toMatchObject({ kind: expect.any(String) as string, severity: 'critical' });
  expect(JSON.stringify(json)).not.toContain('"parts"');
  expect(Object.keys(json)).not.toContain('review');
  expect(Object.keys(json)).not.toContain('rows');
});

test('the JSON of a change to the configuration keeps the list in `review`', async () => {
  const { spec, digest } = made.chain.policies()[0]!;
  const weaker = { ...spec, require: { ...spec.require, approvals: 1 } };
  made.chain.configure('alpha', [{ type: 'policy-put', name: 'production', spec: weaker, replaces: digest }]);
  const { review, voterReview } = await shown();
  const [{ title, weakenings } = {}] = voterReview.configuration;
  expect(weakenings).not.toEqual([]);
  expect(review).toMatchObject([{ title, weakenings }]);
  expect(voterReview).toMatchObject({ termsHash: made.chain.proposal(1).termsHash, obstacle: null });
});

test('a vote on a change of the configuration that has lost a race names the winner', async () => {
  const { spec, digest } = made.chain.policies()[0]!;
  for (const approvals of [1, 3]) {
    const changed = { ...spec, require: { ...spec.require, approvals } };
    made.chain.configure('alpha', [{ type: 'policy-put', name: 'production', spec: changed, replaces: digest }]);
  }
  for (const org of ['beta', 'gamma', 'delta']) made.chain.vote(org, 1);
  const { err } = await world.run('approve', '2', '--yes', '--key', key());
  expect(err).toMatch(/GOVERNANCE_PROPOSAL_CLOSED[^]*proposal\/1/);
});
