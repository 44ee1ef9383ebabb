import { expect } from 'vitest';
import { SINCE_VERSION } from '../../../../../src/types/rules.ts';
import { APP_VERSION_NEWEST } from '../../../../../src/ledger/app-version.ts';
import { changeDigests } from '../../../../../src/codec/change-digest.ts';
import type { ChangeAttributes, ResultMarks, Transition } from '../../../../../src/types/change.ts';
import type { ProposedChange } from '../../../../../src/modules/proposals/types.ts';
import { changeOf, hashOf, sha256, TestChain } from '../../../state-machine/test-chain.ts';

/** Two votes for what anybody but the administrator does in production. */
export const SPEC = {
  clusters: ['*'],
  match: [{ resources: [{ group: '*', resource: '*/*' }], namespaces: ['prod-*'] }],
  exclude: [{ users: ['admin'] }],
  require: { approvals: 2 },
  binding: 'result',
};

/** The same, with a deployer: the user who sends a request unless a test names another one. */
export const DEPLOYED = {
  ...SPEC,
  exclude: [
    ...SPEC.exclude,
    { users: ['ann@alpha'], resources: [{ group: '', resource: 'secrets' }], secretTypes: ['helm.sh/release.v1'] },
  ],
};

/** The rules that admit later requests without their old object, by the two generations of code in `admission/legacy`. */
export const RESULT_RULES = [SINCE_VERSION.results, SINCE_VERSION.grants];

interface Leads extends ResultMarks, Transition {
  /** The object without its replicas. */
  readonly to: string;
  /** What the request itself holds: two tools ask for one object in two ways. */
  readonly by?: string;
}

/** A change that leads to an object, whatever request asks for it. */
export function leading(
  { to, by = 'patch', ...marks }: Leads,
  attributes: Partial<ChangeAttributes> = {},
): ProposedChange {
  const change = changeOf(`${by} ${to}`, { user: 'ann@alpha', ...attributes });
  const commitment = {
    ...change.commitment,
    result: hashOf(`result ${to}`),
    ...marks,
  };
  return { ...change, commitment, digest: changeDigests(sha256, change.attributes, commitment) };
}
/** A request that leaves the object as it is, as a tool does that writes its own marks. */
export const keeping = (to: string, attributes: Partial<ChangeAttributes> = {}): ProposedChange =>
  leading({ to, base: hashOf(`result ${to}`) }, attributes);

export const gone = (uid: string, more: Partial<ChangeAttributes> = {}): ProposedChange =>
  leading({ to: 'nothing' }, { operation: 'DELETE', uid, ...more });

export function chainOf(policies: object[] = [SPEC], appVersion = APP_VERSION_NEWEST): TestChain {
  return new TestChain({
    appVersion,
    policies: policies.map((spec, i) => ({ name: `policy-${i}`, spec })) as never,
  }).ready();
}

export const codeOf = (chain: TestChain, change: ProposedChange): string => {
  const { decision, proposal } = chain.review(change).result;
  return `${decision} ${proposal}`;
};

/** Refused, voted on, asked for again. */
export function approve(chain: TestChain, change: ProposedChange): number {
  const { proposal } = chain.review(change).result;
  const id = proposal as number;
  chain.held(id);
  chain.vote('beta', id);
  chain.vote('gamma', id);
  return id;
}

export function applied(chain: TestChain, change: ProposedChange): number {
  const id = approve(chain, change);
  expect(codeOf(chain, change)).toBe(`ADMITTED ${id}`);
  return id;
}

export const decisionOf = (chain: TestChain, change: ProposedChange): string => chain.review(change).result.decision;
