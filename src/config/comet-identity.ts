import { createPrivateKey } from 'node:crypto';
import { fromHex, toHex } from '../codec/index.ts';
import { nativeBackend, signerFromSeed } from '../crypto/index.ts';
import type { NodeIdentity } from './identity.ts';

const { sha256 } = nativeBackend;
const idBytes = 20;

/**
 * The seed of the key by which CometBFT's peers know this node, and its id. It follows from the vote key, or with a remote signer from the key of the
 * mesh, so that it needs no file and survives the loss of the data folder.
 */
export function cometIdentityOf({ voteSeed, peer }: Pick<NodeIdentity, 'voteSeed' | 'peer'>): {
  readonly nodeKey: Uint8Array;
  readonly nodeId: string;
} {
  const secret = voteSeed ?? createPrivateKey(peer.key).export({ format: 'der', type: 'pkcs8' });
  const nodeKey = sha256('kubectl-chain/cometbft-node-key/v1\0', secret);
  return { nodeKey, nodeId: toHex(sha256(fromHex(signerFromSeed(nodeKey).publicKey)).subarray(0, idBytes)) };
}
