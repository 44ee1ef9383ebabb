import type { Hash } from '../../types/brand.ts';
import type { ChainParams } from '../../types/chain.ts';
import { askValidation } from '../blocks.ts';
import { roundData } from '../height-state.ts';
import type { BlockVerdict } from '../event.ts';
import { proposerOf } from '../proposer.ts';
import type { HeightState, ReceivedProposal } from '../state.ts';
import { trace, type Turn } from '../turn.ts';
import { hasQuorumFor, hasVote } from '../vote-set.ts';
import { castVote } from '../votes.ts';

/** L22 and L28: the prevote of this node for the first proposal of the round. */
export function prevoteProposal(turn: Turn, h: HeightState): boolean {
  const received = roundData(h, h.round).proposal;
  if (h.step !== 'propose' || received === null) return false;
  const { blockId, polRound } = received.proposal;
  // L28 without its polka waits for it, until timeoutPropose.
  if (polRound >= 0 && !hasPolka(h, polRound, blockId)) return false;
  const verdict = h.blocks.get(blockId)?.verdict ?? null;
  if (verdict === null) {
    askValidation(turn, h, blockId);
    return false;
  }
  if (polRound === -1) prevoteFresh(turn, h, received, verdict);
  else prevoteAgain(turn, h, received, verdict);
  return true;
}

/** L22-L26. The block's proposer must be the proposer of this round: a block of another one needs its polka. */
function prevoteFresh(turn: Turn, h: HeightState, received: ReceivedProposal, verdict: BlockVerdict): void {
  trace(turn, 'L22');
  const { blockId, validator } = received.proposal;
  const { config } = h;
  const acceptable =
    verdict.ok === true &&
    verdict.proposer === validator &&
    (validator === config.self ||
      isTimely(config.params, h.round, verdict.timeMs, received.receivedMs, config.lastBlockTimeMs)) &&
    (h.lockedRound === -1 || h.lockedBlock === blockId);
  prevote(turn, h, acceptable ? blockId : null);
}

/** L28-L33. A polka at or above the lock's round releases the lock. */
function prevoteAgain(turn: Turn, h: HeightState, received: ReceivedProposal, verdict: BlockVerdict): void {
  trace(turn, 'L28');
  const { blockId, polRound } = received.proposal;
  const acceptable = verdict.ok === true && (h.lockedRound <= polRound || h.lockedBlock === blockId);
  prevote(turn, h, acceptable ? blockId : null);
}

/** Nil immediately if the proposer cannot be reached; nil is always safe. */
export function prevoteNilWhenProposerIsDown(turn: Turn, h: HeightState): boolean {
  if (h.step !== 'propose' || roundData(h, h.round).proposal !== null) return false;
  const { height, validators, self } = h.config;
  const proposer = proposerOf(height, h.round, validators);
  if (proposer === self || !turn.state.down.has(proposer)) return false;
  trace(turn, 'proposer-down');
  prevote(turn, h, null);
  return true;
}

/** Nil immediately if the proposer has precommitted nil: it has forgotten whether it proposed, and will not propose again. */
export function prevoteNilWhenProposerHasForgotten(turn: Turn, h: HeightState): boolean {
  const { proposal, precommits } = roundData(h, h.round);
  if (h.step !== 'propose' || proposal !== null) return false;
  if (!hasVote(precommits, proposerOf(h.config.height, h.round, h.config.validators), null)) return false;
  trace(turn, 'proposer-forgot');
  prevote(turn, h, null);
  return true;
}

/** Also used by L57, where timeoutPropose ends the wait. */
export function prevote(turn: Turn, h: HeightState, blockId: Hash | null): void {
  h.step = 'prevote';
  castVote(turn, h, 'prevote', blockId);
}

function hasPolka(h: HeightState, round: number, blockId: Hash): boolean {
  if (h.polkas.get(round)?.blockId === blockId) return true;
  const data = h.rounds.get(round);
  return data !== undefined && hasQuorumFor(data.prevotes, blockId);
}

/**
 * Proposer-based timestamps: whether a fresh proposal received at `receivedMs` may have the time `blockTimeMs`. Checked only when prevoting a fresh
 * proposal, never during sync or for a block that has a polka. Exactly last + 1 ms is always timely, so wrong clocks can slow the chain but never
 * stop it.
 */
export function isTimely(
  params: ChainParams,
  round: number,
  blockTimeMs: number,
  receivedMs: number,
  lastBlockTimeMs: number,
): boolean {
  if (blockTimeMs === lastBlockTimeMs + 1) return true;
  const ageMs = receivedMs - blockTimeMs;
  const delayMs = Math.min(params.messageDelayMs * 1.1 ** round, params.timeoutMaxMs);
  return ageMs >= -params.precisionMs && ageMs <= params.precisionMs + delayMs;
}
