import { END_CAUSES } from '../governance/progress/end-causes.ts';
import { allOf } from '../codec/english.ts';
import { chat, chatLink } from '../text/markdown.ts';
import { command, joined, moment, named, say, words, type Sentence } from '../text/sentence.ts';
import { personText, type Naming } from '../client/sentences/naming.ts';
import { votingUrl } from '../client/sentences/voting-page.ts';
import { timeOf } from '../client/time-text.ts';
import { awaitsClaim, isSamePerson, mayVote, type Person } from '../governance/author.ts';
import { voters } from '../governance/electors.ts';
import { isSupportedRatification } from '../governance/members/supported-ratification.ts';
import { isUnattended } from '../governance/progress/attention.ts';
import { currentVotes } from '../governance/progress/later-votes.ts';
import { awaitedPeople } from '../governance/progress/progress.ts';
import { describeRestriction } from '../governance/progress/restriction.ts';
import { progressText } from '../governance/progress/text.ts';
import { lacksReason } from '../governance/reasons/required.ts';
import { isAsked } from '../governance/tally.ts';
import { isLive, unusedCount } from '../governance/transitions.ts';
import { gatheredKey } from '../modules/admission/state-keys.ts';
import { decodeDetails } from '../modules/proposals/details.ts';
import type { Proposal } from '../modules/proposals/types.ts';
import { stateDocument } from '../replica/state-document.ts';
import type { OrgId } from '../types/brand.ts';
import { namespacesOfProposal } from './concerned.ts';
import { namingIn, type LocalDetails, type Message, type Notice, type NoticeReader } from './notice.ts';
import { ballotKeys } from './passkeys.ts';
import { changesText, statementsOf, summaryOf, titlesOf } from './summary.ts';
import { affectedTeams } from './teams.ts';

/** An author's own vote follows the proposal within moments, and so do the further refusals of one release. */
const SETTLE_MS = 10_000;
const SETTLE_MAX_MS = 60_000;
/** The longest wait for the next attempt of a controller that loops. */
const RETRY_WAIT_MAX_MS = 3_600_000;

const OUTCOMES: Readonly<Record<string, string>> = {
  rejected: 'was rejected',
  superseded: 'is obsolete',
  withdrawn: 'was withdrawn',
  expired: 'did not get enough votes in time',
  unavailable: 'has ended, because its content was not available',
  lapsed: 'was approved, but not applied in time',
  revoked: 'has lost its approval',
  stale: 'is out of date, and can no longer be applied',
  failed: 'was approved, but could not take effect',
};

export function proposalNotice(
  reader: NoticeReader,
  proposal: Proposal,
  org: OrgId,
  nowMs: number,
  detailsOf?: LocalDetails,
): Notice {
  const eventType = eventTypeOf(reader, proposal, org, nowMs);
  return {
    eventType,
    isLast: !isLive(proposal),
    isOnlySequel: ['GOVERNANCE_REQUEST_REPLACED', 'GOVERNANCE_MADE_ROOM'].includes(proposal.endCode),
    message: () => aboutProposal(reader, proposal, { org, eventType, nowMs }, detailsOf?.(proposal)),
    affects: () => affectedTeams(reader, proposal),
    leadsTo: ballotKeys(proposal, org),
    ...audienceOf(reader, proposal, detailsOf),
  };
}

/** For the events of a proposal, and of its comments, its stop and its rollbacks. */
export function audienceOf(
  reader: NoticeReader,
  proposal: Proposal | undefined,
  detailsOf?: LocalDetails,
): Pick<Notice, 'namespaces' | 'follows'> {
  if (proposal === undefined) return { namespaces: () => [] };
  const incidents = proposal.config.flatMap((change) =>
    change.type === 'breakglass-ratify' ? [`breakglass/${change.org}/${change.id}`] : [],
  );
  return {
    namespaces: () => namespacesOfProposal(reader, proposal, detailsOf?.(proposal)),
    follows: [`proposal/${proposal.id}`, ...incidents],
  };
}

function eventTypeOf(reader: NoticeReader, proposal: Proposal, org: OrgId, nowMs: number): string | undefined {
  const { state, unused, votingMs, executionMs, deadlineVotingMs, deadlineExecutionMs } = proposal;
  /** A quarter of the time is left. */
  const isLate = (endMs: number | null, ofMs: number): boolean => endMs !== null && nowMs >= endMs - ofMs / 4;
  if (state === 'OPEN') {
    // Only the next block ends the vote.
    if (isLate(deadlineVotingMs, 0)) return undefined;
    if (isLate(deadlineVotingMs, votingMs)) return 'lapsing';
    const isWaiting = isAsked(proposal, org, (name) => reader.organisation(name)?.votesRequired ?? 1);
    return isWaiting && !isSettling(reader, proposal, nowMs) ? 'waiting' : undefined;
  }
  if (state !== 'APPROVED' && state !== 'EXECUTED') return state.toLowerCase();
  if (state === 'APPROVED' && proposal.hasObjectionPeriod === true) return 'unopposed';
  if (unusedCount(proposal) === 0) return 'approved';
  // Lapsed, revoked or stale: the approval cannot be used any more.
  if (unused !== 'READY') return unused.toLowerCase();
  const { notBeforeMs = proposal.openedMs, notAfterMs } = proposal.grants ?? {};
  const validMs = notAfterMs === undefined ? executionMs : notAfterMs - notBeforeMs;
  return isLate(deadlineExecutionMs, validMs) ? 'unused' : 'approved';
}

/** A proposal is announced only once, so the message waits a moment for the rest of its changes, and for its author's vote. */
function isSettling(reader: NoticeReader, proposal: Proposal, nowMs: number): boolean {
  const { id, origin, openedMs, votes, claims, requester } = proposal;
  // The chain's time may be far ahead of this clock, and must not hold a message back for that long.
  const isWithin = (ms: number, sinceMs: number): boolean => Math.abs(nowMs - sinceMs) < ms;
  // The wait doubles with each attempt that was replaced, so a loop of any pace soon falls silent.
  const { retries = 0 } = proposal;
  const retryWaitMs = Math.min(SETTLE_MS * 2 ** retries, RETRY_WAIT_MAX_MS, proposal.votingMs / 2);
  if (retries > 0 && isUnattended(proposal) && isWithin(retryWaitMs, openedMs)) return true;
  if (!isWithin(SETTLE_MAX_MS, openedMs)) return false;
  const lastMs = stateDocument(reader, gatheredKey(id))?.lastMs ?? openedMs;
  if (!isWithin(SETTLE_MS, lastMs)) return false;
  if (origin === 'refusal' && votes.length === 0) return true;
  // A proposal about the configuration has no claim.
  const authors = [requester, ...claims];
  return awaitedBy(reader, proposal).some((person) =>
    authors.some(({ org, member }) => org === person.org && member === person.member),
  );
}

/** Nobody can approve a member's request before that member has given its reason. */
function calledFor(reader: NoticeReader, proposal: Proposal): readonly Person[] {
  const { org, member } = proposal.requester;
  return lacksReason(proposal) && org !== null && member !== null ? [{ org, member }] : awaitedBy(reader, proposal);
}

/** Those whose approval would advance the vote, or who can still object. */
function awaitedBy(reader: NoticeReader, proposal: Proposal): readonly Person[] {
  if (proposal.state === 'OPEN') return awaitedPeople(reader.countsOf(proposal).map(({ progress }) => progress));
  const hasVoted = (person: Person): boolean =>
    proposal.votes.some((vote) => vote.frozen !== true && isSamePerson(vote, person));
  return proposal.electors
    .flatMap((name) => reader.organisation(name) ?? [])
    .flatMap((org) => voters(org).flatMap(({ name, frozen }) => (frozen ? [] : [{ org: org.name, member: name }])))
    .filter((person) => mayVote(proposal, person) && !hasVoted(person));
}

interface Occasion {
  readonly org: OrgId;
  readonly eventType: string | undefined;
  readonly nowMs: number;
}

function aboutProposal(
  reader: NoticeReader,
  proposal: Proposal,
  { org, eventType = '', nowMs }: Occasion,
  details: Uint8Array | undefined,
): Message {
  const { id, state, cluster, reason, source, deadlineVotingMs, deadlineExecutionMs } = proposal;
  const n = namingIn(reader);
  const changes = details === undefined ? [] : decodeDetails(details).changes;
  const endMs = state === 'OPEN' ? deadlineVotingMs : deadlineExecutionMs;
  const deadline = endMs === null ? null : timeOf(endMs);
  const end = deadline === null ? '' : moment(deadline);
  const verb = state === 'OPEN' ? 'approve' : eventType === 'unused' ? 'apply' : 'show';
  const run = `kubectl chain ${verb} proposal/${id}`;
  const url = votingUrl(proposal, reader.organisation(org));
  const teams = [...new Set(proposal.requirements.flatMap(({ team }) => team ?? []))];
  const ofTeams = allOf(teams.map((team) => `team ${team}`));
  const status = {
    ...OUTCOMES,
    waiting: say`is waiting for ${ofTeams || (n.namesOrgs ? `the vote of ${org}` : 'votes')} until ${end}`,
    lapsing: isSupportedRatification(proposal)
      ? 'is still not decided'
      : say`is not decided, and its vote ends at ${end}`,
    approved: 'is approved',
    unopposed: say`was approved only with frozen keys. If one of them was stolen, or its owner has left the company, reject the proposal by ${end}, or that key may become valid again`,
    unused: say`is approved but not applied, and expires at ${end}`,
  }[eventType];
  const cause = eventType === 'superseded' ? END_CAUSES[proposal.endCode] : undefined;
  const terms = describeRestriction(proposal.grants, (ms) => chat(moment(timeOf(ms)), nowMs), chat);
  const { notBeforeMs, notAfterMs, applier } = proposal.grants ?? {};
  const counts = reader.countsOf(proposal);
  const progress = counts.map((count) => count.progress);
  const what = changesText(proposal, changes, n, reader);
  const text = [
    say`${proposalText(proposal, n)} ${status ?? eventType}${cause === undefined ? '' : say`, because ${cause}`}: ${what}.${statementsOf(proposal)}`,
    ...(terms === '' ? [] : [words(`Terms: ${terms}.`)]),
    words(`Votes: ${progressText(proposal, progress, chat)}.`),
    ...(eventType === 'rejected' ? objectionOf(proposal, n) : []),
    nextStep(proposal, command(run), url),
  ];
  return {
    text: joined(text, ' '),
    awaited: state === 'OPEN' || eventType === 'unopposed' ? calledFor(reader, proposal) : [],
    teams,
    data: {
      id,
      title: titlesOf(proposal).join(', '),
      summary: summaryOf(proposal, changes),
      reason,
      ...(source !== undefined && { source: { ...source } }),
      changes: cluster === '' ? proposal.config.length : proposal.changeCount,
      author: proposal.requester.user,
      cluster,
      deadline,
      ...(notBeforeMs !== undefined && { notBefore: timeOf(notBeforeMs) }),
      ...(notAfterMs !== undefined && { notAfter: timeOf(notAfterMs) }),
      ...(applier !== undefined && { applier }),
      votes: counts.map(({ progress: _progress, ...count }) => count),
      progress: progressText(proposal, progress),
      command: run,
      ...(url !== undefined && { votingUrl: url }),
    },
  };
}

/** `proposal/4 by alice`. For a refused request that nobody has claimed, only the cluster states who sent it. */
export function proposalText({ id, origin, requester, claims }: Proposal, n: Naming): Sentence {
  const { user, org, member } = requester;
  if (origin === 'refusal' && claims.length === 0) return say`proposal/${id} (requested by user ${named(user)})`;
  const authors = origin !== 'refusal' && org !== null && member !== null ? [{ org, member }] : claims;
  return say`proposal/${id} by ${
    authors.length === 0
      ? named(user)
      : joined(
          authors.map((author) => personText(author, n)),
          ', ',
        )
  }`;
}

function objectionOf(proposal: Proposal, n: Naming): readonly Sentence[] {
  const last = currentVotes(proposal).findLast(
    ({ choice, reason, frozen }) => choice === 'reject' && frozen !== true && reason.trim() !== '',
  );
  return last === undefined ? [] : [say`${personText(last, n)} wrote: "${last.reason.trim()}".`];
}

/** No sign follows the link, because a chat could take it for a part of the address. */
function nextStep(proposal: Proposal, step: Sentence, url: string | undefined): Sentence {
  const ways = url === undefined ? undefined : say`with a passkey at ${chatLink(url)} or run: ${step}`;
  if (proposal.state !== 'OPEN' || !awaitsClaim(proposal)) return ways ? say`Vote ${ways}` : say`Run: ${step}`;
  const verb = lacksReason(proposal) && proposal.requester.member !== null ? 'approve' : 'claim';
  const first = `kubectl chain ${verb} proposal/${proposal.id}${lacksReason(proposal) ? ' --reason TEXT' : ''}`;
  return say`Its author must first run: ${command(first)}. Then ${ways ? say`vote ${ways}` : say`run: ${step}`}`;
}
