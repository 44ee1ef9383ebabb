import * as z from 'zod';
import { noIndexes, type TransactionFormats } from '../../schema/format.ts';
import { ofNode } from '../../schema/payload-base.ts';
import { clusterId, count, leafIndex, ms, text } from '../../schema/scalars.ts';
import {
  CANARY_STATES,
  LOSS_REASON_MAX,
  TRANSITIONS_MAX,
  type CanaryReportPayload,
  type DataLossPayload,
} from './types.ts';

const canaryReport: z.ZodType<CanaryReportPayload> = z.strictObject({
  ...ofNode('canary-report'),
  cluster: clusterId,
  previous: z.strictObject({ leaf: leafIndex, throughMs: ms }).nullable(),
  transitions: z.array(z.strictObject({ atMs: ms, state: z.enum(CANARY_STATES) })).max(TRANSITIONS_MAX),
  throughMs: ms,
});

const dataLoss: z.ZodType<DataLossPayload> = z.strictObject({
  ...ofNode('data-loss'),
  height: count,
  sinceMs: ms,
  untilMs: ms,
  reason: text(LOSS_REASON_MAX),
});

export const transactions = {
  'canary-report': { schema: canaryReport, indexes: noIndexes },
  'data-loss': { schema: dataLoss, indexes: noIndexes },
} satisfies Partial<TransactionFormats>;

export const configChanges = {};
