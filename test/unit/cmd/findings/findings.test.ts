import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { beforeEach, describe, expect, test } from 'vitest';
import {
  confirmedEntries,
  hookEntryHash,
  OUTDATED_EXEMPTIONS,
  webhookConfiguration,
} from '../../../../src/change/index.ts';
import { nativeBackend } from '../../../../src/crypto/index.ts';
import { versionHash } from '../../../../src/ledger/version-hash.ts';
import type { ValidatorId } from '../../../../src/types/brand.ts';
import type { JsonObject } from '../../../../src/types/json.ts';
import { FakeTransport, tampering } from '../../client/fake-node.ts';
import { findingAt, findingBy, found } from '../../modules/findings/findings.ts';
import { CLUSTER } from '../../state-machine/test-chain.ts';
import { cleanUp, keyFile, newWorld, pin, type World } from '../fake-terminal.ts';
import { newChain } from '../chain-fixtures.ts';

cleanUp();
const endpoint = 'https://a.example';
let world: World;
let made: ReturnType<typeof newChain>;

/** Entries as the API server shows them. */
const { webhooks } = webhookConfiguration({
  name: 'kubectl-chain',
  hooks: [{ name: 'hook-0', url: 'https://east.example/admit', caBundle: 'AAAA' }],
  record: { name: 'record', url: 'https://east.example/record', caBundle: 'AAAA' },
}) as unknown as { webhooks: JsonObject[] };
const cluster = new Map<string, object>();
/** Whether the API server has the static guard. */
let isStatic = false;

beforeEach(() => {
  world = newWorld();
  made = newChain();
  world.transport = new FakeTransport().add(endpoint, made.node);
  world.nowMs = () => made.chain.nowMs;
  pin(world, made.chain, [endpoint]);
  const hooks = ['hook-0', 'record'].map((name, i) => {
    const hash = hookEntryHash(webhooks[i] as JsonObject, nativeBackend.sha256);
    return { name, hash, client: hash };
  });
  for (const node of ['alpha', 'beta'])
    made.chain.run({
      kind: 'guard-seen',
      node: node as ValidatorId,
      cluster: CLUSTER,
      sequence: 0,
      hooks,
      throughVersion: '9',
    });
  cluster.clear();
  isStatic = false;
  const admission = '/apis/admissionregistration.k8s.io/v1';
  cluster.set(`${admission}/validatingwebhookconfigurations`, { items: [{ webhooks }] });
  cluster.set('/apis/rbac.authorization.k8s.io/v1/clusterroles', { items: [
    { metadata: { name: 'cluster-admin' }, rules: [{ verbs: ['*'], resources: ['*'], apiGroups: ['*'] }] },
    { metadata: { name: 'view' }, rules: [{ verbs: ['get'], resources: ['*'], apiGroups: ['*'] }] },
  ] }); // prettier-ignore
  cluster.set('/apis/rbac.authorization.k8s.io/v1/clusterrolebindings', { items: [
    { roleRef: { kind: 'ClusterRole', name: 'cluster-admin' }, subjects: [{ kind: 'Group', name: 'system:masters' }, { kind: 'User', name: 'alice' }] },
    { roleRef: { kind: 'ClusterRole', name: 'view' }, subjects: [{ kind: 'User', name: 'bob' }] },
  ] }); // prettier-ignore
  world.kubectl = (args) => {
    if (args[0] === 'create') return { code: isStatic ? 1 : 0, stdout: new Uint8Array(), stderr: isStatic ? 'admission webhook "hook-0.guard.kubectl-chain.dev" denied the request: canary' : '' };
    const answer = cluster.get(args.at(-1) ?? '');
    if (answer === undefined) return { code: 1, stdout: new Uint8Array(), stderr: 'Error from server (NotFound): not found' };
    return { code: 0, stdout: Buffer.from(JSON.stringify(answer)), stderr: '' };
  }; // prettier-ignore
});

const smuggled = {
  finding: 'unattributed' as const,
  subject: 'objects',
  detail: 'objects without a record',
  objects: [found('smuggled')],
  objectCount: 1,
  throughVersion: '44',
  coverage: { sinceMs: 1_760_000_000_000, compared: 2_113 },
};

describe('changes that bypassed the log (P4)', () => {
  beforeEach(() => {
    for (const node of ['alpha', 'beta']) made.chain.run(findingBy(node, smuggled));
  });

  test('have a line in status, with the next step', async () => {
    const { out, err } = await world.run('status');
    expect(out).toMatch(/FINDINGS/);
    expect(err).toContain('finding/1: something changed without a record (configmap prod-web/smuggled)');
    expect(err).toContain('kubectl chain propose ratify 1');
    const json = JSON.parse((await world.run('status', '-o=json')).out) as { findings: object[] };
    expect(json.findings).toMatchObject([
      { id: 1, type: 'unattributed', state: 'CONFIRMED', objectCount: 1, compared: 2_113 },
    ]);
  });

  test('are in audit --findings, one record for each observer that signed', async () => {
    const { out } = await world.run('audit', '--findings', '-o=json');
    const { items } = JSON.parse(out) as { items: object[] };
    expect(items).toMatchObject([
      {
        type: 'finding',
        actor: 'beta',
        operation: 'FIND',
        resource: 'unattributed',
        name: 'objects',
        reason: 'objects without a record',
      },
      { type: 'finding', actor: 'alpha' },
    ]);
  });

  test('are shown in full, with their objects and the coverage', async () => {
    const { out } = await world.run('show', 'finding/1');
    expect(out).toContain('configmaps prod-web/smuggled: no-record (alpha,beta)');
    expect(out).toContain('watched since 2025-10-09T08:53:20.000Z, 2113 objects compared');
    expect((await world.run('show', 'finding/2')).code).toBe(1);
  });

  test('are ratified by a proposal with exactly these facts', async () => {
    const proposed = await world.run('propose', 'ratify', '1', '--yes', '--key', keyFile(world, 'ann of alpha'));
    expect(proposed).toMatchObject({ code: 0, out: 'proposal/1 proposed\n' });
    expect(proposed.err).toContain('configmaps prod-web/smuggled: no-record');
    for (const org of ['alpha', 'beta', 'gamma']) made.chain.vote(org, 1);
    expect(findingAt(made.chain, 1)?.state).toBe('RATIFIED');
    expect((await world.run('status')).err).not.toContain('finding/1');
  });

  test('make check fail', async () => {
    const { code, err } = await world.run('check');
    expect(code).toBe(1);
    expect(err).toContain('findings: finding/1: ');
  });
});

interface Layer {
  readonly layer: string;
  readonly state: string;
  readonly found: string;
  readonly notCovered: string;
  readonly warnings?: readonly string[];
}
const layersOf = async (): Promise<ReadonlyMap<string, Layer>> => {
  const { out } = await world.run('check', '-o=json');
  return new Map((JSON.parse(out) as { items: Layer[] }).items.map((layer) => [layer.layer, layer]));
};

describe('check', () => {
  test('explains each layer and what it does not cover', async () => {
    const layers = await layersOf();
    expect([...layers.keys()]).toEqual(['webhook hook-0', 'record hook', 'operators', 'caller', 'witnesses', 'policy names', 'workloads', 'ways in', 'observers', 'canaries', 'audit stream', 'drivers', 'templates', 'who can', 'impersonation', 'authors', 'control-plane credentials', 'webhook rights', 'system:masters', 'guard policy', 'static guard', 'findings']);
    for (const { notCovered } of layers.values()) expect(notCovered).not.toBe('');
    expect(layers.get('webhook hook-0')?.state).toBe('ok');
    expect(layers.get('record hook')?.state).toBe('ok');
    expect(layers.get('findings')?.state).toBe('ok');
    expect(layers.get('guard policy')?.found).toContain('install --guard');
  }); // prettier-ignore

  test('fits a terminal, and shows one layer in full', async () => {
    const { out } = await world.run('check');
    expect(Math.max(...out.split('\n').map((line) => line.length))).toBeLessThan(160);
    const layer = (await layersOf()).get('control-plane credentials')!;
    const shown = await world.run('check', 'control-plane', 'credentials');
    expect(shown.code).toBe(0);
    expect(Math.max(...shown.out.split('\n').map((line) => line.length))).toBeLessThan(160);
    const text = shown.out.replaceAll(/\s+/g, ' ');
    expect(text).toContain(`Found: ${layer.found} Not covered: ${layer.notCovered}`);
    expect(JSON.parse((await world.run('check', 'layer/record hook', '-o=json')).out)).toMatchObject({ kind: 'Layer', state: 'ok' });
    expect(await world.run('check', 'nothing')).toMatchObject({ code: 1, err: expect.stringContaining('record hook') as string });
  }); // prettier-ignore

  test('says whether errors show the secret path, without showing it', async () => {
    const secret = 's'.repeat(32);
    const single = { ...webhooks[0], clientConfig: { url: `https://east.example/admit/${secret}` } };
    const callerWith = async (entries: readonly JsonObject[]) => {
      const list = { items: [{ webhooks: entries }] };
      cluster.set('/apis/admissionregistration.k8s.io/v1/validatingwebhookconfigurations', list);
      const layers = await layersOf();
      expect(JSON.stringify([...layers])).not.toContain(secret);
      return layers.get('caller');
    };
    const [shown, hidden] = [await callerWith([single]), await callerWith(confirmedEntries(single))];
    expect(shown).toMatchObject({ state: 'ok', warnings: [expect.stringMatching(/kubectl chain install$/)] });
    expect([hidden?.state, hidden?.warnings]).toEqual(['ok', undefined]);
    expect(hidden?.found).toContain('error messages do not reveal');
  });

  test('reports if it is not proven that there is no newer finding', async () => {
    expect((await world.run('check')).err).not.toContain('cannot confirm that this is the newest state');
    world.nowMs = () => made.chain.nowMs + 120_000;
    expect((await world.run('check')).err).toContain('note: cannot confirm that this is the newest state: ');
  });

  test('shows the exemptions for operators, and fails until they are installed', async () => {
    expect((await layersOf()).get('operators')?.found).toContain('wait for the chain');
    const operators = [{ user: 'cni', operations: ['CREATE'], group: 'x.io', resources: ['blocks'], reason: 'addresses' } as const];
    const [record] = made.chain.genesis.clusters;
    const replaces = versionHash(nativeBackend.sha256, record!);
    made.chain.configure('alpha', [{ type: 'cluster-put', cluster: { ...record!, operators }, replaces }]);
    for (const org of ['alpha', 'beta', 'gamma']) made.chain.vote(org, 1);
    expect((await layersOf()).get('webhook hook-0')?.state).toBe('ok');
    expect((await world.run('check')).err).toContain('operators: not installed as voted, run kubectl chain install; these writes are recorded, but never wait for a decision: cni (CREATE blocks.x.io: addresses)');
    const observing = { looks: [], hooks: [], operatorsInstalled: false, templatesCompared: true, gateLag: [OUTDATED_EXEMPTIONS] };
    const telling = tampering('/v1/status', (said: object) => ({ ...said, cluster: { name: 'prod', observing } }));
    world.transport = new FakeTransport().add(endpoint, made.node, telling);
    expect((await world.run('status')).err).toContain(`${OUTDATED_EXEMPTIONS}. A cluster-admin must run: kubectl chain install`);
    const ca = join(world.home, 'ca.crt');
    writeFileSync(ca, '-----BEGIN CERTIFICATE-----\nAAAA\n-----END CERTIFICATE-----\n');
    const { out } = await world.run('install', '--hook=hook-0=https://east.example/admit', `--webhook-ca=${ca}`, '--dry-run', '-o=json');
    const configuration = (JSON.parse(out) as { items: { webhooks?: JsonObject[] }[] }).items.find((item) => item.webhooks !== undefined);
    // `install` sets some defaults explicitly; the entries that this chain has seen do not contain them.
    const installed = configuration!.webhooks!.map((entry, i) => ({ ...entry, namespaceSelector: undefined, objectSelector: undefined, clientConfig: webhooks[i]!['clientConfig'] }));
    cluster.set('/apis/admissionregistration.k8s.io/v1/validatingwebhookconfigurations', { items: [{ webhooks: installed }] });
    const layers = await layersOf();
    expect(['webhook hook-0', 'record hook', 'operators'].map((name) => layers.get(name)?.state)).toEqual(['ok', 'ok', 'ok']);
  }); // prettier-ignore

  test('names everybody who may impersonate or change the gate, and those who bypass every authorizer', async () => {
    const layers = await layersOf();
    expect(layers.get('impersonation')?.found).toBe('may impersonate: User alice');
    expect(layers.get('webhook rights')?.found).toBe(
      'may change webhook configurations or admission policies: User alice',
    );
    expect(layers.get('system:masters')).toMatchObject({
      state: 'unknown',
      found: expect.stringContaining('O=system:masters') as string,
    });
  });

  test('includes a permission for the controllers’ ServiceAccounts from a binding in kube-system', async () => {
    cluster.set('/apis/rbac.authorization.k8s.io/v1/rolebindings', { items: ['kube-system', 'dev'].map((namespace) => (
      { metadata: { namespace }, roleRef: { kind: 'ClusterRole', name: 'cluster-admin' }, subjects: [{ kind: 'ServiceAccount', namespace, name: 'ci' }] }
    )) }); // prettier-ignore
    expect((await layersOf()).get('impersonation')?.found).toBe(
      'may impersonate: ServiceAccount kube-system/ci, User alice',
    );
  });

  test('detects the static guard, which nobody can read', async () => {
    expect((await layersOf()).get('static guard')).toMatchObject({ state: 'missing' });
    isStatic = true;
    expect((await layersOf()).get('static guard')).toMatchObject({ state: 'ok' });
  });

  test.each<[string, object, string]>([
    ['is gone', { items: [] }, 'it is not installed'],
    ['is narrower', { items: [{ webhooks: [{ ...webhooks[0], failurePolicy: 'Ignore' }] }] }, 'failurePolicy'],
  ])('fails if a hook %s', async (_what, answer, says) => {
    cluster.set('/apis/admissionregistration.k8s.io/v1/validatingwebhookconfigurations', answer);
    expect((await layersOf()).get('webhook hook-0')).toMatchObject({ state: 'missing', found: expect.stringContaining(says) as string });
    expect((await world.run('check')).code).toBe(1);
  }); // prettier-ignore

  test.each<[string, object, string]>([
    ['is gone', { items: [{ webhooks: [webhooks[0]] }] }, 'it is not installed'],
    ['asks about less', { items: [{ webhooks: [webhooks[0], { ...webhooks[1], matchConditions: [] }] }] }, 'not the expected entry'],
  ])('fails if the record hook %s', async (_what, answer, says) => {
    cluster.set('/apis/admissionregistration.k8s.io/v1/validatingwebhookconfigurations', answer);
    expect((await layersOf()).get('record hook')).toMatchObject({ state: 'missing', found: expect.stringContaining(says) as string });
    expect((await world.run('check')).code).toBe(1);
  }); // prettier-ignore
});
