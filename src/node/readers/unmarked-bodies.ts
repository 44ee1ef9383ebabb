// Releases up to 0.6 stored a body without the names of its readers. This file finds them from the object in the body,
// and from its record.

import { textAt, type WholeChange } from '../../change/index.ts';
import { BODY_BYTES_MAX, BODY_DEPTH_MAX } from '../../change/limits.ts';
import { resourceOfKind } from '../../client/builtin-resources.ts';
import { parseJson } from '../../codec/index.ts';
import type { NodeDatabase } from '../../db/index.ts';
import { isChainError } from '../../errors/chain-error.ts';
import { basisOfResult } from '../../governance/basis.ts';
import { begunBefore, editOf } from '../../governance/governed-object.ts';
import type { Policy } from '../../governance/policy.ts';
import { auditKey } from '../../schema/audit-keys.ts';
import type { ClusterId, Hash } from '../../types/brand.ts';
import type { ObjectPlace } from '../../types/change.ts';
import { PROPOSERS, VOTERS, votersOnWrite } from '../../governance/members/readers.ts';
import { payloadOf, recordAt } from '../../views/stored-leaf.ts';

/** The search blocks the node, so it reads only the newest records of an object. */
const RECORDS_MAX = 300;

export interface UnmarkedBody {
  readonly hash: Hash;
  readonly bytes: Uint8Array;
  /** The clusters that it may be from. */
  readonly clusters: readonly ClusterId[];
}

type Records = Pick<NodeDatabase, 'index' | 'readLeaf'>;

/** Empty if only auditors may read it. */
export function readersOfUnmarked(store: Records, policies: readonly Policy[], body: UnmarkedBody): readonly string[] {
  const change = changeIn(body.bytes);
  // It is the result of a task, or the list of a proposal's changes.
  if (change === undefined) return [VOTERS, PROPOSERS];
  const object = change.new ?? change.old;
  // A connection names no object. Its command line is hidden, so only the path of a proxy can be a secret.
  if (change.operation === 'CONNECT') return textAt(object, 'path') === '' ? [VOTERS] : [];
  const group = textAt(object, 'apiVersion').replace(/\/?[^/]*$/, '');
  const { resource } = resourceOfKind(group, textAt(object, 'kind'));
  const name = textAt(object, 'metadata', 'name');
  const namespace = group === '' && resource === 'namespaces' ? name : textAt(object, 'metadata', 'namespace');
  return body.clusters.flatMap((cluster) => {
    const place = { cluster, group, resource, namespace, name };
    return readersByRecord(store, policies, place, body.hash) ?? votersOnWrite(policies, editOf(place));
  });
}

/** Undefined if no record of the object has this body. */
function readersByRecord(
  store: Records,
  policies: readonly Policy[],
  place: ObjectPlace,
  hash: Hash,
): readonly string[] | undefined {
  for (const leaf of store.index('object', auditKey.object(place), { limit: RECORDS_MAX })) {
    const record = recordAt(store, leaf);
    const payload = record && payloadOf(record);
    if (record === undefined || payload?.kind !== 'mutation' || payload.attestation.bodyHash !== hash) continue;
    const voters = votersOnWrite(begunBefore(policies, record.height), payload.attestation.attributes);
    const wasGoverned =
      record.result.proposal !== null || !['free', 'none'].includes(basisOfResult(record.result).kind);
    // The policy under which members voted on it may be gone.
    return voters.length === 0 && wasGoverned ? [VOTERS] : voters;
  }
  return undefined;
}

function changeIn(bytes: Uint8Array): WholeChange | undefined {
  try {
    const json = parseJson(bytes, { bytesMax: BODY_BYTES_MAX, depthMax: BODY_DEPTH_MAX });
    const { change } = (json ?? {}) as { readonly change?: WholeChange | null };
    return change?.operation === undefined ? undefined : change;
  } catch (error) {
    if (!isChainError(error)) throw error;
    return undefined;
  }
}
