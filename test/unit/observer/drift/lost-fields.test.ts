import { expect, test } from 'vitest';
import type { AdmittedRecord } from '../../../../src/observer/drift/admitted-record.ts';
import { hasLostFields, type LostFieldDeps } from '../../../../src/observer/vanished/lost-fields.ts';
import { TrackedObject, type WatchedObject } from '../../../../src/observer/drift/tracked-object.ts';
import type { JsonObject } from '../../../../src/types/json.ts';

type Specs = Readonly<Record<'v1' | 'v2', JsonObject>>;

interface Write {
  readonly before?: Specs;
  readonly after?: Specs;
  readonly record?: {
    readonly version: string;
    readonly user?: string;
    readonly subresource?: string;
    readonly isVoted?: boolean;
  };
  readonly isGoverned?: boolean;
}

const shownAs = (version: string, spec: JsonObject, resourceVersion: string): WatchedObject => ({
  resource: { group: 'example.com', version, resource: 'databases', kind: 'Database', namespaced: true },
  object: {
    apiVersion: `example.com/${version}`,
    metadata: { name: 'db', namespace: 'shop', uid: 'u', resourceVersion },
    spec,
  },
});
const viewsOf = (specs: Specs, resourceVersion: string): Map<string, WatchedObject> =>
  new Map(Object.entries(specs).map(([version, spec]) => [version, shownAs(version, spec, resourceVersion)]));

/** Unless the case says otherwise, the write drops `tls`, which only v2 has. */
function isFound({
  before = { v1: { size: 1 }, v2: { size: 1, tls: true } },
  after = { v1: { size: 1 }, v2: { size: 1 } },
  record,
  isGoverned = true,
}: Write): Promise<boolean> {
  const { resource, object } = shownAs('v1', before.v1, '5');
  const tracked = new TrackedObject(resource, object);
  tracked.base = viewsOf(before, '5');
  const attributes = {
    uid: 'u',
    operation: 'UPDATE',
    subresource: '',
    resourceVersion: '5',
    user: 'editor',
    ...record,
  };
  const deps: LostFieldDeps = {
    records: () =>
      record ? [{ attestation: { attributes }, isUnvoted: record.isVoted !== true } as unknown as AdmittedRecord] : [],
    body: async () => 'gone',
    context: () => undefined,
    acceptedThrough: () => 0n,
    exclusions: [],
    operators: [],
    isScaled: async () => false,
    isGoverned: () => isGoverned,
    needsVotes: ({ user, paths }) => user !== 'exempt' && paths.some((path) => path.startsWith('/spec/')),
  };
  const seen = { resourceVersion: 6n, previous: '5', isNew: false, seenMs: 0, isDeleted: false, isOld: false };
  return hasLostFields(deps, tracked, { ...seen, objects: viewsOf(after, '6') });
}

test.each<[string, Write]>([
  ['an empty patch, which has no record', {}],
  ['a write that needed no votes', { record: { version: 'v1' } }],
  ['a write of the status, even by an exempt controller', { record: { version: 'v1', subresource: 'status', user: 'exempt' } }],
  ['a write after which the field has its default', { after: { v1: { size: 1 }, v2: { size: 1, tls: false } } }],
  ['a write of a list whose items lose it', { before: { v1: { ports: [{ port: 1 }] }, v2: { ports: [{ port: 1, tls: true }] } }, after: { v1: { ports: [{ port: 1 }] }, v2: { ports: [{ port: 1 }] } } }],
])('P4: a field that an old version drops is found after %s', async (_what, write) => {
  expect(await isFound(write)).toBe(true);
}); // prettier-ignore

test.each<[string, Write]>([
  ['the write in the old version had votes', { record: { version: 'v1', isVoted: true } }],
  ['its writer may remove the field without votes', { record: { version: 'v1', user: 'exempt' } }],
  ['the record shows the removal', { record: { version: 'v2' } }],
  ['no policy governs the object', { isGoverned: false }],
  ['a webhook converts a changed field to another name', { before: { v1: { count: 1 }, v2: { size: 1 } }, after: { v1: { count: 2 }, v2: { size: 2 } } }],
  ['a default adds a field', { after: { v1: { size: 1 }, v2: { size: 1, tls: true, tier: 'gold' } } }],
])('P4: no field counts as lost if %s', async (_what, write) => {
  expect(await isFound(write)).toBe(false);
}); // prettier-ignore
