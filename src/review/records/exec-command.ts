import { isRedacted, type Attested, type VerifiedBody } from '../../change/index.ts';
import { malformed } from '../../client/answer.ts';
import { canonicalText, parseJson } from '../../codec/index.ts';
import { ChainError, isChainError } from '../../errors/chain-error.ts';
import { clusterKey } from '../../execution/state-keys.ts';
import { replicaNumber } from '../../governance/replicas.ts';
import { faultyMax } from '../../math/quorum.ts';
import type { Hash } from '../../types/brand.ts';
import type { Json } from '../../types/json.ts';
import { readDocument } from '../chain/state-documents.ts';
import type { ChainAccess, Requester } from '../sources.ts';

export const hidesCommandLine = ({ attributes }: Attested, { whole }: VerifiedBody): boolean =>
  attributes.operation === 'CONNECT' && whole.new !== null && isRedacted(whole.new['command']);

/**
 * Replaces the keyed hash in the body of a `kubectl exec` with the command line; returns any other body unchanged. Only nodes of the cluster have the key to compare the two,
 * so f+1 nodes must return the same text: at least one of them is honest. Throws CLI_COMMAND_LINE.
 */
export async function withCommandLine(
  session: ChainAccess,
  identity: Requester,
  proposal: number,
  attested: Attested,
  body: VerifiedBody,
): Promise<VerifiedBody> {
  if (!hidesCommandLine(attested, body)) return body;
  const [{ attributes, bodyHash }, { whole }] = [attested, body];
  const { endpoints, needed } = await nodesWithClusterKey(session, identity.org, attributes.cluster);
  const content = { kind: 'command-request', proposal, hash: bodyHash } as const;
  const sign = (audience: Hash): Promise<Uint8Array> => identity.signRequest(content, audience);
  const shownBy = new Map<string, number>();
  const reasons = new Set<string>();
  for (const endpoint of endpoints) {
    try {
      const command = await session.reader.signed('/v1/command-lines', sign, commandIn, [endpoint]);
      const text = canonicalText(command);
      const nodes = 1 + (shownBy.get(text) ?? 0);
      if (nodes >= needed) return { ...body, whole: { ...whole, new: { ...whole.new, command } } };
      shownBy.set(text, nodes);
    } catch (error) {
      if (!isChainError(error)) throw error;
      reasons.add(error.message);
    }
  }
  if (shownBy.size > 1) reasons.add('the nodes show different command lines');
  throw new ChainError('CLI_COMMAND_LINE', {
    shown: Math.max(0, ...shownBy.values()),
    needed,
    reason: [...reasons].join('; ') || 'no node of the cluster has a published address',
  });
}

function commandIn(bytes: Uint8Array): Json {
  const { command } = parseJson(bytes) as { command?: Json };
  if (Array.isArray(command)) return command;
  throw malformed('/v1/command-lines', 'no command line');
}

/** Published addresses of the organisations that serve or observe the cluster, the user's own one first; and how many of them must agree. */
async function nodesWithClusterKey(
  session: ChainAccess,
  own: string,
  cluster: string,
): Promise<{ readonly endpoints: readonly string[]; readonly needed: number }> {
  const validators = (await session.validators()).filter((one) => replicaNumber(one) === 0);
  const record = await readDocument(session.reader, clusterKey(cluster));
  const orgs = new Set([...(record?.hooks.flatMap((hook) => hook.orgs) ?? []), ...(record?.observers ?? [])]);
  const knowing = validators.filter(({ org }) => orgs.has(org));
  const needed = Math.max(1, Math.min(faultyMax(validators.length) + 1, knowing.length));
  const endpoints = knowing
    .toSorted((a, b) => Number(b.org === own) - Number(a.org === own))
    .flatMap(({ apiUrl }) => (apiUrl === '' ? [] : [apiUrl]));
  return { endpoints, needed };
}
