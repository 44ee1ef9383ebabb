import { CONTROL_PLANE_ROLES } from '../../../../src/types/chain.ts';
import type { Session } from '../../core/chain/session.ts';
import { KubeApi } from '../../core/cluster/kube-api.ts';
import { recentRequests } from '../../core/records/recent-requests.ts';
import type { People } from '../../core/who-can/facts.ts';
import { choosePlatform } from '../cluster-records/choose-platform.ts';
import { clusterRbac, suggestedRoles, type RoleEvidence } from './choose-roles.ts';
import { hasApiServer, type GovernOptions } from './dialogue.ts';

/** What the log, and the cluster if there is one, say about its schedulers and autoscalers. */
export async function roleEvidence(
  { terminal, reader }: Session,
  options: GovernOptions,
  cluster: string,
  { bindings }: People,
): Promise<RoleEvidence> {
  const requests = await recentRequests(reader, cluster, [{ decision: 'REFUSED' }, { decision: 'ADMITTED' }]);
  const ofChain = {
    writes: requests.map(({ write }) => write),
    people: bindings.flatMap(({ user, member }) => (member === null ? [] : [user])),
  };
  if (!hasApiServer(terminal, options)) return ofChain;
  const [{ platform }, rbac] = await Promise.all([
    choosePlatform(terminal, options),
    clusterRbac(new KubeApi(terminal, { requestTimeout: '30s', ...options })),
  ]);
  return { ...ofChain, platform, rbac };
}

/** `--exempt` copies RBAC. For a suggested user that has none, it can only mean the role. */
export function exemptAsRoles(options: GovernOptions, evidence: RoleEvidence): GovernOptions {
  const { exempt: given = [], ...others } = options;
  const names = given.flatMap((one) => one.split(','));
  const meant = suggestedRoles(evidence).filter(
    ({ user }) => names.includes(user) && !evidence.rbac?.users.includes(user),
  );
  if (meant.length === 0) return options;
  const exempt = names.filter((name) => !meant.some(({ user }) => user === name));
  const [scheduler = [], autoscaler = []] = CONTROL_PLANE_ROLES.map((role) => [
    ...(options[role] ?? []),
    ...meant.flatMap((one) => (one.role === role ? [one.user] : [])),
  ]);
  return { ...others, scheduler, autoscaler, ...(exempt.length > 0 && { exempt }) };
}
