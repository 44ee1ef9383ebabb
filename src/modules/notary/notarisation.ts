import type { LeafIndex } from '../../types/brand.ts';
import type { NotarisationPayload } from './types.ts';
import { done, type Execution, type Outcome } from '../../execution/execution.ts';
import { fileKey } from './state-keys.ts';

/** The first record of an organisation says since when it has the file. Later ones are recorded, but change nothing. */
export function executeNotarisation(
  x: Execution,
  { org, member, file }: NotarisationPayload,
  leaf: LeafIndex,
): Outcome {
  const key = fileKey(file.sha256);
  const marks = x.docs.get(key)?.marks ?? [];
  if (marks.every((mark) => mark.org !== org))
    x.docs.put(key, { marks: [...marks, { org, member, leaf, timeMs: x.timeMs }] });
  return done();
}
