import type { EvidencePayload } from '../types.ts';
import { fromBase64 } from '../../../codec/index.ts';
import { ChainError } from '../../../errors/chain-error.ts';
import { validatorById } from '../../../execution/active-config.ts';
import { validatorsAt } from './validator-sets.ts';
import { putExpiring } from '../../../execution/expiry.ts';
import { done, type Execution, type Outcome } from '../../../execution/execution.ts';
import { cometChainId, readCometVote } from '../../../ledger/cometbft/vote.ts';
import { readSignedVote } from '../../../ledger/signed-vote.ts';
import type { VerifyEd25519 } from '../../../ports/crypto.ts';
import type { Validator } from '../../../types/chain.ts';
import { setAtComet } from '../../engine/heights.ts';
import { enginePeriods } from '../../engine/periods.ts';
import { STORE_KEY } from '../../store/state-keys.ts';
import { EQUIVOCATIONS_KEY, equivocationKey } from '../state-keys.ts';

/** The leaf stays forever. The state remembers the double signature for this time, so that it is not recorded again. */
const EQUIVOCATION_RETENTION_MS = 400 * 86_400_000;

/** A signed vote of either engine, or of the store. */
interface Vote {
  /** A validator signs once for each. Steps of different engines, or of different periods on CometBFT, never have the same name. */
  readonly step: string;
  /** Ours. For CometBFT's empty block after a change of the set, that of our next block. */
  readonly height: number;
  readonly inStore?: true;
  readonly content: string;
  /** With the keys at that height. A key may have been replaced since, but its old signatures still count. */
  readonly validators: readonly Validator[];
  /** A signature counts if one of these accepts it. */
  readonly rules: readonly VerifyEd25519[];
}

function embeddedVote({ chain, docs }: Execution, signed: Uint8Array): Vote | undefined {
  const vote = readSignedVote(signed);
  if (vote?.chain !== chain.hash) return undefined;
  const { height, round, type, content } = vote;
  const validators = validatorsAt(docs, height);
  return { step: `${height}/${round}/${type}`, height, content, validators, rules: [chain.verifyEd25519] };
}

/** Only in a period that a vote began, so never under the rules before it. */
function cometVote({ chain, docs }: Execution, signed: Uint8Array): Vote | undefined {
  const vote = readCometVote(signed);
  const period = enginePeriods(docs).find(({ fromHeight }) => cometChainId(chain.hash, fromHeight) === vote?.chainId);
  if (vote === undefined || period === undefined) return undefined;
  const { height, round, type, content } = vote;
  const set = setAtComet(docs, { fromHeight: period.fromHeight, height });
  if (set === undefined) return undefined;
  const step = `cometbft-${period.fromHeight}/${height}/${round}/${type}`;
  const rules = [chain.verifyEd25519, chain.verifyZip215];
  return { step, height: height - set.n, content, validators: set.validators, rules };
}

/** The state does not know who decided which height of the store, so only the present keys count. */
function storeVote({ chain, docs, validators }: Execution, signed: Uint8Array): Vote | undefined {
  const vote = readSignedVote(signed);
  if (vote === undefined || vote.chain !== docs.get(STORE_KEY)?.chain) return undefined;
  const { height, round, type, content } = vote;
  const step = `store/${height}/${round}/${type}`;
  return { step, height, inStore: true, content, validators, rules: [chain.verifyEd25519] };
}

/** Two conflicting signatures of one validator for one step, verified. Throws LEDGER_EVIDENCE. */
export function executeEvidence(x: Execution, { validator, first, second }: EvidencePayload): Outcome {
  const refuse = (reason: string): ChainError => new ChainError('LEDGER_EVIDENCE', { validator, reason });
  const [a, b] = [first, second].map(({ bytes, signature }): Vote => {
    const signed = fromBase64(bytes);
    const vote = embeddedVote(x, signed) ?? cometVote(x, signed) ?? storeVote(x, signed);
    if (vote === undefined) throw refuse('the bytes are not a vote on this chain');
    const { voteKey } = validatorById(vote.validators, validator);
    if (!vote.rules.some((verify) => verify(voteKey, signed, fromBase64(signature))))
      throw refuse('a signature is invalid');
    return vote;
  }) as [Vote, Vote];
  if (a.step !== b.step) throw refuse('the votes are for different steps');
  if (a.content === b.content) throw refuse('the votes do not conflict');
  const key = equivocationKey(validator, a.step);
  if (x.docs.get(key) !== undefined) throw refuse('it is already recorded');
  putExpiring(x, key, { untilMs: x.timeMs + EQUIVOCATION_RETENTION_MS });
  const all = x.docs.get(EQUIVOCATIONS_KEY) ?? {};
  x.docs.put(EQUIVOCATIONS_KEY, {
    ...all,
    [validator]: {
      count: (all[validator]?.count ?? 0) + 1,
      signedHeight: a.height,
      height: x.height,
      ...(a.inStore && { inStore: true }),
    },
  });
  return done();
}
