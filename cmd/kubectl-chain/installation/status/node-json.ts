import { OPERATORS_NOT_INSTALLED } from '../../../../src/change/index.ts';
import { at, listAt } from '../../../../src/change/json.ts';
import type { NodeAnswer } from '../../../../src/client/reader.ts';
import { APP_VERSION_NEWEST } from '../../../../src/ledger/index.ts';
import { SINCE_VERSION } from '../../../../src/types/rules.ts';
import type { JsonObject } from '../../../../src/types/json.ts';
import type { ObserverCoverage, ObserverStatus } from '../../../../src/types/observing.ts';
import { ownClusterReport, stateOf, stateText, type ObserverState } from '../gate/observer-reports.ts';
import type { View } from '../../core/output/print.ts';
import { volumeJson, type VolumeJson } from './volume-json.ts';

/** What a node reports about itself, without proof. */
export interface NodeJson {
  readonly endpoint: string;
  readonly org: string;
  readonly version: string;
  /** Versions of the chain's rules: the one in force, and the newest that the node supports. Null if it cannot be reached. */
  readonly rules: { readonly inForce: number; readonly newest: number } | null;
  readonly reachable: boolean;
  readonly ready: boolean;
  readonly notReady: readonly string[];
  readonly height: number | null;
  readonly peers: string;
  readonly quorumReachable: boolean;
  readonly hook: string;
  readonly observer: string;
  /** Null if the node serves no cluster. */
  readonly observerState: ObserverState | null;
  /** What its observer reports; null if it does not observe. */
  readonly observing: ObserverStatus | null;
  /** Writes of the control plane that wait in the node's spool for the log; null if it has no spool. */
  readonly spool: {
    readonly pending: number;
    readonly oldest: string | null;
    readonly gapSince: string | null;
    readonly lost: number;
  } | null;
  /** Null if it does not say. */
  readonly volume: VolumeJson | null;
  readonly error: string;
}

export function nodeJson({ endpoint, status: reported, error }: NodeAnswer): NodeJson {
  if (reported === null) {
    return {
      endpoint,
      org: '',
      version: '',
      rules: null,
      reachable: false,
      ready: false,
      notReady: [],
      height: null,
      peers: '',
      quorumReachable: false,
      hook: '',
      observer: '',
      observerState: null,
      observing: null,
      spool: null,
      volume: null,
      error,
    };
  }
  const report = ownClusterReport(reported);
  const cluster = reported['cluster'] as JsonObject | null | undefined;
  const peers = listAt(reported, 'peers');
  const text = (value: unknown): string => (typeof value === 'string' ? value : '');
  // Nodes from before the first upgrade report no rules.
  const rules = (value: unknown): number => (typeof value === 'number' ? value : 1);
  return {
    endpoint,
    org: text(reported['org']),
    version: text(reported['version']),
    rules: { inForce: rules(reported['appVersion']), newest: rules(reported['appVersionNewest']) },
    reachable: true,
    ready: reported['ready'] === true,
    notReady: [
      ...listAt(reported, 'notReady').map(text),
      ...(typeof reported['halted'] === 'string' ? [reported['halted']] : []),
    ],
    height: typeof reported['height'] === 'number' ? reported['height'] : null,
    peers: `${peers.filter((peer) => at(peer, 'connected') === true).length}/${peers.length}`,
    quorumReachable: reported['quorumReachable'] === true,
    hook: text(cluster?.['hook']),
    observer: text(cluster?.['observer']),
    observerState: report === undefined ? null : stateOf(report),
    observing: report?.observing ?? null,
    spool: spoolJson(cluster?.['spool'] as JsonObject | null | undefined),
    volume: volumeJson(reported['volume']),
    error: '',
  };
}

function spoolJson(reported: JsonObject | null | undefined): NodeJson['spool'] {
  if (reported === null || reported === undefined) return null;
  // Unlike `toISOString`, `toJSON` returns null for a time that is out of range.
  const time = (value: unknown): string | null => (typeof value === 'number' ? new Date(value).toJSON() : null);
  const count = (value: unknown): number => (typeof value === 'number' ? value : 0);
  return {
    pending: count(reported['pending']),
    oldest: time(reported['oldestMs']),
    gapSince: time(reported['gapSinceMs']),
    lost: count(reported['lost']),
  };
}

/** Why a node keeps the chain from being healthy. */
export function notReadyReasons({ endpoint, org, reachable, ready, notReady, error }: NodeJson): readonly string[] {
  if (!reachable) return [`${endpoint} cannot be reached: ${error}`];
  return ready ? [] : [`${org} is not ready: ${notReady.join('; ') || 'no reason given'}`];
}

export function nodeWarnings(nodes: readonly NodeJson[]): readonly string[] {
  const outdated = nodes.filter(({ observing }) => observing?.operatorsInstalled === false).map(({ org }) => org);
  const refused = [...new Set(nodes.flatMap(({ observing }) => observing?.recoveryUsersMissing ?? []))];
  return [
    ...refused.map(
      (user) =>
        `the gate does not yet let ${user} repair while the chain is down: a cluster administrator must run kubectl chain install`,
    ),
    // Observers see webhooks that were installed before the last vote on operators.
    ...(outdated.length === 0
      ? []
      : [`${OPERATORS_NOT_INSTALLED}, according to ${outdated.join(', ')}: run kubectl chain install again`]),
    ...nodes.flatMap(({ org, ready, notReady, spool, volume }) => [
      // A ready node may still wait before it signs, or fetch history.
      ...(ready ? notReady.map((lack) => `${org}: ${lack}`) : []),
      ...(spool === null || spool.gapSince === null
        ? []
        : [`the spool of ${org} has accepted nothing since ${spool.gapSince}: ${spool.lost} writes are not recorded`]),
      ...(volume?.warnings ?? []),
    ]),
  ];
}

/** Why a chain on earlier rules should upgrade, and which nodes need a newer version first. */
export function upgradeWarnings(appVersion: number, nodes: readonly NodeJson[]): readonly string[] {
  // Later versions only add features, so a committee that does without them gets no warning.
  if (appVersion >= SINCE_VERSION.reviewedBases) return [];
  const behind = nodes.filter(({ rules }) => rules !== null && rules.newest < APP_VERSION_NEWEST).map(({ org }) => org);
  const first = behind.length === 0 ? '' : `install the newer release at ${behind.join(', ')}, then `;
  return [
    `the chain follows version ${appVersion} of its rules, and only version 7 or later fully binds a vote to what the voter saw: ${first}run kubectl chain propose upgrade`,
  ];
}

export const nodeView: View<NodeJson & { readonly state?: string }> = {
  kind: 'Node',
  name: ({ org }) => `node/${org}`,
  columns: [
    { header: 'NODE', cell: ({ endpoint }) => endpoint },
    { header: 'ORG', cell: ({ org }) => org },
    { header: 'READY', cell: ({ state, reachable, ready }) => state ?? (reachable ? String(ready) : 'unreachable') },
    { header: 'HEIGHT', cell: ({ height }) => String(height ?? '') },
    { header: 'PEERS', cell: ({ peers }) => peers },
    { header: 'HOOK', cell: ({ hook }) => hook },
    { header: 'SPOOL', cell: ({ spool }) => String(spool?.pending ?? '') },
    { header: 'OBSERVER', cell: ({ observerState }) => (observerState === null ? '' : stateText(observerState)) },
    { header: 'RESOURCES', cell: ({ observing }) => resourcesCell(observing?.coverage), isWide: true },
    { header: 'COMPARED', cell: ({ observing }) => String(observing?.coverage?.compared ?? ''), isWide: true },
    { header: 'PROVEN HOOKS', cell: ({ observing }) => provenCell(observing), isWide: true },
    { header: 'VERSION', cell: ({ version }) => version },
  ],
};

function resourcesCell(coverage: ObserverCoverage | null | undefined): string {
  return coverage ? `${coverage.synced}/${coverage.resources}` : '';
}

function provenCell(observing: ObserverStatus | null): string {
  const proven = observing?.hooks.filter((hook) => hook.proven) ?? [];
  return proven.map(({ name }) => name).join(',');
}
