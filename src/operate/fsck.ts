import { dirname, join } from 'node:path';
import { counted } from '../codec/english.ts';
import { signBytes } from '../vote-formats.ts';
import { nativeBackend } from '../crypto/index.ts';
import { ChainError } from '../errors/chain-error.ts';
import { createApplication } from '../state-machine/application.ts';
import { decodeBlock, decodeCertificate, type LoadedGenesis } from '../ledger/index.ts';
import type { BlockWrites, TreeSource } from '../ports/state.ts';
import { checkDatabase, lackedHeights, openDatabaseForReading, type NodeDatabase } from '../db/index.ts';
import { readNodeConfig } from '../config/config.ts';
import { readGenesis } from './genesis-command.ts';
import { quorumCheckOf } from './quorum-check.ts';
import { checkStoreFolder } from './store-folder.ts';
import { ledgerFunctions } from '../replica/blocks/ledger-functions.ts';

/** Maximum number of problems that are printed; a corrupt file may have millions. */
const problemsMax = 1_000;

export interface FsckOptions {
  readonly config?: string;
  readonly dataDir?: string;
  readonly genesis?: string;
  readonly requireHistory?: boolean;
  readonly output: string;
}

interface FsckProblem {
  readonly code: string;
  readonly where: string;
  readonly detail: string;
}

/**
 * Verifies a data directory: every hash, block, certificate signature, index and body. Also executes every block again, to verify that each state
 * follows from the one before. Changes nothing. Resolves with the exit code: 0 without problems, 1 if the directory is corrupt.
 */
export async function runFsck(options: FsckOptions): Promise<number> {
  const { dataDir, genesisFile } = pathsOf(options);
  const genesis = await readGenesis(genesisFile);
  const store = await openDatabaseForReading(dataDir, { chain: genesis.hash, whole: true });
  try {
    const findings: FsckProblem[] = [];
    const second = await checkStoreFolder(dataDir);
    const gap = options.requireHistory === true ? gapProblems(store) : [];
    for (const finding of [second.problems, gap, problemsOf(store, genesis)].values().flatMap((some) => some)) {
      findings.push(finding);
      if (options.output !== 'json') console.log(`${finding.code}  ${finding.where}: ${finding.detail}`);
      if (findings.length >= problemsMax) break;
    }
    const last = store.lastHeight();
    const state = last > 0 ? store.state(last) : undefined;
    const summary = {
      ok: findings.length === 0,
      height: Math.max(0, last),
      logSize: state?.logSize ?? 0,
      logRoot: state?.logRoot ?? null,
      stateRoot: state?.stateRoot ?? null,
      ...(store.gap === null ? {} : { lacks: lackedHeights(store.gap) }),
      ...(second.summary && { store: second.summary }),
    };
    if (options.output !== 'json' && second.summary !== undefined)
      console.log(`the store is intact: height ${second.summary.height}, revision ${second.summary.revision}`);
    if (options.output === 'json') console.log(JSON.stringify({ ...summary, problems: findings }));
    else
      console.log(
        `${summary.lacks === undefined ? '' : `heights ${summary.lacks.from} to ${summary.lacks.to} are missing; the running node fetches them\n`}${summary.ok ? 'no problems' : counted(findings.length, 'problem')}: height ${summary.height}, ${summary.logSize} leaves, log root ${summary.logRoot ?? '-'}, state root ${summary.stateRoot ?? '-'}`,
      );
    return summary.ok ? 0 : 1;
  } finally {
    await store.close();
  }
}

function pathsOf({ config, dataDir, genesis }: FsckOptions): { dataDir: string; genesisFile: string } {
  if (config !== undefined) {
    const read = readNodeConfig(config);
    return { dataDir: read.dataDir, genesisFile: read.genesisFile };
  }
  if (dataDir === undefined) throw new ChainError('FSCK_USAGE', {});
  return { dataDir, genesisFile: genesis ?? join(dirname(dataDir), 'genesis.json') };
}

/** Whoever forges a state could declare a gap, so that its blocks are not executed. */
function gapProblems({ gap }: NodeDatabase): readonly FsckProblem[] {
  if (gap === null) return [];
  const detail = 'the history has a gap here, so the later blocks cannot be executed';
  return [{ code: 'HEIGHT_MISSING', where: `height ${gap.through + 1}`, detail }];
}

function* problemsOf(store: NodeDatabase, genesis: LoadedGenesis): Generator<FsckProblem> {
  let isSound = true;
  for (const problem of checkDatabase(store, ledgerFunctions)) {
    isSound = false;
    yield problem;
  }
  yield* badCertificates(store, genesis);
  // If hashes are wrong, executing the blocks would find nothing more.
  if (isSound) yield* badExecution(store, genesis);
}

function* badCertificates(store: NodeDatabase, genesis: LoadedGenesis): Generator<FsckProblem> {
  const checkQuorum = quorumCheckOf(store, genesis);
  for (let height = 1; height <= store.lastHeight(); height += 1) {
    const bytes = store.certificate(height);
    if (bytes === undefined) continue;
    try {
      const block = store.block(height);
      if (block !== undefined) checkQuorum(decodeCertificate(bytes), decodeBlock(block).header);
    } catch (error) {
      yield { code: 'CERTIFICATE_INVALID', where: `height ${height}`, detail: (error as Error).message };
    }
  }
}

/** Executes every block, beginning with an empty state; stops at the first block with another result. */
function* badExecution(store: NodeDatabase, { genesis }: LoadedGenesis): Generator<FsckProblem> {
  const tree = new ReplayedTree(store);
  const app = createApplication({ genesis, backend: nativeBackend, source: tree, precommitBytes: signBytes });
  for (let height = 1; height <= store.lastHeight(); height += 1) {
    const bytes = store.block(height);
    // The block is corrupt, or in the gap of a database that began with a snapshot: later blocks cannot be executed.
    if (bytes === undefined) return;
    const result = app.processProposal(decodeBlock(bytes));
    if (!result.ok)
      return yield {
        code: 'EXECUTION_DIFFERS',
        where: `height ${height}`,
        detail: `${result.code}: ${result.message}`,
      };
    tree.apply(result.executed.writes);
    app.commit(result.executed);
  }
}

/**
 * The data that the replay reads. It has its own state, in memory. Log and tree only grow, and the database's hashes are verified already, so they are
 * read from the database; in memory they would be as large as the database.
 */
class ReplayedTree implements TreeSource {
  readonly #buckets = new Map<number, Uint8Array>();
  readonly #store: TreeSource;

  constructor(store: TreeSource) {
    this.#store = store;
  }

  apply({ buckets }: BlockWrites): void {
    for (const [bucket, bytes] of buckets) {
      if (bytes === null) this.#buckets.delete(bucket);
      else this.#buckets.set(bucket, bytes);
    }
  }

  readBucket(bucket: number): Uint8Array | undefined {
    return this.#buckets.get(bucket);
  }

  readNode(level: number, index: number): Uint8Array | undefined {
    return this.#store.readNode(level, index);
  }

  readLeaf(index: number): Uint8Array | undefined {
    return this.#store.readLeaf(index);
  }
}
