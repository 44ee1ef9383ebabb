import { describe, expect, test } from 'vitest';
import { APP_VERSION_NEWEST } from '../../../../src/ledger/app-version.ts';
import { verifyBody } from '../../../../src/change/index.ts';
import { attestReview, bytesOf, clone, context, deployment, review, sha256, type Plain } from '../reviews.ts';

const COUNTER = 'deprecated.daemonset.template.generation';
const DAEMON_SETS = { group: 'apps', version: 'v1', resource: 'daemonsets', kind: 'DaemonSet', name: 'web' };
const SECRETS = { group: '', version: 'v1', resource: 'secrets', kind: 'Secret', name: 'web' };

/** The commitments of a write, whose body must verify. */
function commitmentOf(target: typeof SECRETS, oldObject: Plain | null, object: Plain, appVersion = APP_VERSION_NEWEST) {
  const sent = review(oldObject === null ? 'CREATE' : 'UPDATE', target, { object, oldObject });
  const { attestation, body } = attestReview(bytesOf(sent), { ...context, appVersion });
  verifyBody(body, attestation, sha256);
  return attestation.commitment;
}

describe("the API server's counter of a DaemonSet's templates", () => {
  function agent(image: string, counter: string): Plain {
    const object = { ...clone(deployment), kind: 'DaemonSet' } as Plain;
    object['metadata'].annotations = { [COUNTER]: counter };
    object['spec'].template.spec.containers[0].image = image;
    return object;
  }

  test('is in no result, so that a rollback is the reverse of its release', () => {
    const created = commitmentOf(DAEMON_SETS, null, agent('v1', '1'));
    const released = commitmentOf(DAEMON_SETS, agent('v1', '1'), agent('v2', '2'));
    const back = commitmentOf(DAEMON_SETS, agent('v2', '2'), agent('v1', '3'));
    expect(created.result).toBeDefined();
    expect([back.result, back.delta]).toEqual([created.result, released.undo]);
  });

  test('leaves no result under rules 9', () => {
    expect(commitmentOf(DAEMON_SETS, agent('v1', '1'), agent('v2', '2'), 9).result).toBeUndefined();
  });
});

describe('what the cluster fills into a token Secret', () => {
  const { name, namespace, uid } = deployment['metadata'];
  const account = { 'kubernetes.io/service-account.name': 'ci' };
  const secret = (metadata: Plain, data?: Plain, type = 'kubernetes.io/service-account-token'): Plain => ({
    ...{ apiVersion: 'v1', kind: 'Secret', type, data },
    metadata: { name, namespace, uid, annotations: account, ...metadata },
  });
  const DATA = { 'ca.crt': 'Y2E=', namespace: 'c2hvcA==', token: 'dG9rZW4=' };
  const FILLED = {
    annotations: { ...account, 'kubernetes.io/service-account.uid': 'uid of ci' },
    labels: { 'kubernetes.io/legacy-token-last-used': '2026-01-01' },
  };
  const labelled = secret({ ...FILLED, labels: { ...FILLED.labels, team: 'ops' } }, DATA);

  test.each([
    [10, true],
    [9, false],
  ])('leaves it as it was approved under rules %i: %s', (appVersion, isSame) => {
    const { result } = commitmentOf(SECRETS, null, secret({}), appVersion);
    expect(commitmentOf(SECRETS, secret(FILLED, DATA), labelled, appVersion).base === result).toBe(isSame);
  });

  test('needs a vote on the change itself if a user chooses it', () => {
    expect(commitmentOf(SECRETS, null, secret({}, DATA)).result).toBeUndefined();
    expect(commitmentOf(SECRETS, labelled, { ...labelled, data: { ...DATA, token: 'b3du' } }).result).toBeUndefined();
  });

  test('is content in a Secret of another type', () => {
    const results = ['YQ==', 'Yg=='].map(
      (token) => commitmentOf(SECRETS, null, secret({}, { token }, 'Opaque')).result,
    );
    expect(new Set([...results, undefined]).size).toBe(3);
  });
});
