/** Names the users who may write Helm's release Secrets. */
import { ACCOUNT_PREFIX, accountOf, shortUser } from '../../../../src/governance/accounts.ts';
import { parsePolicySpec } from '../../../../src/governance/policy-parse.ts';
import { SINCE_VERSION } from '../../../../src/types/rules.ts';
import { currentUser } from '../../core/cluster/current-user.ts';
import type { Survey } from '../../core/cluster/survey.ts';
import { missingIn, when } from '../../core/config/change-review.ts';
import { deployersIn, isForHelm } from '../../core/coverage/deployers.ts';
import type { NamedSpec } from '../../core/coverage/requests.ts';
import { candidatesIn } from '../exemptions/candidates.ts';
import { deployerEntry, opensHelm } from '../policies/namespace-policy.ts';
import { uncovered } from '../policies/policy-weakenings.ts';
import type { Terminal } from '../../core/terminal/terminal.ts';
import { say, type GovernOptions } from './dialogue.ts';
import { refuse } from './namespaces.ts';

interface Plan {
  readonly drafts: readonly NamedSpec[];
  readonly continued?: readonly NamedSpec[];
  readonly appVersion: number;
}

const isExactUser = (user: string): boolean =>
  /^[^*\s]([^*]*[^*\s])?$/.test(user) && (!user.startsWith(ACCOUNT_PREFIX) || accountOf(user) !== undefined);

/** The values of `--allow` that let this deployer be impersonated, as Flux does with `serviceAccountName`. */
const waiversOf = (user: string): readonly string[] => [user, shortUser(user)].map((name) => `${name}=impersonation`);

/** Adds those of `--deployer`. Without it, the proposer is the deployer of a policy that has not chosen yet, so a repetition changes nothing. */
export async function withDeployers(
  terminal: Terminal,
  options: GovernOptions,
  { drafts, continued = [], appVersion }: Plan,
): Promise<readonly NamedSpec[]> {
  checkFlags(options, appVersion);
  const undecided = drafts.filter(({ name, spec }) => {
    const before = continued.find((one) => one.name === name);
    return !spec.exclude.some(isForHelm) && (before?.spec.exclude.some(opensHelm) ?? true);
  });
  const needsDefault = options.deployer === undefined && undecided.length > 0;
  const proposer = needsDefault ? [(await currentUser(terminal, options)) ?? ''].filter(isExactUser) : [];
  if (needsDefault && proposer.length === 0)
    say(terminal, [
      'warning: cannot tell your Kubernetes user, so Helm will work only for releases proposed with --helm; --deployer USER names a deployer',
    ]);
  return drafts.map((draft) => {
    const { name, spec } = draft;
    const users = new Set(options.deployer ?? (undecided.includes(draft) ? proposer : []));
    const isWaived = (user: string): boolean => waiversOf(user).some((flag) => options.allow?.includes(flag));
    const entries = [...users].map((user) => deployerEntry(name, user, isWaived(user)));
    const exclude = [...spec.exclude, ...uncovered(entries, spec.exclude)];
    return { name, spec: parsePolicySpec({ ...spec, exclude }, appVersion) };
  });
}

function checkFlags({ deployer = [] }: GovernOptions, appVersion: number): void {
  if (deployer.length > 0 && appVersion < SINCE_VERSION.addOns)
    refuse(
      `--deployer needs version ${SINCE_VERSION.addOns} of the rules`,
      'Run `kubectl chain propose upgrade` first.',
    );
  for (const user of deployer)
    if (!isExactUser(user))
      refuse(
        `--deployer ${JSON.stringify(user)} is not the name of one user`,
        `Give the name that \`kubectl auth whoami\` shows. A ServiceAccount is ${ACCOUNT_PREFIX}NAMESPACE:NAME.`,
      );
}

/** The options without the values of `--allow` that are about deployers. */
export function forControllers({ allow = [], ...options }: GovernOptions): GovernOptions {
  const left = missingIn((options.deployer ?? []).flatMap(waiversOf), allow);
  return { ...options, ...(left.length > 0 && { allow: left }) };
}

/** Misspelt deployers, and controllers such as that of Flux whose releases would stop. */
export function deployerWarnings(
  survey: Survey,
  policies: readonly NamedSpec[],
  { deployer = [] }: GovernOptions,
): readonly string[] {
  const { users, unread } = survey.rbac;
  return [
    ...missingIn(users, deployer).flatMap((user) =>
      when(
        unread.length === 0,
        `warning: no role binding names the deployer ${user}: check the spelling. A ServiceAccount is ${ACCOUNT_PREFIX}NAMESPACE:NAME`,
      ),
    ),
    ...policies
      .filter(({ spec }) => !spec.exclude.some(opensHelm))
      .flatMap(({ name, spec }) =>
        candidatesIn(survey, name)
          .filter(({ user }) => /\b(helm|fleet)\b/.test(user) && !deployersIn(spec.exclude).includes(user))
          .map(({ user }) => `warning: if ${shortUser(user)} installs charts in ${name}, it needs --deployer ${user}`),
      ),
  ];
}
