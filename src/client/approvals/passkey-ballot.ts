import { toHex } from '../../codec/index.ts';
import { originOf } from '../../codec/passkey.ts';
import { keyBlobIn } from '../../codec/sshsig.ts';
import type { DecodedTransaction } from '../../ledger/index.ts';
import type { PublicKeyHex } from '../../types/brand.ts';

/**
 * The passkey that signed a recorded ballot; undefined for any other transaction. It comes from the signature, so it is still known after its member has
 * replaced it. That is safe because the validators record a ballot only with the passkey that its member has at that moment.
 */
export const passkeyIn = ({ payload, signature }: DecodedTransaction): PublicKeyHex | undefined =>
  payload.alg === 'passkey' ? (toHex(keyBlobIn(signature) ?? new Uint8Array()) as PublicKeyHex) : undefined;

/** The page on which a passkey signed this ballot; undefined for any other transaction. */
export const pageIn = (transaction: DecodedTransaction): string | undefined =>
  originOf(passkeyIn(transaction) ?? '', transaction.signature);
