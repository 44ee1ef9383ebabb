/** What several screens share. The script finds elements by their ids, and buttons by their `data-action`. */
import { markup, type Content } from '../../text/html.ts';
import { command } from '../../text/sentence.ts';

export const ADD_PASSKEY = command('kubectl chain keys passkey');

export interface View {
  /** For the browser's tab and history. It contains nobody else's text. */
  readonly title: string;
  readonly body: Content;
}

/** Each has a sign of its own, so that colour is never the only difference. */
type Emblem = 'locked' | 'done' | 'rejected' | 'attention';

/** The top of a screen that has one thing to say. */
export const headline = (emblem: Emblem, title: Content): Content =>
  markup`<div class="emblem ${emblem}" aria-hidden="true"></div><h1>${title}</h1>`;

/** The script writes here what is going on, and what went wrong. */
export const feedback = (): Content => markup`<p id="progress" class="faint" role="status"></p>
  <p id="problem" class="box danger" role="alert"></p>
  <div id="other-browser" class="box" hidden>
    <p>Were you not asked for a passkey? Some chat and mail apps block them. Choose <b>Open in browser</b> in the app's menu, or paste the link into your browser.</p>
    <button data-action="copy-link">Copy the link</button>
  </div>`;

export const listLink = (): Content => markup`<a class="button" href="/">See what is waiting for you</a>`;
