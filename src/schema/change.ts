import * as z from 'zod';
import { CONTAINERS_MAX, IGNORED_MAX, UNMET_MAX } from '../change/limits.ts';
import type {
  ChangeAttestation,
  ChangeAttributes,
  Commitments,
  PerBinding,
  Replicas,
  ResultParts,
} from '../types/change.ts';
import type { ProposalDetails, ProposedChange } from '../modules/proposals/types.ts';
import { FOLLOW_UP_GRANTS } from '../types/grant.ts';
import { termsSchema } from './grant.ts';
import {
  CHANGES_MAX,
  FOLLOW_UPS_MAX,
  FORMS_MAX,
  GROUPS_MAX,
  NAME_MAX,
  OBJECT_NAME_MAX,
  OPTIONS_MAX,
  PATHS_MAX,
  PATH_MAX,
  RESOURCE_VERSION_MAX,
  UID_MAX,
  USER_MAX,
} from './limits.ts';
import { clusterId, count, hash, name, text } from './scalars.ts';

export const attestedContentShape = {
  forms: z.array(hash).min(1).max(FORMS_MAX),
  replicas: count.nullable(),
  ignored: z.exactOptional(z.array(text(PATH_MAX)).min(1).max(IGNORED_MAX)),
};

/** The closed set of attributes. The validators get nothing else of a change. */
const requested = {
  user: text(USER_MAX),
  groups: z.array(text(USER_MAX)).max(GROUPS_MAX),
};
const ofChange = {
  operation: z.enum(['CREATE', 'UPDATE', 'DELETE', 'CONNECT']),
  group: text(NAME_MAX),
  version: name,
  resource: name,
  subresource: text(NAME_MAX),
  namespace: text(NAME_MAX),
  name: text(OBJECT_NAME_MAX),
  uid: text(UID_MAX),
  resourceVersion: text(RESOURCE_VERSION_MAX),
  generatedName: z.boolean(),
  options: text(OPTIONS_MAX),
  paths: z.array(text(PATH_MAX)).max(PATHS_MAX),
  pathsTruncated: z.boolean(),
  secretType: z.exactOptional(name),
  owner: z.exactOptional(name),
  scaleTo: z.exactOptional(count),
  trait: z.exactOptional(
    z.enum([
      'replaced-pod',
      'empty-namespace',
      'no-namespaced-objects',
      'status-report',
      'harmless-mutator',
      'drain',
      'adds-marks',
      'new-owners',
    ]),
  ),
  credential: z.exactOptional(z.literal('token')),
  containers: z.exactOptional(z.array(name).max(CONTAINERS_MAX)),
  gracePeriod: z.exactOptional(z.strictObject({ asked: count, usual: count })),
};
/** In app versions before 4 there are no conditions. */
const unmet = { unmet: z.exactOptional(z.array(hash).min(1).max(UNMET_MAX)) };
export const recordedAttributes = z.strictObject({ cluster: clusterId, ...ofChange, ...requested });
const attributesSchema: z.ZodType<ChangeAttributes> = recordedAttributes.extend(unmet);

const perBinding = { diff: hash, strict: hash, result: z.exactOptional(hash) };
const perBindingSchema: z.ZodType<PerBinding> = z.strictObject(perBinding);
const replicasSchema: z.ZodType<Replicas> = z.strictObject({ asked: count, was: count.nullable() });
const marks = {
  replicas: z.exactOptional(replicasSchema),
  restart: z.exactOptional(z.literal(true)),
  passing: z.exactOptional(z.literal(true)),
  ignored: z.exactOptional(z.array(text(PATH_MAX)).min(1).max(IGNORED_MAX)),
  base: z.exactOptional(hash.nullable()),
  delta: z.exactOptional(hash),
  undo: z.exactOptional(hash),
  rolloutUndo: z.exactOptional(hash),
  exact: z.exactOptional(hash),
  next: z.exactOptional(hash),
};
const commitmentsSchema: z.ZodType<Commitments> = z
  .strictObject({ ...perBinding, ...marks })
  .refine((found) => found.result !== undefined || Object.keys(marks).every((mark) => !Object.hasOwn(found, mark)))
  .refine(
    (found) =>
      found.base !== undefined ||
      (found.ignored ?? found.delta ?? found.undo ?? found.rolloutUndo ?? found.exact ?? found.next) === undefined,
  );

export const attestationSchema: z.ZodType<ChangeAttestation> = z.strictObject({
  attributes: attributesSchema,
  commitment: commitmentsSchema,
  digest: perBindingSchema,
  bodyHash: hash,
  keyId: hash,
  admissionUid: z.string().min(1).max(UID_MAX),
});

export const proposedChangeSchema: z.ZodType<ProposedChange> = z.strictObject({
  attributes: attributesSchema,
  commitment: commitmentsSchema,
  digest: perBindingSchema,
  bodyHash: hash,
  keyId: hash,
});

export const resultPartsSchema: z.ZodType<Omit<ResultParts, 'cluster'>> = z.strictObject({
  operation: ofChange.operation,
  group: ofChange.group,
  resource: ofChange.resource,
  namespace: ofChange.namespace,
  name: ofChange.name,
  uid: ofChange.uid,
  options: ofChange.options,
  gracePeriod: ofChange.gracePeriod,
  result: hash,
  replicas: marks.replicas,
  restart: marks.restart,
});

const detailed = {
  ...ofChange,
  ...unmet,
  commitment: commitmentsSchema,
  bodyHash: hash,
  binding: z.enum(['diff', 'strict', 'result']),
};

/** Values that all changes of a proposal share are stored once. */
export const detailsSchema: z.ZodType<ProposalDetails> = z.strictObject({
  v: z.literal(1),
  alg: z.literal('sha256'),
  cluster: clusterId,
  keyId: hash,
  ...requested,
  changes: z
    .array(z.strictObject({ ...detailed, kept: z.exactOptional(z.literal(true)) }))
    .min(1)
    .max(CHANGES_MAX),
  terms: z.exactOptional(termsSchema),
  followUps: z.exactOptional(
    z
      .array(z.strictObject({ ...detailed, grant: z.enum(FOLLOW_UP_GRANTS) }))
      .min(1)
      .max(FOLLOW_UPS_MAX),
  ),
  ungoverned: z.exactOptional(
    z.strictObject({ changes: z.array(z.strictObject(detailed)).min(1).max(CHANGES_MAX), omitted: z.int().min(0) }),
  ),
});
