import { SIGNATURE_BYTES } from '../codec/sshsig.ts';
import type { Payload } from '../types/transaction.ts';
import type { Hash, KeyId, PublicKeyHex } from '../types/brand.ts';
import type { Sha256, Signer } from '../ports/crypto.ts';
import { ChainError } from '../errors/chain-error.ts';
import {
  canonicalJson,
  decodeEnvelope,
  decodeWith,
  encodeEnvelope,
  fromHex,
  parseJson,
  preAuthEncoding,
  toHex,
} from '../codec/index.ts';
import { canonicalJsonOf, checkCanonical, checkVersion, memberOf, shown } from './canonical-structure.ts';
import { domainHashHex } from './domain-hash.ts';
import { PASSKEY_SIGNATURE_BYTES_MAX, SSHSIG_BYTES_MAX, TX_BYTES_MAX } from '../schema/limits.ts';
import { HASH_PATTERN } from '../schema/scalars.ts';
import { STATEMENT_PAYLOAD_TYPE, decodeStatement, isStated, statementOf, type StatedPayload } from './statement.ts';
import { verifierOf, type SignatureCrypto } from './signature.ts';
import { formatOf, transactionFormats } from './payload-schemas.ts';

/**
 * A transaction is one line, a DSSE v1 envelope (github.com/secure-systems-lab/dsse):
 *   {"payload":"<base64>","payloadType":"<type>","signatures":[{"keyid":"<hex>","sig":"<base64>"}]}
 * without spaces or newline, one signature, Ed25519 or SSHSIG as the payload's `alg` says, over the pre-authentication encoding
 *   "DSSEv1" SP len(type) SP type SP len(payload) SP payload.
 * The payload is RFC 8785 JSON: for a mutation or notarisation an in-toto Statement (statement.ts), else the payload itself under
 * application/vnd.kubectl-chain.<kind>.v1+json. Its hash is SHA-256("kubectl-chain/tx/v1" 0x00 line).
 */
export interface DecodedTransaction {
  readonly hash: Hash;
  /** The envelope line, without newline. */
  readonly bytes: Uint8Array;
  readonly payload: Payload;
  readonly keyId: KeyId;
  /** 64 bytes, or an SSHSIG. */
  readonly signature: Uint8Array;
  /** What the signature covers. */
  readonly signedBytes: Uint8Array;
}

/** DSSE payload type of a kind. */
export function payloadTypeOf(kind: Payload['kind']): string {
  return isStated({ kind }) ? STATEMENT_PAYLOAD_TYPE : `application/vnd.kubectl-chain.${kind}.v1+json`;
}

/** The bytes that are signed as DSSE payload: a statement, or the payload itself. */
export function payloadBytesOf(payload: Payload): Uint8Array {
  return canonicalJson(isStated(payload) ? statementOf(payload) : payload);
}

/** SHA-256 of the bytes of the key, hexadecimal. */
export function keyIdOfPublicKey(publicKey: PublicKeyHex, sha256: Sha256): KeyId {
  return toHex(sha256(fromHex(publicKey))) as KeyId;
}

/** Creates the envelope line. Throws CODEC_SCHEMA if the payload exceeds its limits, LEDGER_TX_TOO_LARGE. */
export function signTransaction(payload: Payload, signer: Signer, sha256: Sha256): Uint8Array {
  const line = signedLine(payload, signer, sha256);
  // If the line is invalid, it must fail here and not at a validator.
  decodeTransaction(line, sha256);
  return line;
}

/** The same without the check, for callers that decode the line immediately anyway. */
export function signedLine(payload: Payload, signer: Signer, sha256: Sha256): Uint8Array {
  const payloadBytes = payloadBytesOf(payload);
  const payloadType = payloadTypeOf(payload.kind);
  return encodeEnvelope({
    payloadType,
    payload: payloadBytes,
    signatures: [
      {
        keyid: keyIdOfPublicKey(signer.publicKey, sha256),
        sig: signer.sign(preAuthEncoding(payloadType, payloadBytes)),
      },
    ],
  });
}

export function transactionHash(bytes: Uint8Array, sha256: Sha256): Hash {
  return domainHashHex(sha256, 'tx', bytes);
}

/**
 * All checks that need neither state nor key: form, limits, version, canonical bytes, schema, and equal statement and predicate. verifyTransaction
 * checks the signature. `hash`: that of the bytes, if the caller has it.
 */
export function decodeTransaction(bytes: Uint8Array, sha256: Sha256, hash?: Hash): DecodedTransaction {
  if (bytes.length > TX_BYTES_MAX) {
    throw new ChainError('LEDGER_TX_TOO_LARGE', { bytes: bytes.length, bytesMax: TX_BYTES_MAX });
  }
  const { payloadType, payload: payloadBytes, signatures } = decodeEnvelope(bytes, { bytesMax: TX_BYTES_MAX });
  const [only] = signatures;
  if (only === undefined || signatures.length !== 1) {
    throw new ChainError('LEDGER_TX_SIGNATURES', { count: signatures.length });
  }
  if (!HASH_PATTERN.test(only.keyid)) throw new ChainError('LEDGER_TX_SIGNATURE_FORM', { field: 'keyid' });
  const payload = decodePayload(payloadType, payloadBytes);
  if (!fitsAlgorithm(only.sig, payload.alg)) throw new ChainError('LEDGER_TX_SIGNATURE_FORM', { field: 'sig' });
  const keyId = only.keyid as KeyId;
  return {
    hash: hash ?? transactionHash(bytes, sha256),
    bytes,
    payload,
    keyId,
    signature: only.sig,
    signedBytes: preAuthEncoding(payloadType, payloadBytes),
  };
}

function fitsAlgorithm({ length }: Uint8Array, algorithm: Payload['alg']): boolean {
  if (algorithm === 'ed25519') return length === SIGNATURE_BYTES;
  return (
    length > SIGNATURE_BYTES && length <= (algorithm === 'sshsig' ? SSHSIG_BYTES_MAX : PASSKEY_SIGNATURE_BYTES_MAX)
  );
}

/**
 * Throws unless the envelope names exactly this key and its signature is valid. DSSE does not sign the key's id, so it is compared here: otherwise
 * somebody could change it on the way, and the same transaction would have another hash.
 */
export function verifyTransaction(decoded: DecodedTransaction, publicKey: PublicKeyHex, crypto: SignatureCrypto): void {
  if (keyIdOfPublicKey(publicKey, crypto.sha256) !== decoded.keyId)
    throw new ChainError('LEDGER_TX_KEY', { keyId: decoded.keyId });
  if (!verifierOf(crypto, decoded.payload.alg)(publicKey, decoded.signedBytes, decoded.signature)) {
    throw new ChainError('LEDGER_TX_SIGNATURE', { keyId: decoded.keyId });
  }
}

function decodePayload(payloadType: string, bytes: Uint8Array): Payload {
  const what = 'transaction';
  if (payloadType === STATEMENT_PAYLOAD_TYPE)
    return decodeStatement(canonicalJsonOf(bytes, what, TX_BYTES_MAX, (json) => memberOf(json, 'predicate')).json);
  // Parts of it may be stored unchanged (the spec of a policy), so the strict parser must create the objects.
  const json = parseJson(bytes, { bytesMax: TX_BYTES_MAX });
  checkVersion(json, what);
  checkCanonical(bytes, json, what);
  const kind = memberOf(json, 'kind');
  if (typeof kind !== 'string' || !isPlainKind(kind) || payloadTypeOf(kind) !== payloadType) {
    throw new ChainError('LEDGER_TX_KIND', { payloadType: shown(payloadType), kind: shown(kind) });
  }
  return decodeWith(formatOf(kind).schema, json, `${kind} transaction`);
}

function isPlainKind(kind: string): kind is Exclude<Payload['kind'], StatedPayload['kind']> {
  return !isStated({ kind }) && Object.hasOwn(transactionFormats, kind);
}
