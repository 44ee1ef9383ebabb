/** The flags that name users as scheduler or autoscaler, and what voters read about them. */
import { ACCOUNT_PREFIX, accountOf } from '../../../governance/accounts.ts';
import { hasRole, roleEntry } from '../../../governance/controllers/roles.ts';
import { CONTROL_PLANE_ROLES, type ControlPlaneRole, type OperatorWrites } from '../../../types/chain.ts';
import { usageError } from '../../../errors/usage-error.ts';
import { checkOperators } from './operator-exemptions.ts';

export interface RoleOptions {
  readonly scheduler?: readonly string[];
  readonly autoscaler?: readonly string[];
  readonly revokeScheduler?: readonly string[];
  readonly revokeAutoscaler?: readonly string[];
}

export const ROLE_POWERS: Readonly<Record<ControlPlaneRole, string>> = {
  scheduler: 'place and label new Pods, choose their volumes, and delete Pods that have an owner',
  autoscaler: "scale workloads (scaling beyond a HorizontalPodAutoscaler's bounds is reported as a finding)",
};

/** The operators after these flags. Throws CLI_USAGE, GOVERNANCE_CONFIG_INVALID. */
export function withRoles(before: readonly OperatorWrites[], options: RoleOptions): readonly OperatorWrites[] {
  const revoked = { scheduler: options.revokeScheduler, autoscaler: options.revokeAutoscaler };
  let operators = before;
  for (const role of CONTROL_PLANE_ROLES) {
    for (const user of revoked[role] ?? []) {
      const named = before.filter((one) => one.role === role).map((one) => one.user);
      if (!named.includes(user))
        throw usageError(
          `--revoke-${role} ${user}: this user does not have the role ${role}. Users who have it: ${named.join(', ') || 'none'}`,
        );
      if (options[role]?.includes(user)) throw usageError(`use either --${role} or --revoke-${role} for ${user}`);
      operators = operators.filter((one) => one.role !== role || one.user !== user);
    }
    for (const user of options[role] ?? []) {
      if (isMisspeltAccount(user))
        throw usageError(`--${role} ${user}: write a ServiceAccount as ${ACCOUNT_PREFIX}NAMESPACE:NAME`);
      if (!hasRole(operators, role, user)) operators = [...operators, roleEntry(role, user)];
    }
  }
  if (operators !== before) checkOperators(operators);
  return operators;
}

/** Other flags take `NAMESPACE:NAME`. These cannot, because `eks:fargate-scheduler` is a user. */
const isMisspeltAccount = (user: string): boolean =>
  user.startsWith(ACCOUNT_PREFIX) ? accountOf(user) === undefined : /^[a-z0-9-]+-system[:/]/.test(user);
