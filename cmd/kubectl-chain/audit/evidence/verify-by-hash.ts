import { textAt } from '../../../../src/change/json.ts';
import type { VerifiedRecord } from '../../../../src/client/answer.ts';
import { isChainError } from '../../../../src/errors/chain-error.ts';
import { basisOf } from '../../../../src/governance/basis.ts';
import type { ChangeAttestation } from '../../../../src/types/change.ts';
import type { JsonObject } from '../../../../src/types/json.ts';
import type { Identity } from '../../core/chain/identity.ts';
import { attestRulesInForce } from '../../../../src/review/chain/policies-in-force.ts';
import type { Session } from '../../core/chain/session.ts';
import { KubeApi } from '../../core/cluster/kube-api.ts';
import { canonicalise, reviewRequest } from '../../core/prediction/canonical.ts';
import { writeRequest } from '../../core/prediction/predict-request.ts';
import { approvalOf } from './approval.ts';
import type { Verdict } from './verification.ts';

/**
 * Compares an object with the hashes in its record, for a user who does not get its values: the log keeps none, or this
 * key may not read them. Undefined if they cannot be compared. `scaledTo`: the replicas of a later scaling.
 */
export async function verifyByHash(
  session: Session,
  identity: Identity,
  record: VerifiedRecord,
  attestation: ChangeAttestation,
  live: JsonObject,
  scaledTo: number | undefined,
): Promise<Verdict | undefined> {
  const { attributes, commitment } = attestation;
  const { cluster, namespace, name, uid } = attributes;
  if (commitment.result === undefined) return undefined;
  if (uid !== '' && textAt(live, 'metadata', 'uid') !== uid)
    return { outcome: 'DRIFT', reason: 'this is not the recorded object: it has a different uid' };
  const kube = new KubeApi(session.terminal, session.options);
  const resource = await kube.servedResource(attributes.group, attributes.resource);
  const place = { resource: { ...resource, version: attributes.version }, namespace, old: live };
  const request = reviewRequest(writeRequest({ username: 'verify', groups: [] }, place, live)) as JsonObject;
  const rules = await attestRulesInForce(session);
  // The node stores nothing of a dry run.
  const now = await canonicalise(session, identity, cluster, { ...request, dryRun: true }, name, rules).catch(
    (error: unknown) => {
      if (!isChainError(error) || error.code === 'CLI_CANONICAL') throw error;
      return undefined;
    },
  );
  if (now === undefined) return undefined;
  const { base, result, exact, replicas } = now.change.commitment;
  const recorded = [commitment.result, commitment.exact, commitment.next];
  const isSame = [base, result, exact].some((form) => typeof form === 'string' && recorded.includes(form));
  if (isSame && replicas?.asked === (scaledTo ?? commitment.replicas?.asked)) {
    const { text, ...approval } = await approvalOf(session, identity, record, attestation, now.body.whole.new ?? {});
    return { outcome: 'MATCH', reason: `the object matches the hash in the record, ${text}`, ...approval };
  }
  if (basisOf(record).kind !== 'free') return undefined;
  return {
    outcome: 'UNPROVEN',
    reason:
      'the object no longer has the hash in the record; without the recorded values, nobody can tell whether only Kubernetes changed it',
  };
}
