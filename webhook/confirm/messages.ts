/** What the nodes of one webhook tell each other, because the two calls of a request can reach different ones. */
import * as z from 'zod';
import { utf8Decode, utf8Encode } from '../../src/codec/index.ts';
import type { Answer } from '../answer.ts';
import { TRUSTS } from './decision.ts';

export const CONFIRMATIONS_METHOD = 'confirmations';

const short = z.string().max(128);
const cause = z.object({ reason: z.string(), message: z.string(), field: z.string() });
const answer = z
  .object({
    outcome: short,
    refusal: z
      .object({
        code: z.int(),
        reason: z.string(),
        message: z.string(),
        causes: z.array(cause),
        retryAfterSeconds: z.int().optional(),
      })
      .optional(),
    warnings: z.array(z.string()).optional(),
    auditAnnotations: z.record(z.string(), z.string()).optional(),
  })
  .transform((checked) => checked as Answer);

const message = z.discriminatedUnion('type', [
  z.object({ type: z.literal('offer'), id: short, hash: short, bytes: z.int(), address: short }),
  z.object({ type: z.literal('claim'), question: short, id: short, trust: z.enum(TRUSTS) }),
  z.object({ type: z.literal('was-allowed'), question: short, id: short }),
  z.object({
    type: z.literal('reply'),
    question: short,
    decided: z
      .object({ answer, isUnguessable: z.boolean(), isDeferred: z.boolean(), isShared: z.boolean().optional() })
      .optional(),
    isAllowed: z.boolean().optional(),
  }),
]);
const batch = z.array(message);

export type Message = z.output<typeof message>;
export type Reply = Omit<Extract<Message, { type: 'reply' }>, 'type' | 'question'>;

export const encodeMessages = (messages: readonly Message[]): Uint8Array => utf8Encode(JSON.stringify(messages));

/** Empty if the bytes are not such messages. The requests that they were about are then refused. */
export function decodeMessages(bytes: Uint8Array): readonly Message[] {
  try {
    return batch.parse(JSON.parse(utf8Decode(bytes)));
  } catch {
    return [];
  }
}
