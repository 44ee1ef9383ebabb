import { when } from '../../../../../src/review/configuration/change-review.ts';
import { sourceText } from '../../../../../src/review/proposal/source.ts';
import { APPROVAL_KINDS, APPROVAL_TEXT } from '../approval-kinds.ts';
import { occurrenceText } from '../occurrences.ts';
import { numberText } from '../progress.ts';
import { ratificationText, shortTime, type Exception } from '../row.ts';
import type { Summary } from '../collect.ts';
import { linkTo, type Group, type Groups } from './groups.ts';
import { divisions, table } from './markup.ts';
import {
  amount,
  BY_SEVERITY,
  capitalised,
  EXPLAINED,
  HANDLED_REPAIRS,
  labelOf,
  notesOf,
  placeOf,
  titleOf,
  whoOf,
  type Explained,
} from './words.ts';
import { markup, withBreaks, type Content } from '../../../../../src/text/html.ts';

/** Those that count against the report come first. */
export function exceptionSection({ occurrences, verdict }: Summary, groups: Groups): Content {
  const sizeOf = (exception: Exception): string =>
    occurrences.flatMap((one) => when(one.category === exception, occurrenceText(one.kind, one.count))).join(', ');
  const areHandled = occurrences.every((one) => one.category !== 'finding' || one.harmless === one.count);
  const explained = { ...EXPLAINED, ...(areHandled && { finding: HANDLED_REPAIRS }) };
  const kinds = new Set([...verdict.causes.map(({ category }) => category), ...BY_SEVERITY]);
  const articles = [...kinds].map((kind) => article(groups, kind, explained[kind], sizeOf(kind) || undefined));
  return (
    articles.some(Boolean) &&
    markup`<section id="exceptions"><h2>Exceptions</h2>
    <p>These events deserve a review. ${verdict.causes.length === 0 ? 'None of them counts against the verdict.' : 'Those that count against the verdict are marked.'}</p>${articles}</section>`
  );
}

export function objectionSection({ retractions }: Summary, groups: Groups): Content {
  const told = [
    article(groups, 'rejection', [
      'Rejections',
      'A member voted against a proposal. A single such vote does not always stop it.',
    ]),
    article(groups, 'retracted', [
      'Retracted records',
      'A vote declared this record invalid. That does not undo the change.',
    ]),
    retractions > 0 &&
      markup`<p>The changes of the rules include ${amount(retractions, 'vote')} to retract a record of this or an earlier period.</p>`,
  ];
  return told.some(Boolean) && markup`<section id="objections"><h2>Rejections and retractions</h2>${told}</section>`;
}

/** One for each group that has rows. */
export function filterOptions(groups: Groups): Content {
  const option = (group: Group, words: string): Content =>
    groups.count(group) > 0 && markup`<option value=${group}>${words}</option>`;
  return [
    markup`<option value="">everything</option>`,
    option('governed', 'changes that needed approval'),
    APPROVAL_KINDS.map((kind) => option(`by-${kind}`, `changes ${APPROVAL_TEXT[kind]}`)),
    option('not-stored', 'changes that never took effect'),
    option('ungoverned', 'writes that needed no approval'),
    option('configuration', 'changes of the rules'),
    option('rejection', 'rejections'),
    option('retracted', 'retracted records'),
    option('exception', 'all exceptions'),
    option('unresolved', 'unresolved exceptions'),
    BY_SEVERITY.map((kind) => option(kind, `exception: ${EXPLAINED[kind][0].toLowerCase()}`)),
  ];
}

function article(groups: Groups, group: Group, [title, meaning]: Explained, size?: string): Content {
  const count = groups.count(group);
  if (count === 0) return false;
  return markup`<article id=${group}><h3>${size ?? `${title}: ${numberText(count)}`}</h3><p>${meaning}</p>${rowTable(groups, group)}</article>`;
}

function rowTable(groups: Groups, group: Group): Content {
  const [rows, count] = [groups.shown(group), groups.count(group)];
  const cells = rows.map(({ row, isCause }) => {
    const { time, reason, approvers, policies, unresolved, effect } = row;
    const badge = [
      unresolved && markup`<span class="badge unresolved">Unresolved</span>`,
      !unresolved && isCause && markup`<span class="badge exception">Counts against the verdict</span>`,
      effect?.harmless === true && markup`<span class="badge handled">${labelOf(row)}</span>`,
    ];
    const facts = [
      capitalised(ratificationText(row)),
      ...notesOf(row),
      ...when(row.source !== undefined, `source: ${sourceText(row.source)}`),
      ...when(approvers.length > 0, `approved by ${approvers.map(({ member }) => member).join(', ')}`),
      ...when(row.type !== 'configuration' && policies.length > 0, `policy ${policies.join(', ')}`),
    ];
    return [
      shortTime(time),
      markup`${badge}<div>${titleOf(row)}</div><small>${placeOf(row)}</small>`,
      whoOf(row),
      withBreaks(reason),
      divisions(facts),
    ];
  });
  const more = markup`<p class="quiet">These are the first ${rows.length}. The full list has all ${linkTo(group, numberText(count))}.</p>`;
  return [
    table('listed', ['Time', 'What', 'Who', 'Reason or incident', 'Details'], cells),
    count > rows.length && more,
  ];
}
