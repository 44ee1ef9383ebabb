/** The screens between a link for enrolment and the code of the new passkey. */
import { allOf } from '../../codec/english.ts';
import { markup } from '../../text/html.ts';
import { ADD_PASSKEY, feedback, headline, listLink, type View } from './parts.ts';
import type { EnrolledScreen, EnrolScreen } from './screen.ts';

export const openingLinkView = (): View => ({
  title: 'Set up a passkey',
  body: markup`<div class="card">
    ${headline('locked', 'Set up a passkey')}
    ${feedback()}
    <button id="retry" data-action="reload" hidden>Try again</button>
  </div>`,
});

export function enrolView({ org, member, by, teams, userHandle }: EnrolScreen): View {
  const isInvitation = by !== member;
  const inTeams = teams.length > 0 && markup`, in the ${teams.length === 1 ? 'team' : 'teams'} <b>${allOf(teams)}</b>`;
  return {
    title: 'Set up a passkey',
    body: markup`<div class="card">
      ${headline('locked', isInvitation ? markup`Join ${org}` : 'Set up a passkey')}
      ${
        isInvitation
          ? markup`<p><b>${by}</b> invites you to review and vote on changes as <b>${member}</b>${inTeams}.</p>`
          : markup`<p>With a passkey on this device, you can vote as <b>${member}</b> of <b>${org}</b> without a terminal.</p>`
      }
      <p>Your device will ask for your fingerprint, face or PIN twice: to create the passkey, and to test it.</p>
      <button class="primary" data-action="enrol" data-member=${member} data-org=${org} data-user-handle=${userHandle}>Create a passkey</button>
      ${feedback()}
    </div>`,
  };
}

export function enrolledView({ member, code, invitation }: EnrolledScreen): View {
  const codeHtml = markup`<p id="code" class="code">${code}</p>`;
  if (invitation === undefined)
    return {
      title: 'Confirm it in your terminal',
      body: markup`<div id="unconfirmed" class="card">
          ${headline('locked', 'Confirm it in your terminal')}
          <p>Your terminal now shows a code. Confirm it there only if it is this one:</p>
          ${codeHtml}
          <p class="faint">If the codes differ, or the command has ended, run ${ADD_PASSKEY} again.</p>
        </div>
        <div id="confirmed" class="card" hidden>
          ${headline('done', 'Your passkey is ready')}
          <p>You can now vote as <b>${member}</b> on this device. Its code is ${code}.</p>
          ${listLink()}
        </div>`,
    };
  return {
    title: 'One more step',
    body: markup`<div class="card">
      ${headline('done', 'One more step')}
      <p>Your passkey is ready, and proposal/${invitation.id} asks the members to admit you as <b>${member}</b>. Each approver must type this code:</p>
      ${codeHtml}
      <p>Tell it to <b>${invitation.by}</b> and the other approvers in person or in a call, so that they know that it comes from you.</p>
      <p class="faint">To see the code again, open your invitation in this browser. Once you are admitted, you can <a href="/">unlock the page</a>.</p>
    </div>`,
  };
}
