import { expect, test } from 'vitest';
import { withAccountAsRecorded } from '../../../../cmd/kubectl-chain/audit/evidence/as-recorded.ts';
import { contentRisks } from '../../../../src/review/risks/content-risks.ts';
import { TOKEN_ACCOUNT, verifyBody, type VerifiedBody } from '../../../../src/change/index.ts';
import { renderDiff } from '../../../../src/review/terminal/diff.ts';
import { APP_VERSION_NEWEST } from '../../../../src/ledger/app-version.ts';
import {
  attestReview,
  bytesOf,
  context,
  podCreate,
  secret,
  secretUpdate,
  sha256,
  type Plain,
} from '../../change/reviews.ts';

function bodyOf(review: Plain, appVersion = APP_VERSION_NEWEST): VerifiedBody {
  const { attestation, body } = attestReview(bytesOf(review), { ...context, appVersion });
  return verifyBody(body, attestation, sha256);
}

const naming = (kind: string, value: string) => expect.objectContaining({ kind, text: expect.stringContaining(value) });

const token = (account: string, more: Plain = {}): Plain => ({
  ...secret({ namespace: btoa('deployer') }, { ...more, [TOKEN_ACCOUNT]: account }),
  type: 'kubernetes.io/service-account-token',
});
const written = (object: Plain, appVersion?: number): VerifiedBody =>
  bodyOf(secretUpdate(secret({}), object), appVersion);

test.each([
  ['a value repeats it', 'deployer', {}],
  ['it is long', 'a'.repeat(100), {}],
  ['there are many annotations', 'robot', Object.fromEntries(Array.from({ length: 60 }, (_, i) => [`a${i}`, 'x']))],
])('P1 the account of a token is shown although %s; earlier rules say that it is hidden', (_why, account, more) => {
  expect(contentRisks(written(token(account, more)))).toContainEqual(naming('login-secret', account));
  const [earlier] = contentRisks(written(token(account, more), 7));
  expect(earlier).toEqual(naming('login-secret', 'hidden'));
  expect(JSON.stringify(earlier)).not.toContain(account);
});

test('P5 in another type of Secret that annotation stays hidden, and the review says so', () => {
  const body = written({ ...token('deployer'), type: 'Opaque' });
  expect(renderDiff(body).join()).not.toContain('deployer');
  expect(contentRisks(body)).toEqual([naming('hidden-values', TOKEN_ACCOUNT)]);
});

test.each([
  [7, 8],
  [8, 7],
])('P9 a token that was recorded under rules %i matches under rules %i', (then, now) => {
  const live = token('deployer');
  const recorded = written(live, then).whole.new;
  expect(withAccountAsRecorded(written(live, now).whole.new, live, recorded)).toEqual(recorded);
});

test("a workload that uses a Secret with Helm's name is flagged", () => {
  const using = (name: string) =>
    contentRisks(bodyOf(podCreate('bcdfg', (pod) => (pod['spec'].containers[0].envFrom = [{ secretRef: { name } }]))));
  expect(using('sh.helm.release.v1.web.v9')).toEqual([naming('uses-helm-secret', 'sh.helm.release.v1.web.v9')]);
  expect(using('web')).toEqual([]);
});

test('P1 a change of owners is shown as a deletion that somebody else can trigger', () => {
  const ownedBy = (...names: string[]): Plain => {
    const ownerReferences = names.map((name) => ({ apiVersion: 'v1', kind: 'Pod', name, uid: name }));
    return { ...secret({}), metadata: { ...(secret({})['metadata'] as Plain), ownerReferences } };
  };
  const risks = (old: Plain, object: Plain) => contentRisks(bodyOf(secretUpdate(old, object)));
  expect(risks(ownedBy(), ownedBy('a'))).toEqual([naming('changed-owners', 'Pod a')]);
  expect(risks(ownedBy('a', 'b'), ownedBy('b'))).toEqual([naming('changed-owners', 'Pod b')]);
  expect([...risks(ownedBy('a', 'b'), ownedBy('b', 'a')), ...risks(ownedBy('a'), ownedBy())]).toEqual([]);
});
