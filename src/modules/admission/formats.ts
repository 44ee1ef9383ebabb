import * as z from 'zod';
import type {
  MutationPayload,
  RefusalsPayload,
  Owner,
  RecordedChange,
  SpoolGap,
  SpoolEntry,
  SpooledRecordPayload,
  ObservationPayload,
  ClusterKeyPayload,
} from './types.ts';
import {
  RESULTS_MAX,
  NAME_MAX,
  OBJECT_NAME_MAX,
  UID_MAX,
  OWNERS_MAX,
  SPOOL_ENTRIES_MAX,
  RESOURCE_VERSION_MAX,
} from '../../schema/limits.ts';
import { attestationSchema, recordedAttributes } from '../../schema/change.ts';
import { ofNode, head } from '../../schema/payload-base.ts';
import { ticketUse } from '../emergency/formats.ts';
import { clusterId, count, ms, positive, text, name, hash, validatorId, leafIndex } from '../../schema/scalars.ts';
import { noIndexes, type TransactionFormats } from '../../schema/format.ts';

const mutation: z.ZodType<MutationPayload> = z.strictObject({
  ...ofNode('mutation'),
  attestation: attestationSchema,
  ticket: z.exactOptional(ticketUse),
  height: z.exactOptional(count),
  imperative: z.exactOptional(name),
});

const refusals: z.ZodType<RefusalsPayload> = z.strictObject({
  ...ofNode('refusals'),
  cluster: clusterId,
  sinceMs: ms,
  untilMs: ms,
  proposals: z.array(z.strictObject({ proposal: positive, count: positive })).max(RESULTS_MAX),
  others: count,
});

const ownerSchema: z.ZodType<Owner> = z.strictObject({
  group: text(NAME_MAX),
  kind: name,
  name: z.string().min(1).max(OBJECT_NAME_MAX),
  uid: text(UID_MAX),
  controller: z.boolean(),
});

const recordedChangeSchema: z.ZodType<RecordedChange> = z.strictObject({
  attributes: recordedAttributes,
  // Nobody votes on it, so it has no result.
  commitment: z.strictObject({ diff: hash, strict: hash }),
  owners: z.array(ownerSchema).max(OWNERS_MAX),
  receivedMs: ms,
  undecided: z.exactOptional(z.string().regex(/^[A-Z0-9_]{1,64}$/, 'an error code')),
});

const spoolGapSchema: z.ZodType<SpoolGap> = z.strictObject({
  gap: z.enum(['open', 'closed']),
  atMs: ms,
  count: count.nullable(),
});

const spoolEntrySchema: z.ZodType<SpoolEntry> = z.union([recordedChangeSchema, spoolGapSchema]);

const spooledRecord: z.ZodType<SpooledRecordPayload> = z
  .strictObject({
    ...head,
    kind: z.literal('spooled-record'),
    node: validatorId,
    cluster: clusterId,
    keyId: hash,
    spool: z.string().regex(/^[0-9a-f]{32}$/, '32 lowercase hexadecimal digits'),
    first: count,
    previous: z.union([hash, z.literal('')]),
    entries: z.array(spoolEntrySchema).min(1).max(SPOOL_ENTRIES_MAX),
  })
  .refine(({ cluster, entries }) => entries.every((e) => 'gap' in e || e.attributes.cluster === cluster), {
    path: ['entries'],
    message: 'every change is of the named cluster',
  });

const observation: z.ZodType<ObservationPayload> = z.strictObject({
  ...ofNode('observation'),
  cluster: clusterId,
  sequence: count,
  results: z
    .array(
      z.strictObject({
        decision: leafIndex,
        persisted: z.boolean(),
        uid: text(UID_MAX),
        resourceVersion: text(RESOURCE_VERSION_MAX),
      }),
    )
    .max(RESULTS_MAX),
  sees: z.exactOptional(z.boolean()),
});

const clusterKey: z.ZodType<ClusterKeyPayload> = z.strictObject({
  ...ofNode('cluster-key'),
  cluster: clusterId,
  keyId: hash,
});

export const transactions = {
  mutation: { schema: mutation, indexes: noIndexes },
  'spooled-record': { schema: spooledRecord, indexes: noIndexes },
  // Under the leaves of the decisions that it reports.
  observation: {
    schema: observation,
    indexes: ({ results }) =>
      [...new Set(results.map(({ decision }) => decision))].map((leaf) => ['observation', String(leaf)]),
  },
  refusals: { schema: refusals, indexes: noIndexes },
  'cluster-key': { schema: clusterKey, indexes: noIndexes },
} satisfies Partial<TransactionFormats>;

export const configChanges = {};
