import { canonicalJson, fromHex, parseJson, toHex } from '../../codec/index.ts';
import { decodeCertificate, encodeCertificate } from '../../ledger/index.ts';
import type { Fork } from '../ordering/ordering.ts';

/** Node-local value: the two quorums for one height that this node has seen. */
export const forkKey = 'fork';
const storedBytesMax = 300_000;

export function encodeFork({ decided, other }: Fork): Uint8Array {
  return canonicalJson({ decided: toHex(encodeCertificate(decided)), other: toHex(encodeCertificate(other)) });
}

/**
 * A restart does not repair a fork, and perhaps nobody shows the other quorum again: without this value the node would continue to sign on its side.
 * A block with a different result is not stored: it is executed again, perhaps by a corrected binary.
 */
export function decodeFork(bytes: Uint8Array | undefined): Fork | null {
  if (bytes === undefined) return null;
  const stored = parseJson(bytes, { bytesMax: storedBytesMax }) as Record<'decided' | 'other', string>;
  const [decided, other] = [decodeCertificate(fromHex(stored.decided)), decodeCertificate(fromHex(stored.other))];
  return { code: 'CONSENSUS_FORK', height: decided.height, decided, other };
}
