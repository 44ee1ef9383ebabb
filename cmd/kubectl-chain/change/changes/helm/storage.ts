import { nativeBackend } from '../../../../../src/crypto/index.ts';
import { ChainError } from '../../../../../src/errors/chain-error.ts';
import { policiesFor } from '../../../../../src/execution/users.ts';
import { isGated } from '../../../../../src/change/index.ts';
import { ACCOUNT_PREFIX } from '../../../../../src/governance/accounts.ts';
import { HELM_RELEASE } from '../../../../../src/governance/rights.ts';
import { approvalStatus } from '../../../../../src/modules/admission/approval-status.ts';
import { attestRulesInForce } from '../../../../../src/review/chain/policies-in-force.ts';
import { clusterOf } from '../../../core/chain/session.ts';
import { evaluateOnState } from '../../../../../src/review/chain/state-documents.ts';
import { canonicaliseWithoutKey, reviewRequest } from '../../../core/prediction/canonical.ts';
import type { ClusterRequests } from '../../../core/prediction/cluster-requests.ts';
import { writeRequest } from '../../../core/prediction/predict-request.ts';

const SECRETS = { group: '', version: 'v1', resource: 'secrets', kind: 'Secret', isNamespaced: true };

/** Why the gate would now refuse the Secret that this user's Helm writes before any object. */
export async function storageObstacle({ session, helm }: ClusterRequests): Promise<ChainError | undefined> {
  if (helm?.user === undefined) return undefined;
  const { user, terms } = helm;
  const { namespace, name } = terms;
  const metadata = { namespace, name: `sh.helm.release.v1.${name}.v1` };
  const secret = { apiVersion: 'v1', kind: 'Secret', type: HELM_RELEASE, metadata };
  const request = reviewRequest(writeRequest(user, { resource: SECRETS, namespace, old: null }, secret));
  const [cluster, rules] = await Promise.all([clusterOf(session), attestRulesInForce(session)]);
  const { change } = canonicaliseWithoutKey(cluster.name, request, rules);
  const hasToken = user.username.startsWith(ACCOUNT_PREFIX) && session.options.as === undefined;
  const attributes = { ...change.attributes, ...(hasToken && { credential: 'token' as const }) };
  const { sha256 } = nativeBackend;
  const policies = isGated(cluster.namespaces, attributes) ? rules.policies : [];
  const { kind } = await evaluateOnState(session.reader, (docs) =>
    approvalStatus(
      docs,
      sha256,
      policiesFor({ docs, sha256, appVersion: rules.appVersion }, policies, attributes),
      { ...change, attributes },
      session.reader.requestTimeMs(),
      rules.appVersion,
    ),
  );
  if (kind === 'unmatched' || kind === 'valid-result') return undefined;
  return new ChainError('CLI_HELM_DEPLOYER', { user: user.username, release: `${namespace}/${name}` });
}
