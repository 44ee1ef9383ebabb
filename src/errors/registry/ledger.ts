import { entry } from '../define.ts';

const REGENERATE = 'The data was changed, or incompatible software created it. Fetch it again.';
const ASK_ANOTHER =
  'The node that sent this is faulty or dishonest. Ask another node, and tell the other organisations.';

/** Formats, trees and proofs of the ledger. */
export const ledgerErrors = {
  // Anything signed or hashed
  LEDGER_VERSION: entry<{ what: string; version: string }>(
    400,
    (p) => `unknown version ${p.version} of ${p.what}`,
    'Use a release that supports this version.',
  ),
  LEDGER_APP_VERSION: entry<{ appVersion: number; newest: number }>(
    503,
    (p) =>
      `the next block needs version ${p.appVersion} of the chain rules, but this release supports only up to version ${p.newest}`,
    'Install a newer release of kubectl-chain and start the node again. The node resumes where it halted, and has signed nothing since.',
  ),
  LEDGER_ALGORITHM: entry<{ what: string; algorithm: string }>(
    400,
    (p) => `unknown signature algorithm ${p.algorithm} in ${p.what}`,
    'Sign with ed25519, or as a member with sshsig or passkey; this format supports no other algorithm.',
  ),
  LEDGER_NOT_CANONICAL: entry<{ what: string }>(
    400,
    (p) => `${p.what} is not canonical JSON (RFC 8785)`,
    'Encode with RFC 8785: sorted keys, no spaces, shortest numbers.',
  ),

  // Transactions
  LEDGER_TX_TOO_LARGE: entry<{ bytes: number; bytesMax: number }>(
    413,
    (p) => `the transaction has ${p.bytes} bytes; the limit is ${p.bytesMax}`,
    'Split the proposal, or move large data into its content, which is stored off the chain.',
  ),
  LEDGER_TX_SIGNATURES: entry<{ count: number }>(
    400,
    (p) => `the transaction has ${p.count} signatures; it must have exactly one`,
    'Send a separate envelope for each signer.',
  ),
  LEDGER_TX_SIGNATURE_FORM: entry<{ field: string }>(
    400,
    (p) => `the field ${p.field} of the signature is malformed`,
    'Set keyid to the SHA-256 of the raw public key in lowercase hexadecimal, and sig to the 64 bytes of the Ed25519 signature, or to the SSHSIG if alg is sshsig or passkey.',
  ),
  LEDGER_TX_KIND: entry<{ payloadType: string; kind: string }>(
    400,
    (p) => `the payload type ${p.payloadType} does not match the transaction kind ${p.kind}`,
    'Use the payload type of this kind.',
  ),
  LEDGER_TX_SUBJECT: entry<{ expected: string; found: string }>(
    400,
    (p) => `the subject of the statement is ${p.found}, but its predicate has ${p.expected}`,
    'Compute the subject from the attestation.',
  ),
  LEDGER_TX_KEY: entry<{ keyId: string }>(
    403,
    (p) => `the key ${p.keyId} in the envelope does not belong to the signer`,
    'Sign with the key that is registered for this node or member.',
  ),
  LEDGER_TX_SIGNATURE: entry<{ keyId: string }>(
    403,
    (p) => `invalid signature by key ${p.keyId}`,
    'Sign the DSSE pre-authentication encoding of this payload.',
  ),

  // Leaves
  LEDGER_LEAF_TOO_LARGE: entry<{ bytes: number; bytesMax: number }>(
    413,
    (p) => `the log entry has ${p.bytes} bytes; the limit is ${p.bytesMax}`,
    'Send a smaller transaction.',
  ),

  // Blocks and certificates
  LEDGER_BLOCK_TOO_LARGE: entry<{ what: string; value: number; max: number }>(
    413,
    (p) => `the block has ${p.what} ${p.value}; the limit is ${p.max}`,
    'The proposer is faulty: it must respect the limits of the chain.',
  ),
  LEDGER_BLOCK_TX_ROOT: entry<{ height: number }>(
    400,
    (p) => `the transactions of block ${p.height} do not match the root in its header`,
    REGENERATE,
  ),
  LEDGER_BLOCK_LAST_CERTIFICATE: entry<{ height: number; detail: string }>(
    400,
    (p) => `invalid last certificate in block ${p.height}: ${p.detail}`,
    REGENERATE,
  ),
  LEDGER_CERTIFICATE_FORM: entry<{ detail: string }>(400, (p) => `malformed certificate: ${p.detail}`, REGENERATE),
  LEDGER_CERTIFICATE_VALIDATOR: entry<{ validator: number; validators: number }>(
    400,
    (p) => `the certificate contains validator ${p.validator}, but the set has only ${p.validators}`,
    ASK_ANOTHER,
  ),
  LEDGER_CERTIFICATE_ENGINE: entry<{ height: number; expected: string; found: string }>(
    400,
    (p) => `height ${p.height} is decided by ${p.expected}, but its certificate comes from ${p.found}`,
    ASK_ANOTHER,
  ),
  LEDGER_COMETBFT_FORM: entry<{ what: string; detail: string }>(
    400,
    (p) => `malformed ${p.what} of CometBFT: ${p.detail}`,
    'Another validator may be faulty. If this keeps happening, check that the node runs the version of CometBFT that came with its release.',
  ),
  LEDGER_CERTIFICATE_QUORUM: entry<{ signatures: number; validators: number }>(
    400,
    (p) => `${p.signatures} signatures are not a quorum of ${p.validators} validators`,
    ASK_ANOTHER,
  ),
  LEDGER_CERTIFICATE_SIGNATURE: entry<{ validator: string; height: number }>(
    400,
    (p) => `invalid precommit signature of ${p.validator} at height ${p.height}`,
    ASK_ANOTHER,
  ),

  // Merkle log
  LEDGER_TREE_NODE_MISSING: entry<{ level: number; index: number }>(
    500,
    (p) => `the log tree has no node ${p.level}/${p.index}`,
    'Run chain-node fsck: the stored tree is incomplete.',
  ),
  LEDGER_TREE_RANGE: entry<{ detail: string }>(
    400,
    (p) => `cannot create this proof: ${p.detail}`,
    'Use an index and sizes that exist in the log.',
  ),
  LEDGER_INCLUSION: entry<{ index: number; size: number; detail: string }>(
    400,
    (p) => `invalid proof that record ${p.index} is in the log of size ${p.size}: ${p.detail}`,
    ASK_ANOTHER,
  ),
  LEDGER_CONSISTENCY: entry<{ from: number; to: number; detail: string }>(
    400,
    (p) => `invalid proof that the log of size ${p.to} extends the log of size ${p.from}: ${p.detail}`,
    'Somebody rewrote the history, or the node is dishonest. Keep both checkpoints as evidence and ask other nodes.',
  ),

  // State tree
  LEDGER_STATE_KEY: entry<{ key: string }>(
    500,
    (p) => `invalid state key ${JSON.stringify(p.key)}`,
    'Use 1 to 512 printable ASCII characters, escaped by stateKey.',
  ),
  LEDGER_STATE_VALUE: entry<{ key: string; bytes: number; bytesMax: number }>(
    500,
    (p) => `the value of state key ${p.key} has ${p.bytes} bytes; the limit is ${p.bytesMax}`,
    'Store large data off the chain.',
  ),
  LEDGER_STATE_BUCKET: entry<{ bucket: number; detail: string }>(
    500,
    (p) => `state bucket ${p.bucket} is malformed: ${p.detail}`,
    'Run chain-node fsck: the stored state is corrupt.',
  ),
  LEDGER_STATE_OVERLAY: entry<{ detail: string }>(
    500,
    (p) => `invalid use of a state overlay: ${p.detail}`,
    'Execute the block again on top of the committed state.',
  ),
  LEDGER_SNAPSHOT: entry<{ height: number; detail: string }>(
    400,
    (p) => `invalid snapshot at height ${p.height}: ${p.detail}`,
    'The sending peer is faulty; the node asks another one.',
  ),
  LEDGER_STATE_MOVED: entry<{ bucket: number }>(
    503,
    (p) => `state bucket ${p.bucket} is being committed`,
    'Try again: the node is writing a block. If the error persists, run chain-node fsck.',
  ),
  LEDGER_STATE_PROOF: entry<{ key: string; detail: string }>(
    400,
    (p) => `invalid proof for the state of ${p.key}: ${p.detail}`,
    ASK_ANOTHER,
  ),

  // Certified heads and records
  LEDGER_HEAD_CHAIN: entry<{ expected: string; found: string }>(
    400,
    (p) => `the node's latest block belongs to chain ${p.found}, not to ${p.expected}`,
    'The node belongs to another chain. Correct the endpoint or the trusted genesis.',
  ),
  LEDGER_HEAD_VALIDATORS: entry<{ height: number }>(
    400,
    (p) => `the validator set at height ${p.height} differs from the trusted one`,
    'Verify every change of validators (handover) from the last trusted height to this one.',
  ),
  LEDGER_HEAD_MISMATCH: entry<{ height: number; field: string }>(
    400,
    (p) => `header and certificate at height ${p.height} have a different ${p.field}`,
    ASK_ANOTHER,
  ),
  LEDGER_HEAD_STATE: entry<{ height: number }>(
    400,
    (p) => `log size, log root and state root do not match the app hash at height ${p.height}`,
    ASK_ANOTHER,
  ),
  LEDGER_RECORD_MISMATCH: entry<{ index: number; field: string }>(
    400,
    (p) => `record ${p.index} does not match its own ${p.field}`,
    ASK_ANOTHER,
  ),

  // Checkpoints
  LEDGER_NOTE_FORM: entry<{ detail: string }>(
    400,
    (p) => `malformed signed note: ${p.detail}`,
    'Write the note as in c2sp.org/signed-note: text, an empty line, signature lines.',
  ),
  LEDGER_CHECKPOINT_FORM: entry<{ detail: string }>(
    400,
    (p) => `malformed checkpoint: ${p.detail}`,
    'Write exactly three lines: origin, size and root (c2sp.org/tlog-checkpoint).',
  ),
  LEDGER_CHECKPOINT_ORIGIN: entry<{ expected: string; found: string }>(
    400,
    (p) => `the checkpoint belongs to ${p.found}, not to ${p.expected}`,
    'The node belongs to another chain. Correct the endpoint or the trusted genesis.',
  ),
  LEDGER_CHECKPOINT_SIGNATURE: entry<{ name: string; detail: string }>(
    400,
    (p) => `invalid signature of ${p.name} on the checkpoint: ${p.detail}`,
    ASK_ANOTHER,
  ),
  LEDGER_CHECKPOINT_QUORUM: entry<{ signatures: number; validators: number }>(
    400,
    (p) => `the checkpoint has no quorum: ${p.signatures} of ${p.validators} validators signed it`,
    'Ask another node, or wait until more validators have signed.',
  ),

  LEDGER_TLOG_PROOF_FORM: entry<{ detail: string }>(
    400,
    (p) => `malformed proof file: ${p.detail}`,
    'Export the file again, in the format of c2sp.org/tlog-proof.',
  ),
} as const;
