import { nativeBackend } from '../../crypto/index.ts';
import { DocumentReader } from '../../execution/documents.ts';
import { newestSet, setNumber } from '../../modules/committee/validators/validator-sets.ts';
import { StateTree } from '../../ledger/index.ts';
import type { TreeSource } from '../../ports/state.ts';
import type { ValidatorSet } from '../../types/chain.ts';

/** Validator sets in the state of a stopped node, newest first; none if the state cannot be read. */
export function storedSets(source: TreeSource): readonly ValidatorSet[] {
  const sets: ValidatorSet[] = [];
  try {
    const docs = new DocumentReader(StateTree.load(source, nativeBackend.sha256));
    for (let set: ValidatorSet | undefined = newestSet(docs); set !== undefined; set = setNumber(docs, set.n - 1))
      sets.push(set);
  } catch {
    // The check of the database reports an unreadable state separately.
  }
  return sets;
}
