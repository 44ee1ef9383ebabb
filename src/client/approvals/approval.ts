import { boundDigest, resultDigest } from '../../codec/change-digest.ts';
import { basisOf, reviewedAs, usedGrant } from '../../governance/basis.ts';
import { ticketName } from '../../modules/emergency/tickets.ts';
import { canonicalText } from '../../codec/index.ts';
import { nativeBackend } from '../../crypto/index.ts';
import { isApprover, isBallotExcluded, speaksForOrg } from '../../governance/author.ts';
import { passkeyCap } from '../../governance/members/passkeys.ts';
import type { PolicySpec } from '../../governance/policy.ts';
import { requirementsOf } from '../../governance/requirement.ts';
import { countRequirement, tally, type VotesRequired } from '../../governance/tally.ts';
import { isLive } from '../../governance/transitions.ts';
import type { LoadedGenesis } from '../../ledger/index.ts';
import { policyDigest } from '../../ledger/version-hash.ts';
import { parseDocument } from '../../execution/documents.ts';
import { orgKey } from '../../execution/state-keys.ts';
import { incidentsIn } from '../../modules/emergency/holders.ts';
import type { BreakGlasses, OpenBreakGlass, Unratified } from '../../modules/emergency/types.ts';
import { changesOf, decodeDetails, hashOfDetails } from '../../modules/proposals/details.ts';
import { objectHash } from '../../modules/proposals/review-hashes.ts';
import { proposalDigestsKey, proposalKey } from '../../modules/proposals/state-keys.ts';
import { termsHashOf } from '../../modules/proposals/terms.ts';
import type { Proposal, ProposalDetails, Requirement, Vote } from '../../modules/proposals/types.ts';
import type { Hash, StateKey } from '../../types/brand.ts';
import type { ApproverGroup } from '../../types/chain.ts';
import { wrong } from '../bundle.ts';
import { pageIn } from './passkey-ballot.ts';
import { isEmergency, type ApprovalFile, type Subject } from './approval-file.ts';
import { grantCovers, grantOf, policyRequirements } from '../../modules/access/coverage.ts';
import { countApprovers } from '../../governance/approvers.ts';
import { rosterAtApproval } from '../../governance/teams/roster.ts';
import { proveGrant, type DecidedAt, type ProvenGrant } from './grant.ts';

const { sha256 } = nativeBackend;

/** A member's last ballot before the record. `void`: its key was frozen or its role taken; `replaced`: the member voted again after the record. */
export interface ProvenBallot extends Vote {
  readonly key: string;
  /** Only for a passkey: the page on which it signed. */
  readonly origin?: string;
  readonly status: 'valid' | 'void' | 'replaced';
}

/** What the votes say about one record. It is printed as JSON: fields may be added, never removed. docs/reference/evidence-approvals.md explains the values. */
export interface ProvenApproval {
  readonly status: 'APPROVED' | 'APPROVED_THEN' | 'NOT_APPROVED' | 'UNPROVEN' | 'RATIFIED' | 'NOT_RATIFIED';
  readonly proposal: number | null;
  readonly state: Proposal['state'] | null;
  /** The requester in the terms, and the members who signed as authors. */
  readonly authors: readonly string[];
  readonly reason: string;
  readonly requirements: readonly Requirement[];
  /** `ORG/MEMBER` of the ballots that met the requirements. */
  readonly approvers: readonly string[];
  /** Only if a policy names approvers: who counted for each of its entries. */
  readonly groups?: readonly (ApproverGroup & { readonly policy: string; readonly approvedBy: readonly string[] })[];
  readonly ballots: readonly Omit<ProvenBallot, 'atMs' | 'frozen'>[];
  /** How a change is tied to what the voters signed. */
  readonly covers: 'digest' | 'result' | 'difference' | 'access' | 'grant' | 'validators' | null;
  /** Only if a grant admitted the change. */
  readonly grant?: ProvenGrant;
  /** Only for a change without votes; empty if the file does not show it. */
  readonly incident: string | null;
  /** Only with NOT_RATIFIED: the committee rejected the change, or did not decide in time. */
  readonly unaccepted?: true;
  /** Time of the state that lists the ballots. */
  readonly asOfMs: number;
}

interface Terms {
  readonly proposal: Proposal;
  readonly digests: readonly Hash[];
  readonly details: ProposalDetails | undefined;
  /** All in the file, ascending. */
  readonly ballots: readonly ProvenBallot[];
  readonly votesRequired: VotesRequired;
  readonly leaf: number;
  readonly asOfMs: number;
}

const nameOf = ({ org, member }: Pick<Vote, 'org' | 'member'>): string => `${org}/${member}`;

function documentIn<T>({ entries }: ApprovalFile, key: StateKey<T>): T | undefined {
  const bytes = entries.get(key)?.value;
  return bytes === undefined ? undefined : parseDocument<T>(bytes);
}

/** Counts the votes on a record again, with the code of the chain. Throws CLIENT_BUNDLE. */
export function approvalOf(record: Subject, at: DecidedAt, file: ApprovalFile, genesis: LoadedGenesis): ProvenApproval {
  if (isEmergency(record)) return ratificationOf(record, file, genesis);
  const terms = termsIn(file, record.leaf.result.proposal ?? 0, genesis);
  // Ballots could have been cast between an earlier state and the record.
  if (terms.leaf < record.index && isLive(terms.proposal))
    throw wrong(file.name, 'the state of the proposal in this file is older than the record');
  const { payload } = record.transaction;
  if (payload.kind !== 'mutation') return decided(terms);
  const [votes, access] = [counted(terms, record.index), grantOf(terms.proposal)];
  if (access === undefined) return withGrant({ ...votes, covers: coverOf(record, terms) }, record, at, terms);
  return terms.proposal.state === 'EXECUTED' && grantCovers(access, payload.attestation)
    ? { ...votes, covers: 'access' }
    : { ...votes, status: 'UNPROVEN', approvers: [] };
}

function withGrant(approval: ProvenApproval, record: Subject, at: DecidedAt, terms: Terms): ProvenApproval {
  const [basis, { payload }] = [basisOf(record), record.transaction];
  const used = usedGrant(basis, terms.proposal);
  if (used === undefined || payload.kind !== 'mutation') return approval;
  const binding = record.leaf.result.binding ?? 'diff';
  const grant = proveGrant(
    used,
    { change: payload.attestation, binding, timeMs: at.timeMs, appVersion: at.appVersion },
    terms,
  );
  if (Object.values(grant.checks).includes('failed'))
    return { ...approval, status: 'UNPROVEN', approvers: [], covers: null, grant };
  return { ...approval, covers: reviewedAs(basis) === 'change' ? approval.covers : 'grant', grant };
}

/** The proposal as a quorum stored it, with every ballot that it lists: the state is what proves that none was left out. */
function termsIn(file: ApprovalFile, id: number, { genesis, hash }: LoadedGenesis): Terms {
  const refuse = (problem: string): Error => wrong(file.name, problem);
  const proposal = documentIn(file, proposalKey(id));
  const entry = file.entries.get(proposalKey(id));
  if (proposal === undefined || entry === undefined) throw refuse(`it does not contain proposal/${id}`);
  const { digests = [] } = documentIn(file, proposalDigestsKey(id)) ?? {};
  if (termsHashOf(sha256, hash, proposal, digests) !== proposal.termsHash)
    throw refuse('its terms are not those that were voted on');
  // Voters may reject or abstain before the author has given the required reason.
  const unreasoned = proposal.origin === 'refusal' && termsHashOf(sha256, hash, { ...proposal, reason: '' }, digests);
  const ballots = file.records.flatMap(({ index, leaf, transaction, key }): ProvenBallot[] => {
    const { payload } = transaction;
    if (payload.kind === 'breakglass') return [];
    if (
      payload.kind !== 'ballot' ||
      (payload.termsHash !== proposal.termsHash &&
        (payload.choice === 'approve' || payload.termsHash !== unreasoned)) ||
      payload.proposal !== id ||
      leaf.result.decision !== 'DONE'
    )
      throw refuse(`record ${index} is not an accepted vote on proposal/${id}`);
    const { org, member, choice, sequence, reason } = payload;
    const origin = pageIn(transaction);
    const mark = origin !== undefined && ({ passkey: true, origin } as const);
    return [
      { org, member, choice, sequence, reason, leaf: index as Vote['leaf'], atMs: 0, key, status: 'valid', ...mark },
    ];
  });
  for (const vote of proposal.votes) {
    const ballot = ballots.find(({ leaf }) => leaf === vote.leaf);
    if (ballot === undefined) throw refuse(`the vote of ${nameOf(vote)} is missing`);
    if (ballot.passkey !== vote.passkey)
      throw refuse(`the state and the ballot of ${nameOf(vote)} disagree about whether a passkey signed it`);
  }
  const policies = file.policies.map(({ name, spec }) => ({
    name,
    spec: spec as PolicySpec,
    digest: policyDigest(sha256, name, spec as PolicySpec),
  }));
  const required = policyRequirements(proposal);
  const isNamed =
    policies.length === required.length && policies.every(({ digest }, i) => digest === required[i]?.policyDigest);
  if (!isNamed || canonicalText(requirementsOf(policies)) !== canonicalText(required))
    throw refuse('its policies do not match the terms that were voted on');
  if (file.details !== undefined && hashOfDetails(file.details, sha256) !== proposal.details)
    throw refuse('its details do not match the terms that were voted on');
  // Before version 7 of the rules, a proposal does not store this number, and no vote could change it.
  const votesRequired: VotesRequired = (org) => {
    const founder = genesis.orgs.find(({ name }) => name === org);
    if (founder !== undefined || !ballots.some((ballot) => ballot.org === org)) return founder?.votesRequired ?? 1;
    if ((file.entries.get(orgKey(org))?.leaf ?? -1) < entry.leaf) throw refuse(`the entry ${orgKey(org)} is missing`);
    return documentIn(file, orgKey(org))?.votesRequired ?? 1;
  };
  const details = file.details && decodeDetails(file.details);
  return { proposal, digests, details, ballots, votesRequired, leaf: entry.leaf, asOfMs: entry.timeMs };
}

/** The state has only the last ballot of a member. An earlier one is proven by sequence numbers without a gap, which leave no room for another. */
function ballotsBefore({ proposal, ballots }: Terms, index: number): readonly ProvenBallot[] {
  return proposal.votes.flatMap((vote): ProvenBallot[] => {
    const own = ballots.filter((one) => nameOf(one) === nameOf(vote) && one.leaf <= vote.leaf);
    const at = own.findLastIndex(({ leaf }) => leaf < index);
    const last = own[at];
    if (last === undefined || own[at + 1]?.sequence !== (last.leaf === vote.leaf ? undefined : last.sequence + 1))
      return [];
    return [{ ...last, status: last.leaf !== vote.leaf ? 'replaced' : vote.frozen === true ? 'void' : 'valid' }];
  });
}

/** A void or replaced approval may have made room for another, and the state does not say when. So only the valid ones count against the cap. */
function exceedsPasskeyCap(proposal: Proposal, ballots: readonly ProvenBallot[]): boolean {
  const cap = passkeyCap(proposal);
  const ofPasskeys = ballots.filter(({ passkey }) => passkey);
  if (cap === 0) return ofPasskeys.length > 0;
  return ofPasskeys.filter(({ choice, status }) => choice === 'approve' && status === 'valid').length > cap;
}

function counted(terms: Terms, index: number): ProvenApproval {
  const { proposal, votesRequired, asOfMs } = terms;
  const ballots = ballotsBefore(terms, index).toSorted((a, b) => a.leaf - b.leaf);
  const standing = { ...proposal, votes: ballots.filter(({ status }) => status === 'valid') };
  const then = {
    ...proposal,
    votes: ballots,
    claims: proposal.claims.map(({ frozen: _frozen, ...claim }) => claim),
  };
  // Last, because the state does not say whether somebody left a team before or after the record.
  const withFormer = { ...then, roster: rosterAtApproval(proposal.roster) };
  const candidates = exceedsPasskeyCap(proposal, ballots) ? [] : [standing, then, withFormer];
  const met = candidates.find((one) => tally(one, votesRequired).kind === 'approved');
  const counts = (vote: Vote): boolean =>
    met !== undefined &&
    vote.choice === 'approve' &&
    met.requirements.some(
      (one) =>
        (one.requiredOrgs.includes(vote.org) && speaksForOrg(met, one, vote)) ||
        isApprover(met, one, vote) ||
        (!isBallotExcluded(met, one, vote) && countRequirement(met, one, votesRequired).approvedBy.includes(vote.org)),
    );
  return {
    status: met === undefined ? 'UNPROVEN' : met === standing ? 'APPROVED' : 'APPROVED_THEN',
    proposal: proposal.id,
    state: proposal.state,
    authors: [...new Set([proposal.requester.user, ...proposal.claims.map(nameOf)])],
    reason: proposal.reason,
    requirements: proposal.requirements,
    approvers: met?.votes.filter(counts).map(nameOf) ?? [],
    ...(met && proposal.requirements.some(({ approvers }) => approvers) && { groups: groupsOf(met) }),
    ballots: ballots.map(({ atMs: _atMs, ...ballot }) => ballot),
    covers: null,
    incident: null,
    asOfMs,
  };
}

const groupsOf = (proposal: Proposal): NonNullable<ProvenApproval['groups']> =>
  proposal.requirements.flatMap((requirement) =>
    countApprovers(proposal, requirement).groups.map(({ teams, members, author, count, approvedBy }) => ({
      policy: requirement.policy,
      teams,
      members,
      ...(author && { author }),
      count,
      approvedBy: approvedBy.map(nameOf),
    })),
  );

/** A proposal about the configuration, with all its ballots so far. */
function decided(terms: Terms): ProvenApproval {
  const found = counted(terms, Number.POSITIVE_INFINITY);
  return ['APPROVED', 'EXECUTED'].includes(terms.proposal.state)
    ? found
    : { ...found, status: 'NOT_APPROVED', approvers: [] };
}

/** `validators`: only their result says so, for example if a request takes back an approved difference, or deletes an approved Helm or Argo CD hook. */
function coverOf({ leaf, transaction: { payload } }: Subject, { digests, details }: Terms): ProvenApproval['covers'] {
  if (payload.kind !== 'mutation') return null;
  const { attributes, commitment, digest } = payload.attestation;
  if (digests.includes(boundDigest(digest, leaf.result.binding ?? 'diff'))) return 'digest';
  if (leaf.result.binding !== 'result' || attributes.operation === 'DELETE') return 'validators';
  const results = [commitment.result, commitment.exact].filter((one) => one !== undefined);
  const replicas = commitment.replicas && { replicas: { ...commitment.replicas, was: null } };
  if (results.some((result) => digests.includes(resultDigest(sha256, { ...attributes, result, ...replicas }))))
    return 'result';
  const shown = (details === undefined ? [] : changesOf(details, sha256))
    .filter((one) => one.binding === 'result' && objectHash(sha256, one.attributes) === objectHash(sha256, attributes))
    .map((one) => one.commitment);
  if (shown.some(({ result }) => result !== undefined && results.includes(result))) return 'result';
  return shown.some(({ delta }) => delta !== undefined && delta === commitment.delta) ? 'difference' : 'validators';
}

/** The records that a ratification may name for a change without votes: with a ticket, it names that of the first node. */
export const usesOf = ({ index, leaf }: Subject): readonly number[] => [index, ...leaf.result.witnesses];

/** The record that opened the break-glass, if the proposal accepts one of these uses. */
export function ratifiedBy({ config }: Proposal, uses: readonly number[]): number | undefined {
  return config.flatMap((one) =>
    one.type === 'breakglass-ratify' && one.uses.some((use) => uses.includes(use)) ? [one.id] : [],
  )[0];
}

export function waitingIn(all: BreakGlasses, uses: readonly number[]): OpenBreakGlass | Unratified | undefined {
  return incidentsIn(all).find((one) => one.uses.some((use) => uses.includes(use)));
}

function ratificationOf(record: Subject, file: ApprovalFile, genesis: LoadedGenesis): ProvenApproval {
  const uses = usesOf(record);
  const keys = [...file.entries.keys()];
  const id = keys.map((key) => /^proposal\/(\d+)$/.exec(key)?.[1]).find((one) => one !== undefined);
  if (id !== undefined) {
    const terms = termsIn(file, Number(id), genesis);
    const opened = ratifiedBy(terms.proposal, uses);
    if (opened === undefined || terms.proposal.state !== 'EXECUTED')
      throw wrong(file.name, `proposal/${id} has not ratified the change in this record`);
    const found = decided(terms);
    return {
      ...found,
      status: found.status === 'UNPROVEN' ? 'UNPROVEN' : 'RATIFIED',
      incident: incidentOf(record, opened, file),
    };
  }
  const [entry] = file.entries.values();
  if (entry === undefined || entry.leaf < record.index)
    throw wrong(file.name, 'the state of the proposal in this file is older than the record');
  const glasses = keys.flatMap(
    (key) => (key.startsWith('breakglass/') && documentIn(file, key as StateKey<BreakGlasses>)) || [],
  );
  const waiting = glasses.map((glass) => waitingIn(glass, uses)).find((one) => one !== undefined);
  const ended = waiting !== undefined && 'isOverdue' in waiting && ({ unaccepted: true } as const);
  const none = {
    proposal: null,
    state: null,
    authors: [],
    reason: '',
    requirements: [],
    approvers: [],
    ballots: [],
    covers: null,
  };
  return { status: 'NOT_RATIFIED', ...none, ...ended, incident: waiting?.incident ?? '', asOfMs: entry.timeMs };
}

/** As the person signed it who opened the break-glass. The reason of a later proposal is anybody's text. */
function incidentOf({ transaction: { payload } }: Subject, opened: number, file: ApprovalFile): string {
  if (payload.kind === 'mutation' && payload.ticket !== undefined) return `ticket ${ticketName(payload.ticket)}`;
  const opening = file.records.find(({ index }) => index === opened)?.transaction.payload;
  if (opening?.kind !== 'breakglass' || opening.open === null) throw wrong(file.name, `record ${opened} is missing`);
  return opening.open.incident;
}
