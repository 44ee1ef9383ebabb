import { expect, test } from 'vitest';
import { withAccountAsRecorded } from '../../../../cmd/kubectl-chain/audit/evidence/as-recorded.ts';
import { contentRisks } from '../../../../src/review/risks/content-risks.ts';
import { renderDiff, TOKEN_ACCOUNT, verifyBody, type VerifiedBody } from '../../../../src/change/index.ts';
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

const risksIn = (bodies: readonly VerifiedBody[]): string =>
  bodies
    .flatMap(contentRisks)
    .map(({ text }) => `${text}\n`)
    .join('');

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
  expect(risksIn([written(token(account, more))])).toContain(`act as the ServiceAccount ${account}\n`);
  expect(risksIn([written(token(account, more), 7)])).toContain('a ServiceAccount whose name is hidden');
});

test('P5 in another type of Secret that annotation stays hidden, and the review says so', () => {
  const body = written({ ...token('deployer'), type: 'Opaque' });
  expect(renderDiff(body).join()).not.toContain('deployer');
  expect(risksIn([body])).toContain(`may act on them: ${TOKEN_ACCOUNT}`);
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
  const using = (name: string): string =>
    risksIn([bodyOf(podCreate('bcdfg', (pod) => (pod['spec'].containers[0].envFrom = [{ secretRef: { name } }])))]);
  expect(using('sh.helm.release.v1.web.v9')).toContain('uses the Secret sh.helm.release.v1.web.v9');
  expect(using('web')).toBe('');
});

test('P1 a change of owners is shown as a deletion that somebody else can trigger', () => {
  const ownedBy = (...names: string[]): Plain => {
    const ownerReferences = names.map((name) => ({ apiVersion: 'v1', kind: 'Pod', name, uid: name }));
    return { ...secret({}), metadata: { ...(secret({})['metadata'] as Plain), ownerReferences } };
  };
  const warning = (old: Plain, object: Plain): string => risksIn([bodyOf(secretUpdate(old, object))]);
  expect(warning(ownedBy(), ownedBy('a'))).toContain('whoever may delete Pod a can have it deleted');
  expect(warning(ownedBy('a', 'b'), ownedBy('b'))).toContain('whoever may delete Pod b can');
  expect(warning(ownedBy('a', 'b'), ownedBy('b', 'a')) + warning(ownedBy('a'), ownedBy())).toBe('');
});
