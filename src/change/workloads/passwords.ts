/**
 * Finds the passwords that a Pod has in its own variables and arguments. What it finds is part of the rules, because
 * all nodes must hide the same values. Voters must still see what a Pod runs, so in a text that may be a script, a
 * password is only one word without any operator of a shell.
 */
import type { Json, JsonObject } from '../../types/json.ts';
import { isList, isObject, listAt, mapAt, textAt, withMember } from '../json.ts';

/** Returns the text that replaces the password of this variable or flag. */
type Hide = (name: string, password: string) => string;

/** A replacement is longer than most passwords, so a script full of them could make a body too large. */
const HIDDEN_MAX = 1_000;
const NAME_CHARS_MAX = 40;
const CONTAINER_LISTS = ['containers', 'initContainers', 'ephemeralContainers'];
const HOOKS = [
  ...['livenessProbe', 'readinessProbe', 'startupProbe'].map((probe) => [probe, 'exec', 'command']),
  ...['postStart', 'preStop'].map((hook) => ['lifecycle', hook, 'exec', 'command']),
];

/** Each pattern must stay quick on a script of a megabyte. */
const SECRET_NAME =
  /(?:passw(?:or)?d|passphrase|secret|token|credentials?|(?:api|access|secret|private|license|master|encryption|auth)[_.-]?key|(?:^|[_.-])(?:pass|pwd|pw)|cli_auth)$/i;
/** `postgres://app:VALUE@db`. A reference such as `$(PASSWORD)` is filled in on the node. */
const URL_WITH_PASSWORD = /(:\/\/[^\s/:@]{0,200}:)(?!\$)([^\s/]{1,500})@/g;
/** What precedes the value in `--password=VALUE`, `--password VALUE` and `PGPASSWORD=VALUE`. */
const SETTING = /(?<![\w.-])(?:(--[\w.-]{1,80})[= ]|([\w.-]{1,80})=)(["']?)/g;
const FLAG = /^--[\w.-]{1,80}$/;
const FLAG_WITH_VALUE = /^(--[\w.-]{1,80})=(.*)$/s;
/** A reference, a file, a switch or the next flag. */
const NO_SECRET = /^(?:$|\$[({A-Za-z_]|--|\/[\w.-]+\/|(?:true|false|yes|no)$)/i;
/** A command with arguments needs one of these. */
const CODE = /\s|`|\$[({]|\$IFS|\{[^{}]{0,200},/;
/** The flag after which shells and interpreters take a script. */
const SCRIPT_FLAG = /^(?:-[a-z]{0,3}[ce]|--command|--eval)$/;
/** A value in a connection string, in a script, and between quotes in a script. */
const VALUE = /^[^\s"';&]*/;
const INERT = /^[^\s"';&|<>(){}`\\$]*/;
const INERT_QUOTED = /^(?:[^\s"';&|<>(){}`\\$]|\$(?![({]|IFS))*/;
const VALUE_CHARS_MAX = 4_096;

const isPassword = (name: string, value: string): boolean =>
  SECRET_NAME.test(name.slice(-NAME_CHARS_MAX)) && !NO_SECRET.test(value);

/** Replaces each password in the Pod, and leaves everything around it as it is. */
export function replacePasswords(pod: JsonObject, replace: Hide): JsonObject {
  let left = HIDDEN_MAX;
  const hide: Hide = (name, password) => (left-- > 0 ? replace(name, password) : password);
  const inList = (all: Json): Json =>
    isList(all) ? all.map((one) => (isObject(one) ? inContainer(one, hide) : one)) : all;
  const hidden = CONTAINER_LISTS.reduce((last, list) => mapAt(last, ['spec', list], inList), pod);
  // `kubectl run --record` copies its command line there.
  return mapAt(hidden, ['metadata', 'annotations', 'kubernetes.io/change-cause'], (cause) =>
    typeof cause === 'string' ? inText(cause, false, hide) : cause,
  );
}

export const containersOfPod = (pod: JsonObject | null): readonly Json[] =>
  CONTAINER_LISTS.flatMap((list) => listAt(pod, 'spec', list));

/** The words of a container's command line, its probes and its hooks. */
export const commandWordsOf = (container: Json): readonly string[] =>
  [['command'], ['args'], ...HOOKS]
    .flatMap((path) => listAt(container, ...path))
    .filter((word) => typeof word === 'string');

function inContainer(container: JsonObject, hide: Hide): JsonObject {
  const command = listAt(container, 'command');
  const line = inWords([...command, ...listAt(container, 'args')], hide);
  let result = mapAt(container, ['command'], (words) => (isList(words) ? line.slice(0, command.length) : words));
  result = mapAt(result, ['args'], (words) => (isList(words) ? line.slice(command.length) : words));
  for (const path of HOOKS) result = mapAt(result, path, (words) => (isList(words) ? inWords(words, hide) : words));
  const values = listAt(container, 'env').flatMap((one) => textAt(one, 'value').match(/\$\(?[\w.-]+/g) ?? []);
  const mentions = [...commandWordsOf(container), ...values].join(' ');
  const used = new Set([...mentions.split(/\W+/), ...mentions.split(/[^\w.-]+/)]);
  return mapAt(result, ['env'], (env) => (isList(env) ? env.map((one) => inVariable(one, used, hide)) : env));
}

/** `used`: the names that the commands and the other variables of the container mention. */
function inVariable(variable: Json, used: ReadonlySet<string>, hide: Hide): Json {
  const [name, value] = [textAt(variable, 'name'), textAt(variable, 'value')];
  if (!isObject(variable) || value === '') return variable;
  const mayRun = used.has(name) && CODE.test(value);
  const hidden = isPassword(name, value) && !mayRun ? hide(name, value) : inText(value, mayRun, hide);
  return withMember(variable, 'value', hidden);
}

function inWords(words: readonly Json[], hide: Hide): readonly Json[] {
  const scriptAt = words.findIndex((word) => typeof word === 'string' && SCRIPT_FLAG.test(word));
  return words.map((word, i) => {
    if (typeof word !== 'string') return word;
    const mayRun = CODE.test(word) || (scriptAt >= 0 && i > scriptAt);
    const previous = words[i - 1];
    if (typeof previous === 'string' && FLAG.test(previous) && isPassword(previous, word))
      return inValue(previous, word, mayRun, hide);
    const [, flag = '', value = ''] = FLAG_WITH_VALUE.exec(word) ?? [];
    return isPassword(flag, value) && !mayRun ? `${flag}=${hide(flag, value)}` : inText(word, mayRun, hide);
  });
}

/** A value whose end is known. */
function inValue(name: string, value: string, mayRun: boolean, hide: Hide): string {
  const password = mayRun ? inertStart(value, INERT) : value;
  return password === '' ? value : hide(name, password) + value.slice(password.length);
}

/** Empty if it is the name of a function that is called. */
function inertStart(text: string, pattern: RegExp): string {
  const start = pattern.exec(text)?.[0] ?? '';
  return text[start.length] === '(' ? '' : start;
}

/** The passwords in the URLs and settings of a script or a connection string. */
function inText(given: string, mayRun: boolean, hide: Hide): string {
  const text = given.replaceAll(
    URL_WITH_PASSWORD,
    (_url, start: string, value: string) => `${start}${inValue('url', value, mayRun || CODE.test(value), hide)}@`,
  );
  let [result, copied, examined] = ['', 0, 0];
  for (const { 0: start, 1: flag, 2: name = flag ?? '', 3: quote, index } of text.matchAll(SETTING)) {
    if (index < copied || !SECRET_NAME.test(name.slice(-NAME_CHARS_MAX))) continue;
    if (++examined > HIDDEN_MAX) break;
    const from = index + start.length;
    const rest = text.slice(from, from + VALUE_CHARS_MAX);
    const value = VALUE.exec(rest)?.[0] ?? '';
    const password = mayRun || CODE.test(value) ? inertStart(rest, quote ? INERT_QUOTED : INERT) : value;
    const isHidden = password !== '' && !NO_SECRET.test(value);
    result += text.slice(copied, from) + (isHidden ? hide(name, password) : '');
    copied = from + (isHidden ? password.length : 0);
  }
  return result + text.slice(copied);
}
