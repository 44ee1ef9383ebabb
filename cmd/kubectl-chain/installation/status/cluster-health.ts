import { counted } from '../../../../src/codec/english.ts';
import { gateLagText } from '../../../../src/change/index.ts';
import { clusterKey } from '../../../../src/execution/state-keys.ts';
import { faultyMax } from '../../../../src/math/quorum.ts';
import { HOOKS_MAX } from '../../../../src/schema/limits.ts';
import { expectedHooksKey } from '../../../../src/modules/findings/state-keys.ts';
import type { ClusterRecord } from '../../../../src/types/chain.ts';
import { gateScopesOf, missingScopeLine } from '../../../../src/review/chain/gate-scopes.ts';
import { oldRulesOf } from '../../core/chain/old-rules.ts';
import type { Session } from '../../core/chain/session.ts';
import { documentOf } from '../../../../src/review/chain/state-documents.ts';
import type { FindingJson } from '../../../../src/review/ratification/findings.ts';
import { when } from '../../../../src/review/configuration/change-review.ts';
import { assessObservers, type ObserverAssessment } from '../gate/observer-assessment.ts';
import type { ClusterReport } from '../gate/observer-reports.ts';
import type { StatusJson } from './status-json.ts';

/** Findings that show that changes can bypass the chain now, not only that some did. */
const UNPROTECTED: readonly FindingJson['type'][] = ['webhook', 'canary', 'guard'];

/** A cluster with what its observers and the open findings say about it. */
interface AssessedCluster extends ObserverAssessment {
  readonly record: ClusterRecord;
}

export async function assessClusters(
  reader: Session['reader'],
  names: readonly string[],
  findings: readonly FindingJson[],
  context: { readonly reports: readonly ClusterReport[]; readonly validators: number; readonly nowMs: number },
): Promise<readonly AssessedCluster[]> {
  if (names.length === 0) return [];
  const { values } = await reader.state(names.flatMap((name) => [clusterKey(name), expectedHooksKey(name)]));
  // On old rules, observers wait for the upgrade. The gate still decides, so their silence is no sign that it is gone.
  const areWaiting = context.reports.some(isStopped) && (await oldRulesOf(reader)) !== undefined;
  const assess = async (record: ClusterRecord): Promise<AssessedCluster> => {
    const guard = documentOf(values, expectedHooksKey(record.name));
    const missing = guard === undefined ? [] : (await gateScopesOf(reader, record)).missing;
    const judged = assessObservers(record, guard, context.reports, context);
    const observed =
      areWaiting && judged.reasons.length > 0 && judged.looking.length === 0
        ? { ...judged, alarms: [], reasons: [`no node observes cluster ${record.name} until the chain is upgraded`] }
        : judged;
    const reasons = [...observed.reasons, ...(missing.length === 0 ? [] : [missingScopeLine(record.name, missing)])];
    const open = alarmOf(record.name, findings);
    const lag = context.reports.flatMap(
      ({ cluster, observing }) => (cluster === record.name && observing?.gateLag) || [],
    );
    // One line is enough, because the remedy is the same.
    const outdated = when(
      lag.length > 0 && missing.length === 0,
      `${gateLagText(record.name, lag)}. A cluster-admin must run: kubectl chain install`,
    );
    return {
      ...observed,
      record,
      reasons,
      notes: [...observed.notes, ...outdated],
      alarms: open.length > 0 ? open : observed.alarms,
    };
  };
  return Promise.all(names.flatMap((name) => documentOf(values, clusterKey(name)) ?? []).map(assess));
}

const isStopped = ({ observing }: ClusterReport): boolean =>
  observing?.looks.some(({ name, late }) => name === 'observer' && late) ?? false;

export function clusterJson({ record, ...assessment }: AssessedCluster): StatusJson['clusters'][number] {
  const { name, hooks, observers, operators = [], namespaces = null, failClosed = 'all' } = record;
  return {
    name,
    hooks: hooks.length,
    observers: observers.length,
    operators: operators.length,
    namespaces,
    failClosed,
    protected: assessment.alarms.length === 0,
    expectedHooks: assessment.hooks,
    looking: assessment.looking,
  };
}

function alarmOf(cluster: string, findings: readonly FindingJson[]): readonly string[] {
  const open = findings.filter((finding) => finding.cluster === cluster && UNPROTECTED.includes(finding.type));
  if (open.length === 0) return [];
  const what = open.map(({ id, type, subject }) => `finding/${id} ${type} ${subject}`).join(', ');
  return [`cluster ${cluster} is NOT GOVERNED now (${what}): run kubectl chain install, then kubectl chain check`];
}

/** With no more than f webhooks or observers, f lying nodes can admit a change or hide a bypass. */
export function clusterWarnings(
  { name, hooks, observers, namespaces }: ClusterRecord,
  validators: number,
): readonly string[] {
  const needed = faultyMax(validators) + 1;
  const hooksNeeded = Math.min(needed, HOOKS_MAX);
  return [
    ...when(
      namespaces !== undefined,
      `the gate of cluster ${name} covers only the namespaces ${namespaces?.join(', ')}, so nothing else in that cluster is governed`,
    ),
    ...when(
      hooks.length < hooksNeeded,
      `cluster ${name} has only ${counted(hooks.length, 'webhook')}: ${counted(hooks.length, 'dishonest node')} could admit a change without votes. This committee needs ${hooksNeeded} webhooks to prevent that`,
    ),
    ...when(
      observers.length < needed,
      `cluster ${name} has ${counted(observers.length, 'observer')}: a change that bypasses the log could stay hidden. This committee needs ${counted(needed, 'observer')} to prevent that`,
    ),
  ];
}
