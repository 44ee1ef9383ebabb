/** Cat resists her removal, or a thief has her key. She has every role, and signs whatever a member can sign. */
import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import { canVoteNow } from '../../../../src/governance/electors.ts';
import { OBJECTION_PERIOD_MS } from '../../../../src/governance/members/frozen-voters.ts';
import { configProposal } from '../../../../src/modules/proposals/config-proposal.ts';
import { kindOf } from '../../../../src/state-machine/kinds.ts';
import { transactionFormats } from '../../../../src/ledger/payload-schemas.ts';
import type { Organisation } from '../../../../src/types/chain.ts';
import type { ConfigChange } from '../../../../src/types/config-change.ts';
import type { Payload } from '../../../../src/types/transaction.ts';
import { changeOf, CLUSTER, hashOf, signerOf, type TestChain } from '../../state-machine/test-chain.ts';
import { ALPHA, company, decideBy, newcomer, newestProposal, signers } from './company.ts';
import { freeze, memberOf, newKey, removal, rotate, verdict, votesRequired, withRoles } from './member-keys.ts';
import { team } from './teams.ts';
import { Page } from './passkeys/page.ts';

const HOUR_MS = 3_600_000;
const CAT = { org: ALPHA, member: 'cat' };
const APPS = [{ resources: [{ group: 'apps', resource: 'deployments' }] }];
/** Cat is its only approver. */
const POLICY = { name: 'production', spec: { clusters: ['*'], match: APPS, require: { approvals: 1, approvers: [{ members: ['alpha/cat'] }] } } }; // prettier-ignore

const membersOf = (chain: TestChain): readonly string[] =>
  chain.app.organisation(ALPHA)?.members.map(({ name }) => name) ?? [];

/** One move for each kind of transaction that members sign. `n` chooses its target. */
function adversary(chain: TestChain) {
  const keys = ['cat of alpha'];
  let count = 0;
  const next = (): number => (count += 1);
  const nonce = (): string => `cat ${next()}`;
  const sign = (payload: Parameters<TestChain['sign']>[0]): string => verdict(chain, payload, keys.at(-1) as string);
  const pick = <T>(all: readonly T[], n: number): T => all[n % all.length] as T;
  const target = (n: number): number => pick(chain.app.liveProposals().slice(-3), n)?.id ?? 1;
  const own = (n: number): readonly ConfigChange[] => {
    const who = pick(membersOf(chain), n);
    return pick<readonly ConfigChange[]>(
      [
        [removal(chain, 'alpha', who), newcomer('puppet')],
        [withRoles(chain, 'alpha', who, ['member']), newcomer('puppet')],
        [newKey(chain, 'alpha', who, 'stolen')],
        [votesRequired(chain, 'alpha', 1)],
        [team(chain, 'all', 'alpha/cat')],
      ],
      n >> 2,
    );
  };
  const page = new Page(chain);
  return {
    'key-freeze': (n: number) => {
      const who = pick(membersOf(chain), n);
      return freeze(chain, 'alpha', who, 'cat', who === 'cat' ? pick(keys, n >> 2) : keys.at(-1));
    },
    'member-key': () =>
      rotate(chain, 'alpha', 'cat', `key ${keys.length}`) === 'DONE OK' && keys.push(`key ${keys.length}`),
    proposal: (n: number) =>
      sign({ ...configProposal(own(n), nonce()), ...CAT }) === 'DONE OK' &&
      sign(chain.ballot('alpha', newestProposal(chain), { member: 'cat' })),
    ballot: (n: number) => {
      const choice = pick(['reject', 'abstain', 'approve'] as const, n >> 2);
      return sign(chain.ballot('alpha', target(n), { member: 'cat', choice, reason: 'veto', sequence: 1 + next() }));
    },
    withdrawal: (n: number) => sign({ kind: 'withdrawal', ...CAT, proposal: target(n) }),
    claim: (n: number) => sign({ kind: 'claim', ...CAT, proposal: target(n), sequence: next(), claim: n % 2 === 0 }),
    comment: (n: number) => sign({ kind: 'comment', ...CAT, proposal: target(n), nonce: nonce(), text: 'no' }),
    'access-close': (n: number) => sign({ kind: 'access-close', ...CAT, proposal: target(n), nonce: nonce() }),
    brake: () =>
      sign({ kind: 'brake', ...CAT, nonce: nonce(), clusters: ['*'], match: [{}], reason: 'no', forMs: HOUR_MS }),
    breakglass: () => {
      const open = { cluster: CLUSTER, match: APPS, incident: 'none', forMs: HOUR_MS, uses: 1 };
      sign({ kind: 'breakglass', ...CAT, nonce: nonce(), open });
      return chain.review(changeOf(nonce(), { user: 'cat@alpha' }));
    },
    reviews: () => {
      const hash = hashOf('any');
      return sign({
        kind: 'reviews',
        ...CAT,
        nonce: nonce(),
        reviews: [{ change: 0, object: hash, base: hash, result: hash }],
      });
    },
    'directory-report': (n: number) =>
      sign({ kind: 'directory-report', ...CAT, listed: next(), leavers: [pick(membersOf(chain), n)] }),
    'passkey-offer': () => page.offer(page.link('cat'), undefined, 'cat'),
    'passkey-add': () => page.confirm('cat'),
    'passkey-remove': () => page.lose('cat'),
    notarisation: () => sign({ kind: 'notarisation', ...CAT, file: { name: 'a', sha256: hashOf(nonce()), size: 1 } }),
    dispute: () => sign({ kind: 'dispute', ...CAT, cluster: CLUSTER, period: '2025-10', line: next(), reason: 'no' }),
  };
}

type Move = readonly [kind: keyof ReturnType<typeof adversary>, n: number];
const KINDS = Object.keys(adversary(company())) as readonly Move[0][];
const moves = fc.array(
  fc.tuple(
    fc.oneof(fc.constantFrom(...KINDS), fc.constantFrom<Move[0]>('key-freeze', 'ballot', 'member-key')),
    fc.nat(59),
  ),
  { maxLength: 3 },
);

test('the adversary has a move for every kind of transaction that a member signs', () => {
  const ofMembers = Object.keys(transactionFormats).filter((kind) => kindOf({ kind } as Payload).signer.isMember);
  expect(KINDS.toSorted()).toEqual(ofMembers.toSorted());
});

test('P1 colleagues remove a member by one proposal, whatever she does and when, and can vote afterwards', async () => {
  const setting = fc.record({
    colleagues: fc.constantFrom(['ann', 'bob'], ['ann', 'bob'], ['ann', 'bob', 'dan']),
    k: fc.constantFrom(2, 2, 3),
    orgs: fc.constantFrom(['alpha'], ['alpha'], ['alpha', 'beta'], ['alpha', 'beta', 'gamma', 'delta']),
    delayMs: fc.constantFrom(0, HOUR_MS),
  });
  await fc.assert(
    fc.property(
      setting,
      fc.array(moves, { minLength: 6, maxLength: 6 }),
      ({ colleagues, k, orgs, delayMs }, rounds) => {
        const people = [...colleagues, 'cat'].sort();
        const configPolicy = { rule: 'all', delayMs } as const;
        const chain = company(people, { orgs, votesRequired: k, configPolicy, policies: [POLICY] });
        const othersApprove = (id: number): void => orgs.slice(1).forEach((org) => chain.vote(org, id));
        const cat = adversary(chain);
        const resist = (round: number): void => {
          for (const [kind, n] of rounds[round] ?? []) if (membersOf(chain).includes('cat')) cat[kind](n);
        };
        resist(0);
        expect(membersOf(chain)).toEqual(people);
        // With four organisations she may freeze all colleagues: then another organisation proposes.
        const proposer = signers(chain).find((name) => name !== 'cat');
        const config = [
          ...(k > colleagues.length ? [votesRequired(chain, 'alpha', 2)] : []),
          removal(chain, 'alpha', 'cat'),
        ];
        expect(proposer ? chain.configure('alpha', config, proposer) : chain.configure('beta', config)).toBe('DONE OK');
        const id = newestProposal(chain);
        // A colleague whose ballot was not needed at first tries again.
        for (const [i, member] of [...colleagues, ...colleagues].entries()) {
          resist(i + 1);
          chain.vote('alpha', id, { member, sequence: i + 1 });
        }
        for (const member of colleagues) chain.vote('alpha', id, { member, sequence: 99 });
        othersApprove(id);
        resist(5);
        chain.advance(delayMs).block();
        expect([chain.state(id), membersOf(chain)]).toEqual(['EXECUTED', colleagues]);
        for (const name of colleagues)
          expect(memberOf(chain, 'alpha', name).key).toBe(signerOf(`${name} of alpha`).publicKey);
        if (orgs.length < 4) expect(canVoteNow(chain.app.organisation(ALPHA) as Organisation)).toBe(true);
      },
    ),
    { numRuns: 100 },
  );
});

test('P1 any two colleagues remove her, and can vote afterwards, although all other keys are lost', async () => {
  const setting = fc.record({
    lost: fc.constantFrom([], ['dan'], ['dan'], ['dan', 'eve']),
    // She knows which keys are lost.
    frozen: fc.subarray(['ann', 'bob']),
    delayMs: fc.constantFrom(0, HOUR_MS),
  });
  await fc.assert(
    fc.property(setting, fc.array(moves, { minLength: 4, maxLength: 4 }), ({ lost, frozen, delayMs }, rounds) => {
      const configPolicy = { delayMs };
      const chain = company(['ann', 'bob', 'cat', ...lost], { configPolicy, policies: [POLICY] });
      const cat = adversary(chain);
      const resist = (round: number): void => {
        for (const [kind, n] of rounds[round] ?? []) if (membersOf(chain).includes('cat')) cat[kind](n);
      };
      for (const name of frozen) freeze(chain, 'alpha', name, 'cat');
      resist(0);
      const proposer = signers(chain).includes('bob') ? 'bob' : 'ann';
      expect(chain.configure('alpha', [removal(chain, 'alpha', 'cat')], proposer)).toBe('DONE OK');
      const id = newestProposal(chain);
      for (const [i, member] of ['ann', 'bob'].entries()) {
        resist(i + 1);
        expect(chain.vote('alpha', id, { member })).toBe('DONE OK');
      }
      resist(3);
      chain.advance(delayMs + (lost.length > 0 ? OBJECTION_PERIOD_MS : 0)).block();
      expect(chain.state(id)).toBe('EXECUTED');
      expect(decideBy(chain, ['ann', 'bob'], newcomer('last'))).toMatch(/APPROVED|EXECUTED/);
    }),
    { numRuns: 100 },
  );
});

test('P1 alone, she changes no member, whatever she does', async () => {
  await fc.assert(
    fc.property(fc.array(moves, { minLength: 6, maxLength: 6 }), fc.boolean(), (rounds, isFrozen) => {
      const chain = company(undefined, { policies: [POLICY] });
      const cat = adversary(chain);
      const others = () => ['ann', 'bob'].map((name) => ({ ...memberOf(chain, 'alpha', name), frozen: false }));
      const before = others();
      if (isFrozen) freeze(chain, 'alpha', 'cat', 'ann');
      for (const [kind, n] of rounds.flat()) cat[kind](n);
      chain.advance(2 * OBJECTION_PERIOD_MS).block();
      expect([others(), membersOf(chain).length, chain.app.organisation(ALPHA)?.votesRequired]).toEqual([before, 3, 2]);
    }),
    { numRuns: 25 },
  );
});

test('no sequence of freezes, new keys and removals leaves a company unable to vote', async () => {
  const step = fc.tuple(fc.constantFrom('freeze', 'remove', 'demote', 'add', 'raise'), fc.nat(), fc.nat());
  await fc.assert(
    fc.property(fc.array(step, { minLength: 8, maxLength: 16 }), (steps) => {
      const chain = company(['ann', 'bob', 'cat', 'dan']);
      for (const [i, [act, a, b]] of steps.entries()) {
        const all = membersOf(chain);
        const [who, by] = [all[a % all.length], signers(chain)[b % signers(chain).length]] as [string, string];
        const decide = (change: ConfigChange) => decideBy(chain, [by, ...all.filter((one) => one !== by)], change);
        if (act === 'freeze') freeze(chain, 'alpha', who, by);
        if (act === 'remove') decide(removal(chain, 'alpha', who));
        if (act === 'demote') decide(withRoles(chain, 'alpha', who, ['operator']));
        if (act === 'add') decide(newcomer(`new-${i}`));
        if (act === 'raise') decide(votesRequired(chain, 'alpha', 2 + (a % 2)));
      }
      const able = signers(chain).filter((name) => memberOf(chain, 'alpha', name).roles.includes('member'));
      expect(decideBy(chain, able, newcomer('last'))).toBe('EXECUTED');
    }),
    { numRuns: 30 },
  );
});

// From rules 12 on, her changes and her votes on the configuration are in different queues, and she can fill neither.
test('under rules 11, she cannot fill the room for her removal, and her proposals give way afterwards', () => {
  const policies = [{ name: 'production', spec: { clusters: ['*'], match: APPS, require: { approvals: 1 } } }];
  const chain = company(undefined, { policies, appVersion: 11 });
  for (let i = 0; i < 100; i += 1) {
    chain.configure('alpha', [newcomer(`puppet-${i}`)], 'cat');
    chain.propose('alpha', [changeOf(`proposed ${i}`, { name: `a-${i}` })], { member: 'cat' });
    chain.review(changeOf(`refused ${i}`, { name: `b-${i}`, user: 'cat@alpha' }));
    chain.vote('alpha', newestProposal(chain), { member: 'cat' });
  }
  expect(decideBy(chain, ['ann', 'bob'], newcomer('dan'))).toBe('REFUSED GOVERNANCE_PROPOSALS_CAP');
  freeze(chain, 'alpha', 'bob', 'cat');
  expect(decideBy(chain, ['ann', 'bob'], removal(chain, 'alpha', 'cat'))).toBe('EXECUTED');
  expect(decideBy(chain, ['ann', 'bob'], newcomer('dan'))).toBe('EXECUTED');
});
