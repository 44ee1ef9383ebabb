import { expect, test } from 'vitest';
import { voteLines } from '../../../../cmd/kubectl-chain/core/proposals/wait.ts';
import { headingOf } from '../../../../src/review/proposal/heading.ts';
import { describeProposal, type ProposalJson } from '../../../../src/review/proposal/proposal-json.ts';
import { ALPHA, newestProposal } from '../../modules/committee/company.ts';
import { proposed, withPage } from '../../modules/committee/passkeys/company.ts';
import { ORIGIN } from '../../modules/committee/passkeys/page.ts';
import { ballots } from '../../modules/committee/two-teams.ts';
import type { TestChain } from '../../state-machine/test-chain.ts';

function described(chain: TestChain, id: number): ProposalJson {
  const orgs = new Map([[ALPHA, chain.app.organisation(ALPHA)!]]);
  return describeProposal({ proposal: chain.proposal(id), orgs, details: undefined, uses: [], lastInState: null });
}

const fields = (proposal: ProposalJson, isFull = false) =>
  Object.fromEntries(
    headingOf(proposal, '', 0, { isFull, hasRisks: false }).fields.map(({ kind, text }) => [kind, text]),
  );

test('an open proposal shows its cap and its link, and the author gets the link while a passkey may approve', () => {
  const { chain, page } = withPage();
  const id = proposed(chain);
  const url = `${ORIGIN}/proposals/${id}`;
  expect(described(chain, id).passkeys).toEqual({ cap: 1, left: 1, pages: [{ org: ALPHA, url }] });
  expect(fields(described(chain, id))).toMatchObject({
    passkeys: expect.stringContaining('1 approval'),
    'voting-page': url,
  });
  expect(voteLines(described(chain, id)).join()).toContain(url);
  page.vote(id, 'ian');
  expect(voteLines(described(chain, id)).join()).not.toContain(url);
});

test('the ballot of a passkey is marked, and the progress says when the cap is reached', () => {
  const { chain, page } = withPage();
  const id = proposed(chain);
  page.vote(id, 'ian');
  const open = described(chain, id);
  expect(open.progress).toBe(
    '1 of 2: ian (passkey); waiting for joy or kim of team pay. The other approvals need a terminal',
  );
  expect(fields(open, true)['vote']).toBe('ian: approve, with a passkey');
  ballots(chain, id, ['kim']);
  const approved = described(chain, id);
  expect(approved.progress).toBe('2 of 2: kim, ian (passkey)');
  expect([approved.votes.map(({ passkey }) => passkey), approved.passkeys?.pages]).toEqual([[true, undefined], []]);
});

test('where passkeys are off, nothing mentions them, and nobody waits for a member without a terminal', () => {
  const { chain, page } = withPage();
  page.propose([page.invitation(page.link('ann', { member: 'dave', teams: ['pay', 'shop'] }))]);
  ballots(chain, newestProposal(chain), ['ann', 'bob']);
  expect(described(chain, proposed(chain)).missing.people).toContain('alpha/dave');
  expect(JSON.stringify(described(chain, proposed(chain, 'shop')))).not.toMatch(/passkey|dave/);
});
