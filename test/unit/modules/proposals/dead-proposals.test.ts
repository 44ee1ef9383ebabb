import { describe, expect, test } from 'vitest';
import type { Hash } from '../../../../src/types/brand.ts';
import { alone, changeOf, persisted, type ChainOptions } from '../../state-machine/test-chain.ts';
import { NOON, GovernedObject } from '../admission/results/governed-object.ts';
import { SPEC } from '../admission/results/results.ts';
import { emergencyGenesis, HOUR_MS, openBreakGlass } from '../emergency/acts.ts';

const DAY_MS = 24 * HOUR_MS;
const [V1, V2, V3] = [{ image: '1' }, { image: '2' }, { image: '3' }];

function governed(binding = 'result', more: ChainOptions = {}): GovernedObject {
  const policies = [{ name: 'production', spec: { ...SPEC, binding } }];
  const genesis = emergencyGenesis({ policies, params: { proposalRetentionMs: 30 * DAY_MS }, ...more });
  return new GovernedObject({ chain: alone(genesis).ready() });
}

describe('an overtaken proposal', () => {
  test.each(['result', 'diff', 'strict'])('closes with the binding %s, whoever opened it', (binding) => {
    for (const old of [null, V1]) {
      const web = governed(binding).put(old);
      web.request(V2);
      web.propose(old, { image: 'other' });
      web.voted(V3);
      expect(web.chain.app.liveProposals()).toEqual([]);
      expect(web.chain.proposal(2)).toMatchObject({ state: 'SUPERSEDED', endCode: 'GOVERNANCE_OBJECT_CHANGED' });
    }
  });

  test('stays open under rules 7', () => {
    const web = governed('result', { appVersion: 7 }).put(V1);
    web.request(V2);
    web.voted(V3);
    expect(web.chain.proposal(1).state).toBe('OPEN');
  });

  test.each(['votes', 'break-glass'])('closes only when f+1 observers saw the change by %s stored', (by) => {
    const web = governed().put(V1);
    const { chain } = web;
    web.request(V2);
    if (by === 'votes') web.approve(web.request(V3).proposal);
    // It must stay open, because its end closes the member's refusals.
    else openBreakGlass(chain, 2);
    const { leaf } = chain.review(web.change(V1, V3));
    const states = ['beta', 'beta', 'gamma'].map((node) => {
      chain.observe(node, [persisted(leaf, web.uid)]);
      return chain.proposal(1).state;
    });
    expect(states).toEqual(['OPEN', 'OPEN', 'SUPERSEDED']);
  });

  test('is not one that a restart, a free write, a lost write or a patch of other fields has passed', () => {
    const web = governed();
    web.voted(V1);
    const waiting = web.request(V2).proposal;
    web.voted({ ...V1, restartedAt: NOON });
    web.control({ hash: 'a' });
    web.approve(web.request(V3).proposal);
    web.request(V3, { isStored: false });
    web.pass(70_000);
    web.approve(waiting);
    expect(web.patch(V2)).toBe(true);

    const patched = governed('diff').put(V1);
    patched.request(V2);
    patched.voted({ ...V1, team: 'a' });
    expect(patched.chain.proposal(1).state).toBe('OPEN');
  });

  test('keeps its other changes, until their namespace is deleted', () => {
    const web = governed().put(V1);
    const { chain } = web;
    chain.propose('alpha', [changeOf('other'), web.change(V1, V2)]);
    web.voted(V3);
    expect(chain.proposal(1)).toMatchObject({ state: 'OPEN', overtaken: [1] });
    const gone = changeOf('gone', {
      operation: 'DELETE',
      group: '',
      resource: 'namespaces',
      name: 'prod-web',
      user: 'ann@alpha',
    });
    web.approve(chain.review(gone).result.proposal);
    const { leaf } = chain.review(gone);
    for (const node of ['beta', 'gamma']) chain.observe(node, [persisted(leaf)]);
    expect(chain.proposal(1).state).toBe('SUPERSEDED');
  });

  test.each([
    ['web-7h2g9tk5bm', 'SUPERSEDED'],
    ['web-production', 'OPEN'],
  ])('that also creates the ConfigMap %s is %s', (name, state) => {
    const web = governed().put(V1);
    const config = changeOf('config', { operation: 'CREATE', group: '', resource: 'configmaps', name });
    web.chain.propose('alpha', [config, web.change(V1, V2)]);
    web.voted(V3);
    expect(web.chain.proposal(1).state).toBe(state);
  });

  test('loses an approval that can no longer count', () => {
    const web = governed().put(V1);
    web.approve(web.request(V2).proposal);
    web.voted(V3);
    expect(web.chain.state(1)).toBe('APPROVED REVOKED');
  });

  test('for the configuration closes when another one replaces the same version', () => {
    const { chain } = governed();
    for (const name of ['one', 'one', 'two'])
      chain.configure('alpha', [{ type: 'policy-put', name, spec: SPEC, replaces: null }]);
    for (const org of ['alpha', 'beta', 'gamma']) chain.vote(org, 2);
    expect([1, 2, 3].map((id) => chain.state(id))).toEqual(['SUPERSEDED', 'EXECUTED', 'OPEN']);
  });
});

describe('a rejection', () => {
  const retry = (web: GovernedObject): string => web.request({ ...web.live, ...V2 }, { user: 'flux' }).code;

  /** Nobody has claimed proposal 1. */
  function rejected(binding?: string): GovernedObject {
    const web = governed(binding).put(V1);
    retry(web);
    web.chain.held(1);
    for (const org of ['beta', 'gamma', 'delta']) web.chain.vote(org, 1, { choice: 'reject' });
    return web;
  }

  test.each(['result', 'diff', 'strict'])(
    'stands for seven days with the binding %s, whatever the retries',
    (binding) => {
      const web = rejected(binding);
      web.pass(6 * DAY_MS);
      expect(retry(web)).toBe('GOVERNANCE_REJECTED');
      expect(web.chain.app.refusedOpenProposal(web.change(V1, V2))?.proposal.id).toBe(1);
      web.pass(DAY_MS);
      expect(retry(web)).toBe('GOVERNANCE_VOTES_REQUIRED');
      expect(web.chain.proposal(2).rejections).toEqual([1]);
    },
  );

  test('outlasts free writes, other proposals and a withdrawal, but not an approval', () => {
    const web = rejected();
    for (let i = 0; i < 10; i += 1) web.control({ hash: `${i}` });
    web.request(V3);
    web.chain.withdraw('alpha', web.propose(V1, V2) ?? 0);
    expect(retry(web)).toBe('GOVERNANCE_REJECTED');
    web.approve(web.propose(V1, V2));
    expect(retry(web)).toBe('OK');
    web.request(V1, { user: 'dana' });
    expect([2, 3, 4, 5].map((id) => web.chain.proposal(id).rejections)).toEqual([[1], [1], [1], undefined]);
  });

  test('outlasts the approval of another change whose proposer states its digest as a target', () => {
    const web = rejected();
    const object = web.change(V1, V2).digest.result as Hash;
    web.chain.propose('alpha', [changeOf('other')], { targets: [{ change: 0, object, namespace: '', needs: 'base' }] });
    web.approve(2);
    expect(retry(web)).toBe('GOVERNANCE_REJECTED');
  });

  test('is neither a missed deadline nor abstention', () => {
    const web = governed().put(V1);
    web.chain.held(web.request(V2).proposal ?? 0).vote('beta', 1, { choice: 'reject' });
    web.pass(2 * DAY_MS);
    web.chain.held(web.request(V2).proposal ?? 0);
    for (const org of ['beta', 'gamma']) web.chain.vote(org, 2, { choice: 'abstain' });
    expect(web.request(V2).proposal).toBe(3);
  });

  test('does not stop break-glass, and leaves the state with its proposal', () => {
    const web = rejected();
    const keys = [`rejected/${web.change(V1, V2).digest.result}`, 'proposal/1/targets'];
    const stored = (): readonly string[] => keys.filter((key) => web.chain.app.stateGet(key) !== undefined);
    openBreakGlass(web.chain);
    expect([web.admits(V2), stored()]).toEqual([true, keys]);
    web.pass(31 * DAY_MS);
    expect(stored()).toEqual([]);
  });
});
