import { expect, it } from 'vitest';
import { encodeConsensusMessage } from '../../../../src/codec/consensus-wire.ts';
import { signBytes } from '../../../../src/consensus/index.ts';
import { messageKind } from '../../../../src/replica/tendermint/inbox.ts';
import type { Hash, Height, Round, ValidatorId } from '../../../../src/types/brand.ts';
import type { Certificate } from '../../../../src/types/chain.ts';
import { signerByKey } from '../../state-machine/test-chain.ts';
import { hosted } from '../hosted.ts';

it('P7: a node that received two quorums for one height signs nothing, also after a restart', async () => {
  const { dir, chain, host, stop, handlers } = await hosted();
  const certificateOf = (blockId: Hash): Certificate => {
    const [height, round] = [1 as Height, 0 as Round];
    const message = signBytes(chain.app.genesisHash, { type: 'precommit', height, round, blockId });
    const signatures = chain.app
      .info()
      .validators.slice(1)
      .map(({ voteKey }, at) => ({ validator: at + 1, signature: signerByKey(voteKey).sign(message) }));
    return { height, round, blockId, signatures };
  };
  const show = (id: string): void => {
    const certificate = certificateOf(id.repeat(32) as Hash);
    const frame = encodeConsensusMessage({ kind: 'commit', certificate });
    handlers.onMessage('beta' as ValidatorId, 'consensus', Uint8Array.of(messageKind, ...frame));
  };
  show('aa');
  expect(host.halted).toBeNull();
  show('bb');
  expect(host.halted).toBe('CONSENSUS_FORK at height 1');
  await stop();
  expect((await hosted(dir)).host.halted).toBe('CONSENSUS_FORK at height 1');
});
