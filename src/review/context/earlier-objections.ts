/** Ballots against the same change in other proposals. The chain links only those that ended their proposal, so we search the recent ones. */
import { timeOf } from '../../client/time-text.ts';
import { counted, someOf } from '../../codec/english.ts';
import { nativeBackend } from '../../crypto/index.ts';
import { currentVotes } from '../../governance/progress/later-votes.ts';
import { objectHash } from '../../modules/proposals/review-hashes.ts';
import { targetsKey } from '../../modules/proposals/state-keys.ts';
import type { Proposal, Vote } from '../../modules/proposals/types.ts';
import { moment, named, say, words, type Text } from '../../text/sentence.ts';
import { mapConcurrently, READ_AT_ONCE_MAX } from '../chain/concurrency.ts';
import { documentsBy } from '../chain/state-documents.ts';
import type { Remark } from '../remark.ts';
import {
  agreeAgainst,
  pathsOverlap,
  comparableChange,
  comparableConfig,
  LIKENESS,
  likenessOf,
  type Comparable,
} from './likeness.ts';
import { memberName, RECENT_MS, type OtherProposals } from './other-proposals.ts';
import { isObjection, quotedReason, wasRejected } from './rejections.ts';
import type { Focus } from './subject.ts';

const SHOWN_MAX = 5;

/** A change of ours, and the most similar one that somebody has voted against. */
interface Match {
  readonly ours: Comparable;
  readonly theirs: Comparable;
  readonly likeness: number;
}

interface Objection extends Match {
  /** The proposal that has the ballot. */
  readonly proposal: Proposal;
  readonly vote: Vote;
  /** Voters have since approved a similar change, which may or may not have met the objection. */
  readonly isAnswered?: boolean;
}

interface Listed {
  readonly proposal: Proposal;
  /** Undefined if no node has the list of its changes. */
  readonly changes: readonly Comparable[] | undefined;
}

export async function earlierObjections(others: OtherProposals, focus: Focus, nowMs: number): Promise<Remark[]> {
  const ours = [...focus.changes.map(({ change }) => comparableChange(change)), ...focus.config.map(comparableConfig)];
  if (ours.length === 0) return [];
  const { searched, gaveUp, readAll } = await search(others, focus, nowMs);
  const isCandidate = ({ id, cluster }: Proposal): boolean => cluster === focus.cluster && !focus.own.includes(id);
  const byId = new Map(searched.map((proposal) => [proposal.id, proposal]));
  // The parts of a release are decided together, so a ballot on one of them is about all.
  const ballotsOn = ({ id, release }: Proposal) =>
    (release?.proposals ?? [id])
      .flatMap((part) => byId.get(part) ?? [])
      .flatMap((proposal) => currentVotes(proposal).flatMap((vote) => (isObjection(vote) ? { proposal, vote } : [])));
  const opposed = await listed(
    others,
    searched.filter((one) => isCandidate(one) && ballotsOn(one).length > 0),
  );
  const found = opposed.flatMap(({ proposal, changes = [] }) =>
    matchesOf(ours, changes).flatMap((match) => ballotsOn(proposal).map((ballot) => ({ ...match, ...ballot }))),
  );
  // Any later approval may settle an objection, and no list has those.
  const standing =
    found.length === 0 ? [] : await withoutSettled(others, focus, found, (await readAll()).filter(isCandidate));
  const unread = opposed.flatMap(({ proposal, changes }) => (changes ? [] : `proposal/${proposal.id}`));
  const lost = say`the changes of ${someOf(unread)} cannot be read, so the objections there were not compared`;
  return [...remarksOn(standing, ours.length > 1), ...gaveUp, ...(unread.length > 0 ? [unchecked(lost)] : [])];
}

const unchecked = (text: Text): Remark => ({ kind: 'objections-unchecked', level: 'unchecked', text });

/** A proposal that has ended is compared only with those before it, so that its review does not change afterwards. */
async function search(others: OtherProposals, { proposal, isLive }: Focus, nowMs: number) {
  const ended = isLive ? undefined : proposal;
  const sinceMs = (ended?.openedMs ?? nowMs) - RECENT_MS;
  const [live, { found, isComplete }, linked] = await Promise.all([
    ended ? [] : others.live(),
    others.contestedSince(sinceMs, ended?.id),
    others.load(proposal?.rejections ?? []),
  ]);
  const withRecent = (recent: readonly Proposal[]): readonly Proposal[] => [
    ...new Map([...live, ...recent, ...found, ...linked].map((one) => [one.id, one])).values(),
  ];
  const readAll = async () => withRecent((await others.since(sinceMs, ended?.id)).found);
  const oldest = moment(timeOf(found.at(-1)?.openedMs ?? nowMs));
  const text = say`the search for earlier objections is incomplete: it read ${counted(found.length, 'proposal')}, back to ${oldest}`;
  return { searched: withRecent([]), readAll, gaveUp: isComplete ? [] : [unchecked(text)] };
}

const listed = (others: OtherProposals, proposals: readonly Proposal[]): Promise<readonly Listed[]> =>
  mapConcurrently(proposals, READ_AT_ONCE_MAX, async (proposal) => ({
    proposal,
    changes: (await others.changesOf(proposal))?.map(comparableChange).concat(proposal.config.map(comparableConfig)),
  }));

function matchesOf(own: readonly Comparable[], changes: readonly Comparable[]): readonly Match[] {
  const byKey = Map.groupBy(changes, ({ key }) => key);
  return own.flatMap((ours) =>
    (byKey.get(ours.key) ?? []).map((theirs) => ({ ours, theirs, likeness: likenessOf(ours, theirs) })),
  );
}

/** The record of the last vote in favour, if the proposal is approved. */
const approvedAt = ({ state, stop, votes }: Proposal): number =>
  (state === 'APPROVED' || state === 'EXECUTED') && stop === undefined
    ? Math.max(-1, ...votes.flatMap(({ choice, leaf }) => (choice === 'approve' ? leaf : [])))
    : -1;

/**
 * Only a later approval of the opposed change settles an objection to the fields that ours changes. Otherwise an author could bury it under a harmless
 * change. An objection to other fields is dropped once voters have decided on the object again.
 */
async function withoutSettled(
  others: OtherProposals,
  focus: Focus,
  found: readonly Objection[],
  candidates: readonly Proposal[],
): Promise<readonly Objection[]> {
  const first = found.reduce((oldest, { vote }) => Math.min(oldest, vote.leaf), Infinity);
  const later = candidates.filter((one) => approvedAt(one) > first);
  const objects = new Set(focus.changes.map(({ change }) => objectHash(nativeBackend.sha256, change.attributes)));
  // The targets in the state spare us the list of each unrelated approval.
  const targets = await documentsBy(others.reader, focus.cluster === '' ? [] : later, ({ id }) => targetsKey(id));
  const approvals = await listed(
    others,
    later.filter((one) => targets.get(one)?.some(({ object, generated }) => generated ?? objects.has(object)) ?? true),
  );
  return found.flatMap((objection) => {
    const { vote, ours, theirs, likeness } = objection;
    const approved = approvals
      .flatMap(({ proposal, changes = [] }) => (approvedAt(proposal) > vote.leaf ? changes : []))
      .filter(({ key }) => key === theirs.key);
    const settles = (one: Comparable): boolean =>
      likeness === LIKENESS.sameThing || likenessOf(one, theirs) === LIKENESS.same;
    if (approved.some(settles)) return [];
    const touches = ({ paths }: Comparable, path: string): boolean => paths.some((one) => pathsOverlap(one, path));
    const disputed = ours.paths.filter((path) => touches(theirs, path));
    const answers = (one: Comparable): boolean =>
      disputed.every((path) => touches(one, path)) && !agreeAgainst(ours, theirs, one);
    return { ...objection, isAnswered: likeness !== LIKENESS.same && approved.some(answers) };
  });
}

/** One remark for each ballot, the closest and newest first. */
function remarksOn(objections: readonly Objection[], isBundle: boolean): readonly Remark[] {
  const sorted = objections.toSorted(
    (a, b) => b.likeness - a.likeness || Number(a.isAnswered) - Number(b.isAnswered) || b.vote.leaf - a.vote.leaf,
  );
  const ballots = [...Map.groupBy(sorted, ({ vote }) => vote.leaf).values()];
  const shown = ballots.slice(0, SHOWN_MAX).map((same) => remarkOn(same, isBundle));
  const rest = ballots.slice(SHOWN_MAX).map(([one]) => `proposal/${one?.proposal.id}`);
  if (rest.length === 0) return shown;
  const text = say`${counted(rest.length, 'more objection')} in ${someOf([...new Set(rest)])}`;
  return [...shown, { kind: 'more-objections', level: shown.at(-1)?.level ?? 'note', text }];
}

function remarkOn(matches: readonly Objection[], isBundle: boolean): Remark {
  const { proposal, vote, likeness, isAnswered } = matches[0] as Objection;
  const names = named(someOf([...new Set(matches.flatMap((one) => (one.likeness === likeness ? one.ours.name : [])))]));
  const [kind, what] =
    likeness === LIKENESS.same
      ? ['earlier-objection', isBundle ? say`the same change of ${names}` : say`the same change`]
      : likeness === LIKENESS.sameParts
        ? ['similar-objection', say`a similar change of ${names}`]
        : ['objection-to-object', say`another change of ${names}`];
  const place = say`${what} in proposal/${proposal.id}`;
  const act = wasRejected(proposal) ? say`rejected ${place}` : say`voted against ${place} (${words(fateOf(proposal))})`;
  return {
    kind,
    level: likeness === LIKENESS.sameThing || isAnswered === true ? 'note' : 'warning',
    proposal: proposal.id,
    // The member's words come last, so that they cannot pass for ours.
    text: say`${memberName(proposal, vote.org, vote.member)} ${act}: ${quotedReason(vote.reason)}`,
  };
}

function fateOf({ state, stop, endCode }: Proposal): string {
  if (stop !== undefined) return 'stopped';
  // The chain calls a proposal REJECTED if its time for voting has run out.
  if (endCode === 'GOVERNANCE_VOTING_OVER') return 'expired';
  return state === 'OPEN' ? 'still open' : state.toLowerCase();
}
