import { createPrivateKey } from 'node:crypto';
import { existsSync } from 'node:fs';
import { join } from 'node:path';
import { concatBytes, fromHex, toBase64, toHex } from '../codec/index.ts';
import { decodeSeedPem, encodePrivateKeyPem, nativeBackend, signerFromSeed } from '../crypto/index.ts';
import { replaceDurableFile } from '../files/durable-file.ts';
import type { PublicKeyHex } from '../types/brand.ts';
import { readText } from './files.ts';
import type { CertificateFiles } from './identity.ts';

const { sha256 } = nativeBackend;
const idBytes = 20;

/**
 * The seed of the key by which CometBFT's peers know this node. A new id needs a block, which may need this node. So the key follows from that of the
 * mesh, and survives the loss of the data directory; and it is kept there, and survives a new key of the mesh. Throws NODE_FILE_UNREADABLE, CRYPTO_PEM.
 */
export function loadCometNodeKey(dataDir: string, mesh: Pick<CertificateFiles, 'key'>): Uint8Array {
  const file = join(dataDir, 'cometbft-node.pem');
  if (existsSync(file)) return decodeSeedPem(readText('node key of CometBFT', file), null);
  const secret = createPrivateKey(mesh.key).export({ format: 'der', type: 'pkcs8' });
  const seed = sha256('kubectl-chain/cometbft-node-key/v1\0', secret);
  replaceDurableFile(file, encodePrivateKeyPem(seed, null), 0o600);
  return seed;
}

/** The id in CometBFT's network. */
export function cometIdOf(seed: Uint8Array): string {
  return cometIdOfKey(signerFromSeed(seed).publicKey);
}

export const cometIdOfKey = (key: PublicKeyHex): string => toHex(sha256(fromHex(key)).subarray(0, idBytes));

export function cometPublicKey(key: PublicKeyHex): object {
  return { type: 'tendermint/PubKeyEd25519', value: toBase64(fromHex(key)) };
}

/** The content of CometBFT's `node_key.json` and `priv_validator_key.json`. */
export function cometKeyJson(seed: Uint8Array): string {
  const { publicKey } = signerFromSeed(seed);
  return JSON.stringify({
    // CometBFT does not need it, but remote signers do.
    address: cometIdOf(seed).toUpperCase(),
    pub_key: cometPublicKey(publicKey),
    priv_key: { type: 'tendermint/PrivKeyEd25519', value: toBase64(concatBytes(seed, fromHex(publicKey))) },
  });
}
