/** `propose exemption --refused`: the log says what a controller needs, also where no role binding does. */
import { ChainError } from '../../../../src/errors/chain-error.ts';
import { accountOf, isDeployer, shortUser } from '../../../../src/governance/accounts.ts';
import { isRoutineWrite } from '../../../../src/governance/controllers/refused.ts';
import { hasRole, roleShownBy } from '../../../../src/governance/controllers/roles.ts';
import { matchedPolicies } from '../../../../src/governance/match.ts';
import { matchesAnyGlob } from '../../../../src/governance/pattern.ts';
import { rightFor } from '../../../../src/governance/rights.ts';
import type { ClusterRecord } from '../../../../src/types/chain.ts';
import type { ChangeAttributes } from '../../../../src/types/change.ts';
import { recentRequests } from '../../core/records/recent-requests.ts';
import { usageError } from '../../../../src/errors/usage-error.ts';
import { peopleOf } from '../../../../src/review/who-can/facts.ts';
import { allowancesOf, deployerError } from './arguments.ts';
import { isLiteral } from '../../../../src/review/controllers/narrowest.ts';
import type { Request } from './wanted.ts';

/** The request for the user's latest refused writes that still need votes, each in its own namespace. Throws CLI_USAGE, CLI_NOTHING. */
export async function withRefusedWrites(request: Request, cluster: ClusterRecord): Promise<Request> {
  const { session, users, namespaces, policies, allow } = request;
  const [user = ''] = users;
  if (isDeployer(user)) throw deployerError(user);
  const member = (await peopleOf(session, cluster.name)).bindings.find((one) => one.user === user)?.member;
  if (member)
    throw usageError(`${user} is the Kubernetes user of member ${member}, and exemptions are only for controllers`);
  // Otherwise whoever may impersonate the account could add writes to its exemption.
  const needsToken = accountOf(user) !== undefined && !allowancesOf(allow, [user])(user).includes('impersonation');
  const isOfRole = (write: ChangeAttributes): boolean => {
    const role = write.subresource === 'scale' ? 'autoscaler' : roleShownBy(write);
    return role !== undefined && hasRole(cluster.operators, role, user);
  };
  const writes = (await recentRequests(session.reader, cluster.name, [{ decision: 'REFUSED' }, { actor: user }]))
    .flatMap(({ write, lackedVotes }) => (lackedVotes && write.user === user ? [write] : []))
    .filter((write) => namespaces.length === 0 || matchesAnyGlob(namespaces, write.namespace))
    .filter((write) => isRoutineWrite(write) && isLiteral(write) && (!needsToken || write.credential !== undefined))
    .filter((write) => !isOfRole(write) && matchedPolicies(policies, write).length > 0);
  if (writes.length === 0)
    throw new ChainError('CLI_NOTHING', {
      what: `the log has no recent refusal of ${shortUser(user)} that still needs an exemption; new workloads, new images and impersonated requests do not count`,
    });
  const refused = writes.map((write) => (isForAnyName(write, writes) ? { ...write, name: '' } : write));
  return { ...request, namespaces: [], refused };
}

/** Who makes the same change to several objects, or removes a leaver's RoleBinding, will do so for the next one. */
function isForAnyName(write: ChangeAttributes, all: readonly ChangeAttributes[]): boolean {
  if (write.operation === 'DELETE' && write.resource === 'rolebindings') return true;
  if (write.operation !== 'UPDATE' || write.resource === 'secrets' || rightFor(write) !== 'objects') return false;
  const changeOf = ({ operation, group, resource, subresource, namespace, paths }: ChangeAttributes): string =>
    [operation, group, resource, subresource, namespace, ...paths].join(' ');
  return all.some((other) => other.name !== write.name && changeOf(other) === changeOf(write));
}
