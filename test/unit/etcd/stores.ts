import { generateKeyPairSync } from 'node:crypto';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { pino } from 'pino';
import { storeLimitsSchema, type StoreSettings } from '../../../src/config/config.ts';
import { generateSeed, signerFromSeed } from '../../../src/crypto/index.ts';
import type { MainChain, ReplicaOptions } from '../../../src/etcd/replica/options.ts';
import { StoreReplica } from '../../../src/etcd/replica/replica.ts';
import { makePeerCertificate } from '../../../src/pki/certificates.ts';
import type { Hash, OrgId, ValidatorId } from '../../../src/types/brand.ts';
import type { ChainParams, Validator } from '../../../src/types/chain.ts';
import { freePorts } from '../../../tools/control-plane/ports.ts';

const params: ChainParams = {
  timeoutProposeMs: 500,
  timeoutProposeDeltaMs: 250,
  timeoutVoteMs: 250,
  timeoutVoteDeltaMs: 100,
  timeoutMaxMs: 30_000,
  blockBytesMax: 2 * 1024 * 1024,
  blockTxsMax: 2_000,
  precisionMs: 500,
  messageDelayMs: 2_000,
  bodyRetentionMs: 400 * 86_400_000,
  proposalRetentionMs: 30 * 86_400_000,
};

/** All that the nodes of a store need, as JSON, so that each can run in a process of its own. */
export interface StorePlan {
  readonly dir: string;
  readonly clusterKey: string;
  readonly limits: StoreSettings['limits'];
  readonly nodes: readonly { validator: Validator; seed: string; key: string; cert: string }[];
}

interface Settings {
  readonly nodes?: number;
  /** The nodes that are validators at the start. Default: all. */
  readonly voting?: readonly number[];
  readonly limits?: Partial<StoreSettings['limits']>;
  readonly createCheck?: MainChain['createCheck'];
  /** Changes the options of a node, for example to wrap its ports. */
  readonly change?: (options: ReplicaOptions, index: number) => ReplicaOptions;
}

export async function planStores({ nodes = 4, limits = {} }: Settings = {}): Promise<StorePlan> {
  const members = (await freePorts(nodes)).map(async (port, index) => {
    const key = generateKeyPairSync('ed25519').privateKey.export({ type: 'pkcs8', format: 'pem' }).toString();
    const { certificatePem: cert, publicKey: tlsKey } = await makePeerCertificate(key);
    const seed = generateSeed();
    const { publicKey } = signerFromSeed(seed);
    const [id, org] = [`org-${index}` as ValidatorId, `org-${index}` as OrgId];
    const keys = { voteKey: publicKey, txKey: publicKey, checkpointKey: publicKey, tlsKey };
    const validator = { id, org, ...keys, peerAddress: `127.0.0.1:${port}`, apiUrl: '' };
    return { validator, seed: Buffer.from(seed).toString('hex'), key, cert };
  });
  return {
    dir: mkdtempSync(join(tmpdir(), 'stores-')),
    clusterKey: Buffer.from(generateSeed()).toString('hex'),
    limits: storeLimitsSchema.parse({ historyMinMs: 0, ...limits }),
    nodes: await Promise.all(members),
  };
}

/** A main chain at which nothing happens, and whose rules allow every write. */
export function quietMain(validators: readonly Validator[]): MainChain {
  return {
    height: () => 0,
    changedAtHeight: () => 0,
    validators: () => validators,
    validatorsAt: () => validators,
    anchoredHeight: () => 0,
    anchor: async () => undefined,
    report: () => undefined,
    refund: async () => undefined,
    createCheck: () => () => ({ ok: true, record: null }),
  };
}

/** One node, with the real mesh, log and database. It continues from its folder. */
export async function startStore(plan: StorePlan, index: number, settings: Settings = {}): Promise<StoreReplica> {
  const { validator, seed, key, cert } = plan.nodes[index] as StorePlan['nodes'][number];
  const validators = plan.nodes.map((node) => node.validator);
  const { createCheck, change = (same) => same } = settings;
  const options: ReplicaOptions = {
    dir: join(plan.dir, validator.id),
    genesis: { chain: 'ab'.repeat(32) as Hash, validators, params },
    self: validator.id,
    vote: signerFromSeed(Buffer.from(seed, 'hex')),
    peer: { key, cert, listen: validator.peerAddress, addressOf: ({ peerAddress }) => peerAddress },
    clusterKey: Buffer.from(plan.clusterKey, 'hex'),
    limits: plan.limits,
    main: { ...quietMain(validators), ...(createCheck && { createCheck }) },
    log: pino({ level: process.env.STORE_LOG ?? 'silent', base: { org: validator.org } }),
    fatal: (error) =>
      process.nextTick(() => {
        throw error;
      }),
  };
  const store = await StoreReplica.open(change(options, index));
  await store.start();
  return store;
}

export interface Stores {
  readonly plan: StorePlan;
  readonly stores: StoreReplica[];
  readonly stopNode: (index: number) => Promise<void>;
  readonly startNode: (index: number) => Promise<StoreReplica>;
  /** Stops all nodes and deletes their folders. */
  readonly stop: () => Promise<void>;
}

/** Four nodes in this process, without a main chain. Resolves when the validators vote. */
export async function startStores(settings: Settings = {}): Promise<Stores> {
  const plan = await planStores(settings);
  const stores = await Promise.all(plan.nodes.map((_, index) => startStore(plan, index, settings)));
  const running = new Set(stores.keys());
  const stopNode = async (index: number): Promise<void> => (running.delete(index) ? stores[index]?.stop() : undefined);
  const { voting = [...running] } = settings;
  while (voting.some((index) => stores[index]?.consensus.reached() === null)) await sleep(10);
  return {
    plan,
    stores,
    stopNode,
    startNode: async (index) => {
      running.add(index);
      return (stores[index] = await startStore(plan, index, settings));
    },
    stop: async () => {
      await Promise.all([...running].map(stopNode));
      rmSync(plan.dir, { recursive: true, force: true });
    },
  };
}
