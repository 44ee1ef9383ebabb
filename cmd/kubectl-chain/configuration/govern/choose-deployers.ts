/** Names the users who may roll back, repair drift and write Helm's release Secrets. */
import { ACCOUNT_PREFIX, accountOf, shortUser } from '../../../../src/governance/accounts.ts';
import { deployersOf } from '../../../../src/governance/deployers/entries.ts';
import { usersIn } from '../../../../src/governance/exemptions.ts';
import { parsePolicySpec } from '../../../../src/governance/policy-parse.ts';
import type { Deployer, PolicySpec, Selector } from '../../../../src/governance/policy.ts';
import { APP_VERSION_NEWEST } from '../../../../src/ledger/index.ts';
import { currentUser } from '../../core/cluster/current-user.ts';
import type { Survey } from '../../../../src/review/cluster/survey.ts';
import { missingIn, when } from '../../../../src/review/configuration/change-review.ts';
import { deployersIn } from '../../../../src/review/coverage/deployers.ts';
import type { NamedSpec } from '../../../../src/review/coverage/requests.ts';
import { candidatesIn } from '../../../../src/review/controllers/candidates.ts';
import { deployerEntry, opensHelm } from '../../../../src/review/configuration/policies/namespace-policy.ts';
import { uncovered } from '../../../../src/review/configuration/policies/policy-weakenings.ts';
import type { Terminal } from '../../core/terminal/terminal.ts';
import type { GovernOptions } from './dialogue.ts';
import { refuse } from './namespaces.ts';
import type { Electorate } from '../../../../src/review/configuration/policies/required-votes.ts';
import { tell } from '../../core/terminal/tell.ts';

interface Plan {
  readonly drafts: readonly NamedSpec[];
  readonly continued?: readonly NamedSpec[];
  readonly orgs: Electorate;
  /** A team owns one of the drafts. */
  readonly isOwned: boolean;
}

const UNKNOWN_USER =
  'warning: cannot determine your Kubernetes user, so you do not become a deployer, and Helm will work only for releases proposed with --helm; to name a deployer, use --deployer USER';
const noDefault = (where: string): string =>
  `note: ${where} nobody is a deployer by default: whoever proposes a release (for a chart, with --helm) can roll it back; a GitOps controller needs --deployer, or --applier in each proposal`;

const isExactUser = (user: string): boolean =>
  /^[^*\s]([^*]*[^*\s])?$/.test(user) && (!user.startsWith(ACCOUNT_PREFIX) || accountOf(user) !== undefined);

/** The values of `--allow` that let this deployer be impersonated, as Flux does with `serviceAccountName`. */
const waiversOf = (user: string): readonly string[] => [user, shortUser(user)].map((name) => `${name}=impersonation`);

/**
 * Adds those of `--deployer`. Without it, the proposer is the deployer of a new policy only, so a repetition changes nothing. Between
 * companies and for a team there is no default: whoever typed the command could undo the releases of the others.
 */
export async function withDeployers(
  terminal: Terminal,
  options: GovernOptions,
  { drafts, continued = [], orgs, isOwned }: Plan,
): Promise<readonly NamedSpec[]> {
  checkFlags(options);
  const isShared = orgs.length > 1;
  const undecided = drafts.filter(({ name }) => !continued.some((one) => one.name === name));
  const needsDefault = options.deployer === undefined && undecided.length > 0;
  const proposer = needsDefault ? await defaultDeployers(terminal, options, isShared, isOwned) : [];
  return drafts.map((draft) => {
    const users = new Set(options.deployer ?? (undecided.includes(draft) ? proposer : []));
    const wanted = [...users].map((user): Deployer => ({
      user,
      ...(waiversOf(user).some((flag) => options.allow?.includes(flag)) && { impersonation: true }),
      ...(isShared && { anyCompany: true }),
    }));
    const spec = wanted.reduce((last, one) => withDeployer(draft.name, last, one), draft.spec);
    return { name: draft.name, spec: parsePolicySpec(spec, APP_VERSION_NEWEST) };
  });
}

async function defaultDeployers(
  terminal: Terminal,
  options: GovernOptions,
  isShared: boolean,
  isOwned: boolean,
): Promise<readonly string[]> {
  if (isShared || isOwned) {
    tell(terminal, noDefault(isShared ? 'with several companies' : "in a team's namespace"));
    return [];
  }
  const user = (await currentUser(terminal, options)) ?? '';
  if (isExactUser(user)) return [user];
  tell(terminal, UNKNOWN_USER);
  return [];
}

/** The user keeps what the policy gives it already. */
function withDeployer(namespace: string, spec: PolicySpec, wanted: Deployer): PolicySpec {
  const { user } = wanted;
  const entry = deployerEntry(namespace, user, wanted.impersonation);
  const present = deployersIn(spec, namespace);
  const isCovered = (one: Selector): boolean => uncovered([one], present).length === 0;
  const { deployers = [] } = spec;
  const old = deployers.find((one) => one.user === user);
  if (isCovered(entry) && (old?.anyCompany === true || wanted.anyCompany === undefined)) return spec;
  const isImpersonated = user.startsWith(ACCOUNT_PREFIX) && isCovered(deployerEntry(namespace, user, true));
  const next: Deployer = { ...old, ...wanted, ...(isImpersonated && { impersonation: true }) };
  return { ...spec, deployers: old ? deployers.with(deployers.indexOf(old), next) : [...deployers, next] };
}

function checkFlags({ deployer = [] }: GovernOptions): void {
  for (const user of deployer)
    if (!isExactUser(user))
      refuse(
        `--deployer ${JSON.stringify(user)} is not the exact name of a single user`,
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
          .filter(({ user }) => /\b(helm|fleet)\b/.test(user) && !usersIn(deployersOf(spec)).includes(user))
          .map(({ user }) => `warning: if ${shortUser(user)} installs charts in ${name}, it needs --deployer ${user}`),
      ),
  ];
}
