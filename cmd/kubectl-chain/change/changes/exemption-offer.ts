import { isChainError } from '../../../../src/errors/chain-error.ts';
import { accountOf, shortUser } from '../../../../src/governance/accounts.ts';
import { RIGHTS } from '../../../../src/governance/rights.ts';
import type { ConfigChange } from '../../../../src/types/config-change.ts';
import { allowancesOf, userNamed } from '../../configuration/exemptions/arguments.ts';
import {
  accountsOf,
  exemptionChanges,
  obstacleTo,
  refusedWrites,
  surveyOfRelease,
  type ReleaseAccount,
  type ReleaseSurvey,
} from '../../configuration/exemptions/of-release.ts';
import type { Identity } from '../../core/chain/identity.ts';
import { attestRulesInForce } from '../../core/chain/policies-in-force.ts';
import { clusterOf, type Session } from '../../core/chain/session.ts';
import { KubeApi } from '../../core/cluster/kube-api.ts';
import { liveProposalWith } from '../../core/config/live-proposals.ts';
import { submitConfig } from '../../core/config/propose-config.ts';
import { exemptUsersIn } from '../../core/coverage/deployers.ts';
import { someOf } from '../../core/coverage/listing.ts';
import { distinct, isOutsideNamespaces, resourceText } from '../../core/coverage/selectors.ts';
import type { SigningOptions } from '../../core/output/options.ts';
import type { ClusterRequests } from '../../core/prediction/cluster-requests.ts';
import { isConfirmed } from '../../core/terminal/confirm.ts';
import { printable } from '../../core/terminal/printable.ts';
import { usageError } from '../../core/terminal/usage-error.ts';
import type { Holder } from './author-apply/holders.ts';

export interface ExemptOptions extends SigningOptions {
  readonly exempt?: readonly string[];
  readonly allow?: readonly string[];
  readonly apply?: boolean;
  readonly helm?: boolean;
}

/**
 * Names the hooks and operators of a release that the gate will refuse, and returns the exemptions that the author
 * chooses. `--yes` chooses none, because they outlast the release. Throws CLI_USAGE.
 */
export async function chooseExemptions(
  wanted: readonly ClusterRequests[],
  options: ExemptOptions,
): Promise<readonly ConfigChange[]> {
  const isAlone = wanted.length === 1;
  if (!isAlone && options.exempt !== undefined) throw usageError('--exempt needs exactly one --cluster-name');
  const changes: ConfigChange[] = [];
  for (const release of wanted) changes.push(...(await chooseInCluster(release, options, isAlone)));
  return changes;
}

async function chooseInCluster(
  release: ClusterRequests,
  options: ExemptOptions,
  isAlone: boolean,
): Promise<readonly ConfigChange[]> {
  const { terminal } = release.session;
  const say = (lines: readonly string[]): void => terminal.stderr(lines.map((line) => `${printable(line)}\n`).join(''));
  const accounts = accountsOf(release.requests);
  const survey = await surveyFor(release);
  const chosen = namedUsers(survey, accounts, options.exempt ?? []);
  const allowances = allowancesOf(options.allow, chosen, survey.appVersion);
  const namespaces = distinct(release.requests.map(({ namespace }) => namespace).filter(Boolean));
  const mayAsk =
    isAlone && terminal.isInteractive && options.yes !== true && options.dryRun !== true && chosen.length === 0;
  const offer = `  To propose a lasting exemption too, add${options.helm === true ? ' before --helm' : ''}: --exempt`;
  const byHand: string[] = [];
  for (const account of accounts) {
    const { user, isHook, isNew, workload } = account;
    const name = shortUser(user);
    const obstacle = obstacleTo(survey, account, namespaces);
    const { text, rights } = refusalOf(survey, user, namespaces);
    if (obstacle === undefined && isNew && !isHook) say(elsewhereNote(survey, user, namespaces));
    if (text === '') continue;
    const lacking = rights.filter((right) => right !== 'objects' && !allowances(user).includes(right)).join();
    if (chosen.includes(user)) {
      if (obstacle !== undefined)
        throw usageError(`--exempt ${name}: ${obstacle}. Name its single writes: ${singleWrites(name, namespaces)}`);
      if (lacking !== '')
        say([`note: the exemption of ${name} omits ${lacking}; if it needs them, add --allow ${name}=${lacking}`]);
      continue;
    }
    say([`warning: ${isHook ? 'the hook ' : ''}${workload} will be refused if it writes ${text}`]);
    if (!isAlone) byHand.push(name);
    else if (obstacle !== undefined) {
      say([`  No exemption is offered for ${name}: ${obstacle}.`]);
      byHand.push(name);
    } else if (!rights.includes('objects')) say([`${offer} ${name} --allow ${name}=${lacking}`]);
    else if (!mayAsk || !isNew) say([`${offer} ${name}`]);
    else if (await isConfirmed(terminal, `also propose a lasting exemption of ${name} for these writes`))
      chosen.push(user);
  }
  if (byHand[0] !== undefined)
    say([`note: single writes can be exempt, as in: ${singleWrites(byHand[0], namespaces)}`]);
  if (isUninstall(release)) say(leftoverNotes(survey, namespaces));
  return exemptionChanges(survey, chosen, namespaces, allowances);
}

/** They are a proposal of their own, since other rules decide on the configuration. It ends no approval. */
export async function proposeExemptions(
  session: Session,
  identity: Identity,
  config: readonly ConfigChange[],
  { output: _output, ...options }: ExemptOptions,
): Promise<readonly Holder[]> {
  if (config.length === 0) return [];
  const { terminal, reader } = session;
  const same = await liveProposalWith(reader, config);
  if (same !== undefined) {
    terminal.stderr(`proposal/${same.id} already contains the exemption\n`);
    return [{ id: same.id, changes: 0, isNew: false }];
  }
  // Standard output is that of the release.
  const aside = { ...session, terminal: { ...terminal, stdout: terminal.stderr } };
  try {
    const id = await (options.apply === true
      ? submitConfig(aside, identity, config, { ...options, offersVote: false }, ', and add your vote where it counts')
      : submitConfig(aside, identity, config, options));
    return id === undefined ? [] : [{ id, changes: 0, isNew: true }];
  } catch (error) {
    if (!isChainError(error, 'CLI_DECLINED')) throw error;
    terminal.stderr('note: the release goes on without the exemption\n');
    return [];
  }
}

const isUninstall = ({ helm }: ClusterRequests): boolean => helm !== undefined && helm.aftermath === undefined;

async function surveyFor(release: ClusterRequests): Promise<ReleaseSurvey> {
  const { session, requests } = release;
  // A delete hook runs while the roles of its release still exist.
  const objects = requests
    .map(({ object, old }) => object ?? (isUninstall(release) ? old : null))
    .filter((one) => one !== null);
  const [cluster, rules, survey] = await Promise.all([
    clusterOf(session),
    attestRulesInForce(session),
    surveyOfRelease(new KubeApi(session.terminal, session.options), objects),
  ]);
  return { cluster, ...rules, ...survey };
}

/** Throws CLI_USAGE. */
function namedUsers(survey: ReleaseSurvey, accounts: readonly ReleaseAccount[], flags: readonly string[]): string[] {
  const known = accounts.map(({ user }) => user);
  const users = flags.flatMap((flag) => flag.split(',')).map((name) => userNamed(name, []));
  // A pipeline repeats its flags at each upgrade, where an installation's hook does not run.
  const unknown = users.find((user) => !known.includes(user) && !exemptUsers(survey).includes(user));
  if (unknown === undefined) return users;
  throw usageError(
    `--exempt ${shortUser(unknown)}: nothing that this command starts has that account; it uses ${known.map(shortUser).join(', ') || 'none'}`,
  );
}

/** `text` is like `secrets in shop`, and empty if nothing is refused. */
function refusalOf(survey: ReleaseSurvey, user: string, namespaces: readonly string[]) {
  const refused = namespaces
    .flatMap((namespace) =>
      refusedWrites(survey, user, namespace, RIGHTS).map(({ entry }) => ({ ...entry, namespace })),
    )
    // Few of those who write Secrets write tokens.
    .filter(({ rights, resources }) => rights?.[0] !== 'tokens' || resources?.[0]?.resource !== 'secrets');
  const resources = distinct(refused.flatMap((entry) => entry.resources?.map(resourceText) ?? []));
  const places = distinct(refused.flatMap((entry) => (isOutsideNamespaces(entry) ? [] : entry.namespace)));
  return {
    text: [someOf(resources), places.join(', ')].filter(Boolean).join(' in '),
    places,
    rights: distinct(refused.flatMap(({ rights = [] }) => rights)),
  };
}

/** Most operators have nothing to do in most namespaces, so the offer covers only those of the release. */
function elsewhereNote(survey: ReleaseSurvey, user: string, own: readonly string[]): readonly string[] {
  const governed = distinct(
    survey.policies.flatMap(({ spec }) => spec.match.flatMap(({ namespaces = [] }) => namespaces)),
  );
  const { places } = refusalOf(
    survey,
    user,
    governed.filter((name) => /^[-a-z0-9]+$/.test(name) && !own.includes(name)),
  );
  if (places.length === 0) return [];
  return [
    `note: ${shortUser(user)} will be refused in ${someOf(places)}. If it must write there, run after the release:`,
    `  kubectl chain propose exemption --serviceaccount ${shortUser(user)} -n ${places[0]}`,
  ];
}

const singleWrites = (name: string, [namespace]: readonly string[]): string =>
  `kubectl chain propose exemption --serviceaccount ${name} -n ${namespace} --resource TYPE --name NAME`;

const exemptUsers = ({ policies }: ReleaseSurvey): readonly string[] =>
  exemptUsersIn(policies.flatMap(({ spec }) => spec.exclude));

function leftoverNotes(survey: ReleaseSurvey, namespaces: readonly string[]): readonly string[] {
  return exemptUsers(survey)
    .filter((user) => namespaces.includes(accountOf(user)?.namespace ?? ''))
    .map(shortUser)
    .flatMap((name) => [
      `note: ${name} stays exempt. If it belongs to this release, run afterwards:`,
      `  kubectl chain propose exemption --serviceaccount ${name} --remove`,
    ]);
}
