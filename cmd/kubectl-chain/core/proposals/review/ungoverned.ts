import type { VerifiedBody } from '../../../../../src/change/index.ts';
import { nativeBackend } from '../../../../../src/crypto/index.ts';
import { ungovernedRequests } from '../../../../../src/modules/proposals/details.ts';
import type { ProposalDetails } from '../../../../../src/modules/proposals/types.ts';
import { mapConcurrently } from '../../chain/concurrency.ts';
import type { Identity } from '../../chain/identity.ts';
import type { Session } from '../../chain/session.ts';
import { diffOrReason } from '../../records/bodies.ts';
import { printable } from '../../terminal/printable.ts';
import type { BoundChange } from '../stated-base.ts';
import { highlightsOf } from '../summary/summary.ts';
import type { ObjectChange } from './object-change.ts';
import type { Risk } from './risk.ts';

const READ_AT_ONCE_MAX = 8;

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
}

/** The vote approves none of them, so one that cannot be read does not prevent it. */
export async function readUngoverned(
  session: Session,
  identity: Identity | undefined,
  details: ProposalDetails | undefined,
): Promise<Ungoverned | undefined> {
  if (details?.ungoverned === undefined) return undefined;
  const changes = await mapConcurrently(
    ungovernedRequests(details, nativeBackend.sha256),
    READ_AT_ONCE_MAX,
    async (change) => ({ change, ...(await diffOrReason(session, identity, change, null)) }),
  );
  return { changes, omitted: details.ungoverned.omitted };
}

export function ungovernedChanges({ changes }: Ungoverned, statedBy: string, isFull: boolean): ObjectChange[] {
  return changes.map(({ change: { attributes, commitment }, body, reason = '' }) => ({
    place: attributes,
    body,
    statedBy,
    ...(commitment.passing && { role: 'hook' as const }),
    // Some charts bring dozens.
    ...(!isFull && attributes.group === 'apiextensions.k8s.io' && attributes.operation === 'CREATE' && { diff: [] }),
    ...(body === undefined && { diff: [`(${printable(reason)})`] }),
  }));
}

export const omittedRisks = ({ omitted }: Ungoverned): readonly Risk[] =>
  omitted === 0 ? [] : [{ label: 'unknown', text: `${omitted} more ungoverned objects did not fit into the proposal` }];

/** For scripts: fields may be added, never removed. */
export function ungovernedJson({ changes, omitted }: Ungoverned): object {
  const described = changes.map(({ change: { attributes }, body, diff = null, reason = '' }) => {
    const { operation, group, version, resource, namespace, name } = attributes;
    const summary = body === undefined ? null : highlightsOf(attributes, body);
    return { operation, group, version, resource, namespace, name, summary, diff, diffUnavailable: reason };
  });
  return { changes: described, omitted };
}
