/**
 * What the passkeys of the node's own organisation sign, and when they come and go. A passkey cannot show what it signs, and the page may lie. So
 * its owner learns that from the node.
 */
import { personText } from '../client/sentences/naming.ts';
import { freezePageCommand } from '../client/sentences/voting-page.ts';
import { hasOnlyPasskey, pageOf } from '../governance/members/passkeys.ts';
import type { Proposal, Vote } from '../modules/proposals/types.ts';
import { command, say, type Sentence } from '../text/sentence.ts';
import type { OrgId } from '../types/brand.ts';
import type { Organisation } from '../types/chain.ts';
import { ALL } from './concerned.ts';
import { namingIn, type Message, type Notice, type NoticeReader } from './notice.ts';

const REMOVE = 'kubectl chain keys passkey --lost';

const ballotsOf = ({ votes, laterVotes = [] }: Proposal, org: OrgId): readonly Vote[] =>
  [...votes, ...laterVotes].filter((vote) => vote.passkey === true && vote.org === org);

const keyOfBallot = ({ id }: Proposal, { leaf }: Vote): string => `passkey/ballot/${id}/${leaf}`;

export const ballotKeys = (proposal: Proposal, org: OrgId): readonly string[] =>
  ballotsOf(proposal, org).map((vote) => keyOfBallot(proposal, vote));

/** `subject` says what the proposal would change. Undefined if its member has replaced the ballot since. */
export function aboutBallot(
  reader: NoticeReader,
  key: string,
  proposal: Proposal,
  own: OrgId,
  subject: () => Sentence,
): Notice['message'] | undefined {
  const vote = ballotsOf(proposal, own).find((one) => keyOfBallot(proposal, one) === key);
  const org = reader.organisation(own);
  if (vote === undefined || org === undefined) return undefined;
  const { member, choice, leaf } = vote;
  return () => {
    const who = personText(vote, namingIn(reader));
    const hasTerminal = org.members.some((one) => one.name === member && !hasOnlyPasskey(one));
    const stop = freezePageCommand(org);
    const takeBack = hasTerminal ? say` To remove the passkey and its approvals, ${who} runs: ${command(REMOVE)}.` : '';
    return {
      text: say`the passkey of ${who} has ${choice === 'approve' ? 'approved' : 'rejected'} ${subject()}. If ${who} did not mean that, the voting page may be hijacked.${takeBack} To stop the page, an operator runs: ${command(stop)}`,
      awaited: [{ org: own, member }],
      data: { org: own, member, proposal: proposal.id, choice, record: leaf, command: stop },
    };
  };
}

/** One for each passkey that a member has added without a vote. A member without a terminal comes and goes by proposals. */
export function passkeyNotices(reader: NoticeReader, own: OrgId): readonly [string, Notice][] {
  return (reader.organisation(own)?.passkeys ?? []).map(({ member, sinceMs }) => {
    const message = (): Message => {
      const who = personText({ org: own, member }, namingIn(reader));
      const text = say`${who} has added a passkey, which now votes in that name where a policy allows it. If ${who} did not do that, ${who} runs: ${command(REMOVE)}`;
      return messageFor(own, member, text, REMOVE);
    };
    return [`passkey/${sinceMs}/${member}`, { eventType: 'added', isLast: false, message, namespaces: () => [ALL] }];
  });
}

/** For a key of `passkeyNotices` that they no longer have. Undefined for other keys. */
export function endOfPasskey(reader: NoticeReader, key: string, own: OrgId): Notice | undefined {
  const [, member] = /^passkey\/\d+\/(.+)$/s.exec(key) ?? [];
  const org = member === undefined ? undefined : reader.organisation(own);
  if (member === undefined || org === undefined) return undefined;
  const isReplaced = org.passkeys?.some((one) => one.member === member) === true;
  const message = (): Message => {
    const who = personText({ org: own, member }, namingIn(reader));
    const run = !isReplaced && canEnrol(org, member) ? 'kubectl chain keys passkey' : 'kubectl chain members';
    const text = isReplaced
      ? say`the earlier passkey of ${who} was replaced by a new one, and signs nothing more. Run: ${command(run)}`
      : say`the passkey of ${who} ${endText(org, member)}. ${canEnrol(org, member) ? say`To add another, ${who} runs` : 'Run'}: ${command(run)}`;
    return messageFor(own, member, text, run);
  };
  return { eventType: isReplaced ? 'replaced' : 'ended', isLast: true, message, namespaces: () => [ALL] };
}

const canEnrol = (org: Organisation, member: string): boolean =>
  pageOf(org) !== undefined && org.members.some(({ name, frozen }) => name === member && frozen !== true);

/** The state no longer has the passkey, so it shows only some of the causes. */
function endText(org: Organisation, member: string): string {
  const owner = org.members.find(({ name }) => name === member);
  if (owner === undefined) return 'has ended, because that member has left';
  if (owner.frozen === true) return 'has ended, because the key that added it is frozen';
  if (pageOf(org) === undefined) return 'has ended, because the voting page was frozen or removed';
  return "was removed, or has ended with a change of that member's key or of the voting page";
}

const messageFor = (org: OrgId, member: string, text: Sentence, run: string): Message => ({
  text,
  awaited: [{ org, member }],
  data: { org, member, command: run },
});
