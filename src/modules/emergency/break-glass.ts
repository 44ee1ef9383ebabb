import type { LeafIndex, OrgId } from '../../types/brand.ts';
import type { AttestedChange } from '../../types/change.ts';
import type { Holder, OpenBreakGlass, RecentUse, Unratified } from './types.ts';
import type { Proposal } from '../proposals/types.ts';
import type { ConfigChange } from '../../types/config-change.ts';
import type { Sha256 } from '../../ports/crypto.ts';
import { understaffedRequirement } from '../../governance/approvers.ts';
import type { Person } from '../../governance/author.ts';
import { isGuardedSecret, isWithinEmergencyScope } from '../../governance/emergency.ts';
import type { Policy } from '../../governance/policy.ts';
import { ownerOf } from '../../governance/teams/owners.ts';
import { SINCE_VERSION } from '../../types/rules.ts';
import { termsHashOf } from '../proposals/terms.ts';
import { organisation, readPolicies } from '../../execution/active-config.ts';
import { invalidConfig } from '../../execution/config-refusal.ts';
import type { ReadDocuments } from '../../execution/documents.ts';
import { addDue, removeDue } from '../../execution/due.ts';
import type { Execution } from '../../execution/execution.ts';
import { userBindingKey } from '../../execution/state-keys.ts';
import { breakGlassesOf, breakGlassOf, holderId, holderOf, openIn, putBreakGlass, teamField } from './holders.ts';
import { ratificationRequirements, ratifiersOf, withOverride } from './ratifiers.ts';
import { isOutsider, unbreakablePolicy } from './reach.ts';
import { endedBreakGlassKey } from './state-keys.ts';
import { openProposal, readProposal, saveProposal } from '../proposals/proposals.ts';
import { closeBreakGlassRefusals } from '../admission/incident-refusals.ts';
import { noteRepeat, noteUse, repeatedUse } from './repeated-reviews.ts';
import { acceptEmergencies } from '../admission/results/ratification.ts';

/** How long the voters may think about changes that were made without votes. */
const RATIFICATION_MS = 72 * 3_600_000;
/** More than can wait for a ratification, so that those can usually be continued. */
const ENDED_KEPT_MAX = 8;
/** Teams come and go, so their entries must not stay for ever. */
const ENDED_OF_TEAM_KEPT_MS = 24 * 3_600_000;

type Ratify = Extract<ConfigChange, { type: 'breakglass-ratify' }>;

/** Whose break-glass admits this change: its user is the person who opened it, and its scope covers every effect. */
export function breakGlassFor(
  docs: ReadDocuments,
  sha256: Sha256,
  matched: readonly Policy[],
  change: AttestedChange,
  timeMs: number,
  appVersion: number,
): Holder | undefined {
  const { attributes } = change;
  if (appVersion >= SINCE_VERSION.incidents && isGuardedSecret(attributes)) return undefined;
  const binding = docs.get(userBindingKey(sha256, attributes.cluster, attributes.user));
  if (binding === undefined) return undefined;
  const person = organisation(docs, binding.org)?.members.find(({ name }) => name === binding.member);
  // A vote may have taken the role away meanwhile.
  if (person?.roles.includes('emergency') !== true) return undefined;
  const team = ownerOf(readPolicies(docs), attributes.cluster, attributes.namespace);
  // It may also have changed the team, or given the namespace to another one.
  if (isOutsider(docs, { org: binding.org, member: person.name }, team) || unbreakablePolicy(matched, team))
    return undefined;
  const holder = holderOf(binding.org, teamField(team));
  const repeated = continuedUse(docs, holder, change, timeMs);
  if (repeated?.member === person.name && person.frozen !== true) return holder;
  const { open } = breakGlassOf(docs, holder);
  if (open === null || timeMs >= open.untilMs) return undefined;
  const isTheirs = open.member === binding.member && open.cluster === attributes.cluster;
  return isTheirs && isWithinEmergencyScope(open.match, matched, attributes) ? holder : undefined;
}

/** The use that covers this review too. Voters sign the list of records, so the first vote on it ends the use. */
function continuedUse(
  docs: ReadDocuments,
  holder: Holder,
  change: AttestedChange,
  timeMs: number,
): RecentUse | undefined {
  const use = repeatedUse(docs, change, timeMs);
  if (use?.org !== holder.org) return undefined;
  const { open, unratified } = breakGlassOf(docs, holder);
  if (open?.id === use.id) return use;
  const waiting = unratified.find(({ id }) => id === use.id);
  const proposal = waiting && readProposal(docs, waiting.proposal);
  return proposal?.state === 'OPEN' && proposal.votes.length === 0 ? use : undefined;
}

/** Stores an open break-glass. If its end is new, this schedules it. */
export function putOpen(x: Execution, org: OrgId, open: OpenBreakGlass, unratified: readonly Unratified[]): void {
  const holder = holderOf(org, open);
  const before = breakGlassOf(x.docs, holder).open;
  putBreakGlass(x, holder, { open, unratified });
  if (before?.untilMs === open.untilMs) return;
  if (before !== null) removeDue(x, new Set([dueIdOf(holder)]));
  addDue(x, { dueMs: open.untilMs, id: dueIdOf(holder) });
}

const dueIdOf = (holder: Holder): string => `breakglass/${holderId(holder)}`;

/** Call this with the leaf of an admission by break-glass. If that spends a use, it returns the break-glass as it was before. */
export function useBreakGlass(
  x: Execution,
  holder: Holder,
  matched: readonly Policy[],
  change: AttestedChange,
  leaf: LeafIndex,
): OpenBreakGlass | undefined {
  const repeated = continuedUse(x.docs, holder, change, x.timeMs);
  if (repeated !== undefined) addRecord(x, repeated, leaf);
  const glass = breakGlassOf(x.docs, holder);
  if (repeated !== undefined || glass.open === null) return undefined;
  const { id, member, untilMs, usesLeft, uses } = glass.open;
  noteUse(x, { ...holder, id, member, untilMs }, change, leaf);
  const ratifiers = withOverride(x, ratifiersOf(glass.open), matched, change.attributes);
  const open = { ...withUseCounted(glass.open), ...ratifiers, usesLeft: usesLeft - 1, uses: [...uses, leaf] };
  putBreakGlass(x, holder, { ...glass, open });
  if (open.usesLeft === 0) closeBreakGlass(x, holder);
  return glass.open;
}

export function withUseCounted(open: OpenBreakGlass): OpenBreakGlass {
  const { total } = open;
  return total === undefined ? open : { ...open, total: { ...total, uses: total.uses + 1 } };
}

/** One more admission request of a use. If that was the last use, the vote has begun: its terms get the record too. */
function addRecord(x: Execution, use: RecentUse, leaf: LeafIndex): void {
  const { org, id } = use;
  noteRepeat(x, use, leaf);
  const added = <T extends Pick<OpenBreakGlass, 'id' | 'uses'>>(one: T): T =>
    one.id === id ? { ...one, uses: [...one.uses, leaf] } : one;
  const before = breakGlassOf(x.docs, use);
  const glass = { open: before.open && added(before.open), unratified: before.unratified.map(added) };
  putBreakGlass(x, use, glass);
  const waiting = glass.unratified.find((one) => one.id === id);
  const proposal = waiting && readProposal(x.docs, waiting.proposal);
  if (waiting === undefined || proposal === undefined) return;
  const terms: Proposal = { ...proposal, config: [{ type: 'breakglass-ratify', org, id, uses: waiting.uses }] };
  saveProposal(x, proposal, { ...terms, termsHash: termsHashOf(x.chain.sha256, x.chain.hash, terms, []) });
}

/** If it was used, this opens the vote on these uses. */
export function closeBreakGlass(x: Execution, holder: Holder): void {
  const { open, unratified } = breakGlassOf(x.docs, holder);
  if (open === null) return;
  removeDue(x, new Set([dueIdOf(holder)]));
  const { id, member, incident, uses } = open;
  const used =
    uses.length === 0 ? [] : [openRatification(x, holder.org, { id, member, incident, uses, ...ratifiersOf(open) })];
  putBreakGlass(x, holder, { open: null, unratified: [...unratified, ...used] });
  noteEnded(x, holder.org, open);
}

/** A member of several teams can have one open for each. */
export function closeBreakGlassOf(x: Execution, { org, member }: Person): void {
  for (const open of openIn(breakGlassesOf(x.docs, org)))
    if (open.member === member) closeBreakGlass(x, holderOf(org, open));
}

function noteEnded(x: Execution, org: OrgId, open: OpenBreakGlass): void {
  const { id, member, team, cluster, incident, total, usesLeft, untilMs } = open;
  if (total === undefined) return;
  const cause = usesLeft === 0 ? 'used-up' : x.timeMs >= untilMs ? 'expired' : 'closed';
  const endedMs = Math.min(x.timeMs, untilMs);
  const ended = { id, member, ...teamField(team), cluster, incident, total, endedMs, cause } as const;
  const kept = (x.docs.get(endedBreakGlassKey(org)) ?? []).filter(
    (one) => one.id !== id && (one.team === undefined || x.timeMs < one.endedMs + ENDED_OF_TEAM_KEPT_MS),
  );
  const dropped = kept.filter((one) => one.team === team).slice(0, 1 - ENDED_KEPT_MAX);
  x.docs.put(endedBreakGlassKey(org), [...kept.filter((one) => !dropped.includes(one)), ended]);
}

/** The same for a change that was made while the chain had no quorum. */
export function ratifyUse(x: Execution, org: OrgId, used: Omit<Unratified, 'proposal' | 'isOverdue'>): void {
  const waiting = openRatification(x, org, used);
  const holder = holderOf(org, used);
  const glass = breakGlassOf(x.docs, holder);
  putBreakGlass(x, holder, { ...glass, unratified: [...glass.unratified, waiting] });
}

function openRatification(x: Execution, org: OrgId, used: Omit<Unratified, 'proposal' | 'isOverdue'>): Unratified {
  const { id, member, incident, uses } = used;
  closeBreakGlassRefusals(x, uses, 'ended');
  const leaf = uses.at(-1) as never;
  const opened = openProposal(
    x,
    leaf,
    {
      kind: 'configuration',
      // So nobody can withdraw it.
      origin: 'refusal',
      cluster: '',
      nonce: dueIdOf(holderOf(org, used)),
      reason: incident,
      requester: { user: `${org}/${member}`, org, member },
      claims: [{ org, member, sequence: 0 }],
      requirements: ratificationRequirements(x, org, used),
      details: '',
      title: '',
      digests: [],
      config: [{ type: 'breakglass-ratify', org, id, uses }],
      votingMs: RATIFICATION_MS,
      executionMs: 0,
    },
    // No limit may prevent it, because an error here would stop the chain.
    false,
  );
  return { ...used, proposal: opened.id };
}

/** Throws GOVERNANCE_CONFIG_INVALID. */
export function waitingIncident({ docs }: Execution, { type, org, id }: Ratify): Unratified {
  const found = breakGlassesOf(docs, org).unratified.find((one) => one.id === id);
  if (found === undefined) throw invalidConfig(type, `breakglass/${id} of ${org} is not waiting for a vote`);
  return found;
}

/** A vote accepts the uses. Throws GOVERNANCE_CONFIG_INVALID. */
export function ratifyBreakGlass(x: Execution, change: Ratify, proposal: number): void {
  const { type, org, id, uses } = change;
  const found = waitingIncident(x, change);
  if (found.uses.join() !== uses.join())
    throw invalidConfig(type, `breakglass/${id} made different changes from those that the proposal lists`);
  replaceWaiting(x, org, found, []);
  acceptEmergencies(x, uses, proposal);
}

function replaceWaiting(x: Execution, org: OrgId, before: Unratified, after: readonly Unratified[]): void {
  const holder = holderOf(org, before);
  const { open, unratified } = breakGlassOf(x.docs, holder);
  putBreakGlass(x, holder, { open, unratified: unratified.flatMap((one) => (one.id === before.id ? after : [one])) });
}

/**
 * Call this when a proposal ends without approval. The holder may not open break-glass again until a later vote accepts
 * the uses. If the vote ended only because its voters have changed, a new one begins.
 */
export function endRatification(x: Execution, proposal: Proposal, why: 'unaccepted' | 'superseded'): void {
  const change = proposal.config.find((one): one is Ratify => one.type === 'breakglass-ratify');
  if (change === undefined || organisation(x.docs, change.org) === undefined) return;
  const found = breakGlassesOf(x.docs, change.org).unratified.find(({ id }) => id === change.id);
  // Another vote may still run, or have ended before.
  if (found === undefined || found.proposal !== proposal.id || found.isOverdue === true) return;
  const hasLostVoters =
    understaffedRequirement(proposal) !== undefined && proposal.votes.every(({ choice }) => choice !== 'reject');
  const asksAgain = why === 'superseded' || hasLostVoters;
  replaceWaiting(x, change.org, found, [
    asksAgain ? openRatification(x, change.org, found) : { ...found, isOverdue: true },
  ]);
}
