/** The committee's policy for mutators, as `propose govern` and `propose ungovern` keep it. */
import { expect, test } from 'vitest';
import { hasMutators } from '../../../../src/review/configuration/policies/cluster-wide.ts';
import {
  HARMLESS_MUTATORS,
  MUTATORS,
  namespacePolicy,
} from '../../../../src/review/configuration/policies/namespace-policy.ts';
import { attested, updateRequest } from '../chain-fixtures.ts';
import { cleanUp } from '../fake-terminal.ts';
import { begin } from './begin.ts';

cleanUp();

const VOTES = { approvals: 2, reason: 'SHOP' };
const exemptFromMutators = (user: string) => ({ users: [user], resources: MUTATORS.resources });

function oldPolicy(namespace: string, require: object, ...users: readonly string[]) {
  const { name, spec } = namespacePolicy(namespace, require);
  const { exclude } = spec as { readonly exclude: readonly object[] };
  return { name, spec: { ...spec, exclude: [...exclude, ...users.map(exemptFromMutators)] } };
}

test('P1: one vote moves the mutators of all namespaces to the committee, with the exemptions that all of them had', async () => {
  const { chain, decide, specOf } = begin({
    policies: [oldPolicy('prod-web', { approvals: 2 }, 'mesh', 'dev'), oldPolicy('shop', VOTES, 'mesh')],
  });
  const approved = chain.review(attested(updateRequest('v1', 'v2', 'ann@delta')).change).result.proposal ?? 0;
  chain.held(approved).vote('alpha', approved);
  chain.vote('beta', approved);
  const said = await decide('bank');
  expect(said).toContain('policy cluster-wide takes over');
  expect(said).not.toContain('narrower');
  expect(chain.policies().flatMap(({ name, spec }) => (hasMutators(spec) ? name : []))).toEqual(['cluster-wide']);
  expect(specOf('cluster-wide')?.exclude).toEqual([HARMLESS_MUTATORS, exemptFromMutators('mesh')]);
  expect(specOf('cluster-wide')?.require).toMatchObject({ approvals: 2, committee: true });
  expect(specOf('cluster-wide')?.require.reason).toBeUndefined();
  expect(specOf('prod-web')?.exclude.filter(({ users }) => users)).toEqual([]);
  expect(chain.state(approved)).toBe('APPROVED READY');
});

test('it warns until a namespace is enforced, holds in the clusters of the enforced ones, and ends with the last namespace', async () => {
  const { chain, decide, specOf } = begin({}, ({ clusters }) => ({
    clusters: [...clusters, { ...clusters[0], name: 'test' }],
  }));
  const reach = () => [specOf('cluster-wide')?.mode, specOf('cluster-wide')?.clusters];
  await decide('shop --mode warn');
  expect(reach()).toEqual(['warn', ['*']]);
  await decide('bank --cluster-name prod');
  expect(reach()).toEqual([undefined, ['prod']]);
  await decide('shop');
  expect(reach()).toEqual([undefined, ['*']]);
  await decide('shop', 'ungovern');
  expect(specOf('cluster-wide')).toBeDefined();
  await decide('bank', 'ungovern');
  expect(chain.policies()).toEqual([]);
});

test('on a chain of rules 11 the policy of the namespace keeps the mutators', async () => {
  const { chain, decide } = begin({ appVersion: 11 });
  await decide('shop');
  expect(chain.policies().map(({ name, spec }) => [name, hasMutators(spec)])).toEqual([['shop', true]]);
});

test('two proposals that both add it can be open at once', async () => {
  const { chain, propose, decide } = begin();
  const first = Number((await propose('shop')).out);
  await decide('bank');
  for (const org of ['alpha', 'beta', 'gamma']) chain.vote(org, first);
  chain.advance(1_000).block();
  expect(chain.policies().map(({ name }) => name)).toEqual(['bank', 'cluster-wide', 'shop']);
});
