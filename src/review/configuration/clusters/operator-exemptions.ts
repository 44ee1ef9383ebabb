import { builtInOperator, isInstallable } from '../../../change/index.ts';
import { ChainError } from '../../../errors/chain-error.ts';
import { operatorProblem } from '../../../governance/operators.ts';
import { APP_VERSION_NEWEST } from '../../../ledger/index.ts';
import type { OperatorWrites } from '../../../types/chain.ts';
import { qualifiedResource } from '../../cluster/objects.ts';

/** Reports exemptions that the chain would refuse, with the reason, and those that it does not know. Throws GOVERNANCE_CONFIG_INVALID. */
export function checkOperators(operators: readonly OperatorWrites[]): void {
  const builtIn = builtInOperator(operators);
  const reason =
    operators.map((writes) => operatorProblem(writes, APP_VERSION_NEWEST)).find((problem) => problem !== undefined) ??
    (builtIn === undefined ? undefined : `${builtIn} belongs to the control plane, whose exemptions are built in`) ??
    (isInstallable(operators)
      ? undefined
      : 'with so many operators, the webhook configuration would be too large for the API server: combine several resources in one entry, or exempt fewer writes');
  if (reason !== undefined) throw new ChainError('GOVERNANCE_CONFIG_INVALID', { type: 'cluster-put', reason });
}

export function describeWrites({
  operations,
  group,
  resources,
  names,
  namespaces,
  ownerKinds,
  role,
}: OperatorWrites): string {
  if (role !== undefined) return `the writes of the built-in ${role}`;
  const what = resources.map((resource) => qualifiedResource({ group, resource })).join(',');
  const where = namespaces === undefined ? '' : ` in ${namespaces.join(',')}`;
  return `${operations.join(',')} ${what}${names === undefined ? '' : ` ${names.join(',')}`}${ownerKinds === undefined ? '' : ` owned by ${ownerKinds.join(',')}`}${where}`;
}
