import * as z from 'zod';
import { noIndexes, type TransactionFormats } from '../../schema/format.ts';
import { ofNode } from '../../schema/payload-base.ts';
import { clusterId, leafIndex, ms } from '../../schema/scalars.ts';
import { CANARY_STATES, TRANSITIONS_MAX, type CanaryReportPayload } from './types.ts';

const canaryReport: z.ZodType<CanaryReportPayload> = z.strictObject({
  ...ofNode('canary-report'),
  cluster: clusterId,
  previous: z.strictObject({ leaf: leafIndex, throughMs: ms }).nullable(),
  transitions: z.array(z.strictObject({ atMs: ms, state: z.enum(CANARY_STATES) })).max(TRANSITIONS_MAX),
  throughMs: ms,
});

export const transactions = {
  'canary-report': { schema: canaryReport, indexes: noIndexes },
} satisfies Partial<TransactionFormats>;

export const configChanges = {};
