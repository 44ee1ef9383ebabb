import { expect, test } from 'vitest';
import { PendingDecisions } from '../../../../src/observer/persistence/pending-decisions.ts';
import type { Hash, OrgId } from '../../../../src/types/brand.ts';
import { SINCE_VERSION } from '../../../../src/types/rules.ts';
import { approve } from '../../modules/admission/results/results.ts';
import { alone, changeOf, CLUSTER, notPersisted, persisted } from '../../state-machine/test-chain.ts';
import { DecidedChain, Node } from '../../replica/snapshot/snapshot-fixture.ts';
import { emergencyGenesis, openBreakGlass } from '../../modules/emergency/acts.ts';

test('the body of a pending change is searched for once at a time, and again if nobody had it', async () => {
  const chain = alone().ready();
  const change = changeOf('v2', { user: 'ann@alpha' });
  const id = chain.review(change).result.proposal ?? 0;
  chain.held(id);
  for (const org of ['beta', 'gamma']) chain.vote(org, id);
  const { leaf } = chain.review(change);
  const decided = new DecidedChain(chain);
  decided.note();
  const { store, app: reader } = await Node.of(decided);
  const searches: ((answer: Promise<Uint8Array | undefined> | undefined) => void)[] = [];
  const findBody = (_hash: Hash): Promise<Uint8Array | undefined> => new Promise((resolve) => searches.push(resolve));
  const pending = new PendingDecisions({ cluster: CLUSTER, org: 'alpha' as OrgId, reader, store, findBody });
  const list = async (): Promise<unknown> => {
    await new Promise(setImmediate);
    return [pending.list().map(({ decision, body }) => [decision, body]), searches.length];
  };
  await list();
  expect(await list()).toEqual([[[leaf, undefined]], 1]);
  searches[0]?.(undefined);
  expect(await list()).toEqual([[[leaf, undefined]], 2]);
  // For example because the store is closed.
  searches[1]?.(Promise.reject(new Error('closed')));
  expect(await list()).toEqual([[[leaf, undefined]], 3]);
  const body = new Uint8Array([1]);
  searches[2]?.(Promise.resolve(body));
  expect(await list()).toEqual([[[leaf, body]], 3]);
});

test('a change by break-glass that overtakes a proposal is pending for the observers that have not seen it stored', async () => {
  const chain = alone(emergencyGenesis()).ready();
  chain.review(changeOf('waiting'));
  openBreakGlass(chain);
  const { leaf } = chain.review(changeOf('repair', { user: 'ann@alpha' }));
  chain.observe('beta', [persisted(leaf)]);
  const decided = new DecidedChain(chain);
  decided.note();
  const { store, app: reader } = await Node.of(decided);
  const deps = { cluster: CLUSTER, reader, store, findBody: () => Promise.resolve(undefined) };
  const lists = ['alpha', 'beta'].map((org) => new PendingDecisions({ ...deps, org: org as OrgId }).list());
  expect(lists).toMatchObject([[{ decision: leaf, isEmergency: true }], []]);
});

test("a bystander's request stays pending after a deployer has taken over", async () => {
  const chain = alone({ appVersion: SINCE_VERSION.rights }).ready();
  const creation = (user: string) => changeOf('job', { operation: 'CREATE', user, uid: user });
  approve(chain, creation('ann@alpha'));
  const [hers, his] = [chain.review(creation('dana')).leaf, chain.review(creation('ann@alpha')).leaf];
  chain.observe('beta', [notPersisted(hers)]);
  const decided = new DecidedChain(chain);
  decided.note();
  const { store, app: reader } = await Node.of(decided);
  const deps = { cluster: CLUSTER, reader, store, findBody: () => Promise.resolve(undefined) };
  const lists = ['alpha', 'beta'].map((org) => new PendingDecisions({ ...deps, org: org as OrgId }).list());
  expect(lists).toMatchObject([[{ decision: his }, { decision: hers }], [{ decision: his }]]);
});
