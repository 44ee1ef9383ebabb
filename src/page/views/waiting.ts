/** The proposals that wait for a member: on the first page, and below the result of a vote. */
import { markup, type Content } from '../../text/html.ts';
import { feedback, headline, type View } from './parts.ts';
import type { ResultScreen, Waiting } from './screen.ts';

/** Only our own words are the link. The style sheet extends it over the whole entry. */
const entry = ({ id, title, author, reason, progress, needsTerminal }: Waiting): Content => markup`<li>
  <p><a id="proposal-${id}" href=${`/proposals/${id}`}>proposal/${id}</a> by ${author}</p>
  ${reason !== '' && markup`<p class="clamped">${reason}</p>`}
  <p class="clamped faint">${title}</p>
  <p class="faint">Votes: ${progress}</p>
  ${needsTerminal && markup`<p class="tag">Needs a terminal</p>`}
</li>`;

const list = (waiting: readonly Waiting[]): Content => markup`<ul class="waiting">${waiting.map(entry)}</ul>`;

export function waitingView(waiting: readonly Waiting[]): View {
  if (waiting.length > 0)
    return {
      title: `Waiting for your vote (${waiting.length})`,
      body: markup`<div class="column"><h1>Waiting for your vote</h1>${feedback()}${list(waiting)}</div>`,
    };
  return {
    title: 'Nothing is waiting for you',
    body: markup`<div class="card">
      ${headline('done', 'Nothing is waiting for you')}
      <p>Proposals appear here when they need your vote.</p>
      ${feedback()}
    </div>`,
  };
}

export function resultView({ id, choice, outcome, progress, waiting, nextInRelease }: ResultScreen): View {
  const title = `You ${choice === 'approve' ? 'approved' : 'rejected'} proposal/${id}`;
  return {
    title,
    body: markup`<div class="card">
        ${headline(choice === 'approve' ? 'done' : 'rejected', title)}
        <p>Your vote is counted. ${outcome}</p>
        <p class="box">Votes: ${progress}</p>
        ${
          nextInRelease !== undefined &&
          markup`<p>This release needs your vote for another cluster too.</p>
            <a class="button primary" href=${`/proposals/${nextInRelease}`}>Continue with proposal/${nextInRelease}</a>`
        }
        <p><a href=${`/proposals/${id}`}>Read it again</a></p>
        ${feedback()}
        ${waiting.length === 0 && markup`<p class="faint">Nothing else is waiting for you.</p>`}
      </div>
      ${waiting.length > 0 && markup`<section class="column"><h2>Also waiting for you</h2>${list(waiting)}</section>`}`,
  };
}
