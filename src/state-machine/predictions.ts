import { changeTitle } from '../codec/change-title.ts';
import { organisation, organisations, readPolicies } from '../execution/active-config.ts';
import type { ReadDocuments } from '../execution/documents.ts';
import { approversText, fewestApprovals } from '../governance/approvers.ts';
import { approverExclusionOf } from '../governance/author.ts';
import { committeeOf, voters } from '../governance/electors.ts';
import { policiesFor, type Ruled } from '../execution/users.ts';
import { warningPolicies } from '../governance/match.ts';
import type { PolicySpec } from '../governance/policy.ts';
import { tally } from '../governance/tally.ts';
import { permissionOf, type Permission } from '../modules/admission/permission.ts';
import { brakesOf } from '../modules/emergency/brake.ts';
import { readProposal } from '../modules/proposals/proposals.ts';
import type { Proposal } from '../modules/proposals/types.ts';
import type { Evaluation } from '../ports/admission-ledger.ts';
import type { Sha256 } from '../ports/crypto.ts';
import type { Predictions } from '../ports/ledger-reader.ts';
import type { AttestedChange, ChangeAttributes } from '../types/change.ts';
import { lostRace } from './lost-race.ts';
import { deploysObject } from './object-deployers.ts';
import { readyProposals } from './proposals-of-object.ts';
import { senderOf } from './sender.ts';
import { waitingProposal } from './waiting-proposal.ts';
import { plannedBrakesOf, plannedStopOf } from '../modules/emergency/planned-brake.ts';

/** The time and the rules of a block that begins now, and the state after its due transitions. */
export interface Upcoming {
  readonly docs: ReadDocuments;
  readonly height: number;
  readonly timeMs: number;
  readonly appVersion: number;
}

const OBSTACLES = ['GOVERNANCE_WINDOW_NOT_OPEN', 'GOVERNANCE_OTHER_APPLIER'];
/** The webhook waits for observers itself before it refuses a connection. */
const KNOWN = [...OBSTACLES, 'GOVERNANCE_POD_NOT_SEEN'];

/** They get no access to the last block, so that none of them can answer by its time. */
export function createPredictions(sha256: Sha256, upcoming: () => Upcoming): Predictions {
  // The webhook asks several questions about one request, mostly within the same millisecond.
  let last: { readonly change: AttestedChange; readonly now: Upcoming; readonly found: Permission } | undefined;
  const permission = (change: AttestedChange, now = upcoming()): Permission => {
    const { docs, height, timeMs, appVersion } = now;
    if (last?.change === change && last.now.height === height && last.now.timeMs === timeMs) return last.found;
    const matched = policiesFor({ docs, sha256, appVersion }, readPolicies(docs), change.attributes);
    last = { change, now, found: permissionOf(docs, sha256, matched, change, timeMs, appVersion) };
    return last.found;
  };
  return {
    evaluate: (change) => {
      const now = upcoming();
      return evaluation({ ...now, sha256 }, change.attributes, permission(change, now));
    },
    warnedBy: (attributes) => {
      const { docs } = upcoming();
      return warningPolicies(readPolicies(docs), attributes).map(({ name, spec }) => ({
        policy: name,
        approvals: approvalsNeeded(docs, spec),
        ...(spec.require.approvers && { approvers: approversText(spec.require.approvers) }),
      }));
    },
    waitingProposal: (attributes) => waitingProposal(upcoming().docs, sha256, attributes),
    isDeployer: (attributes) => {
      const now = upcoming();
      return deploysObject({ ...now, sha256 }, readPolicies(now.docs), attributes, now.timeMs);
    },
    userOf: (id) => {
      const proposal = readProposal(upcoming().docs, id);
      return proposal?.grants?.deployer ?? proposal?.requester.user;
    },
    isOneCompany: () => organisations(upcoming().docs).length === 1,
    senderOf: (attributes) => {
      const { docs, timeMs } = upcoming();
      return senderOf(docs, sha256, attributes, timeMs);
    },
    refusedOpenProposal: (change) => {
      const found = permission(change);
      if (found.kind === 'rejected')
        return { code: 'GOVERNANCE_REJECTED', proposal: found.proposal, binding: found.binding };
      // An approval that is in use may become free before the request has its block. Its terms do not change.
      const isKnown = found.kind === 'pending' && (found.proposal.state === 'OPEN' || KNOWN.includes(found.code));
      return isKnown ? { code: found.code, proposal: found.proposal, binding: found.binding } : null;
    },
    awaitsReport: (change) => {
      const now = upcoming();
      const found = permission(change, now);
      if (found.kind !== 'pending') return false;
      if (found.code !== 'GOVERNANCE_BODIES_MISSING') return found.code === 'GOVERNANCE_POD_NOT_SEEN';
      return tally(found.proposal, (org) => organisation(now.docs, org)?.votesRequired ?? 1).kind === 'approved';
    },
    brakeOn: (change) => {
      const now = upcoming();
      if (brakesOf(now.docs).length + plannedBrakesOf(now.docs).length === 0) return null;
      const found = permission(change, now);
      return found.kind === 'braked' ? found.brake : null;
    },
    plannedStop: (attributes, terms) => {
      const { docs, timeMs } = upcoming();
      return plannedStopOf(docs, attributes, Math.max(timeMs, terms?.notBeforeMs ?? 0), terms);
    },
    approvedFor: (attributes) => approvedFor(upcoming().docs, attributes),
    lostRace: (attributes, previous) => lostRace(upcoming().docs, sha256, attributes, previous),
    leaseOf: (change) => {
      const found = permission(change);
      return found.kind === 'pending' ? (found.use?.leaseMs ?? null) : null;
    },
  };
}

function approvedFor(docs: ReadDocuments, attributes: ChangeAttributes): number | null {
  const title = changeTitle(attributes);
  const isAlike = (one: Proposal): boolean =>
    one.title === title && one.cluster === attributes.cluster && (one.caller ?? attributes.user) === attributes.user;
  return readyProposals(docs).findLast(isAlike)?.id ?? null;
}

/** As in the progress of a vote, the approval of the only organisation is counted in people. */
function approvalsNeeded(docs: ReadDocuments, { require }: PolicySpec): number {
  const [sole, other] = organisations(docs);
  if (sole === undefined || other !== undefined || require.approvals === 0) return fewestApprovals(require);
  const excluded = require.approvers ? approverExclusionOf({ electors: [sole.name] }, require) : require.excludeAuthor;
  const eligible = (require.committee ? committeeOf : voters)(sole).length - (excluded === 'person' ? 1 : 0);
  return Math.max(fewestApprovals(require), Math.min(sole.votesRequired, eligible));
}

function evaluation(rules: Ruled, attributes: ChangeAttributes, status: Permission): Evaluation {
  if (status.kind === 'unmatched') return { kind: 'unmatched' };
  if (status.kind === 'valid-result')
    return status.isAdopted
      ? { kind: 'adopted' }
      : { kind: 'approved', proposal: status.proposal, ...(status.grant && { grant: status.grant }) };
  if (status.kind === 'usable') return { kind: 'approved', proposal: status.proposal.id };
  if (status.kind === 'access') return { kind: 'access', proposal: status.access.proposal };
  if (status.kind === 'braked') return { kind: 'braked', brake: status.brake };
  if (status.kind === 'emergency') return { kind: 'emergency', ...status.holder };
  const { docs } = rules;
  const matched = policiesFor(rules, readPolicies(docs), attributes);
  return {
    kind: 'needs-votes',
    policies: matched.map((policy) => policy.name),
    approvals: Math.max(...matched.map((policy) => approvalsNeeded(docs, policy.spec))),
    proposal: status.kind === 'pending' || status.kind === 'rejected' ? status.proposal : null,
    ...(status.kind === 'pending' && OBSTACLES.includes(status.code) && { obstacle: status.code }),
  };
}
