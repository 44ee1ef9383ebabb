/** Who was in the committee at each time, and when it stepped in for a team. */
import { timeOf } from '../../../../src/client/time-text.ts';
import { allOf } from '../../../../src/codec/english.ts';
import { AUTHOR, idOf, membersNamed, rosterAtApproval } from '../../../../src/governance/teams/roster.ts';
import type { Proposal, Vote } from '../../../../src/modules/proposals/types.ts';
import { when, type ChangeOf } from '../../../../src/review/configuration/change-review.ts';
import type { Team } from '../../../../src/types/chain.ts';
import { timeText, type Row } from './row.ts';
import { Versions } from './versions.ts';

export class Committees {
  /** The names of the members, by organisation. One that has named no committee has no entry. */
  readonly seats = new Versions<readonly string[]>();
  /** By team: the proposal of the last vote that began, extended or ended a step-in. */
  readonly #stepIns = new Versions<number>();
  readonly #teams: Versions<Team>;

  constructor(teams: Versions<Team>) {
    this.#teams = teams;
  }

  stepIn({ team, forMs }: ChangeOf<'step-in'>, timeMs: number, proposal: number): readonly string[] {
    this.#stepIns.put(team, timeMs, proposal);
    return when(
      forMs > 0,
      `the members of the committee count as members of team ${team} until ${timeText(timeMs + forMs)}`,
    );
  }

  /** The row of a step-in, which ends early if a later vote has ended or replaced it. */
  withRealEnd(row: Row, team: string): Row {
    const versions = this.#stepIns.of(team);
    const next = versions[versions.findIndex(({ value }) => value === row.proposal) + 1];
    if (next === undefined || next.fromMs >= Date.parse(row.until ?? row.time)) return row;
    return { ...row, until: timeOf(next.fromMs), notes: [...row.notes, `ended or replaced by proposal/${next.value}`] };
  }

  /** Marks the row if one of these ballots counted for a team only because the committee had stepped in. */
  marked(row: Row, proposal: Pick<Proposal, 'roster'>, votes: readonly Vote[]): Row {
    const [timeMs, roster] = [Date.parse(row.time), rosterAtApproval(proposal.roster)];
    // The author's seat is open to every voter.
    const approvals = votes.filter(
      (vote) => vote.choice === 'approve' && !membersNamed(roster, AUTHOR).includes(idOf(vote)),
    );
    for (const { name: team, members } of roster) {
      const isOfTeam = (vote: Vote): boolean =>
        [vote.atMs, timeMs].some((ms) => this.#teams.at(team, ms)?.members.includes(idOf(vote)));
      const helpers = approvals.filter((vote) => members.includes(idOf(vote)) && !isOfTeam(vote));
      const stepIn =
        this.#stepIns.at(team, Math.max(...helpers.map(({ atMs }) => atMs))) ?? this.#stepIns.at(team, timeMs);
      if (helpers.length === 0 || stepIn === undefined) continue;
      const note = `${allOf(helpers.map(idOf))} of the committee approved it in place of team ${team} (proposal/${stepIn})`;
      const exception = row.exception ?? 'step-in';
      return { ...row, exception, stepIn, notes: [...row.notes, note] };
    }
    return row;
  }
}
