import { kubeOf } from './way-out.ts';
import { isChainError } from '../../../../src/errors/chain-error.ts';
import { hasReplicas, replicaCount } from '../../../../src/governance/replicas.ts';
import { REPLICAS_KEY } from '../../../../src/modules/committee/state-keys.ts';
import type { Validator } from '../../../../src/types/chain.ts';
import type { CompanyAnswer } from '../../core/chain/replica-statuses.ts';
import type { Session } from '../../core/chain/session.ts';
import { readDocument } from '../../../../src/review/chain/state-documents.ts';
import { namespaceOfNode, replicaPods } from './node-pods.ts';
import type { ReplicaFacts } from './replica-health.ts';

/** What the chain, the replicas and the API server say about the replicas. Undefined for a chain without any. */
export async function readReplicaFacts(
  session: Session,
  validators: readonly Validator[],
  answers: readonly CompanyAnswer[],
): Promise<ReplicaFacts | undefined> {
  const { reader } = session;
  const statuses = new Map(answers.flatMap(({ replicas = [] }) => [...replicas]));
  if (statuses.size === 0 && !hasReplicas(validators)) return readLeftPods(session, validators, answers);
  const addresses =
    reader.provenSets.length === 0
      ? (await reader.genesis()).genesis.replicas
      : (await readDocument(reader, REPLICAS_KEY))?.addresses;
  const wanted = replicaCount(addresses);
  const { pods, leftPods = [] } = (await podsOf(session, validators, wanted)) ?? {};
  if (wanted === 1 && !hasReplicas(validators) && leftPods.length === 0) return undefined;
  return { wanted, validators, statuses, pods, leftPods };
}

/** After the vote for a single node, the first replica no longer reports as one, but the other pods stay until `node scale` removes them. */
async function readLeftPods(
  session: Session,
  validators: readonly Validator[],
  answers: readonly CompanyAnswer[],
): Promise<ReplicaFacts | undefined> {
  const { reader } = session;
  const status = answers.find((answer) => answer.status !== null)?.status;
  const isSolePod = validators.length === 1 && namespaceOfNode(validators[0]) !== undefined;
  if (!isSolePod || !status || reader.provenSets.length === 0) return undefined;
  if ((await readDocument(reader, REPLICAS_KEY)) === undefined) return undefined;
  const found = await podsOf(session, validators, 1);
  if (found === undefined || found.leftPods.length === 0) return undefined;
  return { wanted: 1, validators, statuses: new Map([[0, status]]), ...found };
}

async function podsOf(
  session: Session,
  validators: readonly Validator[],
  wanted: number,
): ReturnType<typeof replicaPods> {
  const [first] = validators;
  const [namespace, kube] = [namespaceOfNode(first), kubeOf(session)];
  if (first === undefined || namespace === undefined || kube === undefined) return undefined;
  try {
    return await replicaPods(kube, namespace, first.org, Math.max(wanted, validators.length), session.terminal.nowMs());
  } catch (error) {
    if (!isChainError(error, 'CLI_KUBECTL')) throw error;
    return undefined;
  }
}
