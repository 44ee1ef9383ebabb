import { accountOf, isDeployer, shortUser } from '../src/governance/accounts.ts';
import type { Proposal } from '../src/modules/proposals/types.ts';
import type { ChangeAttributes } from '../src/types/change.ts';

/** The lasting remedy for a refused ServiceAccount: a controller repeats its writes with other values, so a vote on one of them does not help for long. */
export function exemptionHint(
  { user, namespace }: ChangeAttributes,
  proposal: Proposal | null,
  leaf: number | null,
): readonly string[] {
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
