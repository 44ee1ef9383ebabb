import * as z from 'zod';
import { REPLICAS_MAX } from '../governance/replicas.ts';
import {
  FAIL_CLOSED_MODES,
  type BlockHeader,
  type ChainParams,
  type ClusterRecord,
  type ConfigPolicy,
  type Member,
  type OperatorWrites,
  type Organisation,
  type UserBinding,
  type Validator,
  CONTROL_PLANE_ROLES,
} from '../types/chain.ts';
import type { ClusterId, OrgId, ValidatorId } from '../types/brand.ts';
import { RECORD_HOOK } from '../change/index.ts';
import {
  ADDRESS_MAX,
  HOOKS_MAX,
  MEMBERS_MAX,
  NAME_MAX,
  OBJECT_NAME_MAX,
  OPERATOR_LIST_MAX,
  OPERATOR_REASON_MAX,
  OPERATORS_MAX,
  TEAMS_MAX,
  UID_MAX,
  URL_MAX,
  USER_MAX,
  VALIDATORS_MAX,
} from './limits.ts';
import {
  clusterId,
  count,
  hash,
  height,
  label,
  ms,
  name,
  orgId,
  positive,
  memberPublicKey,
  memberSignatureText,
  passkey,
  publicKey,
  text,
  validatorId,
} from './scalars.ts';
import { isPageOrigin } from '../codec/passkey.ts';
import { isPasskey, type PasskeyLink } from '../types/passkey.ts';

/** How names are checked. In a transaction, an invalid name is a schema error; a genesis has a separate error code for it. */
export interface NameSchemas {
  readonly label: z.ZodType<string>;
  readonly org: z.ZodType<OrgId>;
  readonly validator: z.ZodType<ValidatorId>;
  readonly cluster: z.ZodType<ClusterId>;
}

export const rolesSchema = z
  .array(z.enum(['member', 'proposer', 'operator', 'auditor', 'emergency', 'directory', 'page']))
  .max(5)
  .refine((list) => new Set(list).size === list.length, 'each role once')
  .refine((list) => list.length === 1 || !list.includes('directory'), 'the role directory excludes every other role')
  .refine((list) => list.length === 1 || !list.includes('page'), 'the role page excludes every other role');

export const replicaAddressesSchema = z.array(text(ADDRESS_MAX)).max(REPLICAS_MAX);

const memberFields = { name, key: memberPublicKey, roles: rolesSchema };
export const memberSchema: z.ZodType<Member> = z.strictObject(memberFields);
export const votedMemberSchema: z.ZodType<Member> = z
  .strictObject({
    ...memberFields,
    key: z.union([memberPublicKey, passkey]),
    chat: name.exactOptional(),
    url: z.string().refine(isPageOrigin, 'an address such as https://vote.example.com, without a path').exactOptional(),
  })
  .refine(({ roles, url }) => roles.includes('page') === (url !== undefined), 'the role page, and no other, has a url')
  .refine(({ key, roles }) => !isPasskey(key) || roles.join() === 'member', 'a passkey has only the role member');

export const passkeyLinkSchema: z.ZodType<PasskeyLink> = z.strictObject({
  by: name,
  member: name,
  teams: z.array(label).max(TEAMS_MAX),
  notAfterMs: ms,
  signature: memberSignatureText,
});

export const committeeSchema = z
  .array(name)
  .min(1)
  .max(MEMBERS_MAX)
  .refine((names) => names.every((one, i) => (names[i - 1] ?? '') < one), 'must be sorted, each member once');

export const valuesKeptInSchema = z
  .array(z.string().regex(/^[a-z0-9*-]{1,63}$/, 'the name of a namespace, in which * stands for any characters'))
  .max(OPERATOR_LIST_MAX);

export const paramsSchema: z.ZodType<ChainParams> = z.strictObject({
  timeoutProposeMs: ms,
  timeoutProposeDeltaMs: ms,
  timeoutVoteMs: ms,
  timeoutVoteDeltaMs: ms,
  timeoutMaxMs: ms,
  blockBytesMax: count,
  blockTxsMax: count,
  precisionMs: ms,
  messageDelayMs: ms,
  bodyRetentionMs: ms,
  ungovernedBodyRetentionMs: ms.exactOptional(),
  valuesKeptIn: valuesKeptInSchema.min(1).exactOptional(),
  proposalRetentionMs: ms,
  receipts: z.literal(true).exactOptional(),
});

export const configPolicySchema: z.ZodType<ConfigPolicy> = z.strictObject({
  rule: z.enum(['majority', 'two-thirds', 'all']),
  delayMs: ms,
  votingMs: ms,
});

/** If the list is present, it has an entry, so that there is only one encoding for "none". */
const someOf = (entry: z.ZodType<string>) =>
  z
    .array(entry)
    .min(1)
    .max(OPERATOR_LIST_MAX)
    .refine((list) => new Set(list).size === list.length, 'each one once');

/** governance/operators.ts decides which names are allowed here. */
export const operatorSchema: z.ZodType<OperatorWrites> = z.strictObject({
  user: z.string().min(1).max(USER_MAX),
  operations: z
    .array(z.enum(['CREATE', 'UPDATE', 'DELETE']))
    .min(1)
    .refine((list) => new Set(list).size === list.length, 'each operation once'),
  group: text(NAME_MAX),
  resources: someOf(name),
  names: someOf(z.string().min(1).max(OBJECT_NAME_MAX)).exactOptional(),
  namespaces: someOf(name).exactOptional(),
  ownerKinds: someOf(name).exactOptional(),
  credential: z.literal('token').exactOptional(),
  role: z.enum(CONTROL_PLANE_ROLES).exactOptional(),
  reason: z.string().min(1).max(OPERATOR_REASON_MAX),
});

/** Others can act under the names of ServiceAccounts and of the control plane, and a control character has no place in a match condition. */
const personalUser = z
  .string()
  .max(USER_MAX)
  .regex(/^(?!system:)[^\p{Cc}\p{Cs}]+$/u, "a person's user name, which does not begin with system:");

/** The fields of a cluster's record that say what its gate covers. */
export const gateScopeShape = {
  namespaces: someOf(label).exactOptional(),
  failClosed: z.enum(FAIL_CLOSED_MODES).exactOptional(),
  chainNamespace: label.exactOptional(),
  // May be empty, because a vote that leaves it out keeps it.
  driverNamespaces: z.array(label).max(OPERATOR_LIST_MAX).exactOptional(),
  recoveryUsers: z.array(personalUser).max(OPERATOR_LIST_MAX).exactOptional(),
};

const isNoRecordHook = (hook: string): boolean => hook !== RECORD_HOOK;

/** The structures that contain names, built for one way of checking names. */
export function namedSchemas(names: NameSchemas) {
  const validator: z.ZodType<Validator> = z.strictObject({
    id: names.validator,
    org: names.org,
    voteKey: publicKey,
    txKey: publicKey,
    tlsKey: publicKey,
    checkpointKey: publicKey,
    peerAddress: text(ADDRESS_MAX),
    apiUrl: text(URL_MAX),
  });
  const organisation: z.ZodType<Organisation> = z.strictObject({
    name: names.org,
    members: z.array(memberSchema).max(MEMBERS_MAX),
    votesRequired: positive,
    committee: committeeSchema.exactOptional(),
  });
  const orgs = z.array(names.org).max(VALIDATORS_MAX);
  const cluster: z.ZodType<ClusterRecord> = z.strictObject({
    name: names.cluster,
    uid: text(UID_MAX),
    hooks: z
      .array(
        z.strictObject({
          name: names.label.refine(isNoRecordHook, 'another name: the record webhook has this one'),
          orgs,
        }),
      )
      .max(HOOKS_MAX),
    observers: orgs,
    operators: z.array(operatorSchema).min(1).max(OPERATORS_MAX).exactOptional(),
    ...gateScopeShape,
  });
  const binding: z.ZodType<UserBinding> = z.strictObject({
    cluster: names.cluster,
    user: z.string().min(1).max(USER_MAX),
    org: names.org,
    member: name.nullable(),
  });
  return { validator, organisation, cluster, binding };
}

const strictNames: NameSchemas = { label, org: orgId, validator: validatorId, cluster: clusterId };
export const chainSchemas = namedSchemas(strictNames);

export const storeDefinitionShape = { cluster: clusterId, importSha256: hash.exactOptional() };

/**
 * A header is RFC 8785 JSON with exactly the fields of BlockHeader; its id is SHA-256("kubectl-chain/header/v1" 0x00 bytes).
 * The round is not in it, so that a value that is proposed again keeps its id.
 */
export const headerSchema: z.ZodType<BlockHeader> = z.strictObject({
  v: z.literal(1),
  appVersion: positive,
  chain: hash,
  height: height.refine((value) => value >= 1, 'the first block is 1'),
  previous: hash,
  txRoot: hash,
  appHash: hash,
  validatorsHash: hash,
  nextValidatorsHash: hash,
  paramsHash: hash,
  proposer: validatorId,
  timeMs: ms,
  lastCertificateHash: hash,
});
