import { entry } from '../define.ts';

export const consensusErrors = {
  STATE_DIVERGENCE: entry<{ height: number; blockId: string; detail: string }>(
    503,
    (p) =>
      `the validators committed block ${p.blockId} at height ${p.height}, but this node finds it invalid: ${p.detail}`,
    'The node has stopped signing, because its results differ from those of the other nodes. Keep its data directory, run `chain-node fsck`, compare versions with the other organisations, then sync into a new directory.',
  ),
  CONSENSUS_FORK: entry<{ height: number; decided: string; other: string }>(
    503,
    (p) => `the chain forked at height ${p.height}: both ${p.decided} and ${p.other} have a quorum of precommits`,
    'More than a third of the validators signed both blocks. Stop all changes and keep all data directories; the two certificates show who signed both.',
  ),
  CONSENSUS_MESSAGE_INVALID: entry<{ kind: string; reason: string }>(
    400,
    (p) => `invalid consensus ${p.kind}: ${p.reason}`,
    'The sender is faulty or runs another release. The node closed the connection.',
  ),
  CONSENSUS_SIGNATURE_INVALID: entry<{ kind: string; validator: number; height: number; round: number }>(
    400,
    (p) => `invalid signature of validator ${p.validator} on a ${p.kind} at height ${p.height}, round ${p.round}`,
    'The sender is faulty, uses a key that is not registered, or belongs to another chain.',
  ),
  CONSENSUS_CERTIFICATE_INVALID: entry<{ height: number; round: number; reason: string }>(
    400,
    (p) => `invalid certificate for height ${p.height}, round ${p.round}: ${p.reason}`,
    'A certificate needs valid signatures from more than two thirds of the validators at that height, one from each, in sorted order.',
  ),
  CONSENSUS_CONFIG_INVALID: entry<{ reason: string }>(
    500,
    (p) => `consensus cannot start: ${p.reason}`,
    'Check the validator set and the parameters of this height.',
  ),
} as const;
