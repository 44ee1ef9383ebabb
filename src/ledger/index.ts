/** The formats, trees and proofs that most readers of the log need. */
export * from '../schema/limits.ts';
export { APP_VERSION_NEWEST, upgradeMark } from './app-version.ts';
export { ZERO_HASH, type HashDomain } from './domain-hash.ts';
export {
  decodeTransaction,
  keyIdOfPublicKey,
  payloadBytesOf,
  payloadTypeOf,
  signedLine,
  signTransaction,
  transactionHash,
  verifyTransaction,
  type DecodedTransaction,
} from './transaction.ts';
export { statementOf, subjectNameOf } from './statement.ts';
export { blockLeafBytes, decodeLeaf, leafBytes, type DecodedLeaf } from './leaf.ts';
export { nextValidatorsOf } from './validator-changes.ts';
export { appHashOf, blockIdOf, decodeHeader, headerBytes, paramsHashOf, validatorsHashOf } from './header.ts';
export {
  decodeGenesis,
  genesisBytes,
  genesisHashOf,
  loadGenesis,
  openGenesis,
  pinnedGenesis,
  type LoadedGenesis,
} from './genesis.ts';
export { validateGenesis } from './genesis-rules.ts';
export { PARAM_RANGES, ungovernedRetentionMs } from './params-range.ts';
export {
  certificateFromJson,
  certificateHashOf,
  certificateToJson,
  decodeCertificate,
  encodeCertificate,
  verifyCertificate,
  verifyCertificateAt,
  type CertificateCrypto,
  type CertificateJson,
  type PrecommitBytes,
} from './certificate.ts';
export { checkBlockParts, decodeBlock, encodeBlock, txBytesOf, txRootOf } from './block.ts';
export {
  appendLeaves,
  consistencyProof,
  emptyRoot,
  inclusionProof,
  leafHash,
  nodeHash,
  rootOf,
  rootOfLeafHashes,
  sharedProof,
  type AppendedLeaves,
  type NodeReader,
  type NodeWrite,
} from './log/merkle.ts';
export { verifyConsistency, verifyInclusion } from './log/merkle-verify.ts';
export { StateTree } from './state/state-tree.ts';
export { StateOverlay, type StateMark } from './state/state-overlay.ts';
export { stateKey } from './state/state-key.ts';
export {
  decodeSnapshotHead,
  encodeSnapshotHead,
  hashAt,
  rightEdge,
  verifySnapshotHead,
  type SnapshotHead,
  type VerifiedSnapshot,
} from './snapshot.ts';
export {
  BUCKET_COUNT,
  bucketHash,
  bucketOf,
  decodeBucket,
  encodeBucket,
  type BucketEntry,
} from './state/state-bucket.ts';
export {
  stateProofFromJson,
  stateProofToJson,
  verifyStateProof,
  type StateProof,
  type StateProofJson,
} from './state/state-proof.ts';
export {
  decodeHeadJson,
  decodeMerkleProofJson,
  encodeHeadJson,
  encodeMerkleProofJson,
  verifyHead,
  verifyRecord,
  verifyRecords,
  verifyStateEntry,
  type CertifiedHead,
  type HeadCrypto,
  type HeadJson,
  type HeadTrust,
} from './proof.ts';
export {
  formatNote,
  NOTE_TYPE_COSIGNATURE_V1,
  NOTE_TYPE_ED25519,
  noteKeyId,
  parseNote,
  verifierKey,
  type NoteSignature,
  type SignedNote,
} from './log/signed-note.ts';
export {
  assembleCheckpoint,
  checkpointText,
  cosign,
  cosignatureBytes,
  cosignatureLine,
  cosignerName,
  originOf,
  parseCheckpointText,
  verifyCheckpoint,
  verifyCosignature,
  type Checkpoint,
  type CheckpointCrypto,
  type Cosignature,
  type VerifiedCheckpoint,
} from './log/checkpoint.ts';
export { entriesPath, entryBundle, tileBytes, tilePath, tileWidth } from './log/tile.ts';
export { formatTlogProof, parseTlogProof, type TlogProof } from './log/tlog-proof.ts';
