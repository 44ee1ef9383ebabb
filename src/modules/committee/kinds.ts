import { needsSshsig } from '../../codec/ssh-key.ts';
import { hasZoneFields } from '../../ledger/genesis-rules.ts';
import type { SignerRule, MempoolCheck, Kinds, DueRules } from '../../execution/kind.ts';
import type { KeyFreezePayload, ValidatorJoinPayload } from './types.ts';
import { byMember, byNode, byService } from '../../execution/signers.ts';
import { putExemptions } from './exemptions.ts';
import { exemptionDeciders } from './team-exemptions.ts';
import { freezingKey } from './member-keys.ts';
import type { ClusterRecord } from '../../types/chain.ts';
import { joinerKey } from './state-keys.ts';
import { ChainError } from '../../errors/chain-error.ts';
import type { Execution, ConfigKinds } from '../../execution/execution.ts';
import { recordLastBlock } from './validators/validator-sets.ts';
import { executeKeyRotation, executeMemberKey } from './key-rotation.ts';
import { SINCE_VERSION } from '../../types/rules.ts';
import { isDirectory } from '../../governance/members/leavers.ts';
import { executeDirectoryReport, thawMember } from './directory.ts';
import { executeKeyFreeze } from './key-freeze.ts';
import { executeValidatorJoin, admitJoiner, replaceValidator, removeValidator } from './validators/validator-change.ts';
import { executeHandover } from './validators/handover.ts';
import { executeEvidence } from './validators/equivocation.ts';
import { putPolicy, deletePolicy } from './policies.ts';
import { putCluster, putUserBinding, deleteUserBinding } from './clusters.ts';
import { consentOfPayer } from '../metering/committee-changes.ts';
import { addsVoter, putMember, deleteMember, putCommittee, putVotesRequired } from './members.ts';
import { isProposer } from '../../governance/electors.ts';
import { versionOfParams, putParams, putConfigPolicy } from './params.ts';
import { EMBEDDED_VALIDATORS_MAX } from '../../schema/limits.ts';
import { executeReplicaAdmit, executeReplicaLeave, putReplicas } from './validators/replicas.ts';
import { endStepIn, stepIn } from './step-in.ts';
import { deleteTeam, putTeam } from './teams.ts';
import { isPage } from '../../governance/members/passkeys.ts';
import { isPasskey } from '../../types/passkey.ts';
import { executePasskeyAdd, executePasskeyOffer, executePasskeyRemove } from './passkeys/enrolment.ts';

/** Binaries that know only 23 validators read no longer note of a handover, and no longer list of organisations. */
const OLDER_NOTE_MAX = 8_192;
const hasLongList = ({ hooks, observers }: ClusterRecord): boolean =>
  [observers, ...hooks.map(({ orgs }) => orgs)].some(({ length }) => length > EMBEDDED_VALIDATORS_MAX);

/** 64 bytes in base64. */
const PLAIN_PROOF_LENGTH = 88;

const byFreezingMember: SignerRule<KeyFreezePayload> = {
  isMember: true,
  find: (docs, validators, payload) => ({
    org: byMember.find(docs, validators, payload).org,
    key: freezingKey(docs, payload),
  }),
};

const byJoiner: SignerRule<ValidatorJoinPayload> = {
  isMember: false,
  find(docs, _validators, { node }) {
    const joiner = docs.get(joinerKey(node));
    if (joiner === undefined) throw new ChainError('LEDGER_SIGNER_UNKNOWN', { signer: node });
    return { org: joiner.validator.org, key: joiner.validator.txKey };
  },
};

/** For a transaction that is compared with data which only the next block will store. */
function executeAfterLastBlock(x: Execution, _payload: unknown, { last, execute }: MempoolCheck): void {
  recordLastBlock(x, last);
  execute();
}

export const transactions = {
  'key-rotation': {
    since: 1,
    signer: byNode,
    lane: 'reserved',
    isSentByAllNodes: false,
    naturalKey: (p) => [p.node, p.to],
    check: 'execute',
    execute: executeKeyRotation,
  },
  'member-key': {
    since: ({ to, proof }) => (needsSshsig(to) || proof.length > PLAIN_PROOF_LENGTH ? SINCE_VERSION.sshSignatures : 1),
    signer: byMember,
    lane: 'reserved',
    isSentByAllNodes: false,
    naturalKey: (p) => [p.org, p.member, p.to],
    check: 'execute',
    execute: executeMemberKey,
  },
  'key-freeze': {
    since: ({ key }) => (needsSshsig(key) ? SINCE_VERSION.sshSignatures : SINCE_VERSION.emergencies),
    signer: byFreezingMember,
    lane: 'reserved',
    isSentByAllNodes: false,
    // The next key of the same member can be stolen too.
    naturalKey: (p) => [p.org, p.member, p.who, p.notAfterMs],
    check: 'execute',
    execute: executeKeyFreeze,
  },
  'directory-report': {
    since: SINCE_VERSION.leavers,
    signer: byService,
    lane: 'reserved',
    isSentByAllNodes: false,
    naturalKey: (p) => [p.org, p.member, p.notAfterMs, ...p.leavers],
    check: 'execute',
    execute: executeDirectoryReport,
  },
  'passkey-offer': {
    since: SINCE_VERSION.passkeys,
    signer: byService,
    lane: 'normal',
    isSentByAllNodes: false,
    naturalKey: (p) => [p.org, p.key, p.notAfterMs],
    check: 'execute',
    execute: executePasskeyOffer,
  },
  'passkey-add': {
    since: SINCE_VERSION.passkeys,
    signer: byMember,
    lane: 'normal',
    isSentByAllNodes: false,
    naturalKey: (p) => [p.org, p.member, p.notAfterMs],
    check: 'execute',
    execute: executePasskeyAdd,
  },
  'passkey-remove': {
    since: SINCE_VERSION.passkeys,
    signer: byMember,
    lane: 'reserved',
    isSentByAllNodes: false,
    naturalKey: (p) => [p.org, p.member, p.notAfterMs],
    check: 'execute',
    execute: executePasskeyRemove,
  },
  'validator-join': {
    since: 1,
    signer: byJoiner,
    lane: 'reserved',
    isSentByAllNodes: false,
    naturalKey: (p) => [p.node, p.height],
    check: executeAfterLastBlock,
    execute: executeValidatorJoin,
  },
  'replica-admit': {
    since: SINCE_VERSION.replicas,
    signer: byNode,
    lane: 'reserved',
    isSentByAllNodes: false,
    naturalKey: (p) => [p.node, p.replica, p.vote],
    check: 'execute',
    execute: executeReplicaAdmit,
  },
  'replica-leave': {
    since: SINCE_VERSION.replicas,
    signer: byNode,
    lane: 'reserved',
    isSentByAllNodes: false,
    naturalKey: (p) => [p.node, p.replica, p.set],
    check: executeAfterLastBlock,
    execute: executeReplicaLeave,
  },
  handover: {
    since: ({ before, after }) =>
      Math.max(before.length, after.length) > OLDER_NOTE_MAX ? SINCE_VERSION.largeCommittees : 1,
    signer: byNode,
    lane: 'reserved',
    isSentByAllNodes: false,
    naturalKey: (p) => [p.set],
    check: executeAfterLastBlock,
    execute: executeHandover,
  },
  evidence: {
    since: 1,
    signer: byNode,
    lane: 'reserved',
    isSentByAllNodes: false,
    naturalKey: (p) => [p.validator, p.first.bytes, p.second.bytes],
    check: 'execute',
    execute: executeEvidence,
  },
} satisfies Partial<Kinds>;

export const configChanges = {
  'policy-put': {
    since: 1,
    comesIntoForce: 'after-delay',
    voters: 'all',
    requiredOrgs: 'none',
    isAlone: false,
    apply: putPolicy,
  },
  'policy-delete': {
    since: 1,
    comesIntoForce: 'after-delay',
    voters: 'all',
    requiredOrgs: 'none',
    isAlone: false,
    apply: deletePolicy,
  },
  'exemption-put': {
    since: ({ delayMs }) => (delayMs === undefined ? SINCE_VERSION.exemptions : SINCE_VERSION.delayedExemptions),
    comesIntoForce: 'after-delay',
    voters: 'all',
    requiredOrgs: 'none',
    isAlone: false,
    decidedBy: exemptionDeciders,
    apply: putExemptions,
  },
  'cluster-put': {
    since: ({ cluster }) => {
      if (cluster.operators?.some(({ role }) => role !== undefined)) return SINCE_VERSION.controlPlaneRoles;
      if (cluster.recoveryUsers !== undefined) return SINCE_VERSION.recoveryUsers;
      if (cluster.operators?.some(({ credential }) => credential !== undefined)) return SINCE_VERSION.addOns;
      if (cluster.operators?.some(({ ownerKinds }) => ownerKinds !== undefined)) return SINCE_VERSION.exemptions;
      if (hasZoneFields(cluster) || cluster.namespaces !== undefined) return SINCE_VERSION.zones;
      return hasLongList(cluster) ? SINCE_VERSION.largeCommittees : 1;
    },
    comesIntoForce: 'after-delay',
    voters: 'all',
    requiredOrgs: 'none',
    isAlone: false,
    apply: putCluster,
  },
  'binding-put': {
    since: 1,
    comesIntoForce: 'after-delay',
    voters: 'all',
    requiredOrgs: 'none',
    isAlone: false,
    apply: putUserBinding,
  },
  'binding-delete': {
    since: 1,
    comesIntoForce: 'after-delay',
    voters: 'all',
    requiredOrgs: 'none',
    isAlone: false,
    apply: deleteUserBinding,
  },
  'member-put': {
    since: ({ member, invitation }) => {
      if (isPage(member) || isPasskey(member.key) || invitation !== undefined) return SINCE_VERSION.passkeys;
      if (member.chat !== undefined) return SINCE_VERSION.teams;
      if (isDirectory(member)) return SINCE_VERSION.leavers;
      if (needsSshsig(member.key)) return SINCE_VERSION.sshSignatures;
      return isProposer(member) ? SINCE_VERSION.proposers : 1;
    },
    comesIntoForce: 'after-delay',
    voters: 'all',
    requiredOrgs: (x, change) => (addsVoter(x, change) ? consentOfPayer(x.docs, change.org) : []),
    isAlone: false,
    apply: putMember,
  },
  'member-delete': {
    since: 1,
    comesIntoForce: 'after-delay',
    voters: 'all',
    requiredOrgs: 'none',
    isAlone: false,
    apply: deleteMember,
  },
  'member-thaw': {
    since: SINCE_VERSION.leavers,
    comesIntoForce: 'after-delay',
    voters: 'all',
    requiredOrgs: 'none',
    isAlone: false,
    apply: thawMember,
  },
  'votes-required-put': {
    since: SINCE_VERSION.signedAuthors,
    comesIntoForce: 'after-delay',
    voters: 'all',
    requiredOrgs: (x, { org }) => consentOfPayer(x.docs, org),
    isAlone: false,
    apply: putVotesRequired,
  },
  'team-put': {
    since: SINCE_VERSION.namedApprovers,
    comesIntoForce: 'after-delay',
    voters: 'all',
    requiredOrgs: 'none',
    isAlone: false,
    apply: putTeam,
  },
  'team-delete': {
    since: SINCE_VERSION.namedApprovers,
    comesIntoForce: 'after-delay',
    voters: 'all',
    requiredOrgs: 'none',
    isAlone: false,
    apply: deleteTeam,
  },
  'committee-put': {
    since: SINCE_VERSION.teams,
    comesIntoForce: 'after-delay',
    voters: 'all',
    requiredOrgs: (x, { org }) => consentOfPayer(x.docs, org),
    isAlone: false,
    apply: putCommittee,
  },
  'step-in': {
    since: SINCE_VERSION.teams,
    comesIntoForce: 'at-once',
    voters: 'all',
    requiredOrgs: 'none',
    // Its review must not be hidden among other changes.
    isAlone: true,
    apply: stepIn,
  },
  'params-put': {
    since: ({ params }) => versionOfParams(params),
    comesIntoForce: 'after-delay',
    voters: 'all',
    requiredOrgs: 'none',
    isAlone: false,
    apply: putParams,
  },
  'config-policy-put': {
    since: 1,
    comesIntoForce: 'after-delay',
    voters: 'all',
    requiredOrgs: 'none',
    isAlone: false,
    apply: putConfigPolicy,
  },
  'validator-join': {
    since: 1,
    comesIntoForce: 'after-delay',
    voters: 'all',
    requiredOrgs: 'none',
    isAlone: false,
    apply: admitJoiner,
  },
  'validator-replace': {
    since: 1,
    comesIntoForce: 'after-handover',
    voters: 'all',
    requiredOrgs: 'none',
    isAlone: false,
    apply: replaceValidator,
  },
  'validator-remove': {
    since: 1,
    comesIntoForce: 'after-handover',
    voters: { except: (_x, { org }) => [org] },
    requiredOrgs: 'none',
    isAlone: false,
    apply: removeValidator,
  },
  'replicas-put': {
    since: SINCE_VERSION.replicas,
    comesIntoForce: 'after-delay',
    voters: 'all',
    requiredOrgs: 'none',
    isAlone: false,
    apply: putReplicas,
  },
} satisfies Partial<ConfigKinds>;

export const dueTransitions = { 'step-in': endStepIn } satisfies DueRules;
