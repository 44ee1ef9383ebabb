import type { Fault } from '../fault.ts';

const frame = 'test/unit/db/wal/frame.test.ts';
const damage = 'test/unit/db/wal/damage.test.ts';
const log = 'test/unit/db/wal/log.test.ts';
const crash = 'test/unit/db/wal/crash.test.ts';
const proofBounds = 'test/unit/ledger/proof-bounds.test.ts';
const proof = 'test/unit/ledger/proof.test.ts';
const certificate = 'test/unit/ledger/certificate.test.ts';
const checkpoint = 'test/unit/ledger/checkpoint.test.ts';

/** Acknowledged data survives a crash, and a reader accepts only what a quorum signed. */
export const logFaults: readonly Fault[] = [
  {
    fault: 'A torn tail is taken for a record.',
    file: 'src/db/wal/frame.ts',
    find: "if (!checksum(expected.logId, frame).equals(stored)) return 'torn';",
    replace: '',
    test: frame,
  },
  {
    fault: 'Frames that an earlier process left unfinished are read as records.',
    file: 'src/db/wal/frame.ts',
    find: "if (epoch < expected.epochMin || epoch > expected.epochMax) return 'none';",
    replace: '',
    test: damage,
  },
  {
    fault: 'The log is not synced before an append is acknowledged.',
    file: 'src/db/wal/log.ts',
    find: "await onDisk(path, 'sync', () => file.sync());",
    replace: '',
    test: crash,
  },
  {
    fault: 'An append is acknowledged before its slot is durable.',
    file: 'src/db/wal/slots.ts',
    find: "await onDisk(this.#path, 'sync', () => this.#file.sync());",
    replace: '',
    test: crash,
  },
  {
    fault: 'After a failed sync the log takes further appends.',
    file: 'src/db/wal/log.ts',
    find: 'if (this.#failure !== undefined) return Promise.reject(this.#failure);',
    replace: '',
    test: log,
  },
  {
    fault: 'A missing log is created again, and the node signs again.',
    file: 'src/db/wal/open.ts',
    find: "if (mode === 'resume') return unwritten",
    replace: "if (dir === '') return unwritten",
    test: damage,
  },
  {
    fault: 'An inclusion proof holds for an index beyond the log.',
    file: 'src/ledger/log/merkle-verify.ts',
    find: '|| index >= size) throw refuse',
    replace: '|| index > size) throw refuse',
    test: proofBounds,
  },
  {
    fault: 'A head of another chain is accepted.',
    file: 'src/ledger/proof.ts',
    find: 'if (header.chain !== trust.genesisHash) {',
    replace: "if (header.chain === '') {",
    test: proof,
  },
  {
    fault: 'A certificate of another block is accepted.',
    file: 'src/ledger/proof.ts',
    find: 'if (certificate.blockId !== blockIdOf(header, crypto.sha256)) {',
    replace: "if (certificate.blockId === '') {",
    test: proof,
  },
  {
    fault: 'Two thirds of the signatures make a certificate.',
    file: 'src/ledger/certificate.ts',
    find: 'signatures.length < quorumOf(validators.length)',
    replace: 'signatures.length < (2 * validators.length) / 3',
    test: certificate,
  },
  {
    fault: 'A checkpoint counts lines instead of validators.',
    file: 'src/ledger/log/checkpoint.ts',
    find: 'newest.size < quorumOf(validators.length)',
    replace: 'checked < quorumOf(validators.length)',
    test: checkpoint,
  },
  {
    fault: 'A head is accepted whose state does not match its app hash.',
    file: 'src/ledger/proof.ts',
    find: 'appHashOf(state, crypto.sha256) !== header.appHash',
    replace: 'false',
    test: proof,
  },
  {
    fault: 'A reader applies the changes of the validators to a set that they were not made from.',
    file: 'src/ledger/validator-changes.ts',
    find: ' && validatorsHashOf(next, sha256) === nextValidatorsHash',
    replace: '',
    test: 'test/unit/modules/committee/committee-size.test.ts',
  },
  {
    fault: 'A certificate of CometBFT counts for any block, whatever its header holds.',
    file: 'src/ledger/cometbft/commit.ts',
    find: 'verifyInclusion(sha256, DATA_HASH_FIELD, HEADER_FIELDS, leaf, path.map(fromHex), fromHex(block.hash));',
    replace: '',
    test: 'test/unit/ledger/cometbft/certificate.test.ts',
  },
  {
    fault: 'A block may carry a certificate of another engine, or of an earlier period on CometBFT.',
    file: 'src/state-machine/application.ts',
    find: 'chain, crypto, lastComet);',
    replace: 'chain, crypto, block.lastCertificate.comet);',
    test: 'test/unit/modules/engine/engine.test.ts',
  },
];
