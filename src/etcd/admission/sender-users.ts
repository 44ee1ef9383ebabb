import { nativeBackend } from '../../crypto/index.ts';
import { accountOf } from '../../governance/accounts.ts';
import { holdsForAnybody, policyMatches } from '../../governance/match.ts';
import { userBindingKey } from '../../execution/state-keys.ts';
import { stateDocument } from '../../replica/state-document.ts';
import type { OrgId } from '../../types/brand.ts';
import type { UserBinding } from '../../types/chain.ts';
import type { ChangeAttributes } from '../../types/change.ts';
import { SINCE_VERSION } from '../../types/rules.ts';
import type { Governance, MainState } from './governance.ts';
import type { RecentRecord } from './recent-records.ts';

/**
 * Why the sender may not use this record; undefined if it may. Every API server can claim any user, so a user's break-glass, access or exemption counts only at
 * the API servers of the organisation to which the user is bound.
 *
 * The exemption of a ServiceAccount counts everywhere. Its Pods reach any API server through the `kubernetes` Service, and a user mapping would protect
 * nothing: every organisation has the key that signs tokens, and could present one to the bound organisation's API server.
 */
export function foreignUserReason(
  { attestation: { attributes }, privilege }: RecentRecord,
  sender: OrgId,
  main: MainState,
  { policies }: Governance,
): string | undefined {
  const byToken = main.info().appVersion >= SINCE_VERSION.storeUsers ? withTokenGroups(attributes) : undefined;
  const needsBinding = policies.some(
    (policy) =>
      !policyMatches(policy.spec, attributes) &&
      holdsForAnybody([policy], attributes) &&
      (byToken === undefined || policyMatches(policy.spec, byToken)),
  );
  if (privilege === undefined && !needsBinding) return undefined;
  const { cluster, user } = attributes;
  const org = stateDocument<UserBinding>(main, userBindingKey(nativeBackend.sha256, cluster, user))?.org;
  if (org === sender) return undefined;
  const remedy =
    org === undefined
      ? 'bind the user with `kubectl chain propose binding`'
      : `repeat the request through an API server of ${org}`;
  return `it was admitted by the ${privilege ?? 'exemption'} of ${user}, who is not bound to ${sender}; ${remedy}`;
}

/** The change with the groups that a token of its ServiceAccount gives, whichever the admission request claims. Undefined for any other user. */
function withTokenGroups(attributes: ChangeAttributes): ChangeAttributes | undefined {
  const account = accountOf(attributes.user);
  if (account === undefined) return undefined;
  const groups = ['system:authenticated', 'system:serviceaccounts', `system:serviceaccounts:${account.namespace}`];
  return { ...attributes, groups };
}
