import { counted, someOf } from '../../../../src/codec/english.ts';
import { areRivals, mayEnd, repeatsHelmRelease, type Successor } from '../../../../src/modules/proposals/succession.ts';
import { nativeBackend } from '../../../../src/crypto/index.ts';
import { ChainError } from '../../../../src/errors/chain-error.ts';
import { digestsOf } from '../../../../src/modules/proposals/details.ts';
import type { Proposal } from '../../../../src/modules/proposals/types.ts';
import { auditKey } from '../../../../src/schema/audit-keys.ts';
import { CHANGES_MAX, OUTDATED_MAX } from '../../../../src/schema/limits.ts';
import type { ClusterId, Hash } from '../../../../src/types/brand.ts';
import type { Terms } from '../../../../src/types/grant.ts';
import { signerName, type Identity } from '../../core/chain/identity.ts';
import { policiesInForce } from '../../../../src/review/chain/policies-in-force.ts';
import { clusterOf, type Session } from '../../core/chain/session.ts';
import { checkPlannedTerms, type TermFlags } from './asked-terms.ts';
import { checkEarlierProposals, existingHolder, type Holder } from './author-apply/holders.ts';
import { proposerOf, tooManyChanges } from './change-counter.ts';
import { earlierReleases } from './earlier-releases.ts';
import { chooseExemptions, proposeExemptions, type ExemptOptions } from './exemption-offer.ts';
import { chooseRemoval, proposeRemoval, removalField } from './exemption-removal.ts';
import { predictAdmissions, warnOfOtherCompanies } from './existing-proposal.ts';
import { classifyChanges, printTitles, shortTitle } from './governed-changes.ts';
import { withHelmGrants } from './helm/follow-ups.ts';
import { storageObstacle } from './helm/storage.ts';
import { distinct, type RenderedPart } from './pull-request/comparison.ts';
import { checkApproval, withoutEarlierCommits } from './pull-request/pull-request.ts';
import { showPlans } from './show-plans.ts';
import { detailsOfAll, submitProposals, type ProposalPlan, type ShownChange } from './submit-proposal.ts';
import { warnOfUnstated, withUngoverned } from './ungoverned.ts';
import { humanDuration } from '../../../../src/text/durations.ts';
import { printOutcome } from '../../core/output/outcome.ts';
import type { PagerOptions } from '../../core/output/pager.ts';
import type { ClusterRequests } from '../../core/prediction/cluster-requests.ts';
import { addAuthorVote, confirmWithVote } from '../../core/proposals/author-vote.ts';
import { otherRecreationStep } from '../../../../src/review/proposal/recreation-steps.ts';
import { askedSource } from '../../../../src/review/proposal/source.ts';
import { tellAwaited } from '../../core/proposals/wait.ts';
import { isRestricted, restrictionText } from '../../core/proposals/window.ts';
import { confirm } from '../../core/terminal/confirm.ts';
import { tell, warn } from '../../core/terminal/tell.ts';
import type { Terminal } from '../../core/terminal/terminal.ts';
import { usageError } from '../../../../src/errors/usage-error.ts';
import { reasonUnder } from '../../core/proposals/required-reason.ts';
import { lacksReason } from '../../../../src/governance/reasons/required.ts';
import { authorMayVote } from '../../core/proposals/who-votes.ts';

const { sha256 } = nativeBackend;

/** The changes of one cluster that need votes. */
interface ClusterChanges extends RenderedPart {
  readonly helm?: Terms['helm'];
  /** Adds the grants for Helm and the ungoverned changes to a new proposal. */
  readonly complete: (plan: ProposalPlan) => Promise<ProposalPlan>;
}

export interface ProposeOptions extends ExemptOptions, PagerOptions, TermFlags {
  readonly full?: boolean;
  readonly appliedBy?: string;
  /** It is one Job, whose results in all clusters are compared. */
  readonly isTask?: true;
  /** It only says whether the changes are approved. */
  readonly check?: boolean;
}

/**
 * One proposal for all changes that need a vote and that no active proposal contains. For several clusters it is a release: one proposal for each,
 * which are decided together.
 */
export async function proposeTogether(
  wanted: readonly ClusterRequests[],
  options: ProposeOptions,
): Promise<readonly Holder[]> {
  const { session } = wanted[0] as ClusterRequests;
  const identity = await proposerOf(session, options);
  if (identity === undefined) {
    await preview(wanted, options);
    return [];
  }
  const matched: ClusterChanges[] = [];
  for (const one of wanted) {
    const record = await clusterOf(one.session);
    const { governed: found, ungoverned } = await classifyChanges(one.session, identity, record, one.requests, {
      ...options,
      ...one,
    });
    const part = await partOf(one.session, identity, record.name, found, options);
    const complete = async (plan: ProposalPlan) => {
      await one.rehearse?.();
      return withUngoverned(one, ungoverned, await withHelmGrants(one, identity, found, plan));
    };
    if (part.found.every(({ existing, admitted }) => existing ?? admitted))
      await warnOfUnstated(one, ungoverned, [
        ...new Set(part.found.flatMap(({ existing }) => existing?.proposal.id ?? [])),
      ]);
    matched.push({ ...part, helm: one.helm?.terms, complete });
  }
  if (options.check === true) return checkApproval(session, identity, matched, options).then(() => []);
  const parts = await withoutEarlierCommits(session, identity, matched, options);
  const holders = await proposeParts(session, identity, parts, await earlierReleases(wanted), options, wanted);
  if (isAllAdmitted(matched) && options.apply !== true && options.terms?.applier === undefined)
    for (const obstacle of await Promise.all(wanted.map(storageObstacle)))
      if (obstacle !== undefined) warn(session.terminal, `${obstacle.message}. ${obstacle.remedy}`);
  return holders;
}

/** The same for changes of one cluster that have their canonical form already. */
export async function proposeChanges(
  session: Session,
  identity: Identity,
  cluster: ClusterId,
  found: readonly ShownChange[],
  options: ProposeOptions,
  rest: Pick<ProposalPlan, 'followUps' | 'ungoverned'>,
): Promise<void> {
  const complete = async (plan: ProposalPlan) => ({ ...plan, ...rest });
  const part = { ...(await partOf(session, identity, cluster, found, options)), complete };
  const parts = await withoutEarlierCommits(session, identity, [part], options);
  await proposeParts(session, identity, parts, { here: [], elsewhere: [] }, options);
}

async function proposeParts(
  session: Session,
  identity: Identity,
  matched: readonly ClusterChanges[],
  { here, elsewhere }: Awaited<ReturnType<typeof earlierReleases>>,
  options: ProposeOptions,
  wanted: readonly ClusterRequests[] = [],
): Promise<readonly Holder[]> {
  const { terminal } = session;
  const exempt = async () => proposeExemptions(session, identity, await chooseExemptions(wanted, options), options);
  const unexempt = async (ids: readonly number[]) =>
    proposeRemoval(session, identity, await chooseRemoval(wanted, options), ids, options);
  // A task runs its Job once more.
  const parts = options.isTask === true ? matched : withoutAdmitted(terminal, matched);
  const all = parts.flatMap(({ found }) => found);
  // Otherwise the result of fewer clusters would count.
  if (options.isTask === true) parts.forEach(checkTask);
  const earlier = matched.length > 1 ? here : [];
  for (const { proposal } of elsewhere)
    terminal.stderr(
      `note: an earlier release can still be applied in cluster ${proposal.cluster}; to stop it there: kubectl chain reject ${proposal.id}\n`,
    );
  if (all.length === 0) {
    for (const { proposal } of earlier)
      terminal.stderr(`an earlier release can still be applied; to stop it: kubectl chain reject ${proposal.id}\n`);
    if (isRestricted(options.terms))
      warn(terminal, 'no proposal is needed, so the gate will not enforce the time window or --applier');
    const exemptions = await exempt();
    const removed = await unexempt([]);
    // A pipeline proposes all of its objects each time, so "no vote needed" is a success.
    terminal.stderr(`no change needs a vote${options.apply === true ? '' : '; you can apply them now'}\n`);
    await printOutcome(terminal, options, [], 'unchanged', {
      proposals: idsOf(exemptions),
      changes: 0,
      ...removalField(removed),
    });
    return [...exemptions, ...removed];
  }
  const successor = { policies: all.flatMap(({ policies }) => policies), inForce: await policiesInForce(session) };
  const changing = parts.filter((part) => planProposal(part, []).fresh.length > 0);
  const repeated = changing.flatMap((part) => repeatedHelmReleases(part, successor));
  const source = askedSource(options);
  const own = { ...(source && { source }), requester: { user: signerName(identity) } };
  for (const { id } of repeated.filter((one) => matched.length > 1 || !areRivals(own, one)))
    terminal.stderr(`note: approving this release will cancel the unapplied changes of proposal/${id}\n`);
  // A release with something new replaces the earlier ones whose policies are all among its own.
  const ended = earlier.map(({ proposal }) => proposal).filter((one) => changing.length > 0 && mayEnd(successor, one));
  const replaces = [...ended, ...repeated].map(({ id }) => id);
  const plans = parts.map((part) => ({ ...part, ...planProposal(part, replaces), terms: { ...options.terms } }));
  for (const plan of plans) checkPlannedTerms(plan, options, terminal.nowMs());
  for (const { found, elsewhere } of plans) checkRecreations(found, elsewhere);
  const others = plans.flatMap(({ found, elsewhere }) => printExisting(terminal, found, elsewhere));
  await warnOfOtherCompanies(
    session,
    identity,
    plans.flatMap(({ elsewhere }) => elsewhere),
  );
  const holders = others.map((id) => existingHolder(all, id));
  const changes = plans.reduce((sum, part) => sum + part.fresh.length, 0);
  const { org } = identity;
  const member = identity.member.name;
  if (changes === 0) {
    holders.push(...(await exempt()));
    const removed = await unexempt(others);
    const names = others.map((id) => `proposal/${id}`);
    const outcome = { proposal: others[0], proposals: idsOf(holders), changes: all.length, org, member };
    if (options.output !== undefined) await tellAwaited(session, outcome.proposals);
    await printOutcome(terminal, options, names, 'unchanged', { ...outcome, ...removalField(removed) });
    return [...holders, ...removed];
  }
  if (changes > CHANGES_MAX) throw tooManyChanges(String(changes));
  const fresh: ProposalPlan[] = [];
  for (const plan of plans) if (plan.fresh.length > 0) fresh.push(await plan.complete(plan));
  const stated = fresh
    .flatMap((plan) => [...plan.fresh, ...(plan.followUps ?? [])])
    .flatMap(({ policies }) => policies);
  const reason = await reasonUnder(session, stated, options);
  // Before the review, so that its warnings are read first.
  const exemptions = await chooseExemptions(wanted, options);
  const reminder = await showPlans(session, identity, fresh, options, replaces);
  for (const { proposal, others } of earlier)
    if (replaces.includes(proposal.id) && others.length > 0)
      tell(
        terminal,
        `note: this also cancels the changes of proposal/${proposal.id} that are not yet applied in cluster ${proposal.cluster}: ${someOf(others)}; to keep them, add these objects to the release`,
      );
  const removal = await chooseRemoval(wanted, options);
  const what = `${counted(changes, 'change')} of ${fresh.map(({ cluster }) => cluster).join(', ')}`;
  if (options.dryRun === true) {
    await proposeExemptions(session, identity, exemptions, options);
    await printOutcome(
      terminal,
      options,
      'proposal',
      `for ${what} would be created as ${signerName(identity)} (dry run)`,
      {
        changes,
      },
    );
    return holders;
  }
  if (options.yes !== true) terminal.stderr(reminder);
  const question = `propose ${what} as ${signerName(identity)}`;
  const mayCount = await authorMayVote(session, identity, stated);
  if (options.apply === true)
    await confirm(
      terminal,
      options,
      `${question}, ${mayCount ? 'add your vote if it counts, ' : ''}and apply once approved`,
    );
  const wish = options.apply === true ? 'no' : await confirmWithVote(terminal, options, identity, question, mayCount);
  const release = matched.length > 1 ? { replaces, ...(options.isTask && { task: true as const }) } : undefined;
  const { record, ids } = await submitProposals(session, identity, fresh, reason, release, source);
  const added = await proposeExemptions(session, identity, exemptions, options).catch((error: unknown) => {
    terminal.stderr(`note: the release is open as proposal/${ids[0]}, but its exemption could not be proposed\n`);
    throw error;
  });
  const removed = await proposeRemoval(session, identity, removal, ids, options);
  const names = ids.map((id) => `proposal/${id}`);
  const outcome = { proposal: ids[0], proposals: [...others, ...ids, ...idsOf(added)], changes, org, member, record };
  // This comes first, because the output of a JSONPath does not end its line, and a log has both streams.
  if (wish === 'no' && options.output !== undefined) await tellAwaited(session, outcome.proposals);
  await printOutcome(terminal, options, names, 'proposed', { ...outcome, ...removalField(removed) });
  if (wish !== 'no') await addAuthorVote(session, identity, [...ids, ...idsOf(removed)], wish);
  return [
    ...holders,
    ...ids.map((id, i) => ({ id, changes: fresh[i]?.fresh.length ?? 0, isNew: true })),
    ...added,
    ...removed,
  ];
}

const idsOf = (holders: readonly Holder[]): readonly number[] => holders.map(({ id }) => id);

/** A dry run without a key, as for a pull request. Only a member's node can compute digests, so existing approvals are not known. */
async function preview(wanted: readonly ClusterRequests[], options: ProposeOptions): Promise<void> {
  const { terminal } = (wanted[0] as ClusterRequests).session;
  const parts: ProposalPlan[] = [];
  for (const one of wanted) {
    const { session, requests } = one;
    const record = await clusterOf(session);
    const { governed: fresh, ungoverned } = await classifyChanges(session, undefined, record, requests);
    parts.push(await withUngoverned(one, ungoverned, { cluster: record.name, fresh, outdated: [], elsewhere: [] }));
  }
  await chooseExemptions(wanted, options);
  await showPlans((wanted[0] as ClusterRequests).session, undefined, parts, options);
  await chooseRemoval(wanted, options);
  const changes = parts.flatMap(({ fresh }) => fresh).length;
  const matched = parts.flatMap(({ fresh }) => fresh.flatMap(({ policies }) => policies));
  await reasonUnder((wanted[0] as ClusterRequests).session, matched, options);
  if (changes > 0)
    terminal.stderr('note: without a key, the count includes changes that are already proposed or approved\n');
  const outcome = `for ${counted(changes, 'change')} would be needed (dry run)`;
  await printOutcome(terminal, options, 'proposal', changes === 0 ? 'not needed (dry run)' : outcome, { changes });
}

/** Throws CLI_USAGE. */
function checkTask({ cluster, found: [job] }: ClusterChanges): void {
  if (job === undefined)
    throw usageError(
      `no policy matches this Job in cluster ${cluster}; add one for jobs.batch: kubectl chain propose policy`,
    );
  if (job.existing !== undefined)
    throw usageError(`proposal/${job.existing.proposal.id} already contains this Job; give the Job another name`);
}

/** A voted deletion outdates every other proposal for the object, so both steps must be in one. Throws CLI_RECREATION_SPLIT. */
function checkRecreations(found: readonly ShownChange[], elsewhere: ProposalPlan['elsewhere']): void {
  const steps = found.map(({ change }) => change.attributes);
  for (const [i, { change, isRecreated }] of found.entries()) {
    const [holder, other] = [elsewhere[i], isRecreated ? otherRecreationStep(steps, change.attributes) : -1];
    if (holder !== undefined && other >= 0 && elsewhere[other]?.id !== holder.id)
      throw new ChainError('CLI_RECREATION_SPLIT', { object: shortTitle(change), proposal: holder.id });
  }
}

/** The live proposals for the same Helm release whose changes a new one repeats. */
function repeatedHelmReleases({ found, helm }: ClusterChanges, successor: Successor): readonly Proposal[] {
  const holders = distinct(found.flatMap(({ existing }) => existing?.proposal ?? []));
  return holders.filter((one) => repeatsHelmRelease({ ...successor, helm }, one));
}

async function partOf(
  session: Session,
  identity: Identity,
  cluster: ClusterId,
  found: readonly ShownChange[],
  options: ProposeOptions,
): Promise<RenderedPart> {
  const answers = await predictAdmissions(session, identity, found, options);
  for (const { change, existing } of answers)
    if (existing?.hasOtherBase === true)
      warn(
        session.terminal,
        `proposal/${existing.proposal.id} is based on a different version of ${shortTitle(change)}, so its approval may not count; withdraw or reject it, and propose the change again`,
      );
  if (options.apply === true) checkEarlierProposals(answers);
  return { cluster, found: answers };
}

const isAllAdmitted = (parts: readonly RenderedPart[]): boolean =>
  parts.every(({ found }) => found.every(({ admitted }) => admitted !== undefined));

/**
 * Without the changes that the gate admits already. If others need votes, these stay too: changes that it admits only for a while, and other steps for the
 * same object. A release stays whole unless all of it lasts: nodes apply only what it lists, and only a vote on going back ends the release before.
 */
function withoutAdmitted(terminal: Terminal, parts: readonly ClusterChanges[]): readonly ClusterChanges[] {
  if (parts.length > 1 && parts.some(({ found }) => found.some(({ admitted }) => admitted !== 'lasting'))) return parts;
  const isAll = isAllAdmitted(parts);
  const objectOf = ({ change }: ShownChange): string => auditKey.object(change.attributes);
  const titleOf = ({ change }: ShownChange): string => shortTitle(change);
  return parts.map((part) => {
    const voted = new Set(part.found.filter(({ admitted }) => !isAll && admitted !== 'lasting').map(objectOf));
    const groups = Object.groupBy(part.found, (one) =>
      voted.has(objectOf(one)) ? 'voted' : one.isAdopted ? 'adopted' : 'approved',
    );
    printTitles(terminal, groups.approved?.map(titleOf) ?? [], 'is already approved');
    printTitles(
      terminal,
      groups.adopted?.map(titleOf) ?? [],
      'needs no vote: the result is its baseline or a ratified state',
    );
    return { ...part, found: groups.voted ?? [] };
  });
}

/** `replaces`: proposals whose changes the new one repeats. */
function planProposal({ cluster, found }: ClusterChanges, replaces: readonly number[]): ProposalPlan {
  const digests = found.flatMap((one) => digestsOf(detailsOfAll([one]), sha256));
  const replaced = new Set(found.filter(({ existing }) => existing?.isOutdated).slice(0, OUTDATED_MAX));
  const elsewhere = found.map((one) => {
    const holder = one.existing?.proposal;
    return holder === undefined || replaced.has(one) || replaces.includes(holder.id) ? undefined : holder;
  });
  const fresh = found.filter((_, i) => elsewhere[i] === undefined && digests.indexOf(digests[i] as Hash) === i);
  return { cluster, fresh, outdated: fresh.filter((one) => replaced.has(one)), elsewhere };
}

/** Prints the changes that other proposals already contain, with the next step for each. Returns the ids of these proposals, ascending. */
function printExisting(
  terminal: Terminal,
  found: readonly ShownChange[],
  existing: readonly (Proposal | undefined)[],
): readonly number[] {
  const proposals = distinct(existing.filter((one) => one !== undefined)).toSorted((a, b) => a.id - b.id);
  for (const proposal of proposals) {
    const { id, state, unused, deadlineExecutionMs, grants } = proposal;
    const titles = found.flatMap(({ change }, i) => (existing[i]?.id === id ? [shortTitle(change)] : []));
    const left =
      deadlineExecutionMs === null || unused !== 'READY' || terminal.nowMs() < (grants?.notBeforeMs ?? 0)
        ? ''
        : `, valid for another ${humanDuration(deadlineExecutionMs - terminal.nowMs())}`;
    const awaited = lacksReason(proposal)
      ? `its reason: kubectl chain claim ${id} --reason TEXT`
      : `votes: kubectl chain approve ${id}`;
    const what = state === 'OPEN' ? `is waiting for ${awaited}` : `is approved${left}`;
    tell(terminal, `proposal/${id} already contains ${someOf([...new Set(titles)])}, and ${what}`);
    if (isRestricted(grants)) terminal.stderr(`note: proposal/${id} may be applied ${restrictionText(grants)}\n`);
  }
  return proposals.map(({ id }) => id);
}
