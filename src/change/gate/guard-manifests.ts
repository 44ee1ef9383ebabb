import { sameMapsCel } from '../exclusions/update-conditions.ts';
import { GATE_DOMAIN } from './webhook-configuration.ts';
import type { ValidatingAdmissionPolicy, ValidatingAdmissionPolicyBinding } from '../../types/kubernetes.ts';

/** Name of the policy and of its binding. */
export const GUARD_NAME = 'kubectl-chain-guard';
/** Announces an update of the entries. Its value is the resourceVersion that the update replaces, so it holds for one write, and in no copy. */
export const REPLACES_ANNOTATION = 'kubectl-chain.dev/replaces';

const apiVersion = 'admissionregistration.k8s.io/v1';
const metadata = { name: GUARD_NAME, labels: { 'app.kubernetes.io/name': 'kubectl-chain' } };
const holdsGate = `oldObject.?webhooks.orValue([]).exists(w, w.name.endsWith('.${GATE_DOMAIN}'))`;

/** The entries have the same number, names (which are unique) and content as before, except the authority whose certificates the API server accepts. */
const sameEntries = [
  'size(object.?webhooks.orValue([])) == size(oldObject.webhooks)',
  `object.webhooks.all(w, oldObject.webhooks.exists(o, w.name == o.name && ${sameMapsCel('w', 'o', "k == 'clientConfig'")} && ${sameMapsCel('w.clientConfig', 'o.clientConfig', "k == 'caBundle'")}))`,
].join(' && ');

const isAnnounced = `object.metadata.?annotations[?'${REPLACES_ANNOTATION}'].orValue('') == oldObject.metadata.resourceVersion`;

export const GUARD_VALIDATIONS = [
  {
    expression: `request.operation == 'UPDATE' && (${isAnnounced} || ${sameEntries})`,
    message: `${GUARD_NAME} protects the gate: change it with kubectl chain install, or remove it with kubectl chain uninstall`,
    reason: 'Forbidden',
  },
];

/** Of the guard that releases up to 0.2 installed. */
export const FORMER_GUARD_VALIDATIONS = [
  {
    expression: `request.operation == 'UPDATE' && ${sameEntries}`,
    message: `the gate of kubectl-chain is not changed or removed while ${GUARD_NAME} is there: remove its binding first; the observers report that`,
    reason: 'Forbidden',
  },
];

/**
 * A ValidatingAdmissionPolicy and its binding. They prevent the deletion of a webhook configuration with an entry of the gate, and
 * unannounced changes of these entries. This stops accidents, not attacks: nothing protects the policy itself, so an attacker deletes the binding first, and the
 * observers find that. The caBundle may change, because an authority must be replaceable. With a wrong one, all changes are blocked, or somebody who
 * controls the webhook's address can admit them; so observers compare it with the authority that a vote announced.
 */
export function guardManifests(): readonly [ValidatingAdmissionPolicy, ValidatingAdmissionPolicyBinding] {
  return [
    {
      apiVersion,
      kind: 'ValidatingAdmissionPolicy',
      metadata,
      spec: {
        failurePolicy: 'Fail',
        matchConstraints: {
          resourceRules: [
            {
              apiGroups: ['admissionregistration.k8s.io'],
              apiVersions: ['*'],
              operations: ['UPDATE', 'DELETE'],
              resources: ['validatingwebhookconfigurations'],
            },
          ],
        },
        matchConditions: [{ name: 'holds-the-gate', expression: holdsGate }],
        validations: GUARD_VALIDATIONS,
      },
    },
    {
      apiVersion,
      kind: 'ValidatingAdmissionPolicyBinding',
      metadata,
      spec: { policyName: GUARD_NAME, validationActions: ['Deny'] },
    },
  ];
}
