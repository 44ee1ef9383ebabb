/** Finds the approvals that the committee gave in place of a team. The report reads that from the log, and `audit` from proposals. */
import type { ChainReader } from '../../../../../src/client/reader.ts';
import { AUTHOR, COMMITTEE, idOf, membersNamed, rosterAtApproval } from '../../../../../src/governance/teams/roster.ts';
import { STEP_INS_KEY, TEAMS_KEY } from '../../../../../src/modules/committee/state-keys.ts';
import type { Proposal, Vote } from '../../../../../src/modules/proposals/types.ts';
import { documentOf } from '../../../../../src/review/chain/state-documents.ts';
import type { ProposalCache } from '../../../../../src/review/records/proposal-cache.ts';
import { STEP_IN_MS_MAX } from '../../../../../src/schema/limits.ts';
import type { Team } from '../../../../../src/types/chain.ts';
import type { ConfigChange } from '../../../../../src/types/config-change.ts';
import { inForceMs } from './approvers.ts';

/** A vote on the configuration, and the delay after it, may each last 30 days. */
const DECISION_MS_MAX = 60 * 86_400_000;

export interface StepIn {
  readonly team: string;
  /** The vote that let the committee step in. */
  readonly proposal: number;
}

export class StepIns {
  readonly #reader: ChainReader;
  readonly #proposals: ProposalCache;
  /** Today's teams, or undefined if the committee has never stepped in. */
  #teams: Promise<readonly Team[] | undefined> | undefined;

  constructor(reader: ChainReader, proposals: ProposalCache) {
    this.#reader = reader;
    this.#proposals = proposals;
  }

  /** `timeMs` is the time of the change that these ballots approved. */
  async behind(proposal: Proposal, votes: readonly Vote[], timeMs: number): Promise<StepIn | null> {
    const roster = rosterAtApproval(proposal.roster);
    for (const { name: team, members } of roster) {
      if (team === AUTHOR || team === COMMITTEE || team.includes('/')) continue;
      // The author's seat is open to every voter.
      const approvals = votes.filter(
        (vote) =>
          vote.choice === 'approve' &&
          members.includes(idOf(vote)) &&
          !membersNamed(roster, AUTHOR).includes(idOf(vote)),
      );
      if (approvals.length === 0 || !(await this.#mayHaveGuests(team, members))) continue;
      const lastVoteMs = Math.max(...approvals.map(({ atMs }) => atMs));
      const stepIn = (await this.#stepInAt(team, lastVoteMs)) ?? (await this.#stepInAt(team, timeMs));
      if (stepIn === undefined) continue;
      await this.#proposals.loadConfiguration();
      const isGuest = (vote: Vote): boolean => ![vote.atMs, timeMs].some((ms) => this.#wasInTeam(vote, team, ms));
      if (approvals.some(isGuest)) return { team, proposal: stepIn };
    }
    return null;
  }

  /** Spares most rows the search: a step-in puts the committee on the team's roster. */
  async #mayHaveGuests(team: string, roster: readonly string[]): Promise<boolean> {
    const teams = await (this.#teams ??= this.#reader
      .state([STEP_INS_KEY, TEAMS_KEY])
      .then(({ values }) => documentOf(values, STEP_INS_KEY) && (documentOf(values, TEAMS_KEY) ?? [])));
    return teams !== undefined && roster.some((id) => !membersNamed(teams, team).includes(id));
  }

  async #stepInAt(team: string, timeMs: number): Promise<number | undefined> {
    await this.#proposals.find(timeMs - STEP_IN_MS_MAX - DECISION_MS_MAX, () => false, timeMs);
    const { change, proposal } = this.#lastAt(timeMs, (one) => one.type === 'step-in' && one.team === team) ?? {};
    return proposal && change?.type === 'step-in' && timeMs < inForceMs(proposal) + change.forMs
      ? proposal.id
      : undefined;
  }

  #wasInTeam(vote: Vote, team: string, timeMs: number): boolean {
    // Somebody who is invited by a link joins its teams without a change of the team.
    const isJoining = (one: ConfigChange): boolean =>
      one.type === 'member-put' &&
      `${one.org}/${one.member.name}` === idOf(vote) &&
      one.invitation?.link.teams.includes(team) === true;
    const isTeam = (one: ConfigChange): boolean => one.type === 'team-put' && one.name === team;
    const { change } = this.#lastAt(timeMs, (one) => isTeam(one) || isJoining(one)) ?? {};
    return change !== undefined && (change.type !== 'team-put' || change.members.includes(idOf(vote)));
  }

  /** The last such change of the configuration that had come into force by then. */
  #lastAt(timeMs: number, isMeant: (change: ConfigChange) => boolean) {
    return this.#proposals.known
      .filter((proposal) => proposal.state === 'EXECUTED' && inForceMs(proposal) <= timeMs)
      .flatMap((proposal) => proposal.config.filter(isMeant).map((change) => ({ change, proposal })))
      .toSorted((a, b) => inForceMs(a.proposal) - inForceMs(b.proposal) || a.proposal.id - b.proposal.id)
      .at(-1);
  }
}
