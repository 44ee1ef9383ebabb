import { isObject, listAt, textAt } from '../../../change/index.ts';
import { canonicalText } from '../../../codec/index.ts';
import type { Json, JsonObject } from '../../../types/json.ts';

/** No release has this part. An API server could not update the object, and would exit. */
const INVALID = 'invalid';

/** The key of an object in `tables/bootstrap.json`. */
export const bootstrapName = (object: JsonObject): string =>
  [textAt(object, 'kind'), textAt(object, 'metadata', 'namespace'), textAt(object, 'metadata', 'name')].join('/');

/**
 * An object as the parts that the API server's reconcilers add one by one: each permission, subject, label and annotation, and each other field as
 * a whole (k8s.io/component-helpers, auth/rbac/reconciliation). Lazy, because a small rule can stand for billions of permissions.
 */
export function* partsOf(object: JsonObject): Generator<string> {
  const {
    apiVersion: _version,
    kind: _kind,
    status: _status,
    rules: _rules,
    subjects: _subjects,
    aggregationRule,
    metadata,
    ...rest
  } = object;
  for (const [field, value] of Object.entries(rest)) yield `field ${word(field)} ${canonicalText(value)}`;
  for (const field of ['labels', 'annotations', 'finalizers', 'ownerReferences'])
    for (const [key, value] of Object.entries((isObject(metadata) && metadata[field]) || {}))
      yield words(field, key, value as Json);
  for (const subject of listAt(object, 'subjects'))
    yield words('subject', ...['apiGroup', 'kind', 'namespace', 'name'].map((field) => textAt(subject, field)));
  const selectors = listAt(aggregationRule, 'clusterRoleSelectors');
  if (isObject(aggregationRule) && selectors.length === 0) yield INVALID;
  for (const selector of selectors) yield words('aggregates', selector);
  for (const rule of listAt(object, 'rules')) yield* permissionsOf(rule);
}

function* permissionsOf(rule: Json): Generator<string> {
  const [verbs, urls] = [listAt(rule, 'verbs'), listAt(rule, 'nonResourceURLs')];
  const [groups, resources, names] = [
    listAt(rule, 'apiGroups'),
    listAt(rule, 'resources'),
    listAt(rule, 'resourceNames'),
  ];
  const hasTargets =
    urls.length > 0 ? groups.length + resources.length + names.length === 0 : groups.length > 0 && resources.length > 0;
  if (verbs.length === 0 || !hasTargets) return yield INVALID;
  for (const verb of verbs) {
    for (const url of urls) yield words('url', verb, url);
    for (const group of groups)
      for (const resource of resources) {
        if (names.length === 0) yield words('may', verb, group, resource);
        for (const name of names) yield words('may', verb, group, resource, name);
      }
  }
}

/** Quoted unless it is plain, so that two different parts never have the same text. */
const word = (value: Json): string =>
  typeof value === 'string' && /^[\w*./:-]*$/.test(value) ? value : canonicalText(value);
const words = (...values: readonly Json[]): string => values.map(word).join(' ');
