import type { LastSeenStore } from '../client/last-seen.ts';
import { credentialOf } from '../client/read-pass.ts';
import { ChainReader } from '../client/reader.ts';
import { httpsTransport } from '../client/transport.ts';
import { signerFromSeed } from '../crypto/index.ts';
import type { Hash, OrgId } from '../types/brand.ts';

/** All that is needed to read the chain with the page's key. It is plain data, so that a thread can get it too. */
export interface Connection {
  readonly chain: Hash;
  readonly genesisBytes: Uint8Array;
  readonly org: OrgId;
  /** The page's private key. */
  readonly seed: Uint8Array;
  readonly endpoints: readonly string[];
  readonly caBundle: string;
  readonly maxAgeMs: number;
  readonly waitMs: number;
}

export function readerOf(connection: Connection, lastSeen: LastSeenStore): ChainReader {
  const { chain, genesisBytes, seed, endpoints, caBundle, maxAgeMs, waitMs } = connection;
  const credential = credentialOf(chain, signerFromSeed(seed));
  const transport = httpsTransport({ caBundle, credential, timeoutMs: waitMs });
  const trust = { genesisHash: chain, genesisBytes, lastSeen, maxAgeMs };
  return new ChainReader({ ...trust, endpoints, transport, nowMs: () => Date.now() });
}
