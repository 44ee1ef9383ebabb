import { describe, expect, test } from 'vitest';
import { nativeBackend } from '../../../../src/crypto/index.ts';
import { KEY } from '../../../../src/execution/state-keys.ts';
import { genesisBytes, loadGenesis } from '../../../../src/ledger/index.ts';
import { versionHash } from '../../../../src/ledger/version-hash.ts';
import { FENCE_TICK } from '../../../../src/modules/clock/tick.ts';
import { replicaBytes } from '../../../../src/modules/committee/validators/replicas.ts';
import { LOSSES_KEY } from '../../../../src/modules/gaps/state-keys.ts';
import { stateDocument } from '../../../../src/replica/state-document.ts';
import type { OrgId } from '../../../../src/types/brand.ts';
import type { Genesis } from '../../../../src/types/chain.ts';
import type { ConfigChange } from '../../../../src/types/config-change.ts';
import {
  changeOf,
  CLUSTER,
  genesisOf,
  sha256,
  signerOf,
  START_MS,
  TestChain,
  validatorOf,
} from '../../state-machine/test-chain.ts';
import {
  addressesOf,
  admit,
  agree,
  closeEpoch,
  company,
  companyGenesis,
  grown,
  idOf,
  join,
  keysOfReplica,
  leave,
  newest,
  replicasPut,
} from './replicas.ts';
import { descriptorOf, ids, of, rotation, settled } from './set-changes.ts';

const INVALID = 'REFUSED GOVERNANCE_CONFIG_INVALID';
const alpha = 'alpha' as OrgId;
const scale = (chain: TestChain, count: number): string => agree(chain, replicasPut(chain, addressesOf(count)));
const betaJoins: ConfigChange = {
  type: 'validator-join',
  descriptor: descriptorOf(validatorOf('beta')),
  replaces: null,
};

describe('P1 replicas add no vote', () => {
  test('they are validators of the same organisation', () => {
    const chain = grown(company());
    expect(chain.app.validators().map(({ id, org }) => `${id} of ${org}`)).toEqual(
      ['alpha', 'alpha-replica-1', 'alpha-replica-2', 'alpha-replica-3'].map((id) => `${id} of alpha`),
    );
    expect([stateDocument(chain.app, KEY.orgs), chain.app.joiners()]).toEqual([['alpha'], []]);
  });

  test('a change that one replica has refused needs the same two members, and any other replica then admits it', () => {
    const chain = grown(company());
    const change = changeOf('a new image');
    expect(chain.review(change, [idOf(2)]).result.decision).toBe('REFUSED');
    const id = newest(chain);
    chain.held(id, [idOf(3)]);
    expect(chain.proposal(id).deadlineVotingMs).not.toBeNull();
    chain.vote('alpha', id);
    expect(chain.review(change, [idOf(1)]).result.decision).toBe('REFUSED');
    chain.vote('alpha', id, { member: 'bob' });
    expect(chain.review(change, [idOf(3)]).result.decision).toBe('ADMITTED');
  });

  test('an open proposal outlasts their joining and their leaving', () => {
    const chain = company();
    chain.propose('alpha', [changeOf('a new image')]);
    const id = newest(chain);
    scale(grown(chain), 1);
    for (const replica of [3, 2, 1])
      expect([leave(chain, replica), ids(settled(chain)).length]).toEqual(['DONE OK', replica]);
    expect([ids(chain), chain.proposal(id).state]).toEqual([['alpha'], 'OPEN']);
  });

  test('a loss of data counts on the word of one, as with a single node', () => {
    const chain = grown(company());
    chain.run({
      kind: 'data-loss',
      node: idOf(2),
      height: 3,
      sinceMs: START_MS,
      untilMs: START_MS,
      reason: 'a restore',
    });
    expect(chain.app.stateGet(LOSSES_KEY)).toBeDefined();
  });
});

describe('P7 who can add a validator', () => {
  test('nobody without a vote, nor with the approval of one member', () => {
    const chain = company();
    expect(admit(chain, 1)).toBe('LEDGER_REPLICA');
    chain.configure('alpha', [replicasPut(chain, addressesOf(4))]);
    chain.vote('alpha', newest(chain));
    expect(admit(chain, 1)).toBe('LEDGER_REPLICA');
    chain.vote('alpha', newest(chain), { member: 'bob' });
    expect([admit(chain, 4), admit(chain, 1)]).toEqual(['LEDGER_REPLICA', 'DONE OK']);
  });

  test('after the vote, only whoever has the vote key of the first node', () => {
    const chain = company();
    scale(chain, 4);
    for (const voucher of ['alpha tx', 'ann of alpha', 'alpha-replica-1 vote'])
      expect(admit(chain, 1, keysOfReplica(1), voucher)).toBe('LEDGER_REPLICA');
    expect(chain.app.joiners()).toEqual([]);
  });

  test('and not with a key that has another purpose, or for a place that is taken', () => {
    const chain = company();
    scale(chain, 4);
    const keys = keysOfReplica(1);
    for (const txKey of [signerOf('ann of alpha').publicKey, of(chain, 'alpha').txKey, keys.voteKey])
      expect(admit(chain, 1, { ...keys, txKey })).toBe('LEDGER_REPLICA');
    admit(chain, 1);
    const other = keysOfReplica(5);
    const proof = Buffer.from(signerOf('alpha vote').sign(replicaBytes(chain.app.genesisHash, 1, other))).toString(
      'base64',
    );
    expect(chain.verdict({ kind: 'replica-admit', node: idOf(0), replica: 1, keys: other, proof, vote: 99 })).toBe(
      'LEDGER_REPLICA',
    );
  });

  test('a vote for fewer dismisses those that have not joined yet', () => {
    const chain = company();
    scale(chain, 4);
    admit(chain, 1);
    scale(chain, 1);
    expect([chain.app.joiners(), join(chain, 1)]).toEqual([[], 'LEDGER_SIGNER_UNKNOWN']);
  });
});

describe('a replica leaves', () => {
  test('only after a vote, from the set that its sender has seen, and one for each handover', () => {
    const chain = grown(company());
    expect(leave(chain, 3)).toBe('LEDGER_REPLICA');
    scale(chain, 1);
    expect([leave(chain, 3, 2), leave(chain, 5)]).toEqual(['LEDGER_REPLICA', 'LEDGER_REPLICA']);
    expect([leave(chain, 2), leave(chain, 3)]).toEqual(['DONE OK', 'GOVERNANCE_SET_PENDING']);
  });

  test('P2 and a change that it has allowed on receipts still gets into the log', () => {
    const chain = grown(company({ params: { receipts: true } }));
    scale(chain, 1);
    closeEpoch(chain);
    const attestation = { ...changeOf('free', { namespace: 'dev' }), admissionUid: 'review' };
    const allowed = { kind: 'mutation', node: idOf(3), attestation, height: chain.app.info().height } as const;
    expect(leave(chain, 3)).toBe('DONE OK');
    expect(chain.run({ ...allowed, height: chain.app.info().height })).toBeUndefined();
    expect(chain.run(allowed)?.result.decision).toBe('ADMITTED');
  });

  test('and those that stay end the receipt epoch without it, before the next may leave', () => {
    const chain = grown(company({ params: { receipts: true } }));
    scale(chain, 1);
    closeEpoch(chain);
    for (const replica of [3, 2, 1]) {
      expect(leave(chain, replica)).toBe('DONE OK');
      settled(chain);
      if (replica > 1) expect(leave(chain, replica - 1)).toBe('LEDGER_REPLICA');
      closeEpoch(chain);
    }
    expect(chain.app.epoch()).toMatchObject({ validators: ['alpha'], closing: null });
  });
});

describe('the vote for replicas', () => {
  test.each([
    ['two', addressesOf(2)],
    ['three', addressesOf(3)],
    ['five', addressesOf(5)],
    ['one with an address', addressesOf(4).slice(0, 1)],
    ['two at one address', addressesOf(4).with(3, 'replica-1.example:7000')],
    ['one without a port', addressesOf(4).with(3, 'replica-3.example')],
  ])('is refused for %s', (_, addresses) => {
    const chain = company();
    expect(agree(chain, replicasPut(chain, addresses))).toBe(INVALID);
  });

  test('needs rules 11', () => {
    expect(scale(company({ appVersion: 10 }), 4)).toBe('LEDGER_RULES');
  });

  test('cannot move a replica, and does not apply after another such vote', () => {
    const chain = company();
    const outdated = replicasPut(chain, addressesOf(7));
    grown(chain);
    expect(agree(chain, replicasPut(chain, addressesOf(7).with(2, 'elsewhere.example:7000')))).toBe(INVALID);
    expect(agree(chain, outdated)).toBe('REFUSED GOVERNANCE_CONFIG_CONFLICT');
    expect(scale(chain, 7)).toBe('EXECUTED');
  });

  test('never stands beside a second organisation, in whichever order', () => {
    const several = new TestChain();
    expect(several.configure('alpha', [replicasPut(several, addressesOf(4))])).toBe(INVALID);
    const chain = company();
    const four = replicasPut(chain, addressesOf(4));
    expect([agree(chain, four, betaJoins), agree(chain, betaJoins, four)]).toEqual([INVALID, INVALID]);
    scale(grown(chain), 1);
    for (const replica of [3, 2, 1]) {
      expect(agree(chain, betaJoins)).toBe(INVALID);
      leave(chain, replica);
      settled(chain);
    }
    expect(agree(chain, betaJoins)).toBe('EXECUTED');
    expect(scale(chain, 4)).toBe(INVALID);
  });

  test('excludes other keys for the node, the store and tickets', () => {
    const chain = company();
    const ann = { name: 'ann', key: signerOf('ann of alpha').publicKey, roles: ['member' as const] };
    agree(chain, {
      type: 'member-put',
      org: alpha,
      member: { ...ann, roles: ['member', 'emergency'] },
      replaces: versionHash(sha256, ann),
    });
    const node = of(chain, 'alpha');
    const match = [{ resources: [{ group: 'apps', resource: 'deployments' }], namespaces: ['prod-web'] }];
    const excluded: readonly ConfigChange[] = [
      {
        type: 'validator-replace',
        descriptor: descriptorOf({ ...node, txKey: signerOf('next').publicKey }),
        replaces: versionHash(sha256, node),
      },
      { type: 'store-put', cluster: CLUSTER },
      {
        type: 'tickets-put',
        org: alpha,
        member: 'ann',
        cluster: CLUSTER,
        match,
        untilMs: START_MS + 86_400_000,
        count: 1,
      },
    ];
    const proposed = (): readonly string[] => excluded.map((change) => chain.configure('alpha', [change]));
    expect(proposed()).toEqual(excluded.map(() => 'DONE OK'));
    scale(chain, 4);
    expect(proposed()).toEqual(excluded.map(() => INVALID));
    expect(chain.verdict(rotation(chain, 'alpha', 'tx'))).toBe('LEDGER_KEY_ROTATION');
  });
});

describe('a genesis with replicas', () => {
  const load = (genesis: Genesis) => () =>
    loadGenesis(genesisBytes({ replicas: addressesOf(4), ...genesis }), nativeBackend);

  test('lets them join without a vote', () => {
    const chain = new TestChain(load(companyGenesis())().genesis);
    expect([admit(chain, 3), join(chain, 3)]).toEqual(['DONE OK', 'DONE OK']);
  });

  test('is refused for several organisations, for three replicas, and under earlier rules', () => {
    expect(load(genesisOf())).toThrow('only a chain of one organisation');
    expect(load({ ...companyGenesis(), replicas: addressesOf(3) })).toThrow('worse than a single node');
    expect(load(companyGenesis({ appVersion: 10 }))).toThrow(expect.objectContaining({ code: 'LEDGER_RULES' }));
  });
});

test('only a chain with replicas makes a block so that a fence ends', () => {
  const tick = (chain: TestChain): string =>
    chain.verdict({ kind: 'tick', node: idOf(0), id: FENCE_TICK, dueMs: START_MS, height: chain.app.info().height });
  expect([tick(company()), tick(grown(company()))]).toEqual(['LEDGER_TICK', 'DONE OK']);
});
