import { namespacePolicy } from '../../../cmd/kubectl-chain/policies/namespace-policy.ts';
import { withPlayground } from '../harness/with-playground.ts';

/** The gate that `init` installs by default, with real controllers. Each scenario has its own namespace, and leaves no open finding. */
export const world = withPlayground({
  failClosed: 'governed',
  controlPlane: 'full',
  cluster: { users: ['has-edit', 'has-admin'].map((name) => ({ name, groups: [] })) },
});

/** Enforces the policy of `propose govern`, for scenarios that are not about that command. */
export async function govern(namespace: string): Promise<void> {
  await world.committee.enforce(namespace, namespacePolicy(namespace, { approvals: 2 }).spec);
  await world.playground.installHooks();
}
