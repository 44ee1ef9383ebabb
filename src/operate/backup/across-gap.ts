/** A node that began with a snapshot lacks the blocks in which its validators changed. Its state names them, but only these validators vouch for that state. */
import { ValidatorHistory } from '../../client/validator-history.ts';
import type { Store } from '../../db/index.ts';
import { decodeBlock, decodeCertificate, type LoadedGenesis } from '../../ledger/index.ts';
import { quorumOf } from '../../math/quorum.ts';
import { snapshotHandoversKey } from '../../replica/blocks/validator-sets.ts';
import type { Hash } from '../../types/brand.ts';
import type { BlockHeader } from '../../types/chain.ts';
import type { JsonObject } from '../../types/json.ts';
import { quorumCheckOf, validatorSetsOf } from '../quorum-check.ts';

/** Throws unless the validators of the first block after the gap follow from the genesis. `before`: the proven set with which the gap begins. */
export function checkValidatorsAfterGap(store: Store, genesis: LoadedGenesis, header: BlockHeader, before: Hash): void {
  const history = new ValidatorHistory(genesis);
  history.extend(store.local.json<JsonObject[]>(snapshotHandoversKey) ?? []);
  if (history.at(header.height).hash === header.validatorsHash) return;
  if (!isSignedByQuorumOf(before, store, genesis, header.height))
    throw new Error(
      'the blocks before it are missing, and nothing proves that its validators follow from the genesis. Use a backup of a node that has the whole history',
    );
}

/** Earlier releases kept no handovers. Whoever signed a block from this height on has vouched for the block of this height. */
function isSignedByQuorumOf(set: Hash, store: Store, genesis: LoadedGenesis, from: number): boolean {
  const [sets, checkQuorum] = [validatorSetsOf(store, genesis), quorumCheckOf(store, genesis)];
  const trusted = sets.get(set);
  const signers = new Set<string | undefined>();
  for (let height = from; trusted !== undefined && height <= store.lastHeight(); height += 1) {
    const { header } = decodeBlock(store.block(height) as Uint8Array);
    const certificate = decodeCertificate(store.certificate(height) as Uint8Array);
    checkQuorum(certificate, header);
    for (const { validator } of certificate.signatures)
      signers.add(sets.get(header.validatorsHash)?.[validator]?.voteKey);
    if (trusted.filter(({ voteKey }) => signers.has(voteKey)).length >= quorumOf(trusted.length)) return true;
  }
  return false;
}
