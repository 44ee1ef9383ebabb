import { nativeBackend } from '../../crypto/index.ts';
import { holdsForAnybody, policyMatches } from '../../governance/match.ts';
import { userBindingKey } from '../../machine/state-keys.ts';
import { stateDocument } from '../../replica/state-document.ts';
import type { OrgId } from '../../types/brand.ts';
import type { UserBinding } from '../../types/chain.ts';
import type { Governance, MainState } from './governance.ts';
import type { RecentRecord } from './recent-records.ts';

/** Every API server can claim any user. So a user's privilege counts only at the API server of the organisation that answers for that user. */
export function foreignUserReason(
  { use, attestation: { attributes }, isBreakGlass }: RecentRecord,
  sender: OrgId,
  main: MainState,
  { policies }: Governance,
): string | undefined {
  const isExempt = policies.some(
    (policy) => !policyMatches(policy.spec, attributes) && holdsForAnybody([policy], attributes),
  );
  if (!isBreakGlass && !isExempt) return undefined;
  const key = userBindingKey(nativeBackend.sha256, attributes.cluster, attributes.user);
  if (stateDocument<UserBinding>(main, key)?.org === sender) return undefined;
  return `record ${use.id} was admitted because of its user, who is not bound to ${sender}`;
}
