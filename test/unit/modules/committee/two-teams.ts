import { versionHash } from '../../../../src/ledger/version-hash.ts';
import type { ConfigChange, ConfigChanges } from '../../../../src/types/config-change.ts';
import { changeOf, sha256, type ChainOptions, type TestChain } from '../../state-machine/test-chain.ts';
import { ALPHA, company, decideBy } from './company.ts';
import { withRoles } from './member-keys.ts';
import { team } from './teams.ts';

export const FOUNDERS = ['ann', 'bob', 'cat'];
export const PAY = ['ian', 'joy', 'kim'];
export const SHOP = ['sam', 'sue'];

export function committee(chain: TestChain, ...members: readonly string[]): ConfigChange {
  const before = chain.app.organisation(ALPHA)?.committee;
  const replaces = before === undefined ? null : versionHash(sha256, before);
  return { type: 'committee-put', org: ALPHA, members: members.toSorted(), replaces };
}

export const teamOfAlpha = (chain: TestChain, name: string, ...people: readonly string[]): ConfigChange =>
  team(chain, name, ...people.map((person) => `alpha/${person}`));

/** No team can own a namespace without this policy. */
export const CLUSTER_WIDE: ConfigChanges['policy-put'] = {
  type: 'policy-put',
  name: 'cluster-wide',
  spec: {
    clusters: ['*'],
    match: [{ resources: [{ group: 'admissionregistration.k8s.io', resource: 'mutatingwebhookconfigurations' }] }],
    indirectChanges: true,
    require: { approvals: 1, committee: true },
  },
  replaces: null,
};

/** Gives a namespace to a team, with the votes that `propose govern --team` asks for. */
export function owned(chain: TestChain, namespace: string, owner = namespace, name = namespace): ConfigChange {
  const require = { approvers: [{ teams: [owner] }, { teams: [owner], author: true }], excludeAuthor: 'none' };
  const spec = { clusters: ['*'], match: [{ namespaces: [namespace] }], owner, require };
  const replaces = chain.policies().find((policy) => policy.name === name)?.digest ?? null;
  return { type: 'policy-put', name, spec, replaces };
}

/** The founders are the committee, the teams pay and shop each own the namespace of their name, and `ci` is a pipeline. */
export function twoTeams(options: ChainOptions = {}): TestChain {
  const chain = company([...FOUNDERS, 'ci', ...PAY, ...SHOP], options);
  const state = decideBy(
    chain,
    FOUNDERS,
    withRoles(chain, 'alpha', 'ci', ['proposer']),
    ...[...PAY, ...SHOP].map((name) => withRoles(chain, 'alpha', name, ['member', 'emergency'])),
    committee(chain, ...FOUNDERS),
    teamOfAlpha(chain, 'pay', ...PAY),
    teamOfAlpha(chain, 'shop', ...SHOP),
    CLUSTER_WIDE,
    owned(chain, 'pay'),
    owned(chain, 'shop'),
  );
  if (state !== 'EXECUTED') throw new Error(`the teams were not set up: ${state}`);
  return chain;
}

export const changeIn = (namespace: string, by: string, content = 'v2') =>
  changeOf(content, { namespace, user: `${by}@alpha` });

/** The verdict on the ballot of each of these people. */
export const ballots = (
  chain: TestChain,
  id: number,
  people: readonly string[],
  choice: 'approve' | 'reject' = 'approve',
): readonly string[] => people.map((member) => chain.vote('alpha', id, { member, choice }).split(' ').at(-1) ?? '');

/** Which of team pay, team shop and the committee can pass this change with two ballots, if the first of the two proposes it. */
export function whoDecides(
  prepared: () => TestChain,
  ...changes: readonly ((chain: TestChain) => ConfigChange)[]
): readonly string[] {
  return Object.entries({ pay: PAY, shop: SHOP, committee: FOUNDERS }).flatMap(([name, people]) => {
    const chain = prepared();
    const state = decideBy(chain, people.slice(0, 2), ...changes.map((change) => change(chain)));
    return state === 'EXECUTED' || state === 'APPROVED' ? [name] : [];
  });
}
