import { organisation } from '../../execution/active-config.ts';
import type { ReadDocuments } from '../../execution/documents.ts';
import { KEY, userBindingKey } from '../../execution/state-keys.ts';
import type { Sha256 } from '../../ports/crypto.ts';
import type { ClusterRecord } from '../../types/chain.ts';
import { SINCE_VERSION } from '../../types/rules.ts';
import type { Zone } from '../../types/zone.ts';

/**
 * The record with only those of its `recoveryUsers` whose members could open break-glass now. So whoever leaves, loses the role or has a frozen key
 * drops out of the required zone without another vote. It also says what they may repair under the current rules. No block calls this.
 */
export function withUsersOnCall(
  docs: ReadDocuments,
  sha256: Sha256,
  record: ClusterRecord,
): ClusterRecord & Pick<Zone, 'guardsSecrets'> {
  if (record.recoveryUsers === undefined) return record;
  const isOnCall = (user: string): boolean => {
    const binding = docs.get(userBindingKey(sha256, record.name, user));
    const member = binding && organisation(docs, binding.org)?.members.find(({ name }) => name === binding.member);
    return member !== undefined && member.frozen !== true && member.roles.includes('emergency');
  };
  const guardsSecrets = (docs.get(KEY.meta)?.appVersion ?? 0) >= SINCE_VERSION.incidents;
  return { ...record, recoveryUsers: record.recoveryUsers.filter(isOnCall), ...(guardsSecrets && { guardsSecrets }) };
}
