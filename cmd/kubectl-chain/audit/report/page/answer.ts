/** The first screen of the page, and its first sheet on paper. */
import { markup, type Content } from '../../../../../src/text/html.ts';
import type { Summary } from '../collect.ts';
import { changesLine, otherLines, reasonLines, WHY, type Line, type Phrase } from '../headline.ts';
import { shortTime } from '../row.ts';
import { linkTo } from './groups.ts';
import { capitalised } from './words.ts';

export function answerSection(summary: Summary): Content {
  const { verdict, chain, clusters, since, until, asOf } = summary;
  const reasons = reasonLines(summary).map((line) => markup`<li>${statement(line)}</li>`);
  return markup`<section id="answer">
    <p class="quiet">Change report of ${chain}, cluster${clusters.length === 1 ? '' : 's'} ${clusters.join(', ')}</p>
    <div class="verdict ${verdict.level}"><span class="level">${capitalised(verdict.level)}</span>
      <h1>${verdict.title}.</h1>
      <p class="changes">${sentence(changesLine(summary))}</p>
      ${reasons.length > 0 && markup`<b>${WHY}</b><ul id="reasons">${reasons}</ul>`}
    </div>
    ${otherLines(summary).map((line) => markup`<p>${sentence(line)}</p>`)}
    ${verdict.notes.map((note) => markup`<p class="quiet">${note}</p>`)}
    <p class="quiet">The controls keep a change out of the cluster until it has the votes that the <a href="#policies">policies</a> require. In an emergency, the votes follow the change. The report is green unless a change could have passed without them.</p>
    <p class="quiet">This page covers ${shortTime(since)} to ${shortTime(until)} UTC, and shows what was known on ${shortTime(asOf)}. All times below are UTC.</p></section>`;
}

const sentence = (line: Line): Content => markup`<b>${line.label}</b> ${statement(line)}`;

const statement = ({ phrases, explanation }: Line): Content => [
  phrases.map((phrase, i) => [i > 0 && ', ', linked(phrase)]),
  explanation === undefined ? '.' : `. ${explanation}`,
];

/** An exception has a section of its own, which needs no script. */
function linked({ text, group }: Phrase): Content {
  if (group === undefined) return text;
  return group !== 'policies' && group.startsWith('by-')
    ? linkTo(group, text)
    : markup`<a href="#${group}">${text}</a>`;
}
