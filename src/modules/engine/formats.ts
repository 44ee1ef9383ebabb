import * as z from 'zod';
import { noIndexes, type ConfigSchemas, type TransactionFormats } from '../../schema/format.ts';
import { ADDRESS_MAX } from '../../schema/limits.ts';
import { ofNode } from '../../schema/payload-base.ts';
import { count, positive, publicKey } from '../../schema/scalars.ts';
import type { EngineReadyPayload } from './types.ts';

/** Sentries of one validator. Every node dials all of them. */
const ADDRESSES_MAX = 4;
const NODE_ID_CHARS = 40;

/** The addresses of other organisations go into the configuration of each CometBFT, so they have no character that could end a value there. */
const address = z
  .string()
  .max(NODE_ID_CHARS + 1 + ADDRESS_MAX)
  .regex(/^[0-9a-f]{40}@[\]A-Za-z0-9.:[-]+$/, 'id@host:port');

const ready: z.ZodType<EngineReadyPayload> = z.strictObject({
  ...ofNode('engine-ready'),
  height: count,
  voteKey: publicKey,
  cometbft: z
    .strictObject({
      nodeId: z.string().regex(/^[0-9a-f]{40}$/, '40 lowercase hexadecimal digits'),
      addresses: z.array(address).min(1).max(ADDRESSES_MAX),
      voteKeyIn: z.enum(['node', 'signer']),
    })
    .nullable(),
});

export const transactions = {
  'engine-ready': { schema: ready, indexes: noIndexes },
} satisfies Partial<TransactionFormats>;

export const configChanges = {
  'engine-set': z.strictObject({
    type: z.literal('engine-set'),
    engine: z.enum(['embedded', 'cometbft']),
    period: positive,
  }),
} satisfies Partial<ConfigSchemas>;
