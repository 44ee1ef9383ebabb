import * as z from 'zod';
import { headerSchema, storeDefinitionShape } from '../../schema/chain.ts';
import { noIndexes, type ConfigSchemas, type TransactionFormats } from '../../schema/format.ts';
import { FINDING_DETAIL_MAX, EMBEDDED_VALIDATORS_MAX } from '../../schema/limits.ts';
import { ofNode } from '../../schema/payload-base.ts';
import { base64, hash, orgId, signatureText, text } from '../../schema/scalars.ts';
import type { StoreAnchorPayload, StoreRefusalPayload } from './types.ts';

/** A signature takes 88 characters, and the rest of a certificate fewer. */
const CERTIFICATE_CHARS_MAX = 88 * (EMBEDDED_VALIDATORS_MAX + 1);

const anchor: z.ZodType<StoreAnchorPayload> = z.strictObject({
  ...ofNode('store-anchor'),
  header: headerSchema,
  certificate: base64(CERTIFICATE_CHARS_MAX),
});

const refusal: z.ZodType<StoreRefusalPayload> = z.strictObject({
  ...ofNode('store-refusal'),
  sender: orgId,
  batch: hash,
  signature: signatureText,
  reason: text(FINDING_DETAIL_MAX),
});

export const transactions = {
  'store-anchor': { schema: anchor, indexes: noIndexes },
  'store-refusal': { schema: refusal, indexes: noIndexes },
} satisfies Partial<TransactionFormats>;

export const configChanges = {
  'store-put': z.strictObject({ type: z.literal('store-put'), ...storeDefinitionShape }),
} satisfies Partial<ConfigSchemas>;
