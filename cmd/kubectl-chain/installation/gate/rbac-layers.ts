import { EXCLUSIONS } from '../../../../src/change/index.ts';
import { matchesAnyGlob } from '../../../../src/governance/pattern.ts';
import type { Policy } from '../../../../src/governance/policy.ts';
import type { ClusterId } from '../../../../src/types/brand.ts';
import { qualifiedResource } from '../../../../src/review/cluster/objects.ts';
import { MASTERS, VERBS, type Permission, type Rbac, type Subject } from '../../../../src/review/cluster/rbac.ts';
import { permissionFor } from '../../../../src/review/who-can/abilities.ts';
import type { Facts } from '../../../../src/review/who-can/facts.ts';
import { impersonators, userImpersonators } from '../../../../src/review/who-can/impersonation.ts';
import { NEVER_SEEN, summaryLines } from '../../../../src/review/who-can/summary.ts';
import { CREDENTIAL_ROUTES, routesWithoutVotes, type CredentialRoute } from './credential-routes.ts';
import type { Layer } from './layer.ts';

/** Their normal task is to request certificates. */
const KUBELETS = EXCLUSIONS.flatMap(({ actor }) => ('group' in actor ? [`Group ${actor.group}`] : []));

const CHANGE_ADMISSION: Permission = {
  verbs: [...VERBS.UPDATE, ...VERBS.DELETE],
  group: 'admissionregistration.k8s.io',
  resources: ['validatingwebhookconfigurations', 'validatingadmissionpolicies', 'validatingadmissionpolicybindings'],
};

/** Every cluster has administrators, so this layer informs, and never fails. */
export function whoCanLayers(facts: Facts, covered: readonly string[]): readonly Layer[] {
  if (covered.length === 0) return [];
  const notes = summaryLines(facts, covered);
  const isPartial = facts.unread.length > 0;
  return [
    {
      layer: 'who can',
      state: isPartial ? 'unknown' : 'missing',
      required: false,
      summary: `some users can act alone${isPartial ? ', and not all can be listed' : ''}`,
      found: notes.map((line) => line.trim()).join(' | '),
      notCovered: NEVER_SEEN,
      notes,
    },
  ];
}

/** Single permissions with which people can go around the gate, whatever is governed. */
export function rbacLayers(
  read: Rbac,
  cluster: ClusterId,
  policies: readonly Policy[],
  boundUsers: readonly string[],
): readonly Layer[] {
  const rbac = read.unread.length === 0 ? read : undefined;
  const own = policies.filter(({ spec }) => matchesAnyGlob(spec.clusters, cluster));
  return [
    impersonation(rbac, own),
    authors(rbac, own, boundUsers),
    credentials(rbac, routesWithoutVotes(cluster, own)),
    webhookRights(rbac),
    masters(read),
  ];
}

function impersonation(rbac: Rbac | undefined, policies: readonly Policy[]): Layer {
  const layer = 'impersonation';
  const selectors = policies.flatMap(({ spec }) => [...spec.match, ...spec.exclude]);
  const named = [...new Set(selectors.flatMap(({ users = [], groups = [] }) => [...users, ...groups]))].sort();
  const byName = named.length === 0 ? '' : `; policies recognise ${named.join(', ')} only by name`;
  const notCovered = `members of system:masters may impersonate anybody; somebody who impersonates the control plane can make ${EXCLUSIONS.length} listed kinds of writes without a vote, as well as any writes that a policy exempts for that user; the audit log shows these`;
  if (rbac === undefined)
    return { layer, state: 'unknown', required: false, found: `RBAC cannot be read${byName}`, notCovered };
  const who = shown(impersonators(rbac));
  const found = whoMay(who, 'impersonate');
  const state = stateOf(who);
  return { layer, state, required: false, summary: holdersOf(who, 'impersonate'), found: found + byName, notCovered };
}

/** Whoever can use the name of a bound user makes its owner the author, and can then vote on the own change. */
function authors(rbac: Rbac | undefined, policies: readonly Policy[], users: readonly string[]): Layer {
  const layer = 'authors';
  const notCovered =
    'members of system:masters may impersonate anybody; tokens, Pods and certificates also let somebody act under another name; the audit log shows proposals that were opened by impersonation';
  if (rbac === undefined) return { layer, state: 'unknown', required: false, found: 'RBAC cannot be read', notCovered };
  const usersBySubject = new Map<string, readonly string[]>();
  for (const user of users) {
    for (const subject of shown(userImpersonators(rbac, user)))
      if (subject !== `User ${user}`) usersBySubject.set(subject, [...(usersBySubject.get(subject) ?? []), user]);
  }
  const who = [...usersBySubject.keys()].sort();
  const named = (own: readonly string[] = []): string =>
    own.length === users.length && own.length > 1 ? 'all' : own.join(', ');
  const withUsers = who.map((subject) => `${subject} (${named(usersBySubject.get(subject))})`);
  const may = whoMay(withUsers, 'impersonate a mapped user');
  const trusting = policies
    .filter(({ spec: { require } }) => require.excludeAuthor !== 'none' && require.signedAuthor !== true)
    .map(({ name }) => name);
  const trust =
    trusting.length === 0
      ? ''
      : `; without require.signedAuthor, these policies take the author from the user name: ${trusting.join(', ')}`;
  const state = trusting.length > 0 ? stateOf(who) : 'ok';
  const summary = holdersOf(who, 'impersonate a mapped user');
  return { layer, state, required: false, summary, found: may + trust, notCovered };
}

/** A write with an actor's own credentials looks like its work: with access to these credentials, nobody needs the permission to impersonate. */
function credentials(rbac: Rbac | undefined, open: readonly CredentialRoute[]): Layer {
  const votes =
    open.length === 0
      ? 'votes are required for every token and Pod in kube-system, and for certificates'
      : `no policy governs ${open.map(qualifiedResource).join(', ')} in kube-system for all users`;
  const permissions = CREDENTIAL_ROUTES.flatMap(({ group, resource, operations }) =>
    operations.map((operation) => permissionFor({ operation, group, resource })),
  );
  const who = rbac && shown(rbac.holders(permissions, 'kube-system')).filter((subject) => !KUBELETS.includes(subject));
  const may = who === undefined ? 'RBAC cannot be read' : whoMay(who, 'request these');
  return {
    layer: 'control-plane credentials',
    state: open.length === 0 ? 'ok' : 'missing',
    required: false,
    summary:
      open.length === 0 ? 'need votes' : `${open.length} of ${CREDENTIAL_ROUTES.length} ways to get them need no votes`,
    found: `${votes}; ${may}`,
    notCovered:
      'anybody who has these credentials can write as the control plane (only the audit log shows tokens and Pods, but the nodes report a signed certificate); names and users that a policy excludes; custom resources from which Pods are created',
  };
}

function webhookRights(rbac: Rbac | undefined): Layer {
  const layer = 'webhook rights';
  const notCovered =
    'members of system:masters may do this too; somebody who may bind or escalate roles can give this right to anybody, if the gate admits it';
  if (rbac === undefined) return { layer, state: 'unknown', required: false, found: 'RBAC cannot be read', notCovered };
  const who = shown(rbac.holders([CHANGE_ADMISSION]));
  const found = whoMay(who, 'change webhook configurations or admission policies');
  const state = stateOf(who);
  return { layer, state, required: false, summary: holdersOf(who, 'change the gate'), found, notCovered };
}

function masters(rbac: Rbac): Layer {
  const bound = rbac.grantsIn('').filter(({ subjects }) => subjects.includes(MASTERS));
  const by = bound.length === 0 ? '' : `; bound by ${bound.map(({ name }) => name).join(', ')}`;
  return {
    layer: 'system:masters',
    state: 'unknown',
    required: false,
    summary: 'its members cannot be listed',
    found: `its members cannot be listed: they include everybody who has a client certificate with O=system:masters, or gets the group from another authenticator${by}`,
    notCovered:
      "RBAC does not limit these users, but admission does: their changes go through the gate like everybody else's, unless they remove the gate, which the nodes report",
  };
}

/** A cloud's own authorizer leaves no RBAC object, and no API says that there is none. So an empty list proves nothing. */
const stateOf = (who: readonly string[]): Layer['state'] => (who.length === 0 ? 'unknown' : 'missing');

const whoMay = (who: readonly string[], permission: string): string =>
  who.length === 0
    ? `no role binding lets anybody outside system:masters ${permission}; another authorizer, such as a cloud's IAM, may still allow it`
    : `may ${permission}: ${who.join(', ')}`;

function holdersOf(who: readonly string[], permission: string): string {
  return who.length === 0
    ? 'no role binding; other authorizers cannot be listed'
    : `at least ${who.length} besides system:masters may ${permission}`;
}

/** These layers write a ServiceAccount as NAMESPACE/NAME. */
const shown = (subjects: readonly Subject[]): readonly string[] =>
  subjects.map((subject) => subject.replace(/^(ServiceAccount [^:]+):/, '$1/')).sort();
