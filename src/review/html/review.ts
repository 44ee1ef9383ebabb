/** The layout of a review as HTML. It needs no script, and whatever decides a vote is visible without a click. */
import { objectNames } from '../../client/sentences/objects.ts';
import { counted } from '../../codec/english.ts';
import { markup, withBreaks, type Content } from '../../text/html.ts';
import { plainText, utcMinute, type Text } from '../../text/sentence.ts';
import { notesOf, outcomeText, ratifiedCounts, type ChangeReview } from '../configuration/change-review.ts';
import type { Section } from '../objects/section.ts';
import { commentTitle, type CommentJson } from '../proposal/comments.ts';
import type { Review } from '../review.ts';
import { labelOf, SEVERITIES, worstFirst, type Risk } from '../risks/risk.ts';
import { diffHtml, rowHtml, signedLine } from './diff.ts';

/** A page that embeds it must include `REVIEW_STYLE`. */
export function reviewHtml(review: Review): Content {
  const { heading, proposal, context, comments, configuration, rights, unchecked, notes } = review;
  const outcome = configuration.length === 0 ? undefined : outcomeText(proposal?.state);
  const rightsRows = rights.filter(({ statements }) => statements.length > 0);
  const texts = (remarks: readonly { readonly text: Text }[]): readonly Text[] => remarks.map(({ text }) => text);
  // The rules of the vote are the same in most reviews, and would push the diff off a small screen.
  const { facts = [], rules = [] } = Object.groupBy(heading.fields, ({ kind }) =>
    kind === 'policy' || kind === 'passkeys' ? 'rules' : 'facts',
  );
  return markup`<article class="review">
    ${headingHtml(review)}
    ${list('warnings', texts(context))}
    ${part('Risks', risksHtml(review.risks))}
    ${part('Weakenings', weakeningsHtml(configuration))}
    ${part('About this proposal', fieldsHtml(facts, review.isFull))}
    ${part('Reasons and comments', [...heading.longReasons.map(quotation), ...comments.map((one) => commentHtml(one, proposal?.electors))])}
    ${part('Changes', [...changesHtml(review), ...paragraph(heading.unlisted), ...paragraph(outcome), ...configuration.map(configurationHtml)])}
    ${part('What the approval allows', definitions(rightsRows.map(({ label, statements }) => [label, texts(statements)])))}
    ${part('Who decides', fieldsHtml(rules, review.isFull))}
    ${part('Not checked', list('warnings', texts(unchecked)))}
    ${part('Notes', list('notes', texts(notes)))}
  </article>`;
}

/** Each of these helpers returns an empty list if it has nothing to show. */
type Blocks = readonly Content[];

const part = (title: string, blocks: Blocks): Content =>
  blocks.length > 0 && markup`<section><h2>${title}</h2>${blocks}</section>`;

const paragraph = (text: Text = ''): Blocks => (text === '' ? [] : [markup`<p>${text}</p>`]);

const list = (style: string, texts: readonly Text[]): Blocks =>
  texts.length === 0 ? [] : [markup`<ul class=${style}>${texts.map((text) => markup`<li>${text}</li>`)}</ul>`];

function definitions(rows: readonly (readonly [term: string, texts: readonly Text[]])[]): Blocks {
  const entries = rows.map(([term, texts]) => markup`<dt>${term}</dt>${texts.map((text) => markup`<dd>${text}</dd>`)}`);
  return rows.length === 0 ? [] : [markup`<dl>${entries}</dl>`];
}

/** These contain nobody else's text. */
const TIME_FIELDS = new Set(['opened', 'voting-until', 'valid-until', 'rejected-until', 'takes-effect']);

const shortTimes = (text: string): string =>
  text.replaceAll(/\d{4}-[\d-]+T[\d:.]+Z/g, (value) => utcMinute({ type: 'time', value }) ?? value);

const fieldsHtml = (fields: Review['heading']['fields'], isFull: boolean): Blocks =>
  definitions(
    fields.map(({ kind, label, text }) => [
      label,
      [!isFull && TIME_FIELDS.has(kind) ? shortTimes(plainText(text)) : text],
    ]),
  );

const quotation = (text: Content): Content => markup`<blockquote>${text}</blockquote>`;

const disclosure = (title: Content, body: Content, isOpen: boolean): Content =>
  markup`<details open=${isOpen}><summary>${title}</summary>${body}</details>`;

function headingHtml({ heading, proposal, risks }: Review): Content {
  // The heading of a full review has only fields.
  const title = heading.title === '' && proposal !== null ? `proposal/${proposal.id}` : heading.title;
  return markup`<header>
    ${title !== '' && markup`<h1>${title}</h1>`}
    ${worstHtml(risks)}
    ${heading.reason !== '' && quotation(heading.reason)}
    ${heading.summary.map((text) => paragraph(text))}
  </header>`;
}

/** It follows the title, so that no long reason and no warning can push it off the first screen of a telephone. */
function worstHtml(risks: readonly Risk[]): Content {
  const severity = SEVERITIES.find((one) => risks.some((risk) => risk.severity === one));
  const labels = new Set(worstFirst(risks).flatMap((risk) => (risk.severity === severity ? labelOf(risk.kind) : [])));
  return severity && markup`<p class="worst ${severity}"><b>${severity} risk:</b> ${[...labels].join(', ')}</p>`;
}

const commentHtml = (comment: CommentJson, electors?: readonly string[]): Content => [
  paragraph(commentTitle({ ...comment, time: shortTimes(comment.time) }, electors)),
  comment.text !== null && quotation(withBreaks(comment.text)),
];

/** What several objects share is said once. */
function risksHtml(risks: readonly Risk[]): Blocks {
  const entries = [...Map.groupBy(worstFirst(risks), ({ kind }) => labelOf(kind))].map(([label, own]) => {
    const texts = [...Map.groupBy(own, ({ text }) => text)].map(([text, alike]) => {
      const names = objectNames(alike.flatMap(({ place }) => place ?? []));
      return markup`<dd>${names !== '' && markup`<b>${names}</b>`}${names !== '' && text !== '' && ': '}${text}</dd>`;
    });
    const severity = own[0]?.severity;
    return markup`<div class=${severity}><dt>${label} <span>${severity}</span></dt>${texts}</div>`;
  });
  return entries.length === 0 ? [] : [markup`<dl class="risks">${entries}</dl>`];
}

const changesHtml = ({ sections, foldedObjects }: Pick<Review, 'sections' | 'foldedObjects'>): Blocks => [
  ...sections.map(sectionHtml),
  ...(foldedObjects === '' ? [] : [markup`<p>Also: ${foldedObjects}</p>`]),
];

function sectionHtml({ action, title, images, rows, isFull }: Section): Content {
  // The title of a full section names its action already.
  const summary = markup`${!isFull && markup`<span class=${action}>${action}</span> `}${title}`;
  return disclosure(summary, diffHtml([...images, ...rows].map(rowHtml)), true);
}

/** Those of all changes stand together, so that the warnings about one change cannot bury those of the next. */
const weakeningsHtml = (configuration: readonly ChangeReview[]): Blocks =>
  configuration
    .filter(({ weakenings }) => weakenings.length > 0)
    .map(({ title, weakenings }) => markup`<h3>${title}</h3>${list('weakenings', weakenings)}`);

/** The whole document is folded only where the remarks or a shorter diff say the same. */
function configurationHtml(review: ChangeReview): Content {
  const { title, warnings, diff, briefDiff, isDiffOptional, records, objects } = review;
  const whole = diffHtml(diff.map(signedLine));
  const isFolded = diff.length > 0 && (isDiffOptional === true || briefDiff !== undefined || objects !== undefined);
  return markup`<h3>${title}</h3>
    ${list('warnings', warnings)}
    ${list('notes', notesOf(review))}
    ${objects && [paragraph(ratifiedCounts(objects)), risksHtml(objects.review.risks), changesHtml(objects.review), list('notes', objects.unstored ?? [])]}
    ${diffHtml(briefDiff?.map(signedLine) ?? [])}
    ${isFolded ? disclosure(`The whole document (${counted(diff.length, 'line')})`, whole, false) : whole}
    ${records.map((one) => disclosure(one.title, diffHtml(one.rows.map(rowHtml)), objects === undefined))}`;
}
