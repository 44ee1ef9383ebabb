/** What the chain has of the things that a file of people governs. */
import { usageError } from '../../../../src/errors/usage-error.ts';
import { isPage } from '../../../../src/governance/members/passkeys.ts';
import { personOf } from '../../../../src/governance/teams/roster.ts';
import { readStaff, type Staff } from '../../../../src/review/chain/staff.ts';
import type { ClusterId } from '../../../../src/types/brand.ts';
import type { Member, Organisation, Team, UserBinding } from '../../../../src/types/chain.ts';
import { identityIfAny } from '../../core/chain/identity.ts';
import { clusterNameOf, type Session } from '../../core/chain/session.ts';
import type { KeyOptions } from '../../core/output/options.ts';
import { userMappings } from '../committee/user-mappings.ts';

export interface PresentPeople extends Staff {
  /** The organisation that the file is about. */
  readonly org: Organisation;
  /** The cluster whose users the file lists. The file does not name it, so that it can serve several. */
  readonly cluster: ClusterId;
  /** Of all clusters and organisations. */
  readonly bindings: readonly UserBinding[];
}

/** Without a name, the only organisation, or that of the user's key. Throws CLI_USAGE. */
export async function presentPeople(session: Session, options: KeyOptions, named?: string): Promise<PresentPeople> {
  const [staff, bindings, cluster] = await Promise.all([
    readStaff(session),
    userMappings(session),
    clusterNameOf(session),
  ]);
  const names = staff.orgs.map(({ name }) => name);
  const wanted = named ?? (names.length === 1 ? names[0] : (await identityIfAny(session, options))?.org);
  const org = staff.orgs.find(({ name }) => name === wanted);
  if (org === undefined)
    throw usageError(
      `${named === undefined ? 'name the organisation' : `this chain has no organisation ${named}`}: --org, or org in the file, must be one of ${names.join(', ')}`,
    );
  return { ...staff, org, cluster, bindings };
}

/** The voting page is no person, so the file neither lists nor removes it. */
export const listableMembers = ({ members }: Organisation): readonly Member[] => members.filter((one) => !isPage(one));

/** The names of the team's members in this organisation. */
export const ownMembers = ({ org }: PresentPeople, { members }: Team): readonly string[] =>
  members.map(personOf).flatMap((one) => (one.org === org.name ? one.member : []));

/** Between companies, a team without one of our people is not ours to list or to delete. */
export const ownTeams = (present: PresentPeople): readonly Team[] =>
  present.teams.filter((team) => present.orgs.length === 1 || ownMembers(present, team).length > 0);
