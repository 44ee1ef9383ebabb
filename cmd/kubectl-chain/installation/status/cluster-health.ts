import { clusterKey } from '../../../../src/execution/state-keys.ts';
import { faultyMax } from '../../../../src/math/quorum.ts';
import { HOOKS_MAX } from '../../../../src/schema/limits.ts';
import { expectedHooksKey } from '../../../../src/modules/findings/state-keys.ts';
import type { ExpectedHooks } from '../../../../src/modules/findings/types.ts';
import type { ClusterRecord } from '../../../../src/types/chain.ts';
import { gateScopesOf, missingScopeLine } from '../../core/chain/gate-scopes.ts';
import type { Session } from '../../core/chain/session.ts';
import { documentOf } from '../../core/chain/state-documents.ts';
import type { FindingJson } from '../../audit/findings/findings.ts';
import { counted } from '../../core/config/change-review.ts';
import { assessObservers, type ObserverAssessment } from '../gate/observer-assessment.ts';
import type { ClusterReport } from '../gate/observer-reports.ts';
import type { StatusJson } from './status-json.ts';

/** Findings that show that changes can bypass the chain now, not only that some did. */
const UNPROTECTED: readonly FindingJson['type'][] = ['webhook', 'canary', 'guard'];

interface GuardedCluster {
  readonly record: ClusterRecord;
  readonly guard: ExpectedHooks | undefined;
  /** See `ProvenScopes`. */
  readonly missing: readonly string[];
}

/** A cluster with what its observers say about it. */
interface AssessedCluster {
  readonly record: ClusterRecord;
  readonly assessment: ObserverAssessment;
  readonly alarms: readonly string[];
}

export async function clustersWithHooks(
  reader: Session['reader'],
  names: readonly string[],
): Promise<readonly GuardedCluster[]> {
  if (names.length === 0) return [];
  const { values } = await reader.state(names.flatMap((name) => [clusterKey(name), expectedHooksKey(name)]));
  const clusters = names.flatMap((name) => {
    const record = documentOf<ClusterRecord>(values, clusterKey(name));
    return record === undefined ? [] : [{ record, guard: documentOf<ExpectedHooks>(values, expectedHooksKey(name)) }];
  });
  return Promise.all(
    clusters.map(async ({ record, guard }) => ({
      record,
      guard,
      missing: guard === undefined ? [] : (await gateScopesOf(reader, record)).missing,
    })),
  );
}

export function assessCluster(
  { record, guard, missing }: GuardedCluster,
  findings: readonly FindingJson[],
  reports: readonly ClusterReport[],
  context: { readonly validators: number; readonly nowMs: number },
): AssessedCluster {
  const observed = assessObservers(record, guard, reports, context);
  const outdated = missing.length === 0 ? [] : [missingScopeLine(record.name, missing)];
  const assessment = { ...observed, reasons: [...observed.reasons, ...outdated] };
  const open = alarmOf(record.name, findings);
  return { record, assessment, alarms: open.length > 0 ? open : assessment.alarms };
}

export function clusterJson({ record, assessment, alarms }: AssessedCluster): StatusJson['clusters'][number] {
  const { name, hooks, observers, operators = [], namespaces = null, failClosed = 'all' } = record;
  return {
    name,
    hooks: hooks.length,
    observers: observers.length,
    operators: operators.length,
    namespaces,
    failClosed,
    protected: alarms.length === 0,
    expectedHooks: assessment.hooks,
    looking: assessment.looking,
  };
}

function alarmOf(cluster: string, findings: readonly FindingJson[]): readonly string[] {
  const open = findings.filter((finding) => finding.cluster === cluster && UNPROTECTED.includes(finding.type));
  if (open.length === 0) return [];
  const what = open.map(({ id, type, subject }) => `finding/${id} ${type} ${subject}`).join(', ');
  return [
    `cluster ${cluster} is NOT PROTECTED now (${what}): run kubectl chain install again, then kubectl chain check`,
  ];
}

/** With no more than f webhooks or observers, f lying nodes can admit a change or hide a bypass. */
export function clusterWarnings(
  { name, hooks, observers, namespaces }: ClusterRecord,
  validators: number,
): readonly string[] {
  const needed = faultyMax(validators) + 1;
  const hooksNeeded = Math.min(needed, HOOKS_MAX);
  return [
    ...(namespaces === undefined
      ? []
      : [
          `the gate of cluster ${name} covers only the namespaces ${namespaces.join(', ')}: nothing else there is protected`,
        ]),
    ...(hooks.length < hooksNeeded
      ? [
          `cluster ${name} has only ${counted(hooks.length, 'webhook')}: ${counted(hooks.length, 'dishonest node')} could admit a change without votes. This committee needs ${hooksNeeded} webhooks to prevent that`,
        ]
      : []),
    ...(observers.length < needed
      ? [
          `cluster ${name} has ${counted(observers.length, 'observer')}: a change that bypasses the log could stay hidden. This committee needs ${counted(needed, 'observer')} to prevent that`,
        ]
      : []),
  ];
}
