import * as z from 'zod';
import { FINDING_KINDS, type FindingPayload, type GuardSeenPayload, type ScopeSeenPayload } from './types.ts';
import {
  FINDING_DETAIL_MAX,
  FINDING_OBJECTS_MAX,
  FINDING_SUBJECT_MAX,
  FOUND_IGNORED_CHARS_MAX,
  HOOKS_MAX,
  NAME_MAX,
  OBJECT_NAME_MAX,
  RESOURCE_VERSION_MAX,
  UID_MAX,
  URL_MAX,
  CA_BUNDLE_MAX,
  ANNOUNCED_MAX,
} from '../../schema/limits.ts';
import { gateScopeShape } from '../../schema/chain.ts';
import { attestedContentShape } from '../../schema/change.ts';
import { ofNode } from '../../schema/payload-base.ts';
import { clusterId, count, hash, label, ms, name, positive, text, base64 } from '../../schema/scalars.ts';
import { noIndexes, type TransactionFormats, type ConfigSchemas } from '../../schema/format.ts';

/** Decimal, without leading zeros: it is compared as a number. */
const version = z
  .string()
  .max(RESOURCE_VERSION_MAX)
  .regex(/^(?:0|[1-9]\d*)?$/, 'a decimal number, or empty');

export const foundContent = z
  .strictObject(attestedContentShape)
  .refine(({ ignored = [] }) => ignored.join('').length <= FOUND_IGNORED_CHARS_MAX, 'shorter ignored paths');

const foundObject = z.strictObject({
  group: text(NAME_MAX),
  resource: name,
  namespace: text(NAME_MAX),
  name: text(OBJECT_NAME_MAX),
  uid: text(UID_MAX),
  resourceVersion: text(RESOURCE_VERSION_MAX),
  reason: z.enum([
    'no-record',
    'other-content',
    'content-withheld',
    'unjustified',
    'deleted',
    'failed-open',
    'unasked',
    'impersonated',
  ]),
  content: foundContent.exactOptional(),
  snapshots: z.strictObject({ before: hash.nullable().exactOptional(), after: hash.exactOptional() }).exactOptional(),
});

const finding: z.ZodType<FindingPayload> = z.strictObject({
  ...ofNode('finding'),
  cluster: clusterId,
  // That one needs the signature of its subject: see `store-refusal`.
  finding: z.enum(FINDING_KINDS).exclude(['refused-write']),
  subject: z.string().min(1).max(FINDING_SUBJECT_MAX),
  episode: positive,
  sequence: positive,
  holds: z.boolean(),
  value: z.union([hash, z.literal('')]),
  detail: text(FINDING_DETAIL_MAX),
  objects: z.array(foundObject).max(FINDING_OBJECTS_MAX),
  objectCount: count,
  throughVersion: version,
  coverage: z.strictObject({ sinceMs: ms, compared: count }).nullable(),
});

const guardSeen: z.ZodType<GuardSeenPayload> = z.strictObject({
  ...ofNode('guard-seen'),
  cluster: clusterId,
  sequence: count,
  hooks: z
    .array(z.strictObject({ name: label, hash, client: hash }))
    .min(1)
    .max(HOOKS_MAX),
  throughVersion: version.min(1),
});

/** The size of a transaction bounds these lists. */
const globs = z.array(z.string().regex(/^[\w.:/*-]*$/, 'a glob'));
const zoneRules = z.array(z.strictObject({ operations: globs, resources: globs, namespaces: globs, names: globs }));

const scopeSeen: z.ZodType<ScopeSeenPayload> = z.strictObject({
  ...ofNode('scope-seen'),
  cluster: clusterId,
  sequence: count,
  period: count,
  scope: z.strictObject({
    namespaces: gateScopeShape.namespaces,
    zone: z
      .strictObject({
        governed: zoneRules,
        recovery: zoneRules,
        always: zoneRules,
        recoveryUsers: gateScopeShape.recoveryUsers,
        guardsSecrets: z.literal(true).exactOptional(),
      })
      .exactOptional(),
  }),
  isInstalled: z.boolean(),
  throughVersion: version.min(1),
});

const httpsUrl = z
  .string()
  .max(URL_MAX)
  .regex(/^https:\/\/[^\s/?#@]+(?:\/[^\s?#]*)?$/, 'an https URL');

export const transactions = {
  finding: { schema: finding, indexes: noIndexes },
  'guard-seen': { schema: guardSeen, indexes: noIndexes },
  'scope-seen': { schema: scopeSeen, indexes: noIndexes },
} satisfies Partial<TransactionFormats>;

export const configChanges = {
  'guard-put': z.strictObject({
    type: z.literal('guard-put'),
    cluster: clusterId,
    hook: label,
    announced: z.array(z.strictObject({ url: httpsUrl, caBundle: base64(CA_BUNDLE_MAX).min(4) })).max(ANNOUNCED_MAX),
    replaces: hash,
  }),
  'finding-ratify': z.strictObject({
    type: z.literal('finding-ratify'),
    cluster: clusterId,
    finding: positive,
    replaces: hash,
  }),
} satisfies Partial<ConfigSchemas>;
