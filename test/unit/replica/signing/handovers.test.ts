import { describe, expect, it, onTestFinished, vi } from 'vitest';
import { nativeBackend } from '../../../../src/crypto/index.ts';
import { cosign } from '../../../../src/ledger/log/checkpoint.ts';
import { Handovers } from '../../../../src/replica/signing/handovers.ts';
import type { PeerNetwork } from '../../../../src/ports/network.ts';
import type { Hash, ValidatorId } from '../../../../src/types/brand.ts';
import type { AppState, Validator, ValidatorSet } from '../../../../src/types/chain.ts';
import { ORGS, signerByKey, validatorOf } from '../../state-machine/test-chain.ts';

const validators: readonly Validator[] = ORGS.map((org) => validatorOf(org));
const set: ValidatorSet = { n: 1, fromHeight: 6, validators, checkpoint: null, handover: null };
const state = { logSize: 9, logRoot: 'ab'.repeat(32) as Hash } as AppState;

/** The handover of one validator; `answers`: the answers of its peers. */
function handoversOf(self: string, answers: Readonly<Record<string, () => Promise<Uint8Array>>>) {
  const kept = new Map<string, Uint8Array>();
  const dropped: string[] = [];
  const published: object[] = [];
  const handovers = new Handovers({
    self: self as ValidatorId,
    origin: 'demo',
    backend: nativeBackend,
    network: {
      connected: () => Object.keys(answers) as ValidatorId[],
      request: (peer: ValidatorId) => answers[peer]?.(),
      drop: (peer: ValidatorId) => dropped.push(peer),
    } as unknown as PeerNetwork,
    reader: { validatorSet: () => set, validatorSetNumber: () => ({ ...set, n: 0, fromHeight: 1 }) },
    checkpoints: {
      signWith: async (checkpoint, key) => cosign(checkpoint, 1_760_000_000, signerByKey(key)),
    },
    holds: () => true,
    local: { get: (name) => kept.get(name), put: async (name, value) => void kept.set(name, value) },
    stateAt: () => state,
    publish: async (handover) => void published.push(handover),
    warn: () => undefined,
  });
  onTestFinished(() => handovers.stop());
  return { handovers, dropped, published };
}

const request = new Uint8Array([0, 0, 0, 1]);

/** The answer of a correct validator. */
async function answerOf(org: string): Promise<Uint8Array> {
  const { handovers } = handoversOf(org, {});
  handovers.sign();
  return handovers.serve(request);
}

describe('P7: a handover with one Byzantine validator among four', () => {
  it.each([
    ['no JSON', async () => new TextEncoder().encode('\0'), true],
    ['half an answer', async () => new TextEncoder().encode('{"before":null}'), true],
    // Possible for a peer whose keys are being replaced.
    ['the signature of somebody else', () => answerOf('delta'), false],
  ])('succeeds although one answers %s, and no process ends', async (_, lie, isDropped) => {
    const [alpha, beta, gamma, delta] = ORGS;
    const answers = { [gamma]: lie, [beta]: () => answerOf(beta), [delta]: () => answerOf(delta) };
    const { handovers, dropped, published } = handoversOf(alpha, answers);
    handovers.start();
    await vi.waitFor(() => expect(published.length).toBeGreaterThan(0), { timeout: 60_000 });
    expect(published[0]).toMatchObject({ set: 1 });
    expect(new Set(dropped)).toEqual(new Set(isDropped ? [gamma] : []));
  });
});
