import { expect, test } from 'vitest';
import type { ChangeAttributes } from '../../../../src/types/change.ts';
import { SINCE_VERSION } from '../../../../src/types/rules.ts';
import { alone, ORGS, type TestChain } from '../../state-machine/test-chain.ts';
import { leading, SPEC } from '../admission/results/results.ts';
import { closeBreakGlass, ratifyBreakGlass } from '../admission/rights/company.ts';
import { emergencyGenesis, HOUR_MS, openBreakGlass } from './acts.ts';

function refused(chain: TestChain, attributes: Partial<ChangeAttributes>): number {
  const id = chain.review(leading({ to: 'tried' }, attributes)).result.proposal!;
  for (const org of ORGS) chain.hold(org, id);
  return id;
}

/** Returns the proposal that ratifies it. */
function incident(chain: TestChain): number {
  openBreakGlass(chain, 2);
  expect(chain.review(leading({ to: 'fix' })).result.decision).toBe('ADMITTED');
  return closeBreakGlass(chain);
}

test.each([
  ['closes a refusal for another object of the namespace', { name: 'api' }, '', 'SUPERSEDED'],
  ['closes what the member signed, and then did himself', {}, 'alpha', 'SUPERSEDED'],
  ['leaves what the member signed for another object', { name: 'api' }, 'alpha', 'OPEN'],
  ['leaves what a colleague signed', { name: 'api' }, 'beta', 'OPEN'],
  ['leaves a refusal in another namespace', { namespace: 'prod-api' }, '', 'OPEN'],
  ['leaves the refusal of another user', { name: 'api', user: 'ci' }, '', 'OPEN'],
])('the end of a break-glass %s', (_what, attributes, voter, state) => {
  const spec = { ...SPEC, require: { approvals: 2, excludeAuthor: 'none' } };
  const chain = alone(emergencyGenesis({ policies: [{ name: 'production', spec }] })).ready();
  const id = refused(chain, attributes);
  if (voter !== '') chain.vote(voter, id);
  expect(chain.proposal(id)).toMatchObject({ state: 'OPEN', votes: { length: voter === '' ? 0 : 1 } });
  incident(chain);
  expect(chain.proposal(id).state).toBe(state);
});

test("a ratification closes the refusals just after the break-glass, and not the next morning's", () => {
  const chain = alone(emergencyGenesis()).ready();
  const ratification = incident(chain);
  const atNight = refused(chain, { name: 'api' });
  chain.advance(HOUR_MS + 1_000).block();
  const later = refused(chain, { name: 'worker' });
  ratifyBreakGlass(chain, ratification);
  expect([chain.proposal(atNight).state, chain.proposal(later).state]).toEqual(['SUPERSEDED', 'OPEN']);
});

test('earlier rules close nothing', () => {
  const chain = alone(emergencyGenesis({ appVersion: SINCE_VERSION.rights - 1 })).ready();
  const id = refused(chain, { name: 'api' });
  ratifyBreakGlass(chain, incident(chain));
  expect(chain.proposal(id).state).toBe('OPEN');
});
