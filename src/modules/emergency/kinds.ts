import { SINCE_VERSION } from '../../types/rules.ts';
import { byMember, byNode } from '../../execution/signers.ts';
import { brakeNamedBy, executeBrake, moveBrake } from './brake.ts';
import { closeBreakGlass, ratifyBreakGlass, waitingIncident } from './break-glass.ts';
import { holderOf, teamField } from './holders.ts';
import { ratificationRequirements } from './ratifiers.ts';
import type { Kinds, DueRules } from '../../execution/kind.ts';
import { executeBreakGlass } from './opening.ts';
import { BREAK_GLASS_USES_MAX, EMERGENCY_MS_MAX, REVIEWS_PER_USE_MAX } from '../../schema/limits.ts';
import { executeRefund } from './refund.ts';
import { issueTickets } from './tickets.ts';
import type { ConfigKinds } from '../../execution/execution.ts';
import type { OrgId } from '../../types/brand.ts';
import { advanceBrakes, endPlannedBrake, planBrake, plannedBrake } from './planned-brake.ts';
import { brakeDeciders, endDeciders } from './team-brakes.ts';

export const transactions = {
  brake: {
    since: ({ team }) => (team === undefined ? SINCE_VERSION.emergencies : SINCE_VERSION.teams),
    signer: byMember,
    lane: 'reserved',
    isSentByAllNodes: false,
    naturalKey: (p) => [p.org, p.member, p.nonce],
    check: 'execute',
    execute: executeBrake,
  },
  breakglass: {
    since: ({ open, team }) => {
      if (team !== undefined) return SINCE_VERSION.teams;
      return open !== null &&
        (open.continues !== undefined || open.forMs > EMERGENCY_MS_MAX || open.uses > BREAK_GLASS_USES_MAX)
        ? SINCE_VERSION.incidents
        : SINCE_VERSION.emergencies;
    },
    signer: byMember,
    lane: 'reserved',
    isSentByAllNodes: false,
    naturalKey: (p) => [p.org, p.member, p.nonce],
    check: 'execute',
    execute: executeBreakGlass,
  },
  'breakglass-refund': {
    since: SINCE_VERSION.storeUsers,
    signer: byNode,
    lane: 'reserved',
    isSentByAllNodes: false,
    naturalKey: (p) => [p.owner, p.record],
    check: 'execute',
    execute: executeRefund,
  },
} satisfies Partial<Kinds>;

export const configChanges = {
  'brake-set': {
    since: SINCE_VERSION.emergencies,
    comesIntoForce: 'at-once',
    voters: 'all',
    requiredOrgs: 'none',
    isAlone: false,
    decidedBy: (x, change, proposer) => endDeciders(x.docs, brakeNamedBy(x, change), proposer),
    apply: moveBrake,
  },
  'brake-plan': {
    since: ({ team, weekly }) => {
      if (weekly !== undefined) return SINCE_VERSION.weeklyBrakes;
      return team === undefined ? SINCE_VERSION.plannedBrakes : SINCE_VERSION.teams;
    },
    comesIntoForce: 'at-once',
    voters: 'all',
    requiredOrgs: 'none',
    // The number of its proposal is its name.
    isAlone: true,
    decidedBy: ({ docs }, change) => brakeDeciders(docs, change),
    apply: planBrake,
  },
  'brake-end': {
    since: ({ resumesMs }) => (resumesMs === undefined ? SINCE_VERSION.plannedBrakes : SINCE_VERSION.weeklyBrakes),
    comesIntoForce: 'at-once',
    voters: 'all',
    requiredOrgs: 'none',
    isAlone: false,
    decidedBy: ({ docs }, { brake }, proposer) => endDeciders(docs, plannedBrake(docs, brake), proposer),
    apply: endPlannedBrake,
  },
  'breakglass-ratify': {
    since: ({ uses }) => {
      if (uses.length > BREAK_GLASS_USES_MAX * REVIEWS_PER_USE_MAX) return SINCE_VERSION.incidents;
      return uses.length > BREAK_GLASS_USES_MAX ? SINCE_VERSION.repeatedReviews : SINCE_VERSION.emergencies;
    },
    comesIntoForce: 'at-once',
    voters: 'all',
    requiredOrgs: 'none',
    requirements: (x, change) => ratificationRequirements(x, change.org, waitingIncident(x, change)),
    // Otherwise it would take from an organisation its vote on the other changes.
    isAlone: true,
    apply: ratifyBreakGlass,
  },
  'tickets-put': {
    since: SINCE_VERSION.tickets,
    comesIntoForce: 'after-delay',
    voters: 'all',
    requiredOrgs: 'none',
    isAlone: false,
    apply: issueTickets,
  },
} satisfies Partial<ConfigKinds>;

export const dueTransitions = {
  // The time of the block ends it.
  brake: () => {},
  'planned-brake': advanceBrakes,
  breakglass: (x, org, team?: string) => closeBreakGlass(x, holderOf(org as OrgId, teamField(team))),
} satisfies DueRules;
