/** Who may do what in a namespace that a team owns, by the rules of the chain. RBAC and the checks of each request still apply. */
import { stepInJson, type StepInJson } from '../../client/sentences/step-in.ts';
import type { Policy } from '../../governance/policy.ts';
import { capOf, hasOnlyPasskey } from '../../governance/members/passkeys.ts';
import { unknownChange } from '../../governance/possible-policy.ts';
import { owningPolicies } from '../../governance/teams/owners.ts';
import { committeeIds, idOf, withStepIns } from '../../governance/teams/roster.ts';
import { approversText } from '../../governance/approvers.ts';
import type { ClusterId } from '../../types/brand.ts';
import type { Member, Organisation, StepIn } from '../../types/chain.ts';
import { AUDITORS, namesOfReader, votersOnWrite } from '../../governance/members/readers.ts';
import type { Staff } from '../chain/staff.ts';
import { subjectOf, type Subject } from '../cluster/rbac.ts';
import type { People } from './facts.ts';
import type { Answer } from './search.ts';

/** People are `ORG/MEMBER`. Fields may be added, never removed. */
export interface Ownership {
  readonly team: string;
  readonly members: readonly string[];
  /** Those of the members whose key is frozen. The lists below leave out all such people. */
  readonly frozen: readonly string[];
  /** The votes that each of the team's policies asks for. */
  readonly policies: readonly { readonly name: string; readonly votes: string }[];
  readonly approvers: readonly string[];
  readonly breakGlass: readonly string[];
  readonly brake: readonly string[];
  /** Of a change that is made now. Its author reads it too. */
  readonly readers: readonly string[];
  /** They can freeze the keys of the team, and so stop it. */
  readonly operators: readonly string[];
  readonly stepIn: StepInJson | null;
  /** The subjects that can change the namespace alone, and are not the users of the team's members. */
  readonly outsiders: readonly Subject[];
}

export interface Company extends Omit<Staff, 'policies'>, Pick<People, 'bindings'> {
  readonly policies: readonly Policy[];
  readonly stepIns: readonly StepIn[];
}

const ANY_EDIT = { operation: 'UPDATE', group: 'apps', resource: 'deployments', subresource: '', name: '' } as const;

/** Undefined if no team owns the namespace. */
export function ownershipOf(
  { orgs, teams, stepIns, policies, bindings }: Company,
  place: { readonly cluster: ClusterId; readonly namespace: string },
  answers: readonly Answer[],
): Ownership | undefined {
  const owning = owningPolicies(policies, place.cluster, place.namespace);
  const team = teams.find(({ name }) => name === owning[0]?.spec.owner);
  if (team === undefined) return undefined;
  const people = orgs.flatMap((org) =>
    org.members.map((member) => ({ id: idOf({ org: org.name, member: member.name }), member, org })),
  );
  const those = (fits: (id: string, member: Member, org: Organisation) => boolean): readonly string[] =>
    people.filter(({ id, member, org }) => member.frozen !== true && fits(id, member, org)).map(({ id }) => id);
  const acting = withStepIns([team], stepIns, orgs).flatMap(({ members }) => members);
  const operators = those((_id, { roles }) => roles.includes('operator'));
  const mayBrake = [...acting, ...committeeIds(orgs), ...operators];
  const readers = [AUDITORS, ...votersOnWrite(policies, unknownChange({ ...ANY_EDIT, ...place }))];
  const ownUsers = bindings
    .filter(({ org, member }) => member !== null && team.members.includes(idOf({ org, member })))
    .map(({ user }) => subjectOf(user));
  const allowsPasskeys = capOf(owning.map(({ spec }) => spec.require)) > 0;
  const stepIn = stepIns.find((one) => one.team === team.name);
  return {
    team: team.name,
    members: team.members,
    frozen: people.filter(({ id, member }) => member.frozen && team.members.includes(id)).map(({ id }) => id),
    policies: owning.map(({ name, spec }) => ({ name, votes: approversText(spec.require.approvers ?? []) })),
    approvers: those((id, member) => acting.includes(id) && (allowsPasskeys || !hasOnlyPasskey(member))),
    breakGlass: those((id, { roles }) => acting.includes(id) && roles.includes('emergency')),
    brake: those((id, member) => mayBrake.includes(id) && !hasOnlyPasskey(member)),
    readers: those((_id, member, org) => namesOfReader(org, member, teams).some((name) => readers.includes(name))),
    operators,
    stepIn: stepIn === undefined ? null : stepInJson(stepIn),
    outsiders: answers.map(({ subject }) => subject).filter((subject) => !ownUsers.includes(subject)),
  };
}
