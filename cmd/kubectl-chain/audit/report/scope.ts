import { timeOf } from '../../../../src/client/time-text.ts';
import type { CertifiedHead } from '../../../../src/ledger/index.ts';
import { KEY } from '../../../../src/execution/state-keys.ts';
import { auditKey } from '../../../../src/schema/audit-keys.ts';
import { notePeriod, periodOf, spanOf } from '../history/period.ts';
import { clusterNameOf, type Session } from '../../core/chain/session.ts';
import { readDocument } from '../../../../src/review/chain/state-documents.ts';
import { checkNamespace } from '../../../../src/review/cluster/resource-types.ts';
import type { ListOptions } from '../../core/output/options.ts';
import { usageError } from '../../../../src/errors/usage-error.ts';

/** A block that a quorum is still deciding may have a time shortly before its confirmation of the previous one. */
const UNDECIDED_MS = 5_000;

export interface ScopeOptions extends ListOptions {
  readonly since?: string;
  readonly until?: string;
  readonly asOf?: string;
  readonly all?: boolean;
  readonly team?: string;
  /** The file of an earlier report, which names its own period. */
  readonly verify?: string;
}

/** What a report is about. The same scope gives the same report, however the log has grown since. */
export interface Scope {
  /** Both inclusive. */
  readonly sinceMs: number;
  readonly untilMs: number;
  /** Up to this time, the log is proven to have no block after `head`. */
  readonly asOfMs: number;
  readonly head: {
    readonly header: { readonly height: number; readonly timeMs: number; readonly appVersion: number };
    readonly state: { readonly logSize: number; readonly logRoot: string };
  };
  /** Null for all. */
  readonly cluster: string | null;
  readonly namespace: string | null;
  /** Only the namespaces that this team owned at each time. */
  readonly team: string | null;
  /** The log up to `head` has no record in that namespace, so its name may be misspelt. */
  readonly isNamespaceUnseen?: boolean;
  readonly withControlPlane: boolean;
  /** Gaps, impersonations, reinstalled gates and changes with tickets also count if they reached the log after `head`. For an export, whose content cannot grow. */
  readonly usesLaterReports?: boolean;
}

export const ALL_CHANGES = { cluster: null, namespace: null, team: null, withControlPlane: false } as const;

/** Throws CLI_USAGE, CLI_CLUSTER. */
export async function scopeOf(
  session: Session,
  options: ScopeOptions,
): Promise<Scope & { readonly head: CertifiedHead }> {
  const { reader, terminal } = session;
  const nowMs = terminal.nowMs();
  const asked = periodOf(options, nowMs);
  if (options.verify === undefined) notePeriod(terminal, asked);
  checkNamespace(options.namespace);
  const { genesis } = await reader.genesis();
  const { isFresh, timeMs: confirmedMs } = await freshnessFor(session, asked.sinceMs);
  if ((await reader.head()) === undefined)
    throw usageError('the chain has no block yet, so there is nothing to report');
  // This request waits for changes that the node has just admitted.
  const { head: newest } = await reader.records({ limit: '1' });
  const provenMs = Math.max(newest.header.timeMs, isFresh ? (confirmedMs ?? 0) - UNDECIDED_MS : 0);
  const asOfMs = options.asOf === undefined ? provenMs : spanOf('--as-of', options.asOf, nowMs).lastMs;
  // Two confirmations of the same log may differ by some seconds, in either direction.
  if (asOfMs > Math.max(provenMs, isFresh ? (confirmedMs ?? 0) : 0))
    throw usageError(`--as-of ${options.asOf}: the nodes can prove the log only up to ${timeOf(provenMs)}`);
  const head = await reader.blockAt(newest, asOfMs);
  if (head === undefined) throw usageError(`--as-of ${options.asOf}: the chain had no block yet`);
  const sinceMs = Math.max(0, asked.sinceMs ?? Math.min(genesis.createdMs, asked.untilMs ?? Infinity, asOfMs));
  if (sinceMs > Math.max(nowMs, asOfMs)) throw usageError(`--since ${options.since}: this is in the future`);
  const isCurrent = isFresh && options.asOf === undefined && sinceMs <= asOfMs;
  const untilMs = asked.untilMs ?? Math.max(sinceMs, asOfMs, options.asOf === undefined ? nowMs : 0);
  if (isCurrent && asked.untilMs !== null && untilMs > asOfMs)
    terminal.stderr(`note: the period has not ended yet, so the report ends at ${timeOf(asOfMs)}\n`);
  const cluster = options.clusterName === undefined ? null : await clusterNameOf(session);
  const namespace = options.allNamespaces === true ? null : (options.namespace ?? null);
  return {
    sinceMs,
    untilMs: Math.max(sinceMs, isCurrent ? Math.min(untilMs, asOfMs) : untilMs),
    asOfMs,
    head,
    cluster,
    namespace,
    team: options.team ?? null,
    isNamespaceUnseen: namespace !== null && !(await hasRecordIn(session, head, cluster, namespace)),
    withControlPlane: options.all === true,
  };
}

/** A period that began a moment ago would have no proven time at all, so this waits the few seconds until it has. */
async function freshnessFor(
  { freshness, reader, terminal }: Session,
  sinceMs: number | null,
): ReturnType<Session['freshness']> {
  const first = await freshness();
  if (!first.isFresh || first.timeMs === null || sinceMs === null || sinceMs > terminal.nowMs()) return first;
  const lackingMs = sinceMs + UNDECIDED_MS - first.timeMs;
  if (lackingMs <= 0 || lackingMs > 2 * UNDECIDED_MS) return first;
  // Confirmations have whole seconds.
  await terminal.sleep(lackingMs + 1_000);
  return reader.freshness();
}

/** A node can withhold the record, but that only makes the report more cautious. */
async function hasRecordIn(
  { reader }: Session,
  head: CertifiedHead,
  only: string | null,
  namespace: string,
): Promise<boolean> {
  const clusters = only === null ? await readDocument(reader, KEY.clusters) : [only];
  const { logSize } = head.state;
  for (const cluster of clusters ?? []) {
    const { records } = await reader.records({
      namespace: auditKey.namespace(cluster, namespace),
      before: String(logSize),
      limit: '1',
    });
    if (records.some(({ index }) => index < logSize)) return true;
  }
  return false;
}

/** `index`: of the block's own leaf. */
export interface BlockEnd {
  readonly index: number;
  readonly height: number;
  readonly timeMs: number;
  readonly appVersion: number;
}

/** Everything up to this block. */
export function scopeUpTo({ index, height, timeMs, appVersion }: BlockEnd): Scope {
  const head = { header: { height, timeMs, appVersion }, state: { logSize: index + 1, logRoot: '' } };
  return { ...ALL_CHANGES, sinceMs: 0, untilMs: timeMs, asOfMs: timeMs, head };
}

export type Selection = Pick<Scope, 'sinceMs' | 'untilMs' | 'cluster'>;

export const isInPeriod = ({ sinceMs, untilMs }: Selection, ms: number): boolean => ms >= sinceMs && ms <= untilMs;

export const overlapsPeriod = ({ sinceMs, untilMs }: Selection, fromMs: number, toMs: number): boolean =>
  fromMs <= untilMs && toMs >= sinceMs;

export const coversCluster = ({ cluster }: Selection, name: string): boolean => cluster === null || cluster === name;

/** Completes a sentence such as "The controls held". */
export function scopeWords({ cluster, namespace, team }: Scope, clusters: readonly string[]): string {
  if (namespace === null && team === null)
    return clusters.length === 1 ? `in cluster ${clusters[0]}` : `across ${clusters.length} clusters`;
  const places = [namespace && `in ${namespace}`, cluster && `in cluster ${cluster}`];
  return [team && `for the team ${team}`, ...places].filter((part) => part !== null).join(' ');
}

/** The flags that give this scope again. */
export function flagsOf({ sinceMs, untilMs, asOfMs, cluster, namespace, team, withControlPlane }: Scope): string {
  return [
    `--since ${timeOf(sinceMs)} --until ${timeOf(untilMs)} --as-of ${timeOf(asOfMs)}`,
    namespace === null ? '-A' : `-n ${namespace}`,
    ...(team === null ? [] : [`--team ${team}`]),
    ...(cluster === null ? [] : [`--cluster-name ${cluster}`]),
    ...(withControlPlane ? ['--all'] : []),
  ].join(' ');
}
