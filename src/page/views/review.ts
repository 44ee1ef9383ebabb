/** The review of a proposal, with the member's choices below it. */
import { reviewHtml } from '../../review/html/review.ts';
import type { Review } from '../../review/review.ts';
import { REASON_MAX } from '../../schema/limits.ts';
import { markup, type Content } from '../../text/html.ts';
import { plainText, say, type Part } from '../../text/sentence.ts';
import { feedback, listLink, type View } from './parts.ts';
import type { ReviewScreen, Voting } from './screen.ts';

const VOTED = { approve: 'You approved it.', reject: 'You rejected it.', abstain: 'You abstained.' };

const NO_CLUSTER = say`this page never reads the cluster, so nothing was compared with its objects`;

/** A review is worded for a terminal: it points to the flag --full, and to this page. Other people's text is left as it is. */
function forPage(review: Review): Review {
  const heading = { ...review.heading, fields: review.heading.fields.filter(({ kind }) => kind !== 'voting-page') };
  const unchecked = review.unchecked.map((one) =>
    one.kind === 'cluster-not-read' ? { ...one, text: NO_CLUSTER } : one,
  );
  return JSON.parse(JSON.stringify({ ...review, heading, unchecked }), (_key, part: Part | null) =>
    part?.type === 'words' ? { ...part, value: part.value.replaceAll('--full', '"Show all"') } : part,
  ) as Review;
}

export function reviewView({ id, review, voting, shown }: ReviewScreen): View {
  const path = `/proposals/${id}`;
  const state = review.proposal?.state ?? 'OPEN';
  const canApprove = voting.approveRefusal === undefined && voting.voted !== 'approve';
  const canReject = voting.rejectRefusal === undefined && voting.voted !== 'reject';
  const canVote = canApprove || canReject;
  return {
    title: `Review of proposal/${id}`,
    body: markup`<div id="changed" class="box warning" tabindex="-1" hidden>
        <p><b>This proposal has changed while you had it open.</b> Nothing was signed. Read the new version below before you vote.</p>
        <button data-action="continue">Continue with the new version</button>
      </div>
      ${state !== 'OPEN' && markup`<p class="box"><b>${review.proposal?.outcome ?? ''}</b> ${!canVote && voting.voted && VOTED[voting.voted]}</p>`}
      ${state === 'OPEN' && !canVote && markup`<div class="box">${standing(voting)}</div>`}
      ${reviewHtml(forPage(review))}
      <p class="column">
        <a id="folding" data-action="follow" href=${review.isFull ? path : `${path}?full`}>${review.isFull ? 'Show less' : 'Show all'}</a>
      </p>
      <section id="vote" class=${canVote && state === 'OPEN' ? 'vote sticky' : 'vote'} aria-label="Your vote" data-shown=${shown} data-terms=${review.termsHash ?? ''}>
        <div class="column">
          <p id="updated" class="faint" hidden>There is news since you opened this proposal. The review above is up to date.</p>
          ${canVote && standing(voting)}${feedback()}${canVote ? choices(id, canApprove, canReject) : listLink()}
        </div>
      </section>`,
  };
}

function standing({ voted, approveRefusal, rejectRefusal }: Voting): Content {
  // Nobody needs to hear why they cannot repeat their vote.
  const refusals = [voted !== 'approve' && approveRefusal, voted !== 'reject' && rejectRefusal];
  const distinct = new Map(refusals.flatMap((text) => (text ? [[plainText(text), text] as const] : [])));
  return [
    voted && markup`<p><b>${VOTED[voted]}</b></p>`,
    [...distinct.values()].map((text) => markup`<p class="sentence">${text}</p>`),
  ];
}

const choices = (
  id: number,
  canApprove: boolean,
  canReject: boolean,
): Content => markup`<div id="choices" class="buttons">
    ${canReject && markup`<button id="start-rejecting" data-action="start-rejecting">Reject…</button>`}
    ${canApprove && markup`<button id="approve" class="primary" data-action="approve">Approve</button>`}
  </div>
  ${
    canReject &&
    markup`<div id="rejection" hidden>
      <label for="reason">Why do you reject proposal/${id}?</label>
      <p id="reason-hint" class="faint">Your reason is signed with your vote, and other members can read it.</p>
      <textarea id="reason" rows="3" maxlength=${REASON_MAX} aria-required="true" aria-describedby="reason-hint"></textarea>
      <div class="buttons">
        <button id="stop-rejecting" data-action="stop-rejecting">Cancel</button>
        <button id="reject" class="primary danger" data-action="reject">Reject</button>
      </div>
    </div>`
  }`;
