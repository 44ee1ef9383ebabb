import type { ObjectsReview } from '../objects/objects-review.ts';
import { riskLines, worstLabels } from './risks.ts';
import { rows } from '../../text/terminal.ts';
import { sectionLines } from './sections.ts';

/** After a longer review, its risks may have left the screen. */
const SCREEN_LINES = 40;

type Objects = Pick<ObjectsReview, 'risks' | 'foldedObjects' | 'sections'>;

export const summaryLines = ({ risks, foldedObjects }: Objects): readonly string[] => [
  ...riskLines(risks),
  ...(foldedObjects === '' ? [] : rows('  also: ', foldedObjects, '    ')),
];

export const changeLines = ({ sections }: Pick<Objects, 'sections'>): readonly string[] =>
  sections.map(sectionLines).flatMap(({ title, lines }) => [...title, ...lines]);

/** The risks and then the changes. */
export function objectLines(review: Objects): readonly string[] {
  const [risks, changes] = [summaryLines(review), changeLines(review)];
  return [...risks, ...(risks.length > 0 && changes[0] ? [''] : []), ...changes];
}

export function riskReminder(review: Objects): readonly string[] {
  if (review.risks.length === 0 || objectLines(review).length <= SCREEN_LINES) return [];
  return [`note: see the risks at the top of the review: ${worstLabels(review.risks).join('; ')}; ...`];
}
