import type { Text } from '../../text/sentence.ts';
import type { Place } from '../diff/defaults.ts';
import { isFolded } from '../diff/folds.ts';
import type { Row } from '../diff/row.ts';
import type { Action } from './object-change.ts';

/** Objects, and what happens to each of them. */
export interface Section {
  readonly action: Action;
  /** All of them, even if the title only counts them. */
  readonly objects: readonly Place[];
  readonly title: Text;
  /** Their new images. Markdown keeps these with the title when it cuts or omits the other rows. */
  readonly images: readonly Row[];
  readonly rows: readonly Row[];
  /** True if the rows are the whole diff of one object, as with `--full`. */
  readonly isFull: boolean;
}

/** Whether the review must tell its reader that long parts are folded. */
export const hasFolds = ({ rows }: Section): boolean => isFolded(rows);
