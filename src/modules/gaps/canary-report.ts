import { ChainError } from '../../errors/chain-error.ts';
import { observerNode } from '../../execution/active-config.ts';
import { done, type Execution, type Outcome } from '../../execution/execution.ts';
import type { LeafIndex } from '../../types/brand.ts';
import { timelineKey } from './state-keys.ts';
import { isOverdue, isTransition, lastState, mayHaveOpenZone } from './timeline.ts';
import { TRANSITIONS_MAX, type CanaryReportPayload, type LoggedTimeline } from './types.ts';

/** A block that takes several rounds keeps its time. */
const AHEAD_MS_MAX = 60_000;

/** Appends to the timeline of one observer. Throws LEDGER_CLUSTER_UNKNOWN, LEDGER_NOT_AN_OBSERVER, LEDGER_CANARY_REPORT. */
export function executeCanaryReport(x: Execution, report: CanaryReportPayload, leaf: LeafIndex): Outcome {
  const { cluster, org } = observerNode(x.docs, x.validators, report.cluster, report.node);
  const key = timelineKey(cluster.name, org);
  const logged = x.docs.get(key);
  const reason = mayHaveOpenZone(cluster, logged) ? problemOf(report, logged, x.timeMs) : 'it has no open zone';
  if (reason !== undefined) throw new ChainError('LEDGER_CANARY_REPORT', { cluster: cluster.name, reason });
  const all = [...(logged?.transitions ?? []), ...report.transitions];
  const isPunctualHeartbeat = logged !== undefined && report.transitions.length === 0 && !isOverdue(logged, x.timeMs);
  x.docs.put(key, {
    // The first one is `proven`. It stays, so that the time of the dropped ones does not look like a gap.
    transitions: all.filter((_, i) => i === 0 || i > all.length - TRANSITIONS_MAX),
    throughMs: report.throughMs,
    leaf: isPunctualHeartbeat ? logged.leaf : leaf,
  });
  return done();
}

function problemOf(
  { previous, transitions, throughMs }: CanaryReportPayload,
  logged: LoggedTimeline | undefined,
  nowMs: number,
): string | undefined {
  if (previous?.leaf !== logged?.leaf || previous?.throughMs !== logged?.throughMs)
    return 'it does not continue the last report';
  let last = { atMs: logged?.throughMs ?? 0, state: lastState(logged) };
  if (throughMs <= last.atMs) return 'it does not end after the last report';
  if (throughMs > nowMs + AHEAD_MS_MAX) return 'it ends in the future';
  for (const next of transitions) {
    if (next.atMs < last.atMs || next.atMs > throughMs) return 'its times are out of order';
    if (!isTransition(last.state, next.state)) return `${next.state} cannot follow ${last.state}`;
    last = next;
  }
  return undefined;
}
