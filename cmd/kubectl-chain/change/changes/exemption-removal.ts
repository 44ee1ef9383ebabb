/** A proposal that deletes an exempt account offers to remove its exemption in the same round of votes. */
import { canonicalText } from '../../../../src/codec/index.ts';
import { isChainError } from '../../../../src/errors/chain-error.ts';
import { shortUser } from '../../../../src/governance/accounts.ts';
import { durationMs } from '../../../../src/governance/duration.ts';
import { usersIn } from '../../../../src/governance/exemptions.ts';
import { matchesAnyGlob } from '../../../../src/governance/pattern.ts';
import { parseExemptions } from '../../../../src/governance/policy-parse.ts';
import { APP_VERSION_NEWEST } from '../../../../src/ledger/index.ts';
import { configProposal } from '../../../../src/modules/proposals/config-proposal.ts';
import { EXEMPTION_DELAY_MAX_MS, REASON_MAX } from '../../../../src/schema/limits.ts';
import type { ConfigChange } from '../../../../src/types/config-change.ts';
import type { Terms } from '../../../../src/types/grant.ts';
import {
  accountsAmong,
  exemptAccounts,
  isDeletedBy,
  lastTaskOf,
  policiesOf,
  removalChanges,
} from '../../configuration/exemptions/leaving.ts';
import { accountsOf, chainRulesOf, rbacAfter, userOfPods } from '../../configuration/exemptions/of-release.ts';
import { isUninstall } from '../../configuration/exemptions/writers.ts';
import { freshNonce, signAndSubmit, type Identity } from '../../core/chain/identity.ts';
import type { Session } from '../../core/chain/session.ts';
import { registeredClusters } from '../../../../src/review/chain/state-documents.ts';
import { KubeApi } from '../../core/cluster/kube-api.ts';
import { listerOf } from '../../../../src/review/cluster/list-of.ts';
import { liveProposals } from '../../../../src/review/configuration/live-proposals.ts';
import { exemptUsersIn } from '../../../../src/review/coverage/deployers.ts';
import { type Rules } from '../../../../src/review/coverage/requests.ts';
import { distinct, overlaps } from '../../../../src/review/coverage/selectors.ts';
import { exactDuration } from '../../../../src/text/durations.ts';
import type { ClusterRequests } from '../../core/prediction/cluster-requests.ts';
import { hookManifests, objectsIn, storedHelmRelease, yamlStream } from '../../core/prediction/helm-release.ts';
import { isConfirmed } from '../../core/terminal/confirm.ts';
import type { Holder } from './author-apply/holders.ts';
import { namedUsers, type ExemptOptions } from './exemption-offer.ts';
import { tell, warn } from '../../core/terminal/tell.ts';

interface RemovalOptions extends ExemptOptions {
  readonly terms?: Terms;
}

export interface Removal {
  readonly users: readonly string[];
  readonly config: readonly ConfigChange[];
}

const MINUTE_MS = 60_000;
/** For hooks and finalizers. */
const FINISH_MIN_MS = 15 * MINUTE_MS;

const namesOf = (users: readonly string[]): string => users.map(shortUser).join(', ');
const removalCommand = (users: readonly string[]): string =>
  `kubectl chain propose exemption --serviceaccount ${users.map(shortUser).join()} --remove`;

/** `--yes` chooses the removal, because it only takes rights away. `--exempt` keeps the exemption of the account that it names. */
export async function chooseRemoval(
  wanted: readonly ClusterRequests[],
  options: RemovalOptions,
): Promise<Removal | undefined> {
  const chosen: Removal[] = [];
  for (const release of wanted) chosen.push(...[(await chooseInCluster(release, options)) ?? []].flat());
  if (chosen.length === 0) return undefined;
  return { users: distinct(chosen.flatMap(({ users }) => users)), config: chosen.flatMap(({ config }) => config) };
}

async function chooseInCluster(release: ClusterRequests, options: RemovalOptions): Promise<Removal | undefined> {
  const { session } = release;
  const { terminal } = session;
  const rules = await chainRulesOf(session);
  const exempt = exemptAccounts(rules);
  if (exempt.length === 0) return undefined;
  await warnOfPendingRemovals(release, exempt);
  const leaving = await leavingAccounts(release, exempt);
  const kept = new Map<string, string>();
  for (const user of usersOfDeletedPods(release).filter((one) => exempt.includes(one) && !leaving.includes(one)))
    kept.set(user, 'its ServiceAccount is not being deleted');
  const tasks = await lastTasks(release, leaving, options);
  for (const user of leaving) {
    const why = await reasonToKeep(session, rules, user, options);
    if (why !== undefined) kept.set(user, why);
  }
  const users = leaving.filter((user) => !kept.has(user));
  const busy = users.find((user) => tasks.has(user));
  const delayMs = busy === undefined ? undefined : timeToFinish(release, rules, options);
  const config = removalChanges(rules, users, delayMs);
  for (const { user } of rules.cluster.operators ?? [])
    if (users.includes(user))
      kept.set(user, 'it is listed in the cluster record, and changing that record reinstalls the gate');

  if (kept.size > 0)
    tell(
      terminal,
      ...[...kept].map(([user, why]) => `note: ${shortUser(user)} stays exempt, because ${why}`),
      `  To remove the exemption afterwards: ${removalCommand([...kept.keys()])}`,
    );
  if (config.length === 0) return undefined;
  tell(
    terminal,
    `note: the exemption of ${namesOf(users)} would remain, and apply to any new account with that name`,
    ...(busy === undefined
      ? []
      : [
          `  ${shortUser(busy)} still needs it, because ${tasks.get(busy)}.`,
          `  The removal will therefore take effect only ${exactDuration(delayMs ?? 0)} after its approval.`,
        ]),
    ...(release.helm?.aftermath ? ['  A rollback brings the account back, but not a removed exemption.'] : []),
  );
  if (options.yes === true || options.dryRun === true) {
    tell(
      terminal,
      `  A second proposal will remove the exemption. To keep it, add: --exempt ${users.map(shortUser).join()}`,
    );
    return { users, config };
  }
  const question = `also propose to remove the exemption of ${namesOf(users)}`;
  if (terminal.isInteractive && (await isConfirmed(terminal, question))) return { users, config };
  tell(terminal, `  To remove it later: ${removalCommand(users)}`);
  return undefined;
}

async function leavingAccounts(release: ClusterRequests, exempt: readonly string[]): Promise<readonly string[]> {
  const { session, requests, helm } = release;
  const deleted = exempt.filter((user) => isDeletedBy(requests, user));
  if (helm === undefined || !isUninstall(release) || deleted.length === exempt.length) return deleted;
  const kube = new KubeApi(session.terminal, session.options);
  const stored = await storedHelmRelease(kube, helm.terms.name, helm.terms.namespace);
  const hooks = stored === undefined ? [] : await objectsIn(kube, yamlStream(hookManifests(stored)));
  const ofHooks = accountsAmong(hooks, helm.terms.namespace);
  return exempt.filter((user) => deleted.includes(user) || ofHooks.includes(user));
}

const usersOfDeletedPods = (release: ClusterRequests): readonly string[] =>
  isUninstall(release) ? release.requests.flatMap(({ old, namespace }) => userOfPods(old, namespace) ?? []) : [];

async function reasonToKeep(
  { reader }: Session,
  rules: Rules,
  user: string,
  options: RemovalOptions,
): Promise<string | undefined> {
  if (namedUsers(options).includes(user)) return 'you named it with --exempt';
  const others = (await registeredClusters(reader)).filter((name) => name !== rules.cluster.name);
  const own = policiesOf(rules).filter(({ spec }) => exemptUsersIn(spec.exclude).includes(user));
  const other = others.find((name) => own.some(({ spec }) => matchesAnyGlob(spec.clusters, name)));
  return other && `the same exemption also applies in cluster ${other}`;
}

/** Why each of these accounts must still write after the vote. A removal without a delay is in force before anything is deleted. */
async function lastTasks(
  { session, requests }: ClusterRequests,
  users: readonly string[],
  { terms }: RemovalOptions,
): Promise<ReadonlyMap<string, string>> {
  if (users.length === 0 || terms?.notBeforeMs !== undefined)
    return new Map(users.map((user) => [user, 'it keeps running until the window opens']));
  const namespaces = distinct(requests.map(({ namespace }) => namespace).filter(Boolean));
  const written = requests.filter(({ object }) => object !== null);
  const rbac = await rbacAfter(listerOf(new KubeApi(session.terminal, session.options)), namespaces, written);
  return new Map(users.flatMap((user) => [lastTaskOf(requests, rbac, user) ?? []].flat().map((task) => [user, task])));
}

/** From the approval until the last moment at which the deletion may begin, and then the time that it may take. */
function timeToFinish(
  { session, requests, helm }: ClusterRequests,
  rules: Rules,
  { terms = {} }: RemovalOptions,
): number {
  const nowMs = session.terminal.nowMs();
  const namespaces = distinct(requests.map(({ namespace }) => namespace));
  const validityMs = Math.max(
    0,
    ...policiesOf(rules)
      .filter(({ spec }) => spec.match.some((entry) => overlaps(entry, { namespaces })))
      .map(({ spec }) => durationMs(spec.deadlines.execution) ?? 0),
  );
  const lastStartMs = terms.notAfterMs ?? Math.max(terms.notBeforeMs ?? 0, nowMs) + validityMs;
  const totalMs = lastStartMs - nowMs + Math.max(helm?.terms.finishMs ?? 0, FINISH_MIN_MS);
  return Math.min(Math.ceil(totalMs / MINUTE_MS) * MINUTE_MS, EXEMPTION_DELAY_MAX_MS);
}

/** After an uninstall, its removal may still be open when the release is installed again. */
async function warnOfPendingRemovals({ session, requests }: ClusterRequests, exempt: readonly string[]): Promise<void> {
  const started = accountsOf(requests.filter(({ old }) => old === null)).filter(({ user }) => exempt.includes(user));
  if (started.length === 0) return;
  for (const { id, config } of await liveProposals(session.reader)) {
    const changes = config.flatMap((one) =>
      one.type === 'exemption-put' ? [parseExemptions(one, APP_VERSION_NEWEST)] : [],
    );
    const lost = changes.flatMap(({ added, removed }) =>
      usersIn(removed).filter((one) => !usersIn(added).includes(one)),
    );
    const users = started.map(({ user }) => user).filter((user) => lost.includes(user));
    if (users.length > 0)
      warn(
        session.terminal,
        `proposal/${id} removes the exemption of ${namesOf(users)}; to keep it, its voters must run: kubectl chain reject ${id}`,
      );
  }
}

/** For the output. It is not among `proposals`, because pipelines wait for all of those before they delete. */
export const removalField = ([holder]: readonly Holder[]): object => (holder ? { exemptionRemoval: holder.id } : {});

/** Nothing waits for this proposal, and the deletions in the proposals `ids` go on if it cannot be made. */
export async function proposeRemoval(
  session: Session,
  identity: Identity,
  removal: Removal | undefined,
  ids: readonly number[],
  options: RemovalOptions,
): Promise<readonly Holder[]> {
  if (removal === undefined || options.dryRun === true) return [];
  const { terminal, reader } = session;
  const { users, config } = removal;
  const cause = ids.length === 0 ? 'Its author deletes' : `proposal/${ids.join(', proposal/')} deletes`;
  const reason = `${cause} ${namesOf(users)}${options.reason ? `: ${options.reason}` : ''}`.slice(0, REASON_MAX);
  try {
    // The delay until a window is shorter with each run.
    const textOf = (changes: readonly ConfigChange[]) =>
      canonicalText(changes.map((one) => ({ ...one, delayMs: 'delayMs' in one })));
    const same = (await liveProposals(reader)).find((one) => textOf(one.config) === textOf(config));
    const submit = () => signAndSubmit(session, identity, configProposal(config, freshNonce(), reason));
    const id = same?.id ?? (await submit()).result.proposal ?? 0;
    tell(
      terminal,
      `proposal/${id} removes the exemption of ${namesOf(users)}`,
      ...(options.apply === true && ids.length > 0 ? [] : [`voters: kubectl chain approve ${[...ids, id].join(' ')}`]),
    );
    return [{ id, changes: 0, isNew: same === undefined, isOptional: true }];
  } catch (error) {
    if (!isChainError(error)) throw error;
    warn(
      terminal,
      `the removal of the exemption could not be proposed: ${error.message}`,
      `  To try again: ${removalCommand(users)}`,
    );
    return [];
  }
}
