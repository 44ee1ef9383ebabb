import type { FindingJson } from '../../../../src/review/ratification/findings.ts';
import type { View } from '../../core/output/print.ts';

/** For the formats of programs. People get `findingLines` instead of a table. */
export const findingView: View<FindingJson> = {
  kind: 'Finding',
  name: ({ id }) => `finding/${id}`,
  columns: [],
};
