import type { Summary } from '../../../../cmd/kubectl-chain/audit/report/collect.ts';
import type { Row } from '../../../../cmd/kubectl-chain/audit/report/row.ts';
import type { OrgId, ValidatorId } from '../../../../src/types/brand.ts';
import type { Genesis } from '../../../../src/types/chain.ts';
import {
  CLUSTER,
  genesisOf,
  hashOf,
  persisted,
  START_MS,
  TestChain,
  type ChainOptions,
} from '../../state-machine/test-chain.ts';
import { FakeNode, FakeTransport } from '../../client/fake-node.ts';
import { decide } from '../../modules/committee/set-changes.ts';
import { findingBy, found } from '../../modules/findings/findings.ts';
import { attested, keys, updateRequest, type Written } from '../chain-fixtures.ts';
import { newWorld, pin, type Ran, type World } from '../fake-terminal.ts';

export const DAY_MS = 86_400_000;
export const ENDPOINT = 'https://a.example';
export const MARKUP = '</script><img src="https://x.example/x" onerror="document.title=1"><!-- Zoë';

const policy = (namespace: string, approvals: number, more: object = {}): object => ({
  clusters: ['*'],
  match: [{ resources: [{ group: 'apps', resource: 'deployments' }], namespaces: [namespace] }],
  require: { approvals },
  ...more,
});

/** The reports of two observers that they see the gate. */
export function sightings(chain: TestChain, sequence = 0): readonly Uint8Array[] {
  const hooks = chain.genesis.clusters[0]!.hooks.map(({ name }) => ({
    name,
    hash: hashOf(name),
    client: hashOf('url'),
  }));
  const seen = { kind: 'guard-seen', cluster: CLUSTER, sequence, hooks, throughVersion: '9' } as const;
  return chain.genesis.validators.slice(0, 2).map(({ id }) => chain.sign({ ...seen, node: id }));
}

/** A chain whose cluster has had its gate from the first moment. */
export function gated(genesis: Genesis): readonly [TestChain, FakeNode] {
  const chain = new TestChain(genesis);
  const key = { kind: 'cluster-key', node: 'alpha' as ValidatorId, cluster: CLUSTER, keyId: keys.keyId } as const;
  chain.block(chain.sign(key), ...sightings(chain));
  return [chain, new FakeNode(chain)];
}

/** The plugin and a node of a chain. */
export class Audited {
  readonly world: World = newWorld();
  readonly chain: TestChain;
  readonly node: FakeNode;
  #changes = 0;

  constructor(chain: TestChain, node = new FakeNode(chain)) {
    this.chain = chain;
    this.node = node;
    this.world.nowMs = () => chain.nowMs;
    this.world.transport = new FakeTransport().add(ENDPOINT, node);
    pin(this.world, chain, [ENDPOINT]);
  }

  /** Policy `production` needs two approvals in prod-*, and `staging` only warns. Ended proposals leave the state after a minute. */
  static found(options: ChainOptions = {}): Audited {
    const policies = [
      { name: 'production', spec: policy('prod-*', 2) },
      { name: 'staging', spec: policy('staging', 2, { mode: 'warn' }) },
    ];
    const genesis = genesisOf({ policies, params: { proposalRetentionMs: 60_000 }, ...options });
    const orgs = genesis.orgs.map((org) => ({
      ...org,
      members: org.members.map((one) =>
        one.name === 'ann' ? { ...one, roles: ['member', 'emergency'] as const } : one,
      ),
    }));
    return new Audited(...gated({ ...genesis, orgs }));
  }

  written(namespace: string, user = 'ann@alpha', image = `web:${++this.#changes + 1}`): Written {
    const written = attested(
      updateRequest(`web:${this.#changes}`, image, user, namespace),
      this.chain.app.info().appVersion,
    );
    this.node.bodies.set(written.change.bodyHash, written.body);
    return written;
  }

  change(namespace: string, user?: string, image?: string): number {
    return this.chain.review(this.written(namespace, user, image).change).leaf;
  }

  /** Proposed by alpha/ann, approved by beta/bob and gamma/ann a minute apart, and applied by `ci`. */
  approved(report: typeof persisted | null = persisted): { record: number; proposal: number; bodyHash: string } {
    const { chain } = this;
    const { change } = this.written('prod-web', 'ci');
    chain.propose('alpha', [change]);
    const proposal = chain.app.liveProposals().at(-1)?.id ?? 0;
    chain.held(proposal).advance(60_000).vote('beta', proposal, { member: 'bob' });
    chain.advance(60_000).vote('gamma', proposal);
    const { leaf: record } = chain.advance(60_000).review(change);
    if (report !== null) for (const org of ['beta', 'gamma']) chain.observe(org, [report(record)]);
    return { record, proposal, bodyHash: change.bodyHash };
  }

  /** One change of alpha/ann without votes. Returns the proposal that would ratify it, unless more uses are left. */
  breakGlass(incident: string, uses = 1): number {
    const match = [{ resources: [{ group: 'apps', resource: 'deployments' }], namespaces: ['prod-web'] }];
    const open = { cluster: CLUSTER, match, incident, forMs: 600_000, uses };
    this.chain.run({ kind: 'breakglass', org: 'alpha' as OrgId, member: 'ann', nonce: `n${this.#changes}`, open });
    this.change('prod-web');
    return this.chain.app.liveProposals().at(-1)?.id ?? 0;
  }

  weaken(): void {
    const replaces = this.chain.policies().find(({ name }) => name === 'production')?.digest ?? null;
    decide(this.chain, [{ type: 'policy-put', name: 'production', spec: policy('prod-*', 1), replaces }]);
  }

  /** A block, so that deadlines pass. */
  later(ms: number): void {
    this.chain.advance(ms).block();
  }

  /** By default from the first block on: no gate was seen before that. */
  async report(...flags: string[]): Promise<Ran & { summary: Summary; rows: Row[] }> {
    const hasStart = flags.some((flag) => flag.startsWith('--since'));
    const since = hasStart ? [] : [`--since=${new Date(START_MS + 1).toISOString()}`];
    const ran = await this.world.run('report', '-o=jsonl', ...since, ...flags);
    if (ran.out === '') throw new Error(ran.err);
    const [summary, ...rows] = ran.out
      .trimEnd()
      .split('\n')
      .map((line) => JSON.parse(line) as unknown);
    return { ...ran, summary: summary as Summary, rows: rows as Row[] };
  }
}

/** Twelve days with an exception of most kinds. */
export function eventfulPeriod(changesPerDay = 1, options: ChainOptions = {}): Audited {
  const audited = Audited.found(options);
  const { chain } = audited;
  const days: Readonly<Record<number, () => unknown>> = {
    1: () => {
      const proposal = audited.breakGlass('INC-4711: checkout is down');
      for (const org of ['beta', 'gamma', 'delta']) chain.advance(60_000).vote(org, proposal);
    },
    2: () => audited.change('staging', 'ann@beta'),
    3: () => audited.approved(null),
    4: () => {
      const brake = { clusters: ['*'], match: [{}], reason: '=HYPERLINK("https://x.example");+1', forMs: 1_800_000 };
      chain.run({ kind: 'brake', org: 'delta' as OrgId, member: 'bob', nonce: 'brake', ...brake });
    },
    5: () => {
      const finding = {
        finding: 'unattributed',
        subject: 'objects',
        detail: 'an object has no record',
        objectCount: 1,
      } as const;
      for (const org of ['beta', 'gamma']) chain.run(findingBy(org, { ...finding, objects: [found('settings')] }));
    },
    7: () => audited.weaken(),
    8: () => audited.change('dev', MARKUP, MARKUP),
    11: () => audited.breakGlass(MARKUP),
  };
  for (let day = 0; day < 12; day++) {
    audited.later(DAY_MS);
    const changes = Array.from({ length: changesPerDay * (1 + (day % 3)) }, () => audited.written('dev', 'ann@gamma'));
    chain.block(...changes.map(({ change }) => chain.attest(change, 'alpha' as ValidatorId)));
    if (day % 2 === 0 && day < 7) audited.approved();
    days[day]?.();
  }
  return audited;
}
