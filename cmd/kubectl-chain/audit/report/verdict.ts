import { when } from '../../../../src/review/configuration/change-review.ts';
import { countsAgainst } from './colour.ts';
import type { UnenforcedTime } from './gate/enforcement.ts';
import { Occurrences, type Occurrence } from './occurrences.ts';
import { periodWords } from './period-words.ts';
import type { Row } from './row.ts';
import { scopeWords, type Scope } from './scope.ts';

/** The answer to the auditor, for the terminal, the page, JSON and an export alike. It contains no text of users. */
export interface Verdict {
  readonly level: 'green' | 'amber' | 'red';
  readonly title: string;
  /** Whole sentences: what it rests on, and what the report lacks. */
  readonly notes: readonly string[];
  /** The exceptions that keep it from being green. */
  readonly causes: readonly Occurrence[];
}

interface Period {
  readonly since: string;
  readonly until: string;
  readonly clusters: readonly string[];
  readonly unenforced: readonly UnenforcedTime[];
}

const BASIS =
  'For outages, this verdict relies on the nodes having checked the gate beforehand and the objects afterwards. If somebody who may bypass or edit the gate ran an exec, or undid a change before that check, it would not show.';
const LACKS = 'During an outage, writes that need no votes may have gone through without a record or a warning.';

export function verdictOf(rows: Iterable<Row>, period: Period, scope: Scope): Verdict {
  const [against, doubts] = [new Occurrences(), new Set<string>()];
  let [isUnresolved, isInDoubt, hasGap] = [false, false, false];
  for (const row of rows) {
    isUnresolved ||= row.unresolved;
    hasGap ||= row.exception === 'gap';
    isInDoubt ||= countsAgainst(row, period);
    if (countsAgainst(row, period)) against.add(row);
    if (row.effect?.harmless === false) doubts.add(`A gap counts against this report: ${row.effect.why}.`);
  }
  const [notes, causes] = [[...doubts, ...when(hasGap, LACKS)], against.all];
  const verdict = (level: Verdict['level'], answer: string): Verdict => ({
    level,
    title: `${answer} ${scopeWords(scope, period.clusters)} ${periodWords(period)}`,
    notes: [...when(level === 'green' && hasGap, BASIS), ...notes],
    causes,
  });
  if (isUnresolved) return verdict('red', 'Exceptions were left unresolved');
  if (period.unenforced.length > 0) return verdict('amber', 'Approvals were not always enforced');
  return isInDoubt ? verdict('amber', 'The controls are not proven') : verdict('green', 'The controls held');
}

export const verdictTitle = ({ level, title }: Verdict): string => `${title} (${level}).`;

export const verdictText = (verdict: Verdict): string => [verdictTitle(verdict), ...verdict.notes].join(' ');
