import { accountOf, isDeployer, shortUser } from '../src/governance/accounts.ts';
import { HELM_RELEASE } from '../src/governance/rights.ts';
import type { Proposal } from '../src/modules/proposals/types.ts';
import type { ChangeAttributes } from '../src/types/change.ts';

/** The lasting remedy for a refused ServiceAccount: a controller repeats its writes with other values, so a vote on one of them does not help for long. */
export function exemptionHint(
  { user, namespace, secretType }: ChangeAttributes,
  proposal: Proposal | null,
  leaf: number | null,
): readonly string[] {
  if (secretType === HELM_RELEASE) return deployerHint(user, namespace);
  if (accountOf(user) === undefined) return [];
  if (isDeployer(user))
    return ['do not use kubectl chain propose exemption for a deployer: its releases would need no votes'];
  const hint = (target: string): readonly string[] => [
    `if this is a controller, not a deployer, one vote exempts it: kubectl chain propose exemption ${target}`,
  ];
  const opened = proposal?.origin === 'refusal' ? proposal : undefined;
  if (opened?.requester.user === user) return hint(`proposal/${opened.id}`);
  if (leaf !== null) return hint(`record/${leaf}`);
  // Another user has asked for the same change, so this request has no record.
  const account = `--serviceaccount ${shortUser(user)}`;
  if (opened?.changeCount === 1) return hint(`proposal/${opened.id} ${account}`);
  return hint(namespace === '' ? account : `${account} -n ${namespace}`);
}

/** Helm writes another Secret in each run, so a vote on this one admits no release. */
function deployerHint(user: string, namespace: string): readonly string[] {
  const argument = /^[\w@.:/+=-]+$/.test(user) ? user : 'USER';
  return [
    "only deployers write Helm's release Secrets, and a vote on this Secret admits no release",
    'to deploy one release, propose it: kubectl chain propose change --helm -- upgrade --install RELEASE CHART ...',
    `to become a deployer: kubectl chain propose govern ${namespace} --deployer ${argument}`,
  ];
}
