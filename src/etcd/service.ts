import { join } from 'node:path';
import type { Logger } from 'pino';
import { hostAndPort, type NodeConfig, type StoreSettings } from '../config/config.ts';
import type { NodeIdentity } from '../config/identity.ts';
import { listening } from '../config/listen.ts';
import { ChainError } from '../errors/chain-error.ts';
import type { LoadedGenesis } from '../ledger/index.ts';
import type { ConsensusHost } from '../replica/host.ts';
import type { NodeMetrics } from '../replica/metrics.ts';
import type { OwnTransactions } from '../replica/signing/own-transactions.ts';
import type { Hash } from '../types/brand.ts';
import type { Validator } from '../types/chain.ts';
import { createStoreRules } from './admission/rules.ts';
import type { CreateStoreRules, StoreRules } from './ports.ts';
import type { MainChain, ReplicaOptions } from './replica/options.ts';
import { StoreReplica } from './replica/replica.ts';
import { serveEtcd } from './server/server.ts';
import { readDump } from './transfer/dump-file.ts';

const checkIntervalMs = 100;

/** What the store of a node is built from. Tests wrap them to build faulty nodes. */
export interface StorePorts {
  readonly createStoreRules: CreateStoreRules;
  readonly openReplica: (options: ReplicaOptions) => Promise<StoreReplica>;
}

const realPorts: StorePorts = { createStoreRules, openReplica: (options) => StoreReplica.open(options) };

interface Deps {
  readonly config: NodeConfig;
  readonly settings: StoreSettings;
  readonly cluster: string;
  readonly genesis: LoadedGenesis;
  readonly self: Validator;
  readonly identity: NodeIdentity;
  readonly host: ConsensusHost;
  readonly own: OwnTransactions;
  readonly clusterKey: () => Uint8Array | undefined;
  readonly metrics: NodeMetrics;
  readonly log: Logger;
  readonly fatal: (error: unknown) => void;
  readonly wrap?: ((ports: StorePorts) => StorePorts) | undefined;
}

/** The store of a node. It starts when the main chain has it and this node has the cluster's key, and waits for nothing else. */
export class StoreService {
  readonly #deps: Deps;
  readonly #ports: StorePorts;
  readonly #rules: StoreRules;
  #waiting: NodeJS.Timeout | undefined;
  #starting: Promise<void> | undefined;
  #replica: StoreReplica | undefined;
  #server: { stop(): Promise<void> } | undefined;

  constructor(deps: Deps) {
    this.#deps = { ...deps, log: deps.log.child({ part: 'store' }) };
    this.#ports = deps.wrap?.(realPorts) ?? realPorts;
    this.#rules = this.#ports.createStoreRules(this.#deps);
    const { metrics } = deps;
    metrics.storeHasQuorum.onScrape((gauge) => gauge.set(Number(this.#replica?.hasLeader ?? false)));
    metrics.storeHeight.onScrape((gauge) => gauge.set(this.#replica?.height ?? 0));
    metrics.storeRevision.onScrape((gauge) => gauge.set(this.#replica?.revision ?? 0));
    metrics.storeBytes.onScrape((gauge) => {
      gauge.set({ of: 'keys' }, this.#replica?.sizeBytes ?? 0);
      gauge.set({ of: 'quota' }, deps.settings.limits.quotaBytes);
      gauge.set({ of: 'blocks' }, this.#replica?.blockBytes ?? 0);
    });
  }

  start(): void {
    const { cluster, clusterKey, log, fatal } = this.#deps;
    log.info({ cluster }, 'the store waits until the main chain names it and this node has the key of the cluster');
    this.#waiting = setInterval(() => {
      const [definition, key] = [this.#rules.definition(), clusterKey()];
      if (definition === undefined || key === undefined) return;
      clearInterval(this.#waiting);
      this.#starting = this.#open(definition, key).catch(fatal);
    }, checkIntervalMs);
  }

  async stop(): Promise<void> {
    clearInterval(this.#waiting);
    await this.#starting;
    await this.#server?.stop();
    await this.#replica?.stop();
  }

  async #open(definition: NonNullable<ReturnType<StoreRules['definition']>>, clusterKey: Uint8Array): Promise<void> {
    const { config, settings, genesis, self, identity, host, metrics, log, fatal } = this.#deps;
    const { chain, sinceHeight, importHash } = definition;
    const { listen, addresses } = settings.peer;
    const addressOf = ({ org, peerAddress }: Validator): string =>
      Object.hasOwn(addresses, org)
        ? (addresses[org] as string)
        : peerAddress.replace(/\d+$/, String(hostAndPort(listen).port));
    const store = await this.#ports.openReplica({
      dir: join(config.dataDir, 'store'),
      genesis: {
        chain,
        validators: host.app.validatorsAt(sinceHeight),
        params: genesis.genesis.params,
        ...(importHash === null ? {} : { imported: { hash: importHash, read: () => this.#readImport(importHash) } }),
      },
      self: self.id,
      vote: identity.vote,
      peer: { ...identity.peer, listen, addressOf },
      clusterKey,
      limits: settings.limits,
      main: this.#mainChain(),
      log,
      fatal,
    });
    this.#replica = store;
    await listening('the mesh of the store', listen, store.start());
    this.#server = await serveEtcd({ store, settings: settings.api, registry: metrics.registry, log });
    log.info({ height: store.height, revision: store.revision }, 'store started');
  }

  #readImport(hash: Hash): ReturnType<typeof readDump> {
    const { importFile } = this.#deps.settings;
    if (importFile === undefined) throw new ChainError('ETCD_IMPORT_NEEDED', { hash });
    return readDump(importFile, hash);
  }

  #mainChain(): MainChain {
    const { app } = this.#deps.host;
    const rules = this.#rules;
    return {
      ...rules,
      height: () => app.info().height,
      validators: () => app.info().validators,
      validatorsAt: (height) => app.validatorsAt(height),
      changedAtHeight: () => Math.max(rules.changedAtHeight(), app.validatorSet().fromHeight - 1),
    };
  }
}
