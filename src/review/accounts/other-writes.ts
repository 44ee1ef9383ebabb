/** The writes that a role allows besides its powers. */
import { isBuiltIn } from '../../client/sentences/objects.ts';
import { allOf } from '../../codec/english.ts';
import { allows, type PolicyRule } from '../cluster/rbac.ts';
import { distinct } from '../coverage/selectors.ts';
import { WRITE_VERBS, type Power } from './powers.ts';

/** Every controller writes these: its events, the lease of its leader, and questions about a user's rights. */
const ROUTINE =
  /^(events|leases|(token|(self|local)?subjectaccess|selfsubject(rules)?)reviews)$|\/(status|finalizers|log)$/;
/** A longer rule is not taken apart, because its author chooses how long that takes. */
const PAIRS_MAX = 500;

export interface Write {
  /** A resource, or for `kinds` and `group` an API group. */
  readonly name: string;
  /** `named`: only objects of certain names. `kinds`: some kinds of the group. `group`: all of them. */
  readonly extent: 'resource' | 'named' | 'kinds' | 'group';
}

/**
 * What `rules` can write and `before` cannot. Left out are the writes that one of `powers` stands for, and those of `ownKinds`, the
 * names of the CRDs that come with the role.
 */
export function otherWrites(
  rules: readonly PolicyRule[],
  before: readonly PolicyRule[],
  powers: readonly Power[],
  ownKinds: ReadonlySet<string>,
): readonly Write[] {
  const known = new Set(before.map((rule) => JSON.stringify(rule)));
  const permissions = powers.flatMap((power) => power.permissions);
  return rules.flatMap((rule): readonly Write[] => {
    const { verbs = [], apiGroups = [], resources = [], resourceNames = [] } = rule;
    const writes = WRITE_VERBS.filter((verb) => verbs.includes(verb) || verbs.includes('*'));
    if (writes.length === 0 || known.has(JSON.stringify(rule))) return [];
    if (apiGroups.length * resources.length * (resourceNames.length || 1) > PAIRS_MAX)
      return [{ name: 'hundreds of kinds', extent: 'resource' }];
    const names = resourceNames.length === 0 ? [''] : resourceNames;
    return apiGroups.flatMap((group) =>
      resources.flatMap((resource) => {
        const isNamed = permissions.some(
          (one) => one.group === group && one.resources.includes(resource) && resource !== 'secrets',
        );
        const isOwn = !isBuiltIn({ group }) && ownKinds.has(`${resource.split('/')[0]}.${group}`);
        const isNew = writes.some((verb) =>
          names.some((name) => !allows(before, { verbs: [verb], group, resources: [resource], name })),
        );
        return isNew && !isNamed && !isOwn && !ROUTINE.test(resource) ? [writeOf(group, resource, resourceNames)] : [];
      }),
    );
  });
}

function writeOf(group: string, resource: string, names: readonly string[]): Write {
  if (resource === '*' && group === '*') return { name: 'every kind', extent: 'resource' };
  if (resource === '*') return { name: group || 'the core group', extent: 'group' };
  if (group !== '*' && !isBuiltIn({ group })) return { name: group, extent: 'kinds' };
  return { name: resource, extent: names.length === 0 ? 'resource' : 'named' };
}

const WIDER: Partial<Record<Write['extent'], Write['extent']>> = { named: 'resource', kinds: 'group' };

/** Empty if `writes` adds nothing to `known`. */
export function writesText(writes: readonly Write[], known: readonly Write[]): string {
  const rest = writes.filter(
    (write) =>
      ![...writes, ...known].some(({ name, extent }) => name === write.name && extent === WIDER[write.extent]) &&
      !known.some(({ name, extent }) => name === write.name && extent === write.extent && extent !== 'named'),
  );
  const namesOf = (extent: Write['extent']): readonly string[] =>
    distinct(rest.filter((one) => one.extent === extent).map(({ name }) => name));
  const groups = (words: string, names: readonly string[]) => (names.length === 0 ? [] : [`${words} ${allOf(names)}`]);
  return [
    ...namesOf('resource'),
    ...namesOf('named').map((name) => `named ${name}`),
    ...groups('every kind of', namesOf('group')),
    ...groups('kinds of', namesOf('kinds')),
  ].join(', ');
}
