import type { Hash, OrgId, ValidatorId } from '../../../../src/types/brand.ts';
import type { Finding, FoundObject, ExpectedHooks, FindingPayload } from '../../../../src/modules/findings/types.ts';
import { factsHash, factsOf } from '../../../../src/modules/findings/finding-facts.ts';
import { observersNeeded } from '../../../../src/execution/active-config.ts';
import { CLUSTER, ORGS, sha256, type TestChain } from '../../state-machine/test-chain.ts';

const observers = ORGS as readonly string[] as readonly OrgId[];

/** The report of an observer; by default a hook's entry is missing. */
export function findingBy(
  node: string,
  more: Partial<Omit<FindingPayload, 'v' | 'alg' | 'chain' | 'kind' | 'node'>> = {},
): Omit<FindingPayload, 'v' | 'alg' | 'chain' | 'notAfterMs'> {
  return {
    kind: 'finding',
    node: node as ValidatorId,
    cluster: CLUSTER,
    finding: 'webhook',
    subject: 'hook-0',
    episode: 1,
    sequence: 1,
    holds: true,
    value: '',
    detail: 'the entry is gone',
    objects: [],
    objectCount: 0,
    throughVersion: '',
    coverage: null,
    ...more,
  };
}

export const found = (name: string, more: Partial<FoundObject> = {}): FoundObject => ({
  group: '',
  resource: 'configmaps',
  namespace: 'prod-web',
  name,
  uid: `uid of ${name}`,
  resourceVersion: '7',
  reason: 'no-record',
  ...more,
});

const document = <T>(chain: TestChain, key: string): T | undefined => {
  const bytes = chain.app.stateGet(key);
  return bytes === undefined ? undefined : (JSON.parse(Buffer.from(bytes).toString()) as T);
};

export const findingAt = (chain: TestChain, id: number): Finding | undefined =>
  document(chain, `finding/${CLUSTER}/${id}`);
export const openAt = (chain: TestChain): readonly number[] =>
  document<{ open: readonly number[] }>(chain, `findings/open/${CLUSTER}`)?.open ?? [];
export const guardAt = (chain: TestChain): ExpectedHooks | undefined => document(chain, `guard/${CLUSTER}`);

/** The `replaces` value for a ratification of the current finding. */
export function replacesOf(chain: TestChain, id: number): Hash {
  const needed = observersNeeded(chain.genesis.validators.length, { observers });
  return factsHash(sha256, factsOf(findingAt(chain, id) as Finding, observers, needed));
}

/** Proposed by alpha and approved by a majority; returns the state of the proposal, or why there is none. */
export function ratify(chain: TestChain, id: number, replaces = replacesOf(chain, id)): string {
  const proposed = chain.configure('alpha', [{ type: 'finding-ratify', cluster: CLUSTER, finding: id, replaces }]);
  if (proposed !== 'DONE OK') return proposed;
  const proposal = chain.app.liveProposals().at(-1)?.id ?? 0;
  for (const org of ['alpha', 'beta', 'gamma']) chain.vote(org, proposal);
  return chain.proposal(proposal).state;
}
