import type { Session } from '../../core/chain/session.ts';
import { KubeApi } from '../../core/cluster/kube-api.ts';
import { recentRequests } from '../../core/records/recent-requests.ts';
import type { People } from '../../../../src/review/who-can/facts.ts';
import { choosePlatform } from '../cluster-records/choose-platform.ts';
import { clusterRbac, type RoleEvidence } from './choose-roles.ts';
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
