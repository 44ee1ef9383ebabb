import { EMERGENCY_REASON_MAX } from '../../../src/schema/limits.ts';
import type { Identity } from '../core/chain/identity.ts';
import type { Session } from '../core/chain/session.ts';
import { userBindings } from '../../../src/review/chain/state-documents.ts';
import { usageError } from '../../../src/errors/usage-error.ts';

/** The reference of an incident. Throws CLI_USAGE. */
export function incidentOption(flag: string, given = ''): string {
  const incident = given.trim();
  if (incident === '' || incident.length > EMERGENCY_REASON_MAX || /\p{Cc}/u.test(incident))
    throw usageError(`specify the incident, in one line of at most ${EMERGENCY_REASON_MAX} characters: ${flag} INC-7`);
  return incident;
}

/** The Kubernetes users under which a member can use break-glass or an access. Throws CLI_USAGE if there is none. */
export async function boundUsers(
  { reader }: Session,
  cluster: string,
  { org, member }: Identity,
): Promise<readonly string[]> {
  const bindings = await userBindings(reader, cluster);
  const users = bindings.filter((one) => one.org === org && one.member === member.name).map(({ user }) => user);
  if (users.length === 0)
    throw usageError(
      `no Kubernetes user of cluster ${cluster} is mapped to ${org}/${member.name}. To map one: kubectl chain propose binding --kube-user USER --member ${org}/${member.name}`,
    );
  return users;
}
