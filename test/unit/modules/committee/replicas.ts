/** A chain of one company in one process, and the transactions with which its replicas come and go. */
import { toBase64 } from '../../../../src/codec/index.ts';
import { replicaId } from '../../../../src/governance/replicas.ts';
import { versionHash } from '../../../../src/ledger/version-hash.ts';
import { replicaBytes } from '../../../../src/modules/committee/validators/replicas.ts';
import type { ReplicaKeys } from '../../../../src/modules/committee/types.ts';
import type { ConfigChange } from '../../../../src/types/config-change.ts';
import {
  genesisOf,
  sha256,
  signerOf,
  TestChain,
  validatorOf,
  type ChainOptions,
} from '../../state-machine/test-chain.ts';
import { settled } from './set-changes.ts';

export const idOf = (replica: number) => replicaId('alpha', replica);

export const addressesOf = (count: number): readonly string[] =>
  count === 1 ? [] : Array.from({ length: count }, (_, i) => `replica-${i}.example:7000`);

const match = [{ resources: [{ group: 'apps', resource: 'deployments' }], namespaces: ['prod-*'] }];

/** Both `ann` and `bob` must approve. */
export const companyGenesis = (options: ChainOptions = {}) =>
  genesisOf({
    orgs: ['alpha'],
    votesRequired: 2,
    policies: [
      { name: 'production', spec: { clusters: ['*'], match, require: { approvals: 1, excludeAuthor: 'none' } } },
    ],
    ...options,
  });

export const company = (options: ChainOptions = {}): TestChain => new TestChain(companyGenesis(options)).ready();

export function replicasPut(chain: TestChain, addresses: readonly string[]): ConfigChange {
  const before = chain.app.replicas();
  return { type: 'replicas-put', addresses, replaces: before === undefined ? null : versionHash(sha256, before) };
}

export const newest = (chain: TestChain): number => chain.app.liveProposals().at(-1)?.id ?? 0;

/** Returns the state of the proposal after both votes, or why it was not opened. */
export function agree(chain: TestChain, ...config: readonly ConfigChange[]): string {
  const proposed = chain.configure('alpha', config);
  if (proposed !== 'DONE OK') return proposed;
  const id = newest(chain);
  for (const member of ['ann', 'bob']) chain.vote('alpha', id, { member });
  return chain.proposal(id).state;
}

export function keysOfReplica(replica: number): ReplicaKeys {
  const { voteKey, txKey, tlsKey, checkpointKey } = validatorOf(idOf(replica));
  return { voteKey, txKey, tlsKey, checkpointKey };
}

export function admit(
  chain: TestChain,
  replica: number,
  keys = keysOfReplica(replica),
  voucher = 'alpha vote',
): string {
  const proof = toBase64(signerOf(voucher).sign(replicaBytes(chain.app.genesisHash, replica, keys)));
  const vote = chain.app.replicas()?.proposal ?? 0;
  return chain.verdict({ kind: 'replica-admit', node: idOf(0), replica, keys, proof, vote });
}

export function join(chain: TestChain, replica: number): string {
  const { height, appHash } = (chain.blocks.at(-1) as TestChain['blocks'][number]).block.header;
  return chain.verdict({ kind: 'validator-join', node: idOf(replica), height, appHash });
}

export const leave = (chain: TestChain, replica: number, set = chain.app.validatorSet().n): string =>
  chain.verdict({ kind: 'replica-leave', node: idOf(0), replica, set });

/** Each validator that is left closes the receipt epoch, if one is closing. */
export function closeEpoch(chain: TestChain): void {
  for (const { id } of chain.app.validators()) {
    const epoch = chain.app.epoch();
    if (epoch?.closing) chain.run({ kind: 'epoch', node: id, epoch: epoch.from, act: 'closed' });
  }
}

/** Votes for four replicas, and lets them join. */
export function grown(chain: TestChain): TestChain {
  agree(chain, replicasPut(chain, addressesOf(4)));
  closeEpoch(chain);
  for (const replica of [1, 2, 3]) {
    admit(chain, replica);
    join(chain, replica);
    closeEpoch(settled(chain));
  }
  return chain;
}
