import { timelineKey } from '../../../../src/modules/gaps/state-keys.ts';
import type { CanaryState, LoggedTimeline } from '../../../../src/modules/gaps/types.ts';
import { stateDocument } from '../../../../src/replica/state-document.ts';
import type { ValidatorId } from '../../../../src/types/brand.ts';
import type { Genesis } from '../../../../src/types/chain.ts';
import { CLUSTER, genesisOf, type TestChain } from '../../state-machine/test-chain.ts';

export function zonedGenesis(): Genesis {
  const genesis = genesisOf();
  return { ...genesis, clusters: genesis.clusters.map((cluster) => ({ ...cluster, failClosed: 'governed' })) };
}

export const timelineAt = (chain: TestChain, org: string, cluster = CLUSTER): LoggedTimeline | undefined =>
  stateDocument(chain.app, timelineKey(cluster, org));

export type Steps = readonly (readonly [state: CanaryState, atMs: number])[];

/** Continues the timeline of an observer until now. */
export function reportBy(chain: TestChain, org: string, steps: Steps, cluster = CLUSTER) {
  const logged = timelineAt(chain, org, cluster);
  return {
    kind: 'canary-report',
    node: org as ValidatorId,
    cluster,
    previous: logged ? { leaf: logged.leaf, throughMs: logged.throughMs } : null,
    transitions: steps.map(([state, atMs]) => ({ atMs, state })),
    throughMs: chain.nowMs,
  } as const;
}
