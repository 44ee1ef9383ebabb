/** `--reason`, `--approver` and `--proposal`, which select rows by the votes behind them. */
import { usageError } from '../../../../src/errors/usage-error.ts';
import { KEY, orgKey } from '../../../../src/execution/state-keys.ts';
import { idOf } from '../../../../src/governance/teams/roster.ts';
import type { Proposal } from '../../../../src/modules/proposals/types.ts';
import { listedDocuments } from '../../../../src/review/chain/state-documents.ts';
import { proposalNumber } from '../../../../src/review/proposal/proposal.ts';
import type { ProposalCache } from '../../../../src/review/records/proposal-cache.ts';
import type { RecordJson } from '../../../../src/review/records/record.ts';
import { IN_WORD, wordsOf } from '../../../../src/schema/audit-keys.ts';
import type { Session } from '../../core/chain/session.ts';
import { checkProposal, hasActed } from './audit-filters.ts';
import type { VoteFacts } from './log/row.ts';

export interface VoteOptions {
  readonly reason?: string;
  readonly approver?: string;
  readonly proposal?: string;
}

/** A row must pass each part that is defined. */
export interface VoteFilter {
  readonly reason: RegExp | undefined;
  /** A word that every matching reason has, as a key of the node's index. */
  readonly word: string | undefined;
  /** ORG/MEMBER of everybody who has the given name. */
  readonly approvers: readonly string[] | undefined;
  readonly proposal: number | undefined;
}

/** Undefined if none of the flags is given. Throws CLI_USAGE, CLI_NOT_FOUND. */
export async function voteFilterOf(session: Session, options: VoteOptions): Promise<VoteFilter | undefined> {
  const { reason, approver, proposal } = options;
  if (reason === undefined && approver === undefined && proposal === undefined) return undefined;
  if (proposal !== undefined) await checkProposal(session, proposalNumber(proposal));
  return {
    reason: reason === undefined ? undefined : wholeWords(reason),
    word: rarestWord(reason ?? ''),
    approvers: approver === undefined ? undefined : await membersCalled(session, approver),
    proposal: proposal === undefined ? undefined : Number(proposalNumber(proposal)),
  };
}

/** Finds the text in any case, but not inside a longer word, so that SHOP-7 is not found in SHOP-70. */
function wholeWords(text: string): RegExp {
  const trimmed = text.normalize('NFKC').trim();
  if (trimmed === '') throw usageError('--reason needs the text to search for, such as a ticket');
  const words = trimmed.split(/\s+/).map((word) => RegExp.escape(word));
  const boundary = `(?!(?<=${IN_WORD})${IN_WORD})`;
  return new RegExp(`${boundary}${words.join(String.raw`\s+`)}${boundary}`, 'iv');
}

/** A guess: the number of a ticket is rarer than its project, and a long word is rarer than a short one. */
function rarestWord(text: string): string | undefined {
  const hasDigit = (word: string): number => Number(/\d/.test(word));
  return wordsOf(text).toSorted((a, b) => hasDigit(b) - hasDigit(a) || b.length - a.length)[0];
}

/** Somebody who has left is no longer in the state, but the log still has what they signed. */
async function membersCalled(session: Session, name: string): Promise<readonly string[]> {
  const orgs = await listedDocuments(session.reader, KEY.orgs, orgKey);
  const members = orgs.flatMap((org) => org.members.map((one) => `${org.name}/${one.name}`));
  const found: string[] = [];
  for (const id of name.includes('/') ? [name] : orgs.map((org) => `${org.name}/${name}`))
    if (members.includes(id) || (await hasActed(session, id))) found.push(id);
  if (found.length > 0) return found;
  throw usageError(
    `--approver ${name}: no such member, and no former member of that name has voted; the members are ${members.join(', ')}`,
  );
}

export const mentions = ({ reason }: VoteFilter, texts: readonly string[]): boolean =>
  reason === undefined || texts.some((text) => reason.test(text.normalize('NFKC')));

/** What its author and its approvers wrote. */
export const reasonsOf = ({ reason, votes }: Proposal): readonly string[] => [
  reason,
  ...votes.flatMap((vote) => (vote.choice === 'approve' ? [vote.reason] : [])),
];

/** True if the approvers in question have a ballot on it. They may have approved it first, and changed their mind later. */
export const hasBallotOf = ({ approvers }: VoteFilter, { votes }: Proposal): boolean =>
  approvers === undefined || votes.some((vote) => approvers.includes(idOf(vote)));

/** A rollback belongs to two votes: the release that it undoes, and the approval whose content comes back. */
export function passes(
  filter: VoteFilter,
  row: VoteFacts & Partial<Pick<RecordJson, 'proposal' | 'grant' | 'amendment'>>,
  proposals: ProposalCache,
): boolean {
  const { proposal, grant, ratification, approvers, reason, amendment } = row;
  const people = [...approvers, ...(ratification?.approvers ?? [])];
  // A ballot or a refusal names a proposal too, but it was not done for that proposal's reason.
  const votes = [approvers.length > 0 ? proposal : null, grant?.proposal, ratification?.proposal];
  const written = votes.flatMap((id) => proposals.get(id ?? 0) ?? []).flatMap(reasonsOf);
  return (
    (filter.proposal === undefined || [proposal, ...votes].includes(filter.proposal)) &&
    (filter.approvers === undefined || people.some(({ member }) => filter.approvers?.includes(member))) &&
    mentions(filter, [reason, amendment?.text ?? '', ...written, ...people.map((one) => one.reason)])
  );
}
