import { dirname, resolve } from 'node:path';
import * as z from 'zod';
import { apiVersionSchema, logSchema, readConfigFile } from './config.ts';

/** A path that is relative to the configuration file; the result is absolute. */
export type FileSchema = z.ZodType<string, string>;

/** Reads the configuration of a process beside the node, with these fields and `log`. Throws CONFIG_UNREADABLE, CONFIG_INVALID. */
export function readServiceConfig<Fields extends z.ZodRawShape>(
  kind: string,
  path: string,
  fieldsOf: (file: FileSchema) => Fields,
) {
  const absolute = resolve(path);
  const file = z
    .string()
    .min(1)
    .transform((relative) => resolve(dirname(absolute), relative));
  const schema = z.strictObject({
    apiVersion: apiVersionSchema,
    kind: z.literal(kind),
    ...fieldsOf(file),
    log: logSchema,
  });
  return readConfigFile(kind, absolute, schema).config;
}
