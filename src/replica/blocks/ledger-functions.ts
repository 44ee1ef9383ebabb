import { toHex } from '../../codec/index.ts';
import { nativeBackend } from '../../crypto/index.ts';
import {
  appHashOf,
  blockIdOf,
  decodeBlock,
  decodeBucket,
  decodeCertificate,
  leafHash,
  nodeHash,
  rootOf,
  StateTree,
} from '../../ledger/index.ts';
import type { LedgerFunctions } from '../../db/index.ts';
import type { Hash } from '../../types/brand.ts';

const { sha256 } = nativeBackend;

/** Functions that the database needs to check itself, because it does not know the ledger. */
export const ledgerFunctions: LedgerFunctions = {
  leafHash: (bytes) => leafHash(sha256, bytes),
  nodeHash: (left, right) => nodeHash(sha256, left, right),
  logRootOf: (size, read) => toHex(rootOf(sha256, size, read)) as Hash,
  checkBucket: (bucket, bytes) => void decodeBucket(bucket, bytes),
  stateRootOf: (source) => StateTree.load(source, sha256).root(),
  decodeBlock: (bytes) => {
    const { header } = decodeBlock(bytes);
    return { id: blockIdOf(header, sha256), height: header.height, previous: header.previous, appHash: header.appHash };
  },
  appHashOf: (state) => appHashOf(state, sha256),
  decodeCertificate: (bytes) => {
    const { height, blockId } = decodeCertificate(bytes);
    return { height, blockId };
  },
};
