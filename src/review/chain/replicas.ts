import type { ChainReader } from '../../client/reader.ts';
import { KEY } from '../../execution/state-keys.ts';
import { hasReplicas, replicaCount } from '../../governance/replicas.ts';
import { REPLICAS_KEY } from '../../modules/committee/state-keys.ts';
import type { Validator } from '../../types/chain.ts';
import { usageError } from '../../errors/usage-error.ts';
import { documentOf, readDocument } from './state-documents.ts';

/** As voted; 1 for a single node, and between companies. */
export const votedReplicas = async (reader: Pick<ChainReader, 'state'>): Promise<number> =>
  replicaCount((await readDocument(reader, REPLICAS_KEY))?.addresses);

/** The chain would refuse it too, but only after the user has signed. `what` completes "a chain with replicas cannot". Throws CLI_USAGE. */
export async function refuseWithReplicas(reader: Pick<ChainReader, 'state'>, what: string): Promise<void> {
  const { values } = await reader.state([REPLICAS_KEY, KEY.validators]);
  const isVoted = replicaCount(documentOf(values, REPLICAS_KEY)?.addresses) > 1;
  if (isVoted || hasReplicas(documentOf(values, KEY.validators) ?? []))
    throw usageError(
      `a chain with replicas cannot ${what}. First go back to one node, which needs a vote: kubectl chain node scale 1`,
    );
}

/** The organisation of the node that signed a record. A replica belongs to its company, even after it has left the validators. */
export function orgOfNode(validators: readonly Validator[], node: string): string {
  const named = (name: string): Validator | undefined => validators.find(({ id }) => id === name);
  return (named(node) ?? named(node.replace(/-replica-\d$/, '')))?.org ?? node;
}
