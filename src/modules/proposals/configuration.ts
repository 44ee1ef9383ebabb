import type { Proposal } from './types.ts';
import type { ConfigChange } from '../../types/config-change.ts';
import { SINCE_VERSION } from '../../types/rules.ts';
import { checkFeasible, checkSecondVoter, hasSecondVoter } from '../../governance/feasibility.ts';
import { clusterRecords, configPolicy, organisations, readPolicies } from '../../execution/active-config.ts';
import { invalidConfig } from '../../execution/config-refusal.ts';
import { attempt, type Execution, configKindOf } from '../../execution/execution.ts';
import { addDue } from '../../execution/due.ts';
import { checkAbleToVote } from '../committee/able-to-vote.ts';
import { checkCommittees } from '../committee/members.ts';
import { keyDelayMs } from '../committee/member-keys.ts';
import { liftFreezes, pruneFreezes, subjectOfChanges } from '../committee/subject.ts';
import { replicaNumber } from '../../governance/replicas.ts';
import { joinersOf } from '../committee/validators/joiners.ts';
import { checkReplicasFit } from '../committee/validators/replicas.ts';
import { checkMeteredClusters } from '../metering/committee-changes.ts';
import { checkStoreHooks } from '../store/definition.ts';
import { closeProposal, dueId, liveProposalIds, proposalById } from './proposals.ts';
import { isHandoverPending } from '../committee/validators/validator-sets.ts';
import { isChainError, type ChainError } from '../../errors/chain-error.ts';
import {
  checkNotNewlyFrozen,
  checkStaffed,
  frozenPolicies,
  unstaffedPolicies,
} from '../../governance/teams/staffing.ts';
import { checkOwnersGuarded } from '../../governance/teams/owners.ts';
import { teamsOf } from '../committee/teams.ts';

/**
 * A change of the validator set waits until the previous one is handed over, which takes some blocks. It is tried again
 * after this time.
 */
const HANDOVER_RETRY_MS = 1_000;

/** How long an approved change waits. */
export function delayOf(x: Execution, changes: readonly ConfigChange[]): number {
  if (changes.every((change) => configKindOf(x.chain.configKinds, change).comesIntoForce === 'at-once')) return 0;
  const asked = changes.map((change) => (change.type === 'exemption-put' ? (change.delayMs ?? 0) : 0));
  return Math.max(configPolicy(x.docs).delayMs, keyDelayMs(x, changes), ...asked);
}

/** True if it must wait; it is tried again later. */
export function waitsForHandover(x: Execution, proposal: Proposal): boolean {
  const changesSet = (change: ConfigChange): boolean =>
    configKindOf(x.chain.configKinds, change).comesIntoForce === 'after-handover';
  if (!proposal.config.some(changesSet) || !isHandoverPending(x.docs)) return false;
  addDue(x, { dueMs: x.timeMs + HANDOVER_RETRY_MS, id: dueId(proposal.id, 'configuration') });
  return true;
}

/** Adds what the kinds of its changes record about the error with which the proposal fails. */
export function withFailureDetails(x: Execution, proposal: Proposal, error: ChainError): Proposal {
  const details = proposal.config.map((change) => configKindOf(x.chain.configKinds, change).failureDetails?.(error));
  return Object.assign({ ...proposal }, ...details) as Proposal;
}

/** Tries the changes without keeping them. Throws the error with which they would fail now. */
export function tryConfiguration(x: Execution, changes: readonly ConfigChange[]): void {
  const tried = new Error('tried');
  try {
    attempt(x, () => {
      applyConfiguration(x, changes, 0);
      throw tried;
    });
  } catch (error) {
    if (error !== tried) throw error;
  }
}

/** After a change of the configuration: ends the open proposals that replace a version which is gone, and so could only fail. */
export function closeConflicting(x: Execution): void {
  for (const id of liveProposalIds(x.docs)) {
    const proposal = proposalById(x, id);
    const { kind, state, config } = proposal;
    // The outcome of a vote on break-glass has effects of its own.
    if (kind !== 'configuration' || state !== 'OPEN' || config.some(({ type }) => type === 'breakglass-ratify'))
      continue;
    try {
      tryConfiguration(x, config);
    } catch (error) {
      if (!isChainError(error)) throw error;
      if (error.code === 'GOVERNANCE_CONFIG_CONFLICT') closeProposal(x, proposal, 'SUPERSEDED', error.code);
    }
  }
}

export function applyConfiguration(x: Execution, changes: readonly ConfigChange[], proposal: number): void {
  // A policy that an earlier version accepted with one voter must not block other changes.
  const before = organisations(x.docs);
  const tolerated = readPolicies(x.docs).flatMap(({ spec, digest }) => (hasSecondVoter(spec, before) ? [] : [digest]));
  const frozen = frozenPolicies(readPolicies(x.docs), before, teamsOf(x.docs));
  const hasRecusal = x.appVersion >= SINCE_VERSION.recusal;
  const unstaffed = hasRecusal ? unstaffedPolicies(readPolicies(x.docs), before, teamsOf(x.docs)) : [];
  const subject = subjectOfChanges(x, changes);
  for (const change of changes) configKindOf(x.chain.configKinds, change).apply(x, change, proposal);
  x.policies = undefined;
  if (subject !== undefined) liftFreezes(x, before, subject, proposal);
  pruneFreezes(x);
  checkCommittees(organisations(x.docs));
  if (hasRecusal) checkAbleToVote(x, before, 'change the members');
  // After the removal of a member, every policy must still be satisfiable. If writes are left to operators, every
  // policy must still match something.
  const orgs = organisations(x.docs);
  const clusters = clusterRecords(x.docs);
  for (const { name, spec, digest } of readPolicies(x.docs)) {
    checkFeasible(name, spec, orgs, clusters);
    if (x.appVersion >= SINCE_VERSION.signedAuthors && !tolerated.includes(digest)) checkSecondVoter(name, spec, orgs);
  }
  // Being the last approver of a policy protects nobody from a vote about himself. The policy then admits nothing until a vote names others.
  const mayUnstaff = subject !== undefined && changes.every(({ type }) => type !== 'team-put');
  const excused = readPolicies(x.docs)
    .filter(({ digest }) => mayUnstaff || unstaffed.some((one) => one.digest === digest))
    .map(({ name }) => name);
  checkStaffed(readPolicies(x.docs), orgs, teamsOf(x.docs), excused);
  checkNotNewlyFrozen([...frozen, ...excused], frozenPolicies(readPolicies(x.docs), orgs, teamsOf(x.docs)));
  checkOwnersGuarded(readPolicies(x.docs));
  checkReplicasFit(x.docs);
  const validators = orgs.length + joinersOf(x.docs).filter(({ validator }) => replicaNumber(validator) === 0).length;
  checkMeteredClusters(x.docs, validators);
  checkStoreHooks(x.docs, validators);
  if (orgs.length === 0) throw invalidConfig('orgs', 'no organisation would remain');
}
