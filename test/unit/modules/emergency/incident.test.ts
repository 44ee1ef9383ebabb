import { describe, expect, test } from 'vitest';
import { APP_VERSION_NEWEST } from '../../../../src/ledger/app-version.ts';
import { versionHash } from '../../../../src/ledger/version-hash.ts';
import type { ChangeAttributes } from '../../../../src/types/change.ts';
import { changeOf, CLUSTER, sha256, type ChainOptions } from '../../state-machine/test-chain.ts';
import { ALPHA, company, decideBy } from '../committee/company.ts';
import { freeze } from '../committee/member-keys.ts';
import { brakesIn, HOUR_MS } from './acts.ts';
import { glassOf } from './tickets.ts';

const DONE = 'DONE OK';
const REFUSED = 'REFUSED GOVERNANCE_BREAK_GLASS_REFUSED';
const DEPLOYMENTS = { resources: [{ group: 'apps', resource: 'deployments' }] };
const DATA = { resources: ['secrets', 'configmaps'].map((resource) => ({ group: '', resource })) };
const SECRET = { group: '', resource: 'secrets', secretType: 'Opaque' };

/** Ann, Bob and Cat. Bob has opened break-glass for one change of a Deployment. */
function night(options: ChainOptions = {}, first: object = {}) {
  const spec = { clusters: ['*'], match: [DEPLOYMENTS, DATA], require: { approvals: 1 } };
  const chain = company(undefined, { policies: [{ name: 'production', spec }], ...options });
  const signed = (member: string) => ({ org: ALPHA, member, nonce: `n${chain.blocks.length}` });
  const open = (more: object = {}, member = 'bob'): string => {
    const terms = { cluster: CLUSTER, match: [DEPLOYMENTS], incident: 'INC-7', forMs: HOUR_MS, uses: 1, ...more };
    return chain.verdict({ kind: 'breakglass', ...signed(member), open: terms });
  };
  expect(open(first)).toBe(DONE);
  const { id } = glassOf(chain).open!;
  return {
    chain,
    open,
    extend: (more: object = {}, member = 'bob') => open({ continues: id, ...more }, member),
    close: () => chain.verdict({ kind: 'breakglass', ...signed('bob'), open: null }),
    write: (more: Partial<ChangeAttributes> = {}): boolean =>
      chain.review(changeOf(`fix-${chain.blocks.length}`, { user: 'bob@alpha', ...more })).result.decision ===
      'ADMITTED',
    brake: (member: string) =>
      chain.verdict({ kind: 'brake', ...signed(member), clusters: ['*'], match: [{}], reason: 'odd', forMs: HOUR_MS }),
    pass: (hours: number) => chain.advance(hours * HOUR_MS).block(),
  };
}

describe('an incident', () => {
  test('has one ratification, whether it is continued while open, used up, expired or closed', () => {
    const { chain, extend, close, write, pass } = night();
    expect([extend({ match: [DATA] }), write(SECRET)]).toEqual([DONE, true]);
    expect([extend({ uses: 5 }), write()]).toEqual([DONE, true]);
    pass(1);
    expect([extend({ uses: 5 }), write(), close(), extend(), write()]).toEqual([DONE, true, DONE, DONE, true]);
    expect(chain.app.liveProposals()).toMatchObject([{ id: 4, config: [{ uses: { length: 4 } }] }]);
    for (const member of ['ann', 'cat']) chain.vote('alpha', 4, { member });
    expect([glassOf(chain), extend()]).toEqual([{ open: null, unratified: [] }, REFUSED]);
  });

  test('P1 admits 50 changes in all', () => {
    const { extend, write } = night();
    expect([write(), extend({ uses: 50 })]).toEqual([true, DONE]);
    expect(Array.from({ length: 50 }, () => write()).filter(Boolean)).toHaveLength(49);
    expect(extend()).toBe(REFUSED);
  });

  test('P1 outlasts its first end when extended, and ends four hours after it began', () => {
    const { extend, write, pass } = night();
    pass(0.5);
    expect(extend({ forMs: 4 * HOUR_MS, uses: 9 })).toBe(DONE);
    pass(3.4);
    expect(write()).toBe(true);
    pass(0.1);
    expect([write(), extend()]).toEqual([false, REFUSED]);
  });

  test('is continued only by its member, under its name and number', () => {
    const { extend, write } = night();
    for (const _ of ['open', 'ended']) {
      expect([extend({}, 'ann'), extend({ incident: 'INC-8' }), extend({ continues: 999 })]).toEqual([
        REFUSED,
        REFUSED,
        REFUSED,
      ]);
      write();
    }
  });

  test('P1 carries no ballot over to later changes, and erases no objection', () => {
    const { chain, extend, write } = night();
    write();
    chain.vote('alpha', 1, { member: 'ann' });
    expect([extend(), write(), chain.state(1), chain.proposal(2).votes]).toEqual([DONE, true, 'SUPERSEDED', []]);
    chain.vote('alpha', 2, { member: 'ann', choice: 'reject' });
    expect(extend()).toBe(REFUSED);
  });

  test('can go on while three wait, but a fourth cannot begin', () => {
    const { open, extend, write } = night();
    for (const incident of ['INC-8', 'INC-9']) expect([write(), open({ incident })]).toEqual([true, DONE]);
    expect([write(), open({ incident: 'INC-10' }), extend()]).toEqual([true, REFUSED, DONE]);
  });

  test.each([{ continues: 1 }, { uses: 21 }, { forMs: HOUR_MS + 1 }])('P9 %j gets into no block of rules 9', (more) => {
    expect(night({ appVersion: 9 }).open(more)).toBe('LEDGER_RULES');
  });

  test.each<Partial<ChangeAttributes>>([
    { ...SECRET, secretType: 'kubernetes.io/service-account-token' },
    { ...SECRET, secretType: 'helm.sh/release.v1' },
    { ...SECRET, name: 'sh.helm.release.v1.web.v2' },
    { group: '', resource: 'configmaps', name: 'sh.helm.release.v1.web.v2' },
    { group: '', resource: 'secrets' },
  ])('does not cover %j, which rules 9 did', (secret) => {
    const admits = (appVersion: number): boolean => night({ appVersion }, { match: [DATA] }).write(secret);
    expect([admits(9), admits(10)]).toEqual([true, false]);
  });
});

describe('a ratification that one colleague has approved', () => {
  function supported(options?: ChainOptions): ReturnType<typeof night> {
    const made = night(options);
    made.write();
    made.chain.vote('alpha', 1, { member: 'ann' });
    return made;
  }

  test('waits for the other one, and locks nobody out', () => {
    const { chain, open, pass } = supported();
    for (const hours of [73, 73, 500]) pass(hours);
    expect([open(), chain.vote('alpha', 1, { member: 'cat' }), chain.state(1)]).toEqual([DONE, DONE, 'EXECUTED']);
  });

  test.each(['a rejection', 'a freeze of her key', 'rules 9'])('times out with %s', (why) => {
    const { chain, open, pass } = supported({ appVersion: why === 'rules 9' ? 9 : APP_VERSION_NEWEST });
    if (why === 'a rejection') chain.vote('alpha', 1, { member: 'cat', choice: 'reject' });
    if (why === 'a freeze of her key') freeze(chain, 'alpha', 'ann', 'cat');
    pass(73);
    expect([chain.state(1), open()]).toEqual(['REJECTED', REFUSED]);
  });

  test('ends if another vote has ratified the same changes', () => {
    const { chain, pass } = supported();
    expect(decideBy(chain, ['ann', 'cat'], ...chain.proposal(1).config)).toBe('EXECUTED');
    pass(73);
    expect(chain.app.liveProposals()).toEqual([]);
  });
});

describe('the brake of one company', () => {
  const AGAIN = 'REFUSED GOVERNANCE_BRAKE_AGAIN';

  test('has a pause for each member; under rules 9, one for all', () => {
    expect(['bob', 'cat', 'bob', 'cat'].map(night().brake)).toEqual([DONE, DONE, AGAIN, AGAIN]);
    expect(['bob', 'cat'].map(night({ appVersion: 9 }).brake)).toEqual([DONE, AGAIN]);
  });

  test('a vote releases the brake that it names, and a freeze that of its member', () => {
    const { chain, brake } = night();
    for (const member of ['ann', 'bob', 'cat']) brake(member);
    const replaces = versionHash(sha256, brakesIn(chain)[1]!);
    expect(decideBy(chain, ['ann', 'cat'], { type: 'brake-set', org: ALPHA, untilMs: 0, replaces })).toBe('EXECUTED');
    freeze(chain, 'alpha', 'cat', 'ann');
    expect(brakesIn(chain).filter(({ untilMs }) => untilMs > chain.nowMs + 60_000)).toMatchObject([{ member: 'ann' }]);
  });
});
