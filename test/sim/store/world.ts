import { StoreRefusal, type KeyRange } from '../../../src/etcd/ports.ts';
import type { MainChain } from '../../../src/etcd/replica/options.ts';
import type { StoreReplica } from '../../../src/etcd/replica/replica.ts';
import { approvalBytes, batchHash, encodeBatch, encodeSigned } from '../../../src/etcd/state/batch.ts';
import { ValueCipher } from '../../../src/etcd/state/cipher.ts';
import type { LoadedGenesis } from '../../../src/ledger/index.ts';
import { announcementKind } from '../../../src/replica/tendermint/block-exchange.ts';
import type { ValidatorId } from '../../../src/types/brand.ts';
import { quietMain } from '../../unit/etcd/stores.ts';
import { calm, Network, pairOf } from '../net/network.ts';
import { installVirtualGlobals, settled } from '../virtual/globals.ts';
import { orgOf, simGenesis } from '../world/genesis.ts';
import { SimKeys } from '../world/keys.ts';
import { Prng } from '../world/prng.ts';
import { Timeline } from '../world/timeline.ts';
import { StoreNode } from './node.ts';

export interface StoreSimOptions {
  readonly seed: number;
  readonly nodes: number;
  readonly liars: number;
  /** The planted fault of the read rule. */
  readonly repliesDecidedHeight?: boolean;
}

const [stormFromMs, stormUntilMs, limitMs] = [1_000, 16_000, 120_000];
const everything: KeyRange = { key: '', end: '\0' };

/**
 * One run of the store under faults. Every value is written once, so revisions tell the whole order:
 *   - all honest nodes show the same change at each revision, and an acknowledged write is the change of its revision;
 *   - a read, and a write, that begins after a revision was shown anywhere does not end below it;
 *   - no refused write, no forbidden one, and no second write of a record is ever stored;
 *   - after the faults every honest node writes and reads again.
 */
export class StoreWorld {
  readonly timeline = new Timeline();
  readonly keys = new SimKeys();
  readonly options: StoreSimOptions;
  readonly prng: Prng;
  readonly network: Network;
  readonly genesis: LoadedGenesis;
  readonly counts: Record<string, number> = {};
  violation: string | null = null;
  readonly #nodes: readonly StoreNode[];
  readonly #crashChance: number;
  /** By revision. */
  readonly #changes = new Map<number, string>();
  readonly #refused = new Set<string>();
  /** Honest nodes that have written and read after the faults. */
  readonly #recovered = new Set<StoreNode>();
  #shown = 0;
  #values = 0;

  constructor(options: StoreSimOptions) {
    installVirtualGlobals();
    this.options = options;
    this.prng = new Prng(options.seed);
    this.genesis = simGenesis(this.keys, options.nodes);
    this.#crashChance = this.prng.pick([0, 0.0002, 0.001]);
    const count = (fault: string): void => this.count(fault);
    this.network = new Network({ timeline: this.timeline, prng: this.prng.fork(), count, trace: () => undefined });
    this.#nodes = Array.from(
      { length: options.nodes },
      (_, index) => new StoreNode(this, index, index < options.liars),
    );
  }

  async run(): Promise<this> {
    const { timeline } = this;
    const honest = this.#nodes.filter(({ isLiar }) => !isLiar);
    for (const node of this.#nodes) node.start();
    timeline.after(stormFromMs, () => this.#storm());
    timeline.after(stormFromMs / 2, () => this.#clients());
    while (this.violation === null && this.#recovered.size < honest.length) {
      await settled();
      if (!timeline.advance() || timeline.nowMs > limitMs) this.#fail('the store did not recover from its faults');
    }
    const stored = [...this.#changes.values()];
    const records = stored.flatMap((value) => /^record-\d+/.exec(value) ?? []);
    if (stored.some((value) => this.#refused.has(value))) this.#fail('a refused write was stored');
    if (new Set(records).size < records.length) this.#fail('a record was used twice');
    for (const node of this.#nodes) node.crash('kill');
    return this;
  }

  count(what: string): void {
    this.counts[what] = (this.counts[what] ?? 0) + 1;
  }

  crashesNow(): boolean {
    return this.#isStormy && this.prng.chance(this.#crashChance);
  }

  crashAndRestart(node: StoreNode, downMs = this.prng.between(10, 1_000), how = this.#anyCrash()): void {
    this.count(how);
    node.crash(how);
    this.timeline.after(downMs, () => node.start());
  }

  threw(node: StoreNode, error: unknown): void {
    this.#fail(`node ${node.validator} threw ${(error as Error).stack}`);
  }

  /** Its rules change with each height, and each node executes it at its own pace. Values name what honest checks answer. */
  mainChainOf(node: StoreNode): MainChain {
    return {
      ...quietMain(this.genesis.genesis.validators),
      height: () => node.mainHeight,
      changedAtHeight: () => node.mainHeight,
      createCheck:
        () =>
        ({ value, claimed }) => {
          const text = Buffer.from(value ?? []).toString();
          const id = /^record-\d+/.exec(text)?.[0];
          if (node.isLiar) return { ok: true, record: claimed ?? null };
          if (text.startsWith('forbidden')) return { ok: false, reason: 'forbidden' };
          return { ok: true, record: id === undefined ? null : { id, notAfterMs: Number.MAX_SAFE_INTEGER } };
        },
    };
  }

  /** Watches an honest node. */
  started(node: StoreNode, store: StoreReplica): void {
    let next = store.revision + 1;
    if (!node.isLiar)
      store.subscribe(() => {
        // Only a snapshot skips revisions before a watcher sees them.
        if (next <= store.compactedRevision) next = store.compactedRevision + 1;
        const found = store.events(everything, next, Infinity);
        for (const { current } of found.events) this.#saw(current.modRevision, current.value().toString());
        next = found.next;
      });
  }

  get #isStormy(): boolean {
    return this.timeline.nowMs >= stormFromMs && this.timeline.nowMs < stormUntilMs;
  }

  #anyCrash(): Parameters<StoreNode['crash']>[0] {
    return this.prng.pick(['kill', 'power'] as const);
  }

  #fail(violation: string): void {
    this.violation ??= `${violation} (at ${Math.round(this.timeline.nowMs)} ms of ${JSON.stringify(this.options)})`;
  }

  #saw(revision: number, value: string): void {
    if ((this.#changes.get(revision) ?? value) !== value) this.#fail(`two changes have revision ${revision}`);
    if (value.startsWith('forbidden')) this.#fail('a forbidden write was stored');
    this.#changes.set(revision, value);
    this.#shown = Math.max(this.#shown, revision);
  }

  #clients(): void {
    const { prng } = this;
    const node = prng.pick(this.#nodes);
    const kind = prng.pick(['plain', 'plain', 'plain', `record-${this.#values >> 4}`, 'forbidden']);
    if (node.isLiar) this.#lie(node);
    else node.use((store) => this.#write(node, store, `${kind} ${++this.#values}`));
    const reader = prng.pick(this.#nodes);
    if (!reader.isLiar) reader.use((store) => this.#read(store));
    this.timeline.after(prng.between(1, 120), () => this.#clients());
  }

  async #write(node: StoreNode, store: StoreReplica, value: string): Promise<void> {
    const [before, isCalm] = [this.#shown, this.timeline.nowMs > stormUntilMs];
    try {
      const write = { key: `key-${this.prng.below(8)}`, compare: null, value: Buffer.from(value), lease: 0 };
      const { revision } = await store.write(write);
      if (revision <= before) this.#fail(`a write got revision ${revision} after ${before} was shown`);
      this.#saw(revision, value);
      this.count('stored');
      // Other nodes are most likely to be behind at this moment.
      for (const reader of this.#nodes) if (!reader.isLiar) reader.use((other) => this.#read(other));
      if (isCalm)
        await store.barrier().then(
          () => this.#recovered.add(node),
          () => undefined,
        );
    } catch (error) {
      if (!(error instanceof StoreRefusal)) throw error;
      this.count(error.reason);
      if (error.reason !== 'timed-out') this.#refused.add(value);
    }
  }

  async #read(store: StoreReplica): Promise<void> {
    const before = this.#shown;
    try {
      await store.barrier();
    } catch (error) {
      if (!(error instanceof StoreRefusal)) throw error;
      return;
    }
    this.count('read');
    if (store.revision < before) this.#fail(`a stale read: revision ${store.revision} after ${before} was shown`);
    for (const { modRevision, value } of store.range(everything, store.revision, Infinity))
      this.#saw(modRevision, value().toString());
  }

  /** A forbidden write: by asking for signatures, and with those that the liars can make themselves. */
  #lie(liar: StoreNode): void {
    liar.use(async (store) => {
      const [key, plain] = ['key-0', Buffer.from(`forbidden ${++this.#values}`)];
      const [sender, other] = [liar.validator, this.prng.below(this.options.nodes)].map(
        (index) => orgOf(index) as string as ValidatorId,
      ) as [ValidatorId, ValidatorId];
      const value = new ValueCipher(new Uint8Array(32)).encrypt(key, plain);
      const operations = [{ type: 'write', key, value, compare: null, lease: 0, record: null } as const];
      const times = { notAfterMs: Date.now() + 5_000, mainHeight: liar.mainHeight, revision: 0 };
      const body = encodeBatch({ sender, nonce: this.#values, ...times, operations });
      const signature = store.consensus.sign(approvalBytes(this.genesis.hash, batchHash(body)));
      for (const signers of [[sender], [sender, sender], [sender, other]]) {
        const signatures = signers.map((validator) => ({ validator, signature }));
        store.consensus.mesh.broadcast('transaction', Buffer.concat([Buffer.of(1), encodeSigned(body, signatures)]));
      }
      this.count('forged');
      await store.write({ key, compare: null, value: plain, lease: 0 }).catch(() => undefined);
    });
  }

  #storm(): void {
    const { prng, network, timeline } = this;
    network.weather = calm;
    network.holds = null;
    network.cuts.clear();
    network.severed.clear();
    for (const { health } of this.#nodes) health.heal();
    if (this.#isStormy) {
      prng.pick(this.#faults(prng.pick(this.#nodes)))();
      timeline.after(prng.between(300, 1_500), () => this.#storm());
    }
    network.refreshAll();
  }

  /** Only this node hears precommits, so it answers its client while no other has decided. They may then restart, with only their logs. */
  #decideAlone(node: StoreNode, othersRestart: boolean): void {
    this.network.holds = (to, { channel, topic, bytes }) => {
      const isForBlock = topic === 'proposal' || topic === 'prevote' || bytes[0] === announcementKind;
      return to !== node.endpoint && channel === 'consensus' && !isForBlock;
    };
    if (!othersRestart) return;
    this.timeline.after(200, () => {
      for (const other of this.#nodes) if (other !== node) this.crashAndRestart(other, 10);
    });
  }

  #faults(node: StoreNode): (() => void)[] {
    const { prng, network, timeline } = this;
    const others = this.#nodes.filter((other) => other !== node).map(({ endpoint }) => endpoint);
    const last = this.#nodes.at(-1) as StoreNode;
    return [
      () => this.#decideAlone(node, false),
      () => this.#decideAlone(node, true),
      () => (network.weather = { ...calm, lostTopic: 'precommit', favoured: node.endpoint }),
      () => (network.weather = { ...calm, lostTopic: prng.pick(['proposal', 'prevote'] as const) }),
      () => (network.weather = { ...calm, delayMsMax: 200, dropChance: 0.1, duplicateChance: 0.1, inOrder: false }),
      () => others.forEach((other) => prng.chance(0.7) && network.cuts.add(`${other}>${node.endpoint}`)),
      () => others.forEach((other) => network.severed.add(pairOf(other, node.endpoint))),
      () => (node.health.slowMs = 300),
      () => this.crashAndRestart(node),
      () => this.#nodes.forEach((each) => this.crashAndRestart(each)),
      // A node without its disk is one of the f.
      () => this.crashAndRestart(last, 4_000, this.options.liars === 0 && this.#shown > 10 ? 'disk-lost' : 'kill'),
      () => this.#nodes.forEach((each) => timeline.after(prng.below(600), () => (each.mainHeight += 1))),
    ];
  }
}
