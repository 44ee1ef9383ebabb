/** Every right that a member can hold, as the configuration of one time gives it. */
import { usersIn } from '../../../../../src/governance/exemptions.ts';
import { deployersOf } from '../../../../../src/governance/deployers/entries.ts';
import { committeeOf } from '../../../../../src/governance/electors.ts';
import { matchesAnyGlob } from '../../../../../src/governance/pattern.ts';
import { idOf } from '../../../../../src/governance/teams/roster.ts';
import type { Configuration, Era } from '../configuration.ts';

interface Right {
  readonly right: 'role' | 'team' | 'committee' | 'repair' | 'approver' | 'deployer';
  /** Of the role or the team, of the committee's organisation, of the cluster to repair, or of the policy. */
  readonly name: string;
}

/** Fields may be added, never removed. */
export interface HeldRight extends Right {
  /** ORG/MEMBER. */
  readonly member: string;
  /** It may lie before the period. */
  readonly since: string;
  /** The proposal that gave it, or null if the founders did. */
  readonly givenBy: number | null;
  /** This and `endedBy` are null if it still held at the end of the period. */
  readonly until: string | null;
  readonly endedBy: number | null;
  /** Only if it ended because that vote removed the member. */
  readonly left?: true;
}

/** A right, and its holders as ORG/MEMBER. */
type Holders = readonly [Right, readonly string[]];

export function holdersIn({ orgs, teams, policies, clusters, fromMs }: Era, { bindings }: Configuration): Holders[] {
  const people = orgs.flatMap(({ name: org, members }) =>
    members.map(({ name, roles }) => ({ id: idOf({ org, member: name }), roles })),
  );
  const withRole = (role: string): readonly string[] =>
    people.filter(({ roles }) => roles.some((one) => one === role)).map(({ id }) => id);
  const mapped = (cluster: string, users: readonly string[]): readonly string[] =>
    users.flatMap((user) => {
      const { org, member } = bindings.at(`${cluster}/${user}`, fromMs) ?? {};
      return org && member ? idOf({ org, member }) : [];
    });
  // A policy or a cluster may still name somebody who has left, or is no longer on call.
  const among = (all: readonly string[], ids: readonly string[]): readonly string[] =>
    ids.filter((id) => all.includes(id));
  const [everybody, voting, onCall] = [people.map(({ id }) => id), withRole('member'), withRole('emergency')];
  return [
    ...[...new Set(people.flatMap(({ roles }) => roles))].map((name): Holders => [
      { right: 'role', name },
      withRole(name),
    ]),
    ...orgs.map((org): Holders => [
      { right: 'committee', name: org.name },
      committeeOf(org).map(({ name }) => idOf({ org: org.name, member: name })),
    ]),
    ...teams.map(({ name, members }): Holders => [{ right: 'team', name }, members]),
    ...clusters.map(({ name, failClosed, recoveryUsers = [] }): Holders => [
      { right: 'repair', name },
      among(onCall, mapped(name, failClosed === 'governed' ? recoveryUsers : [])),
    ]),
    ...policies.flatMap(({ name, spec }): Holders[] => {
      const named = spec.require.approvers?.flatMap(({ members }) => members) ?? [];
      const deployers = clusters
        .filter((cluster) => matchesAnyGlob(spec.clusters, cluster.name))
        .flatMap((cluster) => mapped(cluster.name, usersIn(deployersOf(spec))));
      return [
        [{ right: 'approver', name }, among(voting, named)],
        [{ right: 'deployer', name }, among(everybody, deployers)],
      ];
    }),
  ];
}
