import { fault, warning, type Problem } from '../../../../src/client/problems/problem.ts';
import { GATE_FINDINGS } from '../../../../src/client/sentences/findings.ts';
import { hooksNeeded } from '../gate/hook-layers.ts';
import { lagProblems } from '../gate/reported-problems.ts';
import { counted } from '../../../../src/codec/english.ts';
import { clusterKey } from '../../../../src/execution/state-keys.ts';
import { faultyMax } from '../../../../src/math/quorum.ts';
import { expectedHooksKey } from '../../../../src/modules/findings/state-keys.ts';
import type { ClusterRecord } from '../../../../src/types/chain.ts';
import { gateScopesOf } from '../../../../src/review/chain/gate-scopes.ts';
import { oldRulesOf } from '../../core/chain/old-rules.ts';
import type { Session } from '../../core/chain/session.ts';
import { documentOf } from '../../../../src/review/chain/state-documents.ts';
import type { FindingJson } from '../../../../src/review/ratification/findings.ts';
import { when } from '../../../../src/review/configuration/change-review.ts';
import { assessObservers, notGoverned, type ObserverAssessment } from '../gate/observer-assessment.ts';
import type { ClusterReport } from '../gate/observer-reports.ts';
import type { StatusJson } from './status-json.ts';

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
    const isPaused =
      areWaiting && judged.looking.length === 0 && judged.problems.some(({ severity }) => severity === 'fault');
    const paused = fault('observers-paused', `no node observes cluster ${record.name} until the chain is upgraded`);
    const open = alarmOf(record.name, findings);
    const observed = isPaused
      ? [paused]
      : judged.problems.filter(({ severity }) => severity !== 'alarm' || open.length === 0);
    return {
      ...judged,
      record,
      problems: [...open, ...observed, ...lagProblems(record.name, missing, context.reports)],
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
    protected: assessment.problems.every(({ severity }) => severity !== 'alarm'),
    expectedHooks: assessment.hooks,
    looking: assessment.looking,
  };
}

function alarmOf(cluster: string, findings: readonly FindingJson[]): readonly Problem[] {
  const open = findings.filter((finding) => finding.cluster === cluster && GATE_FINDINGS.includes(finding.type));
  if (open.length === 0) return [];
  const what = open.map(({ id, type, subject }) => `finding/${id} ${type} ${subject}`).join(', ');
  return [notGoverned(cluster, `now (${what})`)];
}

/** With no more than f webhooks or observers, f lying nodes can admit a change or hide a bypass. */
export function clusterProblems(
  { name, hooks, observers, namespaces }: ClusterRecord,
  validators: number,
): readonly Problem[] {
  const needed = faultyMax(validators) + 1;
  const partial = `the gate of cluster ${name} covers only the namespaces ${namespaces?.join(', ')}, so nothing else in that cluster is governed`;
  const fewHooks = `cluster ${name} has only ${counted(hooks.length, 'webhook')}: ${counted(hooks.length, 'dishonest node')} could admit a change without votes. This chain needs ${hooksNeeded(validators)} webhooks to prevent that`;
  const fewObservers = `cluster ${name} has ${counted(observers.length, 'observer')}: a change that bypasses the log could stay hidden. This chain needs ${counted(needed, 'observer')} to prevent that`;
  return [
    ...when(namespaces !== undefined, warning('partial-gate', partial)),
    ...when(hooks.length < hooksNeeded(validators), warning('too-few-webhooks', fewHooks)),
    ...when(observers.length < needed, warning('too-few-registered-observers', fewObservers)),
  ];
}
