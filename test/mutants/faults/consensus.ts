import type { Fault } from '../fault.ts';

const quorum = 'test/unit/consensus/quorum.test.ts';
const transcripts = 'test/datadriven/consensus.test.ts';
const signer = 'test/unit/consensus/signer.test.ts';
const verify = 'test/unit/consensus/verify.test.ts';
const signBytes = 'test/unit/consensus/sign-bytes.test.ts';

/** Mistakes that other engines made, and mistakes that the paper warns about. */
export const consensusFaults: readonly Fault[] = [
  {
    fault: 'Exactly two thirds are taken for a quorum.',
    file: 'src/math/quorum.ts',
    find: '3 * votes > 2 * validators',
    replace: '3 * votes >= 2 * validators',
    test: quorum,
  },
  {
    fault: 'A second quorum of precommits in the same round goes unnoticed.',
    file: 'src/consensus/rules/precommits.ts',
    find: 'of quorumBlocks(precommits)) {',
    replace: 'of quorumBlocks(precommits).slice(0, 1)) {',
    test: transcripts,
  },
  {
    fault: 'A message is sent before the log records that it depends on are durable.',
    file: 'src/consensus/turn.ts',
    find: 'afterSeq: state.seq }',
    replace: 'afterSeq: 0 }',
    test: transcripts,
  },
  {
    fault: 'A restarted node signs again in a round that it had reserved.',
    file: 'src/consensus/reservation.ts',
    find: 'state.signed = forgotten;',
    replace: '',
    test: transcripts,
  },
  {
    fault: 'The signer signs a second, different message at the same position.',
    file: 'src/consensus/signer.ts',
    find: 'if (order <= 0) {',
    replace: 'if (order < 0) {',
    test: signer,
  },
  {
    fault: 'The signer forgets the round, so a vote is cast for an earlier round.',
    file: 'src/consensus/position.ts',
    find: 'a.height - b.height || a.round - b.round ||',
    replace: 'a.height - b.height ||',
    test: signer,
  },
  {
    fault: 'A re-proposal overrides every lock, whatever the round of its polka.',
    file: 'src/consensus/rules/propose-step.ts',
    find: '(h.lockedRound <= polRound || h.lockedBlock === blockId)',
    replace: 'h.lockedRound >= -1',
    test: transcripts,
  },
  {
    fault: 'A re-proposal with a polka of round 0 is prevoted without that polka.',
    file: 'src/consensus/rules/propose-step.ts',
    find: 'if (polRound >= 0 && !hasPolka',
    replace: 'if (polRound > 0 && !hasPolka',
    test: transcripts,
  },
  {
    fault: 'A lock of round 0 is taken for no lock.',
    file: 'src/consensus/rules/propose-step.ts',
    find: '(h.lockedRound === -1 || h.lockedBlock === blockId)',
    replace: '(h.lockedRound <= 0 || h.lockedBlock === blockId)',
    test: transcripts,
  },
  {
    fault: 'A nil quorum is taken for a quorum for a block.',
    file: 'src/consensus/vote-set.ts',
    find: 'if (key !== nilKey && isQuorum(',
    replace: 'if (isQuorum(',
    test: transcripts,
  },
  {
    fault: 'Votes of a minority count as a quorum of senders.',
    file: 'src/consensus/vote-set.ts',
    find: 'return isQuorum(set.slots.size, set.validators);',
    replace: 'return set.slots.size > 0;',
    test: transcripts,
  },
  {
    fault: 'After a restart the lock is forgotten.',
    file: 'src/consensus/restore.ts',
    find: 'h.lockedRound = record.round;',
    replace: '',
    test: transcripts,
  },
  {
    fault: 'A node whose log lost its end goes on signing.',
    file: 'src/consensus/restore.ts',
    find: 'state.observeThrough = position.height;',
    replace: '',
    test: signer,
  },
  {
    fault: 'A node that precommitted nil still locks when the polka comes late.',
    file: 'src/consensus/rules/prevotes.ts',
    find: "if (h.step === 'prevote') lockAndPrecommit",
    replace: "if (h.step !== 'idle') lockAndPrecommit",
    test: transcripts,
  },
  {
    fault: 'A precommit does not lock.',
    file: 'src/consensus/rules/prevotes.ts',
    find: 'h.lockedRound = round;',
    replace: '',
    test: transcripts,
  },
  {
    fault: 'A decided block is committed although it is invalid here.',
    file: 'src/consensus/rules/precommits.ts',
    find: 'if (verdict.ok !== true) {',
    replace: 'if (verdict.ok === undefined) {',
    test: transcripts,
  },
  {
    fault: 'The decision is not written before the next height.',
    file: 'src/consensus/rules/precommits.ts',
    find: "write(turn, { kind: 'decision', certificate: commit });",
    replace: '',
    test: transcripts,
  },
  {
    fault: 'A node counts its own precommit before it is on disk.',
    file: 'src/consensus/rules/precommits.ts',
    find: 'validator !== self || precommitSeq <= turn.state.durableSeq',
    replace: 'validator >= 0',
    test: transcripts,
  },
  {
    fault: 'A certificate counts one validator twice.',
    file: 'src/consensus/verify.ts',
    find: 'if (validator <= previous)',
    replace: 'if (validator < previous)',
    test: verify,
  },
  {
    fault: 'The chain is not part of what is signed.',
    file: 'src/consensus/sign-bytes.ts',
    find: 'writeHash(bytes, 27, chain);',
    replace: '',
    test: signBytes,
  },
];
