import * as z from 'zod';
import { listenSchema } from '../config/config.ts';
import { readServiceConfig, type FileSchema } from '../config/service-config.ts';
import { orgId } from '../schema/scalars.ts';

const endpoint = z
  .url({ protocol: /^https$/, error: 'must be https://HOST or https://HOST:PORT', abort: true })
  .transform((text) => new URL(text).origin);

const fieldsOf = (file: FileSchema) => ({
  /** Whose validator it stands in front of. */
  org: orgId,
  genesisFile: file,
  dataDir: file,
  /** The key by which its peers know it; created if it is missing. It can sign nothing on the chain. */
  key: file,
  /** Where it learns who may connect. It verifies the answers, but the first node that answers can delay them. */
  nodes: z.strictObject({
    endpoints: z.array(endpoint).min(1),
    /** PEM, or the descriptors of the nodes. Default: the authorities of the system. */
    caFile: file.optional(),
  }),
  /** As in a NodeConfig. */
  engine: z.strictObject({
    listen: listenSchema,
    program: file.optional(),
    runDir: file.optional(),
    restartHeight: z.int().min(1).optional(),
  }),
});

export type SentryConfig = ReturnType<typeof readSentryConfig>;

/** Paths in the file are relative to it. Throws CONFIG_UNREADABLE, CONFIG_INVALID. */
export const readSentryConfig = (path: string) => readServiceConfig('SentryConfig', path, fieldsOf);
