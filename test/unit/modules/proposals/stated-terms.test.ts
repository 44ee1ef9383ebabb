import { describe, expect, test } from 'vitest';
import { APP_VERSION_NEWEST } from '../../../../src/ledger/app-version.ts';
import { digestsOf, encodeDetails, hashOfDetails, policiesOf } from '../../../../src/modules/proposals/details.ts';
import { isRevealed } from '../../../../src/modules/tasks/task.ts';
import { stateDocument } from '../../../../src/replica/state-document.ts';
import type { ClusterId, OrgId } from '../../../../src/types/brand.ts';
import type { ProposalPayload, ProposedChange } from '../../../../src/modules/proposals/types.ts';
import { removal } from '../committee/member-keys.ts';
import { proposeRelease } from './releasing.ts';
import { leading, SPEC } from '../admission/results/results.ts';
import { alone, genesisOf, hashOf, persisted, sha256, type TestChain } from '../../state-machine/test-chain.ts';
import { RELEASES_KEY } from '../../../../src/modules/proposals/state-keys.ts';

const policies = [{ name: 'production', spec: SPEC }];
const newChain = (appVersion = APP_VERSION_NEWEST): TestChain => alone({ appVersion, policies }).ready();
const change = leading({ to: 'v2' });

function partOf(chain: TestChain, changes: readonly ProposedChange[]) {
  const details = chain.details(changes);
  return {
    cluster: details.cluster,
    title: 'title',
    details: hashOfDetails(encodeDetails(details), sha256),
    digests: digestsOf(details, sha256),
    policies: policiesOf(details, chain.policies(), sha256),
  };
}

/** A proposal of beta, with what its plugin states about it. */
function propose(chain: TestChain, stated: Partial<ProposalPayload>): string {
  const author = { org: 'beta' as OrgId, member: 'ann', nonce: `n${chain.blocks.length}`, reason: '' };
  return chain.verdict({ kind: 'proposal', ...author, ...partOf(chain, [change]), config: [], ...stated });
}

describe('a proposer who states', () => {
  test('that the object of another proposal has changed is believed only if the log shows it', () => {
    const chain = newChain(5);
    chain.propose('alpha', [change]);
    const { group, resource, namespace, name, operation, uid, options } = change.attributes;
    const outdated = [{ group, resource, namespace, name, operation, uid, options, result: change.commitment.result! }];
    expect(propose(chain, { outdated })).toBe('REFUSED GOVERNANCE_PROPOSAL_EXISTS');
    chain.review(leading({ to: 'a fix' }, { user: 'admin' }));
    expect(propose(chain, { outdated })).toBe('DONE OK');
  });

  test.each([
    [0, 'DONE OK'],
    [1, 'REFUSED GOVERNANCE_REVIEWS'],
  ])('a review for change %i of one is answered %s', (index, verdict) => {
    const reviews = [{ change: index, object: hashOf('web'), base: hashOf('v1'), result: hashOf('v2') }];
    expect(propose(newChain(), { reviews })).toBe(verdict);
  });

  test.each([
    [1, 'DONE OK'],
    [2, 'REFUSED GOVERNANCE_TASK'],
  ])('a task with %i Jobs for its second cluster is answered %s', (length, verdict) => {
    const genesis = genesisOf({ policies });
    const cluster = 'shop' as ClusterId;
    const shop = { ...genesis.clusters[0]!, name: cluster, hooks: [{ name: 'hook', orgs: ['beta' as OrgId] }] };
    const chain = alone({ ...genesis, clusters: [...genesis.clusters, shop] });
    const jobs = Array.from({ length }, (_, i) => leading({ to: 'job' }, { cluster, name: `job-${i}` }));
    expect(propose(chain, { release: { also: [partOf(chain, jobs)], replaces: [], task: true } })).toBe(verdict);
  });
});

test('P9 a proposal for the configuration has no reviews among its terms', () => {
  const chain = newChain();
  chain.configure('alpha', [removal(chain, 'beta', 'eve')]);
  expect(chain.proposal(1)).not.toHaveProperty('reviews');
});

test.each([
  [2, 600_000, false],
  [3, 599_999, false],
  [3, 600_000, true],
])('with %i of four results sealed for %i ms, a task reveals them: %s', (count, ms, isOpen) => {
  const sealed = { org: 'beta' as OrgId, seal: hashOf('seal'), atMs: 0 };
  const parts = [0, 1, 2, 3].map((i) => ({ cluster: `c${i}`, proposal: i, ...(i < count && { sealed }) }));
  expect(isRevealed({ title: '', openedMs: 0, parts }, ms)).toBe(isOpen);
});

describe('releases', () => {
  function approve(chain: TestChain, id: number): void {
    chain.held(id);
    for (const org of ['beta', 'gamma']) expect(chain.vote(org, id)).toBe('DONE OK');
  }

  test('that have ended keep their reason when a later one that replaces them is approved', () => {
    const chain = newChain();
    proposeRelease(chain, [leading({ to: 'v1' })]);
    proposeRelease(chain, [change], { replaces: [1] });
    chain.withdraw('alpha', 1);
    approve(chain, 2);
    expect(chain.proposal(1)).toMatchObject({ state: 'WITHDRAWN', endCode: 'GOVERNANCE_WITHDRAWN' });
  });

  test('that were executed are not revoked by a later one', () => {
    const chain = newChain();
    proposeRelease(chain, [change]);
    proposeRelease(chain, [leading({ to: 'v3' })], { replaces: [1] });
    approve(chain, 1);
    const { leaf } = chain.review(change);
    for (const org of ['beta', 'gamma']) chain.observe(org, [persisted(leaf)]);
    const executed = chain.proposal(1);
    approve(chain, 2);
    expect(chain.proposal(1)).toEqual(executed);
  });

  test('may repeat a change of an open one without counting as a failed attempt', () => {
    const chain = newChain();
    proposeRelease(chain, [change]);
    proposeRelease(chain, [change], { replaces: [1] });
    expect(chain.proposal(2)).not.toHaveProperty('repeated');
  });

  test('are listed up to 100; then the oldest that never changed its cluster goes', () => {
    const chain = newChain();
    const listed = () => stateDocument(chain.app, RELEASES_KEY)!.map(({ proposal }) => proposal);
    proposeRelease(chain, [change]);
    approve(chain, 1);
    const { leaf } = chain.review(change);
    for (const org of ['beta', 'gamma']) chain.observe(org, [persisted(leaf)]);
    const ann = { org: 'beta' as OrgId, member: 'ann' };
    const release = { also: [], replaces: [] };
    const part = partOf(chain, [leading({ to: 'v3' })]);
    chain.block(
      ...Array.from({ length: 99 }, (_, i) => [
        chain.sign({ kind: 'proposal', ...ann, nonce: `r${i}`, reason: '', ...part, config: [], release }),
        chain.sign({ kind: 'withdrawal', ...ann, proposal: i + 2 }),
      ]).flat(),
    );
    expect(listed()).toHaveLength(100);
    proposeRelease(chain, [leading({ to: 'v4' })]);
    expect([listed().length, ...listed().slice(0, 2)]).toEqual([100, 1, 3]);
  });
});
