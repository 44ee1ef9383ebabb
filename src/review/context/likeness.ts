/** How alike two changes are, of objects or of the configuration. It needs no contents, which a withdrawal deletes. */
import { configSubject } from '../../client/config-title.ts';
import { objectName } from '../../client/sentences/objects.ts';
import { digestName } from '../../codec/change-digest.ts';
import { canonicalText } from '../../codec/index.ts';
import { isList, isObject, listAt } from '../../change/json.ts';
import { CONTENT_SUFFIX } from '../../modules/proposals/targets.ts';
import { auditKey } from '../../schema/audit-keys.ts';
import type { AttestedChange, ChangeAttributes } from '../../types/change.ts';
import type { ConfigChange } from '../../types/config-change.ts';
import type { Json } from '../../types/json.ts';

type Values = ReadonlyMap<string, string>;

export interface Comparable {
  /** Equal for all changes of one thing. */
  readonly key: string;
  /** What people call that thing. */
  readonly name: string;
  /** Two changes of a thing are the same if they share one of these. */
  readonly identities: readonly string[];
  /** The parts of the thing that it changes, as JSON pointers. */
  readonly paths: readonly string[];
  /** Each value of a change of the configuration, with its path. Such a change states its whole result, and not what it changes. */
  readonly values?: Values;
}

export const LIKENESS = { unrelated: 0, sameThing: 1, sameParts: 2, same: 3 } as const;

export const pathsOverlap = (one: string, other: string): boolean =>
  `${one}/`.startsWith(`${other}/`) || `${other}/`.startsWith(`${one}/`);

export function likenessOf(one: Comparable, other: Comparable): number {
  if (one.key !== other.key) return LIKENESS.unrelated;
  if (one.identities.some((identity) => other.identities.includes(identity))) return LIKENESS.same;
  const isOverlap = one.paths.some((path) => other.paths.some((theirs) => pathsOverlap(path, theirs)));
  return isOverlap ? LIKENESS.sameParts : LIKENESS.sameThing;
}

/** A connection or a token leaves its object as it is. */
export const isWrite = ({ operation, subresource }: ChangeAttributes): boolean =>
  operation !== 'CONNECT' && subresource !== 'token';

export function comparableChange({ attributes, commitment, digest }: AttestedChange): Comparable {
  // Kustomize names an object after its content, so the smallest difference would make it another object.
  const name = digestName(attributes).replace(CONTENT_SUFFIX, '');
  // The commitments do not contain the replicas, but the digest of the result does.
  const scales = commitment.replicas?.asked !== commitment.replicas?.was;
  const isOnlyContent = !scales && commitment.base !== commitment.result;
  return {
    key: `${auditKey.object({ ...attributes, name })} ${isWrite(attributes)}`,
    name: objectName(attributes),
    identities: [digest.diff, digest.result, isOnlyContent ? commitment.delta : undefined].filter(
      (one) => one !== undefined,
    ),
    paths: attributes.paths,
  };
}

export function comparableConfig(change: ConfigChange): Comparable {
  // The version that it replaces changes with every other vote on the same thing.
  const content = { ...change, replaces: null } as Json;
  const identity = canonicalText(content);
  const name = configSubject(change);
  const entries = change.type === 'exemption-put' ? ([...change.added, ...change.removed] as Json[]) : undefined;
  return {
    key: name || identity,
    name: name || 'the configuration',
    identities: [identity],
    values: new Map(valuesOf(content)),
    paths: entries?.flatMap((entry) => listAt(entry, 'users').map((user) => `/${canonicalText(user)}`)) ?? [''],
  };
}

function valuesOf(value: Json, path = ''): readonly (readonly [string, string])[] {
  if (isList(value)) return value.flatMap((one) => valuesOf(one, path));
  if (!isObject(value)) return [[`${path}=${canonicalText(value)}`, path]];
  return Object.entries(value).flatMap(([key, one]) => valuesOf(one as Json, `${path}/${key}`));
}

/** Whether two changes of the configuration agree in adding or removing a value of the third. */
export function agreeAgainst(one: Comparable, other: Comparable, { values: base }: Comparable): boolean {
  if (one.values === undefined || other.values === undefined || base === undefined) return false;
  return !editsOf(base, one.values).isDisjointFrom(editsOf(base, other.values));
}

/** A value that another one replaces does not count as removed, because two different replacements do not agree. */
function editsOf(base: Values, values: Values): ReadonlySet<string> {
  const added = new Map([...values].filter(([value]) => !base.has(value)));
  const replaced = new Set(added.values());
  const removed = [...base].filter(([value, path]) => !values.has(value) && !replaced.has(path));
  return new Set([...added, ...removed].map(([value]) => value));
}
