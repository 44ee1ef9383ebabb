import { ByteReader, ByteWriter, fromHex, toHex, utf8Encode } from '../../codec/index.ts';
import type { Hash } from '../../types/brand.ts';

const DOMAIN = utf8Encode('kubectl-chain/receipt/v1\0');
const signatureBytes = 64;

/** "These attestations will be in the log before the rules of this epoch change." */
export interface Receipt {
  readonly epoch: number;
  readonly txs: readonly Hash[];
  readonly signature: Uint8Array;
}

/** The bytes that a validator signs with its vote key, or on CometBFT with its checkpoint key. No vote and no cosignature begins like this. */
export function receiptBytes(chain: Hash, epoch: number, txs: readonly Hash[]): Uint8Array {
  const writer = new ByteWriter().bytes(DOMAIN).bytes(fromHex(chain)).u64(epoch).u16(txs.length);
  for (const hash of txs) writer.bytes(fromHex(hash));
  return writer.finish();
}

export function encodeReceipt({ epoch, txs, signature }: Receipt): Uint8Array {
  const writer = new ByteWriter().u64(epoch).u16(txs.length);
  for (const hash of txs) writer.bytes(fromHex(hash));
  return writer.bytes(signature).finish();
}

/** Throws decoding errors. */
export function decodeReceipt(bytes: Uint8Array): Receipt {
  const reader = new ByteReader(bytes);
  const epoch = reader.u64();
  const txs = Array.from({ length: reader.u16() }, () => toHex(reader.bytes(32)) as Hash);
  const signature = reader.bytes(signatureBytes);
  reader.end();
  return { epoch, txs, signature };
}
