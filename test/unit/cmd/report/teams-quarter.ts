import { expect } from 'vitest';
import { ALPHA, company, decideBy, newestProposal } from '../../modules/committee/company.ts';
import { withRoles } from '../../modules/committee/member-keys.ts';
import {
  ballots,
  CLUSTER_WIDE,
  committee,
  FOUNDERS,
  owned,
  PAY,
  SHOP,
  teamOfAlpha,
} from '../../modules/committee/two-teams.ts';
import { CLUSTER, persisted } from '../../state-machine/test-chain.ts';
import { Audited, DAY_MS, gated } from './quarter.ts';

const HOUR_MS = 3_600_000;
const WITH_A_PIPELINE = {
  clusters: ['*'],
  match: [{ namespaces: ['blog'] }],
  require: { approvers: [{ teams: ['shop'] }], excludeAuthor: 'none' },
};

/** Only the founders are auditors and operators, whose power reaches every team. */
function genesis() {
  const founded = company([...FOUNDERS, 'ci', ...PAY, ...SHOP]).genesis;
  const roles = ['member', 'emergency'] as const;
  const orgs = founded.orgs.map((org) => ({
    ...org,
    members: org.members.map((one) => (FOUNDERS.includes(one.name) ? one : { ...one, roles })),
  }));
  return { ...founded, orgs };
}

/** One company, whose teams pay and shop own the namespaces of their names. In blog, one vote is enough. */
export class Teams extends Audited {
  constructor() {
    super(...gated(genesis()));
    const { chain } = this;
    const state = decideBy(
      chain,
      FOUNDERS,
      withRoles(chain, 'alpha', 'ci', ['proposer']),
      committee(chain, ...FOUNDERS),
      teamOfAlpha(chain, 'pay', ...PAY),
      teamOfAlpha(chain, 'shop', ...SHOP),
      CLUSTER_WIDE,
      owned(chain, 'pay'),
      owned(chain, 'shop'),
      { type: 'policy-put', name: 'blog', spec: WITH_A_PIPELINE, replaces: null },
    );
    expect(state).toBe('EXECUTED');
    this.later(DAY_MS);
  }

  release(namespace: string, reason: string, author: string, ...voters: readonly string[]): void {
    const { chain } = this;
    const { change } = this.written(namespace, `${author}@alpha`);
    chain.advance(HOUR_MS).propose('alpha', [change], { member: author, reason });
    ballots(chain.advance(600_000), newestProposal(chain), voters);
    const { leaf, result } = chain.review(change);
    expect(result.decision).toBe('ADMITTED');
    chain.observe('alpha', [persisted(leaf)]);
  }

  /** One change under the break-glass of the team of that name, which the `voters` ratify. */
  emergency(namespace: string, member: string, ...voters: readonly string[]): void {
    const match = [{ resources: [{ group: 'apps', resource: 'deployments' }], namespaces: [namespace] }];
    const open = { cluster: CLUSTER, match, incident: 'INC-4711: checkout is down', forMs: 600_000, uses: 1 };
    const { chain } = this;
    const nonce = `n${chain.advance(HOUR_MS).nowMs}`;
    expect(chain.verdict({ kind: 'breakglass', org: ALPHA, member, nonce, open, team: namespace })).toBe('DONE OK');
    chain.observe('alpha', [persisted(this.change(namespace, `${member}@alpha`))]);
    ballots(chain.advance(HOUR_MS), newestProposal(chain), voters);
  }
}
