/** Whom RBAC lets impersonate, as k8s.io/apiserver/pkg/endpoints/filters/impersonation decides it. The control plane and `system:masters` are left out. */
import { ACCOUNT_PREFIX } from '../../governance/accounts.ts';
import {
  allows,
  groupsOf,
  MASTERS,
  VERBS,
  type Permission,
  type PolicyRule,
  type Rbac,
  type Subject,
} from '../cluster/rbac.ts';
import { remembered } from '../remembered.ts';
import type { Way } from './ways.ts';

/** What the impersonator has to do under the other name. Writes always count. */
type Purpose = Pick<Way, 'needs' | 'reads'>;

/**
 * Kubernetes 1.36 has these modes of constrained impersonation. Each needs two permissions: `impersonate:MODE` for the name, and
 * `impersonate-on:MODE:VERB` for the request. The plain verb `impersonate` allows every request.
 */
type Mode = 'user-info' | 'serviceaccount' | 'arbitrary-node' | 'associated-node';

const AUTHENTICATION = 'authentication.k8s.io';
const NODE_PREFIX = 'system:node:';
const UIDS: Permission = { verbs: ['impersonate'], group: AUTHENTICATION, resources: ['uids'] };
const WRITE_VERBS = [...VERBS.CREATE, ...VERBS.UPDATE, ...VERBS.DELETE];
/** Their resources only answer questions, as for `kubectl auth whoami`. */
const REVIEW_GROUPS = [AUTHENTICATION, 'authorization.k8s.io'];
/** A WebSocket opens these with a `get`. */
const CONNECTIONS: Permission = {
  verbs: ['get'],
  group: '',
  resources: ['pods/exec', 'pods/attach', 'pods/portforward', 'nodes/proxy'],
};

/** Undefined for a pattern, which a permission for any name may match. */
export const exact = (name: string): string | undefined => (name.includes('*') ? undefined : name);

/** `user` may be a pattern. `namespace`: for a pattern of ServiceAccounts, the one to look at. */
export function userImpersonators(
  rbac: Rbac,
  user: string,
  purpose: Purpose = {},
  namespace?: string,
): readonly Subject[] {
  if (purpose.needs === 'credential') return [];
  const isAccount = user.startsWith(ACCOUNT_PREFIX);
  const [home = '', account = '*'] = isAccount ? user.slice(ACCOUNT_PREFIX.length).split(':') : [];
  const target = isAccount
    ? { resource: 'serviceaccounts', name: exact(account), namespace: namespace ?? home }
    : { resource: 'users', name: exact(user) };
  const plain = plainHolders(rbac, target);
  // Only a ServiceAccount needs a uid, and its constrained mode allows none.
  if (purpose.needs === 'uid') return plain.filter((subject) => rbac.may(subject, UIDS));
  const constrained = user.startsWith(NODE_PREFIX)
    ? nodeImpersonators(rbac, exact(user.slice(NODE_PREFIX.length)), purpose)
    : constrainedHolders(rbac, isAccount ? 'serviceaccount' : 'user-info', target, purpose);
  return unique(plain, constrained);
}

/** A group can be added to any user that somebody may impersonate, and a Node brings its own. */
export function groupImpersonators(rbac: Rbac, group: string, purpose: Purpose = {}): readonly Subject[] {
  if ((purpose.needs ?? 'name') !== 'name') return [];
  const target = { resource: 'groups', name: exact(group) };
  return unique(
    plainHolders(rbac, target),
    `Group ${group}` === MASTERS ? [] : constrainedHolders(rbac, 'user-info', target, purpose),
    group === 'system:nodes' ? nodeImpersonators(rbac, undefined, purpose) : [],
  );
}

/** Those who can write as some user (perhaps with a group), Node or ServiceAccount of kube-system. Every editor may impersonate the accounts of their own namespace. */
export const impersonators = (rbac: Rbac): readonly Subject[] =>
  unique(
    ...['*', `${NODE_PREFIX}*`, `${ACCOUNT_PREFIX}kube-system:*`].map((user) => userImpersonators(rbac, user)),
    plainHolders(rbac, { resource: 'groups', name: undefined }),
  );

interface Target {
  readonly resource: string;
  readonly name: string | undefined;
  readonly namespace?: string;
}

const unique = (...lists: readonly (readonly Subject[])[]): readonly Subject[] => [...new Set(lists.flat())];

const plainHolders = (rbac: Rbac, { resource, name, namespace }: Target): readonly Subject[] =>
  rbac.holders([{ verbs: ['impersonate'], group: '', resources: [resource], name }], namespace);

function nodeImpersonators(rbac: Rbac, name: string | undefined, purpose: Purpose): readonly Subject[] {
  // This mode is for a ServiceAccount on the Node of its Pod, and the API server asks RBAC for the literal name `*`.
  const associated = constrainedHolders(rbac, 'associated-node', { resource: 'nodes', name: '*' }, purpose);
  return [
    ...constrainedHolders(rbac, 'arbitrary-node', { resource: 'nodes', name }, purpose),
    ...associated.filter((subject) => subject.startsWith('ServiceAccount ') || isImpliedGroup(subject)),
  ];
}

/** A search asks for each name that it finds, and RBAC tells few of them apart. */
const constrainedHolders = (rbac: Rbac, mode: Mode, target: Target, { reads }: Purpose): readonly Subject[] =>
  holdersForMode(rbac, mode, { ...target, name: target.name && rbac.distinguished(target.name) }, { reads });

const holdersForMode = remembered((rbac: Rbac, mode: Mode, target: Target, { reads }: Purpose): readonly Subject[] => {
  const { resource, name, namespace } = target;
  const identity = { verbs: [`impersonate:${mode}`], group: AUTHENTICATION, resources: [resource], name };
  const isAction = (rule: PolicyRule): boolean => allowsAction(rule, mode, reads);
  return rbac.holders([identity], namespace).flatMap((holder) => {
    if (hasRule(rbac, holder, isAction)) return holder;
    if (isImpliedGroup(holder))
      return holdersOf(rbac, isAction).filter((subject) => groupsOf(subject).includes(holder));
    // The members of other groups are unknown. A permission for requests that is useless alone is probably meant for them.
    const isExplicit = (rule: PolicyRule): boolean => rule.verbs?.includes('*') === false && isAction(rule);
    const anyIdentity = { ...identity, resources: ['users', 'serviceaccounts', 'nodes'], name: undefined };
    const isUselessAlone = (subject: Subject): boolean =>
      !hasRule(rbac, subject, (rule) => allows([rule], anyIdentity));
    return holdersOf(rbac, isExplicit).some((other) => mayOverlap(holder, other) && isUselessAlone(other))
      ? holder
      : [];
  });
});

const hasActionVerb = ({ verbs = [] }: PolicyRule): boolean =>
  verbs.some((verb) => verb === '*' || verb.startsWith('impersonate-on:'));

/** Few subjects have such verbs. */
const candidates = remembered((rbac: Rbac) => rbac.subjectsWith(hasActionVerb));

const holdersOf = (rbac: Rbac, isAction: (rule: PolicyRule) => boolean): readonly Subject[] =>
  candidates(rbac).filter((subject) => hasRule(rbac, subject, isAction));

const hasRule = (rbac: Rbac, subject: Subject, isWanted: (rule: PolicyRule) => boolean): boolean =>
  rbac.grantsTo(subject).some(({ rules }) => rules.some(isWanted));

/** In whichever namespace: a write in one can lead to another. */
function allowsAction(rule: PolicyRule, mode: Mode, reads: Permission | undefined): boolean {
  const under = (verbs: readonly string[]): readonly string[] => verbs.map((verb) => `impersonate-on:${mode}:${verb}`);
  const { verbs = [], apiGroups = [] } = rule;
  if (!hasActionVerb(rule)) return false;
  const isWrite =
    verbs.some((verb) => verb === '*' || under(WRITE_VERBS).includes(verb)) &&
    apiGroups.some((group) => !REVIEW_GROUPS.includes(group));
  return isWrite || [CONNECTIONS, reads].some((read) => read && allows([rule], { ...read, verbs: under(read.verbs) }));
}

/** The name of a subject says whether it is a member. */
const isImpliedGroup = (subject: Subject): boolean =>
  /^Group system:(authenticated|serviceaccounts(:.+)?)$/.test(subject);

/** Whether one person can be both. A ServiceAccount has no groups but the implied ones. */
const mayOverlap = (...both: readonly Subject[]): boolean =>
  both.some((subject) => subject.startsWith('Group ')) &&
  both.every((subject) => !subject.startsWith('ServiceAccount ') && !isImpliedGroup(subject));
