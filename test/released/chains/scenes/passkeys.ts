import { SINCE_VERSION } from '../../../../src/types/rules.ts';
import { memberOf, withRoles } from '../../../unit/modules/committee/member-keys.ts';
import { ORIGIN, Page, phoneOf, policyWithCap } from '../../../unit/modules/committee/passkeys/page.ts';
import { person, type Recorder, type Scene } from '../recorder.ts';

function refusedInPay(chain: Recorder) {
  const change = chain.change({ namespace: 'pay', user: 'sam@beta' });
  const { proposal } = chain.request(change, 'REFUSED');
  chain.held(proposal);
  return { change, id: proposal };
}

/** Team pay allows one passkey. Ian and joy add theirs, and dave joins without a terminal. */
function enrol(chain: Recorder): void {
  const page = new Page(chain, 'beta');
  chain.decide(page.registration(), policyWithCap(chain, 'pay', 1));
  for (const name of ['ian', 'joy']) chain.must(page.enrol(name));
  const link = page.link('ian', { member: 'dave', teams: ['pay'] });
  chain.must(page.propose([page.invitation(link)]));
  chain.must(chain.carry(chain.newest), 'EXECUTED');
  chain.must(page.propose([page.invitation(link, phoneOf('eve'))]), 'GOVERNANCE_PASSKEY_LINK');
}

function vote(chain: Recorder): void {
  const page = new Page(chain, 'beta');
  const { change, id } = refusedInPay(chain);
  chain.must(page.vote(id, 'dave', {}, phoneOf('dave', `${ORIGIN}:8443`)), 'GOVERNANCE_PASSKEY_BALLOT');
  chain.must(page.vote(id, 'dave'));
  chain.must(page.vote(id, 'ian'), 'GOVERNANCE_PASSKEY_CAP');
  chain.must(chain.vote('beta', id, { member: 'ian' }));
  chain.request(change, 'ADMITTED');
}

/** A telephone is lost, and then the page is frozen. Each takes an approval along. */
function lose(chain: Recorder): void {
  const page = new Page(chain, 'beta');
  chain.decide(withRoles(chain, 'beta', 'ann', ['member', 'operator']));
  const { id } = refusedInPay(chain);
  chain.must(page.vote(id, 'ian'));
  chain.must(page.lose('ian'));
  chain.must(page.vote(id, 'joy'));
  chain.send({ kind: 'key-freeze', ...person('beta'), who: 'page', key: memberOf(chain, 'beta', 'ann').key });
  chain.must(chain.vote('beta', id, { member: 'ian', sequence: 2 }));
  chain.must(chain.proposal(id).state, 'OPEN');
}

/** They need the teams of owners.ts. */
export const PASSKEYS: readonly Scene[] = [
  { name: 'passkeys are enrolled', since: SINCE_VERSION.passkeys, play: enrol },
  { name: 'a passkey votes within the cap', since: SINCE_VERSION.passkeys, play: vote },
  { name: 'a lost telephone and a frozen page', since: SINCE_VERSION.passkeys, play: lose },
];
