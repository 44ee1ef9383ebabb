import { CONTROLLER_ACCOUNTS } from '../../../../src/change/index.ts';
import { ACCOUNT_PREFIX } from '../../../../src/governance/accounts.ts';
import { matchesGlob } from '../../../../src/governance/pattern.ts';
import type { PolicySpec } from '../../../../src/governance/policy.ts';
import type { UnreachablePart } from '../../../../src/modules/committee/policy-reach.ts';
import type { KubeApi } from '../../core/cluster/kube-api.ts';
import { listOf } from '../../../../src/review/cluster/list-of.ts';
import { nameOf, namespaceOf } from '../../../../src/review/cluster/objects.ts';
import { didYouMean } from '../../../../src/text/nearest.ts';

const ACCOUNTS_OF = 'system:serviceaccounts:';

export interface NameCheck {
  readonly problemsOf: (policy: PolicySpec) => readonly UnreachablePart[];
  /** What could not be compared with the cluster, and why. */
  readonly unchecked: readonly string[];
}

/** Finds the namespaces and ServiceAccounts in policies that the cluster does not have. Kubernetes has no list of other users. */
export async function unknownNames(kube: KubeApi, policies: readonly PolicySpec[]): Promise<NameCheck> {
  const entries = policies.flatMap(({ match, exclude }) => [...match, ...exclude]);
  const [namespaces, accounts] = await Promise.all([
    entries.some((entry) => entry.namespaces ?? entry.groups) ? listOf(kube, '/api/v1/namespaces') : [],
    entries.some(({ users }) => users) ? listOf(kube, '/api/v1/serviceaccounts') : [],
  ]);
  const names = namespaces?.map(nameOf);
  const users = accounts?.map((account) => `${namespaceOf(account)}:${nameOf(account)}`);
  const checks = [
    ['namespaces', (pattern: string) => names && absence('namespace', pattern, names)],
    ['users', (pattern: string) => users && userProblem(pattern, users)],
    ['groups', (pattern: string) => names && groupProblem(pattern, names)],
  ] as const;
  return {
    problemsOf: (policy) =>
      (['match', 'exclude'] as const).flatMap((part) =>
        policy[part].flatMap((entry, i) =>
          checks.flatMap(([field, problemOf]) =>
            (entry[field] ?? []).flatMap((pattern, j) => {
              const reason = problemOf(pattern);
              return reason === undefined ? [] : [{ path: `spec.${part}[${i}].${field}[${j}]`, reason }];
            }),
          ),
        ),
      ),
    unchecked: Object.entries({ namespaces, ServiceAccounts: accounts }).flatMap(([what, list]) =>
      list === undefined ? [`cannot check whether these ${what} exist: you cannot list them in the cluster`] : [],
    ),
  };
}

function absence(kind: string, pattern: string, known: readonly string[]): string | undefined {
  if (pattern === '*' || known.some((name) => matchesGlob(pattern, name))) return undefined;
  const near = pattern.endsWith('*') ? known.flatMap(prefixPatterns) : known;
  return `the cluster has no ${kind} ${pattern}${didYouMean(pattern, near)}: this matches nothing until it is created`;
}

/** `prod-*` and `prod-eu-*` for `prod-eu-shop`. */
const prefixPatterns = (name: string): readonly string[] =>
  [...name.matchAll(/[-:]/g)].map(({ index }) => `${name.slice(0, index + 1)}*`);

function userProblem(pattern: string, accounts: readonly string[]): string | undefined {
  if (CONTROLLER_ACCOUNTS.has(pattern)) return undefined;
  if (pattern.startsWith(ACCOUNT_PREFIX))
    return absence('ServiceAccount', pattern.slice(ACCOUNT_PREFIX.length), accounts);
  // The prefix is missing or misspelt.
  const meant = accounts.find(
    (account) => `:${pattern.replace('/', ':')}:`.endsWith(`:${account}:`) || account.endsWith(`:${pattern}`),
  );
  if (meant === undefined || matchesGlob(pattern, ACCOUNT_PREFIX + meant)) return undefined;
  return `the user ${pattern} is not a ServiceAccount (did you mean ${ACCOUNT_PREFIX}${meant}?)`;
}

function groupProblem(pattern: string, namespaces: readonly string[]): string | undefined {
  return pattern.startsWith(ACCOUNTS_OF)
    ? absence('namespace', pattern.slice(ACCOUNTS_OF.length), namespaces)
    : undefined;
}
