import { nativeBackend } from '../../crypto/index.ts';
import { scopeReportHash } from '../../modules/findings/scope-periods.ts';
import type { ScopeSeenPayload } from '../../modules/findings/types.ts';
import type { OrgId } from '../../types/brand.ts';
import type { GateScope } from '../../types/zone.ts';
import type { ClusterScopes } from '../../views/cluster-scopes.ts';

export type ScopeReport = Pick<ScopeSeenPayload, 'period' | 'scope' | 'isInstalled' | 'throughVersion'>;

interface Deps {
  readonly org: OrgId;
  readonly scopes: ClusterScopes;
  readonly isInstalled: (scope: GateScope) => boolean;
  readonly clusterVersion: () => Promise<string | undefined>;
  readonly publish: (report: ScopeReport) => Promise<void>;
}

/** Reports the required scope when a vote has changed it, and again when every webhook is installed with it. */
export async function reportScope({ org, scopes, isInstalled, clusterVersion, publish }: Deps): Promise<void> {
  const [{ required: scope }, isKnown] = [scopes.current(), scopes.isReported()];
  if (isKnown && scopes.periods().at(-1)?.isInstalled !== false) return;
  const seen = { scope, isInstalled: isInstalled(scope) };
  if (isKnown && !seen.isInstalled) return;
  const { periods: period, reports } = scopes.history();
  const hash = scopeReportHash(nativeBackend.sha256, seen);
  if (reports.some((report) => report.org === org && report.hash === hash)) return;
  const throughVersion = await clusterVersion();
  if (throughVersion !== undefined) await publish({ ...seen, period, throughVersion });
}
