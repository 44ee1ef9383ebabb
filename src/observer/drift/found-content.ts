import type { AttestContext } from '../../change/index.ts';
import { foundContent } from '../../modules/findings/formats.ts';
import type { AttestedContent } from '../../types/change.ts';
import { attestStored, inAllVersions } from '../baseline/attested-content.ts';
import type { ObjectVersion } from './tracked-object.ts';

/** What a ratification of this version makes the accepted state; undefined if it leaves none. */
export function contentToRatify(
  { objects, isDeleted }: ObjectVersion,
  context: AttestContext | undefined,
): AttestedContent | undefined {
  if (isDeleted || context === undefined) return undefined;
  // The watches of the served versions answer each observer in another order.
  const served = [...objects].toSorted(([a], [b]) => (a < b ? -1 : 1));
  const content = inAllVersions(served.flatMap(([, shown]) => attestStored(shown, context)?.content ?? []));
  // A content beyond the limits of a transaction must not keep the finding off the log.
  return foundContent.safeParse(content).data;
}
