/** Replaces the entries of an installed gate: past its guard, and only if nobody has changed the gate since it was read. */
import {
  at,
  FORMER_GUARD_VALIDATIONS,
  GUARD_NAME,
  jsonEqual,
  REPLACES_ANNOTATION,
  textAt,
} from '../../../../src/change/index.ts';
import type { JsonObject } from '../../../../src/types/json.ts';
import type { ValidatingWebhookConfiguration } from '../../../../src/types/kubernetes.ts';
import type { KubeApi } from '../cluster/kube-api.ts';
import { failedWith } from '../../../../src/review/cluster/api-status.ts';
import { ADMISSION, entriesOf } from '../../../../src/review/cluster/configurations.ts';
import { applying, documents, FIELD_MANAGER, type Write } from './writes.ts';

/** Each conflict means that another update has succeeded. */
const CONFLICTS_MAX = 10;

/** `former`: the guard of release 0.2, which allows no change of entries. */
export async function installedGuard(kube: KubeApi): Promise<'current' | 'former' | 'none'> {
  const [policy, binding] = await Promise.all(
    ['validatingadmissionpolicies', 'validatingadmissionpolicybindings'].map((resource) =>
      kube.get(`${ADMISSION}/${resource}/${GUARD_NAME}`).catch(() => undefined),
    ),
  );
  if (policy === undefined || binding === undefined) return 'none';
  return jsonEqual(at(policy, 'spec', 'validations'), FORMER_GUARD_VALIDATIONS) ? 'former' : 'current';
}

export const isOwnEntry = (entry: JsonObject): boolean => textAt(entry, 'name').endsWith('.kubectl-chain.dev');

export const hasSameEntries = (installed: JsonObject | undefined, gate: ValidatingWebhookConfiguration): boolean =>
  jsonEqual(entriesOf(installed).filter(isOwnEntry), gate.webhooks);

export const metadataMap = (object: JsonObject | undefined, field: 'labels' | 'annotations'): Record<string, string> =>
  (at(object, 'metadata', field) ?? {}) as Record<string, string>;

/** `gate` with the annotation for which the guard lets it replace `installed`. */
export function announced(
  gate: ValidatingWebhookConfiguration,
  installed: JsonObject | undefined,
): ValidatingWebhookConfiguration {
  const replaces = hasSameEntries(installed, gate)
    ? textAt(installed, 'metadata', 'annotations', REPLACES_ANNOTATION)
    : textAt(installed, 'metadata', 'resourceVersion');
  if (replaces === '') return gate;
  const annotations = { ...gate.metadata.annotations, [REPLACES_ANNOTATION]: replaces };
  return { ...gate, metadata: { ...gate.metadata, annotations } };
}

export function gateWrite(gate: ValidatingWebhookConfiguration, installed: JsonObject | undefined): Write {
  if (installed === undefined) return applying(gate);
  const resourceVersion = textAt(installed, 'metadata', 'resourceVersion');
  const metadata = { ...announced(gate, installed).metadata, resourceVersion };
  const { managedFields = [], ...before } = installed['metadata'] as JsonObject;
  const isShared = (managedFields as JsonObject[]).some(
    ({ manager, operation, fieldsV1 }) =>
      at(fieldsV1, 'f:webhooks') !== undefined && (manager !== FIELD_MANAGER || operation !== 'Apply'),
  );
  if (!isShared) return applying({ ...gate, metadata });
  // An apply would keep every entry and condition that another field manager has written.
  const annotations = { ...metadataMap(installed, 'annotations'), ...metadata.annotations };
  const webhooks = [...entriesOf(gate), ...entriesOf(installed).filter((entry) => !isOwnEntry(entry))];
  return {
    args: ['replace', `--field-manager=${FIELD_MANAGER}`, '--filename=-'],
    stdin: documents([{ ...gate, metadata: { ...before, ...metadata, annotations }, webhooks }]),
  };
}

/** `update` must read the gate again each time. */
export async function retryOnConflict<T>(update: () => Promise<T>): Promise<T> {
  for (let conflicts = 0; ; conflicts += 1) {
    try {
      return await update();
    } catch (error) {
      if (conflicts === CONFLICTS_MAX || !failedWith(error, 'stale')) throw error;
    }
  }
}
