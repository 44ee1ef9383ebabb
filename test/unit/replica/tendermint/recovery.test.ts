import { describe, expect, it } from 'vitest';
import { encodeBlock } from '../../../../src/ledger/index.ts';
import type { ExecutedBlock } from '../../../../src/ports/application.ts';
import { recoverBlocks } from '../../../../src/replica/tendermint/recovery.ts';
import type { Certificate } from '../../../../src/types/chain.ts';
import type { LoggedRecord } from '../../../../src/codec/consensus-wal.ts';
import { quietLogger } from '../../../sim/world/quiet.ts';
import { alone, TestChain } from '../../state-machine/test-chain.ts';

/** Three blocks as a node logged them, and another node with the same genesis whose store has none of them. */
function logged() {
  const chain = alone();
  const blocks = [chain.ready().blocks[0]!];
  const certificates = [chain.certificate];
  for (let more = 0; more < 2; more += 1) {
    blocks.push(chain.block());
    certificates.push(chain.certificate);
  }
  const body = ({ block, blockId }: ExecutedBlock): LoggedRecord => ({
    record: { kind: 'block', height: block.header.height, blockId },
    body: encodeBlock(block),
  });
  const decision = (certificate: Certificate): LoggedRecord => ({
    record: { kind: 'decision', certificate },
    body: null,
  });
  return { blocks, bodies: blocks.map(body), decisions: certificates.map(decision), empty: alone(chain.genesis) };
}

async function recover(node: TestChain, records: readonly LoggedRecord[]) {
  const kept: string[] = [];
  await recoverBlocks({ records } as Parameters<typeof recoverBlocks>[0], {
    app: node.app,
    apply: async (executed) => {
      node.source.write(executed.writes);
      node.app.commit(executed);
    },
    keep: (blockId) => kept.push(blockId),
    log: quietLogger,
  });
  return { height: node.app.info().height, blockId: node.app.info().blockId, kept };
}

describe('P3 a node that ended before its store had the blocks that it knew as decided', () => {
  it('applies them again from its log', async () => {
    const { blocks, bodies, decisions, empty } = logged();
    const recovered = await recover(empty, [...bodies, ...decisions]);
    expect(recovered).toEqual({ height: 3, blockId: blocks[2]?.blockId, kept: [] });
  });

  it('keeps a block that is not decided, and applies nothing above a block that is not in the log', async () => {
    const { blocks, bodies, decisions, empty } = logged();
    const records = [bodies[0]!, bodies[2]!, ...decisions];
    expect(await recover(empty, records)).toEqual({
      height: 1,
      blockId: blocks[0]?.blockId,
      kept: [blocks[2]?.blockId],
    });
  });
});
