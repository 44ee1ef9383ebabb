import * as z from 'zod';
import type {
  DirectoryReportPayload,
  KeyFreezePayload,
  KeyRotationPayload,
  MemberKeyPayload,
  PasskeyAddPayload,
  PasskeyOfferPayload,
  PasskeyRemovePayload,
  EvidencePayload,
  ValidatorJoinPayload,
  HandoverPayload,
  ReplicaAdmitPayload,
  ReplicaLeavePayload,
} from './types.ts';
import { ofMember, ofNode } from '../../schema/payload-base.ts';
import {
  base64,
  clusterId,
  count,
  hash,
  memberPublicKey,
  memberSignatureText,
  name,
  passkey,
  publicKey,
  signatureText,
  signedBytesText,
  validatorId,
  positive,
  label,
  orgId,
} from '../../schema/scalars.ts';
import {
  EXEMPTION_DELAY_MAX_MS,
  NOTE_MAX,
  PASSKEY_SIGNATURE_BYTES_MAX,
  USER_MAX,
  DESCRIPTOR_MAX,
  STEP_IN_MS_MAX,
  TEAM_MEMBERS_MAX,
} from '../../schema/limits.ts';
import { noIndexes, type TransactionFormats, type ConfigSchemas } from '../../schema/format.ts';
import {
  chainSchemas,
  committeeSchema,
  votedMemberSchema,
  paramsSchema,
  passkeyLinkSchema,
  configPolicySchema,
  replicaAddressesSchema,
} from '../../schema/chain.ts';
import { LEAVERS_MAX } from '../../governance/members/leavers.ts';
import { REPLICAS_MAX } from '../../governance/replicas.ts';
import { MEMBER_ID } from '../../types/chain.ts';

const keyRotation: z.ZodType<KeyRotationPayload> = z.strictObject({
  ...ofNode('key-rotation'),
  purpose: z.enum(['tx', 'checkpoint', 'tls']),
  from: publicKey,
  to: publicKey,
  proofs: z.strictObject({ from: signatureText, to: signatureText }),
});

const memberKey: z.ZodType<MemberKeyPayload> = z.strictObject({
  ...ofMember('member-key'),
  to: memberPublicKey,
  proof: memberSignatureText,
});

const keyFreeze: z.ZodType<KeyFreezePayload> = z.strictObject({
  ...ofMember('key-freeze'),
  who: name,
  key: memberPublicKey,
});

const directoryReport: z.ZodType<DirectoryReportPayload> = z.strictObject({
  ...ofMember('directory-report'),
  listed: positive,
  leavers: z.array(name).max(LEAVERS_MAX),
});

const enrolment = { link: passkeyLinkSchema, proof: base64((PASSKEY_SIGNATURE_BYTES_MAX / 3) * 4) };

const passkeyOffer: z.ZodType<PasskeyOfferPayload> = z.strictObject({
  ...ofMember('passkey-offer'),
  ...enrolment,
  key: passkey,
});

const passkeyAdd: z.ZodType<PasskeyAddPayload> = z.strictObject({ ...ofMember('passkey-add'), key: passkey });

const passkeyRemove: z.ZodType<PasskeyRemovePayload> = z.strictObject(ofMember('passkey-remove'));

const signedStatement = z.strictObject({ bytes: signedBytesText, signature: signatureText });

const evidence: z.ZodType<EvidencePayload> = z.strictObject({
  ...ofNode('evidence'),
  validator: validatorId,
  first: signedStatement,
  second: signedStatement,
});

const validatorJoin: z.ZodType<ValidatorJoinPayload> = z.strictObject({
  ...ofNode('validator-join'),
  height: positive,
  appHash: hash,
});

const replica = z
  .int()
  .min(1)
  .max(REPLICAS_MAX - 1);

const replicaAdmit: z.ZodType<ReplicaAdmitPayload> = z.strictObject({
  ...ofNode('replica-admit'),
  replica,
  keys: z.strictObject({ voteKey: publicKey, txKey: publicKey, tlsKey: publicKey, checkpointKey: publicKey }),
  proof: signatureText,
  vote: count,
});

const replicaLeave: z.ZodType<ReplicaLeavePayload> = z.strictObject({
  ...ofNode('replica-leave'),
  replica,
  set: positive,
});

const handover: z.ZodType<HandoverPayload> = z.strictObject({
  ...ofNode('handover'),
  set: positive,
  before: z.string().min(1).max(NOTE_MAX),
  after: z.string().min(1).max(NOTE_MAX),
});

/** Any JSON; src/governance/policy.ts checks it, and the transaction's size limits it. */
const policySpec = z.unknown().refine((spec) => spec !== undefined, 'required');

const user = z.string().min(1).max(USER_MAX);

const teamMembers = z
  .array(z.string().regex(MEMBER_ID))
  .max(TEAM_MEMBERS_MAX)
  .refine((ids) => ids.every((id, i) => (ids[i - 1] ?? '') < id), 'must be sorted, each member once');

/** A DSSE envelope; `openDescriptor` reads it. */
const descriptorLine = z.string().min(1).max(DESCRIPTOR_MAX);

export const transactions = {
  'key-rotation': { schema: keyRotation, indexes: noIndexes },
  'member-key': { schema: memberKey, indexes: noIndexes },
  'key-freeze': { schema: keyFreeze, indexes: noIndexes },
  'directory-report': { schema: directoryReport, indexes: noIndexes },
  'passkey-offer': { schema: passkeyOffer, indexes: noIndexes },
  'passkey-add': { schema: passkeyAdd, indexes: noIndexes },
  'passkey-remove': { schema: passkeyRemove, indexes: noIndexes },
  'validator-join': { schema: validatorJoin, indexes: noIndexes },
  'replica-admit': { schema: replicaAdmit, indexes: noIndexes },
  'replica-leave': { schema: replicaLeave, indexes: noIndexes },
  handover: { schema: handover, indexes: noIndexes },
  evidence: { schema: evidence, indexes: noIndexes },
} satisfies Partial<TransactionFormats>;

export const configChanges = {
  'policy-put': z.strictObject({
    type: z.literal('policy-put'),
    name: label,
    spec: policySpec,
    replaces: hash.nullable(),
  }),
  'policy-delete': z.strictObject({ type: z.literal('policy-delete'), name: label, replaces: hash }),
  'exemption-put': z.strictObject({
    type: z.literal('exemption-put'),
    policy: label,
    added: z.array(z.unknown()),
    removed: z.array(z.unknown()),
    delayMs: positive.max(EXEMPTION_DELAY_MAX_MS).exactOptional(),
  }),
  'cluster-put': z.strictObject({
    type: z.literal('cluster-put'),
    cluster: chainSchemas.cluster,
    replaces: hash.nullable(),
  }),
  'binding-put': z.strictObject({
    type: z.literal('binding-put'),
    binding: chainSchemas.binding,
    replaces: hash.nullable(),
  }),
  'binding-delete': z.strictObject({ type: z.literal('binding-delete'), cluster: clusterId, user, replaces: hash }),
  'member-put': z.strictObject({
    type: z.literal('member-put'),
    org: orgId,
    member: votedMemberSchema,
    replaces: hash.nullable(),
    invitation: z.strictObject(enrolment).exactOptional(),
  }),
  'member-delete': z.strictObject({ type: z.literal('member-delete'), org: orgId, name, replaces: hash }),
  'member-thaw': z.strictObject({ type: z.literal('member-thaw'), org: orgId, name, replaces: hash }),
  'votes-required-put': z.strictObject({
    type: z.literal('votes-required-put'),
    org: orgId,
    from: positive,
    votesRequired: positive,
  }),
  'team-put': z.strictObject({
    type: z.literal('team-put'),
    name: label,
    members: teamMembers,
    replaces: hash.nullable(),
  }),
  'team-delete': z.strictObject({ type: z.literal('team-delete'), name: label, replaces: hash }),
  'committee-put': z.strictObject({
    type: z.literal('committee-put'),
    org: orgId,
    members: committeeSchema,
    replaces: hash.nullable(),
  }),
  'step-in': z.strictObject({ type: z.literal('step-in'), team: label, forMs: z.int().min(0).max(STEP_IN_MS_MAX) }),
  'params-put': z.strictObject({ type: z.literal('params-put'), params: paramsSchema, replaces: hash }),
  'config-policy-put': z.strictObject({
    type: z.literal('config-policy-put'),
    configPolicy: configPolicySchema,
    replaces: hash,
  }),
  'validator-join': z.strictObject({
    type: z.literal('validator-join'),
    descriptor: descriptorLine,
    replaces: z.null(),
  }),
  'validator-replace': z.strictObject({
    type: z.literal('validator-replace'),
    descriptor: descriptorLine,
    replaces: hash,
  }),
  'validator-remove': z.strictObject({ type: z.literal('validator-remove'), org: orgId, replaces: hash }),
  'replicas-put': z.strictObject({
    type: z.literal('replicas-put'),
    addresses: replicaAddressesSchema,
    replaces: hash.nullable(),
  }),
} satisfies Partial<ConfigSchemas>;
