/** Offers the schedulers and autoscalers that run under other names. Only a flag or an answer names one. */
import { builtInOperator } from '../../../../src/change/index.ts';
import { ACCOUNT_PREFIX } from '../../../../src/governance/accounts.ts';
import { hasRole, roleEntry, roleShownBy } from '../../../../src/governance/controllers/roles.ts';
import { operatorProblem } from '../../../../src/governance/operators.ts';
import { APP_VERSION_NEWEST } from '../../../../src/ledger/index.ts';
import { CONTROL_PLANE_ROLES, type ControlPlaneRole, type OperatorWrites } from '../../../../src/types/chain.ts';
import type { ChangeAttributes } from '../../../../src/types/change.ts';
import type { KubeApi } from '../../core/cluster/kube-api.ts';
import { listOf } from '../../../../src/review/cluster/list-of.ts';
import { allows, Rbac, userOf, VERBS, type Permission } from '../../../../src/review/cluster/rbac.ts';
import { orUndefined } from '../../../../src/errors/or-undefined.ts';
import type { Terminal } from '../../core/terminal/terminal.ts';
import type { Platform } from '../cluster-records/platforms.ts';
import { ROLE_POWERS, withRoles } from '../../../../src/review/configuration/clusters/roles.ts';
import { mayAsk, type GovernOptions } from './dialogue.ts';
import { tell, warn } from '../../core/terminal/tell.ts';
import { isConfirmed } from '../../core/terminal/confirm.ts';

export interface RoleEvidence {
  readonly platform?: Platform | undefined;
  readonly rbac?: Rbac;
  /** Recent requests of the log. */
  readonly writes?: readonly ChangeAttributes[];
  /** The users of members, who can have no role. */
  readonly people?: readonly string[];
}

interface Suggestion {
  readonly role: ControlPlaneRole;
  readonly user: string;
  readonly why: string;
}

const SIGNS: Readonly<Record<ControlPlaneRole, { readonly act: string; readonly permission: Permission }>> = {
  scheduler: { act: 'place Pods', permission: { verbs: VERBS.CREATE, group: '', resources: ['pods/binding'] } },
  autoscaler: {
    act: 'run HorizontalPodAutoscalers',
    permission: { verbs: VERBS.UPDATE, group: 'autoscaling', resources: ['horizontalpodautoscalers/status'] },
  },
};

/** Both roles work in the whole cluster. Empty where the user may not read it. */
export async function clusterRbac(kube: KubeApi): Promise<Rbac> {
  const list = (type: string): ReturnType<typeof listOf> =>
    listOf(kube, `/apis/rbac.authorization.k8s.io/v1/${type}`).catch(orUndefined);
  const [clusterroles, clusterrolebindings] = await Promise.all([list('clusterroles'), list('clusterrolebindings')]);
  return new Rbac({ clusterroles, clusterrolebindings });
}

/** Each user once for each role, with the strongest evidence. */
export function suggestedRoles({ platform, rbac, writes = [], people = [] }: RoleEvidence): readonly Suggestion[] {
  return CONTROL_PLANE_ROLES.flatMap((role) => {
    const { act, permission } = SIGNS[role];
    const reasons = new Map<string, string>();
    for (const { user } of platform?.operators?.filter((one) => one.role === role) ?? [])
      reasons.set(user, `usual on ${platform?.name}`);
    for (const { rules, subjects } of rbac?.grantsIn('') ?? []) {
      // A wildcard shows an administrator.
      const explicit = rules.filter(({ resources = [] }) =>
        resources.some((one) => permission.resources.includes(one)),
      );
      if (!allows(explicit, permission)) continue;
      for (const user of subjects.flatMap((subject) => userOf(subject) ?? [])) reasons.set(user, `RBAC lets it ${act}`);
    }
    for (const { user } of writes.filter((write) => roleShownBy(write) === role))
      reasons.set(user, `the log shows it trying to ${act}`);
    return [...reasons]
      .map(([user, why]) => ({ role, user, why }))
      .filter(({ user }) => !people.includes(user) && isPossible(roleEntry(role, user)));
  });
}

const isPossible = (entry: OperatorWrites): boolean =>
  (operatorProblem(entry, APP_VERSION_NEWEST) ?? builtInOperator([entry])) === undefined;

/** The operators after the user's flags and answers. Throws CLI_USAGE, GOVERNANCE_CONFIG_INVALID. */
export async function chooseRoles(
  terminal: Terminal,
  options: GovernOptions,
  before: readonly OperatorWrites[],
  evidence: RoleEvidence,
): Promise<readonly OperatorWrites[]> {
  let operators = withRoles(before, options);
  const short = operators.find(
    ({ user, role }) => role && options[role]?.includes(user) && evidence.rbac?.users.includes(ACCOUNT_PREFIX + user),
  );
  if (short !== undefined)
    warn(
      terminal,
      `${short.user} is read as a plain user name; for the ServiceAccount, write ${ACCOUNT_PREFIX}${short.user}`,
    );
  const open = suggestedRoles(evidence).filter(({ role, user }) => !hasRole(operators, role, user));
  if (open.length === 0) return operators;
  tell(
    terminal,
    'Schedulers and autoscalers with non-standard user names are refused, unless you add these flags:',
    ...open.map(({ role, user, why }) => `  --${role} ${user}   ${why}`),
  );
  if (!mayAsk(terminal, options)) return operators;
  for (const { role, user } of open)
    if (options[role] === undefined && (await isConfirmed(terminal, `let ${user} ${ROLE_POWERS[role]}`)))
      operators = withRoles(operators, { [role]: [user] });
  return operators;
}
