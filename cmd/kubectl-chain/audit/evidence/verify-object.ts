/** `verify TYPE/NAME`: whether an object in the cluster is what the log says. */
import { generatedPlaces } from '../../../../src/change/index.ts';
import { pathOf } from '../../../../src/codec/object-path.ts';
import { isChainError } from '../../../../src/errors/chain-error.ts';
import type { ChangeAttributes } from '../../../../src/types/change.ts';
import type { JsonObject } from '../../../../src/types/json.ts';
import { clusterNameOf, type Session } from '../../core/chain/session.ts';
import { KubeApi } from '../../core/cluster/kube-api.ts';
import { checkNamespace, resourceType, typeAndName, withScope } from '../../../../src/review/cluster/resource-types.ts';
import type { KeyOptions, ListOptions } from '../../core/output/options.ts';
import {
  afterDeletion,
  latestChange,
  undecidedSince,
  type ObjectName,
} from '../../../../src/review/records/latest-change.ts';
import { exitCode } from '../../core/terminal/exit-code.ts';
import { usageError } from '../../../../src/errors/usage-error.ts';
import { isAutoRegistered, lossOf } from './lost-writes.ts';
import { outcomeCode, type Verification } from './verification.ts';
import { isAdoptedSince, verifyBaseline, verifyRatifiedDeletion } from './verify-baseline.ts';
import { verifyScaled } from './verify-scaled.ts';
import { withPods } from './verify-pods.ts';
import { deletionOf, HISTORY_MAX, searchHistory } from './history-search.ts';
import { verifyContent } from './verify-content.ts';

type Options = ListOptions & KeyOptions;

/** Admitted changes in a row that are passed over as not stored. Each costs one comparison. */
const LOST_MAX = 8;

/** An object of the cluster, and the Pods of a workload. */
export async function verifyLive(
  session: Session,
  words: readonly string[],
  subject: string,
  options: Options,
): Promise<Verification> {
  const { isFresh, reason } = await session.freshness();
  if (!isFresh) return { subject, outcome: 'STALE', record: null, reason };
  const object = await objectNamed(session, words, options);
  let verified = await verifyObject(session, object, subject, options);
  for (const place of verified.outcome === 'NOT_LOGGED' ? generatedPlaces(object) : []) {
    const created = await verifyObject(session, place, subject, options);
    if (created.outcome !== 'NOT_LOGGED') verified = created;
  }
  if (verified.outcome === 'MATCH') return withPods(session, object, verified);
  return { ...verified, ...(await verifyRatifiedDeletion(session, object, verified.record ?? undefined)) };
}

/** Compares the object in the cluster with its newest recorded change. `lost`: records to pass over, because they may not have been stored. */
async function verifyObject(
  session: Session,
  object: ObjectName,
  subject: string,
  options: Options,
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
      reason: `the newest ${HISTORY_MAX} records about this object do not contain it, and older ones were not read`,
    };
  const undecided = undecidedSince(records, object, latest?.record.index);
  const isInLog =
    latest?.attestation !== undefined &&
    latest.attributes.subresource === '' &&
    undecided === '' &&
    !(await isAdoptedSince(session, latest.record.index, latest.attestation));
  const adopted = isInLog ? undefined : await verifyBaseline(session, object, records, latest?.record.index, options);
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
  if (adopted?.outcome === 'MATCH') return { ...adopted, ...result('MATCH', adopted.reason) };
  const live = await liveObject(new KubeApi(session.terminal, session.options), attributes);
  if (isAutoRegistered(live))
    return result('BODY_UNAVAILABLE', 'the API server maintains this APIService itself, without records');
  if (attributes.operation === 'DELETE') return result(...afterDeletion(live, attributes));
  if (live === undefined) {
    const deletion = await deletionOf(session, object);
    if (deletion === undefined) return result('DRIFT', 'the object is gone, but no deletion is recorded');
    return result(...afterDeletion(live, deletion));
  }
  const { outcome, reason, ...details } =
    (await verifyScaled(session, latest, live, subject, options)) ??
    (await verifyContent(session, latest, live, records, subject, options));
  const loss = outcome === 'DRIFT' && attestation && lost.length < LOST_MAX ? lossOf(latest, live, records) : undefined;
  const earlier = loss && (await verifyObject(session, object, subject, options, [...lost, record.index]));
  if (earlier === undefined || outcomeCode[earlier.outcome] === exitCode.refused)
    return { ...result(outcome, reason), ...details };
  return loss === 'certain'
    ? { ...earlier, reason: `${earlier.reason}; record ${record.index} was admitted later, but not stored` }
    : result(
        'UNPROVEN',
        `${reason}; the recorded write may have failed with a conflict, and if it is ignored: ${earlier.reason}`,
      );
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

async function objectNamed(session: Session, words: readonly string[], options: Options): Promise<ObjectName> {
  const { type, name } = typeAndName(words);
  if (name === null) throw usageError('specify the object as TYPE/NAME');
  checkNamespace(options.namespace);
  const cluster = await clusterNameOf(session);
  const given = resourceType(type);
  const { group, resource, isNamespaced } =
    options.namespace === undefined ? await withScope(session.reader, cluster, given, name) : given;
  const own = group === '' && resource === 'namespaces' ? name : '';
  const namespace = isNamespaced ? (options.namespace ?? session.context.namespace) : own;
  return { cluster, group, resource, namespace, name };
}
