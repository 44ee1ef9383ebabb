import type { z } from 'zod';
import type { SignatureAlgorithm } from '../types/payload-base.ts';
import type { PublicKeyHex } from '../types/brand.ts';
import type { CryptoBackend, Sha256, Signer } from '../ports/crypto.ts';
import {
  canonicalJson,
  decodeEnvelope,
  decodeWith,
  encodeEnvelope,
  parseJson,
  preAuthEncoding,
} from '../codec/index.ts';
import { ChainError, isChainError } from '../errors/chain-error.ts';
import { DESCRIPTOR_MAX } from '../schema/limits.ts';
import { verifierOf, type SignatureCrypto } from './signature.ts';
import { keyIdOfPublicKey } from './transaction.ts';

/** A descriptor registers keys. It is one DSSE envelope line, signed by each key of `keysOf`, so that nobody can register a key that they do not have. */
export interface DescriptorForm<T> {
  readonly payloadType: string;
  readonly schema: z.ZodType<T>;
  readonly keysOf: (payload: T) => readonly PublicKeyHex[];
  /** Default: ed25519. */
  readonly algorithmOf?: (payload: T) => SignatureAlgorithm;
}

export type DescriptorCrypto = SignatureCrypto & Pick<CryptoBackend, 'isRegistrableKey'>;

export function signByEach(
  payloadType: string,
  content: object,
  signers: readonly Signer[],
  sha256: Sha256,
): Uint8Array {
  const payload = canonicalJson(content);
  const message = preAuthEncoding(payloadType, payload);
  const signatures = signers.map((signer) => ({
    keyid: keyIdOfPublicKey(signer.publicKey, sha256),
    sig: signer.sign(message),
  }));
  return encodeEnvelope({ payloadType, payload, signatures });
}

/** Throws LEDGER_DESCRIPTOR unless the line has this form, and each of its keys is valid and has signed it. */
export function openSelfSigned<T>(
  line: Uint8Array,
  { payloadType, schema, keysOf, algorithmOf }: DescriptorForm<T>,
  crypto: DescriptorCrypto,
): T {
  try {
    const envelope = decodeEnvelope(line, { bytesMax: DESCRIPTOR_MAX });
    if (envelope.payloadType !== payloadType)
      throw refusedDescriptor(`is of type ${envelope.payloadType}, expected ${payloadType}`);
    const payload = decodeWith(schema, parseJson(envelope.payload, { bytesMax: DESCRIPTOR_MAX }), 'descriptor');
    const message = preAuthEncoding(payloadType, envelope.payload);
    const verify = verifierOf(crypto, algorithmOf?.(payload) ?? 'ed25519');
    for (const publicKey of keysOf(payload)) {
      if (!crypto.isRegistrableKey(publicKey))
        throw refusedDescriptor(`key ${publicKey} is not a sound Ed25519 or P-256 key`);
      const keyId = keyIdOfPublicKey(publicKey, crypto.sha256);
      const signature = envelope.signatures.find(({ keyid }) => keyid === keyId);
      if (signature === undefined || !verify(publicKey, message, signature.sig))
        throw refusedDescriptor(`is not signed by key ${publicKey}`);
    }
    return payload;
  } catch (cause) {
    if (!isChainError(cause) || cause.code === 'LEDGER_DESCRIPTOR') throw cause;
    throw refusedDescriptor(cause.message, cause);
  }
}

export function refusedDescriptor(reason: string, cause?: unknown): ChainError<'LEDGER_DESCRIPTOR'> {
  return new ChainError('LEDGER_DESCRIPTOR', { reason }, { cause });
}
