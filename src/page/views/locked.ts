/** The screens that stand in for a proposal: before the login, and when it cannot be shown. */
import { markup, type Content } from '../../text/html.ts';
import { ADD_PASSKEY, feedback, headline, listLink, type View } from './parts.ts';
import type { FailureScreen } from './screen.ts';

export const lockedView = (): View => ({
  title: 'Review and vote',
  body: markup`<div class="card">
    ${headline('locked', 'Review and vote')}
    <p>Only members can read proposals. Unlocking does not cast a vote.</p>
    <button class="primary" data-action="unlock">Unlock with a passkey</button>
    ${feedback()}
    <details>
      <summary>No passkey yet, or a new telephone?</summary>
      <p>If you vote in a terminal, run ${ADD_PASSKEY} there, and open its link on this device.</p>
      <p>Otherwise, ask a member to send you an invitation.</p>
    </details>
  </div>`,
});

const tryAgain = (): Content => markup`<button class="primary" data-action="reload">Try again</button>`;

/** The server must not tell a code to whoever has the link, so only the device that used the link remembers it. */
const earlierCode = (): Content => markup`<div id="earlier-code" class="card" hidden>
  ${headline('done', 'You have already used this link')}
  <p>The passkey that you created on this device has the code:</p>
  <p id="code" class="code"></p>
  ${listLink()}
</div>`;

const FAILURES = {
  'not-found': {
    title: 'There is nothing at this address',
    advice: 'Check that you have copied the whole link.',
    next: listLink,
  },
  'bad-link': {
    title: 'This link cannot be used',
    advice: markup`A link works once, and only for a limited time. Ask for a new invitation, or run ${ADD_PASSKEY} again. If somebody else may have used your link, tell the member who sent it.`,
    next: () => false,
  },
  unreachable: {
    title: 'The page cannot reach the chain',
    advice: 'Try again in a moment. If it lasts, tell whoever runs this page. Voting in a terminal may still work.',
    next: tryAgain,
  },
  busy: { title: 'The page is busy', advice: 'Wait a few seconds, and try again.', next: tryAgain },
  other: {
    title: 'Something went wrong',
    advice: 'Try again. If it happens again, tell whoever runs this page.',
    next: tryAgain,
  },
} satisfies Record<FailureScreen['cause'], object>;

export function failureView({ cause, detail }: FailureScreen): View {
  const { title, advice, next } = FAILURES[cause];
  return {
    title,
    body: markup`<div id="failure" class="card">
      ${headline('attention', title)}
      ${detail !== undefined && markup`<p class="box sentence">${detail}</p>`}
      <p>${advice}</p>
      ${next()}
      ${feedback()}
    </div>
    ${cause === 'bad-link' && earlierCode()}`,
  };
}
