import { counted } from '../../codec/english.ts';
import { boundDigest, changeDigests } from '../../codec/change-digest.ts';
import { nativeBackend } from '../../crypto/index.ts';
import { KEY, userBindingKey } from '../../execution/state-keys.ts';
import type { Owner, SpoolEntry } from '../../modules/admission/types.ts';
import type { ChangeAttributes, PerBinding } from '../../types/change.ts';
import type { Payload, TxResult } from '../../types/transaction.ts';
import { orgOfNode } from '../chain/replicas.ts';
import { documentOf } from '../chain/state-documents.ts';
import { undecidedText } from './undecided-writes.ts';
import type { StateKey } from '../../types/brand.ts';
import type { UserBinding } from '../../types/chain.ts';

/** What a transaction is about, as fields of its record. Strings are empty if there is no value. */
export interface Subject {
  readonly cluster: string;
  /** Organisation that is currently responsible for the actor, by its user mapping; for transactions other than changes, that of the signer. */
  readonly org: string;
  readonly operation: string;
  readonly group: string;
  readonly version: string;
  readonly resource: string;
  readonly subresource: string;
  readonly namespace: string;
  readonly name: string;
  readonly uid: string;
  readonly digest: string;
  readonly digests: PerBinding | null;
  readonly paths: readonly string[];
  readonly bodyHash: string;
  /** ownerReferences of an object that the control plane wrote. */
  readonly owners: readonly Owner[];
  readonly reason: string;
  /** Only for a write that a node admitted without a quorum: the error code that says why. */
  readonly undecided?: string;
  /** Only for a ballot that a passkey signed. */
  readonly passkey?: true;
}

const upper = <T extends string>(text: T): Uppercase<T> => text.toUpperCase() as Uppercase<T>;

/** Verified values of the state, by key. */
export type State = ReadonlyMap<string, Uint8Array | undefined>;

export function userBindingKeyOf({
  cluster,
  user,
}: {
  readonly cluster: string;
  readonly user: string;
}): StateKey<UserBinding> {
  return userBindingKey(nativeBackend.sha256, cluster, user);
}

export const NO_SUBJECT: Subject = {
  cluster: '', org: '', operation: '', group: '', version: '', resource: '', subresource: '', namespace: '', name: '', uid: '', digest: '', digests: null,
  paths: [], bodyHash: '', reason: '', owners: [],
}; // prettier-ignore

interface Context {
  readonly result: TxResult;
  readonly state: State;
  /** Position in a record with several entries; 0 for all others. */
  readonly entry: number;
}

type Fields<Operation> = Partial<Omit<Subject, 'operation'>> & { readonly operation?: Operation };

interface TransactionView<P> {
  /** Nodes make it for their own work, so only `audit --raw` shows it. */
  readonly isHousekeeping: boolean;
  /** What `audit --operation` accepts for it. Its records have the first, unless `fields` names another. */
  readonly operations: readonly string[];
  /** The same for the TYPE of `audit TYPE/NAME`, without the resources of clusters. */
  readonly resources: readonly string[];
  readonly fields: (payload: P, context: Context) => Partial<Subject>;
}

const viewMaker =
  (isHousekeeping: boolean) =>
  <P, const Operation extends string>(
    operations: readonly Operation[],
    resources: readonly string[],
    fields: (payload: P, context: Context) => Fields<NoInfer<Operation>>,
  ): TransactionView<P> => ({ isHousekeeping, operations, resources, fields });
const listed = viewMaker(false);
const housekeeping = viewMaker(true);

const CHANGE_OPERATIONS = ['CREATE', 'UPDATE', 'DELETE', 'CONNECT'] as const;
const FINDING_TYPES = ['webhook', 'canary', 'unattributed', 'failed-open', 'unasked', 'impersonation', 'guard'];

/** How `audit` and `show` present each kind of transaction. There is no default: a new kind does not compile without its line. */
const TRANSACTION_VIEWS: { readonly [K in Payload['kind']]: TransactionView<Extract<Payload, { readonly kind: K }>> } =
  {
    mutation: listed(CHANGE_OPERATIONS, [], ({ attestation: { attributes, digest, bodyHash } }, { result, state }) => ({
      ...changeFields(attributes, state),
      digest: boundDigest(digest, result.binding ?? 'diff'),
      digests: digest,
      bodyHash,
    })),
    proposal: listed(['PROPOSE'], ['proposals'], ({ cluster, reason, release }, { result: { proposal: first } }) => {
      // A release opens one for each cluster.
      const ids = first === null ? [] : [first, ...(release?.also ?? []).map((_, i) => first + 1 + i)];
      return { cluster, name: ids.join(','), reason };
    }),
    reviews: listed(['PREPARE'], ['proposals'], () => ({})),
    ballot: listed(['APPROVE', 'REJECT', 'ABSTAIN'], ['proposals'], ({ proposal, choice, reason, alg }) => ({
      operation: upper(choice),
      name: String(proposal),
      reason,
      ...(alg === 'passkey' && { passkey: true }),
    })),
    claim: listed(['CLAIM', 'UNCLAIM'], ['proposals'], ({ proposal, claim }) => ({
      operation: claim ? 'CLAIM' : 'UNCLAIM',
      name: String(proposal),
    })),
    comment: listed(['COMMENT'], ['proposals'], ({ proposal, text }) => ({ name: String(proposal), reason: text })),
    'access-close': listed(['CLOSE-ACCESS'], ['proposals'], ({ proposal }) => ({ name: String(proposal) })),
    withdrawal: listed(['WITHDRAW'], ['proposals'], ({ proposal }) => ({ name: String(proposal) })),
    finding: listed(['FIND', 'REPAIRED'], FINDING_TYPES, ({ cluster, holds, finding, subject, detail }) => ({
      cluster,
      operation: holds ? 'FIND' : 'REPAIRED',
      resource: finding,
      name: subject,
      reason: detail,
    })),
    refusals: listed(['REFUSE-AGAIN'], ['proposals'], ({ cluster, proposals, others }) => {
      const times = proposals.reduce((sum, { count }) => sum + count, others);
      const names = proposals.map(({ proposal, count }) => `${proposal} (${count})`).join(', ');
      return { cluster, reason: `refused ${times} more times: ${names}`.slice(0, 1_000) };
    }),
    'key-rotation': listed(['ROTATE'], ['keys'], ({ purpose }) => ({ name: purpose })),
    'member-key': listed(['ROTATE'], ['members'], ({ member }) => ({ name: member })),
    'passkey-offer': listed(['OFFER'], ['passkeys'], ({ link }) => ({ name: link.member })),
    'passkey-add': listed(['ENROL'], ['passkeys'], ({ member }) => ({ name: member })),
    'passkey-remove': listed(['REMOVE'], ['passkeys'], ({ member }) => ({ name: member })),
    brake: listed(['BRAKE'], ['clusters'], ({ clusters, reason }) => ({ name: clusters.join(','), reason })),
    'key-freeze': listed(['FREEZE'], ['members'], ({ who }) => ({ name: who })),
    'directory-report': listed(['SYNC', 'FREEZE'], ['members'], ({ listed: logins, leavers }) => ({
      operation: leavers.length > 0 ? 'FREEZE' : 'SYNC',
      name: leavers.join(','),
      reason: `${leavers.length > 0 ? 'missing from' : 'compared with'} the directory's list of ${counted(logins, 'login')}`,
    })),
    breakglass: listed(['BREAK-GLASS', 'BREAK-GLASS-END'], ['clusters'], ({ open }) =>
      open === null
        ? { operation: 'BREAK-GLASS-END' }
        : { cluster: open.cluster, name: open.cluster, reason: open.incident },
    ),
    'validator-join': listed(['JOIN'], ['validators'], ({ node }) => ({ name: node })),
    'replica-admit': listed(['ADMIT-REPLICA'], ['validators'], ({ replica }) => ({ name: `replica ${replica}` })),
    'replica-leave': listed(['LEAVE'], ['validators'], ({ replica }) => ({ name: `replica ${replica}` })),
    'engine-ready': listed(['ENGINE-READY', 'ENGINE-NOT-READY'], ['validators'], ({ node, cometbft }) => ({
      operation: cometbft === null ? 'ENGINE-NOT-READY' : 'ENGINE-READY',
      name: node,
    })),
    handover: listed(['HANDOVER'], ['validators'], ({ set }) => ({ name: String(set) })),
    notarisation: listed(['NOTARISE'], ['files'], ({ file }) => ({ name: file.name, digest: file.sha256 })),
    'task-result': listed(['SEAL', 'RESULT'], ['proposals'], ({ proposal, secret, result }) => ({
      operation: secret === null ? 'SEAL' : 'RESULT',
      name: String(proposal),
      digest: result,
    })),
    dispute: listed(['DISPUTE'], ['statements'], ({ cluster, period, line, reason }) => ({
      cluster,
      name: period,
      reason: `line ${line}: ${reason}`,
    })),
    'breakglass-refund': listed(['REFUND'], [], ({ owner, record }) => ({
      name: owner,
      reason: `the node reports that the store refused the write of record/${record}`,
    })),
    'store-refusal': listed(['REFUSE-WRITE'], ['batches'], ({ sender, batch, reason }) => ({
      name: sender,
      digest: batch,
      reason,
    })),
    'data-loss': listed(['DATA-LOSS'], ['validators'], ({ node, reason }) => ({ name: node, reason })),
    evidence: listed(['EVIDENCE'], ['validators'], ({ validator }) => ({ name: validator })),
    'spooled-record': listed(
      [...CHANGE_OPERATIONS, 'GAP-OPEN', 'GAP-CLOSED'],
      ['spools'],
      ({ cluster, entries }, { entry, state }) => ({ ...spooledFields(entries[entry] as SpoolEntry, state), cluster }),
    ),
    observation: housekeeping(['OBSERVE'], [], ({ cluster }) => ({ cluster })),
    'body-held': housekeeping(['HOLD'], ['proposals'], ({ proposal }) => ({ name: String(proposal) })),
    'cluster-key': housekeeping(['CLUSTER-KEY'], [], ({ cluster }) => ({ cluster })),
    'scope-seen': housekeeping(['SCOPE-SEEN'], ['webhook'], ({ cluster }) => ({ cluster })),
    'guard-seen': housekeeping(['GUARD-SEEN'], ['webhook'], ({ cluster }) => ({ cluster })),
    'meter-reading': housekeeping(['METER'], ['windows'], ({ cluster, windowFromMs }) => ({
      cluster,
      name: String(windowFromMs),
    })),
    'store-anchor': housekeeping(['ANCHOR'], [], ({ header }) => ({
      name: String(header.height),
      digest: header.appHash,
    })),
    'baseline-report': housekeeping(['ADOPT'], ['policies'], ({ cluster, policy }) => ({ cluster, name: policy })),
    'canary-report': housekeeping(['CANARY-REPORT'], [], ({ cluster }) => ({ cluster })),
    tick: housekeeping(['TICK'], [], () => ({})),
    epoch: housekeeping(['CLOSE', 'RENEW'], ['epochs'], ({ act }) => ({
      operation: act === 'closed' ? 'CLOSE' : 'RENEW',
    })),
  };

const views = Object.values(TRANSACTION_VIEWS);
const operationsOf = (isHousekeeping: boolean): readonly string[] => [
  ...new Set(views.flatMap((view) => (view.isHousekeeping === isHousekeeping ? view.operations : []))),
];

/** Operations of the records that `audit` shows. */
export const OPERATIONS = operationsOf(false);
/** Operations that only `audit --raw` shows. */
export const HOUSEKEEPING_OPERATIONS = operationsOf(true);
/** Types of records that are not about an object of a cluster. */
export const CHAIN_RESOURCES: ReadonlySet<string> = new Set(views.flatMap(({ resources }) => resources));

/** The kinds of transaction whose records can have this operation, or be about this type of `CHAIN_RESOURCES`. */
export const kindsWith = (field: 'operations' | 'resources', word: string): readonly string[] =>
  Object.entries(TRANSACTION_VIEWS).flatMap(([kind, view]) => (view[field].includes(word) ? [kind] : []));

export const isHousekeeping = ({ kind }: Payload): boolean => TRANSACTION_VIEWS[kind].isHousekeeping;

export function subjectOf(payload: Payload, context: Context): Subject {
  const {
    operations: [operation = ''],
    resources: [resource = ''],
    fields,
  } = TRANSACTION_VIEWS[payload.kind] as TransactionView<Payload>;
  const org =
    'node' in payload ? orgOfNode(documentOf(context.state, KEY.validators) ?? [], payload.node) : payload.org;
  return { ...NO_SUBJECT, org, operation, resource, ...fields(payload, context) };
}

type ChangeOperation = (typeof CHANGE_OPERATIONS)[number];

function spooledFields(entry: SpoolEntry, state: State): Fields<ChangeOperation | 'GAP-OPEN' | 'GAP-CLOSED'> {
  if ('gap' in entry) {
    const lost = entry.count === null ? 'an unknown number of' : String(entry.count);
    const reason = entry.gap === 'open' ? 'cannot write to the spool' : `${lost} writes are not recorded`;
    return { operation: `GAP-${upper(entry.gap)}`, reason };
  }
  const { attributes, commitment, owners, undecided } = entry;
  const mark = undecided === undefined ? {} : { undecided, reason: undecidedText(undecided) };
  const digests = changeDigests(nativeBackend.sha256, attributes, commitment);
  return { ...changeFields(attributes, state), digest: digests.diff, digests, owners, ...mark };
}

function changeFields(attributes: ChangeAttributes, state: State): Fields<ChangeOperation> {
  const { cluster, operation, paths, group, version, resource, subresource, namespace, name, uid } = attributes;
  const org = documentOf(state, userBindingKeyOf(attributes))?.org ?? '';
  const object = { group, version, resource, subresource, namespace, name, uid };
  return { cluster, org, operation, ...object, paths };
}
