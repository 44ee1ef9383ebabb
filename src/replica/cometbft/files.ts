import { createHash, randomBytes } from 'node:crypto';
import { existsSync, mkdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { cometKeyJson } from '../../config/comet-identity.ts';
import { generateSeed } from '../../crypto/index.ts';
import { ChainError } from '../../errors/chain-error.ts';
import { replaceDurableFile } from '../../files/durable-file.ts';
import { syncDirectory } from '../../files/sync-directory.ts';
import type { PublicKeyHex } from '../../types/brand.ts';
import type { ChainParams } from '../../types/chain.ts';
import { genesisJson, type CometGenesis } from './genesis.ts';

/** The limit of macOS; Linux allows 107. */
const socketPathBytesMax = 103;
const memoryDir = '/dev/shm';

export type CometTimeouts = Pick<
  ChainParams,
  'timeoutProposeMs' | 'timeoutProposeDeltaMs' | 'timeoutVoteMs' | 'timeoutVoteDeltaMs'
>;

export interface RemoteSigner {
  /** host:port that it dials. */
  readonly signerListen: string;
  /** The key that it must have. */
  readonly voteKey: PublicKeyHex;
}

/** Everything that one run of CometBFT depends on. */
export interface CometSettings {
  /** Default: `cometbft` on the PATH. */
  readonly program: string | undefined;
  /** CometBFT's folder for this period. */
  readonly home: string;
  /** Where the folder with sockets and keys is created. Default: in memory. */
  readonly runDir: string | undefined;
  readonly genesis: CometGenesis;
  /** host:port for its peers. */
  readonly listen: string;
  /** Seed of the key by which its peers know it. */
  readonly nodeKey: Uint8Array;
  /** Null: it gets a random key, and so follows the chain without signing. */
  readonly validatorKey: { readonly seed: Uint8Array } | RemoteSigner | null;
  readonly timeouts: CometTimeouts;
  /** Size of the committee now. */
  readonly validators: number;
}

/** The last block that CometBFT has committed. */
export interface Committed {
  /** CometBFT's height. */
  readonly height: number;
  /** The chain's own height. */
  readonly chainHeight: number;
}

const signingStateFile = (home: string): string => join(home, 'data', 'priv_validator_state.json');
export const committedFile = (home: string): string => join(home, 'data', 'committed.json');

/** Whether CometBFT's record of its last signature is there. */
export function hasSigningState(home: string): boolean {
  return existsSync(signingStateFile(home));
}

/** Creates what is missing of CometBFT's folder, durably. */
export function createHome(home: string): void {
  for (const name of ['config', 'data']) mkdirSync(join(home, name), { recursive: true, mode: 0o700 });
  if (hasSigningState(home)) return;
  replaceDurableFile(signingStateFile(home), JSON.stringify({ height: '0', round: 0, step: 0 }), 0o600);
  for (const dir of [home, dirname(home), dirname(dirname(home))]) syncDirectory(dir);
}

/**
 * CometBFT ends if its application is ahead of it, and replays the blocks that the application lacks. So this note lies beside its blocks, is lost
 * with them, and may lag.
 */
export function readCommitted(home: string, genesis: CometGenesis): Committed {
  const { period, initialHeight, firstHeight = period.fromHeight } = genesis;
  const atStart = { height: initialHeight - 1, chainHeight: firstHeight - 1 };
  try {
    const { height, chainHeight } = JSON.parse(readFileSync(committedFile(home), 'utf8')) as Committed;
    return Number.isSafeInteger(height) && Number.isSafeInteger(chainHeight) ? { height, chainHeight } : atStart;
  } catch {
    return atStart;
  }
}

export function writeCommitted(home: string, committed: Committed): void {
  replaceDurableFile(committedFile(home), JSON.stringify(committed), 0o600);
}

/** The private folder of one run: its sockets and, until CometBFT has read them, its keys. */
export class RunFolder {
  readonly #dir: string;
  readonly abciSocket: string;
  readonly rpcSocket: string;
  readonly nodeKeyFile: string;
  readonly validatorKeyFile: string;
  readonly addressBookFile: string;

  /** The name follows from the arguments, so that a start replaces what a killed process has left. Throws NODE_COMETBFT_RUN_DIR. */
  constructor(runDir: string | undefined, dataDir: string, listen: string) {
    const name = createHash('sha256').update(`${dataDir}\0${listen}`).digest('hex').slice(0, 12);
    const dir = join(runDir ?? (existsSync(memoryDir) ? memoryDir : tmpdir()), `kubectl-chain-${name}`);
    this.#dir = dir;
    // The child of a killed node must not find the next one.
    this.abciSocket = join(dir, `abci-${randomBytes(3).toString('hex')}.sock`);
    this.rpcSocket = join(dir, 'rpc.sock');
    this.nodeKeyFile = join(dir, 'node_key.json');
    this.validatorKeyFile = join(dir, 'priv_validator_key.json');
    this.addressBookFile = join(dir, 'addrbook.json');
    const refuse = (reason: string): ChainError =>
      new ChainError('NODE_COMETBFT_RUN_DIR', { dir: dirname(dir), reason });
    const excess = Buffer.byteLength(this.abciSocket) - socketPathBytesMax;
    if (excess > 0) throw refuse(`its path is ${excess} bytes too long for a Unix socket`);
    try {
      this.remove();
      // Fails if another user has created it meanwhile.
      mkdirSync(dir, { mode: 0o700 });
    } catch (error) {
      throw refuse((error as Error).message);
    }
  }

  removeKeys(): void {
    for (const file of [this.nodeKeyFile, this.validatorKeyFile]) rmSync(file, { force: true });
  }

  remove(): void {
    rmSync(this.#dir, { recursive: true, force: true });
  }
}

/** Writes all that CometBFT reads at its start. */
export function writeFiles(settings: CometSettings, run: RunFolder): void {
  const { home, genesis, nodeKey, validatorKey } = settings;
  createHome(home);
  writeFileSync(join(home, 'config', 'genesis.json'), genesisJson(genesis));
  writeFileSync(join(home, 'config', 'config.toml'), tomlOf(configOf(settings, run)));
  const voteSeed = validatorKey !== null && 'seed' in validatorKey ? validatorKey.seed : generateSeed();
  writeFileSync(run.nodeKeyFile, cometKeyJson(nodeKey), { mode: 0o600 });
  writeFileSync(run.validatorKeyFile, cometKeyJson(voteSeed), { mode: 0o600 });
}

type Sections = Readonly<Record<string, Readonly<Record<string, string | number | boolean>>>>;

/**
 * CometBFT polls for news for each peer, also while idle. The more peers there are, the sooner one of them passes a vote on, and the more copies
 * cross: so the pause grows from 2 ms at four validators to CometBFT's default.
 */
const gossipSleepMs = (validators: number): number => Math.min(100, Math.max(2, Math.ceil(validators ** 2 / 8)));

/** Only what differs from CometBFT's defaults. */
function configOf({ listen, validatorKey, timeouts, validators }: CometSettings, run: RunFolder): Sections {
  const signer = validatorKey !== null && 'signerListen' in validatorKey ? validatorKey.signerListen : undefined;
  const bytesPerSecond = 100 * 1024 * 1024;
  return {
    '': {
      moniker: 'kubectl-chain',
      proxy_app: `unix://${run.abciSocket}`,
      log_level: 'error',
      log_format: 'json',
      node_key_file: run.nodeKeyFile,
      priv_validator_key_file: run.validatorKeyFile,
      priv_validator_laddr: signer === undefined ? '' : `tcp://${signer}`,
      // Otherwise whoever reaches its port can fetch every block.
      filter_peers: true,
    },
    // `unsafe` allows `dial_peers`. Only this node can open the socket.
    rpc: { laddr: `unix://${run.rpcSocket}`, unsafe: true },
    p2p: {
      laddr: `tcp://${listen}`,
      pex: false,
      addr_book_file: run.addressBookFile,
      addr_book_strict: false,
      allow_duplicate_ip: true,
      max_num_inbound_peers: 1024,
      flush_throttle_timeout: '1ms',
      send_rate: bytesPerSecond,
      recv_rate: bytesPerSecond,
    },
    // It holds only the request for the next block.
    mempool: { broadcast: false, cache_size: 0, max_tx_bytes: 32, size: 16 },
    consensus: {
      create_empty_blocks: false,
      timeout_propose: `${timeouts.timeoutProposeMs}ms`,
      timeout_propose_delta: `${timeouts.timeoutProposeDeltaMs}ms`,
      timeout_prevote: `${timeouts.timeoutVoteMs}ms`,
      timeout_prevote_delta: `${timeouts.timeoutVoteDeltaMs}ms`,
      timeout_precommit: `${timeouts.timeoutVoteMs}ms`,
      timeout_precommit_delta: `${timeouts.timeoutVoteDeltaMs}ms`,
      timeout_commit: '0s',
      skip_timeout_commit: true,
      peer_gossip_sleep_duration: `${gossipSleepMs(validators)}ms`,
      // No rule uses CometBFT's time, and with the default a clock that is a minute slow makes it panic.
      block_time_tolerance: '8760h',
    },
    storage: { discard_abci_responses: true },
    tx_index: { indexer: 'null' },
  };
}

function tomlOf(sections: Sections): string {
  const lines = Object.entries(sections).flatMap(([name, values]) => [
    name === '' ? '# chain-node writes this file at each start.' : `\n[${name}]`,
    ...Object.entries(values).map(([key, value]) => `${key} = ${JSON.stringify(value)}`),
  ]);
  return `${lines.join('\n')}\n`;
}
