import type { RecordQuery } from '../../../../src/client/history.ts';
import { nativeBackend } from '../../../../src/crypto/index.ts';
import { basisOfResult } from '../../../../src/governance/basis.ts';
import { namespaceKey, objectKey } from '../../../../src/modules/admission/state-keys.ts';
import { auditKey } from '../../../../src/schema/audit-keys.ts';
import type { ClusterId } from '../../../../src/types/brand.ts';
import type { ChangeAttributes } from '../../../../src/types/change.ts';
import { actorsOf, fullActorName, oneOf, operationOf, type Actor } from './audit-filters.ts';
import { indexListsFor, type IndexList } from './index-lists.ts';
import { notePeriod, periodOf } from './period.ts';
import { auditTargetOf, type Named } from './audit-target.ts';
import { clusterNameOf, type Session } from '../../core/chain/session.ts';
import { type ResourceType } from '../../../../src/client/builtin-resources.ts';
import { checkNamespace, withScope } from '../../../../src/review/cluster/resource-types.ts';
import type { KeyOptions, ListOptions } from '../../core/output/options.ts';
import type { PagerOptions } from '../../core/output/pager.ts';
import { isTable } from '../../core/output/print.ts';
import { decisions } from '../../../../src/review/records/decisions.ts';
import { isBookkeeping, shownDecision, type RecordJson } from '../../../../src/review/records/record.ts';
import { voteFilterOf, type VoteFilter, type VoteOptions } from './vote-filter.ts';

export interface AuditOptions extends ListOptions, KeyOptions, PagerOptions, VoteOptions {
  readonly actor?: string;
  readonly operation?: string;
  readonly decision?: string;
  /** yes, no or unknown. */
  readonly persisted?: string;
  readonly findings?: boolean;
  readonly since?: string;
  readonly until?: string;
  readonly limit?: string;
  readonly follow?: boolean;
  /** Every record of the log without processing, including transactions of the nodes. */
  readonly raw?: boolean;
  /** Also show the routine writes of controllers. */
  readonly all?: boolean;
  readonly diff?: boolean;
}

export interface Query {
  /** One object or namespace, whose history is proven complete; otherwise a list from one index of the node. */
  readonly chain: {
    readonly by: 'object' | 'namespace';
    readonly cluster: string;
    readonly key: string;
    readonly latestKey: string;
  } | null;
  /** The lists of the node that together have all matching records. */
  readonly api: readonly IndexList[];
  readonly resource: ResourceType | null;
  readonly name: string | null;
  readonly namespace: string | null;
  /** Empty for anybody. */
  readonly actors: readonly Actor[];
  /** `fits` does not apply this filter, because it needs the proposals. */
  readonly votes: VoteFilter | undefined;
  readonly sinceMs: number | null;
  readonly untilMs: number | null;
  /** `beside`: the lines that were read together with it. */
  readonly fits: (record: RecordJson, beside: readonly RecordJson[]) => boolean;
  readonly coversObject: (object: Named & Pick<RecordJson, 'namespace'>) => boolean;
  readonly coversTime: (timeMs: number) => boolean;
  /** The control plane writes far more than people do, so the log of a namespace or cluster leaves it out. */
  readonly hidesControlPlane: boolean;
  /** The line matches, but is only counted. */
  readonly isLeftOut: (record: RecordJson) => boolean;
}

/** The query for the arguments. Filters that the index of the node does not support are applied here. `isLog`: for the layout for people. */
export async function queryOf(
  session: Session,
  words: readonly string[],
  options: AuditOptions,
  isLog: boolean,
): Promise<Query> {
  const { sinceMs, untilMs } = periodOf(options, session.terminal.nowMs());
  notePeriod(session.terminal, { sinceMs, untilMs });
  const operation = operationOf(options.operation, options.raw === true);
  const decision = oneOf('--decision', options.decision, decisions);
  const persisted = oneOf('--persisted', options.persisted, ['yes', 'no', 'unknown']) ?? null;
  checkNamespace(options.namespace);
  const cluster = options.clusterName === undefined ? undefined : await clusterNameOf(session);
  const votes = await voteFilterOf(session, options);
  const actors =
    options.actor === undefined
      ? []
      : await actorsOf(session, isLog ? await fullActorName(session, options.actor) : options.actor);
  const { resource: given, name, isMeant, isOfChain } = auditTargetOf(words);
  const isElsewhere = isOfChain || given === null || name === null || options.namespace !== undefined;
  const resource = isElsewhere ? given : await withScope(session.reader, await clusterNameOf(session), given, name);
  const namespace = namespaceOf(session, resource, options);
  const coversObject: Query['coversObject'] = (object) =>
    isMeant(object) && (namespace === null || object.namespace === namespace);
  const coversTime = (timeMs: number): boolean => timeMs >= (sinceMs ?? -Infinity) && timeMs <= (untilMs ?? Infinity);
  // The log has one row for each finding, in place of the observers' reports.
  const listsFindings = isLog && !isFiltered(options);
  const fits = (record: RecordJson, beside: readonly RecordJson[]): boolean =>
    coversObject(record) &&
    (cluster === undefined || [cluster, ''].includes(record.cluster)) &&
    (actors.length === 0 || actors.some((actor) => isBy(record, actor))) &&
    (operation === undefined || record.operation === operation) &&
    (decision === undefined || [record.decision, shownDecision(record)].includes(decision)) &&
    (options.findings !== true || (isFinding(record, beside) && !(listsFindings && record.type === 'finding'))) &&
    (persisted === null || (record.decision === 'ADMITTED' && persistedWord(record) === persisted)) &&
    coversTime(Date.parse(record.time));
  const isListed = isOfChain || (resource === null && namespace === null);
  const chain = isListed ? null : await chainOf(session, resource, name, namespace);
  const isShortened =
    (name !== null || isLog) && isTable(options) && !options.all && !options.raw && !isFiltered(options);
  const hidesControlPlane = isShortened && resource === null && !options.findings && votes === undefined;
  const lists = async (): Promise<readonly IndexList[]> => {
    if (chain !== null) return [];
    const type = isOfChain ? given?.resource : undefined;
    if (type === 'files') return [{ index: filesIndex(name) }];
    const [names, findings] = [actors.map((actor) => actor.name), options.findings === true];
    return indexListsFor(session.reader, { type, actors: names, operation, decision, persisted, findings });
  };
  return {
    chain,
    resource,
    name,
    namespace,
    actors,
    votes,
    sinceMs,
    untilMs,
    api: await lists(),
    fits,
    coversObject,
    coversTime,
    hidesControlPlane,
    isLeftOut: (record) => (isShortened && isBookkeeping(record)) || (hidesControlPlane && isOfControlPlane(record)),
  };
}

const isOfControlPlane = (record: RecordJson): boolean =>
  shownDecision(record) === 'RECORDED' && record.actor.startsWith('system:');

const isBy = (record: RecordJson, { name, cluster = record.cluster }: Actor): boolean =>
  record.actor === name && record.cluster === cluster;

/** Notarised files: all, or those with this name or SHA-256. */
function filesIndex(name: string | null): RecordQuery {
  return name === null ? { kind: 'notarisation' } : { object: auditKey.file(name) };
}

async function chainOf(
  session: Session,
  resource: ResourceType | null,
  name: string | null,
  namespace: string | null,
): Promise<Query['chain']> {
  const { sha256 } = nativeBackend;
  if (resource !== null && name !== null && (namespace !== null || !resource.isNamespaced)) {
    const cluster = await clusterNameOf(session);
    // For the API server, a Namespace is in itself.
    const own = resource.group === '' && resource.resource === 'namespaces' ? name : '';
    const object = { cluster, group: resource.group, resource: resource.resource, namespace: namespace ?? own, name };
    return {
      by: 'object',
      cluster,
      key: auditKey.object(object),
      latestKey: objectKey(sha256, object as ChangeAttributes),
    };
  }
  if (namespace === null || namespace === '') return null;
  const cluster = await clusterNameOf(session);
  return {
    by: 'namespace',
    cluster,
    key: auditKey.namespace(cluster, namespace),
    latestKey: namespaceKey(sha256, { cluster: cluster as ClusterId, namespace } as ChangeAttributes),
  };
}

/** The namespace to search, null for all. Without a type, all namespaces are searched; with a type, that of the kube context, as in kubectl. Somebody who asks for a ticket or an approver may not know where to look, so that searches them all too. */
function namespaceOf(
  session: Session,
  resource: ResourceType | null,
  { namespace, allNamespaces, reason, approver }: AuditOptions,
): string | null {
  if (allNamespaces === true) return null;
  if (resource === null) return namespace ?? null;
  if (!resource.isNamespaced) return null;
  return namespace ?? ((reason ?? approver) === undefined ? session.context.namespace : null);
}

export const isFiltered = ({ operation, decision, actor, persisted }: AuditOptions): boolean =>
  [operation, decision, actor, persisted].some((filter) => filter !== undefined);

/**
 * True for records that somebody should check: changes around the log, double signing, and changes that were approved and admitted but not stored.
 * Without a policy, a change that was not stored is normal (a quota, another webhook, a conflict), and `--persisted no` lists it. An approved change
 * that lost a conflict is normal too, if the same request was stored later.
 */
function isFinding(record: RecordJson, beside: readonly RecordJson[]): boolean {
  const { type, persisted, decision, proposal, digest, index } = record;
  if (type === 'finding' || type === 'evidence') return true;
  if (decision !== 'ADMITTED' || persisted !== false || proposal === null) return false;
  if (basisOfResult(record).kind === 'helm-storage') return false;
  const isRepeated = (other: RecordJson): boolean =>
    other.index > index && other.proposal === proposal && other.digest === digest && other.persisted === true;
  return !beside.some(isRepeated);
}

function persistedWord({ persisted }: RecordJson): string {
  if (persisted === null) return 'unknown';
  return persisted ? 'yes' : 'no';
}
