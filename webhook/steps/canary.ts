import { canaryName } from '../../src/change/index.ts';
import type { ReviewSubject } from '../review/read-review.ts';
import { canaryAnswer } from '../messages.ts';
import type { Step } from './step.ts';

/**
 * An observer's dry run of a ConfigMap whose name contains this webhook and route, in any namespace. Nothing else refuses it, which proves that the entry works.
 * The static guard alone receives a dry run of a webhook configuration with that name, which proves the static guard. The probe of
 * `install` alone receives such a Lease.
 */
export const canary: Step = ({ review: { subject } }, { hookName, route }) => {
  const isCanary =
    subject.dryRun &&
    subject.operation === 'CREATE' &&
    subject.subresource === '' &&
    (isCanaryOf(subject, '', 'configmaps') ||
      isCanaryOf(subject, 'coordination.k8s.io', 'leases') ||
      isCanaryOf(subject, 'admissionregistration.k8s.io', 'validatingwebhookconfigurations')) &&
    subject.name === canaryName(hookName, route);
  return isCanary ? canaryAnswer(hookName) : undefined;
};

function isCanaryOf(subject: ReviewSubject, group: string, resource: string): boolean {
  return subject.group === group && subject.resource === resource;
}
