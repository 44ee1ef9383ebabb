import { keyMaterialOf } from '../../codec/ssh-key.ts';
import type { Hash, OrgId, PublicKeyHex } from '../../types/brand.ts';
import type { Member } from '../../types/chain.ts';
import type { Proposal, Requirement } from '../proposals/types.ts';
import type { ConfigChange } from '../../types/config-change.ts';
import type { KeyFreezePayload } from './types.ts';
import { SINCE_VERSION } from '../../types/rules.ts';
import { ChainError } from '../../errors/chain-error.ts';
import type { Person } from '../../governance/author.ts';
import { isLeaver } from '../../governance/members/leavers.ts';
import { votingOrgsMin, canVoteNow } from '../../governance/electors.ts';
import { memberOf, metaOf, organisation, organisations } from '../../execution/active-config.ts';
import { versionAt } from '../../execution/config-refusal.ts';
import type { ReadDocuments } from '../../execution/documents.ts';
import type { ChainMoment, Execution } from '../../execution/execution.ts';
import { formerKeysKey, type FormerKeys } from './state-keys.ts';
import { removesFromTeam, shrinksTeam } from './teams.ts';
import { hasOnlyPasskey, passkeyOfMember } from '../../governance/members/passkeys.ts';

export type MemberPut = Extract<ConfigChange, { type: 'member-put' }>;

const ABOUT_MEMBERS: readonly ConfigChange['type'][] = ['member-put', 'member-delete', 'binding-delete'];
const FORMER_MS = 30 * 86_400_000;
/** All of them are needed: if new ones displaced old ones, a thief could displace the key of the owner. */
const FORMER_MAX = 32;
/** Longer than the longest vote with its delay: so long an expired key still identifies the member in a vote. */
const FORMER_KEY_IDENTIFIES_MS = 120 * 86_400_000;
/** How long the owner of a lost key has time to say that it is not lost. */
const LOST_KEY_DELAY_MS = 86_400_000;

function formerKeys(docs: ReadDocuments, org: OrgId, name: string): FormerKeys {
  const { keys, keptMs } = docs.get(formerKeysKey(org, name)) ?? { keys: [], keptMs: 0 };
  const { timeMs } = metaOf(docs);
  return { keys: keys.filter(({ untilMs }) => timeMs < untilMs), keptMs };
}

/** From app version 7 on, also those that have no power any more. */
function identifyingKeys(x: ChainMoment, org: OrgId, name: string): FormerKeys['keys'] {
  if (x.appVersion < SINCE_VERSION.signedAuthors) return formerKeys(x.docs, org, name).keys;
  const keys = x.docs.get(formerKeysKey(org, name))?.keys ?? [];
  return keys.filter(({ untilMs }) => x.timeMs < untilMs + FORMER_KEY_IDENTIFIES_MS);
}

/** The member replaces its key itself. Throws LEDGER_KEY_ROTATION. */
export function noteFormerKey(x: Execution, org: OrgId, { name, key }: Member): void {
  if (x.appVersion < SINCE_VERSION.formerKeys) return;
  const { keys, keptMs } = formerKeys(x.docs, org, name);
  if (keys.length >= FORMER_MAX)
    throw new ChainError('LEDGER_KEY_ROTATION', {
      owner: `${org}/${name}`,
      reason: `it was replaced ${FORMER_MAX} times within 30 days`,
    });
  const former = [...identifyingKeys(x, org, name), { key, untilMs: x.timeMs + FORMER_MS }];
  x.docs.put(formerKeysKey(org, name), { keys: former, keptMs });
}

/** A vote has decided about the member: its earlier keys have no power any more. */
export function forgetFormerKeys(x: Execution, org: OrgId, name: string): void {
  const key = formerKeysKey(org, name);
  if (x.docs.get(key) !== undefined) x.docs.delete(key);
}

/** The keys that this member has and had, as far as they are known. */
export function keysOfMember(docs: ReadDocuments, org: OrgId, name: string): readonly PublicKeyHex[] {
  const current = organisation(docs, org)?.members.find((member) => member.name === name);
  return [...(current === undefined ? [] : [current.key]), ...formerKeys(docs, org, name).keys.map(({ key }) => key)];
}

/** The key that may sign this. Throws LEDGER_SIGNER_UNKNOWN. */
export function freezingKey(docs: ReadDocuments, { org, member, who, key }: KeyFreezePayload): PublicKeyHex {
  const isOwn = who === member && formerKeys(docs, org, member).keys.some((former) => former.key === key);
  if (!isOwn && memberOf(docs, org, member).key !== key)
    throw new ChainError('LEDGER_SIGNER_UNKNOWN', { signer: `key ${key} of ${org}/${member}` });
  return key;
}

/**
 * The version of a member that a vote replaces: also one from before the member replaced or froze its key itself. Otherwise it could always escape
 * the vote. Before app version 7 this holds only for replaced keys, and not in a vote on its roles.
 */
export function votedVersion(
  x: ChainMoment,
  org: OrgId,
  before: Member,
  next: Member | null,
  replaces: Hash | null,
): Member {
  const keys = identifyingKeys(x, org, before.name);
  if (x.appVersion >= SINCE_VERSION.signedAuthors) {
    const { frozen: _frozen, ...unfrozen } = before;
    const earlier = [before, ...keys].map(({ key }) => ({ ...unfrozen, key }));
    return earlier.find((member) => versionAt(x, member) === replaces) ?? before;
  }
  if (next !== null && (next.key === before.key || keys.some(({ key }) => key === next.key))) return before;
  return keys.map(({ key }) => ({ ...before, key })).find((one) => versionAt(x, one) === replaces) ?? before;
}

/** Whether the vote leaves the key as its voters saw it. Then the member keeps the key that it has by now, frozen or not. */
export function isAboutRoles(x: ChainMoment, before: Member, { org, member, replaces }: MemberPut): boolean {
  if (x.appVersion < SINCE_VERSION.signedAuthors) return before.key === member.key;
  return votedVersion(x, org, before, member, replaces).key === member.key;
}

/** Whether a proposal about members only removes this one, or takes a role or a team from it. False before app version 7. */
export function demotes(x: Execution, config: readonly ConfigChange[], org: OrgId, name: string): boolean {
  if (config.every((change) => shrinksTeam(x.docs, change)))
    return config.some((change) => removesFromTeam(x.docs, change, `${org}/${name}`));
  // Otherwise anybody could silence an opponent of another change by adding this to it.
  const isAboutMembers = config.every(({ type }) => ABOUT_MEMBERS.includes(type));
  if (x.appVersion < SINCE_VERSION.signedAuthors || !isAboutMembers) return false;
  const before = memberOf(x.docs, org, name);
  return config.some((change) => {
    if (change.type === 'member-delete') return change.org === org && change.name === name;
    if (change.type !== 'member-put' || change.org !== org || change.member.name !== name) return false;
    return isAboutRoles(x, before, change) && before.roles.some((role) => !change.member.roles.includes(role));
  });
}

/** True if the member is frozen, and this key may be in the hands of the thief. */
export function isCompromised(docs: ReadDocuments, org: OrgId, before: Member, key: PublicKeyHex): boolean {
  const { keys } = formerKeys(docs, org, before.name);
  return before.frozen === true && [before, ...keys].some((known) => keyMaterialOf(known.key) === keyMaterialOf(key));
}

/** Members that get another key. The directory's freeze is no sign of theft, so it must not make that vote easier or faster. */
function replacedMembers(x: Execution, config: readonly ConfigChange[]): readonly (Person & { isFrozen: boolean })[] {
  if (x.appVersion < SINCE_VERSION.formerKeys) return [];
  return config.flatMap((change) => {
    if (change.type !== 'member-put') return [];
    const { org, member } = change;
    const own = organisation(x.docs, org);
    const before = own?.members.find(({ name }) => name === member.name);
    if (own === undefined || before === undefined || isAboutRoles(x, before, change)) return [];
    // A passkey for an earlier host name of the page can sign as little as a frozen key.
    const cannotSign = hasOnlyPasskey(before) ? passkeyOfMember(own, before) === undefined : before.frozen === true;
    return [{ org, member: member.name, isFrozen: cannotSign && !isLeaver(own, member.name) }];
  });
}

/**
 * Another key for a member who can still sign needs two thirds, because it may be an attack. If the change only replaces frozen keys, the
 * organisations that can vote are enough.
 */
export function votesForKeys(x: Execution, config: readonly ConfigChange[], requirement: Requirement): Requirement {
  const replaced = replacedMembers(x, config);
  const orgs = organisations(x.docs);
  if (replaced.some(({ isFrozen }) => !isFrozen))
    return { ...requirement, approvals: Math.max(requirement.approvals, Math.ceil((2 * orgs.length) / 3)) };
  if (replaced.length === 0 || replaced.length < config.length) return requirement;
  const able = Math.max(orgs.filter(canVoteNow).length, votingOrgsMin(orgs.length));
  return { ...requirement, approvals: Math.min(requirement.approvals, able) };
}

/** How long an approved configuration must wait at least. */
export function keyDelayMs(x: Execution, config: readonly ConfigChange[]): number {
  return replacedMembers(x, config).some(({ isFrozen }) => !isFrozen) ? LOST_KEY_DELAY_MS : 0;
}

/**
 * Whether this member ends a vote for another key of its own, because the key is not lost. Possible once in 30 days, because a thief can do it too.
 * Throws GOVERNANCE_WITHDRAWAL_NOT_POSSIBLE.
 */
export function keepsKey(x: Execution, { id, config, state }: Proposal, org: OrgId, name: string): boolean {
  const isOwn = replacedMembers(x, config).some((one) => one.org === org && one.member === name);
  if (!isOwn || (state !== 'OPEN' && state !== 'APPROVED')) return false;
  const { keptMs } = formerKeys(x.docs, org, name);
  if (keptMs > 0 && x.timeMs < keptMs + FORMER_MS)
    throw new ChainError('GOVERNANCE_WITHDRAWAL_NOT_POSSIBLE', {
      proposal: id,
      reason: `${org}/${name} has already cancelled one replacement of their key in the last 30 days`,
    });
  const keys = identifyingKeys(x, org, name);
  x.docs.put(formerKeysKey(org, name), { keys, keptMs: x.timeMs });
  return true;
}
