import { at, textAt } from '../../../../../src/change/json.ts';
import { signerName, type Identity } from '../../../core/chain/identity.ts';
import {
  clusterNameOf,
  clusterOf,
  durationOption,
  sessionForWrite,
  type Session,
} from '../../../core/chain/session.ts';
import { KubeApi } from '../../../core/cluster/kube-api.ts';
import { printOutcome } from '../../../core/output/outcome.ts';
import type { PredictedRequest } from '../../../core/prediction/canonical.ts';
import type { ClusterRequests } from '../../../core/prediction/cluster-requests.ts';
import { isTerminating } from '../../../core/prediction/deletion.ts';
import { checkApplier } from '../../../core/proposals/window.ts';
import { confirm } from '../../../core/terminal/confirm.ts';
import { usageError } from '../../../../../src/errors/usage-error.ts';
import { showReviews } from '../../votes/vote.ts';
import { checkTermFlags } from '../asked-terms.ts';
import { proposerOf } from '../change-counter.ts';
import { announceMigrations, migrateInAdvance } from '../migrate-in-advance.ts';
import { proposeTogether, type ProposeOptions } from '../propose-requests.ts';
import { awaitApproval, checkAppliers } from './await-approval.ts';
import { mayVoteAfterClaim, proposalsToSign, signAsAuthor } from './own-vote.ts';
import { reportingRefusals } from './refusals.ts';
import { applyApproved, type Target } from './send.ts';
import { withReasonBeforePassphrase } from '../../../core/proposals/required-reason.ts';
import { attestRulesInForce } from '../../../../../src/review/chain/policies-in-force.ts';
import { canonicalForms, governingPolicies, isUnchanged } from '../governed-changes.ts';
import type { Policy } from '../../../../../src/governance/policy.ts';

export interface ApplyOptions extends ProposeOptions {
  /** The tool that will apply the objects, if it adds labels or annotations. */
  readonly appliedBy?: string;
  readonly gracePeriod?: string;
  readonly timeout?: string;
}

export type Prediction = Omit<Target, 'session' | 'requests'>;

/** Reads the author's files once. */
export type Source = (session: Session) => Promise<Prediction>;

/** Throws CLI_USAGE. */
export function checkApplyFlags({ apply, appliedBy, timeout, check, dryRun }: ApplyOptions): void {
  if (check === true && (apply === true || dryRun === true))
    throw usageError('--check changes nothing, so it cannot be combined with --apply or --dry-run');
  if (apply !== true && timeout !== undefined) throw usageError('--timeout needs --apply');
  if (apply === true && appliedBy !== undefined)
    throw usageError(
      '--apply uses kubectl, so it cannot be combined with --applied-by. Run `kubectl chain wait ID --for=approved`, and then run your tool',
    );
  durationOption('--timeout', timeout, Infinity);
}

/** Proposes the source in the cluster of each session, and with --apply goes on until it is applied. */
export async function proposeSource(
  sessions: readonly Session[],
  source: Source,
  options: ApplyOptions,
): Promise<void> {
  await checkTermFlags(sessions[0] as Session, options);
  const targets: Target[] = [];
  for (const given of sessions) {
    const session = options.apply === true ? await pinned(given) : given;
    if (options.apply === true) await checkApplier(new KubeApi(session.terminal, session.options), options.terms);
    const read = await source(session);
    const predict = async () => (await read.predict()).filter((request) => !isUnderWay(request, options));
    targets.push({ ...read, session, predict, requests: await predict() });
  }
  if (options.apply === true) targets.forEach(checkNamed);
  const reasoned = await withReasonBeforePassphrase(sessions[0] as Session, options, () => policiesOfAll(targets));
  if (options.apply === true && options.dryRun !== true) return proposeAndApply(targets, reasoned);
  if (options.apply !== true && options.check !== true) targets.forEach(announceMigrations);
  const holders = await proposeTogether(targets, reasoned);
  if (holders.length > 0 && options.dryRun !== true) for (const target of targets) await migrateInAdvance(target);
}

/** The policies that ask for votes on these requests. It needs no key. */
async function policiesOfAll(targets: readonly Target[]): Promise<readonly Policy[]> {
  const matched: Policy[] = [];
  for (const { session, requests } of targets) {
    const [cluster, rules] = [await clusterOf(session), await attestRulesInForce(session)];
    for (const one of await canonicalForms(session, undefined, cluster.name, requests, rules))
      if (!isUnchanged(one) && one.request.isOnlyInSync !== true)
        matched.push(...governingPolicies(cluster, rules.policies, one.change.attributes));
  }
  return matched;
}

/** Keeps no state of its own: each step asks the chain or the cluster what is left, so a second run continues the first. */
async function proposeAndApply(given: readonly Target[], options: ApplyOptions): Promise<void> {
  const { terminal } = (given[0] as Target).session;
  // With --output, standard output is one document, at the end.
  const { output, reason, ...plain } = options;
  const narrator = output === undefined ? terminal : { ...terminal, stdout: terminal.stderr };
  const targets = given.map((one) => ({ ...one, session: { ...one.session, terminal: narrator } }));
  const { session } = targets[0] as Target;
  const identity = (await proposerOf(session, options)) as Identity;

  const holders = await proposeTogether(targets, { ...plain, reason: reason ?? '' });
  const ids = holders.flatMap(({ id, isOptional }) => (isOptional ? [] : id));
  const optional = holders.flatMap(({ id, isOptional }) => (isOptional ? id : []));
  await checkAppliers(targets, ids);
  const names = ids.map((id) => `proposal/${id}`);
  const { toSign, unseen } = await proposalsToSign(session, identity, holders, options.full === true);
  if (unseen.length > 0) {
    await showReviews(terminal, unseen, options);
    const vote = unseen.some(({ proposal }) => mayVoteAfterClaim(proposal, identity))
      ? 'add your vote if it counts, '
      : '';
    await confirm(terminal, options, `sign this as its author ${signerName(identity)}, ${vote}and apply once approved`);
  } else if (ids.length > 0 && !holders.some(({ isNew }) => isNew))
    await confirm(terminal, options, `apply your changes in ${names.join(', ')} once approved`);
  for (const terms of toSign) await signAsAuthor(session, identity, terms, options);

  const approved = await awaitApproval(
    session,
    ids,
    durationOption('--timeout', options.timeout, Infinity),
    options.terms,
    !targets.some(({ hasGeneratedValues }) => hasGeneratedValues),
    optional,
  );
  let changes = 0;
  for (const target of targets) {
    const apply = () => (target.apply ?? applyApproved)(target, identity, approved, options);
    changes += await reportingRefusals(target, identity, approved, apply);
  }
  if (changes === 0 && targets.every(({ apply }) => apply === undefined))
    terminal.stderr('nothing to apply: the cluster is already in the requested state\n');
  const fields = { ...(ids.length > 0 && { proposal: approved.at(-1)?.id ?? ids.at(-1) }), proposals: ids, changes };
  if (output !== undefined)
    await printOutcome(terminal, options, names, changes === 0 ? 'unchanged' : 'applied', fields);
}

/** A deletion that an earlier run has begun needs no second vote, unless the author now shortens its grace period. */
function isUnderWay({ operation, old }: PredictedRequest, { apply, gracePeriod }: ApplyOptions): boolean {
  if (apply !== true || operation !== 'DELETE' || !isTerminating(old)) return false;
  return Number(gracePeriod ?? Infinity) >= Number(at(old, 'metadata', 'deletionGracePeriodSeconds') ?? 0);
}

/** A vote takes hours, in which the author may switch the current context in another terminal. */
async function pinned(session: Session): Promise<Session> {
  const there = await sessionForWrite(session, await clusterNameOf(session));
  const { name } = there.context;
  return name === '' ? there : { ...there, options: { ...there.options, context: name } };
}

/** A second run could not tell whether an object with a generated name was created. Throws CLI_USAGE. */
function checkNamed({ requests }: ClusterRequests): void {
  const unnamed = requests.find(({ manifest }) => manifest && textAt(manifest.object, 'metadata', 'name') === '');
  if (unnamed !== undefined)
    throw usageError(
      `--apply: a ${unnamed.resource.kind} has only generateName; give it a name, or propose it without --apply and then run kubectl chain apply ID`,
    );
}
