import { beforeEach, describe, expect, test } from 'vitest';
import { APP_VERSION_NEWEST } from '../../../../src/ledger/app-version.ts';
import { observerKey } from '../../../../src/modules/admission/state-keys.ts';
import { RELEASED_MAX } from '../../../../src/schema/limits.ts';
import { missingChanges } from '../../../../src/replica/missing-changes.ts';
import { stateDocument } from '../../../../src/replica/state-document.ts';
import type { ClusterId, OrgId, ValidatorId } from '../../../../src/types/brand.ts';
import type { ClusterRecord } from '../../../../src/types/chain.ts';
import type { ProposedChange } from '../../../../src/modules/proposals/types.ts';
import { proposeRelease } from './releasing.ts';
import { codeOf, leading, SPEC } from '../admission/results/results.ts';
import {
  CLUSTER,
  genesisOf,
  hashOf,
  notPersisted,
  persisted,
  signerOf,
  TestChain,
} from '../../state-machine/test-chain.ts';
import { RELEASES_KEY, type Released } from '../../../../src/modules/proposals/state-keys.ts';

const SHOP = 'shop' as ClusterId;
const MINUTE_MS = 60_000;

/** Two clusters, in which production needs two votes and development one. */
function newChain(appVersion = APP_VERSION_NEWEST): TestChain {
  const dev = { ...SPEC, match: [{ namespaces: ['dev-*'] }], require: { approvals: 1 } };
  const policies = [
    { name: 'development', spec: dev },
    { name: 'production', spec: SPEC },
  ];
  const genesis = genesisOf({ appVersion, policies: policies as never });
  const record = genesis.clusters[0] as ClusterRecord;
  const chain = new TestChain({ ...genesis, clusters: [record, { ...record, name: SHOP }] }).ready();
  chain.run({ kind: 'cluster-key', node: 'alpha' as ValidatorId, cluster: SHOP, keyId: hashOf('cluster key') });
  return chain;
}

/** The image that an object of each cluster gets. */
const to = (cluster: ClusterId, image: string, namespace = 'prod-web'): ProposedChange =>
  leading({ to: image }, { cluster, namespace });

let chain: TestChain;
beforeEach(() => {
  chain = newChain();
});

const release = (changes: readonly ProposedChange[], replaces: readonly number[] = []): string =>
  proposeRelease(chain, changes, { replaces });

const listed = (): readonly Released[] => stateDocument(chain.app, RELEASES_KEY) ?? [];

/** All have the bodies, and these organisations approve. */
function vote(ids: readonly number[], orgs: readonly string[] = ['beta', 'gamma']): void {
  for (const id of ids) {
    chain.held(id);
    for (const org of orgs) expect(chain.vote(org, id)).toBe('DONE OK');
  }
}

describe('a release for several clusters', () => {
  test('is approved in all of them at the same time, and changes nothing before', () => {
    expect(release([to(CLUSTER, 'v2'), to(SHOP, 'v2')])).toBe('DONE OK');
    vote([1]);
    vote([2], ['beta']);
    expect([chain.state(1), chain.state(2)]).toEqual(['OPEN OPEN', 'OPEN OPEN']);
    for (const [i, cluster] of [CLUSTER, SHOP].entries())
      expect(codeOf(chain, to(cluster, 'v2'))).toBe(`REFUSED ${i + 1}`);

    expect(chain.vote('gamma', 2)).toBe('DONE OK');
    expect([chain.state(1), chain.state(2)]).toEqual(['APPROVED READY', 'APPROVED READY']);
    for (const [i, cluster] of [CLUSTER, SHOP].entries())
      expect(codeOf(chain, to(cluster, 'v2'))).toBe(`ADMITTED ${i + 1}`);
  });

  test('waits for the bodies of each cluster', () => {
    release([to(CLUSTER, 'v2'), to(SHOP, 'v2')]);
    for (const org of ['beta', 'gamma']) for (const id of [1, 2]) chain.vote(org, id);
    chain.held(1);
    expect(chain.proposal(1).state).toBe('OPEN');
    chain.held(2);
    expect([chain.proposal(1).state, chain.proposal(2).state]).toEqual(['APPROVED', 'APPROVED']);
  });

  test.each<[string, string, () => unknown]>([
    ['rejected', 'REJECTED', () => ['beta', 'gamma'].map((org) => chain.vote(org, 2, { choice: 'reject' }))],
    ['withdrawn', 'WITHDRAWN', () => chain.withdraw('alpha', 2)],
    ['not decided in time', 'REJECTED', () => chain.advance(25 * 60 * MINUTE_MS).block()],
  ])('that is %s in one cluster ends in all', (how, state, end) => {
    release([to(CLUSTER, 'v2'), to(SHOP, 'v2')]);
    vote([1]);
    chain.held(2);
    end();
    expect([chain.proposal(1).state, chain.proposal(2).state]).toEqual([state, state]);
    // A rejection by ballots stands, so the refusal names it and opens no proposal.
    expect(codeOf(chain, to(CLUSTER, 'v2'))).toBe(how === 'rejected' ? 'REFUSED 2' : 'REFUSED 3');
  });

  test('counts no vote of a frozen key in any of its clusters', () => {
    release([to(CLUSTER, 'v2'), to(SHOP, 'v2')]);
    for (const id of [1, 2]) chain.held(id).vote('gamma', id);
    chain.vote('beta', 1, { member: 'bob' });
    chain.vote('beta', 1, { choice: 'reject' });
    chain.vote('beta', 2);
    const { publicKey: key } = signerOf('ann of beta');
    const ann = { org: 'beta' as OrgId, member: 'ann' };
    expect(chain.verdict({ kind: 'key-freeze', ...ann, who: 'ann', key })).toBe('DONE OK');
    expect([chain.proposal(1).state, chain.proposal(2).state]).toEqual(['OPEN', 'OPEN']);
  });

  test('can still be stopped in a cluster that has not begun', () => {
    release([to(CLUSTER, 'v2'), to(SHOP, 'v2')]);
    vote([1, 2]);
    expect(codeOf(chain, to(CLUSTER, 'v2'))).toBe('ADMITTED 1');
    chain.vote('beta', 2, { choice: 'reject', sequence: 2 });
    expect([chain.state(1), chain.state(2)]).toEqual(['APPROVED RESERVED', 'APPROVED REVOKED']);
  });

  test('that has begun is stopped only in the cluster of the ballot', () => {
    release([to(CLUSTER, 'v2'), to(SHOP, 'v2')]);
    vote([1, 2]);
    chain.review(to(CLUSTER, 'v2'));
    chain.vote('beta', 1, { choice: 'reject', sequence: 2 });
    expect([chain.proposal(1).stop?.by, chain.state(2)]).toEqual(['beta/ann', 'APPROVED READY']);
    chain.withdraw('alpha', 2);
    expect(chain.review(to(SHOP, 'v2')).result.code).toBe('GOVERNANCE_VOTES_REQUIRED');
  });

  test('is listed with its clusters, and recorded under each of its proposals', () => {
    release([to(CLUSTER, 'v2'), to(SHOP, 'v2')]);
    expect(listed()).toEqual([
      { cluster: CLUSTER, proposal: 1 },
      { cluster: SHOP, proposal: 2 },
    ]);
    const leaf = chain.proposal(1).openedLeaf;
    for (const id of ['1', '2']) expect(chain.source.indexes).toContainEqual(['proposal', id, leaf]);
  });

  test('stays listed while later ones change nothing', () => {
    release([to(CLUSTER, 'v2'), to(SHOP, 'v2')]);
    vote([1, 2]);
    for (const cluster of [CLUSTER, SHOP]) chain.review(to(cluster, 'v2'));
    for (let i = 0; i < RELEASED_MAX / 2; i += 1) {
      release([to(CLUSTER, `w${i}`), to(SHOP, `w${i}`)]);
      chain.withdraw('alpha', 3 + 2 * i);
    }
    const ids = listed().map(({ proposal }) => proposal);
    expect([ids.length, ...ids.slice(0, 3)]).toEqual([RELEASED_MAX, 1, 2, 5]);
  });

  test('is missing in a cluster until it is applied there, also when its approval has ended', () => {
    const missing = (): unknown =>
      missingChanges(chain.app).map(({ cluster, state, count }) => [cluster, state, count]);
    release([to(CLUSTER, 'v2'), to(SHOP, 'v2')]);
    expect(missing()).toEqual([[CLUSTER, 'voting', 1], [SHOP, 'voting', 1]]); // prettier-ignore
    vote([1, 2]);
    const { leaf } = chain.review(to(CLUSTER, 'v2'));
    for (const node of ['beta', 'gamma'] as ValidatorId[])
      chain.run({ kind: 'observation', node, cluster: CLUSTER, sequence: 0, results: [persisted(leaf)] });
    expect(missing()).toEqual([[SHOP, 'waiting', 1]]);
    chain.advance(120 * MINUTE_MS).block();
    expect(missing()).toEqual([[SHOP, 'expired', 1]]);
    release([to(CLUSTER, 'v3'), to(SHOP, 'v3')]);
    vote([3, 4]);
    expect(missing()).toEqual([[CLUSTER, 'waiting', 1], [SHOP, 'waiting', 1]]); // prettier-ignore
  });

  test('names each cluster once', () => {
    expect(() => release([to(SHOP, 'v2'), to(SHOP, 'v3')])).toThrow(
      expect.objectContaining({ code: 'CODEC_SCHEMA' }) as Error,
    );
  });

  test('needs version 5 of the rules', () => {
    chain = newChain(4);
    expect(release([to(CLUSTER, 'v2'), to(SHOP, 'v2')])).toBe('LEDGER_RULES');
  });
});

describe('the next release', () => {
  beforeEach(() => {
    release([to(CLUSTER, 'v2'), to(SHOP, 'v2')]);
    vote([1, 2]);
    chain.review(to(CLUSTER, 'v2'));
  });

  test('replaces the last one where it was not applied, once it is approved', () => {
    release([to(CLUSTER, 'v3'), to(SHOP, 'v3')], [1, 2]);
    expect(chain.app.evaluate(to(SHOP, 'v2')).kind).toBe('approved');
    vote([3, 4]);
    expect(chain.proposal(2)).toMatchObject({ unused: 'REVOKED', endCode: 'GOVERNANCE_RELEASE_REPLACED' });
    expect(codeOf(chain, to(SHOP, 'v3'))).toBe('ADMITTED 4');
    expect(codeOf(chain, to(SHOP, 'v2'))).toBe('REFUSED 5');
  });

  test('may repeat changes of the last one, and does not take them away if it is rejected', () => {
    release([to(CLUSTER, 'v3'), to(SHOP, 'v2')], [1, 2]);
    expect(chain.withdraw('alpha', 3)).toBe('DONE OK');
    expect(chain.app.evaluate(to(SHOP, 'v2'))).toEqual({ kind: 'approved', proposal: 2 });

    release([to(CLUSTER, 'v3'), to(SHOP, 'v2')], [1, 2]);
    vote([5, 6]);
    expect(codeOf(chain, to(SHOP, 'v2'))).toBe('ADMITTED 6');
  });

  test('is not outdated when a cluster catches up with the last one during the vote', () => {
    release([to(CLUSTER, 'v3'), to(SHOP, 'v3')], [1, 2]);
    expect(codeOf(chain, to(SHOP, 'v2'))).toBe('ADMITTED 2');
    // A tool may request the next one too early.
    expect(codeOf(chain, to(SHOP, 'v3'))).toBe('REFUSED 4');
    vote([3, 4]);
    expect(codeOf(chain, to(SHOP, 'v3'))).toBe('ADMITTED 4');
  });

  test('may go back, also where the last one never arrived', () => {
    release([to(CLUSTER, 'v1')], [1, 2]);
    vote([3]);
    expect(codeOf(chain, to(CLUSTER, 'v1'))).toBe('ADMITTED 3');
    expect(chain.state(2)).toBe('APPROVED REVOKED');
  });

  test('can be applied although a quota refused the same change of the last one just before', () => {
    const same = to(SHOP, 'v2');
    expect(codeOf(chain, same)).toBe('ADMITTED 2');
    release([to(CLUSTER, 'v3'), same], [1, 2]);
    vote([3, 4]);
    expect(codeOf(chain, same)).toBe('ADMITTED 4');
  });

  test('cannot end what needed votes under other policies', () => {
    release([to(CLUSTER, 'v3', 'dev-web'), to(SHOP, 'v3', 'dev-web')], [1, 2]);
    vote([3, 4], ['beta']);
    expect([chain.proposal(4).state, chain.state(2)]).toEqual(['APPROVED', 'APPROVED READY']);
  });
});

describe('an observer', () => {
  const say = (sees?: boolean, results = [notPersisted(0)]): string => {
    const node = 'beta' as ValidatorId;
    const sequence = chain.app.observationSequence(CLUSTER, node) + 1;
    const sight = sees === undefined ? {} : { sees };
    return chain.verdict({ kind: 'observation', node, cluster: CLUSTER, sequence, results, ...sight });
  };
  const stored = (): unknown =>
    JSON.parse(Buffer.from(chain.app.stateGet(observerKey(CLUSTER, 'beta')) as Uint8Array).toString());

  test('says whether it sees the cluster, and other reports keep this', () => {
    say();
    expect(stored()).toEqual({ sequence: 0 });
    say(true, []);
    const sight = { sees: true, atMs: chain.app.info().timeMs };
    chain.advance(MINUTE_MS);
    say();
    expect(stored()).toEqual({ sequence: 2, sight });
  });

  test('cannot say so under older rules', () => {
    chain = newChain(4);
    expect(say(true)).toBe('LEDGER_RULES');
  });
});
