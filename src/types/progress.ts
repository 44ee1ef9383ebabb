import type { OrgId } from './brand.ts';

interface Voter {
  readonly org: OrgId;
  readonly member: string;
}

/** People of whom a number must approve. */
export interface VoterGroup {
  /** Empty for a plain list of members. */
  readonly name: string;
  readonly needed: number;
  readonly approved: readonly Voter[];
  /** Those who have no ballot yet, and whose approval would count. */
  readonly awaited: readonly Voter[];
  /** Set for the one group of a team's own policy. */
  readonly team?: string;
  /** An author who is awaited, and is not in that team. */
  readonly author?: Voter;
}

/** The tally of one requirement, with the people behind it. It is only shown: no rule reads it. */
export interface Progress {
  readonly policy: string;
  /** Approvals: of people where one organisation votes, else of organisations. */
  readonly needed: number;
  readonly given: number;
  /** A lower bound of the approvals that must still come, also for `groups`. */
  readonly missing: number;
  /** Only the committee votes, and there are voters outside it. */
  readonly committee?: true;
  /** The organisations in which somebody has approved, and those that are still asked. */
  readonly orgs: readonly VoterGroup[];
  /** Named approvers, and required organisations that have not consented. */
  readonly groups: readonly VoterGroup[];
  /** Those whose approval would advance it, each once. */
  readonly awaited: readonly Voter[];
}
