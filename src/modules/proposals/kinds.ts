import { byMember, byNode } from '../../execution/signers.ts';
import { byProposer, byVoter } from '../committee/frozen-signers.ts';
import { executeProposal } from './propose.ts';
import { isSessionGrant } from '../../types/grant.ts';
import { SINCE_VERSION } from '../../types/rules.ts';
import { executeReviews } from './reviews.ts';
import { executeBodyHeld } from './body-held.ts';
import { executeClaim } from './claim.ts';
import { executeComment } from './comment.ts';
import { executeBallot } from './ballot.ts';
import { executeWithdrawal } from './withdrawal.ts';
import type { Kinds, DueRules } from '../../execution/kind.ts';
import { runDeadline } from './deadlines.ts';
import type { ProposalPayload } from './types.ts';
import { CONFIG_CHANGES_BEFORE_12_MAX } from '../../schema/limits.ts';
import { type ConfigKinds, configKindOf } from '../../execution/execution.ts';
import { policiesMax } from '../../governance/policy.ts';

export const transactions = {
  proposal: {
    since: firstVersionOfProposal,
    signer: byProposer,
    lane: ({ config }) => (config.length > 0 ? 'reserved' : 'normal'),
    isSentByAllNodes: false,
    naturalKey: (p) => [p.org, p.member, p.nonce],
    check: 'execute',
    execute: executeProposal,
  },
  reviews: {
    since: SINCE_VERSION.reviewedBases,
    signer: byMember,
    lane: 'normal',
    isSentByAllNodes: false,
    naturalKey: (p) => [p.org, p.member, p.nonce],
    check: 'execute',
    execute: executeReviews,
  },
  'body-held': {
    since: ({ gathered }) => (gathered ? SINCE_VERSION.results : 1),
    signer: byNode,
    lane: 'reserved',
    isSentByAllNodes: true,
    naturalKey: (p) => [p.node, p.proposal, ...(p.gathered ? [p.details] : [])],
    check: 'execute',
    execute: executeBodyHeld,
  },
  claim: {
    since: ({ termsHash, reason }) =>
      reason !== undefined ? SINCE_VERSION.requiredReasons : termsHash === undefined ? 1 : SINCE_VERSION.signedAuthors,
    signer: byMember,
    lane: 'reserved',
    isSentByAllNodes: false,
    naturalKey: (p) => [p.proposal, p.org, p.member, p.sequence],
    check: 'execute',
    execute: executeClaim,
  },
  ballot: {
    since: ({ alg }) => (alg === 'passkey' ? SINCE_VERSION.passkeys : 1),
    signer: byVoter,
    lane: 'reserved',
    isSentByAllNodes: false,
    // A refused ballot keeps its number. A terminal then takes the next one, which a passkey cannot do.
    naturalKey: (p) => [p.proposal, p.org, p.member, p.sequence, ...(p.alg === 'passkey' ? [p.alg, p.termsHash] : [])],
    check: 'execute',
    execute: executeBallot,
  },
  comment: {
    since: SINCE_VERSION.comments,
    signer: byMember,
    // A conversation must never take the room of a ballot.
    lane: 'normal',
    isSentByAllNodes: false,
    naturalKey: (p) => [p.org, p.member, p.nonce],
    check: 'execute',
    execute: executeComment,
  },
  withdrawal: {
    since: 1,
    signer: byMember,
    lane: 'reserved',
    isSentByAllNodes: false,
    naturalKey: (p) => [p.proposal, p.org, p.member],
    check: 'execute',
    execute: executeWithdrawal,
  },
} satisfies Partial<Kinds>;

export const configChanges = {};

export const dueTransitions = {
  proposal: runDeadline,
} satisfies DueRules;

function firstVersionOfProposal(payload: ProposalPayload, configKinds: ConfigKinds): number {
  const { outdated, release, config } = payload;
  const parts = [payload, ...(release?.also ?? [])];
  const hasReviews = parts.some(({ reviews }) => reviews !== undefined);
  return Math.max(
    outdated === undefined ? 1 : SINCE_VERSION.results,
    outdated?.some(({ gracePeriod }) => gracePeriod !== undefined) ? SINCE_VERSION.gracePeriods : 1,
    release === undefined ? 1 : SINCE_VERSION.releases,
    hasReviews ? SINCE_VERSION.reviewedBases : 1,
    parts.some(({ targets }) => targets !== undefined) ? SINCE_VERSION.deadProposals : 1,
    parts.some(({ grants }) => grants !== undefined) ? SINCE_VERSION.grants : 1,
    parts.some(({ grants }) => grants?.groups.some(({ names }) => names.some(isSessionGrant)))
      ? SINCE_VERSION.throwawayPods
      : 1,
    parts.some(({ grants }) => grants?.passesBrakes !== undefined) ? SINCE_VERSION.plannedBrakes : 1,
    config.length > CONFIG_CHANGES_BEFORE_12_MAX ? SINCE_VERSION.teams : 1,
    parts.some(({ policies }) => policies.length > policiesMax(1)) ? SINCE_VERSION.manyPolicies : 1,
    payload.source === undefined ? 1 : SINCE_VERSION.pullRequests,
    payload.caller === undefined ? 1 : SINCE_VERSION.boundCallers,
    ...config.map((change) => {
      const { since } = configKindOf(configKinds, change);
      return typeof since === 'number' ? since : since(change);
    }),
  );
}
