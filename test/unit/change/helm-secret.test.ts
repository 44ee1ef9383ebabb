import { expect, test } from 'vitest';
import { canonicaliseLocally, reviewRequest } from '../../../cmd/kubectl-chain/core/prediction/canonical.ts';
import { writeRequest } from '../../../cmd/kubectl-chain/core/prediction/predict-request.ts';
import { HELM_RELEASE } from '../../../src/governance/rights.ts';
import { CLUSTER } from '../state-machine/test-chain.ts';

const SECRETS = { group: '', version: 'v1', resource: 'secrets', kind: 'Secret', isNamespaced: true };

test.each([
  [HELM_RELEASE, 'toy', 9, HELM_RELEASE],
  [HELM_RELEASE, 'web', 9, undefined],
  [HELM_RELEASE, 'web', 8, HELM_RELEASE],
  ['Opaque', 'toy', 9, 'Opaque'],
  ['Opaque', 'toy', 10, undefined],
])(
  'P1 a %s Secret of release toy with the label name=%s has, under rules %i, the type %s',
  (stated, name, appVersion, type) => {
    const metadata = { namespace: 'shop', name: 'sh.helm.release.v1.toy.v9', labels: { owner: 'helm', name } };
    const secret = { apiVersion: 'v1', kind: 'Secret', type: stated, metadata };
    const request = writeRequest(
      { username: 'dana', groups: [] },
      { resource: SECRETS, namespace: 'shop', old: null },
      secret,
    );
    expect(
      canonicaliseLocally(CLUSTER, reviewRequest(request), { appVersion, policies: [] }).attributes.secretType,
    ).toBe(type);
  },
);
