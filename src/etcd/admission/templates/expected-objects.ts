/** What controllers make of their owners, other than Pods. The sources are in kubernetes, pkg/controller. */
import { at, listAt, textAt } from '../../../change/index.ts';
import type { Json, JsonObject } from '../../../types/json.ts';
import { expectedMetadata, fieldsAt, only, type Draft } from './content.ts';

const INT32_MAX = 2 ** 31 - 1;
const HASH_LABELS = ['pod-template-hash', 'controller-revision-hash', 'controller.kubernetes.io/hash'];

function withLabels(template: JsonObject, labels: JsonObject): JsonObject {
  const metadata = fieldsAt(template, 'metadata');
  return { ...template, metadata: { ...metadata, labels: { ...fieldsAt(metadata, 'labels'), ...labels } } };
}

/**
 * Of a ReplicaSet or ControllerRevision. With other labels its owner would release it, and it would outlive its approval. Its annotations reach
 * no Pod.
 */
const copiedMetadata = (owner: JsonObject, made: JsonObject): Draft => ({
  labels: {
    ...fieldsAt(owner, 'spec', 'template', 'metadata', 'labels'),
    ...only(fieldsAt(made, 'metadata', 'labels'), HASH_LABELS),
  },
  annotations: at(made, 'metadata', 'annotations'),
});

export function expectedReplicaSet(deployment: JsonObject, made: JsonObject): Draft {
  const hash = only(fieldsAt(made, 'spec', 'template', 'metadata', 'labels'), ['pod-template-hash']);
  const selector = fieldsAt(deployment, 'spec', 'selector');
  return {
    metadata: copiedMetadata(deployment, made),
    spec: {
      ...only(fieldsAt(made, 'spec'), ['replicas', 'minReadySeconds']),
      selector: { ...selector, matchLabels: { ...fieldsAt(selector, 'matchLabels'), ...hash } },
      template: withLabels(fieldsAt(deployment, 'spec', 'template'), hash),
    },
  };
}

export function expectedRevision(owner: JsonObject, made: JsonObject): Draft {
  const template = { ...fieldsAt(owner, 'spec', 'template'), $patch: 'replace' };
  return { metadata: copiedMetadata(owner, made), data: { spec: { template } } };
}

export function expectedJob(cronJob: JsonObject, made: JsonObject): Draft {
  const asked = fieldsAt(cronJob, 'spec', 'jobTemplate');
  const spec = fieldsAt(asked, 'spec');
  const [uid, name] = [textAt(made, 'metadata', 'uid'), textAt(made, 'metadata', 'name')];
  const matchLabels = { 'batch.kubernetes.io/controller-uid': uid };
  const identity = { ...matchLabels, 'controller-uid': uid, 'batch.kubernetes.io/job-name': name, 'job-name': name };
  const template = withLabels(fieldsAt(spec, 'template'), identity);
  return {
    metadata: expectedMetadata(asked, made, {
      labels: Object.keys(fieldsAt(template, 'metadata', 'labels')),
      annotations: ['batch.kubernetes.io/cronjob-scheduled-timestamp'],
    }),
    spec: {
      ...(spec['parallelism'] === undefined && { parallelism: 1, completions: 1 }),
      backoffLimit: spec['backoffLimitPerIndex'] === undefined ? 6 : INT32_MAX,
      completionMode: 'NonIndexed',
      ...only(fieldsAt(made, 'spec'), ['manualSelector', 'podReplacementPolicy', 'suspend']),
      ...spec,
      selector: { matchLabels },
      template,
    },
  };
}

/** `labels`: those that the controller adds. */
export function expectedVolumeClaim(template: Json, labels: JsonObject, made: JsonObject): Draft {
  const spec = fieldsAt(template, 'spec');
  // The API server copies each of these two fields to the other.
  const source = spec['dataSourceRef'] ?? spec['dataSource'];
  return {
    metadata: expectedMetadata(withLabels(fieldsAt(template), labels), made, {
      finalizers: ['kubernetes.io/pvc-protection'],
    }),
    spec: {
      storageClassName: at(made, 'spec', 'storageClassName'),
      dataSource: at(made, 'spec', 'dataSource') && source,
      dataSourceRef: source,
      ...spec,
    },
  };
}

export function expectedResourceClaim(claimTemplate: JsonObject, made: JsonObject): Draft {
  const template = fieldsAt(claimTemplate, 'spec');
  const annotations = ['resource.kubernetes.io/pod-claim-name'];
  return { metadata: expectedMetadata(template, made, { annotations }), spec: template['spec'] };
}

/** The scheduler's claim for the extended resources of a Pod has no template. It only counts devices of a class. */
export function expectedExtendedClaim(made: JsonObject): Draft {
  const requests = listAt(made, 'spec', 'devices', 'requests').map((request) => ({
    name: at(request, 'name'),
    exactly: { allocationMode: 'ExactCount', ...only(fieldsAt(request, 'exactly'), ['deviceClassName', 'count']) },
  }));
  const annotations = { 'resource.kubernetes.io/extended-resource-claim': 'true' };
  const finalizers = ['resource.kubernetes.io/delete-protection'];
  return {
    metadata: expectedMetadata({ metadata: { annotations } }, made, { finalizers }),
    spec: { devices: { requests } },
  };
}
