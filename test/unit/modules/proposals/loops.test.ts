import { describe, expect, test } from 'vitest';
import { DocumentReader, type ReadDocuments } from '../../../../src/execution/documents.ts';
import { lostRace } from '../../../../src/state-machine/lost-race.ts';
import { ATTEMPTS_MAX } from '../../../../src/modules/admission/repetition.ts';
import { OPEN_PER_ORG_MAX, OPEN_PER_REQUESTER_MAX } from '../../../../src/modules/committee/proposal-room.ts';
import { configProposal } from '../../../../src/modules/proposals/config-proposal.ts';
import type { ChangeAttributes } from '../../../../src/types/change.ts';
import { alone, attributesOf, changeOf, sha256, type TestChain } from '../../state-machine/test-chain.ts';
import { GovernedObject } from '../admission/results/governed-object.ts';
import { ALPHA, company, newcomer } from '../committee/company.ts';

const SYNC = 'system:serviceaccount:ops:sync';
const open = (chain: TestChain): readonly number[] => chain.app.liveProposals().map(({ id }) => id);
const refuse = (chain: TestChain, content: string, more: Partial<ChangeAttributes> = {}): number =>
  chain.review(changeOf(content, { user: SYNC, ...more })).result.proposal ?? 0;

describe("a controller's new refusal", () => {
  test('replaces its last one for that object', () => {
    const chain = alone().ready();
    for (const time of ['1', '2', '3']) refuse(chain, time);
    expect(open(chain)).toEqual([3]);
    expect(chain.proposal(2)).toMatchObject({ state: 'SUPERSEDED', endCode: 'GOVERNANCE_REQUEST_REPLACED' });
    expect(chain.proposal(3).retries).toBe(2);
  });

  test('P9: replaces nothing under rules 11', () => {
    const chain = alone({ appVersion: 11 }).ready();
    for (const time of ['1', '2']) refuse(chain, time);
    expect(open(chain)).toEqual([1, 2]);
  });

  test.each<[string, (chain: TestChain) => unknown]>([
    ['claimed', (chain) => chain.claim('alpha', 1)],
    ['approved', (chain) => chain.vote('beta', 1)],
    ['voted against', (chain) => chain.vote('beta', 1, { choice: 'reject' })],
    [
      'commented on',
      (chain) => chain.verdict({ kind: 'comment', org: ALPHA, member: 'ann', nonce: 'why', proposal: 1, text: 'Why?' }),
    ],
  ])('leaves a proposal that somebody has %s', (_, attend) => {
    const chain = alone().ready();
    refuse(chain, '1');
    expect(attend(chain)).toBe('DONE OK');
    for (const time of ['2', '3']) refuse(chain, time);
    expect(open(chain)).toEqual([1, 3]);
  });

  test.each<[string, Partial<ChangeAttributes>]>([
    ['another user', { user: 'ci' }],
    ['the token of the account that it impersonates', { credential: 'token' }],
    ['another object', { name: 'db' }],
    ['another operation', { operation: 'DELETE' }],
    ['other fields', { paths: ['/spec/replicas'] }],
  ])('leaves the proposal of %s', (_, other) => {
    const chain = alone().ready();
    refuse(chain, '1', other);
    refuse(chain, '2');
    expect(open(chain)).toEqual([1, 2]);
  });

  test.each<[string, (i: number) => Partial<ChangeAttributes>]>([
    ["a member's attempts", () => ({ user: 'ann@alpha' })],
    ['changes of different fields', (i) => ({ paths: [`/data/${i}`] })],
    ['generated names', (i) => ({ operation: 'CREATE', name: `job-abcd${i}`, generatedName: true })],
    ['commands', () => ({ operation: 'CONNECT' })],
  ])('leaves the newest few %s', (_, attributes) => {
    const chain = alone().ready();
    const ids = Array.from({ length: ATTEMPTS_MAX + 2 }, (_one, i) => refuse(chain, `${i}`, attributes(i)));
    expect(open(chain)).toEqual(ids.slice(2));
  });

  test('leaves a change that has come back, so two that alternate can be voted on', () => {
    const chain = alone().ready();
    const ids = ['a', 'b', 'a', 'b', 'a', 'b'].map((content) => refuse(chain, content));
    expect([ids, open(chain)]).toEqual([
      [1, 2, 3, 4, 3, 4],
      [3, 4],
    ]);
  });

  test('ends a proposal for several objects only when it has replaced all of them', () => {
    const web = new GovernedObject();
    const { chain } = web;
    const db = new GovernedObject({ chain, name: 'db' });
    const send = (object: GovernedObject, image: string) => object.request({ image }, { user: SYNC }).proposal;
    expect([send(web, '1'), send(db, '1'), send(web, '2'), open(chain)]).toEqual([1, 1, 2, [1, 2]]);
    expect([send(db, '2'), open(chain)]).toEqual([2, [2]]);
  });

  test('washes no rejection away', () => {
    const chain = alone().ready();
    chain.held(refuse(chain, 'bad'));
    chain.claim('alpha', 1);
    for (const org of ['beta', 'gamma', 'delta']) chain.vote(org, 1, { choice: 'reject' });
    for (const time of ['1', '2', '3']) refuse(chain, time);
    expect(chain.proposal(4).rejections).toEqual([1]);
    expect(chain.review(changeOf('bad')).result).toMatchObject({ code: 'GOVERNANCE_REJECTED', proposal: 1 });
  });
});

test('a full queue costs the controllers that fill it', () => {
  const chain = alone().ready();
  const quiet = refuse(chain, 'once', { user: 'ci' });
  const attested = (user: string, i: number): Uint8Array =>
    chain.attest(changeOf(`${user} ${i}`, { user, name: `object-${i}` }), 'alpha');
  for (const user of ['one', 'two', 'three'])
    chain.block(...Array.from({ length: OPEN_PER_REQUESTER_MAX }, (_, i) => attested(user, i)));
  expect(open(chain)).toHaveLength(OPEN_PER_ORG_MAX);
  expect([quiet, quiet + 1].map((id) => chain.proposal(id).state)).toEqual(['OPEN', 'EXPIRED']);
});

test('a full queue of changes stops no vote on the configuration, and each member still has three places', () => {
  const policies = [{ name: 'all', spec: { clusters: ['*'], match: [{}], require: { approvals: 1 } } }];
  const chain = company(['ann', 'bob', 'cat', 'dan'], { policies });
  const proposed = (member: string, i: number): string =>
    chain.propose('alpha', [changeOf(`${member} ${i}`)], { member });
  for (const member of ['ann', 'bob', 'cat']) for (let i = 0; i < OPEN_PER_REQUESTER_MAX; i += 1) proposed(member, i);
  expect([0, 1, 2, 3].map((i) => proposed('dan', i))).toEqual([
    ...Array<string>(3).fill('DONE OK'),
    'REFUSED GOVERNANCE_PROPOSALS_CAP',
  ]);
  const invitation = (i: number): Uint8Array =>
    chain.sign({ ...configProposal([newcomer(`guest-${i}`)], `guest-${i}`), org: ALPHA, member: 'ann' });
  chain.block(...Array.from({ length: 10 }, (_, i) => invitation(i)));
  expect(open(chain)).toHaveLength(OPEN_PER_ORG_MAX + 3 + 10);
});

test('the search for a lost race reads no more for a repeated refusal when more proposals are open', () => {
  const chain = alone().ready();
  const reads = (more: number): number => {
    const names = Array.from({ length: more }, (_, i) => `object-${more}-${i}`);
    chain.block(...names.map((name) => chain.attest(changeOf(name, { name }), 'alpha')));
    let count = 0;
    const reader = new DocumentReader({ get: (key: string) => chain.app.stateGet(key) });
    const docs: ReadDocuments = {
      get: (key) => {
        count += 1;
        return reader.get(key);
      },
      derived: (derive) => reader.derived(derive),
    };
    lostRace(docs, sha256, attributesOf());
    count = 0;
    lostRace(docs, sha256, attributesOf());
    return count;
  };
  refuse(chain, 'repeated');
  expect(reads(3)).toBe(reads(30));
});
