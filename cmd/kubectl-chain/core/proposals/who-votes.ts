/** Tells members what they cannot sign, before they type a passphrase or read a review. The chain still checks every signature itself. */
import { keyIdOf } from '../../../../src/crypto/index.ts';
import { ChainError } from '../../../../src/errors/chain-error.ts';
import { orUndefined } from '../../../../src/errors/or-undefined.ts';
import { mayVote, type Person } from '../../../../src/governance/author.ts';
import { ballotRefusal } from '../../../../src/governance/members/ballot-refusal.ts';
import { electorsOf, thresholdsOf } from '../../../../src/governance/electors.ts';
import { subjectOf } from '../../../../src/governance/members/recusal.ts';
import { requirementsOf } from '../../../../src/governance/requirement.ts';
import { idOf, rosterOf } from '../../../../src/governance/teams/roster.ts';
import type { Proposal, Requirement } from '../../../../src/modules/proposals/types.ts';
import { evaluateOnState, organisations } from '../../../../src/review/chain/state-documents.ts';
import { describeProposal } from '../../../../src/review/proposal/proposal-json.ts';
import {
  awaitsVoteOf,
  proposalIds,
  loadProposals,
  type LoadedProposal,
} from '../../../../src/review/proposal/proposal.ts';
import type { Hash } from '../../../../src/types/brand.ts';
import type { MemberRole, Organisation, Team } from '../../../../src/types/chain.ts';
import { knownOrganisations, signerOf, type Signing } from '../chain/identity.ts';
import type { Session } from '../chain/session.ts';
import { descriptorOf, descriptorOfKey, keyFileOf } from '../chain/signing-key.ts';
import type { KeyOptions } from '../output/options.ts';
import { needsPassphrase } from './required-reason.ts';
import { plainly, tell } from '../terminal/tell.ts';
import { someOf } from '../../../../src/codec/english.ts';
import { actingTeams } from '../../../../src/modules/committee/teams.ts';
import { policiesInForce } from '../../../../src/review/chain/policies-in-force.ts';

/** The owner of a key that needs a passphrase, according to the descriptor beside it. Undefined for any other key. */
export async function signerBeforePassphrase(session: Session, options: KeyOptions): Promise<Signing | undefined> {
  const { terminal, home, config } = session;
  if (!(await needsPassphrase(session, options))) return undefined;
  const file = keyFileOf(terminal, home, config.defaultKey, options) ?? '';
  // A damaged descriptor must not keep anybody from voting.
  const described = await Promise.try(descriptorOf, descriptorOfKey(file)).catch(orUndefined);
  return (await knownOrganisations(session))
    .flatMap(({ name: org, members }) => members.map((member) => ({ org, member })))
    .find(({ member }) => keyIdOf(member.key) === described?.keyId);
}

export function roleRefusal({ org, member }: Signing, ...roles: readonly MemberRole[]): ChainError | undefined {
  if (roles.some((role) => member.roles.includes(role))) return undefined;
  return new ChainError('GOVERNANCE_ROLE', { org, member: member.name, role: roles.join(' or ') });
}

export const frozenRefusal = (signer: Signing): ChainError | undefined =>
  signer.member.frozen === true
    ? new ChainError('GOVERNANCE_KEY_FROZEN', { owner: idOf(signerOf(signer)) })
    : undefined;

/**
 * Why the chain would refuse this member's ballot, with those who can vote as its remedy. Undefined for a proposal that has ended, which has its own
 * error. `isExcused` names the members whose command does something else than to vote.
 */
export async function voteRefusal(
  { reader }: Session,
  signer: Signing,
  id: number,
  isExcused: (proposal: Proposal, person: Person) => boolean,
): Promise<ChainError | undefined> {
  const [loaded] = await loadProposals(reader, [id], false);
  if (loaded?.lastInState !== null || !['OPEN', 'APPROVED'].includes(loaded.proposal.state)) return undefined;
  const person = signerOf(signer);
  const frozen = mayHearFrozenKey(loaded, person) ? undefined : frozenRefusal(signer);
  if (frozen !== undefined || isExcused(loaded.proposal, person)) return frozen;
  const refusal = roleRefusal(signer, 'member') ?? ballotRefusal(loaded.proposal, person);
  const remedy = `Votes: ${describeProposal(loaded).progress}.`;
  return refusal && new ChainError(refusal.code, Object.assign({ remedy }, refusal.payload));
}

/** In a vote about a member, only the chain knows whether a frozen key still has a say. */
const mayHearFrozenKey = (loaded: LoadedProposal, person: Person): boolean =>
  subjectOf(loaded.proposal) !== undefined || describeProposal(loaded).missing.people.includes(idOf(person));

/** Whether this member may vote on it and has not. */
export function awaitsSigner(loaded: LoadedProposal, signer: Signing): boolean {
  const { roles, frozen } = signer.member;
  const person = signerOf(signer);
  const canSign = roles.includes('member') && (frozen !== true || mayHearFrozenKey(loaded, person));
  return canSign && awaitsVoteOf(loaded.proposal, person);
}

/** Explains why nothing waits for a member: they cannot vote at all, or the open proposals are for others to decide. */
export async function tellWhoVotes({ reader, terminal }: Session, signer: Signing): Promise<void> {
  const refusal = frozenRefusal(signer) ?? roleRefusal(signer, 'member');
  if (refusal !== undefined) return tell(terminal, `note: you cannot vote: ${plainly(terminal, refusal.message)}`);
  const live = await loadProposals(reader, (await proposalIds(reader)).live, false);
  const deciders = live.flatMap(({ proposal }) =>
    proposal.state === 'OPEN' && !mayVote(proposal, signerOf(signer))
      ? proposal.requirements.flatMap(({ team, committee }) =>
          team ? `team ${team}` : committee ? 'the committee' : [],
        )
      : [],
  );
  if (deciders.length > 0)
    tell(terminal, `note: some open proposals are decided without you, by ${someOf([...new Set(deciders)])}`);
}

/** Whether the ballot of the member who proposes changes under the policies with these digests can count. */
export async function authorMayVote(session: Session, signer: Signing, digests: readonly Hash[]): Promise<boolean> {
  const orgs = await organisations(session);
  const policies = (await policiesInForce(session)).filter(({ digest }) => digests.includes(digest));
  const teams = await evaluateOnState(session.reader, actingTeams);
  return mayVoteAsAuthor(orgs, teams, requirementsOf(policies), signerOf(signer));
}

/** The same for these requirements. Between companies, the opened proposal decides. */
export function mayVoteAsAuthor(
  orgs: readonly Organisation[],
  teams: readonly Team[],
  requirements: readonly Requirement[],
  person: Person,
): boolean {
  const electors = electorsOf(orgs);
  const draft = {
    origin: 'propose',
    requester: { user: idOf(person), ...person },
    claims: [{ ...person, sequence: 0 }],
    electors,
    thresholds: thresholdsOf(orgs, electors),
    requirements,
    roster: rosterOf(requirements, orgs, teams, person),
  } as const;
  return orgs.length > 1 || mayVote(draft, person);
}
