import { OPERATORS_NOT_INSTALLED, RECORD_HOOK } from '../../../../src/change/index.ts';
import { listAt } from '../../../../src/change/json.ts';
import { observersNeeded } from '../../../../src/execution/active-config.ts';
import type { ExpectedHooks } from '../../../../src/modules/findings/types.ts';
import type { ClusterRecord } from '../../../../src/types/chain.ts';
import type { Json, JsonObject } from '../../../../src/types/json.ts';
import type {
  CheckName,
  CheckStatus,
  MutatorStatus,
  ObserverCoverage,
  ObserverStatus,
} from '../../../../src/types/observing.ts';

/** After the installation of a webhook, its observers need a moment to see and test it. */
const settledAfterMs = 30_000;
/** Used for a node that reports all webhooks together. */
const EVERY_HOOK = '*';
/** Maximum age of the last successful test that such a node reports. */
const provenSecondsMax = 150;

/** What a node reports about its cluster and its observer. */
export interface ClusterReport {
  readonly org: string;
  readonly cluster: string;
  /** When the API server first asked the node's webhook since it started; null if it has not. */
  readonly askedSinceMs: number | null;
  /** Null: it does not observe. */
  readonly observing: ObserverStatus | null;
}

/** What a node reports about each cluster that it serves or observes. */
export function clusterReports(status: JsonObject | null): readonly ClusterReport[] {
  const own = ownClusterReport(status);
  const others = objectsOf(status?.['observes']).map(({ name, observing }): ClusterReport => {
    const reported = objectAt(observing);
    return {
      org: textOf(status?.['org']),
      cluster: textOf(name),
      askedSinceMs: null,
      observing: reported === undefined ? null : observerStatus(reported),
    };
  });
  return own === undefined ? others : [own, ...others];
}

/** From a node's status; undefined if it serves no cluster. Malformed values count as the worse state. */
export function ownClusterReport(status: JsonObject | null): ClusterReport | undefined {
  const cluster = objectAt(status?.['cluster']);
  if (cluster === undefined) return undefined;
  const { askedSinceMs, observing } = cluster;
  return {
    org: textOf(status?.['org']),
    cluster: textOf(cluster['name']),
    askedSinceMs: typeof askedSinceMs === 'number' ? askedSinceMs : null,
    observing:
      observing === undefined
        ? legacyStatus(textOf(cluster['observer']))
        : observing === null
          ? null
          : observerStatus(objectAt(observing) ?? {}),
  };
}

/** Nodes of the first version report their observer in a sentence, which does not name the webhooks. */
function legacyStatus(sentence: string): ObserverStatus | null {
  if (sentence === '' || sentence === 'off') return null;
  const provenSecondsAgo = Number(/canaries: all hooks proven (\d+) s ago/.exec(sentence)?.[1] ?? Infinity);
  const look = { secondsAgo: 0, late: false, reason: '' };
  return {
    looks: [
      { name: 'observer', ...look },
      ...(sentence.includes('audit stream read') ? [{ name: 'audit-log' as const, ...look }] : []),
    ],
    coverage: null,
    hooks: [{ name: EVERY_HOOK, proven: provenSecondsAgo <= provenSecondsMax }],
    operatorsInstalled: !sentence.includes(OPERATORS_NOT_INSTALLED),
    templatesCompared: !sentence.includes('templates not compared'),
  };
}

function observerStatus(reported: JsonObject): ObserverStatus {
  return {
    looks: objectsOf(reported['looks']).map(({ name, secondsAgo, late, reason }) => ({
      name: textOf(name) as CheckName,
      secondsAgo: typeof secondsAgo === 'number' ? secondsAgo : null,
      late: late !== false,
      reason: textOf(reason),
    })),
    coverage: coverageOf(objectAt(reported['coverage'])),
    hooks: objectsOf(reported['hooks']).map(({ name, proven }) => ({ name: textOf(name), proven: proven === true })),
    operatorsInstalled: reported['operatorsInstalled'] !== false,
    templatesCompared: reported['templatesCompared'] !== false,
    ...(Array.isArray(reported['recoveryUsersMissing']) && {
      recoveryUsersMissing: reported['recoveryUsersMissing'].map(textOf),
    }),
    ...('mutators' in reported && { mutators: mutatorStatus(reported['mutators']) }),
    ...('openZoneProven' in reported && { openZoneProven: reported['openZoneProven'] === true }),
    ...(Array.isArray(reported['notApplied']) && {
      notApplied: (reported['notApplied'] as readonly Json[]).map(textOf),
    }),
  };
}

function mutatorStatus(reported: Json | undefined): MutatorStatus {
  return {
    objects: objectsOf(listAt(reported, 'objects')).map((object) => ({
      hash: textOf(object['hash']),
      unapprovedIn: listAt(object, 'unapprovedIn').map(textOf),
    })),
    excused: listAt(reported, 'excused').map(textOf),
    unexcused: listAt(reported, 'unexcused').map(textOf),
  };
}

function coverageOf(reported: JsonObject | undefined): ObserverCoverage | null {
  if (reported === undefined) return null;
  const count = (name: keyof ObserverCoverage): number => (typeof reported[name] === 'number' ? reported[name] : 0);
  return {
    resources: count('resources'),
    synced: count('synced'),
    sinceMs: count('sinceMs'),
    compared: count('compared'),
    comparedByRecord: count('comparedByRecord'),
  };
}

const textOf = (value: Json | undefined): string => (typeof value === 'string' ? value : '');
const objectAt = (value: Json | undefined): JsonObject | undefined =>
  typeof value === 'object' && value !== null && !Array.isArray(value) ? (value as JsonObject) : undefined;
const objectsOf = (value: Json | undefined): readonly JsonObject[] =>
  Array.isArray(value) ? (value as readonly Json[]).map(objectAt).filter((item) => item !== undefined) : [];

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

const stateTexts: Readonly<Record<ObserverState, string>> = {
  looks: 'watching',
  starting: 'starting',
  late: 'late',
  off: 'off',
};

/** For people. */
export function stateText(state: ObserverState): string {
  return stateTexts[state];
}

/** Whether an observer sees everything that it must see. */
export function isWatching(report: ClusterReport): boolean {
  return stateOf(report) === 'looks';
}

export function isReadingAudit({ observing }: ClusterReport): boolean {
  return (
    observing?.looks.some(({ name, late, secondsAgo }) => name === 'audit-log' && !late && secondsAgo !== null) ?? false
  );
}

export interface ObserverAssessment {
  /** The webhooks that the chain expects. */
  readonly hooks: readonly string[];
  /** Organisations whose observers report that they see everything that they must see. */
  readonly looking: readonly string[];
  /** Changes may bypass the chain now, as far as the nodes can tell. */
  readonly alarms: readonly string[];
  /** Why the cluster is not healthy, one reason per line. */
  readonly reasons: readonly string[];
  /** Notes about a healthy cluster. */
  readonly notes: readonly string[];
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
  const hooks = (guard?.hooks ?? []).map((hook) => hook.name).filter((hook) => hook !== RECORD_HOOK);
  const result: ObserverAssessment = {
    hooks,
    looking: looking.map(({ org }) => org),
    alarms: [],
    reasons: [],
    notes: [],
    isSettling: false,
  };
  const sinceMs = hookedSinceMs(guard, here);
  if (sinceMs === undefined)
    return {
      ...result,
      notes: [`cluster ${name} has no webhooks: nothing is recorded or voted on before kubectl chain install`],
    };
  if (asked.length === 0)
    return {
      ...result,
      notes: [`cluster ${name}: none of the nodes that were asked observes it, so its webhooks cannot be checked`],
    };

  const needed = Math.min(observersNeeded(validators, record), asked.length);
  const unproven = hooks.filter((hook) => asked.filter((report) => isProvenBy(report, hook)).length < needed);
  const unseen = unproven.filter((hook) => !asked.some((report) => isProvenBy(report, hook)));
  const isBlind = unseen.length > 0 && asked.every((report) => ['late', 'off'].includes(stateOf(report)));
  const judged: ObserverAssessment = {
    ...result,
    alarms: isBlind
      ? [
          `cluster ${name} is NOT PROTECTED as far as the nodes can tell (nobody sees webhook ${unseen.join(', ')} refuse): run kubectl chain install again, then kubectl chain check`,
        ]
      : [],
    reasons: [
      ...lateLines(name, asked),
      ...(looking.length < needed
        ? [
            `cluster ${name} needs ${needed} observers that see everything, and has ${looking.length}${unconfiguredNote(asked)}`,
          ]
        : []),
      ...(looking.length >= needed && unproven.length > 0
        ? [`cluster ${name}: fewer than ${needed} observers see webhook ${unproven.join(', ')} refuse`]
        : []),
    ],
  };
  const isSound = judged.alarms.length + judged.reasons.length === 0;
  return isSound || nowMs - sinceMs >= settledAfterMs ? judged : { ...result, isSettling: true };
}

/** When the cluster got its webhooks: from the chain, or else from the first request to a node. Undefined if it has none. */
function hookedSinceMs(guard: ExpectedHooks | undefined, reports: readonly ClusterReport[]): number | undefined {
  if (guard !== undefined) return guard.hooks.length + guard.seen.length > 0 ? guard.sinceMs : undefined;
  const asked = reports.flatMap(({ askedSinceMs }) => askedSinceMs ?? []);
  return asked.length === 0 ? undefined : Math.min(...asked);
}

export function isProvenBy({ observing }: ClusterReport, hook: string): boolean {
  return observing?.hooks.some(({ name, proven }) => proven && (name === hook || name === EVERY_HOOK)) ?? false;
}

/** If the observer or its API server is down, everything else is late too: only the cause is reported. */
function lateOf({ observing }: ClusterReport): readonly CheckStatus[] {
  const late = observing?.looks.filter((look) => look.late) ?? [];
  const cause = late.find(({ name }) => name === 'observer') ?? late.find(({ name }) => name === 'api-server');
  return cause === undefined ? late : [cause];
}

/** Observers with the same reason share a line. */
function lateLines(cluster: string, reports: readonly ClusterReport[]): readonly string[] {
  const lines = new Map<string, string[]>();
  for (const report of reports) {
    for (const { name, reason } of lateOf(report)) {
      const line = `${name}: ${reason || 'not finished in time'}`;
      lines.set(line, [...(lines.get(line) ?? []), report.org]);
    }
  }
  return [...lines].map(([line, orgs]) => `cluster ${cluster} is not fully observed by ${orgs.join(', ')}: ${line}`);
}

function unconfiguredNote(reports: readonly ClusterReport[]): string {
  const off = reports.filter(({ observing }) => observing === null).map(({ org }) => org);
  return off.length === 0 ? '' : `; without a kubeconfig: ${off.join(', ')}`;
}
