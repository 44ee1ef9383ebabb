/** The deployers that the policies in force name, and what the chain knows of their users. */
import { nativeBackend } from '../../../crypto/index.ts';
import { shellWord } from '../../../errors/shell-word.ts';
import { formerUserBindingKey, userBindingKey } from '../../../execution/state-keys.ts';
import { hasLeft } from '../../../execution/users.ts';
import type { DeployerEntry } from '../../../governance/deployers/entries.ts';
import { matchesAnyGlob } from '../../../governance/pattern.ts';
import type { Policy } from '../../../governance/policy.ts';
import type { UserBinding } from '../../../types/chain.ts';
import { policiesInForce } from '../../chain/policies-in-force.ts';
import { evaluateOnState, registeredClusters } from '../../chain/state-documents.ts';
import { deployerNames, placedDeployers } from '../../coverage/deployers.ts';
import type { ChainAccess } from '../../sources.ts';

const { sha256 } = nativeBackend;

export interface NamedDeployer {
  readonly policy: Policy;
  readonly entry: DeployerEntry;
  /** As reviews print it. */
  readonly name: string;
  /** Undefined for a group or a pattern. */
  readonly user: string | undefined;
  /** In the clusters of the policy. */
  readonly bindings: readonly UserBinding[];
  /** Those that were deleted. They still end its rights when their member leaves. */
  readonly formerBindings: readonly UserBinding[];
  readonly hasLeft: boolean;
}

export async function namedDeployers(sources: ChainAccess): Promise<readonly NamedDeployer[]> {
  const [policies, all] = await Promise.all([policiesInForce(sources), registeredClusters(sources.reader)]);
  return evaluateOnState(sources.reader, (docs) =>
    policies.flatMap((policy) =>
      placedDeployers(policy.spec).map((entry): NamedDeployer => {
        const user = entry.users?.find((one) => !one.includes('*'));
        const clusters = all.filter((cluster) => matchesAnyGlob(policy.spec.clusters, cluster));
        const mapped = user === undefined ? [] : clusters.map((cluster) => [sha256, cluster, user] as const);
        const isMapped = (place: (typeof mapped)[number]): boolean => docs.get(userBindingKey(...place)) !== undefined;
        return {
          policy,
          entry,
          name: deployerNames([entry]).join(', '),
          user,
          bindings: mapped.flatMap((place) => docs.get(userBindingKey(...place)) ?? []),
          formerBindings: mapped.flatMap((place) =>
            isMapped(place) ? [] : (docs.get(formerUserBindingKey(...place)) ?? []),
          ),
          hasLeft: mapped.some(([, cluster, name]) => hasLeft(docs, sha256, cluster, { user: name })),
        };
      }),
    ),
  );
}

export function removalCommand({ entry, user = '' }: NamedDeployer): string {
  const namespaces = (entry.namespaces ?? ['*']).map(shellWord).join(' ');
  return `kubectl chain propose govern ${namespaces} --remove-deployer ${shellWord(user)}`;
}
