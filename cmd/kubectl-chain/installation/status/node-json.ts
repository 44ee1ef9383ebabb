import * as z from 'zod';
import { plainLine, prefixed, toPropose, warning, type Problem } from '../../../../src/client/problems/problem.ts';
import { problemSchema } from '../../../../src/client/problems/schema.ts';
import { when } from '../../../../src/review/configuration/change-review.ts';
import { moment, say } from '../../../../src/text/sentence.ts';
import type { JsonObject } from '../../../../src/types/json.ts';
import { allOf } from '../../../../src/codec/english.ts';
import { at, listAt, textAt } from '../../../../src/change/json.ts';
import type { NodeAnswer } from '../../../../src/client/reader.ts';
import { APP_VERSION_NEWEST } from '../../../../src/ledger/app-version.ts';
import { APP_VERSION_OLDEST_SERVED } from '../../../../src/types/rules.ts';
import type { ObserverCoverage, ObserverStatus } from '../../../../src/types/observing.ts';
import { count, orNull, texts } from '../../core/chain/lenient-schemas.ts';
import { ownClusterReport, stateOf, stateText, type ObserverState } from '../gate/observer-reports.ts';
import type { View } from '../../core/output/print.ts';
import { volumeJson, type VolumeJson } from './volume-json.ts';

/** Unlike `toISOString`, `toJSON` returns null for a time that is out of range. */
const time = orNull(z.number().transform((ms) => new Date(ms).toJSON()));

const spoolSchema = z
  .object({ pending: count, oldestMs: time, gapSinceMs: time, lost: count })
  .transform(({ pending, oldestMs: oldest, gapSinceMs: gapSince, lost }) => ({ pending, oldest, gapSince, lost }));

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
  readonly spool: z.infer<typeof spoolSchema> | null;
  /** Null if it does not say. */
  readonly volume: VolumeJson | null;
  readonly error: string;
}

export function nodeJson({ endpoint, status, error }: NodeAnswer): NodeJson {
  const reachable = status !== null;
  const { appVersion, appVersionNewest, ready, notReady, halted, height, quorumReachable, cluster, volume } =
    status ?? {};
  const report = ownClusterReport(status);
  const peers = listAt(status, 'peers');
  return {
    endpoint,
    org: textAt(status, 'org'),
    version: textAt(status, 'version'),
    rules: reachable ? { inForce: count.parse(appVersion), newest: count.parse(appVersionNewest) } : null,
    reachable,
    ready: ready === true,
    notReady: [...texts.parse(notReady), ...(typeof halted === 'string' ? [halted] : [])],
    height: typeof height === 'number' ? height : null,
    peers: reachable ? `${peers.filter((peer) => at(peer, 'connected') === true).length}/${peers.length}` : '',
    quorumReachable: quorumReachable === true,
    hook: textAt(cluster, 'hook'),
    observer: textAt(cluster, 'observer'),
    observerState: report === undefined ? null : stateOf(report),
    observing: report?.observing ?? null,
    spool: orNull(spoolSchema).parse(at(cluster, 'spool')),
    volume: volumeJson(volume),
    error: reachable ? '' : error,
  };
}

/** What a node or a replica warns of. `org` is the name of a node, which its own sentences may lack. */
export function reportedProblems(status: JsonObject | null, org?: string): readonly Problem[] {
  const { ready, notReady, spool, volume } = nodeJson({ endpoint: '', status, error: '' });
  const typed = [...listAt(status, 'problems'), ...listAt(status, 'volume', 'problems')]
    .flatMap((one) => problemSchema.safeParse(one).data ?? [])
    .map(({ kind, text, remedies }) => warning(kind, text, ...remedies));
  // A node sends each warning as a line, and those with a time or a command also in parts. One of 0.6 sends only the lines.
  const problemOf = (line: string): Problem =>
    typed.find((one) => plainLine(one) === line) ?? warning('node-warning', line);
  const [prefix, owner] = org === undefined ? ['', ''] : [`${org}: `, ` of ${org}`];
  const { gapSince = null, lost = 0 } = spool ?? {};
  const full = say`the spool${owner} (its queue of control plane writes for the log) has accepted nothing since ${moment(gapSince ?? '')}, so ${lost} writes are not recorded`;
  return [
    // A ready node may still wait before it signs, or fetch history.
    ...(ready ? notReady : []).map((line) => prefixed(prefix, problemOf(line))),
    ...when(gapSince !== null, warning('spool-full', full)),
    ...(volume?.warnings ?? []).map(problemOf),
  ];
}

/** Says that a chain on old rules must be upgraded, and which nodes need a newer version first. */
export function upgradeProblems(appVersion: number, nodes: readonly NodeJson[]): readonly Problem[] {
  if (appVersion >= APP_VERSION_OLDEST_SERVED) return [];
  const behind = nodes.filter(({ rules }) => rules !== null && rules.newest < APP_VERSION_NEWEST).map(({ org }) => org);
  const remedy =
    behind.length === 0
      ? toPropose('upgrade', 'Run')
      : say`Install the newer release at ${allOf(behind)}, then ${toPropose('upgrade', 'run')}`;
  const text = `the chain uses version ${appVersion} of the rules, which is too old for most commands`;
  return [warning('old-rules', text, remedy)];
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
