import { at, isList, isObject, jsonEqual, listAt, textAt } from '../../change/json.ts';
import type { Json, JsonObject } from '../../types/json.ts';
import { CONTAINER_LISTS, podFacts } from './pod-facts.ts';
import { isPinned } from './summary.ts';
import { MOVABLE_TAG, repositoryOf } from '../objects/edits.ts';
import { risk, type Risk } from './risk.ts';

const PROGRAM_FIELDS = [
  ['command'],
  ['args'],
  ['lifecycle'],
  ...['livenessProbe', 'readinessProbe', 'startupProbe'].map((probe) => [probe, 'exec']),
];
/** Variables that make a program load other code, or send its traffic elsewhere. */
const LOADER_VARIABLE =
  /^(LD_\w+|(PYTHON|CLASS|NODE_)?PATH|(NODE|_JAVA|JAVA_TOOL|JDK_JAVA)_OPTIONS|BASH_ENV|RUBYOPT|PERL5OPT|(HTTPS?|ALL)_PROXY)$/i;

/** Other code than before: a new or removed container, another repository or another command. A new version of the same image is an ordinary change. */
export function programRisks(old: JsonObject | null, changed: JsonObject): readonly Risk[] {
  const known = new Set(imagesOf(old).map(({ subject, value }) => `${subject} ${repositoryOf(value)}`));
  const images = imagesOf(changed)
    .filter(({ subject, value }) => !known.has(`${subject} ${repositoryOf(value)}`))
    .map(({ subject, value, isOfContainer }) => {
      const image = `new image ${isPinned(value) ? repositoryOf(value) : value + MOVABLE_TAG}`;
      // Without the names of their containers, the new workloads of a chart share one line for each image.
      return old === null && isOfContainer ? image : `${subject}, ${image}`;
    });
  const before = new Map(containersIn(old, ''));
  const after = new Map(containersIn(changed, ''));
  const commands = [...after].flatMap(([key, container]) => {
    const was = before.get(key);
    const fields = was === undefined ? [] : changedFields(was, container);
    return fields.length === 0 ? [] : [`container ${textAt(container, 'name')} changes its ${fields.join(', ')}`];
  });
  // A sidecar may be what checks logins.
  const removed = [...before].flatMap(([key, was]) =>
    after.has(key) ? [] : `loses the container ${textAt(was, 'name')}`,
  );
  return [
    ...images.map((text) => risk('new-image', text)),
    ...commands.map((text) => risk('changed-command', text)),
    ...removed.map((text) => risk('removed-container', text)),
  ];
}

/** The command line of each container that has one, as JSON. */
export const commandsOf = (object: JsonObject): readonly string[] =>
  containersIn(object, '')
    .map(([, container]) => [...listAt(container, 'command'), ...listAt(container, 'args')])
    .flatMap((words) => (words.length === 0 ? [] : JSON.stringify(words)));

const imagesOf = (object: JsonObject | null) =>
  ['spec', 'template'].flatMap((field) => podFacts(at(object, field), field)).filter(({ topic }) => topic === 'image');

/** By their path and name, at any depth, because custom workloads embed them too. */
function containersIn(value: Json, path: string): readonly (readonly [string, Json])[] {
  if (!isList(value) && !isObject(value)) return [];
  return Object.entries(value).flatMap(([key, inner]) =>
    CONTAINER_LISTS.includes(key) && isList(inner)
      ? inner.map((container) => [`${path}/${textAt(container, 'name')}`, container] as const)
      : containersIn(inner, `${path}/${key}`),
  );
}

function changedFields(old: Json, changed: Json): readonly string[] {
  // The kubelet expands $(NAME) in a command line.
  const program = JSON.stringify(PROGRAM_FIELDS.map((path) => at(changed, ...path)));
  const decidesCode = (name: string): boolean => LOADER_VARIABLE.test(name) || program.includes(`$(${name})`);
  const variables = listAt(changed, 'env')
    .filter((one) => decidesCode(textAt(one, 'name')))
    .filter((one) => !listAt(old, 'env').some((other) => jsonEqual(one, other)));
  return [
    ...PROGRAM_FIELDS.filter((path) => !jsonEqual(at(old, ...path), at(changed, ...path))).map((path) =>
      path.join('.'),
    ),
    ...variables.map((one) => textAt(one, 'name')),
  ];
}
