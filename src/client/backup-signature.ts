/**
 * Who wrote a backup. The node signs the manifest, which has the hash of every entry, with its mesh key (`tlsKey` of its validator): it rotates its transaction
 * and checkpoint keys by itself, and its vote key may be in a remote signer.
 */
import { canonicalJson, preAuthEncoding } from '../codec/index.ts';
import { decodePrivateKeyPem, nativeBackend } from '../crypto/index.ts';
import { ChainError } from '../errors/chain-error.ts';
import type { BackupManifest } from '../files/backup-archive.ts';
import type { Signer } from '../ports/crypto.ts';
import type { PublicKeyHex } from '../types/brand.ts';
import type { Validator } from '../types/chain.ts';

const PAYLOAD_TYPE = 'application/vnd.kubectl-chain.backup-manifest.v1+json';
const UNSIGNED_VERSIONS = /^0\.[34]\./;

/** The entry of an archive with the private mesh key. */
export const MESH_KEY_ENTRY = 'tls/peer.key';

const signedBytes = (unsigned: object): Uint8Array => preAuthEncoding(PAYLOAD_TYPE, canonicalJson(unsigned));

export function signManifest(unsigned: BackupManifest, signer: Signer): BackupManifest {
  const value = Buffer.from(signer.sign(signedBytes(unsigned))).toString('base64');
  return { ...unsigned, signature: { key: signer.publicKey, value } };
}

/**
 * The key that the author of a backup had; the caller must compare it with the chain. An archive from before 0.5.0 has no signature, but the private key
 * itself, which proves as much. So a forger gains nothing by claiming an earlier version. Throws BACKUP_SIGNATURE.
 */
export function authorOf(file: string, { signature, ...unsigned }: BackupManifest, meshKeyPem = ''): PublicKeyHex {
  const forged = (reason: string): ChainError => new ChainError('BACKUP_SIGNATURE', { file, reason });
  if (signature !== undefined) {
    const key = signature.key as PublicKeyHex;
    if (nativeBackend.verifyEd25519(key, signedBytes(unsigned), Buffer.from(signature.value, 'base64'))) return key;
    throw forged('its signature does not match its content');
  }
  if (!UNSIGNED_VERSIONS.test(unsigned.version)) throw forged('it has no signature');
  try {
    return decodePrivateKeyPem(meshKeyPem, null).publicKey;
  } catch {
    throw forged("it has neither a signature nor the node's key");
  }
}

export const isKeyOf = (org: string, key: PublicKeyHex, validators: readonly Validator[]): boolean =>
  validators.some((validator) => validator.org === org && validator.tlsKey === key);

/** It does not name the key: `--signer` must come from a source other than the archive. */
export const unknownAuthor = (file: string, org: string): ChainError =>
  new ChainError('BACKUP_SIGNATURE', {
    file,
    reason: `it is not signed by a key that the trusted chain has for the node ${org}`,
  });
