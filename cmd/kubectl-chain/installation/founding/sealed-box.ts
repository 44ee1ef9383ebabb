import {
  createCipheriv,
  createDecipheriv,
  createPrivateKey,
  createPublicKey,
  diffieHellman,
  generateKeyPairSync,
  hkdfSync,
  type KeyObject,
} from 'node:crypto';

/** A text that only the owner of one X25519 key can read. It does not say who wrote it. Both parts are base64url. */
export interface SealedBox {
  readonly ephemeralKey: string;
  readonly ciphertext: string;
}

const CIPHER = 'aes-256-gcm';
const TAG_BYTES = 16;
/** Each key encrypts one text. */
const NONCE = Buffer.alloc(12);

export const newSealingKey = (): string =>
  generateKeyPairSync('x25519').privateKey.export({ type: 'pkcs8', format: 'pem' }).toString();

export const publicSealingKey = (privateKey: string | KeyObject): string =>
  createPublicKey(privateKey).export({ format: 'jwk' }).x ?? '';

/** The box opens only with the same `context`. */
export function seal(receiver: string, context: string, text: string): SealedBox {
  const { privateKey } = generateKeyPairSync('x25519');
  const ephemeralKey = publicSealingKey(privateKey);
  const cipher = createCipheriv(CIPHER, sharedKey(privateKey, receiver, ephemeralKey + receiver), NONCE);
  cipher.setAAD(Buffer.from(context));
  const bytes = Buffer.concat([cipher.update(text, 'utf8'), cipher.final(), cipher.getAuthTag()]);
  return { ephemeralKey, ciphertext: bytes.toString('base64url') };
}

/** Undefined if the box is for another key or context, or was changed. */
export function unseal(pem: string, context: string, { ephemeralKey, ciphertext }: SealedBox): string | undefined {
  const bytes = Buffer.from(ciphertext, 'base64url');
  try {
    const key = sharedKey(createPrivateKey(pem), ephemeralKey, ephemeralKey + publicSealingKey(pem));
    const decipher = createDecipheriv(CIPHER, key, NONCE, { authTagLength: TAG_BYTES });
    decipher.setAAD(Buffer.from(context)).setAuthTag(bytes.subarray(-TAG_BYTES));
    return Buffer.concat([decipher.update(bytes.subarray(0, -TAG_BYTES)), decipher.final()]).toString('utf8');
  } catch {
    return undefined;
  }
}

function sharedKey(privateKey: KeyObject, other: string, bothPublicKeys: string): Buffer {
  const publicKey = createPublicKey({ format: 'jwk', key: { kty: 'OKP', crv: 'X25519', x: other } });
  const secret = diffieHellman({ privateKey, publicKey });
  return Buffer.from(hkdfSync('sha256', secret, bothPublicKeys, 'kubectl-chain invitation v1', 32));
}
