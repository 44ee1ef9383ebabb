import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { existsSync, mkdirSync, renameSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { text } from 'node:stream/consumers';
import { toHex } from '../codec/index.ts';
import { signBytes } from '../vote-formats.ts';
import { nativeBackend } from '../crypto/index.ts';
import { ChainError, isChainError } from '../errors/chain-error.ts';
import { createApplication } from '../state-machine/application.ts';
import { decodeBlock, decodeCertificate, type LoadedGenesis } from '../ledger/index.ts';
import type { Application, ExecutedBlock } from '../ports/application.ts';
import type { Block, Certificate } from '../types/chain.ts';
import {
  databaseFolder,
  openDatabase,
  openDatabaseForReading,
  ProcessLock,
  repairCompleteMarker,
  repairFolder,
  type Problem,
  type NodeDatabase,
} from '../db/index.ts';
import { syncDirectory } from '../files/sync-directory.ts';
import { requireBody } from '../replica/blocks/block-body.ts';
import { committedBlock } from '../replica/blocks/commit-pipeline.ts';
import { readNodeConfig, type NodeConfig } from '../config/config.ts';
import { readGenesis } from './genesis-command.ts';
import { fenceKey, unboundedFence, walCreatedKey } from '../replica/signing/signing-fence.ts';
import { PeerBlocks } from './peer-blocks.ts';
import { repairStoreFolder } from './store-folder.ts';
import { storedSets } from '../replica/blocks/stored-sets.ts';
import { executeCertified } from '../replica/blocks/sync.ts';

const { sha256, verifyEd25519 } = nativeBackend;
const progressBlocks = 1_000;
/** Signals that end a process if LMDB reads beyond the end of a cut file, or finds an invalid page. */
const signalsOfDamage: readonly (NodeJS.Signals | null)[] = ['SIGBUS', 'SIGSEGV', 'SIGABRT'];

interface RepairOptions {
  readonly config: string;
  readonly output: string;
}

interface ReplacedBlock {
  readonly height: number;
  /** What was wrong with this node's own block. */
  readonly reason: string;
  readonly from: string;
}

/**
 * Builds a correct database from a corrupt one. Executes every block again: this node's own block if its certificate proves it, otherwise that of a
 * peer. Everything that follows from the blocks (leaves, tree, state, indexes) is written again. Keeps bodies that still match their hash; the node
 * fetches the others. Keeps the corrupt directory under another name. Changes nothing unless the whole repair succeeds. Resolves with the exit code.
 * Throws REPAIR_NO_SOURCE, STATE_DIVERGENCE, STORE_IN_USE.
 */
export async function runRepair(options: RepairOptions): Promise<number> {
  const config = readNodeConfig(options.config);
  // Without a directory, fsck says what is wrong.
  const lock = existsSync(config.dataDir) ? await ProcessLock.take(config.dataDir) : undefined;
  try {
    return await repair(config, options);
  } finally {
    lock?.release();
  }
}

async function repair(config: NodeConfig, options: RepairOptions): Promise<number> {
  const genesis = await readGenesis(config.genesisFile);
  const say = (line: string): void => void process.stderr.write(`${line}\n`);
  const work = join(config.dataDir, repairFolder);
  if (finishSwap(config.dataDir)) say('completed the interrupted repair');
  rmSync(work, { recursive: true, force: true });

  const moved = await repairStoreFolder(config.dataDir, say);
  const problem = await firstProblem(options.config);
  if (problem === null) return report(options.output, { height: null, healed: [], ...moved });
  say(`damage: ${problem.text}`);
  const old = problem.isReadable ? await openDatabaseForReading(config.dataDir, { chain: genesis.hash }) : null;
  try {
    const { height, healed, bodies } = await rebuild({ config, genesis, old, work, say });
    await old?.close();
    writeFileSync(join(work, repairCompleteMarker), '');
    syncDirectory(work);
    finishSwap(config.dataDir);
    return report(options.output, { height, healed, bodies, ...moved });
  } finally {
    await old?.close();
  }
}

interface FirstProblem {
  readonly text: string;
  readonly isReadable: boolean;
}

/** Runs fsck in a child process, because LMDB ends the process if it reads beyond the end of a cut file. Throws the same errors as `problemOf`. */
async function firstProblem(config: string): Promise<FirstProblem | null> {
  const main = process.argv[1] ?? '';
  const child = spawn(process.execPath, [...process.execArgv, main, 'fsck', '--config', config, '-o', 'json'], {
    stdio: ['ignore', 'pipe', 'pipe'],
  });
  const [stdout, stderr, [code, signal]] = await Promise.all([
    text(child.stdout),
    text(child.stderr),
    once(child, 'exit') as Promise<[number | null, NodeJS.Signals | null]>,
  ]);
  return problemOf({ stdout, stderr, code, signal });
}

/** Finds the damage from the way in which fsck ended; null if there is none. Throws REPAIR_NOT_DAMAGE if fsck failed for another reason. */
export function problemOf({
  stdout,
  stderr,
  code,
  signal,
}: {
  readonly stdout: string;
  readonly stderr: string;
  readonly code: number | null;
  readonly signal: NodeJS.Signals | null;
}): FirstProblem | null {
  if (code === 0) return null;
  if (signalsOfDamage.includes(signal) && !stderr.includes('out of memory'))
    return { text: `reading the node database crashed with ${signal}`, isReadable: false };
  // The kernel or V8 ended it because memory was full, or somebody killed it.
  if (signal !== null) throw new ChainError('REPAIR_NOT_DAMAGE', { said: `chain-node fsck was stopped by ${signal}` });
  if (stdout === '') {
    const coded = /\[([A-Z_]+)\]/.exec(stderr)?.[1];
    // A database of another chain, or a missing database, is not corrupt.
    if (coded !== 'STORE_IO' && coded !== 'STORE_DAMAGED')
      throw new ChainError('REPAIR_NOT_DAMAGE', { said: stderr.trim() });
    return { text: stderr.split('\n')[0] ?? '', isReadable: false };
  }
  const [first] = (JSON.parse(stdout) as { problems: Problem[] }).problems;
  return { text: `${first?.code} ${first?.where}: ${first?.detail}`, isReadable: true };
}

interface Work {
  readonly config: NodeConfig;
  readonly genesis: LoadedGenesis;
  readonly old: NodeDatabase | null;
  readonly work: string;
  readonly say: (line: string) => void;
}

async function rebuild({
  config,
  genesis,
  old,
  work,
  say,
}: Work): Promise<{ height: number; healed: ReplacedBlock[]; bodies: { kept: number; lost: number } }> {
  mkdirSync(work, { mode: 0o700 });
  const newest = old === null ? undefined : storedSets(old)[0];
  const store = await openDatabase(work, { chain: genesis.hash });
  const peers = new PeerBlocks(config, genesis.hash, newest?.validators ?? genesis.genesis.validators);
  try {
    const app = createApplication({
      genesis: genesis.genesis,
      backend: nativeBackend,
      source: store,
      precommitBytes: signBytes,
    });
    const healed = await replay({ app, store, old, peers, genesis, say });
    const height = app.info().height;
    const had = lastOf(old);
    if (height < had) throw new ChainError('REPAIR_NO_SOURCE', { height: height + 1, had });
    const bodies = await copyLocalData(old, store);
    return { height, healed, bodies };
  } finally {
    await peers.close();
    await store.close();
  }
}

interface Replay {
  readonly app: Application;
  readonly store: NodeDatabase;
  readonly old: NodeDatabase | null;
  readonly peers: PeerBlocks;
  readonly genesis: LoadedGenesis;
  readonly say: (line: string) => void;
}

/** Executes blocks of this node and of its peers into the new database, until no node has a next one. */
async function replay({ app, store, old, peers, genesis, say }: Replay): Promise<ReplacedBlock[]> {
  const context = {
    app,
    chain: genesis.hash,
    sha256,
    verify: verifyEd25519,
    requireBody: (block: Block) => requireBody(block, sha256),
  };
  const execute = (block: Block, certificate: Certificate): ExecutedBlock =>
    executeCertified(context, block, certificate);
  const last = lastOf(old);
  const healed: ReplacedBlock[] = [];
  let written: Promise<void> = Promise.resolve();
  for (let height = 1; ; height += 1) {
    const own = height > last ? null : ownBlock(old, height, execute);
    const fetched = (own?.decided ?? null) === null ? await peers.block(height, execute) : null;
    const next = own?.decided ?? fetched;
    if (next === null) break;
    if (own?.decided === null && fetched !== null) healed.push({ height, reason: own.reason, from: fetched.peer });
    const { executed, certificate } = next;
    written = store.commitBlock(committedBlock(executed, certificate));
    app.commit(executed);
    if (height % progressBlocks !== 0) continue;
    await written;
    say(`rebuilt ${height} blocks, ${healed.length} of them from peers`);
  }
  await written;
  return healed;
}

type Own =
  | { readonly decided: { readonly executed: ExecutedBlock; readonly certificate: Certificate } }
  | { readonly decided: null; readonly reason: string };

function ownBlock(
  old: NodeDatabase | null,
  height: number,
  execute: (block: Block, certificate: Certificate) => ExecutedBlock,
): Own {
  try {
    const block = old?.block(height);
    const certificate = old?.certificate(height);
    if (block === undefined || certificate === undefined) return { decided: null, reason: 'it is missing' };
    const decoded = decodeCertificate(certificate);
    return { decided: { executed: execute(decodeBlock(block), decoded), certificate: decoded } };
  } catch (error) {
    if (isChainError(error, 'STATE_DIVERGENCE')) throw error;
    return { decided: null, reason: (error as Error).message };
  }
}

/** The height of the last block. `lastHeight` is that of the last state, which is lower if the newest states are damaged. */
export function lastOf(old: NodeDatabase | null): number {
  let last = Math.max(0, old?.lastHeight() ?? 0);
  try {
    while ((old?.certificate(last + 1) ?? old?.block(last + 1)) !== undefined) last += 1;
    return last;
  } catch {
    return last;
  }
}

/** Copies bodies that match their hash, and the node-local values. */
async function copyLocalData(old: NodeDatabase | null, store: NodeDatabase): Promise<{ kept: number; lost: number }> {
  let kept = 0;
  let lost = 0;
  try {
    for (const hash of old?.bodyHashes() ?? []) {
      const bytes = old?.getBody(hash);
      const isWhole = bytes !== undefined && toHex(sha256(bytes)) === hash;
      if (isWhole) await store.putBody(hash, bytes, old?.bodyInfo(hash));
      if (isWhole) kept += 1;
      else lost += 1;
    }
    for (const name of old?.local.names('') ?? []) {
      const value = old?.local.get(name);
      if (value !== undefined) await store.local.put(name, value);
    }
  } catch {
    old = null;
  }
  // Without its local values (the last cosigned tree, the existence of the log), the node must start like one from a backup.
  if (old === null) {
    await store.local.put(walCreatedKey, new Uint8Array([1]));
    await store.local.put(fenceKey, unboundedFence('restored'));
  }
  return { kept, lost };
}

/** Replaces the corrupt database with the complete new one, also after an interrupted repair. True if there was a new one. */
function finishSwap(dataDir: string): boolean {
  const work = join(dataDir, repairFolder);
  if (!existsSync(join(work, repairCompleteMarker))) return false;
  const place = join(dataDir, databaseFolder);
  if (existsSync(join(work, databaseFolder))) {
    if (existsSync(place)) renameSync(place, `${place}-damaged-${Date.now()}`);
    renameSync(join(work, databaseFolder), place);
    syncDirectory(dataDir);
  }
  rmSync(work, { recursive: true, force: true });
  syncDirectory(dataDir);
  return true;
}

function report(
  output: string,
  result: {
    height: number | null;
    healed: readonly ReplacedBlock[];
    bodies?: { kept: number; lost: number };
    damagedStore?: string;
  },
): number {
  const { height, healed, bodies, damagedStore } = result;
  if (output === 'json') console.log(JSON.stringify({ ok: true, ...result }));
  else if (bodies === undefined)
    console.log(damagedStore === undefined ? 'no problems found: nothing to repair' : 'no other problems found');
  else {
    for (const { height: at, reason, from } of healed)
      console.log(`replaced block ${at} with the copy from ${from}: ${reason}`);
    console.log(
      `repaired: height ${height}, ${healed.length} blocks copied from peers, ${bodies.kept} bodies kept, ${bodies.lost} lost`,
    );
  }
  return 0;
}
