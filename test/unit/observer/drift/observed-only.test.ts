import { beforeEach, describe, expect, test } from 'vitest';
import {
  attestRequest,
  deriveClusterKeys,
  exclusionsFor,
  observedUid,
  type AttestContext,
  type AttestedChange,
} from '../../../../src/change/index.ts';
import { Attribution } from '../../../../src/observer/drift/attribution.ts';
import { requestOf, objectPairOf } from '../../../../src/observer/watch/normalised-object.ts';
import { ControllerWriteCheck } from '../../../../src/kube/controller-write-check.ts';
import type { ApiResource } from '../../../../src/kube/discovery.ts';
import { uidOf } from '../../../../src/observer/drift/tracked-object.ts';
import { nativeBackend } from '../../../../src/crypto/index.ts';
import { APP_VERSION_NEWEST } from '../../../../src/ledger/app-version.ts';
import type { ClusterId, LeafIndex } from '../../../../src/types/brand.ts';
import type { ChangeAttributes } from '../../../../src/types/change.ts';
import type { JsonObject } from '../../../../src/types/json.ts';
import type { ProposedChange } from '../../../../src/modules/proposals/types.ts';

const { sha256, hmacSha256 } = nativeBackend;
const context: AttestContext = {
  cluster: 'main' as ClusterId,
  keys: deriveClusterKeys(new Uint8Array(32).fill(7), sha256, hmacSha256),
  sha256,
  hmacSha256,
  appVersion: APP_VERSION_NEWEST,
};
const resource: ApiResource = {
  group: 'admissionregistration.k8s.io',
  version: 'v1',
  resource: 'validatingwebhookconfigurations',
  kind: 'ValidatingWebhookConfiguration',
  namespaced: false,
};

/** A configuration with one hook; `fails`: its failurePolicy, `authority`: set by a controller, or approved. */
const configuration = (resourceVersion: number, fails = 'Fail', authority?: string, uid = 'u1'): JsonObject => ({
  apiVersion: 'admissionregistration.k8s.io/v1',
  kind: 'ValidatingWebhookConfiguration',
  metadata: { name: 'checks', uid, resourceVersion: String(resourceVersion), generation: resourceVersion },
  webhooks: [
    {
      name: 'checks.example.com',
      failurePolicy: fails,
      clientConfig: { service: { name: 'c', namespace: 'c' }, ...(authority === undefined ? {} : { caBundle: authority }) },
    },
  ],
}); // prettier-ignore

let nowMs = 0;
let approvals: AttestedChange[] = [];
let records: AttestedChange[] = [];
let attested: ProposedChange[] = [];
let governed: (change: ChangeAttributes) => boolean = () => true;
let openFindings: string[] = [];
let ratified = 10n;
/** Data that the node keeps over restarts. */
let kept: Map<string, JsonObject> | undefined;
let attribution: Attribution;

const started = (): Attribution => {
  const read = { resourceOf: () => resource, live: async () => undefined, now: () => nowMs };
  return new Attribution({
    ...read,
    writeCheck: new ControllerWriteCheck(read),
    records: () =>
      records.map(({ attestation }, i) => ({ leaf: (99 - i) as LeafIndex, height: 1, attestation, nodes: [] })),
    body: async ({ attestation }) => records.find((one) => one.attestation === attestation)?.body ?? 'withheld',
    context: () => context,
    exclusions: exclusionsFor(),
    operators: () => [],
    namespaces: () => undefined,
    acceptedThrough: () => ratified,
    isScaled: async () => false,
    isExcused: async () => false,
    caughtUp: async () => true,
    observed: {
      baseline: {
        load: () => (kept === undefined ? undefined : [...kept.values()]),
        begin: () => void (kept ??= new Map()),
        save: ({ object }) => void kept?.set(uidOf(object), object),
        remove: ({ object }) => void kept?.delete(uidOf(object)),
      },
      approvals: async () =>
        approvals.map(({ attestation, body }) => ({ change: attestation, sides: objectPairOf(body) })),
      attest: (change) => void attested.push(change),
      needsVotes: (change) => governed(change),
      isApproved: () => false,
      isDormant: () => Promise.resolve(false),
      voted: () => Promise.resolve(),
      isPartOfGate: ({ object }) => JSON.stringify(object).includes('gate.kubectl-chain.dev'),
      isFound: (uid) => openFindings.includes(uid),
    },
  }); // prettier-ignore
};

/** The committee approves it in the form of a dry run. */
function approve(operation: 'CREATE' | 'UPDATE' | 'DELETE', after: JsonObject | null, before: JsonObject | null): void {
  const shown = after === null ? null : { ...after, metadata: { ...(after['metadata'] as JsonObject), uid: 'dry' } };
  const object = operation === 'CREATE' ? shown : after;
  approvals.push(attestRequest(requestOf(resource, operation, object, before), context));
}

/** Other nodes attest the same: the approval is used, and the log has a record of the last attestation. */
function admit(): void {
  const change = attested.at(-1) as ProposedChange;
  const approved = approvals.find(({ attestation }) => attestation.bodyHash === change.bodyHash) as AttestedChange;
  approvals = approvals.filter((one) => one !== approved);
  records.unshift({ ...approved, attestation: { ...approved.attestation, ...change, admissionUid: observedUid('x') } });
  attested = [];
}

const stored = (object: JsonObject): void => attribution.changed(resource, object, false, null);
const deleted = (object: JsonObject): void => attribution.changed(resource, object, true, null);
const listed = (...objects: readonly JsonObject[]): void => attribution.listed(resource, objects, 1_000n);

function restart(): void {
  attribution = started();
  attribution.willWatch(resource);
}

async function check(): Promise<string[]> {
  for (const afterMs of [1_500, 1_500]) {
    nowMs += afterMs;
    await attribution.evaluate();
    await new Promise(setImmediate);
  }
  return attribution.problems().map(({ reason, resourceVersion }) => `${reason} ${resourceVersion}`);
}

/** The approved change is stored, attested and admitted. */
async function carryOut(object: JsonObject): Promise<void> {
  stored(object);
  expect(await check()).toEqual([]);
  expect(attested).not.toEqual([]);
  admit();
  expect(await check()).toEqual([]);
}

beforeEach(() => {
  nowMs = 1_000_000;
  [approvals, records, attested, openFindings] = [[], [], [], []];
  governed = () => true;
  ratified = 10n;
  kept = new Map();
  attribution = started();
  attribution.willWatch(resource);
});

describe('an object that is as approved is attested, and is not a finding (P4)', () => {
  test('a creation, with its own uid, until it has its record', async () => {
    approve('CREATE', configuration(0), null);
    stored(configuration(20));
    expect(await check()).toEqual([]);
    expect(attested.at(-1)?.attributes).toMatchObject({ operation: 'CREATE', uid: 'u1', resourceVersion: '' });
    expect(attested.at(-1)?.digest).toEqual(approvals[0]?.attestation.digest);
    admit();
    expect(await check()).toEqual([]);
    expect(attested).toEqual([]);
  });

  test('an update of exactly this base, which every observer knows', async () => {
    approve('CREATE', configuration(0), null);
    await carryOut(configuration(20));
    approve('UPDATE', configuration(20, 'Ignore'), configuration(20));
    stored(configuration(30, 'Ignore'));
    expect(await check()).toEqual([]);
    expect(attested.at(-1)?.attributes).toMatchObject({ operation: 'UPDATE', uid: 'u1', resourceVersion: '29' });
    admit();
    expect(await check()).toEqual([]);
  });

  test('a deletion, even one that nobody saw', async () => {
    approve('CREATE', configuration(0), null);
    await carryOut(configuration(20));
    approve('DELETE', null, configuration(20));
    restart();
    listed();
    expect(await check()).toEqual([]);
    expect(attested.at(-1)?.attributes).toMatchObject({ operation: 'DELETE', uid: 'u1', resourceVersion: '20' });
    admit();
    expect(await check()).toEqual([]);
  });
});

test('an approval to delete an object without an approval is used', async () => {
  stored(configuration(20));
  expect(await check()).toEqual(['no-record 20']);
  approve('DELETE', null, configuration(20));
  deleted(configuration(30));
  await check();
  expect(attested.at(-1)?.attributes).toMatchObject({ operation: 'DELETE', resourceVersion: '20' });
});

describe('anything else is a finding (P4)', () => {
  test('no approval, or other content than approved', async () => {
    stored(configuration(20));
    expect(await check()).toEqual(['no-record 20']);
    approve('CREATE', configuration(0), null);
    stored(configuration(21, 'Ignore', undefined, 'u2'));
    expect(await check()).toEqual(['no-record 20', 'no-record 21']);
    expect(attested).toEqual([]);
  });

  test('an object that is written back after its approved deletion', async () => {
    approve('CREATE', configuration(0), null);
    await carryOut(configuration(20));
    approve('DELETE', null, configuration(20));
    deleted(configuration(30));
    await check();
    admit();
    expect(await check()).toEqual([]);
    stored(configuration(40));
    expect(await check()).toEqual(['no-record 40']);
  });

  test('an approved change with another base', async () => {
    approve('CREATE', configuration(0), null);
    await carryOut(configuration(20));
    approve('UPDATE', configuration(20, 'Ignore'), configuration(20, 'Other'));
    stored(configuration(30, 'Ignore'));
    expect(await check()).toEqual(['other-content 30']);
  });

  test('old approved content that is written again, while this observer watches or not', async () => {
    approve('CREATE', configuration(0), null);
    await carryOut(configuration(20));
    approve('UPDATE', configuration(20, 'Ignore'), configuration(20));
    await carryOut(configuration(30, 'Ignore'));
    stored(configuration(40));
    expect(await check()).toEqual(['other-content 40']);
    restart();
    listed(configuration(40));
    expect(await check()).toEqual(['other-content 40']);
  });

  test('a deletion without a vote; deleting an unapproved object ends its finding', async () => {
    approve('CREATE', configuration(0), null);
    await carryOut(configuration(20));
    deleted(configuration(30));
    expect(await check()).toEqual(['deleted 30']);
    stored(configuration(40, 'Fail', undefined, 'u2'));
    expect(await check()).toEqual(['deleted 30', 'no-record 40']);
    deleted(configuration(50, 'Fail', undefined, 'u2'));
    await check();
    attribution.reported(attribution.problems());
    expect(await check()).toEqual(['deleted 30']);
  });

  test('other content of an object whose deletion was approved, and which a finalizer keeps in force', async () => {
    const held = (object: JsonObject, marks: JsonObject = {}): JsonObject => ({
      ...object,
      metadata: { ...(object['metadata'] as JsonObject), finalizers: ['example.com/hold'], ...marks },
    });
    const marks = { deletionTimestamp: '2026-01-01T00:00:00Z', deletionGracePeriodSeconds: 0 };
    approve('CREATE', held(configuration(0)), null);
    await carryOut(held(configuration(20)));
    approve('DELETE', null, held(configuration(20)));
    await carryOut(held(configuration(30), marks));
    stored(held(configuration(40, 'Ignore'), marks));
    expect(await check()).toEqual(['other-content 40']);
  });

  test('until the object is as approved again', async () => {
    approve('CREATE', configuration(0), null);
    await carryOut(configuration(20));
    stored(configuration(30, 'Ignore'));
    expect(await check()).toEqual(['other-content 30']);
    attribution.reported(attribution.problems());
    stored(configuration(40));
    await check();
    attribution.reported(attribution.problems());
    expect(await check()).toEqual([]);
  });
});

test('an object that a vote has accepted must also stay unchanged', async () => {
  stored(configuration(20));
  expect(await check()).toEqual(['no-record 20']);
  ratified = 20n;
  expect(await check()).toEqual([]);
  deleted(configuration(30));
  expect(await check()).toEqual(['deleted 30']);
});

describe('changes that need no approval', () => {
  test('a certificate authority that no approval has set may be replaced by its controller', async () => {
    approve('CREATE', configuration(0), null);
    await carryOut(configuration(20));
    stored(configuration(30, 'Fail', 'Zmlyc3Q='));
    stored(configuration(40, 'Fail', 'c2Vjb25k'));
    expect(await check()).toEqual([]);
    // It was replaced between the dry run and the change.
    approve('UPDATE', configuration(30, 'Ignore', 'Zmlyc3Q='), configuration(30, 'Fail', 'Zmlyc3Q='));
    await carryOut(configuration(50, 'Ignore', 'c2Vjb25k'));
  });

  test('an approved one must stay unchanged', async () => {
    approve('CREATE', configuration(0, 'Fail', 'Zmlyc3Q='), null);
    await carryOut(configuration(20, 'Fail', 'Zmlyc3Q='));
    stored(configuration(30, 'Fail', 'c2Vjb25k'));
    expect(await check()).toEqual(['other-content 30']);
  });

  test('objects from before a policy applied, and those without a policy', async () => {
    kept = undefined;
    restart();
    listed(configuration(20));
    expect(await check()).toEqual([]);
    stored(configuration(30, 'Fail', 'Zmlyc3Q='));
    expect(await check()).toEqual([]);
    restart();
    listed(configuration(30, 'Fail', 'Zmlyc3Q='));
    expect(await check()).toEqual([]);
    governed = ({ operation }) => operation === 'DELETE';
    stored(configuration(40, 'Ignore'));
    expect(await check()).toEqual([]);
  });

  test('a restarted observer does not accept the findings of others as normal', async () => {
    [kept, openFindings] = [undefined, ['u1']];
    restart();
    listed(configuration(20), configuration(21, 'Fail', undefined, 'u2'));
    expect(await check()).toEqual(['no-record 20']);
  });
});
