/** The sentences that follow the title of the verdict, in the terminal, on the page and for an export. They contain no text of users. */
import { someOf } from '../../../../src/codec/english.ts';
import { when } from '../../../../src/review/configuration/change-review.ts';
import { APPROVAL_KINDS, APPROVAL_TEXT } from './approval-kinds.ts';
import type { Summary } from './collect.ts';
import { occurrenceText, type Occurrence } from './occurrences.ts';
import type { Group } from './page/groups.ts';
import { amount, capitalised, EXPLAINED } from './page/words.ts';
import { periodWords } from './period-words.ts';
import { numberText } from './progress.ts';

export interface Phrase {
  readonly text: string;
  /** The rows that it counts, or the section of the page that explains it. */
  readonly group?: Group | 'policies';
}

/** Reads "LABEL PHRASE, PHRASE. EXPLANATION". */
export interface Line {
  readonly label: string;
  readonly phrases: readonly Phrase[];
  readonly explanation?: string;
}

const TIMES_NAMED_MAX = 3;

export const WHY = 'Why it is not green:';

export function headline(summary: Summary): readonly Line[] {
  const reasons = reasonLines(summary);
  const heading = reasons.length === 0 ? [] : [{ label: WHY, phrases: [] }];
  return [changesLine(summary), ...heading, ...reasons, ...otherLines(summary)];
}

/** A terminal wraps between these, so that each count stays on one line with its noun. */
export const piecesOf = ({ label, phrases, explanation }: Line): readonly string[] => [
  label,
  ...phrases.map(({ text }, i) => `${text}${i < phrases.length - 1 ? ',' : '.'}`),
  ...(explanation?.split(' ') ?? []),
];

export const lineText = (line: Line): string => piecesOf(line).join(' ');

export function changesLine({ byApproval }: Summary): Line {
  const total = APPROVAL_KINDS.reduce((sum, kind) => sum + byApproval[kind], 0);
  if (total === 0) return { label: 'Changes that needed approval:', phrases: [{ text: 'none' }] };
  const phrases = APPROVAL_KINDS.filter((kind) => byApproval[kind] > 0).map((kind): Phrase => ({
    text: `${numberText(byApproval[kind])} ${APPROVAL_TEXT[kind]}`,
    group: `by-${kind}`,
  }));
  return { label: `${amount(total, 'change')}:`, phrases };
}

export function reasonLines({ verdict, unenforced, problems }: Summary): readonly Line[] {
  const lines = verdict.causes.map((cause): Line => ({
    label: '-',
    phrases: [phraseOf(cause)],
    explanation: explanationOf(cause, problems),
  }));
  if (unenforced.length === 0) return lines;
  const text = `No policy was enforced ${someOf(unenforced.map(periodWords), TIMES_NAMED_MAX)}`;
  return [
    ...lines,
    { label: '-', phrases: [{ text, group: 'policies' }], explanation: 'Changes needed no approval then.' },
  ];
}

function explanationOf({ category, unresolved }: Occurrence, problems: readonly string[]): string {
  if (category === 'incomplete') return `${capitalised(problems.join('; '))}.`;
  if (category !== 'break-glass' && category !== 'ticket') return EXPLAINED[category][1];
  return unresolved > 0
    ? 'Somebody made emergency changes without approval, and no vote had accepted them by the end of the period.'
    : 'At the end of the period, somebody could still make emergency changes without approval.';
}

export function otherLines(summary: Summary): readonly Line[] {
  const { verdict, occurrences, changes, governed, withoutSecondPerson } = summary;
  const exceptions = occurrences.flatMap((one) => {
    const { count = 0, unresolved = 0 } = verdict.causes.find(({ kind }) => kind === one.kind) ?? {};
    const rest = { ...one, count: one.count - count, unresolved: one.unresolved - unresolved };
    return rest.count > 0 ? [phraseOf(rest)] : [];
  });
  const ofHelm = withoutSecondPerson['helm-storage'] ?? 0;
  const writes = [
    ...when(changes > governed, `${amount(changes - governed, 'write')} that needed no approval`),
    ...when(ofHelm > 0, `${amount(ofHelm, 'bookkeeping write')} by Helm for approved releases`),
  ];
  const lines: readonly Line[] = [
    {
      label: verdict.causes.length > 0 ? 'Other exceptions:' : 'Exceptions:',
      phrases: occurrences.length === 0 ? [{ text: 'none' }] : exceptions,
    },
    { label: 'Also recorded:', phrases: writes.map((text) => ({ text })) },
  ];
  return lines.filter(({ phrases }) => phrases.length > 0);
}

function phraseOf({ kind, category, count, unresolved, harmless = 0 }: Occurrence): Phrase {
  const share = (part: number, state: string): readonly string[] =>
    when(part > 0, part < count ? `${part} ${state}` : state);
  const states = [...share(unresolved, 'unresolved'), ...share(harmless, kind === 'finding' ? 'handled' : 'harmless')];
  return {
    text: `${occurrenceText(kind, count)}${states.length === 0 ? '' : ` (${states.join('; ')})`}`,
    group: category,
  };
}
