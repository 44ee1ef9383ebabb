import { objectNames, quotedIfAmbiguous } from '../../client/sentences/objects.ts';
import { groupsOf, type Subject } from '../cluster/rbac.ts';
import { RBAC_GROUP } from '../../governance/rights.ts';
import { USER_ROLES } from './built-in-roles.ts';
import type { Gain, Holder } from './gains.ts';
import { keyOf } from './role-states.ts';

const EVERYBODY: Readonly<Record<Subject, string>> = {
  'Group system:unauthenticated': 'everybody, even without a login',
  'User system:anonymous': 'everybody, even without a login',
  'Group system:authenticated': 'everybody who can log in',
  'Group system:serviceaccounts': 'every ServiceAccount',
};

export const idOf = (holder: Holder): string => ('subject' in holder ? holder.subject : keyOf(holder.role));

export const roleNames = (roles: readonly Gain['role'][]): string =>
  objectNames(roles.map((role) => ({ ...role, group: RBAC_GROUP, subresource: '' })));

/** Whoever stands for more people comes first, so that no list of accounts can bury a group. */
export function rankOf(holder: Holder): number {
  if ('role' in holder) return USER_ROLES.includes(holder.role.name) ? 1 : holder.isUnbound ? 6 : 5;
  if (Object.hasOwn(EVERYBODY, holder.subject)) return 0;
  if (holder.subject.startsWith('Group ')) return groupsOf(holder.subject).length > 1 ? 1 : 2;
  return holder.subject.startsWith('User ') ? 3 : 4;
}

/** For example "serviceaccounts shop/api, web", for holders of one rank. Not escaped. */
export function holderNames(holders: readonly Holder[]): string {
  const subjects = [...new Set(holders.flatMap((one) => ('subject' in one ? one.subject : [])))];
  const roles = holders.filter((one) => 'role' in one);
  const names = roleNames(roles.map(({ role }) => role));
  const ofRoles = roles[0]?.isUnbound ? `whoever gets the unbound ${names}` : `whoever has ${names}`;
  return [...subjectNames(subjects), ...(roles.length === 0 ? [] : [ofRoles])].join(' and ');
}

function subjectNames(subjects: readonly Subject[]): readonly string[] {
  const parts = subjects.map((subject) => {
    const [, kind = '', rest = ''] = /^(\S+) (.*)$/s.exec(subject) ?? [];
    const [namespace, name] = kind === 'ServiceAccount' ? rest.split(/:(.*)/s) : [undefined, rest];
    const who = EVERYBODY[subject];
    return {
      kind: kind.toLowerCase(),
      prefix: namespace === undefined ? '' : `${quotedIfAmbiguous(namespace)}/`,
      name: quotedIfAmbiguous(name ?? '') + (who === undefined ? '' : ` (${who})`),
    };
  });
  return [...Map.groupBy(parts, ({ kind, prefix }) => `${kind} ${prefix}`).values()].map((alike) => {
    const { kind, prefix } = alike[0] as (typeof parts)[number];
    return `${kind}${alike.length > 1 ? 's' : ''} ${prefix}${alike.map(({ name }) => name).join(', ')}`;
  });
}
