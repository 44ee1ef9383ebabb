import { beforeEach, describe, expect, test } from 'vitest';
import { toHex } from '../../../src/codec/index.ts';
import { nativeBackend } from '../../../src/crypto/index.ts';
import { detailsOf, encodeDetails } from '../../../src/modules/proposals/details.ts';
import { ReleaseApplier } from '../../../src/observer/release-applier.ts';
import type { Application } from '../../../src/ports/application.ts';
import type { Hash } from '../../../src/types/brand.ts';
import type { Json, JsonObject } from '../../../src/types/json.ts';
import type { ChangeUse, Proposal } from '../../../src/modules/proposals/types.ts';
import { attested, deployment, updateRequest, type Written } from '../cmd/chain-fixtures.ts';
import { CLUSTER } from '../state-machine/test-chain.ts';

const LAST_APPLIED = 'kubectl.kubernetes.io/last-applied-configuration';
const update = updateRequest('v1', 'v2') as JsonObject;
const create: Json = { ...update, operation: 'CREATE', object: deployment('v2'), oldObject: null };
const remove: Json = { ...update, operation: 'DELETE', object: null, oldObject: deployment('v1'), options: {} };

let proposal: Proposal;
let bodies: Map<string, Uint8Array>;
let use: ChangeUse | undefined;
let live: JsonObject | undefined;
let answer: (path: string) => { status: number; json: Json };
let sent: [method: string, path: string, body: JsonObject][];
let nowMs: number;
/** How often it has shown that it works. */
let aliveCount: number;
let applier: ReleaseApplier;

beforeEach(() => {
  [use, live, sent, nowMs, aliveCount] = [undefined, deployment('v1', '7'), [], 1, 0];
  answer = () => ({ status: 200, json: {} });
  applier = new ReleaseApplier({
    cluster: CLUSTER,
    http: {
      get: async () => live,
      send: async (method, path, body) => {
        sent.push([method, path, body as JsonObject]);
        return answer(path);
      },
    },
    reader: {
      liveProposals: () => [proposal],
      use: () => use,
      info: () => ({ timeMs: nowMs }) as ReturnType<Application['info']>,
    },
    findBody: async (hash) => bodies.get(hash),
    now: () => nowMs,
    info: () => undefined,
    alive: () => (aliveCount += 1),
    warn: () => undefined,
  });
});

function approved(...written: readonly Written[]): void {
  const details = encodeDetails(detailsOf(written.map(({ change }) => ({ ...change, binding: 'result' })))!);
  const hash = toHex(nativeBackend.sha256(details)) as Hash;
  bodies = new Map([[hash, details], ...written.map(({ change, body }) => [change.bodyHash, body] as const)]);
  const release = { proposals: [7], replaces: [] };
  proposal = { id: 7, cluster: CLUSTER, release, unused: 'READY', details: hash, changeCount: written.length } as unknown as Proposal; // prettier-ignore
}
const requests = (): readonly string[] => sent.map(([method, path]) => `${method} ${path.replace(/.*\/prod-web/, '')}`);

describe('a node that applies releases', () => {
  test('changes the current object, after a dry run, and only once', async () => {
    approved(attested(update));
    const scaled = deployment('v1', '7');
    live = { ...scaled, spec: { ...(scaled['spec'] as JsonObject), replicas: 9 } };
    await applier.check();
    await applier.check();
    const put = 'PUT /deployments/web?fieldManager=kubectl-chain';
    expect(requests()).toEqual([`${put}&dryRun=All`, put]);
    expect(aliveCount).toBe(1);
    const { spec, metadata } = sent[1]![2] as Record<string, JsonObject>;
    expect(metadata).toMatchObject({ resourceVersion: '7' });
    expect(spec).toEqual({ ...(deployment('v2')['spec'] as JsonObject), replicas: 9 });
  });

  test('sets last-applied-configuration as kubectl does, so that the next release can remove it', async () => {
    const object = { apiVersion: 'v1', kind: 'ConfigMap', metadata: { name: 'web', namespace: 'prod-web' }, data: { a: '1' } }; // prettier-ignore
    const kind = { group: '', version: 'v1', kind: 'ConfigMap' };
    const resource = { group: '', version: 'v1', resource: 'configmaps' };
    live = undefined;
    approved(attested({ ...(create as JsonObject), kind, resource, object }));
    await applier.check();
    const { annotations } = sent[1]![2]['metadata'] as Record<string, Record<string, string>>;
    expect(JSON.parse(annotations![LAST_APPLIED]!)).toEqual(object);
  });

  test('leaves defaults of the API server out of that annotation, because kubectl would remove them', async () => {
    live = undefined;
    approved(attested(create));
    await applier.check();
    expect(requests()).toHaveLength(2);
    expect(JSON.stringify(sent[1])).not.toContain(LAST_APPLIED);
  });

  test('updates that annotation with each change', async () => {
    approved(attested(update));
    const note = (image: string): object => ({ annotations: { [LAST_APPLIED]: JSON.stringify(deployment(image)) } });
    const noted = deployment('v1', '8');
    live = { ...noted, metadata: { ...(noted['metadata'] as JsonObject), ...note('v1') } };
    await applier.check();
    const { annotations } = sent[1]![2]['metadata'] as Record<string, Record<string, string>>;
    expect(JSON.parse(annotations![LAST_APPLIED]!)).toEqual(deployment('v2'));
  });

  test('sends nothing before the window opens', async () => {
    approved(attested(remove));
    proposal = { ...proposal, grants: { deployer: 'ci', groups: [], notBeforeMs: 2 } };
    await applier.check();
    expect(sent).toEqual([]);
    nowMs = 2;
    await applier.check();
    expect(sent).toHaveLength(1);
  });

  test('deletes only the approved object', async () => {
    approved(attested(remove));
    await applier.check();
    expect(sent).toEqual([
      ['DELETE', expect.any(String), expect.objectContaining({ preconditions: { uid: 'uid-1' } })],
    ]);
  });

  test('says what is refused, uses no approval for it, and tries again later', async () => {
    approved(attested(update));
    answer = () => ({ status: 403, json: { message: 'exceeded quota' } });
    await applier.check();
    await applier.check();
    expect(requests()).toHaveLength(1);
    expect(applier.refused).toEqual(['proposal/7: UPDATE deployments.apps prod-web/web: exceeded quota']);
    answer = () => ({ status: 200, json: {} });
    nowMs += 5_000;
    await applier.check();
    expect([requests().length, applier.refused]).toEqual([3, []]);
  });

  test('tries the others again at once when an object succeeds that they may need', async () => {
    approved(attested({ ...create, name: 'db', object: { ...deployment('v1'), metadata: { name: 'db', namespace: 'prod-web' } } } as Json), attested(update)); // prettier-ignore
    let isThere = false;
    answer = (path) => {
      if (path.includes('/web') && !path.includes('dryRun')) isThere = true;
      return isThere || path.includes('/web') ? { status: 200, json: {} } : { status: 404, json: { message: 'no namespace' } };
    }; // prettier-ignore
    await applier.check();
    expect(applier.refused).toEqual([]);
    expect(requests()).toHaveLength(5);
  });

  test('leaves alone what is not approved, or used already', async () => {
    approved(attested(update));
    proposal = { ...proposal, unused: 'OPEN' };
    await applier.check();
    proposal = { ...proposal, unused: 'READY' };
    use = { state: 'RESERVED' } as ChangeUse;
    await applier.check();
    expect(sent).toEqual([]);
  });
});
