import type { ChainReader } from '../../../client/reader.ts';
import { isChainError, type ChainError } from '../../../errors/chain-error.ts';
import { faultyMax } from '../../../math/quorum.ts';
import { checkMove } from '../../../modules/engine/move.ts';
import { EMBEDDED_VALIDATORS_MAX } from '../../../schema/limits.ts';
import type { EngineName } from '../../../types/chain.ts';
import { evaluateOnState } from '../../chain/state-documents.ts';
import { when, yamlDiff, type ChangeOf, type PartialReview } from '../change-review.ts';
import type { ReviewContext } from '../review-context.ts';
import { nextHeight, readEngine } from './engine-state.ts';

/** What a move costs, and what it changes besides the engine. */
export const EFFECTS_OF_MOVE: Readonly<Record<EngineName, Required<Pick<PartialReview, 'weakenings' | 'notes'>>>> = {
  cometbft: {
    weakenings: ['a faulty node can backdate a block that it proposes, as far as the time of the previous block'],
    notes: [
      'each node runs a second process, which needs a port and stores a second copy of every block',
      "a single change takes longer, and the chain waits for a timeout whenever it is a stopped validator's turn to propose a block",
      'moving back needs a vote, so it is impossible while the chain is halted',
    ],
  },
  embedded: {
    weakenings: ['nodes sign with their own vote keys: remote signers and sentries are no longer used'],
    notes: [`the chain can have at most ${EMBEDDED_VALIDATORS_MAX} organisations`],
  },
};

/** The error with which the move would fail now. */
export function refusalOfMove(reader: Pick<ChainReader, 'state'>, engine: EngineName): Promise<ChainError | undefined> {
  return evaluateOnState(reader, (docs) => {
    try {
      checkMove(docs, engine, nextHeight(docs));
      return undefined;
    } catch (error) {
      if (isChainError(error)) return error;
      throw error;
    }
  });
}

export async function reviewEngine(context: ReviewContext, change: ChangeOf<'engine-set'>): Promise<PartialReview> {
  const { engine, period } = change;
  const before = { engine: engine === 'cometbft' ? 'embedded' : 'cometbft', period: period - 1 };
  const notReady = context.proposal?.notReady ?? [];
  return {
    ...EFFECTS_OF_MOVE[engine],
    warnings: context.isPending
      ? await presentWarnings(context.sources.reader, change)
      : when(notReady.length > 0, `when the move was due, these validators were not ready: ${notReady.join(', ')}`),
    diff: yamlDiff(before, { engine, period }),
  };
}

async function presentWarnings(
  reader: Pick<ChainReader, 'state'>,
  { engine, period }: ChangeOf<'engine-set'>,
): Promise<readonly string[]> {
  const { periods, validators } = await readEngine(reader);
  if (period !== periods.length)
    return ['this proposal will fail: the chain has changed engines since it was proposed'];
  const refusal = await refusalOfMove(reader, engine);
  if (refusal !== undefined) return [`the move would fail now: ${refusal.message}`];
  const missing = validators.flatMap(({ org, obstacles }) =>
    when(obstacles[engine] !== null, `${org} ${obstacles[engine]}: after the move it counts as a failed node`),
  );
  const margin =
    'just enough validators for a quorum are ready: if one more node fails, or has wrongly reported that it is ready, the chain halts until that node is fixed';
  return [...missing, ...when(missing.length === faultyMax(validators.length), margin)];
}
