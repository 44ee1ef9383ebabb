import * as z from 'zod';
import { noIndexes, type ConfigSchemas, type TransactionFormats } from '../../schema/format.ts';
import { ACCESS_MS_MAX, NAME_MAX, NONCE_MAX, SCOPE_LIST_MAX, USER_MAX } from '../../schema/limits.ts';
import { ofMember, person } from '../../schema/payload-base.ts';
import { clusterId, count, positive } from '../../schema/scalars.ts';

export const ACCESS_VERBS = ['exec', 'port-forward', 'delete-pod', 'restart', 'scale'] as const;

const some = <T>(entry: z.ZodType<T>) => z.array(entry).min(1).max(SCOPE_LIST_MAX);

export const accessNamespaces = some(z.string().regex(/^[a-z0-9]([a-z0-9-]{0,61}[a-z0-9])?$/, 'a namespace'));
export const accessNames = some(
  z
    .string()
    .max(NAME_MAX)
    .regex(/^[a-z0-9.*-]+$/, 'a name, where * is a wildcard'),
);

export const transactions = {
  'access-close': {
    schema: z.strictObject({
      ...ofMember('access-close'),
      nonce: z.string().min(1).max(NONCE_MAX),
      proposal: positive,
    }),
    indexes: noIndexes,
  },
} satisfies Partial<TransactionFormats>;

export const configChanges = {
  'access-grant': z.strictObject({
    type: z.literal('access-grant'),
    ...person,
    cluster: clusterId,
    user: z.string().min(1).max(USER_MAX),
    namespaces: accessNamespaces,
    names: z.exactOptional(accessNames),
    verbs: z.array(z.enum(ACCESS_VERBS)).min(1).max(ACCESS_VERBS.length),
    replicas: z.exactOptional(z.strictObject({ min: count, max: count })),
    forMs: positive.max(ACCESS_MS_MAX),
  }),
} satisfies Partial<ConfigSchemas>;
