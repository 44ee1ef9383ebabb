import { matchesAnyGlob } from '../../../../src/governance/pattern.ts';
import type { Policy } from '../../../../src/governance/policy.ts';
import { isClusterScoped, matchesWholeNamespaces } from '../../../../src/governance/match.ts';
import type { ConfigChange } from '../../../../src/types/config-change.ts';
import { identityOf } from '../../core/chain/identity.ts';
import { policiesInForce } from '../../../../src/review/chain/policies-in-force.ts';
import { withSession } from '../../core/chain/session.ts';
import { submitConfig } from '../../core/config/propose-config.ts';
import type { Terminal } from '../../core/terminal/terminal.ts';
import { usageError } from '../../../../src/errors/usage-error.ts';
import { applyConfig, type ApplyOptions } from '../committee/apply-config.ts';
import { refuse } from './namespaces.ts';
import { governsAll } from '../../../../src/review/configuration/policies/namespace-policy.ts';
import { missingIn } from '../../../../src/review/configuration/change-review.ts';
import { CLUSTER_WIDE } from '../../../../src/review/configuration/policies/cluster-wide.ts';
import { warn } from '../../core/terminal/tell.ts';

/** Proposes to delete the policies that `propose govern` made for these namespaces, and with the last one also `cluster-wide`. */
export async function proposeUngovern(
  terminal: Terminal,
  words: readonly string[],
  options: ApplyOptions & { readonly apply?: boolean },
): Promise<void> {
  if (options.apply === true && (options.dryRun === true || options.output !== undefined))
    throw usageError('--apply cannot be combined with --dry-run or -o');
  if (options.apply !== true && options.timeout !== undefined) throw usageError('--timeout needs --apply');
  const namespaces = [...new Set(words)];
  await withSession(terminal, options, async (session) => {
    const identity = await identityOf(session, options);
    const inForce = await policiesInForce(session);
    const own = namespaces.map((name) => ownPolicy(name, namespaces, inForce));
    const left = missingIn(own, inForce);
    const isLast = left.every(({ name, spec }) => name === CLUSTER_WIDE || !governsNamespace(spec));
    const deleted = [...own, ...left.filter(({ name }) => isLast && name === CLUSTER_WIDE)];
    const config = deleted.map(({ name, digest }): ConfigChange => ({ type: 'policy-delete', name, replaces: digest }));
    for (const policy of missingIn(deleted, inForce))
      for (const namespace of namespaces.filter((one) => reaches(policy, one)))
        warn(terminal, `policy ${policy.name} stays in force, and also applies in ${namespace}`);
    await (options.apply === true ? applyConfig : submitConfig)(session, identity, config, options);
  });
}

const governsNamespace = ({ match }: Policy['spec']): boolean => match.some(matchesWholeNamespaces);

const reaches = ({ spec }: Policy, namespace: string): boolean =>
  spec.match.some((selector) => !isClusterScoped(selector) && matchesAnyGlob(selector.namespaces ?? ['*'], namespace));

/** Refuses a policy whose deletion would also free a namespace that the caller did not name. */
function ownPolicy(namespace: string, named: readonly string[], inForce: readonly Policy[]): Policy {
  const own = inForce.find(({ name, spec }) => name === namespace && governsAll(spec, namespace));
  const policy = own ?? inForce.find((one) => reaches(one, namespace));
  if (policy === undefined)
    return refuse(`no policy governs the namespace ${namespace}`, 'To list the policies: `kubectl chain policies`.');
  const others = policy.spec.match
    .flatMap(({ namespaces = [] }) => namespaces)
    .filter((one) => !named.includes(one) && governsAll(policy.spec, one));
  if (own === undefined || others.length > 0)
    refuse(
      own === undefined
        ? `${namespace} has no policy of its own: policy ${policy.name} governs it`
        : `policy ${policy.name} also governs ${others.join(', ')}`,
      `Save \`kubectl chain policies ${policy.name} -o yaml\`, edit it, and run \`kubectl chain propose policy -f FILE\`.`,
    );
  return policy;
}
