import { vi } from 'vitest';
import { namespacePolicy } from '../../../src/review/configuration/policies/namespace-policy.ts';
import { hasFinished } from '../../../src/modules/baselines/baseline-report.ts';
import { adoptionKey, baselineKey } from '../../../src/modules/baselines/state-keys.ts';
import type { Adoption, BaselineProgress } from '../../../src/modules/baselines/types.ts';
import { CLUSTER_NAME } from '../../../tools/playground/paths.ts';
import { stateOf } from '../harness/findings.ts';
import { MUTATING_POLICY_ARGS } from '../harness/newest-features.ts';
import { withPlayground } from '../harness/with-playground.ts';

/** The gate that `init` installs by default, with real controllers. Each scenario has its own namespace, and leaves no open finding. */
export const world = withPlayground({
  failClosed: 'governed',
  controlPlane: 'full',
  cluster: {
    users: ['has-edit', 'has-admin'].map((name) => ({ name, groups: [] })),
    extraApiServerArgs: MUTATING_POLICY_ARGS,
  },
});

/** Enforces the policy of `propose govern`, for scenarios that are not about that command. */
export async function govern(namespace: string): Promise<void> {
  await world.committee.enforce(namespace, {
    ...namespacePolicy(namespace, { approvals: 2 }).spec,
    deployers: ['alice'],
  });
  await world.playground.installHooks();
  await vi.waitUntil(() => isAdopted(namespace), { timeout: 120_000, interval: 300 });
}

/** Until then, a write without votes takes its object out of the baseline. */
async function isAdopted(policy: string): Promise<boolean> {
  const { reader } = world.committee;
  const adoption = await stateOf<Adoption>(reader, adoptionKey(policy));
  const progress = adoption && (await stateOf<BaselineProgress>(reader, baselineKey(CLUSTER_NAME, adoption)));
  return (progress?.observers.filter(hasFinished).length ?? 0) > 2;
}
