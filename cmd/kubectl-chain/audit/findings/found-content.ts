import type { VerifiedBody } from '../../../../src/change/index.ts';
import type { Finding, FoundObject } from '../../../../src/modules/findings/types.ts';
import type { Identity } from '../../core/chain/identity.ts';
import type { Session } from '../../core/chain/session.ts';
import { bodyBetween } from '../../../../src/review/objects/object-change.ts';
import { foundSteps } from '../../../../src/review/ratification/found-steps.ts';
import { netChanges, pathsBetween, type NetChange } from '../../../../src/review/ratification/net-change.ts';
import { renderDiff } from '../../../../src/review/terminal/diff.ts';

interface FoundContent {
  /** Escaped lines, with the values of Secrets hidden; null if no node gives the content. */
  readonly diff: readonly string[] | null;
  /** Only if the object is known both before and after. */
  readonly change?: { readonly body: VerifiedBody; readonly paths: readonly string[] };
}

/** What these writes of a finding made of their object, as the review of its ratification shows it. */
export async function foundContents(
  session: Session,
  identity: Identity,
  finding: Finding,
  isMeant: (write: FoundObject) => boolean,
): Promise<readonly FoundContent[]> {
  // Snapshots refer to objects by position, so the others stay in the list. Without observers, they are not read.
  const objects = finding.objects.map((one) => (isMeant(one) ? one : { ...one, by: [] }));
  return netChanges(await foundSteps(session, identity, { ...finding, objects })).map(contentOf);
}

function contentOf({ before, after }: NetChange): FoundContent {
  if (after === undefined || (after === null && !before)) return { diff: null };
  const body = bodyBetween(before ?? null, after);
  if (before === undefined) return { diff: ['(its earlier content is unknown)', ...renderDiff(body)] };
  return { diff: renderDiff(body), ...(after !== null && { change: { body, paths: pathsBetween(before, after) } }) };
}
