import { describe, expect, it } from 'vitest';
import { encodeConsensusMessage } from '../../../../src/codec/consensus-wire.ts';
import { initialState, step, type ConsensusEvent, type EventWithoutClock } from '../../../../src/consensus/index.ts';
import type { VerifyEd25519 } from '../../../../src/ports/crypto.ts';
import { Inbox, messageKind, type InboxDeps } from '../../../../src/replica/tendermint/inbox.ts';
import type { ValidatorId } from '../../../../src/types/brand.ts';
import type { Vote } from '../../../../src/types/consensus.ts';
import { heightConfig } from '../../consensus/height-config.ts';
import { blockA, blockB, chain, context, height, vote } from '../../consensus/messages.ts';

/** The inbox of validator 1 of seven, which has a quorum of prevotes for block A. It has not heard validator 6. */
function afterQuorum() {
  const { voteKeys, verify } = context(7);
  const seen = { verified: 0, evidence: 0, dropped: [] as string[] };
  const state = initialState({ chain, sign: null });
  const feed = (event: EventWithoutClock): void => {
    const effects = step(state, { ...event, nowMs: 1_000 } as ConsensusEvent);
    seen.evidence += effects.filter(({ type }) => type === 'evidence').length;
  };
  const counting: VerifyEd25519 = (...args) => ++seen.verified > 0 && verify(...args);
  const deps = {
    chain,
    state,
    verify: counting,
    defersSurplusPrevotes: true,
    app: { info: () => ({ height: height - 1, validators: voteKeys.map((voteKey) => ({ voteKey })) }) },
    network: { drop: (peer: string) => seen.dropped.push(peer) },
    metrics: { refusedMessage: () => undefined },
    now: () => 1_000,
  };
  const inbox = new Inbox(deps as unknown as InboxDeps, feed, Number);
  const hear = (message: Vote, from = message.validator): void =>
    inbox.onFrame(String(from) as ValidatorId, Uint8Array.of(messageKind, ...encodeConsensusMessage(message)));
  feed({ type: 'start', config: { ...heightConfig, validators: 7 }, txsAvailable: true, down: [] });
  for (const validator of [0, 2, 3, 4, 5]) hear(vote('prevote', validator, 0, blockA));
  seen.verified = 0;
  return { hear, seen };
}

describe('a deferred prevote beyond the quorum', () => {
  const surplus = vote('prevote', 6, 0, blockA);

  it('is not verified while only precommits follow', () => {
    const { hear, seen } = afterQuorum();
    hear(surplus);
    hear(vote('precommit', 0, 0, blockA));
    expect(seen.verified).toBe(1);
  });

  it('P7: is evidence together with a second vote of its signer', () => {
    const { hear, seen } = afterQuorum();
    hear(surplus);
    hear(vote('prevote', 6, 0, blockB), 2);
    expect(seen.evidence).toBe(1);
  });

  it('costs only its own sender the connection if it is forged, and hides no real one', () => {
    const { hear, seen } = afterQuorum();
    hear({ ...surplus, signature: new Uint8Array(64) }, 3);
    hear(surplus);
    hear(vote('prevote', 6, 0, blockB), 2);
    expect(seen).toMatchObject({ dropped: ['3'], evidence: 1 });
  });
});
