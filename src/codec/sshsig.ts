/**
 * OpenSSH's detached signatures (PROTOCOL.sshsig), with one valid encoding of each: the hash of a transaction covers its signature, so whoever could
 * re-encode one could change that hash.
 *
 * A "bare" signature is all that varies for one key: 64 bytes (Ed25519, or r || s), and for a FIDO key its flags (u8) and counter (u32).
 */
import type { SignatureAlgorithm } from '../types/payload-base.ts';
import { bytesEqual, concatBytes } from './bytes.ts';
import { fromHex, toHex } from './hex.ts';
import { readSshString, readWhole, sshStrings, type SshKey } from './ssh-key.ts';
import { utf8Decode, utf8Encode } from './utf8.ts';

/** Separates these signatures from logins, commits and files. Each signed message begins with its own purpose. */
export const SSHSIG_NAMESPACE = 'kubectl-chain';
export const SIGNATURE_BYTES = 64;
const SCALAR_BYTES = 32;
export const FIDO_BYTES = 5;
const USER_PRESENT = 0x01;
const P256_ORDER = 0xffffffff00000000ffffffffffffffffbce6faada7179e84f3b9cac2fc632551n;

const MAGIC = utf8Encode('SSHSIG');
const VERSION = Uint8Array.of(0, 0, 0, 1);
/** Namespace, reserved field, hash algorithm. */
const PARAMETERS = sshStrings(SSHSIG_NAMESPACE, '', 'sha512');

/** Every SSHSIG is longer than a plain signature. */
export const algorithmOf = (signature: Uint8Array): SignatureAlgorithm =>
  signature.length > SIGNATURE_BYTES ? 'sshsig' : 'ed25519';

/** The 105 bytes that the key signs for a message with this SHA-512. */
export const sshsigSignedData = (digest: Uint8Array): Uint8Array => concatBytes(MAGIC, PARAMETERS, sshStrings(digest));

export const headOf = (key: SshKey): Uint8Array => concatBytes(MAGIC, VERSION, sshStrings(key.blob), PARAMETERS);

/** r || s as SSH writes them. */
export const ecdsaValue = (bare: Uint8Array): Uint8Array =>
  sshStrings(mpint(bare.subarray(0, SCALAR_BYTES)), mpint(bare.subarray(SCALAR_BYTES, SIGNATURE_BYTES)));

/** The key that an SSHSIG names as its signer. Undefined if it is cut off. */
export const keyBlobIn = (sshsig: Uint8Array): Uint8Array | undefined =>
  readWhole(sshsig.subarray(MAGIC.length + VERSION.length), (reader) => {
    const blob = readSshString(reader);
    reader.bytes(reader.left);
    return blob;
  });

/** What `ssh-keygen -Y sign` writes between its armour lines, before base64. */
export function encodeSshsig(key: SshKey, bare: Uint8Array): Uint8Array {
  const value = key.curve === 'ed25519' ? bare.subarray(0, SIGNATURE_BYTES) : ecdsaValue(bare);
  return concatBytes(headOf(key), sshStrings(concatBytes(sshStrings(key.type, value), bare.subarray(SIGNATURE_BYTES))));
}

/** The bare signature. Undefined unless the bytes are its one valid encoding for this key. */
export function decodeSshsig(key: SshKey, sshsig: Uint8Array): Uint8Array | undefined {
  const signature = readWhole(sshsig.subarray(headOf(key).length), readSshString);
  const bare = signature && bareSignatureOf(key, signature);
  return bare !== undefined && bytesEqual(encodeSshsig(key, bare), sshsig) ? bare : undefined;
}

/** Reads a signature of the SSH protocol, as an agent returns it. Undefined if it is malformed, or of another type than the key. */
export function bareSignatureOf(key: SshKey, signature: Uint8Array): Uint8Array | undefined {
  return readWhole(signature, (reader) => {
    if (utf8Decode(readSshString(reader)) !== key.type) return undefined;
    const value = key.curve === 'ed25519' ? readSshString(reader) : lowEcdsa(readSshString(reader));
    return value?.length === SIGNATURE_BYTES
      ? concatBytes(value, reader.bytes(key.isFido ? FIDO_BYTES : 0))
      : undefined;
  });
}

/** True if a FIDO token states that it signed without a touch. */
export const lacksUserPresence = (key: SshKey, bare: Uint8Array): boolean =>
  key.isFido && ((bare[SIGNATURE_BYTES] ?? 0) & USER_PRESENT) === 0;

/** r || s with the lower s: (r, n - s) verifies too, and anybody can compute it. */
export function lowEcdsa(value: Uint8Array): Uint8Array | undefined {
  return readWhole(value, (reader) => {
    const next = (): bigint => BigInt(`0x0${toHex(reader.lengthPrefixed(SCALAR_BYTES + 1))}`);
    const [r, s] = [next(), next()];
    if ([r, s].some((scalar) => scalar === 0n || scalar >= P256_ORDER)) return undefined;
    const low = s > P256_ORDER / 2n ? P256_ORDER - s : s;
    return fromHex([r, low].map((scalar) => scalar.toString(16).padStart(2 * SCALAR_BYTES, '0')).join(''));
  });
}

/** RFC 4251 section 5: two's complement, without needless leading bytes. */
function mpint(scalar: Uint8Array): Uint8Array {
  const first = scalar.findIndex((byte) => byte !== 0);
  const digits = scalar.subarray(first < 0 ? scalar.length : first);
  return (digits[0] ?? 0) < 0x80 ? digits : concatBytes(Uint8Array.of(0), digits);
}
