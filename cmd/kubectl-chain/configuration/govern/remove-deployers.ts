/** `propose govern --remove-deployer`. It edits every policy that covers the namespaces, whatever its name. */
import { isDeepStrictEqual } from 'node:util';
import { ACCOUNT_PREFIX } from '../../../../src/governance/accounts.ts';
import { usersIn } from '../../../../src/governance/exemptions.ts';
import { matchesAnyGlob, matchesGlob } from '../../../../src/governance/pattern.ts';
import type { Policy } from '../../../../src/governance/policy.ts';
import { deployerNames, deployersIn } from '../../../../src/review/coverage/deployers.ts';
import { isOutsideNamespaces, overlaps } from '../../../../src/review/coverage/selectors.ts';
import type { Terminal } from '../../core/terminal/terminal.ts';
import { withoutDeployers } from '../policies/deployer-changes.ts';
import { refuse } from './namespaces.ts';
import { warn } from '../../core/terminal/tell.ts';

export interface RemovalOptions {
  readonly removeDeployer?: readonly string[];
  readonly deployer?: readonly string[];
  readonly clusterNames?: readonly string[];
}

/** Reviews print a ServiceAccount as NAMESPACE:NAME. */
const spellingsOf = (name: string): readonly string[] => [name, ACCOUNT_PREFIX + name];

/** The policies that change, each with the digest that it has in force. Throws CLI_GOVERN for a user whom none names. */
export function removeDeployers(
  terminal: Terminal,
  inForce: readonly Policy[],
  namespaces: readonly string[],
  { removeDeployer = [], deployer = [], clusterNames }: RemovalOptions,
): readonly Policy[] {
  const covering = inForce.filter(
    ({ spec }) =>
      spec.match.some((entry) => !isOutsideNamespaces(entry) && overlaps(entry, { namespaces })) &&
      (clusterNames?.some((cluster) => matchesAnyGlob(spec.clusters, cluster)) ?? true),
  );
  const entries = covering.flatMap(({ spec }) => namespaces.flatMap((name) => deployersIn(spec, name)));
  const named = entries.flatMap(({ users, groups = [] }) => users ?? groups);
  const names = removeDeployer.flatMap(spellingsOf);
  const place = namespaces.join(', ');
  for (const name of removeDeployer) {
    const spellings = spellingsOf(name);
    if (spellings.some((one) => deployer.includes(one)))
      refuse(`--deployer and --remove-deployer both name ${name}`, 'Give only one of them.');
    const pattern = usersIn(entries).find((one) => !names.includes(one) && matchesGlob(one, name));
    const remedy = `To remove every user who matches this pattern, give --remove-deployer '${pattern}'.`;
    if (spellings.some((one) => named.includes(one))) {
      if (pattern !== undefined) warn(terminal, `${name} stays a deployer through ${pattern}. ${remedy}`);
    } else if (pattern !== undefined) refuse(`${name} is a deployer in ${place} only through ${pattern}`, remedy);
    else
      refuse(
        `no policy names ${JSON.stringify(name)} as a deployer in ${place}`,
        covering.length === 0
          ? 'No policy applies there: `kubectl chain policies` lists them all.'
          : `Current deployers: ${deployerNames(entries).join(', ') || 'nobody'}.`,
      );
  }
  return covering.flatMap((policy) => {
    const spec = withoutDeployers(policy.spec, names, namespaces);
    return isDeepStrictEqual(spec, policy.spec) ? [] : { ...policy, spec };
  });
}
