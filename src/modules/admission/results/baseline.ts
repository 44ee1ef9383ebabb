import type { ReadDocuments } from '../../../machine/documents.ts';
import type { Sha256 } from '../../../ports/crypto.ts';
import type { ObjectPlace } from '../../../types/change.ts';
import { historyOf, validResultsOf, type ApprovedResult } from './history.ts';

/** The adopted content of an object, until a vote or break-glass changes the object. */
export function baselineOf(docs: ReadDocuments, sha256: Sha256, object: ObjectPlace): ApprovedResult | undefined {
  const [lasting] = validResultsOf(historyOf(docs, sha256, object)).approved;
  return lasting?.adopted && lasting;
}
