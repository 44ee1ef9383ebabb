import { isGated, type VerifiedBody } from '../../change/index.ts';
import { nativeBackend } from '../../crypto/index.ts';
import { clusterKey } from '../../execution/state-keys.ts';
import { matchedPolicies } from '../../governance/match.ts';
import { ungovernedRequests } from '../../modules/proposals/details.ts';
import type { ProposalDetails } from '../../modules/proposals/types.ts';
import { mapConcurrently, READ_AT_ONCE_MAX } from '../chain/concurrency.ts';
import { policiesInForce } from '../chain/policies-in-force.ts';
import { readDocument } from '../chain/state-documents.ts';
import { reasonRow } from '../diff/row.ts';
import { diffOrReason } from '../records/bodies.ts';
import type { BoundChange } from '../bases/checked-base.ts';
import { highlightsOf } from '../risks/summary.ts';
import type { ObjectChange } from './object-change.ts';
import { risk, type Risk } from '../risks/risk.ts';
import type { ChainAccess, Requester } from '../sources.ts';

/** The objects of a release that no policy governs, as its proposer states them. */
export interface Ungoverned {
  readonly changes: readonly {
    readonly change: BoundChange;
    readonly body?: VerifiedBody;
    readonly diff?: readonly string[] | null;
    /** Why there is no body. */
    readonly reason?: string;
  }[];
  /** How many more did not fit into the proposal. */
  readonly omitted: number;
  /** Stated too, but a policy governs them. */
  readonly governed?: readonly BoundChange[];
}

/** The vote approves none of them, so one that cannot be read does not prevent it. */
export async function readUngoverned(
  chain: ChainAccess,
  requester: Requester | undefined,
  details: ProposalDetails | undefined,
): Promise<Ungoverned | undefined> {
  if (details?.ungoverned === undefined) return undefined;
  const changes = await mapConcurrently(
    ungovernedRequests(details, nativeBackend.sha256),
    READ_AT_ONCE_MAX,
    async (change) => ({ change, ...(await diffOrReason(chain, requester, change, null)) }),
  );
  return { changes, omitted: details.ungoverned.omitted };
}

/** No node checks the statement. A false one could show harmless content for a governed object that the release reads. */
export async function withoutGoverned(
  chain: ChainAccess,
  stated: Ungoverned | undefined,
): Promise<Ungoverned | undefined> {
  const cluster = stated?.changes[0]?.change.attributes.cluster;
  if (stated === undefined || cluster === undefined) return stated;
  const [policies, record] = await Promise.all([
    policiesInForce(chain),
    readDocument(chain.reader, clusterKey(cluster)),
  ]);
  const { changes = [], governed = [] } = Object.groupBy(stated.changes, ({ change: { attributes } }) =>
    isGated(record?.namespaces, attributes) && matchedPolicies(policies, attributes).length > 0
      ? 'governed'
      : 'changes',
  );
  return { ...stated, changes, governed: governed.map(({ change }) => change) };
}

export function ungovernedChanges({ changes }: Ungoverned, statedBy: string, isFull: boolean): ObjectChange[] {
  return changes.map(({ change: { attributes, commitment }, body, reason = '' }) => ({
    place: attributes,
    body,
    statedBy,
    ...(commitment.passing && { role: 'hook' as const }),
    // Some charts bring dozens.
    ...(!isFull && attributes.group === 'apiextensions.k8s.io' && attributes.operation === 'CREATE' && { diff: [] }),
    ...(body === undefined && { diff: [reasonRow(reason)] }),
  }));
}

export const omittedRisks = ({ omitted, governed = [] }: Ungoverned): readonly Risk[] => [
  ...governed.map(({ attributes }) =>
    risk(
      'falsely-ungoverned',
      'listed as ungoverned, but a policy governs it, and this vote does not approve it',
      attributes,
    ),
  ),
  ...(omitted === 0
    ? []
    : [risk('omitted-objects', `${omitted} more ungoverned objects did not fit into the proposal`)]),
];

/** For scripts: fields may be added, never removed. */
export function ungovernedJson({ changes, omitted }: Ungoverned): object {
  const described = changes.map(({ change: { attributes }, body, diff = null, reason = '' }) => {
    const { operation, group, version, resource, namespace, name } = attributes;
    const summary = body === undefined ? null : highlightsOf(attributes, body);
    return { operation, group, version, resource, namespace, name, summary, diff, diffUnavailable: reason };
  });
  return { changes: described, omitted };
}
