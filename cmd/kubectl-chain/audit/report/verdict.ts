import { WITH_PIPELINE } from '../../../../src/review/who-can/with-pipeline.ts';
import { when } from '../../../../src/review/configuration/change-review.ts';
import type { UnenforcedTime } from './gate/enforcement.ts';
import { BY_SEVERITY, EXPLAINED } from './page/words.ts';
import { UNGUARDED, type Exception, type Row } from './row.ts';

/** The answer to the auditor, for the terminal, the page, JSON and an export alike. It contains no text of users. */
export interface Verdict {
  readonly level: 'green' | 'amber' | 'red';
  readonly title: string;
  /** Whole sentences: what keeps it from being green, what it rests on, and what the report lacks. */
  readonly notes: readonly string[];
}

interface Period {
  readonly since: string;
  readonly until: string;
  readonly unenforced: readonly UnenforcedTime[];
}

const BASIS =
  'For outages, this verdict relies on the nodes having checked the gate beforehand and the objects afterwards. If somebody who may bypass or edit the gate ran an exec, or undid a change before that check, it would not show.';
const PIPELINES = `Some changes had no second person: only ${WITH_PIPELINE} agreed to them.`;
const LACKS = 'During an outage, writes that need no votes may have gone through without a record or a warning.';

/** Whether this exception keeps a report from being green although it is settled: the gate or a policy did not hold, or it reaches beyond the period. */
function isCaveat({ exception, time, until, effect }: Row, period: Period): boolean {
  if (exception === null || effect?.harmless === true) return false;
  const isBeyond = time < period.since || until === null || (until ?? time) > period.until;
  return UNGUARDED.includes(exception) || exception === 'warned' || isBeyond;
}

export function verdictOf(rows: Iterable<Row>, period: Period): Verdict {
  const [caveats, doubts] = [new Set<Exception | null>(), new Set<string>()];
  let [isUnresolved, hasGap, hasPipeline] = [false, false, false];
  for (const row of rows) {
    isUnresolved ||= row.unresolved;
    hasGap ||= row.exception === 'gap';
    hasPipeline ||= row.agreedBy !== undefined;
    if (isCaveat(row, period)) caveats.add(row.exception);
    if (row.effect?.harmless === false) doubts.add(`A gap counts against this report: ${row.effect.why}.`);
  }
  const limits = [...doubts, ...when(hasGap, LACKS), ...when(hasPipeline, PIPELINES)];
  if (isUnresolved) return { level: 'red', title: 'Unresolved at the end of the period', notes: limits };
  const named = BY_SEVERITY.filter((kind) => caveats.has(kind)).map((kind) => EXPLAINED[kind][0].toLowerCase());
  const notes = [...when(named.length > 0, `See: ${named.join(', ')}.`), ...limits];
  if (period.unenforced.length > 0)
    return { level: 'amber', title: 'No policy enforced approvals here during some or all of the period', notes };
  if (named.length > 0) return { level: 'amber', title: 'The controls are not proven for the whole period', notes };
  return { level: 'green', title: 'The controls held for the whole period', notes: [...when(hasGap, BASIS), ...notes] };
}

export const verdictLines = ({ level, title, notes }: Verdict): readonly string[] => [`${title} (${level}).`, ...notes];

export const verdictText = (verdict: Verdict): string => verdictLines(verdict).join(' ');
