import { attestRequest, type AttestedChange } from '../../../src/change/index.ts';
import { replicaCount } from '../../../src/governance/replicas.ts';
import type { AdmissionOutcome } from '../../../src/ports/admission-ledger.ts';
import type { LedgerReader } from '../../../src/ports/ledger-reader.ts';
import type { SubmitOutcome } from '../../../src/replica/pool/submitter.ts';
import type { Hash } from '../../../src/types/brand.ts';
import type { JsonObject } from '../../../src/types/json.ts';
import { context, review } from '../../unit/change/reviews.ts';
import { faultKinds } from '../scenarios/faults.ts';
import { Scaling } from '../scenarios/replicas.ts';
import { settled } from '../virtual/globals.ts';
import { cluster } from '../world/genesis.ts';
import type { SimNode } from '../world/node.ts';
import { World } from '../world/world.ts';
import { SimWebhook, UNREADY_SEEN_MS } from './webhook.ts';

/** Voting on the refusal of a member begins at once. For anybody else, it begins when a node has reported that it has the bodies. */
const USERS = ['ann@sim', 'a-pipeline', 'another-pipeline'];
const POLICY = {
  clusters: ['*'],
  match: [{ namespaces: ['shop'] }],
  require: { approvals: 1, excludeAuthor: 'none' },
  binding: 'result',
};
const PAUSE_MS_MAX = 3_000;
const LOOK_MS = 50;
const RUN_MS_MAX = 300_000;
/** How long a Service still leads to a replica that has become unready. */
const SERVICE_LAG_MS = 1_000;

interface Report {
  readonly admitted: number;
  readonly failures: readonly string[];
}

/**
 * One company grows to four replicas, shrinks, grows again, and restarts each replica. Nothing is faulty. Meanwhile each user sends a governed write,
 * gets it approved, and sends it again as soon as the ballot is in the log.
 */
export class PlannedWork {
  readonly #world: World;
  readonly #failures: string[] = [];
  readonly #readyAtMs = new Map<SimNode, number>();
  readonly #draining = new Set<SimNode>();
  readonly #refusedBodies: Hash[] = [];
  #admitted = 0;
  #serial = 0;
  #isWriting = true;

  constructor(seed: number, rules: number) {
    const world = new World({
      seed,
      rules,
      nodes: 4,
      byzantine: 0,
      heights: 0,
      stormMs: 0,
      replicas: 'on',
      without: faultKinds,
    });
    this.#world = world;
    for (const node of world.nodes) node.createWebhook = (host) => new SimWebhook(world, node.id, host);
  }

  async run(): Promise<Report> {
    const { timeline, checker, nodes } = this.#world;
    let isOver = false;
    this.#world.heal();
    const work = this.#work().finally(() => (isOver = true));
    while (!isOver && checker.violation === null) {
      if (timeline.nowMs > RUN_MS_MAX) checker.fail('the work does not end');
      timeline.advance();
      await settled();
    }
    for (const node of nodes) node.crash('kill');
    if (checker.violation === null) await work;
    else this.#failures.push(checker.violation);
    return { admitted: this.#admitted, failures: this.#failures };
  }

  get #ledger(): LedgerReader {
    return this.#world.checker.chain.reference;
  }

  async #work(): Promise<void> {
    const { nodes, prng } = this.#world;
    await this.#govern();
    const writers = USERS.map((user) => this.#keepWriting(user));
    const scaling = new Scaling(this.#world, prng.fork(), [4, 1, 4]);
    scaling.begin();
    await this.#until(() => scaling.pending === null && nodes.every((node) => this.#isReady(node)));
    for (const node of nodes.toReversed()) await this.#restart(node);
    this.#isWriting = false;
    await Promise.all(writers);
  }

  async #govern(): Promise<void> {
    const { workload, nodes } = this.#world;
    const [first] = nodes as [SimNode];
    await this.#until(() => this.#isReady(first));
    const key = { kind: 'cluster-key', cluster, keyId: context.keys.keyId, notAfterMs: first.nowMs() + 60_000 };
    workload.submit(first.sign(key), 'cluster-key');
    const put = { type: 'policy-put', name: 'shop', spec: POLICY, replaces: null } as const;
    workload.submit(workload.signProposal(0, 'govern', put), 'proposal');
    await this.#until(() => this.#ledger.proposal(1) !== undefined);
    await this.#approve(1);
    await this.#until(() => first.host?.app.policies().length === 1);
  }

  /** Like a StatefulSet, this returns as soon as the replica is ready again. */
  async #restart(node: SimNode): Promise<void> {
    this.#draining.add(node);
    const stopped = this.#inside(node, (webhook) => webhook.stop());
    // An API server can use an idle connection until the last moment.
    await this.#sleep(UNREADY_SEEN_MS - 1);
    const lastWrite = this.#write(`last-user-of-${node.id}`, node);
    await stopped;
    node.stop();
    await this.#until(() => !node.isRunning);
    this.#checkBodies();
    await lastWrite;
    this.#draining.delete(node);
    await this.#sleep(this.#world.prng.between(500, 3_000));
    node.start();
    await this.#until(() => this.#isReady(node));
  }

  async #keepWriting(user: string): Promise<void> {
    while (this.#isWriting) {
      await this.#write(user, this.#behindService());
      await this.#sleep(this.#world.prng.between(0, PAUSE_MS_MAX));
    }
  }

  async #write(user: string, firstAsked: SimNode): Promise<void> {
    const name = `object-${this.#serial++}`;
    const change = this.#creation(user, name);
    const refusal = await this.#inside(firstAsked, (webhook) => webhook.decide(change));
    if (refusal.kind !== 'refused' || !refusal.proposal)
      return this.#fail(`${name} has no proposal: ${codeOf(refusal)}`);
    this.#refusedBodies.push(change.attestation.bodyHash);
    const ballot = await this.#approve(refusal.proposal.id);
    if (ballot !== 'OK') return this.#fail(`the ballot for ${name} is refused: ${ballot}`);
    const again = this.#creation(user, name);
    const outcome = await this.#inside(this.#behindService(), (webhook) => webhook.decide(again));
    if (outcome.kind === 'admitted') this.#admitted += 1;
    else this.#fail(`the approved ${name} of ${user} is refused: ${codeOf(outcome)}`);
  }

  #checkBodies(): void {
    for (const hash of this.#refusedBodies)
      if (this.#world.nodes.every(({ host }) => host?.store.getBody(hash) === undefined))
        this.#fail(`no running replica has the body ${hash}`);
  }

  #fail(what: string): void {
    this.#failures.push(`${Math.round(this.#world.timeline.nowMs)} ms: ${what}`);
  }

  #creation(user: string, name: string): AttestedChange {
    const object = { apiVersion: 'v1', kind: 'ConfigMap', metadata: { name, namespace: 'shop', uid: `uid-${name}` } };
    const target = { resource: 'configmaps', kind: 'ConfigMap', namespace: 'shop', name };
    const { request } = review('CREATE', target, { object, userInfo: { username: user, groups: [] } });
    const asked = { ...request, uid: `review-${this.#serial++}` } as JsonObject;
    return attestRequest(asked, { ...context, cluster, appVersion: this.#world.rules.first });
  }

  /** Returns the code of the ballot's result. */
  async #approve(id: number): Promise<string> {
    const proposal = this.#ledger.proposal(id);
    if (proposal === undefined) throw new Error(`proposal/${id} is not in the log`);
    const ballot = this.#world.workload.signBallot(0, proposal, 'approve');
    const outcome = await this.#inside(this.#behindService(), (webhook) => webhook.submit(ballot));
    return outcome.kind === 'committed' ? outcome.result.code : codeOf(outcome);
  }

  #behindService(): SimNode {
    const { nodes, prng, timeline } = this.#world;
    for (const node of nodes) if (this.#isReady(node)) this.#readyAtMs.set(node, timeline.nowMs);
    const isListed = (node: SimNode): boolean =>
      timeline.nowMs - (this.#readyAtMs.get(node) ?? -Infinity) < SERVICE_LAG_MS;
    const listed = nodes.filter((node) => node.webhook?.isOpen === true && isListed(node));
    return prng.pick(listed.length > 0 ? listed : nodes.slice(0, 1));
  }

  #isReady(node: SimNode): boolean {
    const { host, webhook, validator } = node;
    if (host === null || webhook?.isOpen !== true || this.#draining.has(node) || host.fenceReason) return false;
    const { app } = host;
    const isWanted = validator < replicaCount(app.replicas()?.addresses);
    const hasJoined = app.validators().some(({ id }) => id === node.id) && app.validators().length >= 4;
    return isWanted && (validator === 0 || hasJoined) && host.notReadyReason() === null;
  }

  #inside<T>(node: SimNode, run: (webhook: SimWebhook) => Promise<T>): Promise<T> {
    const { life, webhook } = node;
    if (life === null || webhook === null) throw new Error(`${node.id} is down`);
    return new Promise((resolve, reject) => node.enter(life, () => void run(webhook).then(resolve, reject)));
  }

  #sleep(delayMs: number): Promise<void> {
    return new Promise((resolve) => this.#world.timeline.after(delayMs, resolve));
  }

  async #until(isSo: () => boolean): Promise<void> {
    while (!isSo()) await this.#sleep(LOOK_MS);
  }
}

const codeOf = (outcome: AdmissionOutcome | SubmitOutcome): string => ('code' in outcome ? outcome.code : outcome.kind);
