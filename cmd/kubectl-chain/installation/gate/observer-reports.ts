/** Reads what a node reports about its observers, in the form of any release. */
import { OPERATORS_NOT_INSTALLED } from '../../../../src/change/index.ts';
import { listAt } from '../../../../src/change/json.ts';
import type { Json, JsonObject } from '../../../../src/types/json.ts';
import type { CheckName, MutatorStatus, ObserverCoverage, ObserverStatus } from '../../../../src/types/observing.ts';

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

export function isProvenBy({ observing }: ClusterReport, hook: string): boolean {
  return observing?.hooks.some(({ name, proven }) => proven && (name === hook || name === EVERY_HOOK)) ?? false;
}
