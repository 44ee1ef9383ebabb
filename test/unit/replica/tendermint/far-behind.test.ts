import { describe, expect, it } from 'vitest';
import { decodeConsensusMessage, encodeConsensusMessage } from '../../../../src/codec/consensus-wire.ts';
import { messageKind } from '../../../../src/replica/tendermint/inbox.ts';
import type { PeerNetwork } from '../../../../src/ports/network.ts';
import type { Hash, Height, Round, ValidatorId } from '../../../../src/types/brand.ts';
import type { Certificate } from '../../../../src/types/chain.ts';
import type { ConsensusMessage } from '../../../../src/types/consensus.ts';
import { alone } from '../../state-machine/test-chain.ts';
import { testEngine } from './test-engine.ts';

const ignore = (): void => undefined;
const stranger = 'epsilon' as ValidatorId;

/** The engine of one node of four, at the first height. */
function engineOf(self: string, lastCertificate: Certificate | null = null, { isStarted = true } = {}) {
  const sent: { to: string; message: ConsensusMessage }[] = [];
  const dropped: string[] = [];
  const network = {
    send: (to: string, _channel: string, bytes: Uint8Array) =>
      void sent.push({ to, message: decodeConsensusMessage(bytes.subarray(1)) }),
    broadcast: ignore,
    connected: () => [],
    drop: (peer: string) => dropped.push(peer),
  } as unknown as PeerNetwork;
  const { engine, wanted } = testEngine({
    chain: alone(),
    self: self as ValidatorId,
    network,
    signs: false,
    lastCertificate,
  });
  if (isStarted) engine.start();
  return { engine, sent, wanted, dropped };
}

function frameOf(message: ConsensusMessage): Uint8Array {
  const encoded = encodeConsensusMessage(message);
  return new Uint8Array([messageKind, ...encoded]);
}

/** A vote of the others at that height, with keys that this node may not know yet. */
const vote = (height: number): ConsensusMessage => ({
  kind: 'vote',
  type: 'prevote',
  height: height as Height,
  round: 0 as Round,
  blockId: null,
  validator: 3,
  signature: new Uint8Array(64),
});

const certificate: Certificate = {
  height: 7 as Height,
  round: 0 as Round,
  blockId: 'cd'.repeat(32) as Hash,
  signatures: [0, 1, 2].map((validator) => ({ validator, signature: new Uint8Array(64) })),
};

describe('P8: a node that is far behind', () => {
  it('learns the height of the others from any of their votes, while they work without a pause', () => {
    const { engine, wanted, dropped } = engineOf('alpha');
    engine.onFrame('beta' as ValidatorId, frameOf(vote(9)));
    expect(wanted).toEqual([9]);
    expect(dropped).toEqual([]);
  });

  it('also learns it when it is not a validator yet', () => {
    const { engine, wanted } = engineOf(stranger);
    engine.onFrame('beta' as ValidatorId, frameOf(vote(9)));
    expect(wanted).toEqual([9]);
  });

  it('also learns it from a certificate that arrives before its engine has started', () => {
    const { engine, wanted } = engineOf(stranger, null, { isStarted: false });
    engine.onFrame('beta' as ValidatorId, frameOf({ kind: 'commit', certificate }));
    expect(wanted).toEqual([8]);
  });

  it('requests nothing because of a vote of the next height, which may have arrived before the decision', () => {
    const { engine, wanted, dropped } = engineOf('alpha');
    engine.onFrame('beta' as ValidatorId, frameOf(vote(2)));
    expect([wanted, dropped]).toEqual([[], []]);
  });

  it('receives the last certificate when it connects and is not a validator yet', () => {
    const { engine, sent } = engineOf('alpha', certificate);
    engine.onPeerUp(stranger);
    expect(sent).toEqual([{ to: stranger, message: { kind: 'commit', certificate } }]);
  });
});
