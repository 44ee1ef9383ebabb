import { breakGlassesOf } from '../../../../src/modules/emergency/holders.ts';
import type { ProposedChange } from '../../../../src/modules/proposals/types.ts';
import { stateDocument } from '../../../../src/replica/state-document.ts';
import type { OrgId } from '../../../../src/types/brand.ts';
import type { ConfigChange } from '../../../../src/types/config-change.ts';
import { SINCE_VERSION } from '../../../../src/types/rules.ts';
import { team } from '../../../unit/modules/committee/teams.ts';
import { CLUSTER_WIDE, owned } from '../../../unit/modules/committee/two-teams.ts';
import { brakeUntil } from '../../../unit/modules/emergency/acts.ts';
import { deploymentsIn } from '../../../unit/modules/emergency/teams-on-call.ts';
import { findingBy, found, openAt, replacesOf } from '../../../unit/modules/findings/findings.ts';
import { CLUSTER, signerOf } from '../../../unit/state-machine/test-chain.ts';
import { HOUR_MS, MINUTE_MS, person, versionOf, type Recorder, type Scene } from '../recorder.ts';

const BETA = 'beta' as OrgId;
const TEAMS = { pay: ['ian', 'joy'], shop: ['sam', 'sue'] } as const;

const changeIn = (chain: Recorder, namespace: string, by: string) => chain.change({ namespace, user: `${by}@beta` });
const signedBy = (chain: Recorder, member: string) => ({ ...person('beta', member), nonce: chain.fresh('n') });

/** These people of beta try to approve. Returns the state of the proposal. */
function approvedBy(chain: Recorder, id: number, ...people: readonly string[]): string {
  for (const member of people) chain.vote('beta', id, { member });
  chain.closeEpoch();
  return chain.proposal(id).state;
}

/** Team pay passes it alone, after team shop has tried in vain. */
function decideInPay(chain: Recorder, change: ConfigChange): number {
  chain.must(chain.configure('beta', [change], 'ian'));
  const id = chain.newest;
  chain.must(approvedBy(chain, id, ...TEAMS.shop), 'OPEN');
  chain.must(approvedBy(chain, id, ...TEAMS.pay), 'EXECUTED');
  return id;
}

/** Ann becomes the committee of beta, and two teams of beta each get the namespace of their name. */
function committeeAndOwners(chain: Recorder): void {
  const people = Object.values(TEAMS).flat();
  chain.decide(
    { type: 'committee-put', org: BETA, members: ['ann', 'bob'], replaces: null },
    ...people.flatMap((name): ConfigChange[] => {
      const key = signerOf(`${name} of beta`).publicKey;
      const member = { name, key, roles: ['member', 'emergency'] as const, chat: `U0${name.toUpperCase()}` };
      const binding = { cluster: CLUSTER, user: `${name}@beta`, ...person('beta', name) };
      return [
        { type: 'member-put', org: BETA, member, replaces: null },
        { type: 'binding-put', binding, replaces: null },
      ];
    }),
    CLUSTER_WIDE,
    ...Object.entries(TEAMS).flatMap(([name, members]) => [
      team(chain, name, ...members.map((member) => `beta/${member}`)),
      owned(chain, name),
    ]),
  );
  const replaces = versionOf(['ann', 'bob']);
  chain.must(chain.configure('beta', [{ type: 'committee-put', org: BETA, members: ['ann'], replaces }], 'ian'));
  const id = chain.newest;
  chain.send(chain.ballot('alpha', id), chain.ballot('gamma', id));
  chain.must(approvedBy(chain, id, ...people), 'OPEN');
  chain.must(approvedBy(chain, id, 'ann'), 'EXECUTED');
}

/** Its author and a member of the team pass a change. Two members reject another. */
function changesOfTeam(chain: Recorder): void {
  const change = changeIn(chain, 'pay', 'sam');
  chain.must(chain.propose('beta', [change], { member: 'sam' }));
  const id = chain.newest;
  chain.must(approvedBy(chain.held(id), id, 'ann', 'sue', 'sam'), 'OPEN');
  chain.must(approvedBy(chain, id, 'ian'), 'APPROVED');
  chain.request(change, 'ADMITTED');
  const { proposal } = chain.request(changeIn(chain, 'pay', 'sam'), 'REFUSED');
  chain.held(proposal);
  for (const member of TEAMS.pay) chain.must(chain.vote('beta', proposal, { member, choice: 'reject' }));
  chain.must(chain.proposal(proposal).state, 'REJECTED');
}

/** In a namespace without an owner, a policy asks for the committee. */
function policyOfCommittee(chain: Recorder): void {
  const require = { approvals: 2, committee: true };
  const spec = { clusters: ['*'], match: [{ namespaces: ['tools'] }], indirectChanges: true, require };
  chain.decide({ type: 'policy-put', name: 'tools', spec, replaces: null });
  const change = chain.change({ namespace: 'tools' });
  const { proposal } = chain.request(change, 'REFUSED');
  chain.held(proposal).send(chain.ballot('gamma', proposal));
  chain.must(approvedBy(chain, proposal, 'ian', 'bob'), 'OPEN');
  chain.must(approvedBy(chain, proposal, 'ann'), 'APPROVED');
  chain.request(change, 'ADMITTED');
}

/** The committee counts as team pay until a vote ends that, and then until the time is up. */
function stepIn(chain: Recorder): void {
  const decide = (forMs: number): void => {
    chain.must(chain.configure('alpha', [{ type: 'step-in', team: 'pay', forMs }], 'ann', 'nobody answers'));
    chain.must(chain.carry(chain.newest), 'EXECUTED');
  };
  const withAnn = (): string => {
    const { proposal } = chain.request(changeIn(chain, 'pay', 'sam'), 'REFUSED');
    return approvedBy(chain.held(proposal), proposal, 'ann', 'ian');
  };
  for (const end of [() => decide(0), () => chain.pass(HOUR_MS)]) {
    decide(HOUR_MS);
    chain.must(withAnn(), 'APPROVED');
    end();
    chain.must(withAnn(), 'OPEN');
  }
}

function exemptionAndFinding(chain: Recorder): void {
  const account = { users: ['system:serviceaccount:keda:operator'], credentials: ['token'], rights: ['objects'] };
  decideInPay(chain, {
    type: 'exemption-put',
    policy: 'pay',
    added: [{ ...account, namespaces: ['pay'] }],
    removed: [],
  });
  const objects = [found('map', { namespace: 'pay' })];
  const report = { subject: chain.fresh('objects'), objects, objectCount: 1, throughVersion: `${chain.nowMs}` };
  chain.send(...['beta', 'gamma'].map((org) => findingBy(org, { finding: 'unattributed', ...report })));
  const finding = openAt(chain).at(-1) ?? 0;
  decideInPay(chain, { type: 'finding-ratify', cluster: CLUSTER, finding, replaces: replacesOf(chain, finding) });
}

/** Team pay engages a brake and releases it, then plans one and ends it. */
function brakesOfTeam(chain: Recorder): void {
  const reach = { clusters: [CLUSTER], match: [{ namespaces: ['pay'] }], team: 'pay', reason: 'odd images' };
  const engage = (member: string): string =>
    chain.verdict({ kind: 'brake', ...signedBy(chain, member), ...reach, forMs: HOUR_MS });
  const stopsUntil = (change: ProposedChange, end: ConfigChange): void => {
    chain.request(change, 'REFUSED');
    decideInPay(chain, end);
    chain.pass(2 * MINUTE_MS);
    chain.request(change, 'ADMITTED');
  };
  const approved = () => {
    const change = changeIn(chain, 'pay', 'sam');
    const { proposal } = chain.request(change, 'REFUSED');
    chain.must(approvedBy(chain.held(proposal), proposal, ...TEAMS.pay), 'APPROVED');
    return change;
  };
  const first = approved();
  chain.must(engage('sam').endsWith('GOVERNANCE_BRAKE_REACH'), true);
  chain.must(engage('ian'));
  stopsUntil(first, brakeUntil(chain, 'beta', 0));
  const second = approved();
  const brake = decideInPay(chain, {
    type: 'brake-plan',
    ...reach,
    fromMs: chain.nowMs,
    untilMs: chain.nowMs + HOUR_MS,
  });
  stopsUntil(second, { type: 'brake-end', brake, untilMs: chain.nowMs + MINUTE_MS });
}

/** Two teams have an incident at once, and a colleague ratifies each. */
function breakGlassOfTeams(chain: Recorder): void {
  const open = (member: string, team: string): string => {
    const terms = { cluster: CLUSTER, match: deploymentsIn(team), incident: 'INC-9', forMs: HOUR_MS, uses: 1 };
    return chain.verdict({ kind: 'breakglass', ...signedBy(chain, member), team, open: terms });
  };
  chain.must(open('sam', 'pay'), 'REFUSED GOVERNANCE_BREAK_GLASS_REFUSED');
  for (const [name, [actor]] of Object.entries(TEAMS)) chain.must(open(actor, name));
  chain.request(changeIn(chain, 'shop', 'ian'), 'REFUSED');
  for (const [name, [actor, colleague]] of Object.entries(TEAMS)) {
    chain.request(changeIn(chain, name, actor), 'ADMITTED');
    const { unratified } = breakGlassesOf({ get: (key) => stateDocument(chain.app, key) }, BETA);
    const id = unratified.find((one) => one.team === name)?.proposal ?? 0;
    chain.must(approvedBy(chain, id, actor, 'bob'), 'OPEN');
    chain.must(approvedBy(chain, id, colleague), 'EXECUTED');
  }
}

/** A committee can never be absent again, so these are played once, in this order, after all other scenes. */
export const OWNERS: readonly Scene[] = [
  { name: 'a committee and two teams', since: SINCE_VERSION.teams, play: committeeAndOwners },
  { name: "changes in a team's namespace", since: SINCE_VERSION.teams, play: changesOfTeam },
  { name: 'a policy of the committee', since: SINCE_VERSION.teams, play: policyOfCommittee },
  { name: 'the committee steps in', since: SINCE_VERSION.teams, play: stepIn },
  { name: "a team's exemption and finding", since: SINCE_VERSION.teams, play: exemptionAndFinding },
  { name: "a team's brakes", since: SINCE_VERSION.teams, play: brakesOfTeam },
  { name: 'break-glass of two teams', since: SINCE_VERSION.teams, play: breakGlassOfTeams },
];
