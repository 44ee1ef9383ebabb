import { needsSshsig, sshKeyOf } from '../../codec/ssh-key.ts';
import { isReplicated } from '../committee/validators/replicas.ts';
import { encodeSshsig } from '../../codec/sshsig.ts';
import type { Hash, LeafIndex, OrgId, PublicKeyHex } from '../../types/brand.ts';
import type { ClusterRecord } from '../../types/chain.ts';
import type { ChangeAttributes } from '../../types/change.ts';
import type { Ratifiers, SpentTicket, TicketRequest, Tickets, TicketUse } from './types.ts';
import { SINCE_VERSION } from '../../types/rules.ts';
import type { ConfigChange } from '../../types/config-change.ts';
import type { MutationPayload } from '../admission/types.ts';
import { canonicalJson, concatBytes, fromHex, utf8Encode } from '../../codec/index.ts';
import { ChainError } from '../../errors/chain-error.ts';
import { isGuardedSecret, isPermitted, scopeProblem } from '../../governance/emergency.ts';
import { bindingOf, matchedPolicies } from '../../governance/match.ts';
import type { DecodedTransaction } from '../../ledger/transaction.ts';
import { ownerOf } from '../../governance/teams/owners.ts';
import { actingTeams } from '../committee/teams.ts';
import { ratifyUse } from './break-glass.ts';
import { breakGlassesOf, teamField } from './holders.ts';
import { withOverride } from './ratifiers.ts';
import { isOutsider, ownersOfScopes, unbreakablePolicy } from './reach.ts';
import {
  userBindingOf,
  checkRole,
  clusterByName,
  clusterRecord,
  memberOf,
  metaOf,
  organisation,
  activePolicies,
  readPolicies,
  validatorById,
} from '../../execution/active-config.ts';
import { invalidConfig } from '../../execution/config-refusal.ts';
import type { ReadDocuments } from '../../execution/documents.ts';
import { txResult, type Chain, type Execution, type Outcome } from '../../execution/execution.ts';
import { keysOfMember } from '../committee/member-keys.ts';
import { chainLeaf, checkContent } from '../admission/mutation.ts';
import { endUndoneUses } from './repeated-reviews.ts';
import { endReuseOfOthers } from '../admission/reservation.ts';
import { recordResult } from '../admission/results/record-result.ts';
import { STORE_KEY } from '../store/state-keys.ts';
import { TICKETS_KEY } from './state-keys.ts';
import { noteOvertaking } from '../admission/overtaking.ts';
import { noteRecreationStep } from '../admission/recreation.ts';

const DOMAIN = utf8Encode('kubectl-chain/ticket/v1\0');
/** How long a ticket is ready after its member signed it. */
export const READY_MS = 60_000;
const VALID_MAX_MS = 366 * 86_400_000;
/** A node that was away after an outage may still record what it admitted. */
const KEPT_MS = 90 * 86_400_000;
/** Each use writes the list again. */
const ISSUED_MAX = 32;

/** The member signs these bytes: "kubectl-chain/ticket/v1" 0x00 RFC 8785 of the use without its signature, and of the chain. */
export function ticketBytes(chain: Hash, { id, number, orgs, timeMs }: Omit<TicketUse, 'signature'>): Uint8Array {
  return concatBytes(DOMAIN, canonicalJson({ chain, id, number, orgs, timeMs }));
}

export const ticketName = ({ id, number }: Pick<TicketUse, 'id' | 'number'>): string => `${id}.${number}`;

function issuedTickets(docs: ReadDocuments): readonly Tickets[] {
  return docs.get(TICKETS_KEY) ?? [];
}

function storeReason(docs: ReadDocuments, cluster: string): string | undefined {
  if (docs.get(STORE_KEY)?.cluster !== cluster) return undefined;
  return `cluster ${cluster} is kept in the store, which accepts no writes without a quorum; with a quorum, use break-glass`;
}

/** The committee lets a member change something while the chain has no quorum. Throws GOVERNANCE_ROLE, GOVERNANCE_CONFIG_INVALID. */
export function issueTickets(
  x: Execution,
  { type, org, member, cluster, match, untilMs, count }: Extract<ConfigChange, { type: 'tickets-put' }>,
  proposal: number,
): void {
  checkRole(x.docs, org, member, 'emergency');
  clusterByName(x.docs, cluster);
  const problem = storeReason(x.docs, cluster) ?? replicasReason(x.docs) ?? scopeProblem(match);
  if (problem !== undefined) throw invalidConfig(type, problem);
  for (const [namespace, team] of ownersOfScopes(x.docs, cluster, match))
    if (isOutsider(x.docs, { org, member }, team))
      throw invalidConfig(type, `team ${team} owns namespace ${namespace}, and ${org}/${member} is not in that team`);
  if (untilMs <= x.timeMs || untilMs > x.timeMs + VALID_MAX_MS)
    throw invalidConfig(type, 'tickets must expire within a year');
  const issued = issuedTickets(x.docs).filter((one) => x.timeMs < one.untilMs + KEPT_MS);
  if (issued.some(({ id }) => id === proposal)) throw invalidConfig(type, 'a proposal can issue tickets only once');
  if (issued.filter((one) => x.timeMs < one.untilMs).length >= ISSUED_MAX)
    throw invalidConfig(type, `tickets of ${ISSUED_MAX} proposals are still valid; wait until some expire`);
  const { key } = memberOf(x.docs, org, member);
  const added: Tickets = { id: proposal, org, member, key, cluster, match, untilMs, count, spent: [] };
  x.docs.put(TICKETS_KEY, [...issued, added]);
}

/** Without a quorum, no replica could know that another has used the ticket. */
const replicasReason = (docs: ReadDocuments): string | undefined =>
  isReplicated(docs) ? 'tickets do not work with replicas; prepare for repairs with --may-repair instead' : undefined;

/** Names of the tickets that this node has for the user, as far as the log knows. */
export function ticketsFor(docs: ReadDocuments, chain: Chain, { cluster, user, org, nowMs }: TicketRequest): string[] {
  if (isReplicated(docs)) return [];
  const binding = userBindingOf(docs, chain, cluster, user);
  const hooks = clusterRecord(docs, cluster)?.hooks ?? [];
  const isKeeper = hooks[0]?.orgs.includes(org) === true;
  return issuedTickets(docs)
    .filter((one) => one.org === binding?.org && one.member === binding.member)
    .filter((one) => one.cluster === cluster && nowMs < one.untilMs)
    .flatMap(({ id, count, spent }) => {
      const numbers = Array.from({ length: count }, (_, i) => i + 1);
      return numbers
        .filter((number) => !isKeeper || ticketHolderOf(hooks, number) === org)
        .filter((number) => !spent.some((one) => one.ticket === number && one.org === org))
        .map((number) => ticketName({ id, number }));
    });
}

/** Why this node may not admit a change of the user with this ticket now; undefined if it may. Without a `change`: why the ticket cannot be made ready. */
export function ticketProblem(
  docs: ReadDocuments,
  chain: Chain,
  request: TicketRequest,
  use: TicketUse,
  change?: ChangeAttributes,
): string | undefined {
  const { org, nowMs } = request;
  const issued = issuedTickets(docs).find(({ id }) => id === use.id);
  if (issued === undefined) return 'it does not exist';
  const owner = `${issued.org}/${issued.member}`;
  const person = organisation(docs, issued.org)?.members.find(({ name }) => name === issued.member);
  if (person?.roles.includes('emergency') !== true) return `${owner} no longer has the role emergency`;
  if (person.frozen === true) return `the key of ${owner} is frozen`;
  const flaw =
    storeReason(docs, request.cluster) ??
    replicasReason(docs) ??
    unusableNowReason(docs, chain, request, issued, use) ??
    invalidUseReason(chain, org, issued, use, [person.key], change);
  if (flaw !== undefined) return flaw;
  // Not in `invalidUseReason`: a use from before the upgrade must still reach the log.
  if (change !== undefined && metaOf(docs).appVersion >= SINCE_VERSION.incidents && isGuardedSecret(change))
    return "token Secrets and Helm's release records always need votes";
  if (nowMs >= issued.untilMs) return 'it has expired';
  if (Math.abs(nowMs - use.timeMs) > READY_MS) return 'it was signed more than a minute ago';
  if (issued.spent.some((one) => one.ticket === use.number && one.org === org)) return 'it has already been used';
  if (change === undefined) {
    // It can be made ready as long as there is some place where the member could use it.
    const teams = actingTeams(docs).flatMap(({ name, members }) => (members.includes(owner) ? [name] : []));
    const reasons = [undefined, ...teams].map((team) => overdueReason(docs, issued.org, team));
    return reasons.includes(undefined) ? undefined : reasons[0];
  }
  const policies = readPolicies(docs);
  const team = ownerOf(policies, change.cluster, change.namespace);
  if (isOutsider(docs, issued, team)) return `team ${team} owns this namespace, and ${owner} is not in that team`;
  const unbreakable = unbreakablePolicy(matchedPolicies(policies, change), team);
  return unbreakable ? `policy ${unbreakable.name} always needs votes` : overdueReason(docs, issued.org, team);
}

function overdueReason(docs: ReadDocuments, org: OrgId, team: string | undefined): string | undefined {
  const overdue = breakGlassesOf(docs, org).unratified.find((one) => one.isOverdue && one.team === team);
  return overdue && `the ${team === undefined ? 'committee has' : 'voters have'} not accepted breakglass/${overdue.id}`;
}

/** The committee has issued the ticket, so it judges each use. In a team's namespace, the team does so too. */
function ticketRatifiers(x: Execution, issued: Tickets, change: ChangeAttributes): Ratifiers {
  if (x.appVersion < SINCE_VERSION.teams) return {};
  const team = ownerOf(activePolicies(x), change.cluster, change.namespace);
  // An outsider's use must not block the team's break-glass.
  if (isOutsider(x.docs, issued, team)) return { needsCommittee: true };
  return withOverride(x, { ...teamField(team), needsCommittee: true }, [], change);
}

/** What is wrong with a use at any time. */
function invalidUseReason(
  chain: Chain,
  org: OrgId,
  issued: Tickets,
  use: TicketUse,
  keys: readonly PublicKeyHex[],
  change: ChangeAttributes | undefined,
): string | undefined {
  if (use.number > issued.count) return 'it does not exist';
  if (use.timeMs >= issued.untilMs) return 'it has expired';
  if (!use.orgs.includes(org)) return `it was prepared for the nodes of ${use.orgs.join(' and ')}`;
  const bytes = ticketBytes(chain.hash, use);
  if (!keys.some((key) => isSignedBy(chain, key, bytes, fromHex(use.signature))))
    return `${issued.org}/${issued.member} did not sign it`;
  if (change === undefined) return undefined;
  return change.cluster === issued.cluster && isPermitted(issued.match, change)
    ? undefined
    : 'it does not cover this change';
}

function isSignedBy(chain: Chain, publicKey: PublicKeyHex, bytes: Uint8Array, signature: Uint8Array): boolean {
  if (!needsSshsig(publicKey)) return chain.verifyEd25519(publicKey, bytes, signature);
  const key = sshKeyOf(publicKey);
  return key !== undefined && chain.verifySshsig(publicKey, bytes, encodeSshsig(key, signature));
}

/** What else is wrong with it now: votes may change the owner of a user, and the nodes of a webhook. */
function unusableNowReason(
  docs: ReadDocuments,
  chain: Chain,
  { cluster, user }: Pick<TicketRequest, 'cluster' | 'user'>,
  issued: Tickets,
  use: TicketUse,
): string | undefined {
  const binding = userBindingOf(docs, chain, cluster, user);
  if (binding?.org !== issued.org || binding.member !== issued.member)
    return `it belongs to ${issued.org}/${issued.member}, not to user ${user}`;
  if (issued.cluster !== cluster) return `it is for cluster ${issued.cluster}`;
  const hooks = clusterRecord(docs, cluster)?.hooks ?? [];
  const isWhole = hooks.every(({ orgs }) => orgs.filter((one) => use.orgs.includes(one)).length === 1);
  if (!isWhole || use.orgs.length !== hooks.length) return `it was prepared for the nodes of ${use.orgs.join(' and ')}`;
  const keeper = ticketHolderOf(hooks, use.number);
  return use.orgs.includes(keeper) ? undefined : `only the node of ${keeper} has it`;
}

/** Each ticket is at one node of the first webhook. Otherwise it could be used again at other nodes, when these are down. */
function ticketHolderOf([first]: ClusterRecord['hooks'], number: number): OrgId {
  const orgs = first?.orgs ?? [];
  return orgs[(number - 1) % orgs.length] as OrgId;
}

/**
 * A node records what it admitted with a ticket. The change counts as admitted when the nodes of all webhooks have recorded it. The committee votes on it
 * from the first record on. A second change with the same ticket is recorded too, because it proves that the node broke the rules. Throws
 * GOVERNANCE_TICKET, LEDGER_DUPLICATE.
 */
export function executeTicketUse(
  x: Execution,
  tx: DecodedTransaction,
  payload: MutationPayload,
  use: TicketUse,
  leaf: LeafIndex,
): Outcome {
  const { attributes, digest, admissionUid: uid } = payload.attestation;
  checkContent(x.docs, x.chain, payload.attestation);
  const { org } = validatorById(x.validators, payload.node);
  const all = issuedTickets(x.docs);
  const issued = all.find(({ id }) => id === use.id);
  const refuse = (reason: string): ChainError =>
    new ChainError('GOVERNANCE_TICKET', { ticket: ticketName(use), reason });
  if (issued === undefined) throw refuse('it does not exist');
  // The member may have another key since.
  const keys = [issued.key, ...keysOfMember(x.docs, issued.org, issued.member)];
  const flaw = invalidUseReason(x.chain, org, issued, use, keys, attributes);
  if (flaw !== undefined) throw refuse(flaw);

  const ofTicket = issued.spent.filter(({ ticket }) => ticket === use.number);
  const own = ofTicket.filter((one) => one.org === org);
  if (own.length > 1 || own[0]?.uid === uid)
    throw new ChainError('LEDGER_DUPLICATE', { tx: tx.hash, leaf: own[0]?.leaf ?? leaf });
  const pair = x.chain.changeHashes.pairHash(payload.attestation);
  const spent: SpentTicket = { ticket: use.number, org, uid, pair, leaf };
  x.docs.put(
    TICKETS_KEY,
    all.map((one) => (one === issued ? { ...issued, spent: [...issued.spent, spent] } : one)),
  );
  const prev = chainLeaf(x, attributes, leaf);
  if (own.length > 0) return { result: txResult('REFUSED', 'GOVERNANCE_TICKET_TWICE'), prev };

  const partners = ofTicket.filter((one) => one.pair === pair && use.orgs.includes(one.org));
  // It may be in the cluster already, and the other node may be away for days.
  if (partners.length === 0) {
    endReuseOfOthers(x, attributes, undefined);
    endUndoneUses(x, attributes, leaf);
    recordResult(x, payload.attestation, leaf, 'emergency');
    noteOvertaking(x, attributes, leaf, undefined);
    noteRecreationStep(x, attributes, undefined);
    if (organisation(x.docs, issued.org) !== undefined)
      ratifyUse(x, issued.org, {
        id: leaf,
        member: issued.member,
        incident: `ticket ${ticketName(use)}`,
        uses: [leaf],
        ...ticketRatifiers(x, issued, attributes),
      });
  }
  // Votes may have changed something since. Then the record stays, but does not count as an admission.
  const isMisfit = unusableNowReason(x.docs, x.chain, attributes, issued, use) !== undefined;
  if (isMisfit || partners.length + 1 < use.orgs.length) return { result: txResult('WAITING', 'OK'), prev };
  const matched = matchedPolicies(activePolicies(x), attributes);
  const binding = matched.length === 0 ? null : bindingOf(matched, attributes, digest.result !== undefined);
  const witnesses = partners.map((one) => one.leaf as LeafIndex).sort((a, b) => a - b);
  return { result: txResult('ADMITTED', 'GOVERNANCE_BREAK_GLASS', { binding, witnesses }), prev };
}
