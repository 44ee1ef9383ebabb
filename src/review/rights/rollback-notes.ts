import { makesRevision, type VerifiedBody } from '../../change/index.ts';
import { at, listAt, textAt } from '../../change/json.ts';
import { isFormOf, acceptedState, type AcceptedStates } from '../../modules/admission/results/accepted-state.ts';
import { isSecret } from '../../modules/admission/results/leads-to.ts';
import type { ProposedChange } from '../../modules/proposals/types.ts';
import type { GrantName } from '../../types/grant.ts';
import type { JsonObject } from '../../types/json.ts';

/** To show after the diff of a change that can be rolled back: what only its content says about that. */
export function rollbackLines(
  { change: { attributes, commitment }, body }: { readonly change: ProposedChange; readonly body: VerifiedBody },
  names: readonly GrantName[],
  results: AcceptedStates,
  isHelm: boolean,
): readonly string[] {
  if (!names.includes('restore')) return [];
  const accepted = acceptedState(results);
  const differs = accepted !== undefined && !accepted.removed && !isFormOf(accepted, commitment.base);
  // A Secret comes back with the data that it had.
  if (attributes.operation === 'DELETE')
    return differs && !isSecret(attributes)
      ? ['a rollback recreates it as it was last accepted, which differs from the old object above']
      : [];
  const isPartlyBack = differs && results.granted?.isRolledBack && results.approved[0]?.step?.rolloutUndo !== undefined;
  return [
    ...(isPartlyBack
      ? [
          `a rollback returns the object to its state after the rollback of proposal ${results.granted?.proposal}. Use kubectl rollout undo, because an older file or Helm revision may need a vote`,
        ]
      : []),
    ...stopsOfContent(attributes, body, isHelm),
    ...stopsOfRolloutUndo(attributes, body),
  ];
}

/** The command needs an earlier revision, and refuses a paused Deployment. */
function stopsOfRolloutUndo(attributes: ProposedChange['attributes'], { whole }: VerifiedBody): readonly string[] {
  const keepsNoRevision = at(whole.new, 'spec', 'revisionHistoryLimit') === 0;
  if (!makesRevision(attributes, whole) || !(keepsNoRevision || at(whole.new, 'spec', 'paused') === true)) return [];
  const why = keepsNoRevision ? 'its revisionHistoryLimit is 0' : 'it is paused';
  return [`kubectl rollout undo will not roll back ${attributes.name}, because ${why}: apply the old manifest instead`];
}

/** Where a workload and a CronJob have the spec of their Pods. */
const POD_SPECS = [
  ['spec', 'template', 'spec'],
  ['spec', 'jobTemplate', 'spec', 'template', 'spec'],
];

const nodePortsOf = (service: JsonObject | null) =>
  listAt(service, 'spec', 'ports').flatMap((port) => at(port, 'nodePort') ?? []);

/** What the API server or the gate does not take back when it gets the old manifest. */
function stopsOfContent(
  { group, resource, name }: ProposedChange['attributes'],
  { whole: { old, new: changed } }: VerifiedBody,
  isHelm: boolean,
): readonly string[] {
  const stops = `a rollback stops at ${name}`;
  if (group === '' && ['configmaps', 'secrets'].includes(resource))
    return at(changed, 'immutable') === true && at(old, 'immutable') !== true
      ? [`${stops}, which becomes immutable: deleting it and creating it again needs a vote`]
      : [];
  if (group === 'apiextensions.k8s.io') {
    const stored = textAt(
      listAt(changed, 'spec', 'versions').find((one) => at(one, 'storage') === true),
      'name',
    );
    return listAt(old, 'spec', 'versions').some((one) => at(one, 'name') === stored)
      ? []
      : [`${stops}: Kubernetes keeps a version that it has stored, so leave this CRD as it is`];
  }
  // A proposal for Helm lists the other cases as steps of its rollback.
  if (isHelm) return [];
  if (group === '' && resource === 'services')
    return nodePortsOf(old).some((port) => !nodePortsOf(changed).includes(port))
      ? [`${stops} if the old file sets a nodePort, because choosing one needs a vote: let Kubernetes assign it`]
      : [];
  const gainsAccount = POD_SPECS.some(
    (path) => at(old, ...path, 'serviceAccount') === undefined && at(changed, ...path, 'serviceAccount') !== undefined,
  );
  return gainsAccount
    ? [
        `${stops} if you apply the old file, because Kubernetes keeps the service account: add serviceAccount: "" to its Pod spec`,
      ]
    : [];
}
