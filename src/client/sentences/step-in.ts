import { moment, named, say, type Sentence } from '../../text/sentence.ts';
import type { StepIn } from '../../types/chain.ts';
import { timeOf } from '../time-text.ts';

/** For scripts. Fields may be added, never removed. */
export interface StepInJson extends Pick<StepIn, 'team' | 'proposal'> {
  readonly until: string;
}

export const stepInJson = ({ team, proposal, untilMs }: StepIn): StepInJson => ({
  team,
  proposal,
  until: timeOf(untilMs),
});

export const stepInSentence = ({ team, proposal, until }: StepInJson): Sentence =>
  say`the committee has stepped in for team ${named(team)} (proposal/${proposal}), and its members count as members of that team until ${moment(until)}`;
