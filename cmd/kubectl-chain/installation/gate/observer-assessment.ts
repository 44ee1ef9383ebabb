/** Judges a cluster by the reports of its observers. */
import { alarm, fault, toInstall, warning, type Problem } from '../../../../src/client/problems/problem.ts';
import { when } from '../../../../src/review/configuration/change-review.ts';
import { command, say, type Text } from '../../../../src/text/sentence.ts';
import { RECORD_HOOK } from '../../../../src/change/index.ts';
import { observersNeeded } from '../../../../src/execution/active-config.ts';
import type { ExpectedHooks } from '../../../../src/modules/findings/types.ts';
import type { ClusterRecord } from '../../../../src/types/chain.ts';
import type { CheckStatus } from '../../../../src/types/observing.ts';
import { isProvenBy, isWatching, stateOf, type ClusterReport } from './observer-reports.ts';

/** After the installation of a webhook, its observers need a moment to see and test it. */
const SETTLED_AFTER_MS = 30_000;

export interface ObserverAssessment {
  /** The webhooks that the chain expects. */
  readonly hooks: readonly string[];
  /** Organisations whose observers report that they see everything that they must see. */
  readonly looking: readonly string[];
  readonly problems: readonly Problem[];
  /** The webhooks are so new that missing proof is no reason yet. */
  readonly isSettling: boolean;
}

/**
 * Judges a cluster by its observers. Once it has webhooks, silence is not enough: as many observers as confirm a finding
 * must watch, and see the webhooks refuse. Only nodes that were asked count.
 */
export function assessObservers(
  record: ClusterRecord,
  guard: ExpectedHooks | undefined,
  reports: readonly ClusterReport[],
  { validators, nowMs }: { readonly validators: number; readonly nowMs: number },
): ObserverAssessment {
  const { name } = record;
  const here = reports.filter(({ cluster }) => cluster === name);
  const asked = here.filter(({ org }) => (record.observers as readonly string[]).includes(org));
  const looking = asked.filter(isWatching);
  const hooks = gateHooks(guard);
  const result = { hooks, looking: looking.map(({ org }) => org), problems: [], isSettling: false };
  const only = (kind: string, text: Text) => ({ ...result, problems: [warning(kind, text)] });
  const sinceMs = hookedSinceMs(guard, here);
  if (sinceMs === undefined)
    return only(
      'no-webhooks',
      say`cluster ${name} has no webhooks, so nothing is recorded or voted on until you run ${command('kubectl chain install')}`,
    );
  if (asked.length === 0)
    return only(
      'observers-unasked',
      `cluster ${name}: none of the nodes that were asked observes it, so its webhooks cannot be checked`,
    );

  const needed = Math.min(observersNeeded(validators, record), asked.length);
  const [unproven, unseen] = [unprovenHooks(hooks, asked, needed), unprovenHooks(hooks, asked, 1)];
  const isBlind = unseen.length > 0 && asked.every((report) => ['late', 'off'].includes(stateOf(report)));
  const blind = `as far as the nodes can tell (no node has seen webhook ${unseen.join(', ')} refuse a test request)`;
  const tooFew = `cluster ${name} has too few nodes that fully observe it: it needs ${needed}, and has ${looking.length}`;
  const unrefused = `cluster ${name}: fewer than ${needed} observers have seen webhook ${unproven.join(', ')} refuse a test request`;
  const problems = [
    ...when(isBlind, notGoverned(name, blind)),
    ...lateObservers(name, asked),
    ...when(looking.length < needed, fault('too-few-observers', tooFew + unconfiguredNote(asked))),
    ...when(looking.length >= needed && unproven.length > 0, fault('webhook-unproven', unrefused)),
  ];
  // Without a guard, the API server already asks a webhook that the observers have not reported yet.
  const isSound = guard !== undefined && problems.length === 0;
  return isSound || nowMs - sinceMs >= SETTLED_AFTER_MS ? { ...result, problems } : { ...result, isSettling: true };
}

export const gateHooks = (guard: ExpectedHooks | undefined): readonly string[] =>
  (guard?.hooks ?? []).map(({ name }) => name).filter((name) => name !== RECORD_HOOK);

/** The webhooks that fewer than `needed` observers have recently seen refuse a test. */
export const unprovenHooks = (hooks: readonly string[], reports: readonly ClusterReport[], needed: number) =>
  hooks.filter((hook) => reports.filter((report) => isProvenBy(report, hook)).length < needed);

export function notGoverned(cluster: string, evidence: string): Problem {
  const remedy = say`${toInstall('Run')}, then ${command('kubectl chain check')}`;
  return alarm('not-governed', `cluster ${cluster} is NOT GOVERNED ${evidence}`, remedy);
}

/** When the cluster got its webhooks: from the chain, or else from the first request to a node. Undefined if it has none. */
function hookedSinceMs(guard: ExpectedHooks | undefined, reports: readonly ClusterReport[]): number | undefined {
  if (guard !== undefined) return guard.hooks.length + guard.seen.length > 0 ? guard.sinceMs : undefined;
  const asked = reports.flatMap(({ askedSinceMs }) => askedSinceMs ?? []);
  return asked.length === 0 ? undefined : Math.min(...asked);
}

/** If the observer or its API server is down, everything else is late too: only the cause is reported. */
function lateOf({ observing }: ClusterReport): readonly CheckStatus[] {
  const late = observing?.looks.filter((look) => look.late) ?? [];
  const cause = late.find(({ name }) => name === 'observer') ?? late.find(({ name }) => name === 'api-server');
  return cause === undefined ? late : [cause];
}

/** Observers with the same reason share a line. */
export function lateObservers(cluster: string, reports: readonly ClusterReport[]): readonly Problem[] {
  const late = reports.flatMap((report) => lateOf(report).map((look) => ({ ...look, org: report.org })));
  return [...Map.groupBy(late, ({ name, reason }) => `${name}: ${reason || 'not finished in time'}`)].map(
    ([line, looks]) =>
      fault(
        'observer-late',
        `cluster ${cluster} is not fully observed by ${looks.map(({ org }) => org).join(', ')}: ${line}`,
      ),
  );
}

function unconfiguredNote(reports: readonly ClusterReport[]): string {
  const off = reports.filter(({ observing }) => observing === null).map(({ org }) => org);
  return off.length === 0 ? '' : `; these nodes have no kubeconfig: ${off.join(', ')}`;
}
