import {
  createCipheriv,
  createPrivateKey,
  createPublicKey,
  randomBytes,
  scryptSync,
  type KeyObject,
} from 'node:crypto';
import { ChainError } from '../errors/chain-error.ts';
import type { Signer } from '../ports/crypto.ts';
import type { PublicKeyHex } from '../types/brand.ts';
import { rawPublicKeyOf } from './public-key.ts';
import { pkcs8OfSeed, signerFromKey } from './signer.ts';

const LABEL_PLAIN = 'PRIVATE KEY';
const LABEL_PUBLIC = 'PUBLIC KEY';
const LABEL_ENCRYPTED = 'ENCRYPTED PRIVATE KEY';
/** A PKCS#8 Ed25519 key has about 300 bytes. An RSA key fits too, so that it is refused because of its type. */
const PEM_CHARS_MAX = 16_384;
const PEM_LINE = 64;

/**
 * One of the five settings that OWASP counts as equal to N = 2^17, p = 1. It needs 16 MiB, below OpenSSL's limit of 32 MiB for reading. node:crypto
 * can only write PBKDF2 with 2,048 iterations, so this file writes the DER itself.
 */
const SCRYPT = { N: 16_384, r: 8, p: 5 } as const;
const SALT_BYTES = 16;
const IV_BYTES = 16;
const AES_256_KEY_BYTES = 32;
/** Tags of DER (X.690) for the one fixed structure that this file writes. */
const TAG = { integer: 0x02, octetString: 0x04, null: 0x05, oid: 0x06, sequence: 0x30 } as const;
const OID_PBES2 = Buffer.from('2a864886f70d01050d', 'hex');
const OID_SCRYPT = Buffer.from('2b06010401da47040b', 'hex');
const OID_AES_256_CBC = Buffer.from('60864801650304012a', 'hex');

/**
 * PKCS#8 PEM of a 32-byte seed. With a passphrase: PBES2 (RFC 8018) with scrypt (RFC 7914 section 7) and AES-256-CBC, which
 * `openssl pkey` reads. CRYPTO_SEED for a seed of another length, CRYPTO_PASSPHRASE_MISSING for ''.
 */
export function encodePrivateKeyPem(seed: Uint8Array, passphrase: string | null): string {
  const plain = pkcs8OfSeed(seed);
  if (passphrase === null) return toPem(LABEL_PLAIN, plain);
  if (passphrase === '') throw new ChainError('CRYPTO_PASSPHRASE_MISSING', { purpose: 'encrypt' });
  return toPem(LABEL_ENCRYPTED, encrypt(plain, passphrase));
}

/**
 * The signer of a PKCS#8 PEM. Throws CRYPTO_PEM for any other text, CRYPTO_PASSPHRASE_MISSING, CRYPTO_PASSPHRASE_WRONG or CRYPTO_KEY_TYPE. Ignores
 * the passphrase if the key is not encrypted.
 */
export function decodePrivateKeyPem(pem: string, passphrase: string | null): Signer {
  return signerFromKey(readPrivateKey(pem, passphrase));
}

/** The same as 32 bytes of seed, for a process that signs by itself. */
export function decodeSeedPem(pem: string, passphrase: string | null): Uint8Array {
  const key = readPrivateKey(pem, passphrase);
  if (key.asymmetricKeyType !== 'ed25519')
    throw new ChainError('CRYPTO_KEY_TYPE', { type: key.asymmetricKeyType ?? key.type });
  return new Uint8Array(Buffer.from(key.export({ format: 'jwk' }).d ?? '', 'base64url'));
}

/** The key of a SubjectPublicKeyInfo PEM; undefined if the text has another label. Throws CRYPTO_PEM, CRYPTO_KEY_TYPE. */
export function decodePublicKeyPem(pem: string): PublicKeyHex | undefined {
  if (labelOf(pem) !== LABEL_PUBLIC) return undefined;
  const key = readPlain(pem, createPublicKey);
  const publicKey = rawPublicKeyOf(key);
  if (publicKey === undefined) throw new ChainError('CRYPTO_KEY_TYPE', { type: key.asymmetricKeyType ?? key.type });
  return publicKey;
}

function labelOf(pem: string): string | undefined {
  if (pem.length > PEM_CHARS_MAX)
    throw new ChainError('CRYPTO_PEM', { reason: `longer than ${PEM_CHARS_MAX} characters` });
  return /-----BEGIN ([A-Z0-9 ]+)-----/.exec(pem)?.[1];
}

function readPrivateKey(pem: string, passphrase: string | null): KeyObject {
  const label = labelOf(pem);
  if (label !== LABEL_PLAIN && label !== LABEL_ENCRYPTED) {
    throw new ChainError('CRYPTO_PEM', { reason: label === undefined ? 'no BEGIN line' : `it is a ${label}` });
  }
  return label === LABEL_PLAIN ? readPlain(pem, createPrivateKey) : readEncrypted(pem, passphrase);
}

function readPlain(pem: string, create: (pem: string) => KeyObject): KeyObject {
  try {
    return create(pem);
  } catch (cause) {
    throw new ChainError('CRYPTO_PEM', { reason: 'its content does not decode' }, { cause });
  }
}

function readEncrypted(pem: string, passphrase: string | null): KeyObject {
  if (passphrase === null || passphrase === '') {
    throw new ChainError('CRYPTO_PASSPHRASE_MISSING', { purpose: 'decrypt' });
  }
  try {
    return createPrivateKey({ key: pem, format: 'pem', passphrase });
  } catch (cause) {
    throw new ChainError('CRYPTO_PASSPHRASE_WRONG', {}, { cause });
  }
}

function encrypt(plain: Uint8Array, passphrase: string): Buffer {
  const salt = randomBytes(SALT_BYTES);
  const iv = randomBytes(IV_BYTES);
  const key = scryptSync(Buffer.from(passphrase, 'utf8'), salt, AES_256_KEY_BYTES, SCRYPT);
  const cipher = createCipheriv('aes-256-cbc', key, iv);
  const encrypted = Buffer.concat([cipher.update(plain), cipher.final()]);
  const derivation = der(
    TAG.sequence,
    der(TAG.oid, OID_SCRYPT),
    der(
      TAG.sequence,
      der(TAG.octetString, salt),
      derInteger(SCRYPT.N),
      derInteger(SCRYPT.r),
      derInteger(SCRYPT.p),
      derInteger(AES_256_KEY_BYTES),
    ),
  );
  const scheme = der(TAG.sequence, der(TAG.oid, OID_AES_256_CBC), der(TAG.octetString, iv));
  const algorithm = der(TAG.sequence, der(TAG.oid, OID_PBES2), der(TAG.sequence, derivation, scheme));
  return der(TAG.sequence, algorithm, der(TAG.octetString, encrypted));
}

function toPem(label: string, content: Buffer): string {
  const lines = content.toString('base64').match(new RegExp(`.{1,${PEM_LINE}}`, 'g')) ?? [];
  return `-----BEGIN ${label}-----\n${lines.join('\n')}\n-----END ${label}-----\n`;
}

function der(tag: number, ...contents: readonly Uint8Array[]): Buffer {
  const body = Buffer.concat(contents);
  return Buffer.concat([Buffer.from([tag]), derLength(body.length), body]);
}

/** A non-negative integer below 2^32. */
function derInteger(value: number): Buffer {
  const bytes = [value >>> 24, (value >>> 16) & 0xff, (value >>> 8) & 0xff, value & 0xff];
  while (bytes.length > 1 && bytes[0] === 0 && (bytes[1] ?? 0) < 0x80) bytes.shift();
  if ((bytes[0] ?? 0) >= 0x80) bytes.unshift(0);
  return der(TAG.integer, Buffer.from(bytes));
}

function derLength(length: number): Buffer {
  if (length < 0x80) return Buffer.from([length]);
  if (length < 0x100) return Buffer.from([0x81, length]);
  return Buffer.from([0x82, length >>> 8, length & 0xff]);
}
