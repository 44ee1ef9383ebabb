/** Everything that the page can show, as plain data. No text in it is escaped, which is left to the views. */
import type { Review } from '../../review/review.ts';
import type { Text } from '../../text/sentence.ts';

export interface Site {
  /** The page's origin, such as `https://vote.acme.example`. It is empty until the chain has told it. */
  readonly url: string;
  /** Who is logged in. */
  readonly member?: string | undefined;
}

/** A proposal that waits for the member's vote. */
export interface Waiting {
  readonly id: number;
  readonly title: Text;
  readonly author: string;
  readonly reason: string;
  /** For example "1 of 2: alice". */
  readonly progress: Text;
  readonly needsTerminal: boolean;
}

/** What the member can do about a proposal. A refusal says why not, and what to do instead. */
export interface Voting {
  /** The member's present vote. */
  readonly voted?: 'approve' | 'reject' | 'abstain' | undefined;
  readonly approveRefusal?: Text | undefined;
  readonly rejectRefusal?: Text | undefined;
}

export interface ReviewScreen {
  readonly kind: 'review';
  readonly id: number;
  readonly review: Review;
  readonly voting: Voting;
  /** The sealed terms of this very review. The script returns them with a ballot. */
  readonly shown: string;
  /** The script asks for this value again and again, and loads the review anew when it has changed. */
  readonly version: string;
}

/** After a ballot was counted. */
export interface ResultScreen {
  readonly kind: 'result';
  readonly id: number;
  readonly choice: 'approve' | 'reject';
  /** What has become of the proposal, as a sentence. */
  readonly outcome: Text;
  readonly progress: Text;
  readonly waiting: readonly Waiting[];
  /** A release has one proposal for each cluster, and each needs a ballot. */
  readonly nextInRelease?: number | undefined;
}

/** A valid link, before the passkey is created. */
export interface EnrolScreen {
  readonly kind: 'enrol';
  readonly org: string;
  readonly member: string;
  /** Who signed the link. It is an invitation unless that is `member`. */
  readonly by: string;
  readonly teams: readonly string[];
  /** In base64url. The device stores it with the passkey, and returns it at each login. */
  readonly userHandle: string;
}

export interface EnrolledScreen {
  readonly kind: 'enrolled';
  readonly member: string;
  readonly code: string;
  /** For a newcomer: the proposal that admits them, and who invited them. */
  readonly invitation?: { readonly id: number; readonly by: string } | undefined;
}

export interface FailureScreen {
  readonly kind: 'failure';
  /** It chooses the title and the advice. */
  readonly cause: 'not-found' | 'bad-link' | 'unreachable' | 'busy' | 'other';
  /** What is known beyond the cause, such as the message of an error. */
  readonly detail?: Text | undefined;
}

export type Screen =
  /** It is the same for every address, so that it reveals nothing. */
  | { readonly kind: 'locked' }
  | { readonly kind: 'waiting'; readonly waiting: readonly Waiting[]; readonly version: string }
  | ReviewScreen
  | ResultScreen
  /** The link is in the fragment of the address, so the script must send it before anything can be shown. */
  | { readonly kind: 'opening-link' }
  | EnrolScreen
  | EnrolledScreen
  | FailureScreen;
