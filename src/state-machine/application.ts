import type { Block, BlockHeader, Genesis } from '../types/chain.ts';
import type { Hash, Height, PublicKeyHex, ValidatorId } from '../types/brand.ts';
import type {
  Application,
  ApplicationInfo,
  BlockInProgress,
  CheckResult,
  ExecutedBlock,
  ProposeInput,
} from '../ports/application.ts';
import type { CryptoBackend, SignedBytes, VerifyEd25519 } from '../ports/crypto.ts';
import type { LedgerReader } from '../ports/ledger-reader.ts';
import type { StateReader, TreeSource } from '../ports/state.ts';
import { ChainError } from '../errors/chain-error.ts';
import { APP_VERSION_NEWEST } from '../ledger/app-version.ts';
import { checkBlockParts } from '../ledger/block.ts';
import { verifyCertificateAt, type PrecommitBytes } from '../ledger/certificate.ts';
import { originOf } from '../ledger/log/checkpoint.ts';
import { finish, type Steps } from '../math/steps.ts';
import { signerOf } from './admit-tx.ts';
import { checkTransaction, mempoolEntryOf } from './check-tx.ts';
import { pairHintOf } from '../modules/admission/pairing.ts';
import { cometAt } from '../modules/engine/heights.ts';
import { DocumentReader, Documents, type ReadDocuments } from '../execution/documents.ts';
import { dueAt } from '../execution/due.ts';
import { beginExecution, runBlock, type BlockFacts, type RunningBlock } from './execute-block.ts';
import type { Chain } from '../execution/execution.ts';
import { writeGenesisState } from './genesis-state.ts';
import { isRefusal } from '../execution/refusal.ts';
import { ChangeHashes } from '../execution/change-hashes.ts';
import { genesisHashOf } from '../ledger/genesis.ts';
import { blockIdOf } from '../ledger/header.ts';
import { checkContinues, checkResults } from './next-header.ts';
import { createPredictions, type Upcoming } from './predictions.ts';
import { createReader, type Committed } from './reader.ts';
import { sealBlock, type BlockTerms } from './seal-block.ts';
import type { StateOverlay } from '../ledger/state/state-overlay.ts';
import { infoAfter, infoAtGenesis, type LastBlock } from './start-info.ts';
import { StateTree } from '../ledger/state/state-tree.ts';
import { TxCache } from './tx-cache.ts';
import type { DecodedTransaction } from '../ledger/transaction.ts';
import { configKinds, runDueTransitions } from './kinds.ts';

export { checkRules } from './admit-tx.ts';

export type { LastBlock };

export interface ApplicationOptions {
  /** Checked by loadGenesis. */
  readonly genesis: Genesis;
  readonly backend: CryptoBackend;
  readonly source: TreeSource;
  /** The bytes that a precommit signs; `signBytes` of src/consensus is one. */
  readonly precommitBytes: PrecommitBytes;
  /** Verifies precommits, most of which the caller has verified already. Default: the verifier of the backend. */
  readonly verifyVote?: VerifyEd25519;
  /** The clock by which this node gives new blocks their time. Only predictions read it; without it, no time passes between blocks. */
  readonly nowMs?: () => number;
  /** Absent on a new chain. */
  readonly last?: LastBlock;
  /** Lower only if the simulator runs an older binary. */
  readonly appVersionNewest?: number;
  /** Called once for each bug in this release that a transaction or a block met. */
  readonly onDefect?: (error: TypeError) => void;
}

/** Number of headers that are kept for `headerOf`; the database has the older ones. */
const HEADERS_MAX = 64;
/** Number of executed blocks that are kept: one per round, for the rounds that still matter. */
const EXECUTED_MAX = 16;

/**
 * The deterministic state machine (see README.md). All its decisions follow from the genesis and the blocks; the caller provides clock,
 * order and durability. Throws if a policy of the genesis is refused, and LEDGER_STATE_MISMATCH if the stored state is not that of `last`.
 */
export function createApplication(options: ApplicationOptions): Application & LedgerReader {
  const engine = new StateMachine(options);
  return Object.assign(
    createReader(engine.chain, engine.cache, options.source, () => engine.committed()),
    createPredictions(engine.chain.sha256, () => engine.upcoming()),
    {
      info: () => engine.info(),
      checkTx: (tx: Uint8Array, nowMs: number) => engine.checkTx(tx, nowMs),
      signatureOf: (tx: Uint8Array) => engine.signatureOf(tx),
      signedHere: (tx: Uint8Array, key: PublicKeyHex) => engine.signedHere(tx, key),
      prepareProposal: (input: ProposeInput) => finish(engine.prepareInSteps(input)),
      prepareInSteps: (input: ProposeInput) => engine.prepareInSteps(input),
      beginBlock: (terms: BlockTerms) => engine.beginBlock(terms),
      processProposal: (block: Block) => engine.processProposal(block),
      commit: (executed: ExecutedBlock) => engine.commit(executed),
      headerOf: (height: Height) => engine.headerOf(height),
      outdated: () => engine.outdated(),
    },
  );
}

class StateMachine {
  readonly chain: Chain;
  readonly cache: TxCache;
  readonly #options: ApplicationOptions;
  readonly #tree: StateTree;
  /** The changes of each executed block, for its commit. */
  readonly #overlays = new WeakMap<ExecutedBlock, StateOverlay>();
  /** Blocks of the next height, by id: a block that is proposed again is not executed again. */
  readonly #executed = new Map<Hash, ExecutedBlock>();
  readonly #headers = new Map<number, BlockHeader>();
  /** The committed state: the tree, or before the first block the genesis on top of an empty one. */
  #base: StateReader;
  readonly #docs: DocumentReader;
  /** Their messages. */
  readonly #defects = new Set<string>();
  #last: ApplicationInfo;
  /** The committed state after this number of due transitions, kept until the next block. */
  #afterDue: { readonly count: number; readonly docs: ReadDocuments } | undefined;

  constructor(options: ApplicationOptions) {
    const { genesis, backend, source, last } = options;
    this.#options = options;
    this.cache = new TxCache(backend);
    this.chain = {
      hash: genesisHashOf(genesis, backend.sha256),
      origin: originOf(genesis.chainName, genesisHashOf(genesis, backend.sha256)),
      sha256: backend.sha256,
      verifyEd25519: backend.verifyEd25519,
      verifySshsig: backend.verifySshsig,
      verifyPasskey: backend.verifyPasskey,
      verifyZip215: backend.verifyZip215,
      isRegistrableKey: (key) => backend.isRegistrableKey(key),
      verifyTx: (tx, key) => this.cache.verify(tx, key),
      changeHashes: new ChangeHashes(backend.sha256),
      configKinds,
    };
    this.#tree = StateTree.load(source, backend.sha256);
    // Before the first block the database is empty: the genesis state is an overlay, which is written with the first block.
    const base = last === undefined ? this.#overlay() : this.#tree;
    this.#base = base;
    this.#docs = new DocumentReader(base);
    this.#last =
      last === undefined ? infoAtGenesis(this.chain, genesis, base.root()) : infoAfter(this.chain, last, this.#docs);
    if (base.root() !== this.#last.state.stateRoot) {
      throw new ChainError('LEDGER_STATE_MISMATCH', {
        height: this.#last.height,
        expected: this.#last.state.stateRoot,
        found: base.root(),
      });
    }
    if (last !== undefined) this.#headers.set(last.header.height, last.header);
  }

  info(): ApplicationInfo {
    return this.#last;
  }

  outdated(): ReturnType<Application['outdated']> {
    const { appVersion } = this.#last;
    const newest = this.#options.appVersionNewest ?? APP_VERSION_NEWEST;
    return appVersion > newest ? { appVersion, newest } : null;
  }

  committed(): Committed {
    const { timeMs, state } = this.#last;
    return { docs: this.#docs, base: this.#base, tree: this.#tree, timeMs, state };
  }

  /**
   * What a transaction would meet in a block that began now. An idle chain makes no blocks, so its last one may be much older.
   * Only the due transitions run here, not the other steps at the start of a block, such as the removal of expired keys.
   */
  upcoming(): Upcoming {
    const { appVersion, validators } = this.#last;
    const height = this.#last.height + 1;
    const timeMs = this.#nextTimeMs(this.#options.nowMs?.() ?? 0);
    const count = dueAt(this.#docs, timeMs).length;
    if (count === 0 || this.outdated() !== null) return { docs: this.#docs, height, timeMs, appVersion };
    if (this.#afterDue?.count !== count) {
      const x = beginExecution(this.chain, this.#overlay(), validators, this.#facts(timeMs, []), this.#docs);
      runDueTransitions(x);
      this.#afterDue = { count, docs: x.docs };
    }
    return { docs: this.#afterDue.docs, height, timeMs, appVersion };
  }

  #nextTimeMs(nowMs: number): number {
    return Math.max(nowMs, this.#last.timeMs + 1);
  }

  headerOf(height: Height): BlockHeader | undefined {
    return this.#headers.get(height);
  }

  /**
   * The refusal that this error means. A bug in this release is one too: every node has the same binary, so whoever sends such a transaction or
   * block would stop all of them. Throws any other error, which is a problem of this node.
   */
  #refusalOf(error: unknown): ChainError {
    if (isRefusal(error)) return error;
    if (!(error instanceof TypeError)) throw error;
    if (!this.#defects.has(error.message)) this.#options.onDefect?.(error);
    this.#defects.add(error.message);
    return new ChainError('LEDGER_DEFECT', { reason: error.message }, { cause: error });
  }

  #decodedOrNone(bytes: Uint8Array): DecodedTransaction | undefined {
    try {
      return this.cache.decode(bytes);
    } catch (error) {
      this.#refusalOf(error);
      return undefined;
    }
  }

  checkTx(bytes: Uint8Array, nowMs: number): CheckResult {
    try {
      const tx = this.cache.decode(bytes);
      const facts = this.#facts(this.#nextTimeMs(nowMs), []);
      const x = beginExecution(this.chain, this.#overlay(), this.#last.validators, facts, this.#docs);
      const { org } = checkTransaction(x, tx, { nowMs, last: facts.last });
      const pair = pairHintOf(this.chain, this.#docs, tx.payload, org, this.#last.timeMs);
      return { ok: true, hash: tx.hash, org, bytes: bytes.length, ...mempoolEntryOf(tx.payload, nowMs), pair };
    } catch (error) {
      const { code, message } = this.#refusalOf(error);
      return { ok: false, code, message };
    }
  }

  signatureOf(bytes: Uint8Array): SignedBytes | null {
    const tx = this.#decodedOrNone(bytes);
    // The thread that verifies ahead knows only plain Ed25519.
    if (tx?.payload.alg !== 'ed25519') return null;
    try {
      const { key } = signerOf(this.#docs, this.#last.validators, tx.payload);
      return { publicKey: key, message: tx.signedBytes, signature: tx.signature };
    } catch (error) {
      this.#refusalOf(error);
      return null;
    }
  }

  signedHere(bytes: Uint8Array, key: PublicKeyHex): void {
    const tx = this.#decodedOrNone(bytes);
    if (tx !== undefined) this.cache.signedHere(tx, key);
  }

  /** Takes the transactions that are valid in this block, in the given order, up to the governed limits. */
  *prepareInSteps(input: ProposeInput): Steps<ExecutedBlock> {
    const block = this.beginBlock(input);
    for (const tx of input.txs) {
      yield;
      block.add(tx);
    }
    return yield* block.seal();
  }

  beginBlock(terms: BlockTerms): BlockInProgress {
    const { blockBytesMax, blockTxsMax } = this.#last.params;
    const room = { bytes: blockBytesMax, txs: blockTxsMax };
    const block = this.#begin(terms);
    const add = (bytes: Uint8Array): ReturnType<BlockInProgress['add']> => {
      const tx = bytes.length > room.bytes || room.txs === 0 ? undefined : this.#decodedOrNone(bytes);
      const executed = tx && block.add(tx, (error) => this.#refusalOf(error));
      if (executed === undefined) return undefined;
      room.bytes -= bytes.length;
      room.txs -= 1;
      return executed;
    };
    return { add, seal: block.seal };
  }

  /** Executes everything again and compares. A block that no honest proposer could have made is refused with the reason. */
  processProposal(block: Block): ReturnType<Application['processProposal']> {
    try {
      return { ok: true, executed: this.#process(block) };
    } catch (error) {
      const { code, message } = this.#refusalOf(error);
      return { ok: false, code, message };
    }
  }

  commit(executed: ExecutedBlock): void {
    const overlay = this.#overlays.get(executed);
    if (overlay === undefined)
      throw new ChainError('LEDGER_STATE_OVERLAY', { detail: 'the block was not executed here' });
    this.#tree.apply(overlay);
    this.cache.committed(executed.txs.map(({ hash }) => hash));
    const { header } = executed.block;
    this.#base = this.#tree;
    this.#docs.advance(this.#tree, overlay.changedKeys());
    this.#last = {
      height: header.height,
      appVersion: executed.nextAppVersion,
      blockId: executed.blockId,
      timeMs: header.timeMs,
      state: executed.state,
      validators: executed.nextValidators,
      lastValidators: this.#last.validators,
      comet: cometAt(this.#docs, header.height + 1),
      lastComet: this.#last.comet,
      params: executed.params,
    };
    this.#executed.clear();
    this.#afterDue = undefined;
    this.#headers.set(header.height, header);
    this.#headers.delete(header.height - HEADERS_MAX);
  }

  #process(block: Block): ExecutedBlock {
    const { header } = block;
    const { sha256, hash: chain } = this.chain;
    const hashes = checkBlockParts(block, this.#last.params, sha256);
    checkContinues(header, this.#last, chain);
    const known = this.#executed.get(blockIdOf(header, sha256));
    if (known !== undefined) return known;
    if (block.lastCertificate !== null) {
      const { backend, precommitBytes, verifyVote: verifyEd25519 = backend.verifyEd25519 } = this.#options;
      // The signers belong to the set of the certificate's own height, which may differ from this block's.
      const { lastValidators, lastComet } = this.#last;
      const crypto = { ...backend, verifyEd25519, precommitBytes };
      verifyCertificateAt(block.lastCertificate, lastValidators, chain, crypto, lastComet);
    }
    const txs = block.txs.map((bytes, i) => this.cache.decode(bytes, hashes[i]));
    const refuse = (tx: DecodedTransaction, error: unknown): never => {
      const refusal = this.#refusalOf(error);
      const reason = { height: header.height, index: txs.indexOf(tx), reason: refusal.message };
      throw new ChainError('LEDGER_BLOCK_TX', reason, { cause: refusal });
    };
    const running = this.#begin({ ...header, lastCertificate: block.lastCertificate });
    for (const tx of txs) running.add(tx, (error) => refuse(tx, error));
    const executed = finish(running.seal());
    checkResults(header, executed.block.header);
    return executed;
  }

  #begin(terms: BlockTerms): Pick<RunningBlock, 'add'> & Pick<BlockInProgress, 'seal'> {
    const outdated = this.outdated();
    if (outdated !== null) throw new ChainError('LEDGER_APP_VERSION', outdated);
    const overlay = this.#overlay();
    const facts = this.#facts(terms.timeMs, this.#seen(terms));
    const x = beginExecution(this.chain, overlay, this.#last.validators, facts, this.#docs);
    const running = runBlock(x, facts);
    return { add: running.add, seal: () => this.#seal(terms, running, overlay) };
  }

  *#seal(terms: BlockTerms, running: RunningBlock, overlay: StateOverlay): Steps<ExecutedBlock> {
    const executed = running.end();
    yield* overlay.hashChanges();
    const base = { last: this.#last, tree: this.#tree, source: this.#options.source };
    const block = sealBlock(this.chain, base, terms, executed, overlay);
    this.#overlays.set(block, overlay);
    if (this.#executed.size >= EXECUTED_MAX) this.#executed.clear();
    this.#executed.set(block.blockId, block);
    return block;
  }

  /** A new overlay on the committed state; before the first block it starts with the genesis. */
  #overlay(): StateOverlay {
    const overlay = this.#tree.overlay();
    if (!this.#isStarted()) writeGenesisState(new Documents(overlay), this.chain, this.#options.genesis);
    return overlay;
  }

  #isStarted(): boolean {
    return this.#options.last !== undefined || this.#tree.version > 0;
  }

  #facts(timeMs: number, seen: readonly ValidatorId[]): BlockFacts {
    const { height, appVersion, state } = this.#last;
    return { height: height + 1, appVersion, timeMs, firstLeaf: state.logSize, last: { state, seen } };
  }

  /** The validators that took part, as the block itself shows: its proposer and the signers of its last certificate. */
  #seen({ proposer, lastCertificate }: BlockTerms): readonly ValidatorId[] {
    const { lastValidators, comet } = this.#last;
    const signers = (lastCertificate?.signatures ?? []).flatMap(({ validator }) => lastValidators[validator]?.id ?? []);
    // CometBFT does not check whose turn it was, so a proposer could name any validator.
    return comet === undefined ? [proposer, ...signers] : signers;
  }
}
