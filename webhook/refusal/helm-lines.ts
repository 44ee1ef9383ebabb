import { helmReleaseIn } from '../../src/governance/rights.ts';
import type { Refused, Sender } from '../../src/ports/admission-ledger.ts';
import type { ChangeAttributes } from '../../src/types/change.ts';
import { memberCommand } from './member-command.ts';

/** Helm's record of a release contains the time, so an approval of its write never matches the next attempt. */
export function isHelmRecord({ operation, group, resource, name }: ChangeAttributes): boolean {
  const isStorage = group === '' && ['secrets', 'configmaps'].includes(resource);
  return isStorage && operation !== 'DELETE' && helmReleaseIn(name) !== undefined;
}

const releaseOf = (name: string): string => /^[\w.-]+$/.exec(helmReleaseIn(name) ?? '')?.[0] ?? 'RELEASE';

export const helmCommand = ({ name, namespace }: ChangeAttributes): string =>
  `kubectl chain propose change --helm --apply -- upgrade -i ${releaseOf(name)} CHART -n ${namespace}`;

/** The whole refusal. */
export function helmLines(
  attributes: ChangeAttributes,
  { code, proposal }: Refused,
  sender: Sender | undefined,
): readonly string[] {
  const { resource, namespace, name } = attributes;
  const release = releaseOf(name);
  const lines = [
    `Helm release ${namespace}/${release} must be proposed as a whole (${code}).`,
    ...(proposal === null
      ? []
      : [
          `proposal/${proposal.id} is OPEN, but it covers only Helm's record of this run, so approving it does not help.`,
        ]),
  ];
  const propose = memberCommand(sender, 'Instead', helmCommand(attributes));
  if (resource !== 'secrets')
    return [...lines, propose, 'For that, Helm must store its releases in Secrets: unset HELM_DRIVER.'];
  return [
    ...lines,
    propose,
    memberCommand(
      sender,
      'If another tool runs Helm',
      `kubectl chain propose change -f RENDERED --applied-by helm/${release} -n ${namespace}`,
    ),
  ];
}
