import { concatBytes, fromHex, utf8Encode } from '../../codec/index.ts';
import type { Hash, OrgId } from '../../types/brand.ts';

const DOMAIN = utf8Encode('kubectl-chain/store-batch/v1\0');

/** What the sender of a batch signs when it asks others for their signatures: the evidence, if they refuse. */
export function batchSignBytes(storeChain: Hash, sender: OrgId, batch: Hash): Uint8Array {
  return concatBytes(DOMAIN, fromHex(storeChain), fromHex(batch), utf8Encode(sender));
}
