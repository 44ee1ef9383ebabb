/** Who can act as somebody else. */
import { ACCOUNT_PREFIX } from '../../governance/accounts.ts';
import { matchesGlob } from '../../governance/pattern.ts';
import { RBAC_GROUP, TOKEN_SECRET } from '../../governance/rights.ts';
import {
  allows,
  bindsOnlyView,
  CLIENT_SIGNERS,
  KUBELET_API,
  SEE_SECRETS,
  type PolicyRule,
  type Rbac,
  type Subject,
} from '../cluster/rbac.ts';
import type { Probe } from '../coverage/requests.ts';
import { remembered } from '../remembered.ts';
import { Abilities, POD_CONTROL } from './abilities.ts';
import { exact, userImpersonators } from './impersonation.ts';
import type { Proof } from './ways.ts';

export interface StandIns {
  readonly way: 'impersonation' | 'tokens' | 'Pods' | 'Secrets' | 'roles' | 'kubelets' | 'certificates';
  readonly subjects: readonly Subject[];
}

const CERTIFICATES = 'certificates.k8s.io';
const NEW_TOKEN_SECRET: readonly Probe[] = [
  { operation: 'CREATE', group: '', resource: 'secrets', secretType: TOKEN_SECRET },
];
const APPROVAL: readonly Probe[] = [
  { operation: 'UPDATE', group: CERTIFICATES, resource: 'certificatesigningrequests/approval' },
];
const BINDING: readonly Probe[] = (['CREATE', 'UPDATE'] as const).flatMap((operation) =>
  ['roles', 'rolebindings'].map((resource) => ({ operation, group: RBAC_GROUP, resource })),
);
const CLUSTER_BINDING = BINDING.map((probe) => ({ ...probe, resource: `cluster${probe.resource}` }));

export const byRbacAlone = (rbac: Rbac): Abilities => new Abilities({ rbac });

/** `user` may be a pattern. The control plane and `system:masters` are left out. */
export function standInsOf(abilities: Abilities, user: string, needs: Proof): readonly StandIns[] {
  const { rbac } = abilities;
  const [pattern = '', name = '*'] = user.startsWith(ACCOUNT_PREFIX)
    ? user.slice(ACCOUNT_PREFIX.length).split(':')
    : [];
  const namespaces = [
    pattern,
    ...(exact(pattern) === undefined ? rbac.namespaces : []).filter((one) => matchesGlob(pattern, one)),
  ];
  const inAny = (find: (namespace: string) => readonly Subject[]): readonly Subject[] => namespaces.flatMap(find);
  const impersonators = inAny((namespace) => userImpersonators(rbac, user, { needs }, namespace));
  const token: Probe = { operation: 'CREATE', group: '', resource: 'serviceaccounts/token', name };
  const others: readonly StandIns[] =
    pattern === ''
      ? [{ way: 'certificates', subjects: certificateIssuers(abilities) }]
      : [
          { way: 'tokens', subjects: inAny((namespace) => abilities.who([token], namespace)) },
          { way: 'Pods', subjects: inAny((namespace) => abilities.who(POD_CONTROL, namespace)) },
          { way: 'Secrets', subjects: inAny((namespace) => secretReaders(abilities, user, namespace)) },
          { way: 'roles', subjects: inAny((namespace) => escalators(abilities, namespace)) },
          { way: 'kubelets', subjects: rbac.holders([KUBELET_API]) },
        ];
  return [{ way: 'impersonation' as const, subjects: impersonators }, ...others].filter(
    ({ subjects }) => subjects.length > 0,
  );
}

/** Those who can read a token that a Secret holds, or have one put there. If the Secrets are unknown, every reader counts. */
function secretReaders(abilities: Abilities, user: string, namespace: string): readonly Subject[] {
  const { rbac, tokenSecrets } = abilities;
  const stored = tokenSecrets === undefined || exact(user) === undefined ? [''] : (tokenSecrets.get(user) ?? []);
  return [
    ...rbac.holders(
      stored.map((name) => ({ ...SEE_SECRETS, name })),
      namespace,
    ),
    ...abilities.who(NEW_TOKEN_SECRET, namespace).filter((subject) => rbac.may(subject, SEE_SECRETS, namespace)),
  ];
}

/** Those who can give themselves a role that they do not have; for '', in the whole cluster. */
export const escalators = remembered((abilities: Abilities, namespace: string): readonly Subject[] => {
  const resources = namespace === '' ? ['clusterroles'] : ['clusterroles', 'roles'];
  const permission = { verbs: ['bind', 'escalate'], group: RBAC_GROUP, resources };
  const isEscalating = (rule: PolicyRule): boolean => allows([rule], permission) && !bindsOnlyView(rule);
  return abilities
    .who(namespace === '' ? CLUSTER_BINDING : BINDING, namespace)
    .filter((subject) => abilities.rbac.grantsTo(subject, namespace).some(({ rules }) => rules.some(isEscalating)));
});

const certificateIssuers = remembered((abilities: Abilities): readonly Subject[] =>
  abilities.who(APPROVAL).filter((subject) => CLIENT_SIGNERS.some((signer) => abilities.rbac.may(subject, signer))),
);
