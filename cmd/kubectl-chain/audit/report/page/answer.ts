/** The first screen of the page, and its first sheet on paper. */
import { markup, type Content } from '../../../../../src/text/html.ts';
import type { Summary } from '../collect.ts';
import { changesLine, otherLines, reasonLines, type Line, type Phrase } from '../headline.ts';
import { shortTime } from '../row.ts';
import { linkTo } from './groups.ts';
import { capitalised } from './words.ts';

export function answerSection(summary: Summary): Content {
  const { verdict, chain, clusters, since, until, asOf } = summary;
  const reasons = reasonLines(summary).map((line) => markup`<li>${sentence(line)}</li>`);
  return markup`<section id="answer">
    <p class="quiet">Change report of ${chain}, cluster${clusters.length === 1 ? '' : 's'} ${clusters.join(', ')}</p>
    <div class="verdict ${verdict.level}"><span class="level">${capitalised(verdict.level)}</span>
      <h1>${verdict.title}.</h1>
      <p class="changes">${sentence(changesLine(summary))}</p>
      ${reasons.length > 0 && markup`<ul id="reasons">${reasons}</ul>`}
    </div>
    ${otherLines(summary).map((line) => markup`<p>${sentence(line)}</p>`)}
    ${verdict.notes.map((note) => markup`<p class="quiet">${note}</p>`)}
    <p class="quiet">This page covers ${shortTime(since)} to ${shortTime(until)}, and shows what was known on ${shortTime(asOf)}. All times are UTC.</p></section>`;
}

function sentence({ label, phrases, explanation }: Line): Content {
  const list = phrases.map((phrase, i) => [i > 0 && ', ', linked(phrase)]);
  return markup`<b>${label}:</b> ${list}.${explanation !== undefined && ` ${explanation}`}`;
}

/** An exception has a section of its own, which needs no script. */
function linked({ text, group }: Phrase): Content {
  if (group === undefined) return text;
  return group.startsWith('by-') ? linkTo(group, text) : markup`<a href="#${group}">${text}</a>`;
}
