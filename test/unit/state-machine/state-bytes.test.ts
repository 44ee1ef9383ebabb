import { expect, test } from 'vitest';
import type { ValidatorId } from '../../../src/types/brand.ts';
import type { ProposedChange } from '../../../src/modules/proposals/types.ts';
import { findingBy } from '../modules/findings/findings.ts';
import { approve, leading, SPEC } from '../modules/admission/results/results.ts';
import { decide, rotation, settled } from '../modules/committee/set-changes.ts';
import { alone, changeOf, CLUSTER, hashOf, notPersisted, persisted, type TestChain } from './test-chain.ts';

const MINUTE_MS = 60_000;
const DEPLOYMENTS = {
  clusters: ['*'],
  match: [{ resources: [{ group: 'apps', resource: 'deployments' }], namespaces: ['prod-*'] }],
  require: { approvals: 2 },
};

function closeEpoch(chain: TestChain): void {
  const epoch = chain.app.epoch()?.from;
  if (epoch === undefined) return;
  for (const node of ['alpha', 'beta', 'gamma'])
    chain.run({ kind: 'epoch', node: node as ValidatorId, epoch, act: 'closed' });
}

function use(chain: TestChain, change: ProposedChange, result: typeof notPersisted = persisted): void {
  const { leaf } = chain.review(change);
  for (const node of ['beta', 'gamma']) chain.observe(node, [result(leaf)]);
}

/** What every version can do: votes, uses, a withdrawal, a new key of a node, a finding. */
function approvals(chain: TestChain): void {
  const change = changeOf('v2', { user: 'ann@alpha' });
  approve(chain, change);
  use(chain, change, notPersisted);
  use(chain, change);
  chain.block(
    chain.attest(changeOf('v2', { namespace: 'dev' }), 'alpha', { notAfterMs: chain.advance(1_000).nowMs + MINUTE_MS }),
  );
  for (let i = 0; i < 2; i += 1) {
    chain.propose('alpha', [changeOf('v3')]);
    chain.withdraw('alpha', chain.app.liveProposals().at(-1)!.id);
  }
  decide(chain, [{ type: 'policy-put', name: 'second', spec: { ...DEPLOYMENTS, clusters: ['shop'] }, replaces: null }]);
  closeEpoch(chain);
  chain.run(rotation(chain, 'delta', 'tls'));
  settled(chain);
  for (const node of ['alpha', 'beta']) {
    const hooks = [{ name: 'hook-0', hash: hashOf('entry'), client: hashOf('client') }];
    chain.run({
      kind: 'guard-seen',
      node: node as ValidatorId,
      cluster: CLUSTER,
      sequence: 1,
      hooks,
      throughVersion: '40',
    });
    chain.run(findingBy(node));
  }
}

/** Releases, a rollback, writes without votes, and a hook. */
function results(chain: TestChain): void {
  const hook = { name: 'hook' };
  const deletion = leading({ to: 'nothing', passing: true }, { ...hook, operation: 'DELETE', uid: 'uid-2' });
  for (const change of [leading({ to: 'v1' }), leading({ to: 'v2' })]) {
    approve(chain, change);
    use(chain, change);
  }
  chain.review(leading({ to: 'v1' }));
  chain.advance(10 * MINUTE_MS).review(leading({ to: 'a fix' }, { user: 'admin' }));
  chain.review(leading({ to: 'five' }, { user: 'admin', subresource: 'scale' }));
  chain.review(leading({ to: 'a map' }, { group: '', resource: 'configmaps' }));
  approve(chain, leading({ to: 'v1', passing: true }, hook));
  chain.propose('alpha', [deletion]);
  const { id } = chain.app.liveProposals().at(-1)!;
  chain.held(id);
  for (const org of ['beta', 'gamma']) chain.vote(org, id);
  for (const change of [leading({ to: 'v1', passing: true }, hook), deletion, deletion]) chain.review(change);
}

// Nodes of different releases execute the same blocks, so a document that one of them writes in vain would split the chain. The hashes are those of
// release 94f669a. After a change of the scenario or of its fixtures, compute them again with that release.
test.each([
  [1, '4a558f8903c92d64'],
  [2, '12dc5ce7d591feea'],
  [3, '61a504b856370441'],
  [4, '2d772dfba66077c9'],
  [5, 'f37a3f75dcfca59e'],
  [6, '298dd64440a1a7e0'],
])('P9 blocks of version %i lead to the same state as ever, byte for byte', (appVersion, expected) => {
  const hasResults = appVersion >= 3;
  const spec = hasResults ? { ...SPEC, match: DEPLOYMENTS.match } : DEPLOYMENTS;
  const chain = alone({ appVersion, policies: [{ name: 'production', spec }] }).ready();
  approvals(chain);
  if (hasResults) results(chain);
  chain.review(
    changeOf('gone', { operation: 'DELETE', group: '', resource: 'namespaces', namespace: 'dev', name: 'dev' }),
  );
  for (const minutes of [2, 10, 120, 31 * 24 * 60, 31 * 24 * 60]) chain.advance(minutes * MINUTE_MS).block();
  expect(hashOf(chain.blocks.map(({ block }) => block.header.appHash).join()).slice(0, 16)).toBe(expected);
});
