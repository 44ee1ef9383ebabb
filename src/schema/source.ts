import * as z from 'zod';
import type { ProposalSource } from '../modules/proposals/types.ts';
import { SOURCE_URL_MAX } from './limits.ts';

/** Only characters of RFC 3986, so it hides nothing on a screen. No `user:password@`: the log is for ever, and that form also disguises a host. */
export const SOURCE_URL_PATTERN = /^https?:\/\/[\w.:[\]-]+(?:[/?#][\w.~:/?#[\]@!$&'()*+,;=%-]*)?$/;
/** SHA-1 or SHA-256, in full. */
export const COMMIT_PATTERN = /^(?:[0-9a-f]{40}|[0-9a-f]{64})$/;

export const sourceSchema: z.ZodType<ProposalSource> = z.strictObject({
  url: z.string().max(SOURCE_URL_MAX).regex(SOURCE_URL_PATTERN, 'an http or https URL without a user'),
  commit: z.exactOptional(z.string().regex(COMMIT_PATTERN, '40 or 64 lowercase hexadecimal digits')),
});
