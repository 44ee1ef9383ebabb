import { inline, rows } from '../../text/terminal.ts';
import type { RightsRow } from '../rights/rows.ts';

const LABEL_COLUMNS = 11;
const GRANT_COLUMNS = 16;

/** The rights that an approval gives, and below them its grants, if the review lists those. */
export function rightsLines(all: readonly RightsRow[]): readonly string[] {
  const rights = all.filter(({ kind }) => kind !== 'grant').flatMap(rightLines);
  const grants = all.filter(({ kind }) => kind === 'grant').flatMap(grantLines);
  return grants.length === 0 ? rights : [...rights, 'Grants:', ...grants];
}

const rightLines = ({ label, statements }: RightsRow): readonly string[] =>
  statements.flatMap(({ text }, i) =>
    rows(inline(i === 0 ? label : '').padEnd(LABEL_COLUMNS), text, ' '.repeat(LABEL_COLUMNS + 2)),
  );

const grantLines = ({ label, statements }: RightsRow): readonly string[] =>
  statements.map(({ text }) => `  ${inline(label).padEnd(GRANT_COLUMNS)}${inline(text)}`);
