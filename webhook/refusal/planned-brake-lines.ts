import { isSamePerson } from '../../src/governance/author.ts';
import type { PlannedStop } from '../../src/modules/emergency/types.ts';
import type { Proposal } from '../../src/modules/proposals/types.ts';
import type { Sender } from '../../src/ports/admission-ledger.ts';
import { brakeText } from '../messages.ts';
import { memberCommand } from './member-command.ts';

/**
 * `proposal` has the whole change, so it can be proposed again. Only the member who asked for it can replace it. That of
 * a pipeline or a controller gives way to any member, but only until it has votes.
 */
function passLines({ toPass, proposal }: PlannedStop, hasVotes: boolean, sender: Sender | undefined): string[] {
  const purpose = 'To ask for one vote that lets this change through';
  const flags = toPass.map((id) => `--pass-brake ${id}`).join(' ');
  if (proposal === undefined) return [`${purpose}, add ${flags} to this command: kubectl chain propose change`];
  const { id, requester } = proposal;
  const again = `kubectl chain propose again ${id} ${flags}`;
  if (requester.member !== null && !(sender && isSamePerson(requester, sender))) {
    const who = sender && sender.org !== requester.org ? `${requester.org}/${requester.member}` : requester.member;
    return [`${purpose}, ${who}, who asked for it first, must run: ${again}`];
  }
  const needsRejection = requester.member === null && hasVotes;
  return [
    memberCommand(sender, purpose, again),
    ...(needsRejection ? [`Before that, its voters must run: kubectl chain reject ${id}`] : []),
  ];
}

/** Nobody should give up a year of weekends for one release. */
function endLine({ id, weekly }: PlannedStop, sender: Sender | undefined): string {
  const [effect, flag] = weekly === undefined ? ['ends', '--release'] : ['skips this period of', '--skip'];
  return memberCommand(
    sender,
    `To ask for a vote that ${effect} the brake`,
    `kubectl chain propose brake ${flag} ${id}`,
  );
}

/** The ways on for a change that has its votes. */
export const plannedBrakeLines = (stop: PlannedStop, sender: Sender | undefined): readonly string[] => [
  ...passLines(stop, true, sender),
  endLine(stop, sender),
];

/** For a change that still lacks votes. The usual advice would lead to an approval that the brake stops. */
export function unapprovedLines(
  stop: PlannedStop,
  proposal: Proposal | null,
  isHelmRecord: boolean,
  sender: Sender | undefined,
): readonly string[] {
  const open = proposal === null ? 'The usual votes are' : `proposal/${proposal.id} is OPEN, but its votes are`;
  // The proposal for a Secret of Helm lacks the objects of its release.
  const isWhole = proposal !== null && proposal.release === undefined && !isHelmRecord;
  return [
    `${open} not enough now, because ${brakeText(stop)}`,
    ...passLines(isWhole ? { ...stop, proposal } : stop, isWhole && proposal.votes.length > 0, sender),
  ];
}
