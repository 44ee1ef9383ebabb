/** Reads what a node reports about its observers. */
import * as z from 'zod';
import { textAt } from '../../../../src/change/json.ts';
import type { JsonObject } from '../../../../src/types/json.ts';
import type { ObserverStatus } from '../../../../src/types/observing.ts';
import { count, flag, objects, orNull, text, texts } from '../../core/chain/lenient-schemas.ts';

/** What a node reports about its cluster and its observer. */
export interface ClusterReport {
  readonly org: string;
  readonly cluster: string;
  /** When the API server first asked the node's webhook since it started; null if it has not. */
  readonly askedSinceMs: number | null;
  /** Null: it does not observe. */
  readonly observing: ObserverStatus | null;
}

/** Malformed looks and proofs count as the worse state. */
const observingSchema = z.object({
  looks: objects({ name: text, secondsAgo: orNull(z.number()), late: flag(true), reason: text }),
  coverage: orNull(
    z.object({ resources: count, synced: count, sinceMs: count, compared: count, comparedByRecord: count }),
  ),
  memory: z
    .object({
      governedBytes: count,
      governedBytesMax: count,
      limitBytes: count,
      neededLimitBytes: count,
      uncompared: texts,
    })
    .optional()
    .catch(undefined),
  hooks: objects({ name: text, proven: flag(false) }),
  operatorsInstalled: flag(true),
  templatesCompared: flag(true),
  recoveryUsersMissing: texts.optional(),
  gateLag: texts.optional(),
  mutators: z
    .object({ objects: objects({ hash: text, unapprovedIn: texts }), excused: texts, unexcused: texts })
    .catch({ objects: [], excused: [], unexcused: [] })
    .optional(),
  openZoneProven: flag(false).optional(),
  notApplied: texts.optional(),
}) as z.ZodType<ObserverStatus>;

const ownClusterSchema = z.object({
  name: text,
  askedSinceMs: orNull(z.number()),
  observing: observingSchema.nullish().catch(() => observingSchema.parse({})),
});

const otherClustersSchema = objects({ name: text, observing: orNull(observingSchema) });

/** What a node reports about each cluster that it serves or observes. */
export function clusterReports(status: JsonObject | null): readonly ClusterReport[] {
  const own = ownClusterReport(status);
  const others = otherClustersSchema
    .parse(status?.['observes'])
    .map(({ name, observing }) => ({ org: textAt(status, 'org'), cluster: name, askedSinceMs: null, observing }));
  return own === undefined ? others : [own, ...others];
}

/** From a node's status; undefined if it serves no cluster. */
export function ownClusterReport(status: JsonObject | null): ClusterReport | undefined {
  const { data } = ownClusterSchema.safeParse(status?.['cluster']);
  if (data === undefined) return undefined;
  const { name, askedSinceMs, observing = null } = data;
  return { org: textAt(status, 'org'), cluster: name, askedSinceMs, observing };
}

/** What nodes could not apply of approved releases. */
export function notAppliedLines(reports: readonly ClusterReport[]): readonly string[] {
  return reports.flatMap(({ org, cluster, observing }) =>
    (observing?.notApplied ?? []).map((what) => `${org} cannot apply a release in cluster ${cluster}: ${what}`),
  );
}

export type ObserverState = 'looks' | 'starting' | 'late' | 'off';

export function stateOf({ observing }: Pick<ClusterReport, 'observing'>): ObserverState {
  if (observing === null) return 'off';
  const { looks } = observing;
  if (looks.length === 0 || looks.some(({ late }) => late)) return 'late';
  return looks.some(({ secondsAgo }) => secondsAgo === null) ? 'starting' : 'looks';
}

/** For people. */
export const stateText = (state: ObserverState): string => (state === 'looks' ? 'watching' : state);

/** Whether an observer sees everything that it must see. */
export function isWatching(report: ClusterReport): boolean {
  return stateOf(report) === 'looks';
}

export function isReadingAudit({ observing }: ClusterReport): boolean {
  return (
    observing?.looks.some(({ name, late, secondsAgo }) => name === 'audit-log' && !late && secondsAgo !== null) ?? false
  );
}

export function isProvenBy({ observing }: ClusterReport, hook: string): boolean {
  return observing?.hooks.some(({ name, proven }) => proven && name === hook) ?? false;
}
