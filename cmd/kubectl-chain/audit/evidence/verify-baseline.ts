import { hidesPasswords } from '../../../../src/change/index.ts';
import type { VerifiedRecord } from '../../../../src/client/answer.ts';
import { pathOf } from '../../../../src/codec/object-path.ts';
import { nativeBackend } from '../../../../src/crypto/index.ts';
import { isChainError } from '../../../../src/errors/chain-error.ts';
import { precedesVersion12 } from '../../../../src/modules/admission/legacy/earlier-deletions.ts';
import { baselineOf } from '../../../../src/modules/admission/results/history.ts';
import {
  isFormOf,
  acceptedState,
  type AcceptedState,
} from '../../../../src/modules/admission/results/accepted-state.ts';
import { adoptionKey } from '../../../../src/modules/baselines/state-keys.ts';
import type { ChangeAttestation } from '../../../../src/types/change.ts';
import { identityIfAny } from '../../core/chain/identity.ts';
import { attestRulesInForce } from '../../../../src/review/chain/policies-in-force.ts';
import type { Session } from '../../core/chain/session.ts';
import { evaluateOnState } from '../../../../src/review/chain/state-documents.ts';
import { KubeApi } from '../../core/cluster/kube-api.ts';
import type { KeyOptions } from '../../core/output/options.ts';
import { canonicalise, reviewRequest } from '../../core/prediction/canonical.ts';
import { writeRequest } from '../../core/prediction/predict-request.ts';
import { controlPlaneWrites, isWriteTo, type ObjectName } from '../../../../src/review/records/latest-change.ts';
import { openFindings } from '../../../../src/review/ratification/findings.ts';
import { mayChangeUnrecorded } from './harmless-change.ts';
import type { Verdict } from './verification.ts';
import { acceptedIn } from '../../../../src/review/records/history.ts';

export const adoptedText = ({ adopted, proposal }: AcceptedState): string =>
  adopted?.isRatified
    ? `as ratified by proposal/${proposal}`
    : `as adopted when policy ${adopted?.policy} began (${proposal === 0 ? 'genesis' : `proposal/${proposal}`})`;

/** Whether the object was adopted or ratified after this record, and not as the record left it: it may have changed in a gap, or around the gate. */
export function isAdoptedSince(
  session: Session,
  record: number,
  { attributes, commitment }: ChangeAttestation,
): Promise<boolean> {
  return evaluateOnState(session.reader, (docs) => {
    const baseline = baselineOf(docs, nativeBackend.sha256, attributes);
    if (baseline?.adopted === undefined) return false;
    const isAsRecorded =
      attributes.operation !== 'DELETE' &&
      [commitment.result, commitment.exact, commitment.next].some((form) => isFormOf(baseline, form));
    const since = baseline.adopted.isRatified
      ? acceptedIn(docs, attributes).accepted
      : docs.get(adoptionKey(baseline.adopted.policy));
    return !isAsRecorded && record < (since?.leaf ?? -1);
  });
}

/** For an object that was deleted around the gate; undefined unless a vote has accepted that after the record `newest`. */
export async function verifyRatifiedDeletion(
  session: Session,
  object: ObjectName,
  newest = -1,
): Promise<Verdict | undefined> {
  const { deletedBy, voted } = await evaluateOnState(session.reader, (docs) => acceptedIn(docs, object));
  if (deletedBy === undefined || voted < newest) return undefined;
  const kube = new KubeApi(session.terminal, session.options);
  const resource = await kube.servedResource(object.group, object.resource);
  const live = await kube.get(pathOf(resource, resource.isNamespaced ? object.namespace : '', object.name));
  // It may have been created again, with a record, before observers reported the deletion.
  return live ? undefined : { outcome: 'MATCH', reason: `deleted, as ratified by proposal/${deletedBy}` };
}

/** Compares an object whose content is not in the log with its baseline or ratified state, or after a scaling with its accepted state; undefined if it has none. `records`: its history, whose last change is `newest`. */
export async function verifyBaseline(
  session: Session,
  object: ObjectName,
  records: readonly VerifiedRecord[],
  newest: number | undefined,
  options: KeyOptions,
  compares: 'all' | 'content' = 'all',
): Promise<Verdict | undefined> {
  const baseline = await evaluateOnState(session.reader, (docs) => {
    const results = acceptedIn(docs, object);
    const isScaled = results.scaled !== undefined && results.scaled.leaf === newest && results.unratified === undefined;
    return isScaled ? acceptedState(results) : baselineOf(docs, nativeBackend.sha256, object);
  });
  if (baseline === undefined) return undefined;
  const { cluster, namespace, name } = object;
  const adopted = baseline.adopted ? adoptedText(baseline) : `as accepted by proposal/${baseline.proposal}`;
  const kube = new KubeApi(session.terminal, session.options);
  const resource = await kube.servedResource(object.group, object.resource);
  const live = await kube.get(pathOf(resource, resource.isNamespaced ? namespace : '', name));
  if (live === undefined)
    return { outcome: 'DRIFT', reason: 'the adopted object is gone, but no deletion is recorded' };
  const unknown = (why: string) =>
    ({ outcome: 'BODY_UNAVAILABLE', reason: `cannot tell whether the object is ${adopted}: ${why}` }) as const;
  const identity = await identityIfAny(session, options);
  if (identity === undefined) return unknown('only members may compare contents; use --key');
  const request = reviewRequest(
    writeRequest({ username: 'verify', groups: [] }, { resource, namespace, old: live }, live),
  );
  const rules = await attestRulesInForce(session);
  const now = await canonicalise(session, identity, cluster, request, name, rules).catch((error: unknown) => {
    if (!isChainError(error) || error.code === 'CLI_CANONICAL') throw error;
    return error.message;
  });
  if (typeof now === 'string') return unknown(now);
  const { base, exact, replicas } = now.change.commitment;
  const writes = records.flatMap(controlPlaneWrites).filter(isWriteTo(object));
  const writerOf = (subresource: string): string | undefined =>
    writes.find((write) => write.subresource === subresource)?.user;
  if (
    compares === 'all' &&
    baseline.replicas !== null &&
    replicas?.asked !== baseline.replicas &&
    writerOf('scale') === undefined
  )
    return { outcome: 'DRIFT', reason: `the replica count is not ${adopted}` };
  if (isFormOf(baseline, base) || isFormOf(baseline, exact))
    return {
      outcome: 'MATCH',
      ...(baseline.adopted ? { proposal: null, adopted: true } : { proposal: baseline.proposal }),
      reason: `the object is ${adopted}${baseline.adopted && !baseline.adopted.isRatified ? '; nobody voted on its content' : ''}`,
    };
  const isFound = async (): Promise<boolean> =>
    (await openFindings(session.reader, [cluster])).some(({ objects }) =>
      objects.some((one) => one.resource === object.resource && one.name === name),
    );
  if (mayChangeUnrecorded(object, rules.policies) && !(await isFound()))
    return unknown('it has changed, perhaps harmlessly; observers report changes that are not harmless');
  const isEarlier = () => evaluateOnState(session.reader, (docs) => precedesVersion12(docs, baseline.proposal));
  if (hidesPasswords(now.body.whole.new) && (await isEarlier()) && !(await isFound()))
    return unknown(
      'it has a password, and may have been accepted before passwords were hidden; observers report any change',
    );
  const writer = writerOf('');
  if (writer !== undefined) return unknown(`${writer} wrote values that are not in the log`);
  return { outcome: 'DRIFT', reason: `the object is not ${adopted}` };
}
