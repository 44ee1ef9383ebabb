/** The writes that a role allows besides its powers. */
import { allows, type PolicyRule } from '../cluster/rbac.ts';
import { isBuiltIn } from '../objects/names.ts';
import { WRITE_VERBS, type Power } from './powers.ts';

/** Every controller writes these: its events, the lease of its leader, and questions about a user's rights. */
const ROUTINE =
  /^(events|leases|(token|(self|local)?subjectaccess|selfsubject(rules)?)reviews)$|\/(status|finalizers)$/;
/** A longer rule is not taken apart, because its author chooses how long that takes. */
const PAIRS_MAX = 500;

export interface Write {
  /** For example "configmaps" or "kinds of db.example". */
  readonly kind: string;
  /** The rule is limited to objects of certain names. */
  readonly isNamed?: boolean;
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
      return [{ kind: 'hundreds of kinds' }];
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
  if (resource === '*') return { kind: group === '*' ? 'every kind' : `every kind of ${group || 'the core group'}` };
  if (group !== '*' && !isBuiltIn({ group })) return { kind: `kinds of ${group}` };
  return { kind: resource, isNamed: names.length > 0 };
}
