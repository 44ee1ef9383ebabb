import * as z from 'zod';
import { attestedContentShape } from '../../schema/change.ts';
import { noIndexes, type TransactionFormats } from '../../schema/format.ts';
import { LABEL_MAX, NAME_MAX, OBJECT_NAME_MAX } from '../../schema/limits.ts';
import { ofNode } from '../../schema/payload-base.ts';
import { clusterId, count, text } from '../../schema/scalars.ts';
import { BASELINE_OBJECTS_MAX, REPORT_OBJECTS_MAX, type BaselineObject, type BaselineReportPayload } from './types.ts';

export const baselineObject: z.ZodType<BaselineObject> = z.strictObject({
  group: text(NAME_MAX),
  resource: text(NAME_MAX),
  namespace: text(NAME_MAX),
  name: text(OBJECT_NAME_MAX),
  ...attestedContentShape,
});

const baselineReport: z.ZodType<BaselineReportPayload> = z.strictObject({
  ...ofNode('baseline-report'),
  cluster: clusterId,
  policy: text(LABEL_MAX),
  proposal: count,
  revision: z.string().regex(/^\d{1,20}$/, 'a resourceVersion'),
  listed: z.int().min(0).max(BASELINE_OBJECTS_MAX),
  handled: count,
  objects: z.array(baselineObject).max(REPORT_OBJECTS_MAX),
});

export const transactions = {
  'baseline-report': { schema: baselineReport, indexes: noIndexes },
} satisfies Partial<TransactionFormats>;

export const configChanges = {};
