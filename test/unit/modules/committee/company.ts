import type { OrgId } from '../../../../src/types/brand.ts';
import type { MemberRole } from '../../../../src/types/chain.ts';
import type { ConfigChange } from '../../../../src/types/config-change.ts';
import {
  alone,
  CLUSTER,
  genesisOf,
  signerOf,
  type ChainOptions,
  type TestChain,
} from '../../state-machine/test-chain.ts';

export const ALPHA = 'alpha' as OrgId;
const ALL_ROLES: readonly MemberRole[] = ['member', 'operator', 'auditor', 'emergency'];

/** Alpha with these people, each of whom has every role and the Kubernetes user `NAME@alpha`. It needs two votes, and is alone unless `orgs` is given. */
export function company(
  people: readonly string[] = ['ann', 'bob', 'cat'],
  options: ChainOptions = {},
  userOf = (name: string): string => `${name}@alpha`,
): TestChain {
  const genesis = genesisOf({ orgs: ['alpha'], policies: [], ...options });
  const members = people.map((name) => ({ name, key: signerOf(`${name} of alpha`).publicKey, roles: ALL_ROLES }));
  return alone({
    ...genesis,
    orgs: genesis.orgs.map((org) =>
      org.name === ALPHA
        ? { ...org, members, votesRequired: options.votesRequired ?? 2 }
        : { ...org, votesRequired: 1 },
    ),
    bindings: people.map((member) => ({ cluster: CLUSTER, user: userOf(member), org: ALPHA, member })),
  }).ready(options.clusterKeyId);
}

export const newcomer = (name: string): ConfigChange => ({
  type: 'member-put',
  org: ALPHA,
  member: { name, key: signerOf(`${name} of alpha`).publicKey, roles: ['member'] },
  replaces: null,
});

/** The members of alpha whose keys are not frozen. */
export const signers = (chain: TestChain): readonly string[] =>
  chain.app.organisation(ALPHA)?.members.flatMap(({ name, frozen }) => (frozen ? [] : [name])) ?? [];

export const newestProposal = (chain: TestChain): number => chain.app.liveProposals().at(-1)?.id ?? 0;

/** The first of these members proposes, and all approve. Returns the state of the proposal, or why there is none. */
export function decideBy(chain: TestChain, people: readonly string[], ...config: readonly ConfigChange[]): string {
  const proposed = chain.configure('alpha', config, people[0]);
  if (proposed !== 'DONE OK') return proposed;
  const id = newestProposal(chain);
  for (const member of people) chain.vote('alpha', id, { member });
  return chain.state(id);
}
