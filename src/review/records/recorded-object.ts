import type { VerifiedRecord } from '../../client/answer.ts';
import { clusterKey, KEY } from '../../execution/state-keys.ts';
import { REPORTED_MS } from '../../modules/admission/results/accepted-state.ts';
import { basisOfResult, reviewedAs } from '../../governance/basis.ts';
import type { ChangeAttributes } from '../../types/change.ts';
import type { JsonObject } from '../../types/json.ts';
import { orUndefined } from '../../errors/or-undefined.ts';
import { fetchBody } from './bodies.ts';
import { objectHistory } from './history.ts';
import { latestChange } from './latest-change.ts';
import { decisionRecords, isNeverStored, isSeenStored } from './record.ts';
import type { ChainAccess, Requester } from '../sources.ts';

/** Beyond these, the object counts as unknown. */
const RECORDS_MAX = 200;

/** An object as its newest admitted change left it. */
export interface RecordedObject {
  readonly record: number;
  readonly attributes: ChangeAttributes;
  /** Null if it was deleted; undefined if its content cannot be read. */
  readonly object: JsonObject | null | undefined;
  /** False while observers may still report that the change was never stored. */
  readonly isStored: boolean;
  /** The change is one that voters have reviewed. */
  readonly isVoted: boolean;
}

/** For each object; undefined if the log has no such change. `before`: only records with a lower index count. */
export async function recordedObjects(
  session: ChainAccess,
  identity: Requester,
  cluster: string,
  before = Infinity,
): Promise<(object: ChangeAttributes) => Promise<RecordedObject | undefined>> {
  const { reader, nowMs } = session;
  const { values } = await reader.state([KEY.validators, clusterKey(cluster)]);
  const isSettled = ({ transaction: { payload } }: VerifiedRecord): boolean =>
    'notAfterMs' in payload && payload.notAfterMs + REPORTED_MS < nowMs();
  return async (object) => {
    const { records } = await objectHistory(reader, object, RECORDS_MAX);
    const whole = decisionRecords(records).filter(
      (record) => record.index < before && !isNeverStored(record, values) && !isOfSubresource(record),
    );
    const latest = latestChange(whole, object);
    if (latest === undefined) return undefined;
    const { record, attributes, attestation } = latest;
    const isStored = isSeenStored(record, values) || isSettled(record);
    const isVoted = reviewedAs(basisOfResult(record.leaf.result)) === 'change';
    const found = { record: record.index, attributes, isStored, isVoted };
    if (attributes.operation === 'DELETE') return { ...found, object: null };
    const body = attestation && (await fetchBody(session, identity, attestation).catch(orUndefined));
    return { ...found, object: body && body.whole.new };
  };
}

const isOfSubresource = ({ transaction: { payload } }: VerifiedRecord): boolean =>
  payload.kind === 'mutation' && payload.attestation.attributes.subresource !== '';
