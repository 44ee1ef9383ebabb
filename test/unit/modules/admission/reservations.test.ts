import { describe, expect, test } from 'vitest';
import { changeDigests } from '../../../../src/codec/change-digest.ts';
import { checkDetails, digestsOf } from '../../../../src/modules/proposals/details.ts';
import type { OrgId } from '../../../../src/types/brand.ts';
import type { ProposedChange } from '../../../../src/modules/proposals/types.ts';
import { approve, codeOf, leading, SPEC } from './results/results.ts';
import { decide } from '../committee/set-changes.ts';
import {
  alone,
  changeOf,
  CLUSTER,
  hashOf,
  notPersisted,
  persisted,
  sha256,
  type TestChain,
} from '../../state-machine/test-chain.ts';

const change = changeOf('v2', { user: 'ann@alpha' });

describe('a reservation', () => {
  test('allows no further review once another step of the same proposal has changed its object', () => {
    const chain = alone().ready();
    const next = changeOf('v3', { user: 'ann@alpha' });
    chain.propose('alpha', [change, next]);
    chain.held(1);
    for (const org of ['beta', 'gamma']) chain.vote(org, 1);
    expect([change, next, change].map((one) => chain.review(one).result.code)).toEqual([
      'OK',
      'OK',
      'GOVERNANCE_APPROVAL_IN_USE',
    ]);
  });

  test('allows further reviews up to the deadline of its approval', () => {
    const chain = alone().ready();
    const deadlineMs = chain.proposal(approve(chain, change)).deadlineExecutionMs!;
    chain.nowMs = deadlineMs - 1;
    expect([-1, 0, 1].map(() => chain.review(change).result.code)).toEqual(['OK', 'OK', 'GOVERNANCE_APPROVAL_IN_USE']);
  });

  test('ignores an observer who denies a change that it has seen stored', () => {
    const chain = alone().ready();
    approve(chain, change);
    const { leaf } = chain.review(change);
    for (const result of [persisted(leaf), notPersisted(leaf)]) chain.observe('beta', [result]);
    expect(chain.app.use(1, 0)).toMatchObject({ persistedBy: ['beta'], notPersistedBy: [] });
  });
});

test('a proposal gives way to a policy that came into force in the block that opened it', () => {
  const chain = alone().ready();
  const spec = { clusters: ['*'], match: [{}], require: { approvals: 3 } };
  chain.configure('alpha', [{ type: 'policy-put', name: 'all', spec, replaces: null }]);
  for (const org of ['alpha', 'beta']) chain.vote(org, 1);
  chain.block(chain.attest(change, 'alpha'), chain.sign(chain.ballot('gamma', 1)));
  expect(codeOf(chain, change)).toBe('REFUSED 3');
});

describe('refusals of one user', () => {
  const newChain = (): TestChain => alone({ policies: [{ name: 'production', spec: SPEC }] }).ready();
  const asked = (name: string, more: object = {}): ProposedChange =>
    leading({ to: name }, { name, user: 'ci', ...more });

  test('share no proposal with a request for a subresource', () => {
    const chain = newChain();
    expect([asked('web'), asked('api', { subresource: 'scale' })].map((one) => codeOf(chain, one))).toEqual([
      'REFUSED 1',
      'REFUSED 2',
    ]);
  });

  test('share no proposal if a vote has given the user to an organisation in between', () => {
    const chain = newChain();
    chain.review(asked('web'));
    const binding = { cluster: CLUSTER, user: 'ci', org: 'beta' as OrgId, member: null };
    decide(chain, [{ type: 'binding-put', binding, replaces: null }]);
    expect(codeOf(chain, asked('api'))).toBe('REFUSED 3');
  });

  test('share no proposal whose list would be larger than a megabyte', () => {
    const chain = newChain();
    const pathsOf = (part: number) => Array.from({ length: 8 }, (_, i) => `/${part}-${i}`.padEnd(2_000, 'k'));
    for (let i = 0; i < 66; i += 1) chain.review(asked(`part-${i}`, { paths: pathsOf(i) }));
    expect(chain.app.liveProposals()).toHaveLength(2);
  });

  test('that share a proposal have the old objects of all its changes among its terms', () => {
    const chain = newChain();
    for (const name of ['web', 'api']) {
      const { attributes, commitment: without, ...rest } = asked(name);
      const commitment = { ...without, base: hashOf(`old ${name}`) };
      const digest = changeDigests(sha256, attributes, commitment);
      expect(codeOf(chain, { ...rest, attributes, commitment, digest })).toBe('REFUSED 1');
    }
    const details = chain.app.gatheredDetails(1)!;
    expect(() =>
      checkDetails(chain.proposal(1), digestsOf(details, sha256), details, chain.policies(), sha256),
    ).not.toThrow();
  });
});
