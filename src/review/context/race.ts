/** For whoever has lost a race: whose change came first, and what to do now. */
import type { ChainReader } from '../../client/reader.ts';
import { objectName } from '../../client/sentences/objects.ts';
import { ChainError } from '../../errors/chain-error.ts';
import { orUndefined } from '../../errors/or-undefined.ts';
import type { Proposal } from '../../modules/proposals/types.ts';
import { named, say, words, type Text } from '../../text/sentence.ts';
import { inline } from '../../text/terminal.ts';
import type { ChangeAttributes } from '../../types/change.ts';
import { isWriteTo } from '../records/latest-change.ts';
import type { Remark } from '../remark.ts';
import { writesAfter, type LaterWrite } from './later-writes.ts';
import { comparableConfig } from './likeness.ts';
import { OtherProposals, proposalBy, RECENT_MS } from './other-proposals.ts';
import { endedError, whyEnded } from './rejections.ts';
import { containersOf, empties } from './rivals.ts';

/** Running the same command again would propose to undo the change that won. */
export const RACE_REMEDY = 'Check that your change keeps what the other one did, and then propose it again.';

interface Winner {
  /** For example "proposal/7 by bob changed configmap shop/flags first". */
  readonly text: Text;
  /** Absent if the change needed no vote. */
  readonly proposal?: number;
}

/**
 * The write to one of these objects that came after the oldest of the proposals was opened. It only adds to another message, so it is undefined if the log
 * cannot be read.
 */
export function whoCameFirst(
  reader: ChainReader,
  losers: readonly Proposal[],
  objects?: readonly ChangeAttributes[],
): Promise<Winner | undefined> {
  const [first] = losers;
  if (first === undefined) return Promise.resolve(undefined);
  const others = new OtherProposals(reader);
  return (first.kind === 'change' ? firstWrite(others, losers, objects) : firstVote(others, first)).catch(orUndefined);
}

async function firstWrite(
  others: OtherProposals,
  losers: readonly Proposal[],
  objects: readonly ChangeAttributes[] | undefined,
): Promise<Winner | undefined> {
  const places = objects ?? (await Promise.all(losers.map((one) => lostObjects(others, one)))).flat();
  const since = Math.min(...losers.map(({ openedLeaf }) => openedLeaf));
  const { writes } = await writesAfter(others.reader, [...places, ...places.flatMap(containersOf)], since);
  const voteOf = ({ basis }: LaterWrite): number | undefined => ('proposal' in basis ? basis.proposal : undefined);
  // A rollback names the approval that it restores, and Helm also makes free writes on its way.
  const isOwn = (write: LaterWrite): boolean =>
    write.basis.kind === 'free'
      ? places.some(({ user }) => user === write.attributes.user)
      : losers.some(({ id }) => id === voteOf(write) || ('grant' in write.basis && write.basis.grant?.proposal === id));
  const isRelevant = ({ attributes, commitment }: LaterWrite): boolean =>
    commitment !== undefined &&
    attributes.subresource !== 'status' &&
    places.some((place) => isWriteTo(place)(attributes) || empties(attributes, place));
  // Votes and emergencies outdate an approval. A scaling, or a write that needs no votes, does so only in special cases.
  const rankOf = ({ basis, attributes }: LaterWrite): number =>
    2 * Number(basis.kind === 'free') + Number(attributes.subresource !== '');
  const [write] = writes
    .filter((one) => isRelevant(one) && !isOwn(one))
    .toSorted((a, b) => rankOf(a) - rankOf(b) || a.record - b.record);
  if (write === undefined) return undefined;
  const { attributes, record } = write;
  const [proposal] = await others.load([voteOf(write) ?? []].flat());
  const object = named(objectName(attributes));
  const act = attributes.operation === 'DELETE' ? say`deleted ${object} first` : say`changed ${object} first`;
  return proposal === undefined
    ? { text: say`${named(attributes.user)} ${act}, in record ${record}` }
    : { text: say`${proposalBy(proposal)} ${act}`, proposal: proposal.id };
}

async function lostObjects(others: OtherProposals, proposal: Proposal): Promise<readonly ChangeAttributes[]> {
  const changes = (await others.changesOf(proposal)) ?? [];
  return changes.filter((_, i) => proposal.overtaken?.includes(i) ?? true).map(({ attributes }) => attributes);
}

async function firstVote(others: OtherProposals, loser: Proposal): Promise<Winner | undefined> {
  const things = loser.config.map(comparableConfig);
  const thingOf = ({ config }: Proposal) =>
    things.find(({ key }) => config.some((one) => comparableConfig(one).key === key));
  const lastVote = ({ votes }: Proposal): number => Math.max(-1, ...votes.map(({ leaf }) => leaf));
  const { found } = await others.since(loser.openedMs - RECENT_MS);
  const executed = found
    .filter((one) => one.state === 'EXECUTED' && thingOf(one) !== undefined)
    .toSorted((a, b) => lastVote(a) - lastVote(b));
  // A vote that ended before the loser was proposed may have come into force only afterwards.
  const winner = executed.find((one) => lastVote(one) > loser.openedLeaf) ?? executed.at(-1);
  const name = winner && thingOf(winner)?.name;
  return winner && { text: say`${proposalBy(winner)} changed ${named(name ?? '')} first`, proposal: winner.id };
}

export const hasLostRace = ({ endCode }: Proposal): boolean =>
  endCode === 'GOVERNANCE_OBJECT_CHANGED' || endCode === 'GOVERNANCE_CONFIG_CONFLICT';

/** Undefined also if the proposal has ended for another reason than a lost race. */
export const winnerOver = async (reader: ChainReader, proposal: Proposal): Promise<Winner | undefined> =>
  hasLostRace(proposal) ? whoCameFirst(reader, [proposal]) : undefined;

export async function lostRaceRemarks(reader: ChainReader, proposal: Proposal | undefined): Promise<Remark[]> {
  const winner = proposal && (await winnerOver(reader, proposal));
  if (winner === undefined) return [];
  const text = say`this proposal no longer counts: ${winner.text}. ${words(RACE_REMEDY)}`;
  return [{ ...winner, kind: 'lost-race', level: 'warning', text }];
}

/** For a voter, and for `apply`: an approval of this proposal no longer counts. */
export async function overtakenError(reader: ChainReader, proposal: Proposal): Promise<ChainError> {
  const winner = await whoCameFirst(reader, [proposal]);
  const known = winner && { first: inline(winner.text), remedy: RACE_REMEDY };
  return new ChainError('GOVERNANCE_OBJECT_CHANGED', { proposal: proposal.id, ...known });
}

export const lostRaceError = (what: string, { text }: Winner): ChainError =>
  new ChainError('CLI_NOT_APPLIED', { reason: inline(say`${what}: ${text}`), remedy: RACE_REMEDY });

/** For an author who waits to apply a proposal that has ended. */
export async function notAppliedError(reader: ChainReader, proposal: Proposal): Promise<ChainError> {
  const winner = await winnerOver(reader, proposal);
  return winner === undefined ? endedError(proposal) : lostRaceError(whyEnded(proposal), winner);
}
