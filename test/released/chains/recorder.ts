import { versionHash } from '../../../src/ledger/version-hash.ts';
import type { ExecutedBlock } from '../../../src/ports/application.ts';
import type { Signer } from '../../../src/ports/crypto.ts';
import type { ClusterId, Hash, OrgId, ValidatorId } from '../../../src/types/brand.ts';
import type { Genesis } from '../../../src/types/chain.ts';
import type { ChangeAttributes } from '../../../src/types/change.ts';
import type { ConfigChange } from '../../../src/types/config-change.ts';
import type { ObservedResult } from '../../../src/modules/admission/types.ts';
import type { ProposedChange } from '../../../src/modules/proposals/types.ts';
import {
  changeOf,
  CLUSTER,
  genesisOf,
  hashOf,
  ORGS,
  sha256,
  signerByKey,
  TestChain,
} from '../../unit/state-machine/test-chain.ts';
import type { RecordedBlock } from './recording.ts';

export const MINUTE_MS = 60_000;
export const HOUR_MS = 60 * MINUTE_MS;
export const DAY_MS = 24 * HOUR_MS;

/** The second cluster, which has two hooks. `CLUSTER` has one. */
export const EDGE = 'edge' as ClusterId;

export type Unsigned = Parameters<TestChain['sign']>[0];

export interface Scene {
  readonly name: string;
  /** It is played under every version from this one on, so it must leave the chain fit for another round. */
  readonly since: number;
  readonly play: (chain: Recorder) => void;
}

export const node = (name: string) => ({ node: name as ValidatorId });
export const person = (org: string, member = 'ann') => ({ org: org as OrgId, member });
export const versionOf = (document: Parameters<typeof versionHash>[1] | undefined): Hash =>
  document === undefined ? hashOf('none') : versionHash(sha256, document);

/** A policy that needs two votes for the deployments of these namespaces. */
export const policyFor = (namespaces: string, more: object = {}) => ({
  clusters: ['*'],
  match: [{ resources: [{ group: 'apps', resource: 'deployments' }], namespaces: [namespaces] }],
  require: { approvals: 2 },
  deadlines: { voting: '2h', execution: '1h' },
  ...more,
});

function genesisAt(appVersion: number): Genesis {
  const policies = [{ name: 'production', spec: policyFor('prod-*') }];
  const genesis = genesisOf({ appVersion, policies, params: { proposalRetentionMs: 2 * DAY_MS } });
  const hooks = [
    { name: 'east', orgs: ['beta'] as OrgId[] },
    { name: 'west', orgs: ['gamma', 'delta'] as OrgId[] },
  ];
  return {
    ...genesis,
    orgs: genesis.orgs.map((org) => ({
      ...org,
      members: org.members.map((one) => (one.name === 'ann' ? { ...one, roles: ['member', 'emergency'] } : one)),
    })),
    clusters: [...genesis.clusters, { name: EDGE, uid: '', hooks, observers: ORGS as readonly string[] as OrgId[] }],
    bindings: [...genesis.bindings, { cluster: EDGE, user: 'ann@alpha', ...person('alpha') }],
  };
}

/** A test chain that notes its blocks, and what the scenes do often. Its keys and its clock are the same in every run. */
export class Recorder extends TestChain {
  readonly recorded: RecordedBlock[] = [];
  scene = '';
  #names = 0;

  constructor(appVersion: number, genesis = genesisAt(appVersion)) {
    super(genesis);
  }

  get version(): number {
    return this.app.info().appVersion;
  }

  /** The proposal that was opened last, while it is live. */
  get newest(): number {
    return this.app.liveProposals().at(-1)?.id ?? 0;
  }

  override block(...txs: readonly Uint8Array[]): ExecutedBlock {
    const executed = super.block(...txs);
    const { block } = executed;
    this.recorded.push({ scene: this.scene, block, ...(block.txs.length < txs.length && { offered: txs }) });
    return executed;
  }

  /** With the key that the signer has now. */
  override sign(payload: Unsigned, signer?: Signer): Uint8Array {
    const key =
      'node' in payload
        ? this.app.validators().find(({ id }) => id === payload.node)?.txKey
        : this.app.organisation(payload.org)?.members.find(({ name }) => name === payload.member)?.key;
    return super.sign(payload, signer ?? (key && signerByKey(key)));
  }

  /** Stops the recording if a scene no longer does what it is there for. */
  must(found: unknown, wanted: unknown = 'DONE OK'): void {
    if (found !== wanted)
      throw new Error(`scene "${this.scene}" under version ${this.version}: ${String(found)}, not ${String(wanted)}`);
  }

  /** A name that no earlier round has used. */
  fresh(prefix: string): string {
    this.#names += 1;
    return `${prefix}-${this.#names}`;
  }

  /** Offers them for one block, whatever becomes of them. */
  offer(...payloads: readonly Unsigned[]): ExecutedBlock {
    return this.block(...payloads.map((payload) => this.sign(payload)));
  }

  /** The same, but each must have its effect. */
  send(...payloads: readonly Unsigned[]): void {
    const [first] = payloads.map((payload) => this.app.checkTx(this.sign(payload), this.nowMs));
    const { txs } = this.offer(...payloads);
    if (txs.length < payloads.length) this.must(first?.ok === false ? first.message : 'one was left out');
    for (const { result } of txs) this.must(result.decision === 'REFUSED' ? result.code : 'OK', 'OK');
  }

  document<T>(key: string): T {
    return JSON.parse(Buffer.from(this.app.stateGet(key) ?? Buffer.from('null')).toString()) as T;
  }

  /** An update of a new deployment in production, by ann of alpha. */
  change(more: Partial<ChangeAttributes> = {}): ProposedChange {
    const name = this.fresh('web');
    return changeOf(name, { name, user: 'ann@alpha', ...more });
  }

  /** Every hook of its cluster attests the change. */
  request(change: ProposedChange, wanted?: 'ADMITTED' | 'REFUSED'): { leaf: number; proposal: number } {
    const { leaf, result } = this.review(change, change.attributes.cluster === EDGE ? ['beta', 'gamma'] : ['alpha']);
    if (wanted !== undefined) this.must(result.decision, wanted);
    return { leaf, proposal: result.proposal ?? 0 };
  }

  /** Nodes hold the bodies, and two organisations approve. */
  approve(id: number): number {
    this.held(id, ['alpha', 'beta', 'gamma']);
    this.send(this.ballot('beta', id), this.ballot('gamma', id));
    return id;
  }

  /** Two observers report it, which is enough. */
  report(result: ObservedResult, cluster: ClusterId = CLUSTER): void {
    this.send(
      ...['beta', 'gamma'].map((org): Unsigned => {
        const sequence = this.app.observationSequence(cluster, org) + 1;
        return { kind: 'observation', ...node(org), cluster, sequence, results: [result] };
      }),
    );
  }

  /** Proposes the changes, and votes for them. */
  decide(...config: readonly ConfigChange[]): void {
    this.must(this.configure('alpha', config));
    this.must(this.carry(this.newest), 'EXECUTED');
  }

  /** Votes for a change of the configuration and waits for it; returns the state in which it ends. */
  carry(id: number, orgs: readonly string[] = ORGS): string {
    this.offer(...orgs.map((org) => this.ballot(org, id)));
    this.closeEpoch();
    const { state, deadlineExecutionMs } = this.proposal(id);
    if (state === 'APPROVED') this.pass((deadlineExecutionMs ?? 0) - this.nowMs);
    return this.state(id);
  }

  closeEpoch(): void {
    const epoch = this.app.epoch();
    if (epoch === null || epoch.closing === null) return;
    this.send(
      ...epoch.validators.map((id): Unsigned => ({ kind: 'epoch', node: id, epoch: epoch.from, act: 'closed' })),
    );
  }

  /** Time passes, and a node asks for a block whenever a transition is due. */
  pass(ms: number): void {
    const untilMs = this.nowMs + ms;
    for (let due = this.app.nextDue(); due !== null && due.dueMs <= untilMs; due = this.app.nextDue()) {
      this.nowMs = Math.max(this.nowMs, due.dueMs);
      this.send({ kind: 'tick', ...node('gamma'), ...due, height: this.app.info().height });
      this.closeEpoch();
    }
    this.nowMs = Math.max(this.nowMs, untilMs);
  }
}
