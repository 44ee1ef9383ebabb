import { when } from '../../../../../src/review/configuration/change-review.ts';
import { sourceText } from '../../../../../src/review/proposal/source.ts';
import { headline } from '../headline.ts';
import { occurrenceText } from '../occurrences.ts';
import { numberText } from '../progress.ts';
import { BASIS_TEXT, ratificationText, shortTime, type RowBasis, type Exception, type Row } from '../row.ts';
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

const UNRESOLVED_SHOWN_MAX = 100;
const STYLES = { green: 'good', amber: 'unguarded', red: 'bad' } as const;
const BASES = Object.keys(BASIS_TEXT) as readonly RowBasis[];

export const headlineSection = (summary: Summary): Content =>
  markup`<section id="headline" class="period">${divisions(headline(summary).map(capitalised))}</section>`;

/** Only this section may be green. */
export function unresolvedSection(summary: Summary, groups: Groups): Content {
  const rank = ({ exception }: Row): number =>
    exception === null ? BY_SEVERITY.length : BY_SEVERITY.indexOf(exception);
  const rows = summary.unresolved.toSorted((a, b) => rank(a) - rank(b));
  const exceptions = groups.of('exception').count;
  const others =
    exceptions === 0
      ? 'No exception was recorded.'
      : markup`The period has <a href="#exceptions">exceptions</a> to review.`;
  const kinds = BY_SEVERITY.flatMap((exception) =>
    summary.occurrences
      .filter((one) => one.category === exception && one.unresolved > 0)
      .map(({ kind, unresolved }) => markup`<b>${occurrenceText(kind, unresolved)}.</b> ${EXPLAINED[exception][1]}`),
  );
  const { level, title, notes } = summary.verdict;
  const texts = [...(level === 'red' ? kinds : [markup`Nothing is unresolved. ${others}`]), ...notes];
  return markup`<section id="unresolved"><div class="verdict ${STYLES[level]}"><h2>${title}</h2>${texts.map((text) => markup`<p>${text}</p>`)}</div>
    ${rows.length > 0 && rowTable('unresolved', rows.slice(0, UNRESOLVED_SHOWN_MAX), rows.length)}</section>`;
}

export function figureSection(summary: Summary, groups: Groups, chart: Content): Content {
  const count = (group: Group): number => groups.of(group).count;
  const figure = (group: Group): Content => linkTo(group, numberText(count(group)));
  const total = linkTo('', numberText(count('change') + count('configuration') + count('event')));
  const ofHelm =
    count('helm-history') > 0 && markup`<li><b>+ ${figure('helm-history')}</b>bookkeeping writes by Helm</li>`;
  const bases = BASES.filter((basis) => count(`by-${basis}`) > 0).map(
    (basis) => markup`<li><b>${figure(`by-${basis}`)}</b> ${BASIS_TEXT[basis]}</li>`,
  );
  return markup`<section id="figures"><h2>The period in figures</h2>
    <ul class="figures">
      <li><b>${figure('governed')}</b>governed changes</li>
      <li><b>+ ${figure('ungoverned')}</b>writes that needed no approval</li>
      ${ofHelm}
      <li><b>+ ${figure('configuration')}</b>changes of the rules</li>
      <li><b>+ ${figure('event')}</b>other events</li>
      <li><b>= ${total}</b>rows in the full list</li>
    </ul>
    ${bases.length > 0 && markup`<h3>Why the changes and writes got in</h3><ul class="bases">${bases}</ul>`}
    <p class="quiet">Writes that needed no approval and were recorded after an outage, without their content: ${figure('ungoverned-in-outage')}. Changes that passed the gate but never took effect: ${figure('not-stored')}. Refused attempts, which changed nothing and have no row: ${numberText(summary.refused)}. Routine writes of Kubernetes itself, listed only on request: ${numberText(summary.controlPlaneWrites)}.</p>
    <p>${completenessOf(summary)}</p>
    ${bases.length > 0 && chart}</section>`;
}

function completenessOf({ provenComplete, problems, openZones, gates }: Summary): Content {
  const verdict = provenComplete
    ? markup`<b>The list is proven complete for the log only.</b> Every record of this period was checked against the signatures of the organisations, and none is missing.`
    : markup`<b class="open">Not proven complete:</b> ${problems.join('; ')}.`;
  const limits = [
    ...openZones.map(
      (cluster) =>
        `While its gate is down, cluster ${cluster} refuses only governed changes, so the log may lack other writes.`,
    ),
    ...Object.entries(gates).map(
      ([cluster, namespaces]) => `In cluster ${cluster}, the log covers only the namespaces ${namespaces.join(', ')}.`,
    ),
  ];
  return [verdict, limits.map((limit) => ` ${limit}`)];
}

export function exceptionSection({ openZones, occurrences }: Summary, groups: Groups): Content {
  const unnamed = ['incomplete', 'no-quorum', 'other-company', 'step-in', ...when(openZones.length === 0, 'gap')];
  const sizeOf = (exception: Exception): string =>
    occurrences.flatMap((one) => when(one.category === exception, occurrenceText(one.kind, one.count))).join(', ');
  const areHandled = occurrences.every((one) => one.category !== 'finding' || one.harmless === one.count);
  const explained = { ...EXPLAINED, ...(areHandled && { finding: HANDLED_REPAIRS }) };
  const absent = BY_SEVERITY.filter((kind) => groups.of(kind).count === 0 && !unnamed.includes(kind));
  return markup`<section id="exceptions"><h2>Exceptions</h2>
    ${BY_SEVERITY.map((kind) => article(groups, kind, explained[kind], sizeOf(kind)))}
    ${absent.length > 0 && markup`<p class="quiet">None recorded in this period: ${absent.map((kind) => EXPLAINED[kind][0].toLowerCase()).join(', ')}.</p>`}</section>`;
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
  return markup`<section id="objections"><h2>Rejections and retractions</h2>
    ${told.some(Boolean) ? told : markup`<p class="quiet">No vote against a proposal, and no retracted record, in this period.</p>`}</section>`;
}

/** One for each group to which the page links. */
export function filterOptions(groups: Groups): Content {
  const option = (group: Group | '', words: string): Content => markup`<option value=${group}>${words}</option>`;
  const ifAny = (group: Group, words: string): Content => groups.of(group).count > 0 && option(group, words);
  return [
    option('', 'everything'),
    option('unresolved', 'unresolved'),
    ifAny('harmless', 'harmless outages and handled repairs'),
    option('governed', 'governed changes'),
    option('ungoverned', 'writes that needed no approval'),
    option('ungoverned-in-outage', 'such writes during an outage'),
    ifAny('helm-history', 'bookkeeping writes by Helm'),
    option('configuration', 'changes of the rules'),
    option('event', 'other events'),
    option('rejection', 'rejections'),
    option('retracted', 'retracted records'),
    option('not-stored', 'never took effect'),
    markup`<optgroup label="Exceptions">
      ${option('exception', 'all exceptions')}
      ${BY_SEVERITY.map((kind) => ifAny(kind, EXPLAINED[kind][0].toLowerCase()))}
    </optgroup>`,
    markup`<optgroup label="Why it got in">${BASES.map((basis) => ifAny(`by-${basis}`, BASIS_TEXT[basis]))}</optgroup>`,
  ];
}

function article(groups: Groups, group: Group, [title, meaning]: Explained, size?: string): Content {
  const { count, first } = groups.of(group);
  if (count === 0) return false;
  return markup`<article><h3>${title} <span class="badge">${size ?? amount(count, 'row')}</span></h3><p>${meaning}</p>${rowTable(group, first, count)}</article>`;
}

function rowTable(group: Group, rows: readonly Row[], count: number): Content {
  const cells = rows.map((row) => {
    const { time, reason, approvers, policies, unresolved } = row;
    const badge = unresolved
      ? markup`<span class="badge unresolved">${group === 'unresolved' ? labelOf(row) : 'Unresolved'}</span>`
      : row.effect?.harmless === true && markup`<span class="badge handled">${labelOf(row)}</span>`;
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
