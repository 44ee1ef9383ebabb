import { memoryLastSeen } from '../../../../src/client/last-seen.ts';
import { ChainReader } from '../../../../src/client/reader.ts';
import { KEY } from '../../../../src/execution/state-keys.ts';
import { REPLICAS_KEY } from '../../../../src/modules/committee/state-keys.ts';
import { STORE_KEY } from '../../../../src/modules/store/state-keys.ts';
import { appVersionInForce } from '../../../../src/review/chain/app-version.ts';
import { policiesInForce } from '../../../../src/review/chain/policies-in-force.ts';
import {
  clusterRecords,
  documentOf,
  userBindings,
  organisations,
} from '../../../../src/review/chain/state-documents.ts';
import { storedPass } from '../../core/chain/stored-pass.ts';
import { flagsOf } from '../../core/cluster/kube-api.ts';
import type { GlobalOptions } from '../../core/output/options.ts';
import { orUndefined } from '../../../../src/errors/or-undefined.ts';
import type { Terminal } from '../../core/terminal/terminal.ts';
import type { Invitation, Terms } from './exchange.ts';

const REQUEST_TIMEOUT_MS = 10_000;
const STATE_AGE_MAX_MS = 60_000;

/**
 * The terms after all votes, proven against the genesis of the invitation. None of them is stored, because the user has not agreed yet. Undefined if no
 * node proves a fresh state: it may not have started, and a new colleague gets access to it only by a vote.
 */
export async function presentTerms(
  terminal: Terminal,
  invitation: Invitation,
  options: GlobalOptions,
): Promise<Terms | undefined> {
  const { hash, bytes, nodes } = invitation;
  const caBundle = nodes.map(({ apiCa }) => apiCa).join('\n');
  const reader = new ChainReader({
    genesisHash: hash,
    genesisBytes: bytes,
    endpoints: options.endpoint ?? nodes.map(({ validator }) => validator.apiUrl),
    transport: await terminal.transport(
      { caBundle, credential: storedPass(terminal, hash, options), timeoutMs: REQUEST_TIMEOUT_MS },
      flagsOf(options),
    ),
    lastSeen: memoryLastSeen(),
    nowMs: terminal.nowMs,
    maxAgeMs: STATE_AGE_MAX_MS,
  });
  return readTerms(reader, invitation)
    .catch(orUndefined)
    .finally(() => reader.close());
}

async function readTerms(reader: ChainReader, { genesis, content }: Invitation): Promise<Terms | undefined> {
  if (!(await reader.freshness()).isFresh) return undefined;
  const { values } = await reader.state([KEY.params, KEY.configPolicy, STORE_KEY, REPLICAS_KEY]);
  const clusters = await clusterRecords(reader);
  const store = documentOf(values, STORE_KEY);
  const replicas = documentOf(values, REPLICAS_KEY)?.addresses ?? [];
  return {
    appVersion: await appVersionInForce(reader),
    orgs: await organisations({ reader }),
    clusters,
    bindings: (await Promise.all(clusters.map(({ name }) => userBindings(reader, name)))).flat(),
    policies: await policiesInForce({ reader }),
    params: documentOf(values, KEY.params) ?? genesis.params,
    configPolicy: documentOf(values, KEY.configPolicy) ?? genesis.configPolicy,
    ...(store && { store }),
    ...(replicas.length > 0 && { replicas }),
    namespace: content.namespace,
    podsRewritten: content.podsRewritten,
  };
}
