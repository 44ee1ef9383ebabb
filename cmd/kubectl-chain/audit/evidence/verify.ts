import { generatedPlaces, type WholeChange } from '../../../../src/change/index.ts';
import { basename } from 'node:path';
import { textAt } from '../../../../src/change/json.ts';
import { amendmentsOf } from '../../../../src/client/amendments.ts';
import type { VerifiedRecord } from '../../../../src/client/answer.ts';
import { pathOf } from '../../../../src/codec/object-path.ts';
import { nativeBackend } from '../../../../src/crypto/index.ts';
import { ChainError, isChainError } from '../../../../src/errors/chain-error.ts';
import { verifyTransaction } from '../../../../src/ledger/index.ts';
import { clusterKey, KEY, orgKey } from '../../../../src/execution/state-keys.ts';
import { objectKey } from '../../../../src/modules/admission/state-keys.ts';
import { auditKey } from '../../../../src/schema/audit-keys.ts';
import type { ClusterId, PublicKeyHex } from '../../../../src/types/brand.ts';
import type { Organisation, Validator } from '../../../../src/types/chain.ts';
import type { ChangeAttributes } from '../../../../src/types/change.ts';
import type { Json, JsonObject } from '../../../../src/types/json.ts';
import { identityIfAny, type Identity } from '../../core/chain/identity.ts';
import { attestRulesInForce } from '../../core/chain/policies-in-force.ts';
import { clusterNameOf, withClusterContext, withSession, type Session } from '../../core/chain/session.ts';
import { documentOf } from '../../core/chain/state-documents.ts';
import { KubeApi } from '../../core/cluster/kube-api.ts';
import { checkNamespace, resourceType, typeAndName, withScope } from '../../core/cluster/resource-types.ts';
import { approvalOf } from './approval.ts';
import { hasHiddenValues, reviewOf, withAccountAsRecorded } from './as-recorded.ts';
import { comparedWithRecord } from './compared-sides.ts';
import { explainDifference, writesAfter } from './controller-writes.ts';
import { differsHarmlessly } from './harmless-change.ts';
import { isAutoRegistered, lossOf } from './lost-writes.ts';
import { outcomeCode, verificationView, verifyFile, withAmendment, type Verification } from './verification.ts';
import { isAdoptedSince, verifyBaseline } from './verify-baseline.ts';
import { isPeriod, verifyBundleIn, type BundleOptions } from './verify-bundle.ts';
import { verifyHeartbeats } from './verify-heartbeats.ts';
import { withPods } from './verify-pods.ts';
import { jsonText } from '../../core/output/json.ts';
import type { KeyOptions, ListOptions } from '../../core/output/options.ts';
import { printOne } from '../../core/output/print.ts';
import { canonicalise, canonicaliseLocally } from '../../core/prediction/canonical.ts';
import { fetchBody, whyMissing } from '../../core/records/bodies.ts';
import {
  afterDeletion,
  deletionIn,
  latestChange,
  madeByControlPlane,
  undecidedSince,
  type ObjectName,
} from '../../core/records/latest-change.ts';
import { recordByIndex } from '../../core/records/record-reference.ts';
import { decisionRecords, isNeverStored } from '../../core/records/record.ts';
import { exitCode } from '../../core/terminal/exit-code.ts';
import { exitCodeOf, reportFailure } from '../../core/terminal/failure.ts';
import { digestOf } from '../../core/terminal/files.ts';
import type { Terminal } from '../../core/terminal/terminal.ts';

export interface VerifyOptions extends ListOptions, KeyOptions, BundleOptions {
  readonly record?: string;
  readonly file?: string;
  /** Directory that `export` wrote. */
  readonly bundle?: string;
  readonly heartbeats?: readonly string[];
}

/** Records of an object that are read at first, and at most. */
const historyMin = 500;
const historyMax = 10_000;
/** Admitted changes in a row that are passed over as not stored. Each costs one comparison. */
const lostMax = 8;

/** Exit code: 0 valid, 1 tampered with, 2 unknown. */
export async function verify(terminal: Terminal, words: readonly string[], options: VerifyOptions): Promise<number> {
  const subject = subjectOf(words, options);
  let found: Verification;
  try {
    found = await verificationOf(terminal, words, subject, options);
  } catch (error) {
    if (!isChainError(error)) throw error;
    const isTooNew = error.code === 'CLIENT_BUNDLE_TOO_NEW';
    if (!isTooNew && exitCodeOf(error) !== exitCode.noVerifiedAnswer) {
      reportFailure(terminal, error, []);
      return isChainError(error, 'CLI_NOT_FOUND') ? exitCode.refused : exitCode.couldNot;
    }
    found = { subject, outcome: isTooNew ? 'TOO_NEW' : 'TAMPERED', record: null, reason: error.message };
  }
  if (options.lines === true || options.rows === true) terminal.stdout(`${jsonText(found)}\n`);
  else await printOne(terminal, options, verificationView, found);
  return outcomeCode[found.outcome];
}

function subjectOf(words: readonly string[], { bundle, record, file, heartbeats }: VerifyOptions): string {
  if (heartbeats !== undefined) return 'heartbeats';
  if (bundle !== undefined) return bundle;
  if (file !== undefined) return `file/${basename(file)}`;
  return record === undefined ? words.join('/') : `record/${record}`;
}

async function verificationOf(
  terminal: Terminal,
  words: readonly string[],
  subject: string,
  options: VerifyOptions,
): Promise<Verification> {
  const { record, file, bundle, heartbeats } = options;
  // With a bundle, --file is the file to compare.
  const given = [words.length > 0, record !== undefined, bundle !== undefined || file !== undefined];
  if ([...given, heartbeats].filter(Boolean).length !== 1)
    throw new ChainError('CLI_USAGE', {
      problem: 'specify one of TYPE/NAME, --record INDEX, --file FILE, --bundle DIR and --heartbeats FILE',
    });
  if (
    (options.since ?? options.until ?? options.lines ?? options.rows) !== undefined &&
    (bundle === undefined || !isPeriod(bundle))
  )
    throw new ChainError('CLI_USAGE', {
      problem: '--rows, --since, --until and --lines are for --bundle DIR with the export of a period',
    });
  if (bundle !== undefined) return verifyBundleIn(terminal, bundle, options);
  if (options.offline === true || options.genesis !== undefined)
    throw new ChainError('CLI_USAGE', { problem: '--offline and --genesis are for a bundle: add --bundle DIR' });
  if (heartbeats !== undefined) return verifyHeartbeats(terminal, heartbeats, options);
  if (record !== undefined && !/^\d{1,15}$/.test(record))
    throw new ChainError('CLI_USAGE', { problem: `--record ${record}: must be an index` });
  const content = file === undefined ? undefined : await digestOf(file);
  const check = (session: Session): Promise<Verification> => {
    if (content !== undefined) return verifyFile(session, content);
    return record === undefined
      ? verifyLive(withClusterContext(session), words, subject, options)
      : verifyOne(session, Number(record), subject);
  };
  return withSession(terminal, options, async (session) => {
    const found = await check(session);
    if (found.record === null) return found;
    return withAmendment(found, (await amendmentsOf(session.reader, [found.record])).get(found.record));
  });
}

async function verifyOne(session: Session, index: number, subject: string): Promise<Verification> {
  const { isFresh, reason } = await session.freshness();
  const record = await recordByIndex(session, index);
  await checkSignature(session, record);
  const { tree } = record;
  const proven = `is in the log of ${tree.size} entries that a quorum certified at height ${tree.height}`;
  // The proof that a record exists never becomes outdated; the proof that the list is complete does.
  return {
    subject,
    outcome: 'VALID',
    record: index,
    reason: isFresh ? proven : `${proven}; cannot confirm that this is the newest state: ${reason}`,
  };
}

/** A quorum verified the signature when it was recorded; if the key is still registered, it is verified again. Throws CLIENT_SIGNATURE. */
async function checkSignature(session: Session, { index, transaction }: VerifiedRecord): Promise<void> {
  const { payload } = transaction;
  const [signer, key] =
    'node' in payload
      ? [payload.node as string, await nodeKey(session, payload.node)]
      : [`${payload.org}/${payload.member}`, await memberKey(session, payload.org, payload.member)];
  if (key === undefined)
    return session.terminal.stderr(
      `note: ${signer} is no longer registered; its signature was checked when it was recorded\n`,
    );
  try {
    verifyTransaction(transaction, key, nativeBackend);
  } catch (cause) {
    if (isChainError(cause, 'LEDGER_TX_KEY'))
      return session.terminal.stderr(
        `note: ${signer} has a new key now; its signature was checked when it was recorded\n`,
      );
    throw new ChainError('CLIENT_SIGNATURE', { index, signer }, { cause });
  }
}

async function nodeKey({ reader }: Session, node: string): Promise<PublicKeyHex | undefined> {
  const { values } = await reader.state([KEY.validators]);
  const validators = documentOf<readonly Validator[]>(values, KEY.validators) ?? [];
  return validators.find(({ id }) => (id as string) === node)?.txKey;
}

async function memberKey({ reader }: Session, org: string, member: string): Promise<PublicKeyHex | undefined> {
  const { values } = await reader.state([orgKey(org)]);
  return documentOf<Organisation>(values, orgKey(org))?.members.find(({ name }) => name === member)?.key;
}

/** An object of the cluster, and the Pods of a workload. */
async function verifyLive(
  session: Session,
  words: readonly string[],
  subject: string,
  options: VerifyOptions,
): Promise<Verification> {
  const { isFresh, reason } = await session.freshness();
  if (!isFresh) return { subject, outcome: 'STALE', record: null, reason };
  const object = await objectNamed(session, words, options);
  let verified = await verifyObject(session, object, subject, options);
  for (const place of verified.outcome === 'NOT_LOGGED' ? generatedPlaces(object) : []) {
    const created = await verifyObject(session, place, subject, options);
    if (created.outcome !== 'NOT_LOGGED') verified = created;
  }
  return verified.outcome === 'MATCH' ? withPods(session, object, verified) : verified;
}

/** Compares the object in the cluster with its newest recorded change. `lost`: records to pass over, because they may not have been stored. */
async function verifyObject(
  session: Session,
  object: ObjectName,
  subject: string,
  options: VerifyOptions,
  lost: readonly number[] = [],
): Promise<Verification> {
  const {
    found: latest,
    isComplete,
    records,
  } = await searchHistory(session, object, (all) =>
    latestChange(
      all.filter(({ index }) => !lost.includes(index)),
      object,
    ),
  );
  if (latest === undefined && !isComplete)
    return {
      subject,
      outcome: 'BODY_UNAVAILABLE',
      record: null,
      reason: `the newest ${historyMax} records about this object do not contain it, and older ones were not read`,
    };
  const undecided = undecidedSince(records, object, latest?.record.index);
  const isInLog =
    latest?.attestation !== undefined &&
    latest.attributes.subresource === '' &&
    undecided === '' &&
    !(await isAdoptedSince(session, latest.record.index, latest.attestation));
  const adopted = isInLog ? undefined : await verifyBaseline(session, object, records, options);
  if (latest === undefined)
    return {
      subject,
      outcome: 'NOT_LOGGED',
      record: null,
      ...adopted,
      reason: (adopted?.reason ?? 'the log has no admitted change of this object') + undecided,
    };
  const { record, attributes, attestation } = latest;
  const result = (outcome: Verification['outcome'], why: string): Verification => ({
    subject,
    outcome,
    record: record.index,
    reason: why + undecided,
  });
  if (adopted?.outcome === 'MATCH') return { ...result('MATCH', adopted.reason), proposal: null, adopted: true };
  const kube = new KubeApi(session.terminal, session.options);
  const live = await liveObject(kube, attributes);
  if (isAutoRegistered(live))
    return result('BODY_UNAVAILABLE', 'the API server maintains this APIService itself, without records');
  if (attributes.operation === 'DELETE') return result(...afterDeletion(live, attributes));
  if (live === undefined) {
    const { found } = await searchHistory(session, object, deletionIn);
    const deletion = found ?? (await deletionOfKind(session, object));
    if (deletion === undefined) return result('DRIFT', 'the object is gone, but no deletion is recorded');
    return result(...afterDeletion(live, deletion));
  }
  if (attestation === undefined) return result(...madeByControlPlane(live, attributes));
  const identity = await identityIfAny(session, options);
  if (identity === undefined)
    return result('BODY_UNAVAILABLE', 'only members may read the recorded content; use --key');
  if (attributes.subresource !== '')
    return result(
      'BODY_UNAVAILABLE',
      `the newest change used the subresource ${attributes.subresource}, which does not contain the whole object`,
    );
  let change: WholeChange;
  try {
    change = (await fetchBody(session, identity, attestation)).whole;
  } catch (error) {
    if (!isChainError(error)) throw error;
    const [code, why] = await whyMissing(session, attestation, error);
    return result(code, why);
  }
  const recorded = change.new;
  const resource = await kube.servedResource(attributes.group, attributes.resource);
  const apiVersion = attributes.group === '' ? attributes.version : `${attributes.group}/${attributes.version}`;
  const request = reviewOf({ ...live, apiVersion }, attributes, resource, change);
  const { now, isExact } = await canonicalNow(session, identity, attributes.cluster, request, subject);
  const [read, admitted] = await comparedWithRecord(
    session,
    identity,
    { record, attributes },
    withAccountAsRecorded(now, live, recorded),
    recorded,
  );
  const { unexplained, paths, users } = explainDifference(
    admitted,
    read,
    writesAfter(records, record.index, attributes),
    isExact,
  );
  if (unexplained.length > 0 && textAt(live, 'apiVersion') !== apiVersion)
    return result(
      'BODY_UNAVAILABLE',
      `cannot compare: the record is in version ${attributes.version}, which the API server no longer serves, and the object looks different in ${textAt(live, 'apiVersion')}`,
    );
  if (unexplained.length > 0 && (await differsHarmlessly(session, attributes, [admitted, read])))
    return result(
      'MATCH',
      `it does to governed objects what the record says; ${unexplained.join(', ')} needed no vote`,
    );
  if (unexplained.length > 0) {
    const differs = `the object differs from the record: ${unexplained.join(', ')}`;
    const loss = lost.length < lostMax ? lossOf(latest, live, records) : undefined;
    const earlier = loss && (await verifyObject(session, object, subject, options, [...lost, record.index]));
    if (earlier === undefined || outcomeCode[earlier.outcome] === exitCode.refused) return result('DRIFT', differs);
    return loss === 'certain'
      ? { ...earlier, reason: `${earlier.reason}; record ${record.index} was admitted later, but not stored` }
      : result('UNPROVEN', `${differs}; that write may have lost a conflict, and without it: ${earlier.reason}`);
  }
  if (!isExact && hasHiddenValues(recorded))
    return result(
      'UNPROVEN',
      "hidden values could not be compared, which needs your organisation's node; the rest matches the record",
    );
  const since =
    paths.length === 0
      ? ''
      : `; since then ${users.join(', ')} wrote ${paths.join(', ')}, whose values the log does not have`;
  const { text, ...approval } = await approvalOf(session, identity, record, attestation, recorded ?? {});
  return {
    ...result('MATCH', `the object matches the record, ${text}${since}`),
    ...approval,
    ...(paths.length > 0 && { controllerPaths: paths }),
  };
}

/** In the version of the record; if the API server no longer serves it, in another one. */
async function liveObject(kube: KubeApi, attributes: ChangeAttributes): Promise<JsonObject | undefined> {
  const { group, resource, version, namespace, name } = attributes;
  const found = await kube.get(pathOf(attributes, namespace, name));
  if (found !== undefined) return found;
  const served = await kube.servedResource(group, resource).catch((error: unknown) => {
    if (!isChainError(error, 'CLI_OBJECT')) throw error;
    return undefined;
  });
  return served === undefined || served.version === version ? undefined : kube.get(pathOf(served, namespace, name));
}

/** The object as it would be recorded now: by the user's own node, which has the key that hides values, otherwise without it. */
async function canonicalNow(
  session: Session,
  identity: Identity,
  cluster: ClusterId,
  request: Json,
  title: string,
): Promise<{ readonly now: JsonObject | null; readonly isExact: boolean }> {
  try {
    const rules = await attestRulesInForce(session);
    const { body } = await canonicalise(session, identity, cluster, request, title, rules);
    return { now: body.whole.new, isExact: true };
  } catch (error) {
    if (!isChainError(error) || error.code === 'CLI_CANONICAL') throw error;
    return { now: canonicaliseLocally(cluster, request).whole.new, isExact: false };
  }
}

/** When a definition is deleted, the API server deletes its instances without calling a webhook. */
async function deletionOfKind(
  session: Session,
  { cluster, group, resource }: ObjectName,
): Promise<ChangeAttributes | undefined> {
  if (!group.includes('.')) return undefined;
  const definitions = { group: 'apiextensions.k8s.io', resource: 'customresourcedefinitions', namespace: '' };
  const object = { cluster, ...definitions, name: `${resource}.${group}` };
  return (await searchHistory(session, object, deletionIn)).found;
}

async function objectNamed(session: Session, words: readonly string[], options: VerifyOptions): Promise<ObjectName> {
  const { type, name } = typeAndName(words);
  if (name === null) throw new ChainError('CLI_USAGE', { problem: 'specify the object as TYPE/NAME' });
  checkNamespace(options.namespace);
  const cluster = await clusterNameOf(session);
  const given = resourceType(type);
  const { group, resource, isNamespaced } =
    options.namespace === undefined ? await withScope(session.reader, cluster, given, name) : given;
  const own = group === '' && resource === 'namespaces' ? name : '';
  const namespace = isNamespaced ? (options.namespace ?? session.context.namespace) : own;
  return { cluster, group, resource, namespace, name };
}

/**
 * What `find` finds in the history of the object, which it gets newest first, without changes that were never stored. Reads on until it finds
 * something, or nothing older exists.
 */
async function searchHistory<T>(
  { reader }: Session,
  object: ObjectName,
  find: (records: readonly VerifiedRecord[], object: ObjectName) => T | undefined,
): Promise<{
  readonly found: T | undefined;
  readonly isComplete: boolean;
  readonly records: readonly VerifiedRecord[];
}> {
  const key = objectKey(nativeBackend.sha256, object as ChangeAttributes);
  const { values } = await reader.state([KEY.validators, clusterKey(object.cluster)]);
  for (let length = historyMin; ; length = Math.min(historyMax, 4 * length)) {
    const { records, isProvenComplete } = await reader.history('object', auditKey.object(object), key, length);
    const stored = decisionRecords(records).filter((record) => !isNeverStored(record, values));
    const found = find(stored, object);
    if (found !== undefined || isProvenComplete || length === historyMax)
      return { found, isComplete: isProvenComplete, records };
  }
}
