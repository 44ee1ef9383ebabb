import { expect, test } from 'vitest';
import type { Finding } from '../../../../src/modules/findings/types.ts';
import type { JudgeDeps } from '../../../../src/observer/drift/judge.ts';
import { ListedVersions } from '../../../../src/observer/drift/listed-versions.ts';
import type { ObjectVersion, TrackedObject } from '../../../../src/observer/drift/tracked-object.ts';
import type { ChangeAttributes } from '../../../../src/types/change.ts';
import { attributesOf } from '../../state-machine/test-chain.ts';

const objects = [{ uid: 'uid-1', resourceVersion: '20', reason: 'no-record', by: ['alpha'] }];
const listed = new ListedVersions({
  findings: () => [{ state: 'RATIFIED', proposal: 7, objects } as unknown as Finding],
  isAgreed: () => true,
  acceptedBy: () => undefined,
  findBody: async () => undefined,
  older: { isUnchangedSince: () => true },
});

test.each<[string, boolean, Partial<ChangeAttributes>]>([
  ['an approved diff came between them', false, { resourceVersion: '20' }],
  ['the last write was before the bypass', true, { resourceVersion: '19' }],
  ['only its status was written since', true, { resourceVersion: '20', subresource: 'status' }],
  ['the next write has only just begun', true, { resourceVersion: '30' }],
])('P4 version 30 is the ratified version 20 if %s: %s', async (_, isRatified, write) => {
  const judging = {
    context: () => undefined,
    async *records() {
      yield { attestation: { attributes: attributesOf(write) } };
    },
  } as unknown as JudgeDeps;
  const version = { previous: null, resourceVersion: 30n, objects: new Map() } as unknown as ObjectVersion;
  const found = await listed.find(judging, { uid: 'uid-1' } as TrackedObject, version);
  expect(found?.isRatified === true).toBe(isRatified);
});
