import { toBase64 } from '../../../../src/codec/index.ts';
import { cometChainId, cometVoteBytes, PRECOMMIT, type CometVote } from '../../../../src/ledger/cometbft/vote.ts';
import type { CometNode } from '../../../../src/modules/engine/types.ts';
import type { Signer } from '../../../../src/ports/crypto.ts';
import type { ValidatorId } from '../../../../src/types/brand.ts';
import type { EngineName } from '../../../../src/types/chain.ts';
import { hashOf, signerOf, validatorOf, type TestChain } from '../../state-machine/test-chain.ts';
import { decide, ids } from '../committee/set-changes.ts';

/** Reports and moves of a chain in one process. On CometBFT it goes on making blocks, with certificates of algorithm 2. */

export function cometNode(node: string, more: Partial<CometNode> = {}): CometNode {
  const nodeId = hashOf(node).slice(0, 40);
  return { nodeId, addresses: [`${nodeId}@${node}.example:26656`], voteKeyIn: 'node', ...more };
}

export function reportOf(chain: TestChain, node: string, cometbft: CometNode | null = cometNode(node)) {
  const { voteKey } = chain.app.validators().find(({ id }) => id === node) ?? validatorOf(node);
  const { height } = chain.app.info();
  return { kind: 'engine-ready' as const, node: node as ValidatorId, height, voteKey, cometbft };
}

/** All in one block. */
export function report(chain: TestChain, nodes: readonly string[] = ids(chain)): TestChain {
  chain.block(...nodes.map((node) => chain.sign(reportOf(chain, node))));
  return chain;
}

export const moveOf = (chain: TestChain, engine: EngineName) => ({
  type: 'engine-set' as const,
  engine,
  period: chain.app.enginePeriods().length,
});

export const move = (chain: TestChain, engine: EngineName): string =>
  decide(chain, [moveOf(chain, engine)], ids(chain));

export function onCometBft(chain: TestChain): TestChain {
  const result = move(report(chain), 'cometbft');
  if (result !== 'EXECUTED') throw new Error(`the move to CometBFT ended as ${result}`);
  return chain;
}

/** A precommit of gamma for the block with this name, or for none, at the next height of CometBFT. */
export function cometVoteOf(
  chain: TestChain,
  block: string | null,
  more: Partial<CometVote> = {},
  signer: Signer = signerOf('gamma vote'),
): { readonly bytes: string; readonly signature: string } {
  const { fromHeight = 2, height = 2 } = chain.app.info().comet ?? {};
  const bytes = cometVoteBytes({
    type: PRECOMMIT,
    height,
    round: 0,
    block: block === null ? null : { hash: hashOf(block), partsTotal: 1, partsHash: hashOf('parts') },
    time: { seconds: 1_760_000_000, nanos: 0 },
    chainId: cometChainId(chain.app.genesisHash, fromHeight),
    ...more,
  });
  return { bytes: toBase64(bytes), signature: toBase64(signer.sign(bytes)) };
}
