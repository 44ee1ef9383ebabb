/** Whatever a planned brake stops, the refusal names a way on, and the chain accepts that way from the person it names. */
import { describe, expect, test } from 'vitest';
import { APP_VERSION_NEWEST } from '../../../src/ledger/app-version.ts';
import type { ProposedChange } from '../../../src/modules/proposals/types.ts';
import { admissionOutcome } from '../../../webhook/ledger/outcome.ts';
import { refusedAnswer } from '../../../webhook/refusal/answer.ts';
import { grantAccess, restart } from '../modules/access/grants.ts';
import { GovernedObject } from '../modules/admission/results/governed-object.ts';
import { emergencyGenesis, HOUR_MS, planBrake } from '../modules/emergency/acts.ts';
import { alone, hashOf, type TestChain } from '../state-machine/test-chain.ts';

const webAt = (appVersion = APP_VERSION_NEWEST): GovernedObject =>
  new GovernedObject({ chain: alone(emergencyGenesis({ appVersion })).ready() });

/** The text that kubectl shows for this request. */
function refusalOf(chain: TestChain, change: ProposedChange): string {
  const attestation = { ...change, admissionUid: '' };
  const { leaf, result } = chain.review(change);
  const committed = { kind: 'committed', result, leaf, height: 1, tx: hashOf('request') } as const;
  const outcome = admissionOutcome(chain.app, attestation, committed);
  if (outcome.kind !== 'refused') throw new Error(`the request is ${outcome.kind}`);
  const sender = chain.app.senderOf(change.attributes);
  return refusedAnswer(attestation, outcome, { ...chain.app.info(), sender }).refusal?.message ?? '';
}

const newest = (chain: TestChain): number => chain.app.liveProposals().at(-1)!.id;
const pass = (chain: TestChain, org: string, change: ProposedChange, brake: number): string =>
  chain.propose(org, [change], { body: { terms: { passesBrakes: [brake] } } });

const underAccess =
  (change: ProposedChange) =>
  ({ chain }: GovernedObject): ProposedChange => {
    grantAccess(chain);
    return change;
  };

/** Each prepares a right of ann of alpha, and returns a request that uses it. */
const RIGHTS: Record<string, (web: GovernedObject) => ProposedChange> = {
  'a restart under an access': underAccess(restart()),
  'a scaling under an access': underAccess(restart({ subresource: 'scale', paths: ['/spec/replicas'], scaleTo: 3 })),
  'the deletion of a Pod under an access': underAccess(restart({ operation: 'DELETE', group: '', resource: 'pods' })),
  'the way forward after a rollback': (web) => {
    web.voted({ image: 'v1' });
    web.voted({ image: 'v2' });
    web.request({ image: 'v1' });
    return web.change(web.live, { image: 'v2' });
  },
};

describe.each(Object.entries(RIGHTS))('during a planned brake, %s', (_right, prepare) => {
  function stopped(appVersion?: number): { web: GovernedObject; change: ProposedChange; brake: number } {
    const web = webAt(appVersion);
    const change = prepare(web);
    expect(['access', 'approved']).toContain(web.chain.app.evaluate(change).kind);
    return { web, change, brake: planBrake(web.chain, 0, HOUR_MS / 4) };
  }

  test('opens a proposal, and one vote that passes the brake lets it through', () => {
    const { web, change, brake } = stopped();
    const { chain } = web;
    expect(refusalOf(chain, change)).toContain(`, run: kubectl chain propose again ${brake + 1} --pass-brake ${brake}`);
    expect(pass(chain, 'alpha', change, brake)).toBe('DONE OK');
    const id = web.approve(newest(chain));
    expect(chain.review(change).result.decision).toBe('REFUSED');
    chain.vote('delta', id);
    expect(chain.review(change).result).toMatchObject({ decision: 'ADMITTED', proposal: id });
  });

  test('is not let through by the usual votes', () => {
    const { web, change } = stopped();
    web.approve(web.chain.review(change).result.proposal);
    expect(web.chain.review(change).result.code).toBe('GOVERNANCE_BRAKE');
  });

  test('needs no vote once the brake has ended, although its proposal is still open', () => {
    const { web, change } = stopped();
    web.chain.review(change);
    web.pass(HOUR_MS / 4);
    expect(web.chain.review(change).result.decision).toBe('ADMITTED');
  });

  test('opens no proposal under rules 11', () => {
    const { web, change } = stopped(11);
    const before = web.chain.app.liveProposals();
    expect(web.chain.review(change).result.code).toBe('GOVERNANCE_BRAKE');
    expect(web.chain.app.liveProposals()).toEqual(before);
  });
});

describe.each(['open', 'approved'])('if a planned brake stops a change whose proposal is %s', (state) => {
  function requestedBy(user: string): { chain: TestChain; change: ProposedChange; id: number; brake: number } {
    const web = webAt();
    const id = web.request({ image: 'v1' }, { user }).proposal!;
    if (state === 'approved') web.approve(id);
    const { chain } = web;
    return { chain, id, brake: planBrake(chain, 0, HOUR_MS), change: web.change(null, { image: 'v1' }, 'ann@alpha') };
  }

  test('the refusal of a colleague names the member who can replace that proposal', () => {
    const { chain, change, id, brake } = requestedBy('ann@delta');
    expect(refusalOf(chain, change)).toMatch(new RegExp(`, delta/ann, .* must run: kubectl chain propose again ${id}`));
    expect(pass(chain, 'alpha', change, brake)).toContain('GOVERNANCE_PROPOSAL_EXISTS');
    expect(pass(chain, 'delta', change, brake)).toBe('DONE OK');
  });

  test("the refusal asks for the rejection of a pipeline's proposal exactly if it stands in the way", () => {
    const { chain, change, id, brake } = requestedBy('ci');
    const asksForRejection = refusalOf(chain, change).includes(`kubectl chain reject ${id}`);
    expect(asksForRejection).toBe(state === 'approved');
    expect(pass(chain, 'alpha', change, brake) === 'DONE OK').toBe(!asksForRejection);
  });
});
