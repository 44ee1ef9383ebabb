import { isObservedOnly } from '../../change/index.ts';
import { nativeBackend } from '../../crypto/index.ts';
import { accountOf, isUser } from '../../governance/accounts.ts';
import { usedGrant, type Basis } from '../../governance/basis.ts';
import { holdsForAnybody, matchedPolicies, namesDeployer, policyMatches } from '../../governance/match.ts';
import { userBindingKey } from '../../execution/state-keys.ts';
import { GRANTS } from '../../modules/admission/grants/rules.ts';
import { isApplier } from '../../modules/admission/grants/window.ts';
import { stateDocument } from '../../replica/state-document.ts';
import type { OrgId } from '../../types/brand.ts';
import type { ChangeAttributes } from '../../types/change.ts';
import type { UsedGrant } from '../../types/grant.ts';
import type { Governance, MainState } from './governance.ts';
import type { RecentRecord } from './recent-records.ts';
import { rolloutKey } from '../../modules/admission/grants/rollout.ts';

/**
 * Why the sender may not use this record; undefined if it may. Every API server can claim any user, so a user's break-glass, access, grant or exemption counts only at
 * the API servers of the organisation to which the user is bound.
 *
 * The exemption or grant of a ServiceAccount counts everywhere. Its Pods reach any API server through the `kubernetes` Service, and a user mapping would protect
 * nothing: every organisation has the key that signs tokens, and could present one to the bound organisation's API server.
 */
export function foreignUserReason(
  { attestation: { attributes }, basis }: RecentRecord,
  sender: OrgId,
  main: MainState,
  { policies }: Governance,
): string | undefined {
  const byToken = withTokenGroups(attributes);
  const needsBinding = policies.some(
    (policy) =>
      !policyMatches(policy.spec, attributes) &&
      holdsForAnybody([policy], attributes) &&
      (byToken === undefined || policyMatches(policy.spec, byToken)),
  );
  const privilege = privilegeOf(basis, main, (grant) => isPersonal(grant, attributes, main, policies));
  if (privilege === undefined && !needsBinding) return undefined;
  const { cluster, user } = attributes;
  const org = stateDocument(main, userBindingKey(nativeBackend.sha256, cluster, user))?.org;
  if (org === sender) return undefined;
  const remedy =
    org === undefined
      ? 'bind the user with `kubectl chain propose binding`'
      : `repeat the request through an API server of ${org}`;
  return `it was admitted by the ${privilege ?? 'exemption'} of ${user}, who is not bound to ${sender}; ${remedy}`;
}

/** Undefined unless the basis holds only for the record's user. */
function privilegeOf(basis: Basis, main: MainState, isForUser: (grant: UsedGrant) => boolean): string | undefined {
  switch (basis.kind) {
    case 'none':
    case 'free':
      return undefined;
    case 'access':
    case 'break-glass':
    case 'ticket':
      return basis.kind;
    case 'approval':
    case 'repetition':
    case 'restoration':
    case 'reversal':
    case 'hook':
    case 'session':
    case 'helm-storage': {
      const grant = usedGrant(basis, basis.kind === 'approval' ? main.proposal(basis.proposal) : undefined);
      return grant !== undefined && isForUser(grant) ? `${grant.name} grant` : undefined;
    }
    case 'baseline': {
      // Drift repair needs no approval, and then names none.
      const grant = basis.grant ?? { proposal: 0, name: 'keep' };
      return isForUser(grant) ? `${grant.name} grant` : undefined;
    }
  }
}

/** Whether the grant would serve neither a stranger nor a token of the request's ServiceAccount. */
function isPersonal(
  { proposal, name }: UsedGrant,
  request: ChangeAttributes,
  main: MainState,
  policies: Governance['policies'],
): boolean {
  const byToken = withTokenGroups(request);
  // It goes by the user's name alone, and outlasts the rollout.
  if (name === 'helm-storage') return byToken === undefined;
  // The next release begins by deleting a finished hook, whoever applies it.
  if (name === 'clear') return false;
  if (isObservedOnly(request.group)) return false;
  const { right, isNamed } = GRANTS[name];
  const terms = stateDocument(main, rolloutKey(proposal)) ?? main.proposal(proposal)?.grants;
  const anywhere = byToken ?? { ...request, user: 'system:anonymous', groups: [] };
  if (right === 'apply' && !isNamed) return terms === undefined || !isApplier(terms, anywhere);
  // What any API server may apply, it may also undo, or a release behind a load balancer would stay half done.
  if (terms !== undefined && (isUser(terms.deployer, anywhere) || (terms.applier === undefined && !isNamed)))
    return false;
  const matched = matchedPolicies(policies, request);
  const namespace = request.namespace || (terms?.helm?.namespace ?? '');
  const isOfPolicy = (attributes: ChangeAttributes): boolean =>
    matched.length > 0 && matched.every((policy) => namesDeployer(policy, { ...attributes, namespace }));
  if (isOfPolicy(anywhere)) return false;
  // Any other ServiceAccount is a controller, unless its request claims a group of deployers.
  return byToken === undefined || isOfPolicy(request);
}

/** The change with the groups that a token of its ServiceAccount gives, whichever the admission request claims. Undefined for any other user. */
function withTokenGroups(attributes: ChangeAttributes): ChangeAttributes | undefined {
  const account = accountOf(attributes.user);
  if (account === undefined) return undefined;
  const groups = ['system:authenticated', 'system:serviceaccounts', `system:serviceaccounts:${account.namespace}`];
  return { ...attributes, groups };
}
