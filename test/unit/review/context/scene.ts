import { verifyBody } from '../../../../src/change/index.ts';
import { memoryLastSeen } from '../../../../src/client/last-seen.ts';
import { ChainReader } from '../../../../src/client/reader.ts';
import type { Policy } from '../../../../src/governance/policy.ts';
import { encodeDetails, hashOfDetails } from '../../../../src/modules/proposals/details.ts';
import { contextOf } from '../../../../src/review/context/context.ts';
import type { Subject } from '../../../../src/review/context/subject.ts';
import { loadProposal } from '../../../../src/review/proposal/proposal.ts';
import type { Remark } from '../../../../src/review/remark.ts';
import type { Sources } from '../../../../src/review/sources.ts';
import type { ConfigChange } from '../../../../src/types/config-change.ts';
import type { JsonObject } from '../../../../src/types/json.ts';
import { FakeTransport } from '../../client/fake-node.ts';
import { attested, newChain, type Written } from '../../cmd/chain-fixtures.ts';
import { persisted, sha256, type TestChain } from '../../state-machine/test-chain.ts';

export const DAY_MS = 86_400_000;
export const ENDPOINT = 'https://a.example';

export const policyOf = (binding = 'result', approvals = 2): object => ({
  clusters: ['*'],
  match: [{ resources: [{ group: '*', resource: '*/*' }], namespaces: ['prod-*'] }],
  exclude: [{ users: ['keda'] }],
  require: { approvals },
  binding,
});

interface Request {
  readonly resource: string;
  readonly apiVersion: string;
  readonly kind: string;
  readonly name: string;
  readonly old: JsonObject | null;
  readonly object: JsonObject | null;
  readonly subResource?: string;
  readonly user?: string;
  /** Only needed if they leave some paths free. */
  readonly policies?: readonly Policy[];
}

export function request(given: Request): Written {
  const { resource, apiVersion, kind, name, old, object, subResource, user = 'ci', policies } = given;
  const [version = '', group = ''] = apiVersion.split('/').toReversed();
  const metadata = { name, uid: `uid-${name}`, resourceVersion: '1' };
  const isDefinition = kind === 'CustomResourceDefinition';
  const place = kind === 'Namespace' || isDefinition ? {} : { namespace: 'prod-web' };
  const type = subResource === 'scale' ? { apiVersion: 'autoscaling/v1', kind: 'Scale' } : { apiVersion, kind };
  const whole = (part: JsonObject | null) => part && { ...type, metadata: { ...metadata, ...place }, ...part };
  const review = {
    uid: 'review',
    kind: subResource === 'scale' ? { group: 'autoscaling', version, kind: 'Scale' } : { group, version, kind },
    resource: { group, version, resource },
    ...(subResource !== undefined && { subResource }),
    name,
    namespace: isDefinition ? '' : 'prod-web',
    operation: old === null ? 'CREATE' : object === null ? 'DELETE' : 'UPDATE',
    userInfo: { username: user, groups: ['system:authenticated'] },
    object: whole(object),
    oldObject: whole(old),
    dryRun: false,
  };
  return attested(review, undefined, undefined, policies);
}

type Data = Readonly<Record<string, string>> | null;
export const flags = (old: Data, data: Data, name = 'flags', user = 'ci'): Written =>
  request({
    resource: 'configmaps',
    apiVersion: 'v1',
    kind: 'ConfigMap',
    name,
    user,
    old: old && { data: old },
    object: data && { data },
  });

const WEB = { resource: 'deployments', apiVersion: 'apps/v1', kind: 'Deployment', name: 'web' };
const workload = ([image, replicas]: readonly [string, number]): JsonObject => ({
  spec: { replicas, template: { spec: { containers: [{ name: 'web', image }] } } },
});
export const web = (old: readonly [string, number], next: readonly [string, number]): Written =>
  request({ ...WEB, old: workload(old), object: workload(next) });
export const scale = (from: number, to: number, user = 'ci'): Written =>
  request({
    ...WEB,
    subResource: 'scale',
    user,
    old: { spec: { replicas: from } },
    object: { spec: { replicas: to } },
  });

/** A chain of four organisations, and a reader without a key or a cluster. */
export class Scene {
  readonly chain: TestChain;
  readonly node: ReturnType<typeof newChain>['node'];
  readonly sources: Sources;

  /** `more` replaces fields of the policy. */
  constructor(binding = 'result', proposalRetentionMs = 30 * DAY_MS, more: object = {}) {
    const policies = [{ name: 'production', spec: { ...policyOf(binding), ...more } }];
    ({ chain: this.chain, node: this.node } = newChain({ policies, params: { proposalRetentionMs } }));
    const nowMs = (): number => this.chain.nowMs;
    const reader = new ChainReader({
      genesisHash: this.chain.app.genesisHash,
      endpoints: [ENDPOINT],
      transport: new FakeTransport().add(ENDPOINT, this.node),
      lastSeen: memoryLastSeen(),
      nowMs,
      maxAgeMs: 60_000,
    });
    this.sources = { reader, nowMs, validators: async () => [], requester: async () => undefined };
  }

  propose(written: readonly Written[], org = 'alpha', more: Parameters<TestChain['propose']>[2] = {}): number {
    const changes = written.map(({ change }) => change);
    const details = encodeDetails({ ...this.chain.details(changes), ...more.body });
    this.node.bodies.set(hashOfDetails(details, sha256), details);
    return this.#opened(this.chain.propose(org, changes, more));
  }

  configure(...config: readonly ConfigChange[]): number {
    return this.#opened(this.chain.configure('alpha', config));
  }

  /** The gate refuses the change, which opens a proposal. */
  refuse({ change }: Written): number {
    return this.chain.review(change).result.proposal ?? 0;
  }

  object(id: number, org = 'delta'): number {
    this.#beginVote(id);
    this.chain.vote(org, id, { choice: 'reject', reason: `${org} is against ${id}` });
    return id;
  }

  approve(id: number): number {
    this.#beginVote(id);
    for (const org of ['beta', 'gamma', 'alpha'])
      if (this.chain.proposal(id).state === 'OPEN') this.chain.vote(org, id);
    return id;
  }

  /** Returns whether the gate admits it. Observers then see it stored. */
  apply({ change }: Written): boolean {
    const { leaf, result } = this.chain.review(change);
    if (result.decision !== 'ADMITTED') return false;
    for (const org of ['beta', 'gamma']) this.chain.observe(org, [persisted(leaf, change.attributes.uid)]);
    return true;
  }

  async context(subject: number | Subject): Promise<readonly Remark[]> {
    const { sources } = this;
    return contextOf(
      sources,
      typeof subject === 'number' ? { loaded: await loadProposal(sources.reader, subject) } : subject,
    );
  }

  /** The kind of each remark, with the proposal that it is about. */
  async kinds(subject: number | Subject): Promise<readonly string[]> {
    return (await this.context(subject)).map(({ kind, proposal }) => `${kind} ${proposal ?? ''}`.trim());
  }

  #beginVote(id: number): void {
    if (this.chain.proposal(id).deadlineVotingMs === null) this.chain.held(id);
  }

  #opened(verdict: string): number {
    if (verdict !== 'DONE OK') throw new Error(verdict);
    return this.chain.app.liveProposals().at(-1)?.id ?? 0;
  }
}

export const draftOf = ({ change, body }: Written): Subject => ({
  contents: [{ change: { ...change, binding: 'result' }, body: verifyBody(body, change, sha256) }],
});
