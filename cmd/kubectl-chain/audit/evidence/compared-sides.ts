import {
  comparableSides,
  CustomResource,
  DEFINITIONS,
  jsonEqual,
  withoutReports,
} from '../../../../src/change/index.ts';
import type { VerifiedRecord } from '../../../../src/client/answer.ts';
import { pathOf } from '../../../../src/codec/object-path.ts';
import { nativeBackend } from '../../../../src/crypto/index.ts';
import { basisOf, reviewedAs } from '../../../../src/governance/basis.ts';
import { witnessedAt } from '../../../../src/modules/admission/results/witnessed.ts';
import { objectHash } from '../../../../src/modules/proposals/review-hashes.ts';
import type { ChangeAttributes } from '../../../../src/types/change.ts';
import type { JsonObject } from '../../../../src/types/json.ts';
import type { Identity } from '../../core/chain/identity.ts';
import type { Session } from '../../core/chain/session.ts';
import { evaluateOnState } from '../../../../src/review/chain/state-documents.ts';
import { KubeApi } from '../../core/cluster/kube-api.ts';
import { fetchBody } from '../../../../src/review/records/bodies.ts';
import { objectHistory } from '../../../../src/review/records/history.ts';
import { admittedIn, type LatestChange } from '../../../../src/review/records/latest-change.ts';
import { ifPermitted } from '../../../../src/review/cluster/api-status.ts';
import { orUndefined } from '../../../../src/errors/or-undefined.ts';
import { comparedForm } from './as-recorded.ts';
import { hasFreeReports } from './harmless-change.ts';

const DEFINITION_RECORDS_MAX = 500;

/** Both objects in the form in which they are compared. The CRD may explain a difference, for a user who may read it. */
export async function comparedWithRecord(
  session: Session,
  identity: Identity,
  { record, attributes }: Pick<LatestChange, 'record' | 'attributes'>,
  live: JsonObject | null,
  recorded: JsonObject | null,
): Promise<readonly [live: JsonObject, recorded: JsonObject]> {
  const sides = [comparedForm(live), comparedForm(recorded)] as const;
  if (jsonEqual(...sides)) return sides;
  const intents = async ([now, then]: typeof sides): Promise<typeof sides> =>
    (await hasFreeReports(session, attributes)) ? [withoutReports(now), withoutReports(then)] : [now, then];
  if (!attributes.group.includes('.')) return attributes.resource === 'pods' ? intents(sides) : sides;
  const name = `${attributes.resource}.${attributes.group}`;
  const definition = await ifPermitted(
    new KubeApi(session.terminal, session.options).get(pathOf(DEFINITIONS, '', name)),
  );
  if (definition === undefined) return sides;
  const place = { ...attributes, ...DEFINITIONS, namespace: '', name };
  const custom = new CustomResource(definition, await replacedSince(session, identity, place, record.index), {
    keepsFields: true,
  });
  const decoded = comparableSides(...sides, custom);
  return custom.hasStatus(attributes.version) ? intents(decoded) : decoded;
}

/** The contents that admitted changes of an object have replaced after this record, as far as their bodies are kept. */
async function replacedSince(
  session: Session,
  identity: Identity,
  place: ChangeAttributes,
  since: number,
): Promise<readonly JsonObject[]> {
  const { records } = await objectHistory(session.reader, place, DEFINITION_RECORDS_MAX);
  const replaced: JsonObject[] = [];
  for (const record of records) {
    const attestation = admittedIn(record);
    if (record.index < since || attestation === undefined) continue;
    const body = await fetchBody(session, identity, attestation).catch(orUndefined);
    if (body?.whole.old) replaced.push(body.whole.old);
  }
  return replaced;
}

/**
 * A write without votes in another served version matches its own record, even if it has dropped the fields that this version lacks. Returns whether
 * observers, who read every version, have reported the object since such a write. `records`: its history.
 */
export async function isFoundInOtherVersion(
  session: Session,
  { record, attributes }: Pick<LatestChange, 'record' | 'attributes'>,
  records: readonly VerifiedRecord[],
): Promise<boolean> {
  const hasOtherVersion = records.some(
    (one) => (admittedIn(one)?.attributes ?? attributes).version !== attributes.version,
  );
  if (!attributes.group.includes('.') || !hasOtherVersion || reviewedAs(basisOf(record)) !== undefined) return false;
  const object = objectHash(nativeBackend.sha256, attributes);
  const { found } = await evaluateOnState(session.reader, (docs) => witnessedAt(docs, object));
  return found !== undefined && found.leaf > record.index;
}
