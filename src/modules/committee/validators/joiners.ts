/** Nodes that are admitted, and are not validators yet. They are stored by the id of the validator. */
import type { ReadDocuments } from '../../../execution/documents.ts';
import type { Execution } from '../../../execution/execution.ts';
import { listOf, removeFromList } from '../../../execution/lists.ts';
import type { Joiner } from '../../../types/chain.ts';
import { joinerKey, JOINERS_KEY } from '../state-keys.ts';

export const joinersOf = (docs: ReadDocuments): readonly Joiner[] =>
  listOf(docs, JOINERS_KEY).map((id) => docs.get(joinerKey(id)) as Joiner);

export function forgetJoiner(x: Execution, id: string): void {
  x.docs.delete(joinerKey(id));
  removeFromList(x, JOINERS_KEY, id);
}
