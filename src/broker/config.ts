import * as z from 'zod';
import { listenSchema } from '../config/config.ts';
import { readServiceConfig, type FileSchema } from '../config/service-config.ts';
import { millisecondsSchema } from '../files/duration.ts';
import { name, orgId } from '../schema/scalars.ts';
import { httpsUrl, nodesFields } from '../service/node-access.ts';

const fieldsOf = (file: FileSchema) => ({
  /** Where applications reach the broker. */
  url: httpsUrl,
  listen: listenSchema,
  /** Without it, the broker is its own certificate authority. `ca` is handed to applications. */
  tls: z.strictObject({ key: file, certificate: file, ca: file.optional() }).optional(),
  dataDir: file,
  /** Or an invitation, which also gives the defaults of `nodes`. */
  genesisFile: file,
  /** Who signs the records. */
  member: z.strictObject({ org: orgId, name, key: file, passphraseFile: file.optional() }),
  /** Who may create instances and bindings. */
  platform: z.strictObject({
    username: z
      .string()
      .regex(/^[^:]+$/, 'must be a name without a colon')
      .default('platform'),
    passwordFile: file,
    /** How long a request waits for the block of its grant. Platforms wait a minute. */
    waitMs: millisecondsSchema(z.number().int().min(0).max(55_000)).default(5_000),
  }),
  nodes: z.strictObject(nodesFields(file)).prefault({}),
  metrics: z.strictObject({ listen: listenSchema }).optional(),
});

export type BrokerConfig = ReturnType<typeof readBrokerConfig>;

/** Paths in the file are relative to it. Throws CONFIG_UNREADABLE, CONFIG_INVALID. */
export const readBrokerConfig = (path: string) => readServiceConfig('BrokerConfig', path, fieldsOf);
