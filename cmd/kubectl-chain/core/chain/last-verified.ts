/** What `status` needs while no node answers. The genesis cannot say it, because votes may have changed all of it. */
import * as z from 'zod';
import type { ChainReader } from '../../../../src/client/reader.ts';
import { clusterKey, KEY } from '../../../../src/execution/state-keys.ts';
import { knownScopes } from '../../../../src/modules/findings/scope-periods.ts';
import { orUndefined } from '../../../../src/errors/or-undefined.ts';
import { readIfExists, writePrivately } from '../terminal/home.ts';
import { evaluateOnState } from '../../../../src/review/chain/state-documents.ts';

const schema = z.object({
  seen: z.iso.datetime(),
  validators: z.array(z.object({ org: z.string(), apiUrl: z.string() })),
  /** `mode` and `recoveryUsers` are those of the gate that observers last saw installed. */
  clusters: z.array(
    z.object({
      name: z.string(),
      chainNamespace: z.string().optional(),
      mode: z.enum(['all', 'governed']),
      recoveryUsers: z.array(z.string()),
    }),
  ),
});

export type LastVerified = z.infer<typeof schema>;

/** A corrupt file counts as none. */
export function lastVerifiedIn(file: string): LastVerified | undefined {
  try {
    return schema.parse(JSON.parse(readIfExists(file) ?? ''));
  } catch {
    return undefined;
  }
}

/** No command fails because of this: without a node, or with a read-only home directory, the file stays as it is. */
export async function storeLastVerified(reader: ChainReader, file: string, nowMs: number): Promise<void> {
  try {
    const clusters = await evaluateOnState(reader, (docs) =>
      (docs.get(KEY.clusters) ?? [])
        .flatMap((name) => docs.get(clusterKey(name)) ?? [])
        .map((record) => {
          const { name, chainNamespace } = record;
          const { zone } = knownScopes(docs, record).confirmed;
          return { name, chainNamespace, mode: zone ? 'governed' : 'all', recoveryUsers: zone?.recoveryUsers ?? [] };
        }),
    );
    const validators = (reader.provenSets.at(-1)?.validators ?? []).map(({ org, apiUrl }) => ({ org, apiUrl }));
    writePrivately(file, JSON.stringify({ seen: new Date(nowMs).toISOString(), validators, clusters }));
  } catch (error) {
    orUndefined(error);
  }
}
