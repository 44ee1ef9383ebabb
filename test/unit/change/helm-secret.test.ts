import { expect, test } from 'vitest';
import { canonicaliseLocally, reviewRequest } from '../../../cmd/kubectl-chain/core/prediction/canonical.ts';
import { writeRequest } from '../../../cmd/kubectl-chain/core/prediction/predict-request.ts';
import { HELM_RELEASE } from '../../../src/governance/rights.ts';
import { CLUSTER } from '../state-machine/test-chain.ts';

const SECRETS = { group: '', version: 'v1', resource: 'secrets', kind: 'Secret', isNamespaced: true };

test.each([
  ['toy', 9, HELM_RELEASE],
  ['web', 9, undefined],
  ['web', 8, HELM_RELEASE],
])('P1 a Secret of release toy with the label name=%s has, under rules %i, the type %s', (name, appVersion, type) => {
  const metadata = { namespace: 'shop', name: 'sh.helm.release.v1.toy.v9', labels: { owner: 'helm', name } };
  const secret = { apiVersion: 'v1', kind: 'Secret', type: HELM_RELEASE, metadata };
  const request = writeRequest(
    { username: 'dana', groups: [] },
    { resource: SECRETS, namespace: 'shop', old: null },
    secret,
  );
  expect(canonicaliseLocally(CLUSTER, reviewRequest(request), { appVersion, policies: [] }).attributes.secretType).toBe(
    type,
  );
});
