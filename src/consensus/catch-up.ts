import type { RoundStateMessage, ValidatorIndex, Vote } from '../types/consensus.ts';
import { entryVotes, votesMessage } from './enter-round.ts';
import { newestPolka, roundData } from './height-state.ts';
import { roundNumber } from './rounds.ts';
import type { HeightState } from './state.ts';
import { broadcast, elapsedMs, emit, sendTo, trace, type Turn } from './turn.ts';
import { bitmapOf, isInBitmap } from './vote-set.ts';

/** A peer gets at most one answer in this time, so that questions cannot cost this node more and more work. */
const replyIntervalMs = 200;
/** The limit of a `votes` message on the wire (src/codec/consensus-wire.ts); the peer asks again for the rest. */
const votesOfMessageMax = 256;
/** Number of rounds in a bitmap: the current one and those before it, which may still lack votes. */
const bitmapRounds = 3;

export function roundStateOf(h: HeightState): RoundStateMessage {
  const rounds = [...h.rounds]
    .filter(([round]) => round <= h.round && round > h.round - bitmapRounds)
    .sort(([a], [b]) => b - a)
    .map(([round, { prevotes, precommits }]) => {
      return { round: roundNumber(round), prevotes: bitmapOf(prevotes), precommits: bitmapOf(precommits) };
    });
  return {
    kind: 'round-state',
    height: h.config.height,
    round: h.round,
    active: h.step !== 'idle',
    hasProposal: (h.rounds.get(h.round)?.proposal ?? null) !== null,
    rounds,
  };
}

/** Sends its own messages of the current round again, with a bitmap. A node without progress sends this to everybody. */
export function repeatOwnMessages(turn: Turn, h: HeightState): void {
  const { self } = h.config;
  if (self !== null) {
    const data = roundData(h, h.round);
    if (data.proposal?.proposal.validator === self) broadcast(turn, data.proposal.proposal);
    for (const set of [data.prevotes, data.precommits]) {
      const vote = set.slots.get(self);
      if (vote !== undefined) broadcast(turn, vote);
    }
  }
  broadcast(turn, roundStateOf(h));
}

/** A peer of the same height: send the proposal and votes that it lacks, and those that let it enter this round. */
export function answerRoundState(
  turn: Turn,
  h: HeightState,
  asked: RoundStateMessage,
  from: ValidatorIndex | null,
): void {
  if (from === null || from === h.config.self || h.step === 'idle' || !mayReply(turn, h, from)) return;
  const votes = new Set<Vote>(asked.round < h.round ? entryVotes(h, h.round) : []);
  for (const { round, prevotes, precommits } of asked.rounds) {
    const data = h.rounds.get(round);
    if (data === undefined) continue;
    for (const vote of [...missing(data.prevotes.slots, prevotes), ...missing(data.precommits.slots, precommits)])
      votes.add(vote);
  }
  // A peer that has not begun, or is in another round, tells nothing about which votes of this round it has.
  if (!asked.rounds.some((each) => each.round === h.round)) {
    const mine = roundData(h, h.round);
    for (const vote of [...mine.prevotes.slots.values(), ...mine.precommits.slots.values()]) votes.add(vote);
  }
  const proposal = h.rounds.get(asked.round)?.proposal?.proposal;
  if (!asked.hasProposal && proposal !== undefined) sendTo(turn, from, proposal);
  const polka = newestPolka(h);
  if (votes.size === 0 && polka === null) return;
  trace(turn, 'catch-up');
  sendTo(turn, from, votesMessage(h, [...votes].slice(0, votesOfMessageMax), polka));
}

/** A peer of an earlier height: send the certificate of the last one, or this node's height, so that the peer asks for a sync. */
export function answerBehind(turn: Turn, h: HeightState, asked: RoundStateMessage, from: ValidatorIndex | null): void {
  if (from === null || !mayReply(turn, h, from)) return;
  const last = turn.state.lastCertificate;
  trace(turn, 'catch-up');
  if (last !== null && last.height === asked.height) sendTo(turn, from, { kind: 'commit', certificate: last });
  else sendTo(turn, from, roundStateOf(h));
}

/** Peers are ahead: the shell pulls blocks with their certificates. */
export function askSync(turn: Turn, h: HeightState, from: ValidatorIndex | null): void {
  turn.state.syncAsked = Math.max(turn.state.syncAsked, h.ahead);
  trace(turn, 'sync');
  emit(turn, { type: 'request-sync', height: h.ahead, from });
}

function mayReply(turn: Turn, h: HeightState, to: ValidatorIndex): boolean {
  const last = h.replies.get(to);
  if (last !== undefined && elapsedMs(turn, last) < replyIntervalMs) return false;
  h.replies.set(to, turn.nowMs);
  return true;
}

function missing(slots: ReadonlyMap<ValidatorIndex, Vote>, held: number): Vote[] {
  return [...slots.values()].filter((vote) => !isInBitmap(held, vote.validator));
}
