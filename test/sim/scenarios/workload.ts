import { changeDigests } from '../../../src/codec/change-digest.ts';
import { configProposal } from '../../../src/modules/proposals/config-proposal.ts';
import { signTransaction, transactionHash } from '../../../src/ledger/index.ts';
import { policyKey } from '../../../src/execution/state-keys.ts';
import type { Hash } from '../../../src/types/brand.ts';
import type { ChangeAttestation, ChangeAttributes } from '../../../src/types/change.ts';
import type { Proposal } from '../../../src/modules/proposals/types.ts';
import type { ConfigChange } from '../../../src/types/config-change.ts';
import type { Payload } from '../../../src/types/transaction.ts';
import type { SubmitOutcome } from '../../../src/replica/pool/submitter.ts';
import { cluster, epochMs, orgOf } from '../world/genesis.ts';
import type { SimNode } from '../world/node.ts';
import type { Prng } from '../world/prng.ts';
import type { World } from '../world/world.ts';

/** A transaction that a node accepted, with its process. */
interface Taken {
  readonly hash: Hash;
  readonly kind: string;
  readonly node: SimNode;
  readonly life: object | null;
  readonly atMs: number;
  /** How often the node's clock had been set. */
  readonly clockSets: number;
  /** True if only the loss of that process may keep it out of the log. */
  readonly mustCommit: boolean;
}

const recentMax = 40;
const policyName = 'held';
const mutationLifeMs = 50_000;
const longLifeMs = 3_600_000;

/**
 * The transactions of clients and nodes: changes by two witnesses, proposals about the configuration with their ballots, and repeated bytes. All go
 * through the node's own submitter, whose answers are the acknowledgements that must be true.
 */
export class Workload {
  /** The last transactions; faulty nodes use them too. */
  readonly recent: Uint8Array[] = [];
  readonly taken: Taken[] = [];
  readonly #world: World;
  readonly #prng: Prng;
  #serial = 0;

  constructor(world: World, prng: Prng) {
    this.#world = world;
    this.#prng = prng;
  }

  /** The key of the cluster is needed for every attestation: it is published until the chain has it. */
  begin(): void {
    const node = this.#running().find(({ validator }) => validator === 0) ?? this.#running()[0];
    if (node?.host?.app.clusterKeyId(cluster) !== undefined) return;
    this.#world.timeline.after(1_000, () => this.begin());
    if (node === undefined) return;
    const notAfterMs = epochMs + longLifeMs;
    const keyId = this.#hash('cluster key');
    this.#submit(node, node.sign({ kind: 'cluster-key', cluster, keyId, notAfterMs }), 'cluster-key', false);
  }

  /** Adds one piece of work. */
  next(): void {
    const prng = this.#prng;
    if (prng.chance(0.05)) return this.#govern();
    switch (prng.below(6)) {
      case 0:
        return this.propose();
      case 1:
        return this.#vote();
      case 2:
        return this.#again();
      default:
        return this.change();
    }
  }

  /** The first transaction from before `beforeMs` that must be in the log by now, but is not. */
  overdue(beforeMs: number): Taken | undefined {
    return this.taken.find(
      ({ hash, life, node, atMs, mustCommit, clockSets }) =>
        mustCommit &&
        atMs < beforeMs &&
        this.#world.isMember(node) &&
        node.life === life &&
        node.clockSets === clockSets &&
        this.#world.checker.chain.heightOf(hash) === undefined,
    );
  }

  /** A change of an object, seen by both hooks. */
  change(name = `object-${this.#prng.below(5)}`): void {
    const content = `${this.#serial++}`;
    const { sha256 } = this.#world.keys.backend;
    const attributes: ChangeAttributes = {
      cluster,
      operation: 'UPDATE',
      group: '',
      version: 'v1',
      resource: 'configmaps',
      subresource: '',
      namespace: 'shop',
      name,
      uid: 'uid-1',
      resourceVersion: content,
      user: 'ann@sim',
      groups: ['system:authenticated'],
      generatedName: false,
      options: '',
      paths: ['/data/x'],
      pathsTruncated: false,
    };
    const commitment = { diff: this.#hash(`diff ${content}`), strict: this.#hash(`strict ${content}`) };
    const attestation = {
      attributes,
      commitment,
      digest: changeDigests(sha256, attributes, commitment),
      bodyHash: this.#hash(`body ${content}`),
      keyId: this.#hash('cluster key'),
      admissionUid: `review-${content}`,
    };
    const first = this.#running().find(({ validator }) => validator === 0);
    const others = this.#running().filter(({ validator }) => validator !== 0);
    const second = others.length === 0 ? undefined : this.#prng.pick(others);
    const { scaling } = this.#world;
    // Replicas share one webhook, so only one of them sees a change.
    const witnesses = scaling === null ? [first, second] : [this.#prng.chance(0.3) ? first : (second ?? first)];
    for (const node of witnesses) {
      if (node === undefined) continue;
      const app = node.host?.app;
      const isHeightBound = app !== undefined && app.epoch() !== null;
      const height = isHeightBound ? { height: app.info().height } : {};
      const tx = node.sign({ kind: 'mutation', attestation, notAfterMs: node.nowMs() + mutationLifeMs, ...height });
      if (isHeightBound && !node.correct) this.#lie(node, attestation, app.info().height);
      const isFree = isHeightBound && app.evaluate(attestation).kind === 'unmatched';
      this.#submit(node, tx, 'mutation', true, isFree ? 'receipts' : 'inclusion');
    }
  }

  /** The node of a hook signs more attestations of the same review: for other blocks, also the next one, and with other times. */
  #lie(node: SimNode, attestation: ChangeAttestation, newest: number): void {
    this.#world.cover('two-faced');
    for (const behind of [-1, 0, 1, 2, newest]) {
      const height = Math.max(0, newest - behind);
      const tx = node.sign({ kind: 'mutation', attestation, notAfterMs: node.nowMs() + 1_000 + behind, height });
      this.#submit(this.#someNode() ?? node, tx, 'copy', false);
    }
  }

  propose(): void {
    const serial = this.#serial++;
    const binding = { cluster, user: `user-${serial}`, org: orgOf(0), member: null };
    const change: ConfigChange = { type: 'binding-put', binding, replaces: null };
    const node = this.#someNode();
    if (node === undefined) return;
    // From an organisation that stays: requests of an organisation that leaves become invalid.
    const tx = this.signProposal(this.#prng.below(Math.max(1, this.#world.validators - 1)), `nonce-${serial}`, change);
    this.#submit(node, tx, 'proposal', true);
  }

  signProposal(org: number, nonce: string, ...config: readonly ConfigChange[]): Uint8Array {
    return this.#signMember(org, { ...configProposal(config, nonce), notAfterMs: epochMs + longLifeMs });
  }

  /** Through any running node. */
  submit(tx: Uint8Array, kind: string): void {
    const node = this.#someNode();
    if (node !== undefined) this.#submit(node, tx, kind, false);
  }

  /** Puts a policy for one of the objects, or deletes it. */
  #govern(): void {
    const node = this.#someNode();
    if (node?.host === null || node === undefined) return;
    const found = node.host.app.stateGet(policyKey(policyName));
    const replaces =
      found === undefined ? null : (JSON.parse(Buffer.from(found).toString()) as { digest: Hash }).digest;
    const spec = {
      clusters: ['*'],
      match: [{ resources: [{ group: '', resource: 'configmaps' }], namespaces: ['shop'], names: ['object-3'] }],
      require: { approvals: 1 },
    };
    const change: ConfigChange =
      replaces === null
        ? { type: 'policy-put', name: policyName, spec, replaces }
        : { type: 'policy-delete', name: policyName, replaces };
    this.#submit(node, this.signProposal(0, `policy-${this.#serial++}`, change), 'proposal', false);
  }

  /** Proposes a policy for this object. */
  protect(name: string): void {
    const match = [{ resources: [{ group: '', resource: 'configmaps' }], namespaces: ['shop'], names: [name] }];
    const spec = { clusters: ['*'], match, require: { approvals: 1 } };
    this.submit(this.signProposal(0, name, { type: 'policy-put', name, spec, replaces: null }), 'proposal');
  }

  #vote(): void {
    const node = this.#someNode();
    const proposals = (node?.host?.app.liveProposals() ?? []).filter(({ config }) =>
      ['binding-put', 'policy-put', 'policy-delete'].includes(config[0]?.type ?? ''),
    );
    if (node === undefined || proposals.length === 0) return this.change();
    const proposal = this.#prng.pick(proposals);
    const choice = this.#prng.chance(0.8) ? 'approve' : 'reject';
    for (let org = 0; org < this.#world.validators; org++) {
      if (this.#prng.chance(0.4)) continue;
      this.#submit(this.#someNode() ?? node, this.signBallot(org, proposal, choice), 'ballot', false);
    }
  }

  signBallot(org: number, { id, termsHash }: Proposal, choice: 'approve' | 'reject'): Uint8Array {
    const ballot = { kind: 'ballot', proposal: id, sequence: 1, choice, reason: '', termsHash };
    return this.#signMember(org, { ...ballot, notAfterMs: epochMs + longLifeMs });
  }

  /** A client without an answer tries another node, with the same bytes. */
  #again(): void {
    const node = this.#someNode();
    if (node === undefined || this.recent.length === 0) return this.change();
    this.#submit(node, this.#prng.pick(this.recent), 'again', false);
  }

  #submit(
    node: SimNode,
    tx: Uint8Array,
    kind: string,
    mustCommit: boolean,
    waitFor: 'inclusion' | 'receipts' = 'inclusion',
  ): void {
    const { life, host } = node;
    // A process that stops refuses new transactions first.
    if (life === null || host === null || node.isPaused || node.isStopping) return;
    const { checker, keys, timeline } = this.#world;
    this.recent.push(tx);
    if (this.recent.length > recentMax) this.recent.shift();
    const hash = transactionHash(tx, keys.backend.sha256);
    node.enter(life, () => {
      const told = (outcome: SubmitOutcome): void => {
        if (life.isOver) return;
        if (outcome.kind === 'committed' && waitFor === 'inclusion')
          checker.acknowledged(node, outcome.tx, outcome.height);
        if (outcome.kind === 'committed' && waitFor === 'receipts') this.#world.cover('allowed-by-block');
        if (outcome.kind === 'receipted') checker.allowed(node, outcome.tx);
        if (outcome.kind === 'rejected') this.#world.cover(`refused-${kind}`);
      };
      host.submitter.submit(tx, node.nowMs() + longLifeMs, waitFor).then(told, (error: unknown) => {
        if (!life.isOver) checker.threw(node, error);
      });
      if (!host.mempool.has(hash)) return;
      // With a wrong clock, a transaction may have expired before it is signed.
      const mayLeave = this.#world.scaling?.shrinks === true && node.validator > 0;
      const counts = mustCommit && !mayLeave && node.correct && !node.isDamaged && node.clockSkewMs === 0;
      this.taken.push({ hash, kind, node, life, atMs: timeline.nowMs, clockSets: node.clockSets, mustCommit: counts });
    });
  }

  #signMember(index: number, content: object): Uint8Array {
    const { keys, genesis } = this.#world;
    const org = orgOf(index);
    const payload = { v: 1, alg: 'ed25519', chain: genesis.hash, org, member: 'ann', ...content } as unknown as Payload;
    return signTransaction(payload, keys.signer(`ann of ${org}`), keys.backend.sha256);
  }

  #running(): readonly SimNode[] {
    return this.#world.nodes.filter(({ host, isPaused }) => host !== null && !isPaused);
  }

  #someNode(): SimNode | undefined {
    const running = this.#running();
    return running.length === 0 ? undefined : this.#prng.pick(running);
  }

  #hash(text: string): Hash {
    return Buffer.from(this.#world.keys.backend.sha256(Buffer.from(text))).toString('hex') as Hash;
  }
}
