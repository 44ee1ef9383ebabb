import type { Text } from '../text/sentence.ts';

/** Something that a review says beside its risks and changes. Programs and tests rely on `kind`; the words may change. */
export interface Remark {
  /** In kebab case, such as `rival-proposal`. */
  readonly kind: string;
  /** `unchecked` means that the review could not find something out, so a risk may be missing. */
  readonly level: 'warning' | 'unchecked' | 'note';
  /** Without a prefix such as "note:", which is the renderer's business. */
  readonly text: Text;
  /** The other proposal that it is about. */
  readonly proposal?: number;
}
