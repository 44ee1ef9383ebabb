import { isChainError } from '../../../../src/errors/chain-error.ts';
import { hasReplicas, replicaCount } from '../../../../src/governance/replicas.ts';
import { REPLICAS_KEY } from '../../../../src/modules/committee/state-keys.ts';
import type { Validator } from '../../../../src/types/chain.ts';
import type { CompanyAnswer } from '../../core/chain/replica-statuses.ts';
import type { Session } from '../../core/chain/session.ts';
import { readDocument } from '../../core/chain/state-documents.ts';
import { KubeApi } from '../../core/cluster/kube-api.ts';
import { replicaPods, type ReplicaPod } from './node-pods.ts';
import type { ReplicaFacts } from './replica-health.ts';

/** What the chain, the replicas and the API server say about the replicas. Undefined for a chain without any, which costs no request. */
export async function readReplicaFacts(
  session: Session,
  validators: readonly Validator[],
  answers: readonly CompanyAnswer[],
): Promise<ReplicaFacts | undefined> {
  const { reader } = session;
  const statuses = new Map(answers.flatMap(({ replicas = [] }) => [...replicas]));
  if (statuses.size === 0 && !hasReplicas(validators)) return undefined;
  const addresses =
    reader.provenSets.length === 0
      ? (await reader.genesis()).genesis.replicas
      : (await readDocument(reader, REPLICAS_KEY))?.addresses;
  const wanted = replicaCount(addresses);
  if (wanted === 1 && !hasReplicas(validators)) return undefined;
  return { wanted, validators, statuses, pods: await podsOf(session, validators, wanted) };
}

async function podsOf(
  { terminal, options, context }: Session,
  validators: readonly Validator[],
  wanted: number,
): Promise<readonly ReplicaPod[] | undefined> {
  const [first] = validators;
  const namespace = /\.([a-z0-9-]+)\.svc[.:]/.exec(first?.apiUrl ?? '')?.[1];
  if (first === undefined || namespace === undefined || context.server === '') return undefined;
  const kube = new KubeApi(terminal, { requestTimeout: '5s', ...options });
  try {
    return await replicaPods(kube, namespace, first.org, Math.max(wanted, validators.length), terminal.nowMs());
  } catch (error) {
    if (!isChainError(error, 'CLI_KUBECTL')) throw error;
    return undefined;
  }
}
