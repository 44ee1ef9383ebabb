import { decodeConsensusMessage } from '../../../src/codec/consensus-wire.ts';
import { storeLimitsSchema } from '../../../src/config/config.ts';
import type { ReplicaOptions } from '../../../src/etcd/replica/options.ts';
import { StoreReplica } from '../../../src/etcd/replica/replica.ts';
import type { Channel } from '../../../src/ports/network.ts';
import { openWal, Table } from '../../../src/db/index.ts';
import type { ValidatorId } from '../../../src/types/brand.ts';
import { DiskHealth } from '../disk/health.ts';
import { LogDisk } from '../disk/log-disk.ts';
import { DatabaseFile, ModelDatabase } from '../disk/model-database.ts';
import { Folder } from '../disk/platter.ts';
import type { Endpoint, Frame, Topic } from '../net/network.ts';
import { SimMesh } from '../net/sim-mesh.ts';
import { inside } from '../virtual/globals.ts';
import { epochMs, orgOf } from '../world/genesis.ts';
import type { Life } from '../world/life.ts';
import { topicOf } from '../world/node.ts';
import { quietLogger } from '../world/quiet.ts';
import type { StoreWorld } from './world.ts';

const idOf = (validator: number): ValidatorId => orgOf(validator) as string as ValidatorId;
/** So small that a node which was away for some seconds needs a snapshot. */
const limits = storeLimitsSchema.parse({ blocksBytes: 0, blocksKeptMs: 2_000, historyMinMs: 0, historyMaxMs: 3_000 });

/** A machine with the real `StoreReplica` on a simulated disk, clock and network. */
export class StoreNode implements Endpoint {
  readonly validator: number;
  readonly endpoint: number;
  readonly health = new DiskHealth();
  /** It signs anything, and tells readers that it is at height 0. */
  readonly isLiar: boolean;
  store: StoreReplica | null = null;
  /** The height of the main chain here. */
  mainHeight = 0;
  readonly #world: StoreWorld;
  readonly #skewMs: number;
  #folder = new Folder();
  #database = new DatabaseFile();
  #life: (Life & { isOver: boolean }) | null = null;
  #mesh: SimMesh | null = null;

  constructor(world: StoreWorld, validator: number, isLiar: boolean) {
    this.#world = world;
    this.validator = validator;
    this.isLiar = isLiar;
    this.#skewMs = world.prng.between(-100, 100);
    this.endpoint = world.network.join(this);
  }

  get isListening(): boolean {
    return this.#mesh?.isListening === true;
  }

  wants(validator: number): boolean {
    return this.#mesh?.wants(validator) === true;
  }

  linkUp(endpoint: number): void {
    this.#mesh?.linkUp(endpoint);
  }

  linkDown(endpoint: number): void {
    this.#mesh?.linkDown(endpoint);
  }

  receive(from: number, frame: Frame): void {
    this.#mesh?.receive(from, frame);
  }

  /** Runs a client of this node, if it is up. */
  use(client: (store: StoreReplica) => Promise<void>): void {
    const [life, { store }] = [this.#life, this];
    if (life !== null && store !== null) this.#enter(life, () => client(store));
  }

  start(): void {
    if (this.#life !== null) return;
    const { timeline } = this.#world;
    const prng = this.#world.prng.fork();
    const life: Life & { isOver: boolean } = {
      isOver: false,
      prng,
      nowMs: () => epochMs + Math.round(timeline.nowMs) + this.#skewMs,
      random: () => prng.u32() / 2 ** 32,
      after: (delayMs, run) => {
        let isCancelled = false;
        timeline.after(delayMs, () => isCancelled || this.#enter(life, run));
        return () => (isCancelled = true);
      },
      acts: () => {
        if (!life.isOver && this.#world.crashesNow()) this.#world.crashAndRestart(this);
        return !life.isOver;
      },
    };
    this.#life = life;
    this.#enter(life, async () => {
      const store = await StoreReplica.open(this.#options(life));
      if (this.isLiar) store.consensus.reached = () => 0;
      else if (this.#world.options.repliesDecidedHeight === true) store.consensus.reached = () => store.height;
      if (life.isOver) return;
      await store.start();
      if (life.isOver) return;
      this.store = store;
      this.#world.started(this, store);
    });
  }

  crash(how: 'kill' | 'power' | 'disk-lost'): void {
    const { prng, network } = this.#world;
    if (this.#life !== null) this.#life.isOver = true;
    this.#life = this.#mesh = this.store = null;
    network.refresh(this.endpoint);
    this.#database.crash(prng);
    if (how === 'power') this.#folder.losePower(prng);
    if (how === 'disk-lost') [this.#folder, this.#database] = [new Folder(), new DatabaseFile()];
  }

  #enter(life: Life, run: () => unknown): void {
    if (life.isOver) return;
    const threw = (error: unknown): void => {
      if (!life.isOver) this.#world.threw(this, error);
    };
    try {
      const result = inside(life, run);
      if (result instanceof Promise) result.catch(threw);
    } catch (error) {
      threw(error);
    }
  }

  #options(life: Life): ReplicaOptions {
    const { keys, network, genesis } = this.#world;
    const { validators, params } = genesis.genesis;
    const self = idOf(this.validator);
    const disk = new LogDisk(life, this.#folder, this.health, () => undefined);
    return {
      dir: `/sim/${self}`,
      genesis: { chain: genesis.hash, validators, params },
      self,
      vote: keys.signer(`${self} vote`),
      peer: { key: '', cert: '', listen: 'sim:26601', addressOf: ({ peerAddress }) => peerAddress },
      clusterKey: new Uint8Array(32),
      limits,
      main: this.#world.mainChainOf(this),
      log: quietLogger,
      fatal: (error) => {
        if (!life.isOver) this.#world.threw(this, error);
      },
      world: {
        verify: keys.backend.verifyEd25519,
        openTable: (dir) => new Table(dir, new ModelDatabase(this.#database, life, this.health)),
        openWal: (dir, { mode }) => openWal(dir, { mode, disk, segmentBytes: 64 * 1024 }),
        createMesh: ({ handlers }) => {
          const mesh = new SimMesh({
            life,
            network,
            endpoint: this.endpoint,
            handlers,
            idOf,
            indexOf: (id) => validators.findIndex((validator) => validator.id === id),
            tap: (_to, channel, bytes) => [{ bytes, topic: topicOfFrame(channel, bytes) }],
            tapAnswer: (method, _request, answer) => this.#answer(method, answer),
            enter: (run) => this.#enter(life, run),
            onDrop: () => undefined,
          });
          if (!life.isOver) this.#mesh = mesh;
          return mesh;
        },
      },
    };
  }

  #answer(method: string, answer: Uint8Array): Uint8Array {
    if (method !== 'snapshot-page') return answer;
    this.#world.count(this.isLiar ? 'false-snapshot' : 'snapshot');
    const at = this.#world.prng.below(answer.length);
    return this.isLiar ? answer.map((byte, index) => (index === at ? byte ^ 1 : byte)) : answer;
  }
}

function topicOfFrame(channel: Channel, bytes: Uint8Array): Topic {
  return channel === 'consensus' && bytes[0] === 1 ? topicOf(decodeConsensusMessage(bytes.subarray(1))) : 'other';
}
