import type { ChangeAttributes } from '../types/change.ts';

export const ACCOUNT_PREFIX = 'system:serviceaccount:';

/** The role `edit` may impersonate ServiceAccounts. */
export const isUser = (name: string, { user, credential }: ChangeAttributes): boolean =>
  user === name && (credential === 'token' || !user.startsWith(ACCOUNT_PREFIX));

/** Undefined unless the user is a ServiceAccount. */
export function accountOf(user: string): { readonly namespace: string; readonly name: string } | undefined {
  const [, namespace, name] = /^system:serviceaccount:([-a-z0-9]+):([-.a-z0-9]+)$/.exec(user) ?? [];
  return namespace === undefined || name === undefined ? undefined : { namespace, name };
}

/** `NAMESPACE:NAME` of a ServiceAccount, as kubectl's flags take it; any other user as it is. */
export const shortUser = (user: string): string => (accountOf(user) ? user.slice(ACCOUNT_PREFIX.length) : user);

const DEPLOYER =
  /\b(argo-?cd|flux|kustomize-controller|helm|fleet|kapp|spinnaker|terraform|atlantis|jenkins|tekton|gitlab|github|ci|cicd|pipelines?|deploy|deployer)\b/i;
/** Such an account may share a deployer's namespace. */
const OPERATOR = /.-operator$|^cert-manager/;
/** The account of a hook, which is named after its chart. */
const HOOK = /-(init|certgen)$/;

/**
 * Whether a user or field manager is named like a tool that applies what people give it. Its exemption would be theirs. The answer only chooses advice:
 * no rule of the chain depends on it.
 */
export function isDeployer(user: string): boolean {
  const { name = '' } = accountOf(user) ?? {};
  return !HOOK.test(name) && DEPLOYER.test(OPERATOR.test(name) ? name : user);
}
