import {
  commandWordsOf,
  containersOfPod,
  hidesPasswords,
  isRedacted,
  marksIn,
  referencesOf,
  TOKEN_ACCOUNT,
  type VerifiedBody,
} from '../../change/index.ts';
import { at, isList, isObject, listAt, textAt } from '../../change/json.ts';
import { allOf } from '../../codec/english.ts';
import type { Json, JsonObject } from '../../types/json.ts';
import { risk, type Risk } from './risk.ts';

/** The name alone, or as a part of a flag or of `namespace/name`. */
const HELM_SECRET = /sh\.helm\.release\.v1\.[a-z0-9.-]{1,234}/g;

/** What decides the effect of a change, although its diff cannot show it. */
export function contentRisks({ whole: { old, new: object } }: VerifiedBody): readonly Risk[] {
  if (object === null) return [];
  const isSecret = object['apiVersion'] === 'v1' && object['kind'] === 'Secret';
  return [
    ...(isSecret ? secretRisks(old, object) : helmWarnings(object).map((text) => risk('uses-helm-secret', text))),
    ...passwordWarnings(old, object).map((text) => risk('hidden-values', text)),
    ...ownerWarnings(old, object).map((text) => risk('changed-owners', text)),
  ];
}

function helmWarnings(object: JsonObject): readonly string[] {
  return [...new Set(textsIn(object).flatMap((text) => text.match(HELM_SECRET) ?? []))].map(
    (name) =>
      `uses the Secret ${name}, which is named like a Helm release Secret: in a governed namespace, deployers may write it without votes, and so may any editor if the policy predates deployers`,
  );
}

/** Like the value of a Secret, a hidden password could be anything, so voters must know where one is, and whether a command uses it. */
function passwordWarnings(old: JsonObject | null, pod: JsonObject): readonly string[] {
  if (!hidesPasswords(pod)) return [];
  const known = new Set(old === null ? [] : textsIn(old).flatMap(marksIn));
  const isNew = (text: string): boolean => marksIn(text).some((mark) => !known.has(mark));
  const places = containersOfPod(pod).flatMap((container) => {
    const words = commandWordsOf(container);
    const variables = listAt(container, 'env')
      .filter((one) => isNew(textAt(one, 'value')))
      .map((one) => textAt(one, 'name'))
      .map(
        (name) => `the variable ${name}${words.some((word) => word.includes(name)) ? ' (which a command uses)' : ''}`,
      );
    return words.some(isNew) ? [...variables, 'a command line'] : variables;
  });
  return places.length === 0
    ? []
    : [`has values that look like passwords, and are hidden from you, in ${[...new Set(places)].join(', ')}`];
}

/** Also for the loss of an owner, which may have been the only one that needs votes. */
function ownerWarnings(old: JsonObject | null, object: JsonObject): readonly string[] {
  const owners = referencesOf(object);
  const [before, after] = [referencesOf(old), owners].map((all) =>
    all
      .map((one) => JSON.stringify(one))
      .toSorted()
      .join(),
  );
  if (owners.length === 0 || before === after) return [];
  const names = allOf(owners.map(({ kind, name }) => `${kind} ${name}`));
  return [
    `sets its owners: whoever may delete ${names} can have it deleted by the garbage collector, without a vote on it. If no owner exists, it is deleted at once`,
  ];
}

function textsIn(value: Json): readonly string[] {
  if (typeof value === 'string') return [value];
  return isList(value) || isObject(value) ? Object.values(value).flatMap(textsIn) : [];
}

function secretRisks(old: JsonObject | null, secret: JsonObject): readonly Risk[] {
  const annotation = (of: JsonObject | null, key: string): string => textAt(of, 'metadata', 'annotations', key);
  const risks: Risk[] = [];
  const name = annotation(secret, TOKEN_ACCOUNT);
  const account = isRedacted(name) ? 'a ServiceAccount whose name is hidden' : `the ServiceAccount ${name}`;
  if (secret['type'] === 'kubernetes.io/service-account-token')
    risks.push(risk('login-secret', `lets anybody who reads it act as ${account}`));
  if (secret['type'] === 'bootstrap.kubernetes.io/token')
    risks.push(
      risk('login-secret', 'lets its author log in to the cluster, with groups that are hidden in its values'),
    );
  const hidden = Object.keys(at(secret, 'metadata', 'annotations') ?? {}).filter(
    (key) => isRedacted(annotation(secret, key)) && annotation(secret, key) !== annotation(old, key),
  );
  const text = `sets annotations that are hidden because they may repeat its values, and controllers may act on them: ${hidden.join(', ')}`;
  return hidden.length === 0 ? risks : [...risks, risk('hidden-values', text)];
}
