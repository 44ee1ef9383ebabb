import type { Certificate } from '../types/chain.ts';
import type { ConsensusMessage, Proposal, SignedPosition, Vote } from '../types/consensus.ts';
import { comparePositions, positionOf } from './position.ts';
import type { ConsensusState } from './state.ts';

/**
 * Whether a verified message of the current height contains a signature of this node's key that this node did not make: one above its last signed
 * position, which it remembers over every restart, or one at that position with other content. Then a second process signs with this key, or this
 * data directory is an old copy. Always false for heights that are only observed, because there the node does not know what it signed.
 */
export function showsKeyElsewhere(state: ConsensusState, message: ConsensusMessage): boolean {
  const config = state.current?.config;
  if (config === undefined || config.self === null || state.core.sign === null) return false;
  if (config.observe || config.height <= state.observeThrough) return false;
  switch (message.kind) {
    case 'vote':
    case 'proposal':
      return message.height === config.height && message.validator === config.self && isForeign(state, message);
    case 'votes':
      return message.votes.some((vote) => showsKeyElsewhere(state, vote));
    case 'commit':
      return message.certificate.height === config.height && holdsForeign(state, message.certificate, config.self);
    default:
      return false;
  }
}

/**
 * The same check for the certificate of a fetched block, which may be far above the current height; `self` is the index of this node in the set of
 * that height. This finds signatures that an old copy of the data directory does not know of.
 */
export function holdsForeign(state: ConsensusState, certificate: Certificate, self: number | null): boolean {
  const { height, round, blockId, signatures } = certificate;
  if (self === null || state.core.sign === null || height <= state.observeThrough) return false;
  const isSigned = signatures.some(({ validator }) => validator === self);
  return isSigned && isForeignAt(state, { height, round, step: 3 }, blockId);
}

function isForeign(state: ConsensusState, message: Proposal | Vote): boolean {
  return isForeignAt(state, positionOf(message), message.blockId);
}

function isForeignAt(state: ConsensusState, at: SignedPosition, blockId: string | null): boolean {
  const { signed, signedMessage, droppedThrough } = state;
  if (at.height <= droppedThrough) return false;
  const order = comparePositions(at, signed);
  return order > 0 || (order === 0 && signedMessage !== null && signedMessage.blockId !== blockId);
}
