/**
 * A temporary Ed25519 key that signs the requests of one command, so that a token needs one touch for all of them. Only `signed-request.ts` accepts
 * it: the state machine knows no such key. Its signature is
 *
 *     Ed25519 signature (64) || session key (32) || notAfterMs (u64) || SSHSIG of the member over `certifiedBytes`
 */
import { ByteWriter, canonicalJson, concatBytes, fromHex, utf8Encode } from '../codec/index.ts';
import { readWhole } from '../codec/ssh-key.ts';
import { SIGNATURE_BYTES } from '../codec/sshsig.ts';
import { generateSeed, nativeBackend, publicKeyHex, signerFromSeed } from '../crypto/index.ts';
import type { Signer } from '../ports/crypto.ts';
import type { Hash, PublicKeyHex } from '../types/brand.ts';

export const SESSION_LIFE_MS = 15 * 60_000;
const DOMAIN = utf8Encode('kubectl-chain/session-key/v1\0');
const KEY_BYTES = 32;

function certifiedBytes(chain: Hash, member: PublicKeyHex, key: PublicKeyHex, notAfterMs: number): Uint8Array {
  return concatBytes(DOMAIN, canonicalJson({ chain, member, key, notAfterMs }));
}

/** A new session key, which signs in the name of the member's key. `certify` makes an SSHSIG with that one. */
export async function sessionSigner(
  chain: Hash,
  member: PublicKeyHex,
  notAfterMs: number,
  certify: (message: Uint8Array) => Promise<Uint8Array>,
): Promise<Signer> {
  const own = signerFromSeed(generateSeed());
  const sshsig = await certify(certifiedBytes(chain, member, own.publicKey, notAfterMs));
  const certificate = new ByteWriter().bytes(fromHex(own.publicKey)).u64(notAfterMs).bytes(sshsig).finish();
  return { publicKey: member, sign: (message) => concatBytes(own.sign(message), certificate) };
}

/** When the session ends whose key signed the message. Undefined unless the member's key certified that key for this chain. */
export function sessionEndOf(
  chain: Hash,
  member: PublicKeyHex,
  message: Uint8Array,
  signature: Uint8Array,
): number | undefined {
  return readWhole(signature, (reader) => {
    const own = reader.bytes(SIGNATURE_BYTES);
    const key = publicKeyHex(reader.bytes(KEY_BYTES));
    const notAfterMs = reader.u64();
    const isSigned =
      nativeBackend.verifySshsig(member, certifiedBytes(chain, member, key, notAfterMs), reader.bytes(reader.left)) &&
      nativeBackend.verifyEd25519(key, message, own);
    return isSigned ? notAfterMs : undefined;
  });
}
