import { existsSync, mkdirSync, readdirSync, rmSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { pino, type Logger } from 'pino';
import { caBundleIn } from '../client/descriptor.ts';
import { genesisIn } from '../client/invitation.ts';
import { memoryLastSeen } from '../client/last-seen.ts';
import { credentialOf } from '../client/read-pass.ts';
import { ChainReader } from '../client/reader.ts';
import { httpsTransport } from '../client/transport.ts';
import { cometIdOf } from '../config/comet-identity.ts';
import { readText } from '../config/files.ts';
import { readSeed } from '../config/identity.ts';
import { encodePrivateKeyPem, generateSeed, nativeBackend, signerFromSeed } from '../crypto/index.ts';
import { isChainError } from '../errors/chain-error.ts';
import { createDurableFile } from '../files/durable-file.ts';
import { openText } from '../files/text.ts';
import { loadGenesis, type LoadedGenesis } from '../ledger/index.ts';
import { RunFolder } from '../replica/cometbft/files.ts';
import { findProgram } from '../replica/cometbft/program.ts';
import { Supervisor } from '../replica/cometbft/supervisor.ts';
import { ProcessLock } from '../db/lmdb/process-lock.ts';
import { readSentryConfig, type SentryConfig } from './config.ts';
import { readNetwork, sentryView, type CometNetwork } from './network.ts';

const readEveryMs = 1_000;
const readTimeoutMs = 10_000;

/** What the validator names in `engine.sentries`, before the @. Creates the key if there is none. */
export function sentryId(configFile: string): string {
  return cometIdOf(nodeKeyOf(readSentryConfig(configFile)));
}

/** Runs until SIGTERM or SIGINT. Starts also if no node answers, or the chain is not on CometBFT. Throws a coded error if it cannot start. */
export async function runSentry(configFile: string): Promise<never> {
  const config = readSentryConfig(configFile);
  const { org, dataDir, engine } = config;
  const log = pino({ level: config.log.level, base: { org } });
  const genesis = genesisOf(config);
  const nodeKey = nodeKeyOf(config);
  const reader = readerOf(config, genesis, nodeKey);
  const id = cometIdOf(nodeKey);
  await findProgram(engine.program);
  mkdirSync(join(dataDir, 'cometbft'), { recursive: true, mode: 0o700 });
  const lock = await ProcessLock.take(dataDir);
  process.once('exit', () => lock.release());
  new RunFolder(engine.runDir, join(dataDir, 'cometbft'), engine.listen).remove();
  const relay = new Relay(config, nodeKey, log);
  for (const signal of ['SIGTERM', 'SIGINT'])
    process.on(signal, () => {
      log.info({ signal }, 'stopping');
      void relay.stop().finally(() => process.exit(0));
    });
  log.info({ id, listen: engine.listen }, 'the sentry has started, and runs CometBFT whenever the chain uses it');
  const view = sentryView(org, id, engine.restartHeight);
  for (let failure = ''; ; await sleep(readEveryMs)) {
    try {
      await relay.follow(await readNetwork(reader, view));
      failure = '';
    } catch (error) {
      if (!isChainError(error)) throw error;
      if (error.code !== failure)
        log.warn({ reason: error.message }, 'cannot read the chain; the sentry keeps the peers that it knows');
      failure = error.code;
    }
  }
}

/** CometBFT without a vote key, for the period that the chain is in. */
class Relay {
  readonly #config: SentryConfig;
  readonly #nodeKey: Uint8Array;
  readonly #log: Logger;
  #running: { network: CometNetwork; readonly supervisor: Supervisor } | undefined;

  constructor(config: SentryConfig, nodeKey: Uint8Array, log: Logger) {
    this.#config = config;
    this.#nodeKey = nodeKey;
    this.#log = log;
  }

  async follow(network: CometNetwork | null): Promise<void> {
    if (network !== null && this.#running?.network.genesis.firstHeight === network.genesis.firstHeight) {
      this.#running.network = network;
      return;
    }
    await this.stop();
    this.#running = undefined;
    if (network !== null) this.#start(network);
  }

  async stop(): Promise<void> {
    await this.#running?.supervisor.stop();
  }

  #start(network: CometNetwork): void {
    const { dataDir, engine } = this.#config;
    const { genesis } = network;
    const { firstHeight } = genesis;
    const dir = join(dataDir, 'cometbft');
    // Only earlier periods: after a restart, a node that lags may show an old one.
    for (const name of readdirSync(dir)) if (Number(name) < firstHeight) rmSync(join(dir, name), { recursive: true });
    const supervisor: Supervisor = new Supervisor({
      log: this.#log,
      peers: () => running.network.peers,
      settings: async () => ({
        program: engine.program,
        runDir: engine.runDir,
        listen: engine.listen,
        home: join(dir, String(firstHeight)),
        genesis,
        nodeKey: this.#nodeKey,
        validatorKey: null,
        timeouts: running.network.params,
        validators: running.network.validators,
      }),
    });
    const running = { network, supervisor };
    this.#running = running;
    supervisor.start();
  }
}

function genesisOf({ genesisFile }: SentryConfig): LoadedGenesis {
  return openText(genesisFile, genesisIn(readText('genesis', genesisFile)), (bytes) =>
    loadGenesis(bytes, nativeBackend),
  );
}

/** A node shows its state to the sentries that its configuration names. */
function readerOf(
  { nodes: { endpoints, caFile } }: SentryConfig,
  genesis: LoadedGenesis,
  nodeKey: Uint8Array,
): ChainReader {
  const credential = credentialOf(genesis.hash, signerFromSeed(nodeKey));
  const caBundle = caFile === undefined ? '' : caBundleIn(caFile, readText('CA of the nodes', caFile), 'apiCa');
  return new ChainReader({
    genesisHash: genesis.hash,
    genesisBytes: genesis.bytes,
    endpoints,
    transport: httpsTransport({ caBundle, credential, timeoutMs: readTimeoutMs }),
    lastSeen: memoryLastSeen(),
    nowMs: () => Date.now(),
    // It never asks for freshness: a quorum may be waiting for this sentry.
    maxAgeMs: 0,
  });
}

function nodeKeyOf({ key }: SentryConfig): Uint8Array {
  if (!existsSync(key)) {
    mkdirSync(dirname(key), { recursive: true, mode: 0o700 });
    createDurableFile(key, encodePrivateKeyPem(generateSeed(), null), 0o600);
  }
  return readSeed('sentry', key);
}
