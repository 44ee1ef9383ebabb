import { recordOf, type VerifiedRecord } from '../../client/answer.ts';
import type { ChainReader } from '../../client/reader.ts';
import { timeOf } from '../../client/time-text.ts';
import { basisOfResult, isWarned } from '../../governance/basis.ts';
import { actorOf, changesOf, proposalOf } from '../../ledger/audit-index.ts';
import { observersNeeded } from '../../execution/active-config.ts';
import { clusterKey, KEY } from '../../execution/state-keys.ts';
import { AMENDED_KEY, amendmentKey } from '../../modules/amendments/state-keys.ts';
import type { Amendment } from '../../modules/amendments/types.ts';
import type { OtherCompany } from '../../types/grant.ts';
import type { Payload, TxResult } from '../../types/transaction.ts';
import { orgOfNode } from '../chain/replicas.ts';
import { documentOf } from '../chain/state-documents.ts';
import { qualifiedResource } from '../cluster/objects.ts';
import type { ShownDecision } from './decisions.ts';
import { ProposalCache } from './proposal-cache.ts';
import { proposalFields, type ProposalFields } from './proposal-fields.ts';
import { userBindingKeyOf, isHousekeeping, subjectOf, type State, type Subject } from './transaction-views.ts';

/** A record in JSON for scripts; fields may be added, never removed. Strings are empty if there is no value. */
export interface RecordJson extends Subject, ProposalFields {
  readonly index: number;
  /** Position in a record with several entries, from 0; otherwise null. */
  readonly entry: number | null;
  readonly height: number;
  /** Block time, RFC 3339. */
  readonly time: string;
  /** When the node received the request, by its own clock; empty if the record does not contain it. */
  readonly received: string;
  /** Kind of the transaction: `mutation`, `ballot`, ... */
  readonly type: Payload['kind'];
  readonly actor: string;
  readonly decision: TxResult['decision'];
  readonly code: string;
  readonly proposal: number | null;
  /** Only on a rollback by a user who is not of the company that proposed the release. */
  readonly otherCompany?: OtherCompany;
  readonly binding: string;
  readonly witnesses: readonly { readonly org: string; readonly index: number }[];
  /**
   * Result of the observers: false if enough of them say so that at least one is honest; null while it is unknown. For changes that no policy held
   * back, they report only `false`.
   */
  readonly persisted: boolean | null;
  readonly persistedBy: readonly string[];
  readonly notPersistedBy: readonly string[];
  readonly transaction: string;
  /** What a vote has said about this record since; null if nothing, and with --raw. */
  readonly amendment: Amendment | null;
  readonly proof: {
    readonly height: number;
    readonly logSize: number;
    readonly logRoot: string;
    readonly path: readonly string[];
  };
}

/**
 * One line per decided change: without the records of first witnesses, which are part of their decision, and without transactions that nodes make for
 * their own work. `witnesses` collects the first witnesses from page to page, because one may be on a later page than its decision.
 */
export function decisionRecords(
  records: readonly VerifiedRecord[],
  witnesses = new Set<number>(),
): readonly VerifiedRecord[] {
  for (const { leaf } of records) for (const index of leaf.result.witnesses) witnesses.add(index);
  return records.filter(({ index, transaction }) => !witnesses.has(index) && !isHousekeeping(transaction.payload));
}

/**
 * One line per change, newest first; a record with several entries gives several lines. Also reads the data that a record refers to: the time of its
 * block, the other witnesses, the organisation of its actor. All of it is verified.
 */
export async function describeRecords(
  reader: ChainReader,
  records: readonly VerifiedRecord[],
  known: readonly VerifiedRecord[] = records,
  proposals = new ProposalCache(reader),
): Promise<readonly RecordJson[]> {
  const present = new Map(known.map((record) => [record.index, record]));
  const missing = records.flatMap(({ leaf }) => leaf.result.witnesses).filter((index) => !present.has(index));
  const changes = records.flatMap(({ transaction }) => changesOf(transaction.payload));
  const observing = changes.map(({ cluster }) => clusterKey(cluster));
  const asked = new Set([
    AMENDED_KEY,
    ...changes.map(userBindingKeyOf),
    ...observing,
    ...(records.some(({ transaction }) => 'node' in transaction.payload) ? [KEY.validators] : []),
  ]);
  // One after the other: parallel requests would each open a connection, which costs more time than it saves.
  const times = await reader.times(records);
  const witnesses = await reader.leaves([...new Set(missing)]);
  const { values } = await reader.state([...asked]);
  const fields = await proposalFields(proposals, records);
  const amended = new Set(documentOf(values, AMENDED_KEY));
  const amendments = records.flatMap(({ index }) => (amended.has(index) ? [amendmentKey(index)] : []));
  const state: State = new Map([
    ...values,
    ...(amendments.length === 0 ? [] : (await reader.state(amendments)).values),
  ]);
  for (const leaf of witnesses) present.set(leaf.index, recordOf(leaf));
  return records.flatMap((record, i) =>
    describe(record, times.get(record.leaf.height) ?? 0, present, state).map((line) => ({ ...line, ...fields[i] })),
  );
}

type Persistence = Pick<RecordJson, 'persisted' | 'persistedBy' | 'notPersistedBy'>;

function describe(
  record: VerifiedRecord,
  timeMs: number,
  present: ReadonlyMap<number, VerifiedRecord>,
  state: State,
): readonly RecordJson[] {
  const { index, leaf, transaction, proof, tree } = record;
  const [{ payload }, { result }] = [transaction, leaf];
  const amendment = documentOf(state, amendmentKey(index)) ?? null;
  const lines = entriesOf(payload).map((fields, entry) => ({
    index,
    height: leaf.height,
    time: timeOf(timeMs),
    type: payload.kind,
    ...fields,
    amendment,
    ...persistedOf(record, state),
    ...subjectOf(payload, { result, state, entry }),
    decision: result.decision,
    code: result.code,
    proposal: proposalOf(payload, result),
    ...(result.otherCompany && { otherCompany: result.otherCompany }),
    binding: result.binding ?? '',
    witnesses: witnessesOf(record, present).map((one) => ({ ...one, org: orgIn(state, one.org) })),
    transaction: transaction.hash,
    proof: { height: tree.height, logSize: tree.size, logRoot: tree.root, path: proof },
  }));
  return lines.toReversed();
}

/** One for each line of a record, oldest first. */
function entriesOf(payload: Payload): readonly Pick<RecordJson, 'entry' | 'received' | 'actor'>[] {
  if (payload.kind !== 'spooled-record') return [{ entry: null, received: '', actor: actorOf(payload) }];
  return payload.entries.map((one, entry) => ({
    entry,
    received: timeOf('gap' in one ? one.atMs : one.receivedMs),
    actor: 'gap' in one ? payload.node : one.attributes.user,
  }));
}

/** Replicas are no independent witnesses, so each is shown as its company. */
const orgIn = (state: State, node: string): string => orgOfNode(documentOf(state, KEY.validators) ?? [], node);

/** The node that signed the record of the decision, and those of the other records that it names. */
function witnessesOf(
  { index, leaf, transaction }: VerifiedRecord,
  present: ReadonlyMap<number, VerifiedRecord>,
): RecordJson['witnesses'] {
  if (transaction.payload.kind === 'spooled-record') return [{ org: transaction.payload.node, index }];
  if (transaction.payload.kind !== 'mutation') return [];
  const others = leaf.result.witnesses.flatMap((witness) => {
    const payload = present.get(witness)?.transaction.payload;
    return payload?.kind === 'mutation' ? [{ org: payload.node as string, index: witness as number }] : [];
  });
  return [...others, { org: transaction.payload.node, index }];
}

export function persistedOf(
  { index, observations, transaction: { payload: about } }: VerifiedRecord,
  state: State,
): Persistence {
  if (about.kind !== 'mutation') return { persisted: null, persistedBy: [], notPersistedBy: [] };
  const reported = new Map<string, boolean>();
  for (const { transaction, leaf } of observations.toSorted((a, b) => a.index - b.index)) {
    const { payload } = transaction;
    // The chain has refused the reports of nodes that were no observers then. Those of observers stay valid after they have left.
    if (payload.kind !== 'observation' || leaf.result.decision !== 'DONE') continue;
    const org = orgIn(state, payload.node);
    for (const { decision, persisted } of payload.results) {
      if (decision === index) reported.set(org, persisted || reported.get(org) === true);
    }
  }
  const by = (persisted: boolean): string[] =>
    [...reported]
      .filter(([, seen]) => seen === persisted)
      .map(([node]) => node)
      .sort();
  const [persistedBy, notPersistedBy] = [by(true), by(false)];
  const enough = (nodes: readonly string[]): boolean =>
    hasObserverQuorum(nodes, about.attestation.attributes.cluster, state);
  const isMissed = enough(notPersistedBy) && !enough(persistedBy);
  return { persisted: isMissed ? false : persistedBy.length > 0 ? true : null, persistedBy, notPersistedBy };
}

/** An admitted change that was lost afterwards: so many observers report it that one of them is honest. `state`: the validators and the cluster. */
export function isNeverStored(record: VerifiedRecord, state: State): boolean {
  return persistedOf(record, state).persisted === false;
}

export function isSeenStored(record: VerifiedRecord, state: State): boolean {
  const { payload } = record.transaction;
  const cluster = payload.kind === 'mutation' ? payload.attestation.attributes.cluster : '';
  return hasObserverQuorum(persistedOf(record, state).persistedBy, cluster, state);
}

/** Whether so many of the cluster's observers agree that at least one of them is honest. */
function hasObserverQuorum(nodes: readonly string[], cluster: string, state: State): boolean {
  if (nodes.length === 0) return false;
  const validators = documentOf(state, KEY.validators) ?? [];
  const record = documentOf(state, clusterKey(cluster));
  if (record === undefined) return false;
  return nodes.length >= observersNeeded(validators.length, record);
}

/**
 * Repeated updates by controllers: of the status of an object, and of its metadata. Other changes by controllers do not count, such as those of an
 * autoscaler, and neither do changes by people or changes that needed votes.
 */
export function isBookkeeping(record: RecordJson): boolean {
  const { operation, decision, subresource, actor, paths, proposal } = record;
  const isOfController =
    shownDecision(record) === 'RECORDED' ||
    (decision === 'ADMITTED' && shownDecision(record) !== 'ADOPTED' && actor.startsWith('system:serviceaccount:'));
  if (operation !== 'UPDATE' || proposal !== null || !isOfController) return false;
  return subresource === 'status' || (paths.length > 0 && paths.every((path) => /^\/(metadata|status)\//.test(path)));
}

export function shownDecision(record: RecordJson): ShownDecision {
  const { decision, undecided } = record;
  switch (basisOfResult(record).kind) {
    case 'none':
      return decision === 'RECORDED' && undecided !== undefined ? 'NO-QUORUM' : decision;
    case 'access':
      return 'ACCESS';
    case 'baseline':
      return 'ADOPTED';
    case 'break-glass':
    case 'ticket':
      return 'BREAK-GLASS';
    case 'free':
    case 'approval':
    case 'repetition':
    case 'restoration':
    case 'reversal':
    case 'hook':
    case 'session':
    case 'helm-storage':
      return isWarned(record) ? 'WARNED' : decision;
  }
}

/** `17`, or `17.3` for an entry of a record with several. */
export function referenceText({ index, entry }: Pick<RecordJson, 'index' | 'entry'>): string {
  return entry === null ? String(index) : `${index}.${entry}`;
}

const AMENDED = { annotate: 'annotated', correct: 'corrected', retract: 'retracted' } as const;

/** `retracted by proposal/7: TEXT`; empty without an amendment. */
export function amendmentText({ amendment }: Pick<RecordJson, 'amendment'>): string {
  return amendment === null ? '' : `${AMENDED[amendment.action]} by proposal/${amendment.proposal}: ${amendment.text}`;
}

export function resourceCell({
  resource,
  group,
  subresource,
}: Pick<RecordJson, 'resource' | 'group' | 'subresource'>): string {
  if (resource === '') return '';
  return `${qualifiedResource({ group, resource })}${subresource === '' ? '' : `/${subresource}`}`;
}
