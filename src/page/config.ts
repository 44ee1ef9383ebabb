import * as z from 'zod';
import { listenSchema } from '../config/config.ts';
import { readServiceConfig, type FileSchema } from '../config/service-config.ts';
import { orgId } from '../schema/scalars.ts';
import { nodesFields } from '../service/node-access.ts';

/** The page's URL and the name of its member are missing on purpose: the chain has both, so they cannot differ from it. */
const fieldsOf = (file: FileSchema) => ({
  listen: listenSchema,
  /** Without it, the page serves plain HTTP to a proxy that ends TLS. */
  tls: z.strictObject({ key: file, certificate: file }).optional(),
  genesisFile: file,
  member: z.strictObject({ org: orgId, key: file, passphraseFile: file.optional() }),
  nodes: z.strictObject(nodesFields(file)).prefault({}),
});

/** Paths in the file are relative to it. Throws CONFIG_UNREADABLE, CONFIG_INVALID. */
export const readPageConfig = (path: string) => readServiceConfig('PageConfig', path, fieldsOf);
