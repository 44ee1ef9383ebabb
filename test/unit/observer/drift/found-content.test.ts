import { expect, test } from 'vitest';
import { attestRequest, deriveClusterKeys, type AttestContext } from '../../../../src/change/index.ts';
import { nativeBackend } from '../../../../src/crypto/index.ts';
import { APP_VERSION_NEWEST } from '../../../../src/ledger/app-version.ts';
import { contentToRatify } from '../../../../src/observer/drift/found-content.ts';
import type { ObjectVersion, WatchedObject } from '../../../../src/observer/drift/tracked-object.ts';
import { requestOf } from '../../../../src/observer/watch/normalised-object.ts';
import type { ClusterId } from '../../../../src/types/brand.ts';

const { sha256, hmacSha256 } = nativeBackend;
const keys = deriveClusterKeys(new Uint8Array(32).fill(7), sha256, hmacSha256);
const appVersion = APP_VERSION_NEWEST;
const context: AttestContext = { cluster: 'main' as ClusterId, keys, sha256, hmacSha256, appVersion };

const widget = (version: string): WatchedObject => ({
  resource: { group: 'example.com', version, resource: 'widgets', kind: 'Widget', namespaced: true },
  object: {
    apiVersion: `example.com/${version}`,
    kind: 'Widget',
    metadata: { name: 'w', namespace: 'prod', uid: 'u', resourceVersion: '7' },
    spec: { replicas: 3, image: 'repaired' },
  },
});
const versionOf = (...served: readonly string[]): ObjectVersion => ({
  resourceVersion: 7n,
  previous: null,
  isNew: false,
  seenMs: 0,
  isDeleted: false,
  isOld: false,
  objects: new Map(served.map((version) => [version, widget(version)])),
});

test('the content of a found version is what a write of it in any served version commits to', () => {
  const forms = [widget('v1'), widget('v2')].map(
    ({ resource, object }) =>
      attestRequest(requestOf(resource, 'UPDATE', object, object), context).attestation.commitment.base,
  );
  expect(contentToRatify(versionOf('v2', 'v1'), context)).toEqual({ forms: forms.map(String).toSorted(), replicas: 3 });
});

test('a deletion has no content', () => {
  expect(contentToRatify({ ...versionOf('v1'), isDeleted: true }, context)).toBeUndefined();
});
