/** For problems that come from a node or a ConfigMap. Their parts may be anything, which is safe because a terminal escapes every part. */
import * as z from 'zod';

const part = z.object({
  type: z.enum(['words', 'text', 'name', 'time', 'command']),
  value: z.string(),
  needs: z.enum(['change-gate', 'change-node', 'enter-pod', 'list-pods']).optional().catch(undefined),
  beginsSentence: z.boolean().optional(),
});

export const textSchema = z.union([z.string(), z.object({ parts: z.array(part) })]);

export const problemSchema = z.object({ kind: z.string(), text: textSchema, remedies: z.array(textSchema) });
