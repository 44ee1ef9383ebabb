import { SERVER_MADE, type VerifiedBody } from '../../change/index.ts';
import { at, isObject, jsonEqual, listAt, mapAt, textAt, without } from '../../change/json.ts';
import type { Json, JsonObject } from '../../types/json.ts';
import { bodyBetween } from './object-change.ts';

/** The API server fills these into a Job, but not into the template of one. */
const JOB_DEFAULTS = {
  backoffLimit: 6,
  completionMode: 'NonIndexed',
  completions: 1,
  manualSelector: false,
  parallelism: 1,
  podReplacementPolicy: 'TerminatingOrFailed',
  selector: { matchLabels: { 'batch.kubernetes.io/controller-uid': SERVER_MADE } },
  suspend: false,
};

/** How a Job differs from the one that `kubectl create job --from` makes of a CronJob. Only the exact values that kubectl and the API server add are left out. */
export function againstTemplate(cronJob: JsonObject, job: JsonObject): VerifiedBody {
  const name = textAt(job, 'metadata', 'name');
  const owners = listAt(job, 'metadata', 'ownerReferences');
  const labels = {
    'batch.kubernetes.io/controller-uid': SERVER_MADE,
    'batch.kubernetes.io/job-name': name,
    'controller-uid': SERVER_MADE,
    'job-name': name,
  };
  const podLabels = at(job, 'spec', 'template', 'metadata', 'labels');
  const empty = { annotations: {}, creationTimestamp: null, labels: {} };
  const own = { name, namespace: textAt(job, 'metadata', 'namespace') };
  const added: readonly (readonly [path: readonly string[], fields: JsonObject])[] = [
    // A Job without labels gets those of its Pods.
    [['metadata', 'labels'], isObject(podLabels) ? podLabels : {}],
    [['metadata', 'annotations'], { 'cronjob.kubernetes.io/instantiate': 'manual' }],
    [['metadata'], { ...empty, ...own, ownerReferences: owners.slice(0, 1) }],
    [['spec', 'template', 'metadata', 'labels'], labels],
    [['spec', 'template', 'metadata'], empty],
    [['spec', 'template'], { metadata: {} }],
    [['spec'], JOB_DEFAULTS],
  ];
  const bare = (object: JsonObject): JsonObject =>
    added.reduce<JsonObject>((rest, [path, fields]) => mapAt(rest, path, (value) => withoutFields(value, fields)), {
      metadata: {},
      ...without(object, ['apiVersion', 'kind']),
    });
  const template = at(cronJob, 'spec', 'jobTemplate');
  // No Job takes the name of its template.
  const unnamed = mapAt(isObject(template) ? template : {}, ['metadata'], (metadata) =>
    isObject(metadata) ? without(metadata, ['name']) : metadata,
  );
  return bodyBetween(bare(unnamed), bare(job));
}

const withoutFields = (value: Json, fields: JsonObject): Json =>
  isObject(value)
    ? without(
        value,
        Object.keys(fields).filter((key) => jsonEqual(value[key], fields[key])),
      )
    : value;
