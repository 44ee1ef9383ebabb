import type { ConsensusMessage } from '../types/consensus.ts';
import { retains, votesOf } from './height-state.ts';
import type { ConsensusState } from './state.ts';
import { hasQuorumFor, hasVote } from './vote-set.ts';

/**
 * Whether verifying this message is useful: false for messages that the core has or would drop. A vote beyond a quorum changes no decision, but it is
 * needed to detect a second vote of its signer. This function never decides anything; a message that is not verified is not delivered.
 */
export function isWorthVerifying(state: ConsensusState, message: ConsensusMessage): boolean {
  const h = state.current;
  if (h === null || state.halted !== null) return false;
  const height = message.kind === 'commit' ? message.certificate.height : message.height;
  if (height !== h.config.height)
    return message.kind === 'round-state' || message.kind === 'commit' || height > h.config.height;
  if (h.step === 'decided') return message.kind === 'round-state' || message.kind === 'commit';
  switch (message.kind) {
    case 'vote': {
      if (!retains(h, message.validator, message.round)) return false;
      const data = h.rounds.get(message.round);
      if (data === undefined) return true;
      return !hasVote(votesOf(data, message.type), message.validator, message.blockId);
    }
    case 'proposal': {
      if (!retains(h, message.validator, message.round)) return false;
      const held = h.rounds.get(message.round)?.proposal?.proposal;
      return held === undefined || held.blockId !== message.blockId || held.polRound !== message.polRound;
    }
    default:
      return true;
  }
}

/** The first prevote of another validator, for a value that has a quorum of them already. Only as evidence could it matter, if a second one follows. */
export function isSurplusPrevote({ current: h }: ConsensusState, message: ConsensusMessage): boolean {
  if (message.kind !== 'vote' || message.type !== 'prevote' || message.height !== h?.config.height) return false;
  const { round, validator, blockId } = message;
  const prevotes = h.rounds.get(round)?.prevotes;
  if (prevotes === undefined || validator === h.config.self) return false;
  return !prevotes.slots.has(validator) && hasQuorumFor(prevotes, blockId);
}
