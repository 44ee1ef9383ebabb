import { keyMaterialOf, needsSshsig } from '../../../codec/ssh-key.ts';
import type { OrgId } from '../../../types/brand.ts';
import type { Joiner, Organisation } from '../../../types/chain.ts';
import type { ConfigChange } from '../../../types/config-change.ts';
import type { ValidatorJoinPayload } from '../types.ts';
import { canonicalText, utf8Encode } from '../../../codec/index.ts';
import { ChainError } from '../../../errors/chain-error.ts';
import { hasCommittee, isProposer, voters } from '../../../governance/electors.ts';
import { keysOf, openDescriptor, type NodeDescriptor } from '../../../ledger/descriptor.ts';
import { refusedDescriptor } from '../../../ledger/self-signed.ts';
import { isDirectory } from '../../../governance/members/leavers.ts';
import { SINCE_VERSION } from '../../../types/rules.ts';
import { MEMBERS_MAX } from '../../../schema/limits.ts';
import { endRatification } from '../../emergency/break-glass.ts';
import { forgetEngineReport, nextEngine, votingObstacle } from '../../engine/periods.ts';
import { clusterRecord, organisation, organisations } from '../../../execution/active-config.ts';
import { checkReplaces, invalidConfig, versionAt } from '../../../execution/config-refusal.ts';
import { beginClosing, isPostponed } from '../../receipts/epoch.ts';
import { done, type Execution, type Outcome } from '../../../execution/execution.ts';
import { userBindingKey, userBindingsKey, KEY, orgKey } from '../../../execution/state-keys.ts';
import { breakGlassKey, endedBreakGlassKey } from '../../emergency/state-keys.ts';
import { joinerKey, JOINERS_KEY } from '../state-keys.ts';
import { checkRoomForJoiner } from './committee-size.ts';
import { replicaNumber } from '../../../governance/replicas.ts';
import { forgetJoiner } from './joiners.ts';
import { isReplicated, KEYS_ARE_SHARED } from './replicas.ts';
import { keysInUse } from '../keys-in-use.ts';
import { addToList, listOf, removeFromList } from '../../../execution/lists.ts';
import { isNamedByTariff } from '../../metering/committee-changes.ts';
import { closeProposal, liveProposalIds, proposalById } from '../../proposals/proposals.ts';
import { forgetFormerKeys } from '../member-keys.ts';
import { forgetRotations, votedValidator } from './node-rotations.ts';
import { appHashAt, changeSet, newestSet } from './validator-sets.ts';
import { checkNamesUnused, pruneTeams } from '../teams.ts';
import { isPage } from '../../../governance/members/passkeys.ts';

type Change<T extends ConfigChange['type']> = Extract<ConfigChange, { type: T }>;

/**
 * The committee has admitted an organisation. Its node may connect and follow, but has no vote until it has proven that
 * it is in sync.
 */
export function admitJoiner(x: Execution, { type, descriptor }: Change<'validator-join'>): void {
  const { org, validator, members, votesRequired } = open(x, descriptor);
  if (organisation(x.docs, org) !== undefined || joiner(x, org) !== undefined)
    throw new ChainError('GOVERNANCE_CONFIG_CONFLICT', { type, name: org });
  const founded: Organisation = { name: org, members, votesRequired };
  const committee = voters(founded).map(({ name }) => name);
  const organisationOf = hasCommittee(organisations(x.docs)) ? { ...founded, committee: committee.sort() } : founded;
  if (members.length > MEMBERS_MAX || new Set(members.map((member) => member.name)).size !== members.length)
    throw invalidConfig(type, `its members must have different names, and there may be at most ${MEMBERS_MAX}`);
  if (voters(organisationOf).length < votesRequired)
    throw invalidConfig(type, `${org} needs ${votesRequired} voting members`);
  checkKeys(x, type, [...keysOf(validator), ...members.map(({ key }) => key)], new Set());
  checkRoomForJoiner(x, type);
  checkNamesUnused(
    x,
    type,
    members.map(({ name }) => `${org}/${name}`),
  );
  const admitted: Joiner = { validator, organisation: organisationOf, sinceHeight: x.height };
  x.docs.put(joinerKey(org), admitted);
  addToList(x, JOINERS_KEY, org);
}

/**
 * The joining node has proven that it executed the same blocks as the others: it is a validator from the next height
 * on. Throws LEDGER_JOIN, GOVERNANCE_SET_*.
 */
export function executeValidatorJoin(x: Execution, { node, height, appHash }: ValidatorJoinPayload): Outcome {
  const admitted = joiner(x, node);
  if (admitted === undefined) throw new ChainError('LEDGER_JOIN', { node, reason: 'no vote has admitted it' });
  if (appHashAt(x.docs, height) !== appHash)
    throw new ChainError('LEDGER_JOIN', { node, reason: `its state at height ${height} is different, or too old` });
  const obstacle = votingObstacle(x.docs, node, nextEngine(x.docs));
  if (obstacle !== undefined) throw new ChainError('LEDGER_JOIN', { node, reason: `it ${obstacle}` });
  changeSet(x, [...newestSet(x.docs).validators, admitted.validator], [admitted.validator.id]);
  forgetJoiner(x, node);
  // A quorum of the validators of this epoch does not tolerate as many faulty ones as the larger set does.
  beginClosing(x);
  // A replica changes nobody's vote, so open proposals go on.
  if (replicaNumber(admitted.validator) > 0) return done();
  x.docs.put(orgKey(node), admitted.organisation);
  addToList(x, KEY.orgs, node);
  supersedeOpen(x);
  return done();
}

/** Other keys or another address; position and power stay the same. */
export function replaceValidator(x: Execution, { type, descriptor, replaces }: Change<'validator-replace'>): void {
  const { org, validator } = open(x, descriptor);
  if (isReplicated(x.docs)) throw invalidConfig(type, KEYS_ARE_SHARED);
  const { validators } = newestSet(x.docs);
  const before = validators.find((other) => other.org === org);
  checkReplaces(type, org, versionAt(x, votedValidator(x, before, validator, replaces)), replaces);
  if (before === undefined) return;
  forgetRotations(x, org);
  // The node may have taken the voted keys itself. No leaf shows a set that equals the one before, so no reader could prove its handover.
  if (x.appVersion >= SINCE_VERSION.limitedRotations && canonicalText(validator) === canonicalText(before)) return;
  checkKeys(x, type, keysOf(validator), new Set<string>(keysOf(before)));
  const changed = before.voteKey === validator.voteKey ? [] : [validator.id];
  if (changed.length > 0) forgetEngineReport(x.docs, org);
  changeSet(
    x,
    validators.map((other) => (other === before ? validator : other)),
    changed,
  );
}

/** Removes an organisation with its members and votes. Nothing in the configuration may name it any more. */
export function removeValidator(x: Execution, { type, org, replaces }: Change<'validator-remove'>): void {
  if (isReplicated(x.docs)) throw invalidConfig(type, 'replicas leave by `kubectl chain node scale`');
  forgetEngineReport(x.docs, org);
  const admitted = joiner(x, org);
  if (admitted !== undefined) {
    checkReplaces(type, org, versionAt(x, admitted.validator), replaces);
    return forgetJoiner(x, org);
  }
  const { validators } = newestSet(x.docs);
  const before = validators.find((other) => other.org === org);
  checkReplaces(type, org, versionAt(x, votedValidator(x, before, null, replaces)), replaces);
  if (before === undefined) return;
  forgetRotations(x, org);
  const named = namedBy(x, org);
  if (named !== undefined)
    throw invalidConfig(type, `${named} still refers to ${org}: change that first, or in the same proposal`);
  changeSet(
    x,
    validators.filter((other) => other !== before),
    [before.id],
  );
  for (const { name } of organisation(x.docs, org)?.members ?? []) forgetFormerKeys(x, org, name);
  x.docs.delete(orgKey(org));
  if (x.docs.get(breakGlassKey(org)) !== undefined) x.docs.delete(breakGlassKey(org));
  if (x.docs.get(endedBreakGlassKey(org)) !== undefined) x.docs.delete(endedBreakGlassKey(org));
  removeFromList(x, KEY.orgs, org);
  pruneTeams(x);
  supersedeOpen(x);
}

/** A part of the configuration that still names the organisation. */
function namedBy(x: Execution, org: OrgId): string | undefined {
  for (const cluster of listOf(x.docs, KEY.clusters)) {
    const record = clusterRecord(x.docs, cluster);
    const inRecord = record?.observers.includes(org) === true || record?.hooks.some((hook) => hook.orgs.includes(org));
    if (inRecord === true) return `cluster ${cluster}`;
    if (isNamedByTariff(x.docs, cluster, org)) return `the tariff of cluster ${cluster}`;
    const user = listOf(x.docs, userBindingsKey(cluster)).find(
      (name) => x.docs.get(userBindingKey(x.chain.sha256, cluster, name))?.org === org,
    );
    if (user !== undefined) return `the mapping of ${user}`;
  }
  return undefined;
}

/** The electors of a proposal are fixed when it opens. With another committee it must be opened again. */
function supersedeOpen(x: Execution): void {
  for (const id of liveProposalIds(x.docs)) {
    const proposal = proposalById(x, id);
    // One that has its votes is counted again when the epoch ends.
    if (proposal.state !== 'OPEN' || isPostponed(x.docs, proposal)) continue;
    closeProposal(x, proposal, 'SUPERSEDED', 'GOVERNANCE_COMMITTEE_CHANGED');
    endRatification(x, proposal, 'superseded');
  }
}

function open(x: Execution, descriptor: string): NodeDescriptor {
  const opened = openDescriptor(utf8Encode(descriptor), x.chain);
  // With the code of earlier binaries, whose schema does not have this role, or these keys.
  if (x.appVersion < SINCE_VERSION.proposers && opened.members.some(isProposer))
    throw refusedDescriptor(`has the role proposer, which needs version ${SINCE_VERSION.proposers} of the rules`);
  if (x.appVersion < SINCE_VERSION.leavers && opened.members.some(isDirectory))
    throw refusedDescriptor(`has the role directory, which needs version ${SINCE_VERSION.leavers} of the rules`);
  if (opened.members.some(isPage)) throw refusedDescriptor('has the role page, which only propose page can give');
  if (x.appVersion < SINCE_VERSION.sshSignatures && opened.members.some(({ key }) => needsSshsig(key)))
    throw refusedDescriptor(`has a FIDO or P-256 key, which needs version ${SINCE_VERSION.sshSignatures} of the rules`);
  return opened;
}

function checkKeys(x: Execution, type: string, keys: readonly string[], own: ReadonlySet<string>): void {
  const used = keysInUse(x);
  if (new Set(keys.map(keyMaterialOf)).size !== keys.length) throw invalidConfig(type, 'it uses a key twice');
  const taken = keys.find((key) => used.has(key) && !own.has(key));
  if (taken !== undefined) throw invalidConfig(type, `key ${taken} is already in use`);
  const weak = keys.find((key) => !x.chain.isRegistrableKey(key as never));
  if (weak !== undefined) throw invalidConfig(type, `${weak} is not a valid public key`);
}

function joiner(x: Execution, org: string): Joiner | undefined {
  return x.docs.get(joinerKey(org));
}
