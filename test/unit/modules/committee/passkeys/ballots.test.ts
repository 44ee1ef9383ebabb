import { describe, expect, test } from 'vitest';
import { decodeEnvelope, encodeEnvelope, utf8Decode, utf8Encode } from '../../../../../src/codec/index.ts';
import { parsePolicySpec } from '../../../../../src/governance/policy-parse.ts';
import { accessKey } from '../../../../../src/modules/access/state-keys.ts';
import { configProposal } from '../../../../../src/modules/proposals/config-proposal.ts';
import { stateDocument } from '../../../../../src/replica/state-document.ts';
import { passkeySigner } from '../../../crypto/passkey-signer.ts';
import { GRANT } from '../../access/grants.ts';
import { ALPHA, company, decideBy, newcomer, newestProposal } from '../company.ts';
import { freeze, removal } from '../member-keys.ts';
import { ballots, changeIn, FOUNDERS } from '../two-teams.ts';
import { DONE, proposed, withPage } from './company.ts';
import { ORIGIN, Page, phoneOf } from './page.ts';
import { persisted } from '../../../state-machine/test-chain.ts';

const REFUSED = 'GOVERNANCE_PASSKEY_BALLOT';

test('a passkey and a terminal approve a change, and the ballot is marked', () => {
  const { chain, page } = withPage();
  const id = proposed(chain);
  expect([page.vote(id, 'ian'), chain.proposal(id).state]).toEqual([DONE, 'OPEN']);
  ballots(chain, id, ['kim']);
  expect(chain.proposal(id).votes.map(({ passkey }) => passkey)).toEqual([true, undefined]);
  expect(chain.review(changeIn('pay', 'ci')).result.decision).toBe('ADMITTED');
});

describe('P1: a page that gets every touch it wants', () => {
  test('approves nothing with the cap 1, and a terminal can free the place', () => {
    const { chain, page } = withPage();
    const id = proposed(chain);
    expect([page.vote(id, 'ian'), page.vote(id, 'joy')]).toEqual([DONE, 'GOVERNANCE_PASSKEY_CAP']);
    expect(chain.proposal(id).state).toBe('OPEN');
    chain.vote('alpha', id, { member: 'ian', sequence: 2 });
    expect([page.vote(id, 'joy'), chain.proposal(id).state]).toEqual([DONE, 'APPROVED']);
  });

  test('can approve with the cap 2', () => {
    const { chain, page } = withPage(2);
    const id = proposed(chain);
    expect([page.vote(id, 'ian'), page.vote(id, 'joy'), chain.proposal(id).state]).toEqual([DONE, DONE, 'APPROVED']);
  });

  test('has no ballot where a policy allows none, also beside one that does', () => {
    const { chain, page } = withPage(1, ['ian', 'sam']);
    const id = proposed(chain, 'shop');
    expect([page.vote(id, 'sam'), page.vote(id, 'sam', { choice: 'reject' })]).toEqual([REFUSED, REFUSED]);
    chain.propose('alpha', [changeIn('pay', 'ci', 'v3'), changeIn('shop', 'ci', 'v3')], { member: 'ci' });
    expect(page.vote(newestProposal(chain), 'ian')).toBe(REFUSED);
  });

  test("has no ballot on people, nor on a team's exemption", () => {
    const { chain, page } = withPage(2, ['ann', 'ian']);
    chain.configure('alpha', [newcomer('eve')]);
    expect(page.vote(newestProposal(chain), 'ann')).toBe(REFUSED);
    const added = [
      { users: ['system:serviceaccount:pay:eve'], credentials: ['token'], rights: ['objects'], namespaces: ['pay'] },
    ];
    expect(chain.configure('alpha', [{ type: 'exemption-put', policy: 'pay', added, removed: [] }], 'joy')).toBe(DONE);
    expect(page.vote(newestProposal(chain), 'ian')).toBe(REFUSED);
  });

  test('cannot abstain, skip a number, or overturn what a member signed in a terminal', () => {
    const { chain, page } = withPage();
    const id = proposed(chain);
    expect(page.vote(id, 'ian', { choice: 'abstain' })).toBe(REFUSED);
    expect(page.vote(id, 'ian', { sequence: Number.MAX_SAFE_INTEGER })).toBe(REFUSED);
    expect(ballots(chain, id, ['ian'], 'reject')).toEqual(['OK']);
    expect([page.vote(id, 'ian', { choice: 'reject' }), page.vote(id, 'ian')]).toEqual([REFUSED, REFUSED]);
  });

  test('cannot replay a ballot that was taken back', () => {
    const { chain, page } = withPage();
    const id = proposed(chain);
    const approval = page.ballot(id, 'ian');
    expect([page.send(approval), page.vote(id, 'ian', { choice: 'reject' })]).toEqual([DONE, DONE]);
    expect([page.send(approval), page.vote(id, 'ian', { sequence: 1 })]).not.toContain(DONE);
    expect(chain.proposal(id).votes).toMatchObject([{ choice: 'reject' }]);
  });

  test('cannot alter a ballot', () => {
    const { chain, page } = withPage();
    const envelope = decodeEnvelope(page.ballot(proposed(chain), 'ian', { choice: 'reject' }), { bytesMax: 10_000 });
    const payload = utf8Encode(utf8Decode(envelope.payload).replace('reject', 'approve'));
    expect(page.send(encodeEnvelope({ ...envelope, payload }))).toBe('LEDGER_TX_SIGNATURE');
  });

  test.each([
    ['another port', `${ORIGIN}:8443`, REFUSED],
    ['a subdomain', 'https://evil.vote.alpha.example', 'LEDGER_TX_SIGNATURE'],
    ['plain HTTP', 'http://vote.alpha.example', 'LEDGER_TX_SIGNATURE'],
  ])('gains nothing from a signature for %s', (_name, origin, code) => {
    const { chain, page } = withPage();
    const phone = passkeySigner('ian', origin, { host: 'vote.alpha.example' });
    expect(page.vote(proposed(chain), 'ian', {}, phone)).toBe(code);
  });

  test('can sign nothing else, with a passkey or with its own key', () => {
    const { chain, page } = withPage();
    const id = proposed(chain);
    const comment = { kind: 'comment', org: ALPHA, member: 'ian', proposal: id, nonce: 'n', text: 'hi' } as const;
    expect(() => chain.sign(comment, phoneOf('ian'))).toThrow('alg');
    expect(chain.vote('alpha', id, { member: 'page' })).toBe('GOVERNANCE_PAGE_KEY');
    expect(page.propose([newcomer('eve')])).toBe('GOVERNANCE_PASSKEY_LINK');
  });

  test('loses its approvals and all passkeys when an operator freezes it, while terminals keep theirs', () => {
    const { chain, page } = withPage();
    const [first, second] = [proposed(chain), proposed(chain, 'pay', 'v3')];
    page.vote(first, 'ian');
    ballots(chain, first, ['joy']);
    ballots(chain, second, ['ian']);
    page.vote(second, 'joy', { choice: 'reject' });
    expect([chain.proposal(first).state, freeze(chain, 'alpha', 'page', 'ann')]).toEqual(['APPROVED', DONE]);
    expect(chain.review(changeIn('pay', 'ci')).result.decision).toBe('REFUSED');
    expect(chain.proposal(second).votes.map(({ frozen }) => frozen)).toEqual([undefined, undefined]);
    expect([page.own.passkeys, page.vote(second, 'joy')]).toEqual([[], 'GOVERNANCE_PASSKEY_UNKNOWN']);
  });
});

test('a vote that removes the page takes the approvals of its passkeys along', () => {
  const { chain, page } = withPage();
  const id = proposed(chain);
  page.vote(id, 'ian');
  expect(decideBy(chain, FOUNDERS, removal(chain, 'alpha', 'page'))).toBe('EXECUTED');
  ballots(chain, id, ['kim']);
  expect(chain.proposal(id).state).toBe('OPEN');
});

test('the approval of a lost passkey stays void when a used proposal is counted again', () => {
  const { chain, page } = withPage();
  const id = proposed(chain);
  page.vote(id, 'ian');
  ballots(chain, id, ['joy', 'kim']);
  const { leaf } = chain.review(changeIn('pay', 'ci'));
  expect(chain.observe('alpha', [persisted(leaf)])).toBe(DONE);
  expect([chain.app.liveProposals(), page.lose('ian'), chain.proposal(id).stop]).toEqual([[], DONE, undefined]);
  expect(chain.vote('alpha', id, { member: 'kim', choice: 'reject', sequence: 2 })).toBe(DONE);
  expect(chain.proposal(id).stop?.by).toBe('alpha/kim');
});

test('a passkey approves a temporary access, which ends when the telephone is reported lost', () => {
  const { chain, page } = withPage();
  const grant = { ...GRANT, org: ALPHA, member: 'kim', user: 'kim@alpha', namespaces: ['pay'] };
  expect(chain.verdict({ ...configProposal([grant], 'n', 'INC-1'), org: ALPHA, member: 'kim' })).toBe(DONE);
  const id = newestProposal(chain);
  ballots(chain, id, ['kim']);
  expect([page.vote(id, 'ian'), chain.state(id)]).toEqual([DONE, 'EXECUTED']);
  expect([page.lose('joy'), stateDocument(chain.app, accessKey(id))?.end]).toEqual([DONE, undefined]);
  expect([page.lose('ian'), stateDocument(chain.app, accessKey(id))?.end]).toEqual([DONE, 'revoked']);
});

test('a policy cannot let one passkey approve what nobody has signed', () => {
  const parse = (require: object) => () => parsePolicySpec({ clusters: ['*'], match: [{}], require }, 12);
  expect(parse({ approvals: 1, passkeys: 1 })).toThrow('signedAuthor');
  expect(parse({ approvals: 1, passkeys: 1, signedAuthor: true })().require.passkeys).toBe(1);
  expect(parse({ approvals: 1, passkeys: 0 })().require).not.toHaveProperty('passkeys');
});

test('rules 11 know no page', () => {
  const chain = company(FOUNDERS, { appVersion: 11 });
  expect(decideBy(chain, FOUNDERS, new Page(chain).registration())).toBe('LEDGER_RULES');
});
