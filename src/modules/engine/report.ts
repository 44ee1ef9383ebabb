import { canonicalText } from '../../codec/index.ts';
import { ChainError } from '../../errors/chain-error.ts';
import { addressProblem } from '../../ledger/genesis-rules.ts';
import type { ReadDocuments } from '../../execution/documents.ts';
import { done, type Execution, type Outcome } from '../../execution/execution.ts';
import type { SignerRule } from '../../execution/kind.ts';
import { listOf } from '../../execution/lists.ts';
import { byNode } from '../../execution/signers.ts';
import type { ValidatorId } from '../../types/brand.ts';
import type { Validator } from '../../types/chain.ts';
import { joinerKey, JOINERS_KEY } from '../committee/state-keys.ts';
import { newestSet } from '../committee/validators/validator-sets.ts';
import { cometNodeOf } from './periods.ts';
import { engineReportKey } from './state-keys.ts';
import type { CometNode, EngineReadyPayload } from './types.ts';

const joiners = (docs: ReadDocuments): readonly Validator[] =>
  listOf(docs, JOINERS_KEY).flatMap((org) => docs.get(joinerKey(org))?.validator ?? []);

const admitted = (docs: ReadDocuments): readonly Validator[] => [...newestSet(docs).validators, ...joiners(docs)];

/** CometBFT lets only reported nodes in, so a node reports before it becomes a validator. */
export const byNodeOrJoiner: SignerRule<EngineReadyPayload> = {
  isMember: false,
  find: (docs, validators, payload) => byNode.find(docs, [...validators, ...joiners(docs)], payload),
};

/** Of validators and joiners. */
export function cometNodes(docs: ReadDocuments): ReadonlyMap<ValidatorId, CometNode> {
  return new Map(
    admitted(docs).flatMap(({ id, org }) => {
      const node = cometNodeOf(docs, org);
      return node === undefined ? [] : [[id, node] as const];
    }),
  );
}

/** An id that another node has reported is not refused: whoever was first could keep its owner out. Throws LEDGER_ENGINE_REPORT. */
export function executeEngineReady(x: Execution, { node, height, voteKey, cometbft }: EngineReadyPayload): Outcome {
  const refuse = (reason: string): ChainError => new ChainError('LEDGER_ENGINE_REPORT', { node, reason });
  const validator = admitted(x.docs).find(({ id }) => id === node);
  if (validator?.voteKey !== voteKey) throw refuse('the vote key in the report is not the one registered for the node');
  const before = x.docs.get(engineReportKey(validator.org));
  if (before !== undefined && height < before.height)
    throw refuse(`it is older than the report recorded in block ${before.height}`);
  if (canonicalText(before?.cometbft ?? null) === canonicalText(cometbft))
    throw refuse('it is the same as the report that is already recorded');
  for (const address of cometbft?.addresses ?? [])
    if (addressProblem({ peerAddress: address.slice(address.indexOf('@') + 1), apiUrl: '' }) !== undefined)
      throw refuse(`${address} is not id@host:port`);
  x.docs.put(engineReportKey(validator.org), { height: x.height, cometbft });
  return done();
}
