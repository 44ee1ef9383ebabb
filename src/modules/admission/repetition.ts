// A controller that puts a timestamp into an object makes another change with each attempt. This file ends the
// proposals of its earlier attempts, so that it has one for the object, however long it loops.

import { callerOf, scopedDigest } from '../../codec/caller.ts';
import { digestName } from '../../codec/change-digest.ts';
import type { Expiring } from '../../execution/documents.ts';
import type { Execution } from '../../execution/execution.ts';
import { putExpiring } from '../../execution/expiry.ts';
import { ACCOUNT_PREFIX } from '../../governance/accounts.ts';
import { isUnattended } from '../../governance/progress/attention.ts';
import { stateKey } from '../../ledger/state/state-key.ts';
import type { Hash, StateKey } from '../../types/brand.ts';
import type { ChangeAttributes } from '../../types/change.ts';
import { BODIES_WAIT_MS, closeProposal, proposalById, readProposal, saveProposal } from '../proposals/proposals.ts';
import { digestKey } from '../proposals/state-keys.ts';
import { pathsHash } from '../proposals/targets.ts';
import type { Proposal } from '../proposals/types.ts';
import { objectParts } from './state-keys.ts';

/** Attempts that may all be meant: those of a user who may be a person, those for different fields, commands in one Pod, and objects with one `generateName`. */
export const ATTEMPTS_MAX = 5;

interface Attempt {
  readonly proposal: number;
  readonly change: number;
  readonly paths: Hash;
}

interface Attempts extends Expiring {
  /** Oldest first. */
  readonly attempts: readonly Attempt[];
}

/** Whoever only impersonates a ServiceAccount has attempts of their own. */
function attemptsKey(x: Execution, request: ChangeAttributes): StateKey<Attempts> {
  const { user, credential = '', operation, subresource } = request;
  const object = objectParts({ ...request, name: digestName(request) });
  return stateKey(x.chain.sha256, 'attempts', ...object, operation, subresource, credential, user);
}

/**
 * Whether this change has had a proposal before. It is then no passing attempt, and nothing replaces it. Otherwise a
 * controller that alternates between two changes would open a proposal with each, and nobody could vote on either.
 */
export function hasComeBack(x: Execution, request: ChangeAttributes, digest: Hash): boolean {
  return x.docs.get(digestKey(request.cluster, scopedDigest(x.chain.sha256, digest, callerOf(request)))) !== undefined;
}

/** Call this when a refusal has become the last change of proposal `id`. `isBack`: see `hasComeBack`. */
export function replaceEarlierAttempts(x: Execution, request: ChangeAttributes, id: number, isBack: boolean): void {
  const key = attemptsKey(x, request);
  const proposal = proposalById(x, id);
  const latest = { proposal: id, change: proposal.changeCount - 1, paths: pathsHash(x.chain.sha256, request) };
  const earlier = (x.docs.get(key)?.attempts ?? []).filter((one) => isReplaceable(readProposal(x.docs, one.proposal)));
  const hasOneMeaning =
    request.user.startsWith(ACCOUNT_PREFIX) && request.operation !== 'CONNECT' && !request.generatedName;
  const others = earlier.filter(({ paths }) => !hasOneMeaning || paths !== latest.paths);
  const attempts = [...others, ...(isBack ? [] : [latest])].slice(-ATTEMPTS_MAX);
  putExpiring(x, key, { untilMs: x.timeMs + BODIES_WAIT_MS + proposal.votingMs, attempts });
  for (const attempt of earlier) if (!attempts.includes(attempt)) replace(x, attempt, id);
}

const isReplaceable = (proposal: Proposal | undefined): boolean => proposal?.state === 'OPEN' && isUnattended(proposal);

/** A proposal with several changes ends with the last of them: its user still sends the others. */
function replace(x: Execution, { proposal: id, change }: Attempt, successorId: number): void {
  const before = proposalById(x, id);
  const replaced = [...(before.replaced ?? []), change];
  const proposal = saveProposal(x, before, { ...before, replaced });
  if (replaced.length === proposal.changeCount) closeProposal(x, proposal, 'SUPERSEDED', 'GOVERNANCE_REQUEST_REPLACED');
  const successor = proposalById(x, successorId);
  const retries = Math.max(successor.retries ?? 0, (proposal.retries ?? 0) + 1);
  saveProposal(x, successor, { ...successor, retries });
}
