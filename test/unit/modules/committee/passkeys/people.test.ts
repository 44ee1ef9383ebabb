import { describe, expect, test } from 'vitest';
import { LINK_LIFE_MS } from '../../../../../src/ledger/passkey-link.ts';
import { signerOf } from '../../../state-machine/test-chain.ts';
import { decideBy, newestProposal } from '../company.ts';
import { directoryKey, sync, thaw } from '../directory.ts';
import { freeze, removal, rotate, votesRequired } from '../member-keys.ts';
import { teamOf } from '../teams.ts';
import { ballots, committee, FOUNDERS, teamOfAlpha } from '../two-teams.ts';
import { DONE, proposed, withPage } from './company.ts';
import { phoneOf, policyWithCap } from './page.ts';

const BAD_LINK = 'GOVERNANCE_PASSKEY_LINK';
const UNKNOWN = 'GOVERNANCE_PASSKEY_UNKNOWN';

describe('a member adds a passkey', () => {
  test('which signs nothing until the terminal has confirmed that very one', () => {
    const { chain, page } = withPage(1, []);
    const id = proposed(chain);
    expect([page.offer(page.link('ian')), page.vote(id, 'ian')]).toEqual([DONE, UNKNOWN]);
    expect(page.confirm('ian', phoneOf('eve'))).toBe(`REFUSED ${BAD_LINK}`);
    expect([page.confirm('ian'), page.vote(id, 'ian')]).toEqual([DONE, DONE]);
  });

  test('by a link that works once, for ten minutes, and only with the signature of that member', () => {
    const { chain, page } = withPage(1, []);
    const [used, late] = [page.link('ian'), page.link('joy')];
    expect([page.offer(used), page.offer(used, phoneOf('eve'))]).toEqual([DONE, BAD_LINK]);
    expect(page.offer(page.link('kim', {}, signerOf('page of alpha')))).toBe(BAD_LINK);
    expect(page.offer(page.link('ann', { member: 'kim' }))).toBe(BAD_LINK);
    chain.advance(LINK_LIFE_MS + 1);
    expect(page.offer(late)).toBe(BAD_LINK);
  });

  test("that has made a trial signature for this page, and is nobody else's", () => {
    const { page } = withPage(1, ['ian']);
    expect(page.enrol('joy', phoneOf('joy', 'https://other.example'))).toBe(BAD_LINK);
    const replayed = phoneOf('joy').sign(Uint8Array.of(1));
    expect(page.enrol('joy', { ...phoneOf('joy'), sign: () => replayed })).toBe(BAD_LINK);
    expect(page.enrol('joy', phoneOf('ian'))).toBe(BAD_LINK);
    expect(page.enrol('ci')).toBe('GOVERNANCE_ROLE');
  });
});

describe('a passkey ends', () => {
  type Setting = ReturnType<typeof withPage>;
  test.each<[string, (setting: Setting) => unknown]>([
    ['when it is reported lost', ({ page }) => page.lose('ian')],
    ['when the terminal key is frozen', ({ chain }) => freeze(chain, 'alpha', 'ian')],
    ['when the terminal key is replaced', ({ chain }) => rotate(chain, 'alpha', 'ian', 'next key')],
    ['when the page moves', ({ chain, page }) => decideBy(chain, FOUNDERS, page.registration('https://new.example'))],
    [
      'when the directory misses its member, and no thaw brings it back',
      ({ chain }) => {
        decideBy(chain, FOUNDERS, directoryKey());
        sync(chain, ['ian']);
        expect(decideBy(chain, FOUNDERS, thaw(chain, 'ian'))).toBe('EXECUTED');
      },
    ],
  ])('%s', (_name, end) => {
    const setting = withPage(1, ['ian']);
    end(setting);
    expect([setting.page.own.passkeys, setting.page.vote(proposed(setting.chain), 'ian')]).toEqual([[], UNKNOWN]);
  });

  test("a lost one takes its approvals along, but not those of its member's terminal", () => {
    const { chain, page } = withPage();
    const [byPhone, byTerminal] = [proposed(chain), proposed(chain, 'pay', 'v3')];
    page.vote(byPhone, 'ian');
    ballots(chain, byTerminal, ['ian']);
    page.lose('ian');
    for (const id of [byPhone, byTerminal]) ballots(chain, id, ['kim']);
    expect([chain.proposal(byPhone).state, chain.proposal(byTerminal).state]).toEqual(['OPEN', 'APPROVED']);
    const next = phoneOf("ian's next");
    expect([page.enrol('ian', next), page.vote(byPhone, 'ian', {}, next)]).toEqual([DONE, DONE]);
    expect(chain.proposal(byPhone).state).toBe('APPROVED');
  });
});

describe('somebody without a terminal', () => {
  function withNewcomers(...names: readonly string[]): ReturnType<typeof withPage> {
    const { chain, page } = withPage();
    const ids = names.map((member) => {
      expect(page.propose([page.invitation(page.link('ann', { member, teams: ['pay', 'shop'] }))])).toBe(DONE);
      return newestProposal(chain);
    });
    for (const id of ids) ballots(chain, id, ['ann', 'bob']);
    expect(ids.map((id) => chain.state(id))).toEqual(names.map(() => 'EXECUTED'));
    return { chain, page };
  }

  test('joins by a link and one vote, also beside another newcomer, and counts only where passkeys are allowed', () => {
    const { chain, page } = withNewcomers('dave', 'dora');
    expect(teamOf(chain, 'shop')?.members).toEqual(['alpha/dave', 'alpha/dora', 'alpha/sam', 'alpha/sue']);
    const [pay, shop] = [proposed(chain), proposed(chain, 'shop')];
    expect([page.vote(pay, 'dave'), page.vote(shop, 'dave')]).toEqual([DONE, 'GOVERNANCE_BALLOT_NOT_NAMED']);
    ballots(chain, pay, ['kim']);
    expect(chain.proposal(pay).state).toBe('APPROVED');
  });

  test('is never in the committee, nor among the keys that keep the chain able to vote', () => {
    const { chain } = withNewcomers('dave');
    const invalid = 'REFUSED GOVERNANCE_CONFIG_INVALID';
    expect(decideBy(chain, FOUNDERS, committee(chain, 'ann', 'bob', 'dave'))).toBe(invalid);
    expect(decideBy(chain, FOUNDERS, votesRequired(chain, 'alpha', 9))).toBe(invalid);
  });

  test('staffs a policy only within its cap', () => {
    const { chain } = withNewcomers('dave', 'dora');
    const team = teamOfAlpha(chain, 'pay', 'dave', 'dora');
    const neverMet = 'REFUSED GOVERNANCE_APPROVERS_NEVER_MET';
    const require = { approvers: [{ teams: ['pay'], count: 2 }], passkeys: 1 };
    const spec = { clusters: ['*'], match: [{ namespaces: ['ads'] }], require };
    const ads = { type: 'policy-put', name: 'ads', spec, replaces: null } as const;
    expect(decideBy(chain, FOUNDERS, team, policyWithCap(chain, 'pay', 2), ads)).toBe(neverMet);
    const two = { ...ads, spec: { ...spec, require: { ...require, passkeys: 2 } } };
    expect(decideBy(chain, FOUNDERS, team, policyWithCap(chain, 'pay', 2), two)).toBe('EXECUTED');
  });

  test('gets a new passkey by a freeze and another invitation, and no link serves twice', () => {
    const { chain, page } = withNewcomers('dave');
    const [link, next] = [page.link('ann', { member: 'dave' }), phoneOf("dave's next")];
    expect(page.propose([page.invitation(link, next)])).toBe(BAD_LINK);
    freeze(chain, 'alpha', 'dave', 'ann');
    expect(page.propose([page.invitation(link, next)])).toBe(DONE);
    ballots(chain, newestProposal(chain), ['ann', 'bob']);
    const id = proposed(chain);
    expect([page.vote(id, 'dave'), page.vote(id, 'dave', {}, next)]).toEqual(['LEDGER_TX_KEY', DONE]);
    expect(decideBy(chain, FOUNDERS, removal(chain, 'alpha', 'dave'))).toBe('EXECUTED');
    expect(page.propose([page.invitation(link, phoneOf('eve'))])).toBe(BAD_LINK);
  });

  test('is invited again after the page has moved, and waits for nothing but the vote', () => {
    const { chain, page } = withNewcomers('dave');
    decideBy(chain, FOUNDERS, page.registration('https://new.example'));
    const next = phoneOf('dave', 'https://new.example');
    expect(page.propose([page.invitation(page.link('ann', { member: 'dave' }), next)])).toBe(DONE);
    ballots(chain, newestProposal(chain), ['ann', 'bob']);
    expect(page.vote(proposed(chain), 'dave', {}, next)).toBe(DONE);
  });

  test('the page can add nothing to an invitation, and nobody else can pass one off', () => {
    const { chain, page } = withPage();
    const link = page.link('ann', { member: 'dave' });
    expect(page.propose([page.invitation({ ...link, teams: ['pay'] })])).toBe(BAD_LINK);
    expect(page.propose([page.invitation(link), policyWithCap(chain, 'shop', 2)])).toBe(BAD_LINK);
    expect(page.propose([page.invitation(page.link('ann', { member: 'bob' }))])).toBe(BAD_LINK);
    expect(page.propose([page.invitation(link)], 'ian')).toBe(`REFUSED ${BAD_LINK}`);
  });
});

test('an organisation has one page', () => {
  const { chain, page } = withPage();
  const second = page.registration('https://second.example', 'second');
  expect(decideBy(chain, FOUNDERS, second)).toBe('REFUSED GOVERNANCE_CONFIG_INVALID');
});
