import { describe, expect, test } from 'vitest';
import { replicaPublicKeys } from '../../../../src/config/replica-keys.ts';
import { Joining } from '../../../../src/replica/signing/joining.ts';
import { ReplicaChanges, vouchingWith, type ReplicaChange } from '../../../../src/replica/signing/replica-changes.ts';
import { addressesOf, admit, agree, company, grown, idOf, replicasPut } from '../../modules/committee/replicas.ts';
import { sha256, type TestChain } from '../../state-machine/test-chain.ts';

/** That of `signerOf('alpha vote')`. */
const FIRST_VOTE_SEED = sha256(new TextEncoder().encode('seed of alpha vote'));

function dutyOf(chain: TestChain, replica: number) {
  const seen = { down: [] as number[], holdsRecords: false, nowMs: 0 };
  let published: ReplicaChange[] = [];
  const duty = new ReplicaChanges({
    self: idOf(replica),
    vouchedKeys: vouchingWith(chain.app.genesisHash, FIRST_VOTE_SEED),
    app: chain.app,
    connected: () => [0, 1, 2, 3].filter((other) => other !== replica && !seen.down.includes(other)).map(idOf),
    isCatchingUp: () => false,
    holdsRecords: () => seen.holdsRecords,
    publish: async (change) => published.push(change),
    now: () => seen.nowMs,
  });
  /** What it publishes now, and when this much time has passed. */
  const within = async (ms: number): Promise<readonly ReplicaChange[]> => {
    published = [];
    await duty.check();
    seen.nowMs += ms;
    await duty.check();
    return published;
  };
  return { seen, within };
}

function shrinking(): TestChain {
  const chain = grown(company());
  agree(chain, replicasPut(chain, []));
  return chain;
}

test('P9 the keys of a replica follow from the first vote key, always in the same way', () => {
  expect(replicaPublicKeys(new Uint8Array(32), 1)).toEqual({
    voteKey: '54486e4076bff3031d322ffd502165ccbf1c04cc592714b06c311413ade4a24c',
    txKey: '265c5c8ffc496e23019fffdbdc1cccccf7dca68e8e2d010ca0df7ab3d1f68520',
    tlsKey: '6e024da48bc7c08baced259a832eb05c60c2765a6a0fd102973941eb0f37f5cd',
    checkpointKey: '45d0e32de8124b5f7509b354d3b993519de26476a0e0290a62b8ea5f1a7501ad',
  });
});

describe('after a vote for four', () => {
  test('the first node admits the missing replicas with keys that the chain accepts', async () => {
    const chain = company();
    agree(chain, replicasPut(chain, addressesOf(4)));
    const { within } = dutyOf(chain, 0);
    const admissions = (await within(0)).slice(0, 3);
    expect(admissions.map((change) => chain.verdict({ ...change, node: idOf(0) }))).toEqual([
      'DONE OK',
      'DONE OK',
      'DONE OK',
    ]);
    expect(await within(0)).toEqual([]);
  });

  test('P8 none joins before all of them run', async () => {
    const chain = company();
    agree(chain, replicasPut(chain, addressesOf(4)));
    admit(chain, 1);
    const joins = async (connected: readonly number[]): Promise<boolean> => {
      let hasJoined = false;
      const app = {
        ...chain.app,
        info: () => chain.app.info(),
        headerOf: (height: number) => chain.blocks[height - 1]?.block.header,
      };
      const deps = { self: idOf(1), app, connected: () => connected.map(idOf), catchingUpTo: () => null };
      await new Joining({ ...deps, publish: async () => (hasJoined = true) }).check();
      return hasJoined;
    };
    expect([await joins([0, 2]), await joins([0, 2, 3])]).toEqual([false, true]);
  });
});

describe('P8 after a vote for one', () => {
  test('the last replica leaves first, when its Service has dropped it and its records are in the log', async () => {
    const chain = shrinking();
    expect(await dutyOf(chain, 2).within(60_000)).toEqual([]);
    const { seen, within } = dutyOf(chain, 3);
    expect(await within(5_000)).toEqual([]);
    seen.holdsRecords = true;
    expect(await within(60_000)).toEqual([]);
    seen.holdsRecords = false;
    expect((await within(0))[0]).toEqual({ kind: 'replica-leave', replica: 3, set: 3 });
  });

  test('one that is down goes before those that run, unless it only restarts', async () => {
    const { seen, within } = dutyOf(shrinking(), 3);
    seen.down = [1];
    expect(await within(20_000)).toEqual([]);
    expect(await within(20_000)).toEqual([{ kind: 'replica-leave', replica: 1, set: 3 }]);
  });

  test('nobody leaves while the replica that stays is down', async () => {
    const { seen, within } = dutyOf(shrinking(), 3);
    seen.down = [0];
    expect(await within(600_000)).toEqual([]);
  });
});
