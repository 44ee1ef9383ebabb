/**
 * What a passkey may sign. From app version 12 on.
 *
 * A passkey cannot show what it signs, so whoever controls the page can turn a touch into a ballot on any open proposal. These rules bound that.
 */
import { ChainError } from '../../errors/chain-error.ts';
import type { BallotChoice, Proposal, Requirement, Vote } from '../../modules/proposals/types.ts';
import type { PublicKeyHex } from '../../types/brand.ts';
import type { Member, Organisation } from '../../types/chain.ts';
import { hostOfOrigin, hostOfPasskey, isPasskey } from '../../types/passkey.ts';

type Person = Pick<Vote, 'org' | 'member'>;

export type Page = Member & { readonly url: string };

export const isPage = ({ roles }: Pick<Member, 'roles'>): boolean => roles.includes('page');

/** The organisation's voting page. Undefined if it has none, or if that key is frozen. */
export const pageOf = ({ members }: Pick<Organisation, 'members'>): Page | undefined =>
  members.find((member): member is Page => member.url !== undefined && member.frozen !== true);

export const hasOnlyPasskey = ({ key }: Pick<Member, 'key'>): boolean => isPasskey(key);

/** The passkey with which this member can sign now. */
export function passkeyOfMember(org: Organisation, member: Member): PublicKeyHex | undefined {
  const page = pageOf(org);
  if (page === undefined || member.frozen === true || !member.roles.includes('member')) return undefined;
  const key = hasOnlyPasskey(member)
    ? member.key
    : org.passkeys?.find((one) => one.member === member.name && one.by === member.key)?.key;
  return key !== undefined && hostOfPasskey(key) === hostOfOrigin(page.url) ? key : undefined;
}

/** Without the passkeys that cannot sign now, so that no thaw and no later member of the same name brings one back. */
export function withoutEndedPasskeys(org: Organisation): Organisation {
  const passkeys = org.passkeys?.filter(({ member, key }) =>
    org.members.some((one) => one.name === member && passkeyOfMember(org, one) === key),
  );
  return { ...org, ...(passkeys && { passkeys }) };
}

/** How many approvals may come from passkeys if all these requirements must be met. */
export const capOf = (requirements: readonly Pick<Requirement, 'passkeys'>[]): number =>
  requirements.length === 0 ? 0 : Math.min(...requirements.map(({ passkeys = 0 }) => passkeys));

const isForPasskeys = ({ config }: Pick<Proposal, 'config'>): boolean =>
  config.every(({ type }) => type === 'access-grant');

/** How many approvals of this proposal may come from passkeys. With 0, they cannot reject it either. */
export const passkeyCap = (proposal: Pick<Proposal, 'config' | 'requirements'>): number =>
  isForPasskeys(proposal) ? capOf(proposal.requirements) : 0;

const isBy = (vote: Vote, { org, member }: Person): boolean => vote.org === org && vote.member === member;

const lastBallotOf = ({ votes, laterVotes = [] }: Proposal, person: Person): Vote | undefined =>
  [...votes, ...laterVotes].findLast((vote) => isBy(vote, person));

/** Those that count against the cap. */
export const passkeyApprovals = (votes: readonly Vote[]): readonly Vote[] =>
  votes.filter(({ passkey, choice, frozen }) => passkey && choice === 'approve' && !frozen);

/** Why this member's passkey cannot make this choice, besides all that holds for every ballot. */
export function passkeyRefusal(proposal: Proposal, person: Person, choice: BallotChoice): ChainError | undefined {
  const { id, requirements, votes } = proposal;
  const refuse = (reason: string): ChainError => new ChainError('GOVERNANCE_PASSKEY_BALLOT', { proposal: id, reason });
  if (!isForPasskeys(proposal)) return refuse('passkeys vote only on changes and on temporary access');
  const without = requirements.find(({ passkeys }) => passkeys === undefined);
  if (without !== undefined) return refuse(`policy ${without.policy} does not allow passkeys`);
  // An abstention could lift a rejection, and the cap would not count it.
  if (choice === 'abstain') return refuse('a passkey can only approve or reject');
  const own = lastBallotOf(proposal, person);
  // If a passkey could replace an objection with its own, its next ballot could be an approval.
  const isTakingBack = own?.choice === 'approve' && choice === 'reject';
  if (own !== undefined && !own.frozen && !own.passkey && !isTakingBack)
    return refuse(`${person.member} has already voted in a terminal`);
  const members = passkeyApprovals(votes).flatMap((vote) => (isBy(vote, person) ? [] : vote.member));
  if (choice === 'reject' || members.length < passkeyCap(proposal)) return undefined;
  return new ChainError('GOVERNANCE_PASSKEY_CAP', { proposal: id, members });
}

/** The only number that a passkey's ballot may have. With a higher one, the page could make a ballot that its member can never take back. */
export const nextSequence = (proposal: Proposal, person: Person): number =>
  1 + (lastBallotOf(proposal, person)?.sequence ?? 0);
