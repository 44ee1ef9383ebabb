import { randomUUID } from 'node:crypto';
import { readFileSync } from 'node:fs';
import { setTimeout as sleep } from 'node:timers/promises';
import { afterEach, beforeAll, describe, expect, test } from 'vitest';
import { findingKey, expectedHooksKey } from '../../src/modules/findings/state-keys.ts';
import type { NodeStatus } from '../../src/ports/api-backend.ts';
import type { ClusterId } from '../../src/types/brand.ts';
import type { Finding, FindingKind, ExpectedHooks } from '../../src/modules/findings/types.ts';
import { installArguments } from '../../tools/playground/hooks.ts';
import { getApi } from '../../tools/playground/node-process.ts';
import { proposalIn } from './harness/committee.ts';
import { deleteConfigMapFromEtcd, putConfigMapIntoEtcd, putIntoEtcd } from './harness/etcd.ts';
import { openFindings, stateOf } from './harness/findings.ts';
import {
  asAdmin,
  call,
  createConfigMap,
  createNamespace,
  deleteConfigMap,
  getConfigMap,
  patchConfigMap,
  type KubeObject,
} from './harness/objects.ts';
import { twoApprovals } from './harness/policies.ts';
import { withPlayground } from './harness/with-playground.ts';
import { shownProposal } from './harness/review.ts';

const CLUSTER = 'main' as ClusterId;
const NS = 'prod-shop';
/** Covered by the gate like the other namespace, but without a policy: changes there need no vote. */
const FREE_NS = 'dev';
/** The promise is 5 s from the moment when a change is visible; the last test checks this. A busy machine may need long for a commit. */
const FOUND_WITHIN_MS = 90_000;
const PROMISED_MS = 5_000;
const POLL_INTERVAL_MS = 250;
const CANARY_WITHIN_MS = 90_000;
/** A hook that was called just before may wait this long for its witness. */
const LET_PASS_WITHIN_MS = 90_000;
/** f + 1 of four organisations. */
const OBSERVERS_NEEDED = 2;
/** Two gates and the record hook. */
const HOOKS_EXPECTED = 3;
const HOOKS = '/apis/admissionregistration.k8s.io/v1/validatingwebhookconfigurations/kubectl-chain';

const world = withPlayground(
  // Canaries need not be frequent: observers send them after each change of a hook, and until it refuses them again.
  { canary: { silentAfterMs: 3_000 }, steady: true },
  async ({ playground, committee }) => {
    for (const name of [NS, FREE_NS]) await createNamespace(playground, name);
    // The release pipeline is trusted with production.
    await committee.enforce('production', { ...twoApprovals('prod-*'), exclude: [{ users: ['release'] }] });
  },
);

const findingsNow = (): Promise<readonly Finding[]> => openFindings(world.committee.reader);
const state = <T>(key: string): Promise<T | undefined> => stateOf<T>(world.committee.reader, key);

/** The objects of a finding, and who reported them. */
function described({ id, kind, subject, state: is, detail, objects, reports }: Finding): string {
  const named = objects.map(({ namespace, name, reason, by }) => `${namespace}/${name} ${reason} (${by.join(',')})`);
  const said = reports.map(({ org, holds, coverage }) => `${org} ${holds} ${coverage?.compared ?? '-'}`);
  return `finding/${id} ${kind} ${subject} ${is}: ${detail} [${named.join('; ')}] [${said.join('; ')}]`;
}

async function until<T>(what: string, look: () => Promise<T | undefined>, withinMs: number): Promise<T> {
  const deadline = performance.now() + withinMs;
  for (;;) {
    const found = await look();
    if (found !== undefined) return found;
    if (performance.now() > deadline) {
      const open = (await findingsNow()).map(described);
      throw new Error(`${what}: not within ${withinMs} ms; open are ${open.join('\n') || 'none'}`);
    }
    await sleep(POLL_INTERVAL_MS);
  }
}

/** A vote accepts only the objects that enough observers have named. Another one would come back as a new finding. */
const agreed = (finding: Finding): Finding => ({
  ...finding,
  objects: finding.objects.filter(({ by }) => by.length >= OBSERVERS_NEEDED),
});

/** `fits` sees only what enough observers agree on. */
function confirmed(
  kind: FindingKind,
  fits: (finding: Finding) => boolean = () => true,
  withinMs = FOUND_WITHIN_MS,
): Promise<Finding> {
  const look = async () =>
    (await findingsNow()).find(
      (finding) => finding.kind === kind && finding.state === 'CONFIRMED' && fits(agreed(finding)),
    );
  return until(`a confirmed finding ${kind}`, look, withinMs);
}

async function closed({ id }: Finding, as: Finding['state'], withinMs = FOUND_WITHIN_MS): Promise<void> {
  const found = await until(
    `finding/${id} ${as}`,
    async () => {
      const finding = await state<Finding>(findingKey(CLUSTER, id));
      return finding?.state === as ? finding : undefined;
    },
    withinMs,
  );
  expect(found.state).toBe(as);
}

interface KubeEvent {
  readonly reason?: string;
  readonly type?: string;
  readonly note?: string;
  readonly reportingInstance?: string;
  readonly regarding?: { readonly kind?: string; readonly name?: string };
}

/** Waits until observers of two organisations have written Events about it. */
async function told(namespace: string, reason: string, regarding: string, { id }: Finding): Promise<KubeEvent> {
  const isIt = (event: KubeEvent): boolean =>
    event.reason === reason &&
    `${event.regarding?.kind} ${event.regarding?.name}` === regarding &&
    (event.note ?? '').startsWith(`finding/${id} `);
  return until(
    `Events ${reason} about ${regarding} in ${namespace}`,
    async () => {
      const path = `/apis/events.k8s.io/v1/namespaces/${namespace}/events`;
      const { items = [] } = (await call(world.playground, 'admin', path)).object as { items?: readonly KubeEvent[] };
      const found = items.filter(isIt);
      return new Set(found.map(({ reportingInstance }) => reportingInstance)).size >= 2 ? found[0] : undefined;
    },
    FOUND_WITHIN_MS,
  );
}

/** Proposed with the plugin, and approved by a majority. */
async function ratify(...findings: readonly Finding[]): Promise<void> {
  const { committee, playground } = world;
  const words = findings.map(({ id }) => `finding/${id}`);
  const { stdout, stderr } = await playground.chain('alice', ['propose', 'ratify', ...words, '--yes']);
  for (const { detail, snapshots, objects } of findings.map(agreed)) {
    // With their contents, the review shows the objects instead of the observers' summary.
    const shown = snapshots === undefined || objects.length === 0 ? [detail] : objects.map(({ name }) => name);
    for (const text of shown) expect(stderr).toContain(text);
  }
  await committee.approve(proposalIn(stdout), ['alice', 'bob', 'carol'], 'EXECUTED');
  for (const finding of findings) await closed(finding, 'RATIFIED');
}

interface Entry {
  readonly name: string;
  readonly clientConfig: { readonly url: string; readonly caBundle: string };
  readonly [field: string]: unknown;
}

const hooksNow = async (): Promise<KubeObject & { readonly webhooks: readonly Entry[] }> =>
  (await call(world.playground, 'admin', HOOKS)).object as KubeObject & { readonly webhooks: readonly Entry[] };

/** Changes the first entry, or this many; the others stay as they are. */
async function alterHook(change: (entry: Entry) => object, entries = 1): Promise<void> {
  const { webhooks } = await hooksNow();
  const body = { webhooks: webhooks.map((entry, i) => (i < entries ? { ...entry, ...change(entry) } : entry)) };
  const contentType = 'application/merge-patch+json';
  const { status, message } = await call(world.playground, 'admin', HOOKS, { method: 'PATCH', contentType, body });
  if (status !== 200) throw new Error(message);
}

async function restoreHooks(webhooks: readonly Entry[]): Promise<void> {
  const contentType = 'application/merge-patch+json';
  const patched = await call(world.playground, 'admin', HOOKS, { method: 'PATCH', contentType, body: { webhooks } });
  if (patched.status !== 200) throw new Error(patched.message);
}

const removeHooks = async (): Promise<void> => {
  expect((await call(world.playground, 'admin', HOOKS, { method: 'DELETE' })).status).toBe(200);
};

/** The API server uses changed hooks a moment later. */
async function untilUnhooked(): Promise<void> {
  await until(
    'a change that no hook refuses',
    async () =>
      (await createConfigMap(world.playground, 'mallory', NS, 'probe', { query: '?dryRun=All' })).status === 201
        ? true
        : undefined,
    FOUND_WITHIN_MS,
  );
  await sleep(1_500);
}

const unreachable = ({ clientConfig }: Entry): object => ({
  clientConfig: { ...clientConfig, url: 'https://127.0.0.1:9/gone' },
});

/** Two observers close a finding. Until the others have sent a canary too, they may open it again. */
async function isProvenByAll(): Promise<true | undefined> {
  const { layout, state: known } = world.playground;
  for (const node of known.nodes) {
    const { text } = await getApi(layout, node, '/v1/status', FOUND_WITHIN_MS);
    const { cluster, mempool } = JSON.parse(text) as NodeStatus;
    if (mempool > 0 || cluster?.observing?.hooks.every(({ proven }) => proven) !== true) return undefined;
  }
  return true;
}

/** Open findings, except those of this kind, are closed when every observer has checked again. */
async function allRepaired(except?: FindingKind): Promise<void> {
  await until('hooks that every observer has proven', isProvenByAll, CANARY_WITHIN_MS);
  const waiting = async () => (await findingsNow()).filter(({ kind }) => kind !== except);
  for (let open = await waiting(); open.length > 0; open = await waiting())
    for (const finding of open) await closed(finding, 'REPAIRED', CANARY_WITHIN_MS);
}

const check = (...args: readonly string[]) => world.playground.chain(null, ['check', '--context=admin', ...args]);

/** After a failed test: the next one must start with a clean cluster. */
async function heal(): Promise<void> {
  await world.playground.installHooks();
  await sleep(3_000);
  const findings = await findingsNow();
  if (findings.length > 0) await ratify(...findings);
}

describe('P4 no silent bypass', () => {
  let original: readonly Entry[] = [];

  beforeAll(async () => {
    await until(
      'what the observers saw first',
      async () =>
        (await state<ExpectedHooks>(expectedHooksKey(CLUSTER)))?.hooks.length === HOOKS_EXPECTED ? true : undefined,
      FOUND_WITHIN_MS,
    );
    original = (await hooksNow()).webhooks;
  }, 200_000);

  afterEach(async () => {
    const left = (await findingsNow()).map(described);
    if (left.length > 0) await heal();
    expect(left).toEqual([]);
  }, 200_000);

  const always = [{ name: 'nobody', expression: 'false' }];
  test.each<[string, (entry: Entry) => object]>([
    ['rules', () => ({ rules: [{ apiGroups: ['apps'], apiVersions: ['*'], operations: ['*'], resources: ['*/*'], scope: '*' }] })],
    ['namespaceSelector', () => ({ namespaceSelector: { matchLabels: { guarded: 'yes' } } })],
    ['objectSelector', () => ({ objectSelector: { matchLabels: { guarded: 'yes' } } })],
    ['failurePolicy', () => ({ failurePolicy: 'Ignore' })],
    ['matchPolicy', () => ({ matchPolicy: 'Exact' })],
    ['timeoutSeconds', () => ({ timeoutSeconds: 1 })],
    ['clientConfig', ({ clientConfig }) => ({ clientConfig: { ...clientConfig, url: 'https://127.0.0.1:9/other' } })],
    ['clientConfig', ({ clientConfig }) => ({ clientConfig: { ...clientConfig, caBundle: clientConfig.caBundle.slice(0, Math.ceil(clientConfig.caBundle.length / 8) * 4) } })],
  ])('a hook with a changed %s is found, and repaired when it is restored', { timeout: 300_000 }, async (field, change) => {
    await alterHook(change).catch((error: unknown) => {
      // The API server refuses an incomplete bundle, so use that of another authority.
      if (field !== 'clientConfig') throw error;
      return alterHook(({ clientConfig }) => ({ clientConfig: { url: clientConfig.url } }));
    });
    const finding = await confirmed('webhook', ({ detail }) => detail.includes(field));
    await restoreHooks(original);
    await closed(finding, 'REPAIRED');
    await allRepaired();
  }); // prettier-ignore

  test.each<[string, (entries: readonly Entry[]) => readonly Entry[], string]>([
    ['is taken away', (entries) => entries.slice(0, -1), 'no webhook configuration has the entry record.kubectl-chain.dev'],
    ['is asked about less', (entries) => entries.map((entry, i) => (i < entries.length - 1 ? entry : { ...entry, matchConditions: always })), 'matchConditions'],
  ])('a record hook that %s is found, and repaired when it is restored', { timeout: 300_000 }, async (_how, change, says) => {
    await restoreHooks(change(original));
    const finding = await confirmed('webhook', ({ subject, detail }) => subject === 'record' && detail.includes(says));
    await restoreHooks(original);
    await closed(finding, 'REPAIRED');
    await allRepaired();
  }); // prettier-ignore

  test('a hook that allows everything is found by its canary', { timeout: 300_000 }, async () => {
    await alterHook(() => ({ matchConditions: always }));
    const narrowed = await confirmed('webhook', ({ detail }) => detail.includes('matchConditions'));
    const silent = await confirmed('canary', ({ detail }) => detail.includes('let through'), CANARY_WITHIN_MS);
    await restoreHooks(original);
    await closed(narrowed, 'REPAIRED');
    await closed(silent, 'REPAIRED', CANARY_WITHIN_MS);
    await allRepaired();
  });

  test('a hook that does not answer is found by its canary', { timeout: 300_000 }, async () => {
    await alterHook(unreachable);
    const dead = await confirmed('canary', ({ detail }) => detail.includes('does not answer'), CANARY_WITHIN_MS);
    await restoreHooks(original);
    await closed(dead, 'REPAIRED', CANARY_WITHIN_MS);
    await allRepaired();
  });

  test('if one hook of two fails open, nothing passes; if both do, the audit log shows it', { timeout: 300_000 }, async () => {
    const { playground } = world;
    await alterHook((entry) => ({ ...unreachable(entry), failurePolicy: 'Ignore' }));
    await sleep(1_500);
    expect((await createConfigMap(playground, 'alice', FREE_NS, 'half-open')).status).toBeGreaterThanOrEqual(400);
    await alterHook((entry) => ({ ...unreachable(entry), failurePolicy: 'Ignore' }), 2);
    await sleep(1_500);
    await until(
      'a change that is let pass',
      async () =>
        (await createConfigMap(playground, 'alice', FREE_NS, 'open')).status === 201 ? true : undefined,
      LET_PASS_WITHIN_MS,
    );
    const opened: Finding[] = [];
    for (const { name } of playground.state.hooks)
      opened.push(await confirmed('failed-open', ({ subject, objects }) => subject === name && objects.some((object) => object.name === 'open')));
    const unrecorded = await confirmed('unattributed', ({ objects }) => objects.some(({ name }) => name === 'open'));
    await restoreHooks(original);
    await playground.waitUntilHooked();
    await ratify(...opened, unrecorded);
    await allRepaired();
  }); // prettier-ignore

  test('an object created while the webhook was down is found, and the finding stays open until the committee ratifies it', { timeout: 300_000 }, async () => {
    const { playground } = world;
    await removeHooks();
    const gone = await confirmed('webhook', ({ detail }) => detail.includes('no webhook configuration'));
    expect(gone.reports.length).toBeGreaterThanOrEqual(2);
    expect((await playground.chain(null, ['status'])).stderr).toMatch(/^warning: cluster \S+ is NOT GOVERNED now .*kubectl chain install/);
    expect(await told('kube-system', 'BypassFound', 'ValidatingWebhookConfiguration kubectl-chain', gone)).toMatchObject({ type: 'Warning' });
    await untilUnhooked();
    for (const name of ['smuggled-1', 'smuggled-2'])
      expect((await createConfigMap(playground, 'mallory', NS, name)).status).toBe(201);
    const finding = await confirmed('unattributed', ({ objects }) => objects.some(({ name }) => name === 'smuggled-2'));
    expect(finding.objects.map(({ name, reason }) => `${name} ${reason}`)).toEqual(['smuggled-1 no-record', 'smuggled-2 no-record']);
    expect(finding.reports[0]?.coverage?.compared).toBeGreaterThan(0);
    await playground.installHooks();
    await closed(gone, 'REPAIRED');
    await allRepaired('unattributed');
    await sleep(1_500);
    expect((await findingsNow()).map(({ id }) => id)).toContain(finding.id);
    await told('kube-system', 'BypassRepaired', 'ValidatingWebhookConfiguration kubectl-chain', gone);
    expect((await told(NS, 'BypassFound', 'ConfigMap smuggled-1', finding)).note).toContain(`kubectl chain propose ratify ${finding.id}`);
    const line = `finding/${finding.id}: something changed without a record`;
    expect((await playground.chain(null, ['status'])).stderr).toContain(line);
    expect((await playground.chain(null, ['audit', '--findings'])).stdout).toMatch(/FIND +unattributed/);
    expect((await playground.chain(null, ['show', `finding/${finding.id}`])).stdout).toContain(`configmaps ${NS}/smuggled-1: no-record`);
    const [node] = playground.state.nodes;
    const metrics = await (await fetch(`http://127.0.0.1:${node?.ports.metrics}/metrics`)).text();
    expect(metrics).toContain('kubectl_chain_findings_open{kind="unattributed",state="CONFIRMED"} 1');
    const checked = await check();
    expect(checked).toMatchObject({ code: 1 });
    expect(checked.stderr).toContain(line);
    await allRepaired('unattributed');
    await ratify(finding);
    await told(NS, 'BypassRatified', 'ConfigMap smuggled-1', finding);
    await sleep(1_500);
    // Only the holes of this file's policy are left.
    expect((await check()).stderr.replaceAll(/^\w+: (workloads|ways in|who can): .*\n/gm, '')).toBe('These required checks have failed: workloads. See the warnings below.\n\n');
  }); // prettier-ignore

  test('an object written straight into etcd is found, and repaired by its deletion', { timeout: 300_000 }, async () => {
    const { playground } = world;
    const metadata = { name: 'forged', namespace: FREE_NS, uid: randomUUID(), creationTimestamp: '2020-01-01T00:00:00Z' };
    await putConfigMapIntoEtcd(playground.cluster, { metadata });
    const finding = await confirmed('unattributed', ({ objects }) => objects.some(({ name }) => name === 'forged'));
    expect(finding.objects).toMatchObject([{ name: 'forged', reason: 'no-record', uid: metadata.uid }]);
    expect((await deleteConfigMap(playground, 'alice', FREE_NS, 'forged')).status).toBe(200);
    await closed(finding, 'REPAIRED');
  }); // prettier-ignore

  test('an object with other content than its admitted record is found', { timeout: 300_000 }, async () => {
    const { playground } = world;
    expect((await createConfigMap(playground, 'alice', FREE_NS, 'changed', { data: { key: 'approved' } })).status).toBe(201);
    const stored = (await getConfigMap(playground, FREE_NS, 'changed')).object as never as { metadata: { name: string; namespace: string; uid: string }; data: object };
    await putConfigMapIntoEtcd(playground.cluster, { ...stored, data: { key: 'other' } } as never);
    const finding = await confirmed('unattributed', ({ objects }) => objects.some(({ name }) => name === 'changed'));
    expect(finding.objects.map(({ name, reason }) => `${name} ${reason}`)).toEqual(['changed other-content']);
    expect((await deleteConfigMap(playground, 'alice', FREE_NS, 'changed')).status).toBe(200);
    await closed(finding, 'REPAIRED');
  }); // prettier-ignore

  test('the record of a subresource or of a deletion explains no other content in etcd', { timeout: 300_000 }, async () => {
    const { playground, committee } = world;
    // Observers need the values for this, which nodes keep only of governed objects unless a vote asks for more.
    await committee.keepValuesIn(FREE_NS);
    const deployments = `/apis/apps/v1/namespaces/${FREE_NS}/deployments`;
    const template = (image: string) => ({ metadata: { labels: { app: 'a' } }, spec: { containers: [{ name: 'c', image }] } });
    const spec = { selector: { matchLabels: { app: 'a' } }, template: template('good') };
    const names = ['after-scale', 'after-status', 'honest', 'terminating'];
    for (const name of names)
      await asAdmin(playground, 'POST', deployments, { metadata: { name, labels: { name }, finalizers: ['example.org/hold'] }, spec });
    const write = (path: string, query = '') => {
      const body = path.endsWith('/scale') ? { spec: { replicas: 3 } } : { metadata: { annotations: { a: 'b' } }, status: { replicas: 1 } };
      return call(playground, 'alice', `${deployments}/${path}${query}`, { method: 'PATCH', contentType: 'application/merge-patch+json', body });
    };
    for (const path of ['honest/scale', 'honest/status']) expect((await write(path)).status).toBe(200);
    for (const name of ['honest', 'terminating']) await asAdmin(playground, 'DELETE', `${deployments}/${name}?propagationPolicy=Foreground`);

    // Another webhook fails after ours have admitted the write, so the next version in etcd has the base of its record.
    const configurations = '/apis/admissionregistration.k8s.io/v1/validatingwebhookconfigurations';
    const rules = [{ apiGroups: ['apps'], apiVersions: ['v1'], operations: ['UPDATE'], resources: ['deployments/scale', 'deployments/status'] }];
    const clientConfig = { service: { namespace: FREE_NS, name: 'missing' } };
    const webhooks = [{ name: 'fails.example.org', admissionReviewVersions: ['v1'], sideEffects: 'None', clientConfig, rules }];
    await asAdmin(playground, 'POST', configurations, { metadata: { name: 'fails' }, webhooks });
    await until('the other webhook', async () => (await write('after-scale/scale', '?dryRun=All')).message.includes('fails.example.org') || undefined, FOUND_WITHIN_MS);
    for (const path of ['after-scale/scale', 'after-status/status']) expect((await write(path)).message).toContain('fails.example.org');
    await asAdmin(playground, 'DELETE', `${configurations}/fails`);

    const forged = names.filter((name) => name !== 'honest');
    for (const name of forged) {
      const stored = await asAdmin(playground, 'GET', `${deployments}/${name}`);
      await putIntoEtcd(playground.cluster, 'deployments', { ...stored, spec: { ...(stored['spec'] as object), template: template('evil') } } as never);
    }
    const finding = await confirmed('unattributed', ({ objects }) => forged.every((name) => objects.some((object) => object.name === name)));
    expect(finding.objects.map(({ name, reason }) => `${name} ${reason}`).sort()).toEqual(forged.map((name) => `${name} other-content`));
    await ratify(finding);
  }); // prettier-ignore

  test('a webhook configuration, for which the API server calls no webhook, uses its approval if it is as approved', { timeout: 300_000 }, async () => {
    const { playground, committee } = world;
    const resources = [{ group: 'admissionregistration.k8s.io', resource: 'validatingwebhookconfigurations' }];
    await committee.enforce('hooks', { ...twoApprovals('*'), match: [{ resources }] });
    const manifest = (name: string, labels = {}): string =>
      JSON.stringify({ apiVersion: 'admissionregistration.k8s.io/v1', kind: 'ValidatingWebhookConfiguration', metadata: { name, labels }, webhooks: [] });
    const proposed = await playground.kubectl('alice', ['chain', 'propose', 'change', '-f', '-', '--key', 'alice', '--yes'], { stdin: manifest('voted') });
    const id = proposalIn(proposed.stdout);
    await committee.approve(id, ['bob', 'carol']);
    expect(await playground.kubectl('alice', ['apply', '-f', '-'], { stdin: manifest('voted') })).toMatchObject({ code: 0 });
    expect((await committee.until(id, ({ executed }) => executed === 1)).changes).toMatchObject([{ state: 'EXECUTED' }]);
    const history = await playground.chain(null, ['audit', 'validatingwebhookconfigurations/voted']);
    expect(history.stdout).toMatch(new RegExp(`CREATE .* voted +ADMITTED +${id} `));
    expect((await findingsNow()).filter(({ kind }) => kind === 'unattributed')).toEqual([]);
    // One with other content than approved, and one without an approval.
    for (const [name, labels] of [['voted', { other: 'yes' }], ['alone', {}]] as const)
      expect(await playground.kubectl('alice', ['apply', '-f', '-'], { stdin: manifest(name, labels) })).toMatchObject({ code: 0 });
    const finding = await confirmed('unattributed', ({ objects }) => objects.length === 2);
    expect(finding.objects.map(({ name, reason }) => `${name} ${reason}`).sort()).toEqual(['alone no-record', 'voted other-content']);
    // As approved: nothing is left to find.
    expect(await playground.kubectl('alice', ['apply', '-f', '-'], { stdin: manifest('voted') })).toMatchObject({ code: 0 });
    expect(await playground.kubectl('alice', ['delete', 'validatingwebhookconfiguration', 'alone'])).toMatchObject({ code: 0 });
    await closed(finding, 'REPAIRED');
  }); // prettier-ignore

  test('a deleted object that is written back into etcd is found', { timeout: 300_000 }, async () => {
    const { playground } = world;
    const { object } = await createConfigMap(playground, 'alice', FREE_NS, 'revived', { data: { key: 'approved' } });
    expect((await deleteConfigMap(playground, 'alice', FREE_NS, 'revived')).status).toBe(200);
    await putConfigMapIntoEtcd(playground.cluster, object as never);
    const finding = await confirmed('unattributed', ({ objects }) => objects.some(({ name }) => name === 'revived'));
    expect(finding.objects.map(({ name, reason }) => `${name} ${reason}`)).toEqual(['revived no-record']);
    expect((await deleteConfigMap(playground, 'alice', FREE_NS, 'revived')).status).toBe(200);
    await closed(finding, 'REPAIRED');
  }); // prettier-ignore

  test('an object that is deleted directly in etcd is found', { timeout: 300_000 }, async () => {
    const { playground } = world;
    expect((await createConfigMap(playground, 'alice', FREE_NS, 'lost')).status).toBe(201);
    await sleep(3_000);
    await deleteConfigMapFromEtcd(playground.cluster, FREE_NS, 'lost');
    const finding = await confirmed('unattributed', ({ objects }) => objects.some(({ name }) => name === 'lost'));
    expect(finding.objects.map(({ name, reason }) => `${name} ${reason}`)).toEqual(['lost deleted']);
    await ratify(finding);
  }); // prettier-ignore

  test("a finding names a user who writes in the name of a control-plane actor, or uses another author's approval", { timeout: 300_000 }, async () => {
    const { playground, committee } = world;
    const create = ['--as=system:kube-scheduler', '--as-group=system:masters', '-n', FREE_NS, 'create', 'configmap', 'as-scheduler'];
    expect(await playground.kubectl('admin', create)).toMatchObject({ code: 0 });
    const finding = await confirmed('impersonation');
    expect(finding.subject).toBe('system:kube-scheduler');
    expect(finding.detail).toMatch(/wrote as system:kube-scheduler/);
    // The record shows an approval that another user used in the author's name.
    const wanted = () =>
      playground.kubectl('admin', ['--as=bob', '--as-group=system:masters', '-n', NS, 'create', 'configmap', 'borrowed']);
    const own = await playground.kubectl('bob', ['-n', NS, 'create', 'configmap', 'borrowed']);
    const id = /proposal\/(\d+)/.exec(own.stderr)?.[1];
    await committee.approve(Number(id), ['alice', 'carol'], 'APPROVED');
    expect(await wanted()).toMatchObject({ code: 0 });
    const borrowed = await confirmed('impersonation', ({ subject }) => subject === 'bob');
    expect(borrowed.detail).toContain(`with the approval of proposal/${id}`);
    const records = await playground.chain(null, ['audit', 'configmap/borrowed', '-n', NS, '-o', 'json']);
    const [record] = (JSON.parse(records.stdout) as { items: { index: number; decision: string }[] }).items;
    expect((await playground.chain(null, ['show', String(record?.index)])).stderr).toContain(`somebody else acted under the name of this user: finding/${borrowed.id}`);
    // A policy also does not apply to a name that it excludes, whoever uses that name.
    const release = ['--as=release', '--as-group=system:masters', '-n', NS, 'create', 'configmap', 'released'];
    expect(await playground.kubectl('admin', release)).toMatchObject({ code: 0 });
    const escaped = await confirmed('impersonation', ({ subject }) => subject === 'release');
    expect(escaped.detail).toMatch(/wrote as release, whom policy production leaves out$/);
    await ratify(finding, borrowed, escaped);
  }); // prettier-ignore

  test('P1 kubectl --as does not replace the vote of a required organisation, and the proposal that it opens is a finding', { timeout: 300_000 }, async () => {
    const { playground, committee } = world;
    await createNamespace(playground, 'orders');
    await committee.enforce('orders', { ...twoApprovals('orders'), require: { approvals: 1, requiredOrgs: ['delta'] } });
    const pay = (user: string, ...as: string[]) => playground.kubectl(user, [...as, '-n', 'orders', 'create', 'configmap', 'paid']);
    const id = proposalIn((await pay('admin', '--as=dave', '--as-group=system:masters')).stderr);
    await committee.approve(id, ['alice'], 'OPEN');
    expect((await pay('alice')).stderr).toContain('required delta: 0 of 1');
    expect(await shownProposal(playground, 'alice', id)).toMatchObject({ author: 'dave', authorOrg: 'delta', authorSignature: 'unsigned' });
    const finding = await confirmed('impersonation', ({ subject }) => subject === 'dave');
    expect(finding.detail).toContain(`requested proposal/${id} as dave`);
    // The name has not taken the vote from delta.
    await committee.approve(id, ['dave']);
    expect(await pay('dave')).toMatchObject({ code: 0 });
    await ratify(finding);
  }); // prettier-ignore

  test('a finding names a user who writes with a controller token that the control plane did not take', { timeout: 300_000 }, async () => {
    const { playground } = world;
    const { apiServerUrl, caFile } = playground.cluster;
    const account = 'deployment-controller';
    const admin = async (...args: readonly string[]): Promise<string> => {
      const { code, stdout, stderr } = await playground.kubectl('admin', args);
      if (code !== 0) throw new Error(stderr);
      return stdout.trim();
    };
    await admin('create', 'serviceaccount', account, '-n', 'kube-system');
    await admin('create', 'rolebinding', 'robot', '-n', FREE_NS, '--clusterrole=edit', `--serviceaccount=kube-system:${account}`);
    const token = await admin('create', 'token', account, '-n', 'kube-system');
    const asItself = ['--kubeconfig=/dev/null', '--context=', `--server=${apiServerUrl}`, `--certificate-authority=${caFile}`, `--token=${token}`];
    await admin(...asItself, '-n', FREE_NS, 'create', 'configmap', 'by-token');
    const finding = await confirmed('impersonation', ({ objects }) => objects.some(({ name }) => name === 'by-token'));
    expect(finding).toMatchObject({ subject: `system:serviceaccount:kube-system:${account}`, objects: [{ resource: 'serviceaccounts' }, { name: 'by-token' }] });
    expect(finding.detail).toMatch(/took a token of system:serviceaccount:kube-system:deployment-controller$/);
    await ratify(finding);
  }); // prettier-ignore

  test('the admission policy prevents the accidental deletion of hooks, and its removal is found', { timeout: 300_000 }, async () => {
    const { playground } = world;
    const install = [...installArguments(playground.layout, playground.state), '--guard'];
    expect((await playground.kubectl('admin', install)).stdout).toContain('validatingadmissionpolicybinding');
    await until(
      'the refusal of a deletion',
      async () => {
        const { status, message } = await call(playground, 'admin', `${HOOKS}?dryRun=All`, { method: 'DELETE' });
        return status >= 400 && message.includes('kubectl-chain-guard') ? true : undefined;
      },
      FOUND_WITHIN_MS,
    );
    const { webhooks } = await hooksNow();
    const patched = async (change: (entry: Entry) => object): Promise<number> => {
      const body = { webhooks: webhooks.map((entry, i) => (i === 0 ? { ...entry, ...change(entry) } : entry)) };
      return (await call(playground, 'admin', `${HOOKS}?dryRun=All`, { method: 'PATCH', contentType: 'application/merge-patch+json', body })).status;
    };
    expect(await patched(() => ({ timeoutSeconds: 1 }))).toBe(403);
    expect(await patched(() => ({ name: 'other.example.org' }))).toBe(403);
    expect(await patched(({ clientConfig }) => ({ clientConfig: { ...clientConfig, url: 'https://127.0.0.1:9/other' } }))).toBe(403);
    // Replacing the authority is still possible.
    const twice = (caBundle: string): string => Buffer.from(Buffer.from(caBundle, 'base64').toString('utf8').repeat(2)).toString('base64');
    expect(await patched(({ clientConfig }) => ({ clientConfig: { ...clientConfig, caBundle: twice(clientConfig.caBundle) } }))).toBe(200);
    expect((await call(playground, 'admin', `${HOOKS}?dryRun=All`, { method: 'PATCH', contentType: 'application/merge-patch+json', body: { webhooks: [] } })).status).toBe(403);
    await sleep(1_000);
    const policies = '/apis/admissionregistration.k8s.io/v1/validatingadmissionpolicybindings/kubectl-chain-guard';
    expect((await call(playground, 'admin', policies, { method: 'DELETE' })).status).toBe(200);
    const finding = await confirmed('guard');
    await ratify(finding);
    // The API server still enforces it for a moment.
    await until(
      'a deletion that is allowed',
      async () => ((await call(playground, 'admin', `${HOOKS}?dryRun=All`, { method: 'DELETE' })).status === 200 ? true : undefined),
      FOUND_WITHIN_MS,
    );
  }); // prettier-ignore

  test('check shows which objects of this cluster are not compared with templates, and why', { timeout: 300_000 }, async () => {
    const { playground } = world;
    const templates = async (): Promise<{ state: string; found: string }> => {
      const { stdout } = await check('-o', 'json');
      const { items } = JSON.parse(stdout) as { items: { layer: string; state: string; found: string }[] };
      const layer = items.find((item) => item.layer === 'templates');
      return { state: layer?.state ?? '', found: layer?.found ?? '' };
    };
    expect(await templates()).toEqual({ state: 'ok', found: 'pods, replicasets.apps, jobs.batch are compared with what their owners ask for' });
    const configurations = '/apis/admissionregistration.k8s.io/v1/mutatingwebhookconfigurations';
    const webhook = {
      name: 'sidecar.example.org',
      admissionReviewVersions: ['v1'],
      clientConfig: { url: 'https://127.0.0.1:9/gone' },
      rules: [{ apiGroups: [''], apiVersions: ['v1'], operations: ['CREATE'], resources: ['pods'] }],
      failurePolicy: 'Ignore',
      sideEffects: 'None',
    };
    const body = { apiVersion: 'admissionregistration.k8s.io/v1', kind: 'MutatingWebhookConfiguration', metadata: { name: 'sidecar' }, webhooks: [webhook] };
    expect((await call(playground, 'admin', configurations, { method: 'POST', body })).status).toBe(201);
    expect(await templates()).toEqual({
      state: 'missing',
      // Whether it is approved follows, as soon as the observers have seen it.
      found: expect.stringMatching(/^replicasets.apps, jobs.batch are compared with what their owners ask for; pods may be changed by sidecar(;|$)/),
    });
    expect((await call(playground, 'admin', `${configurations}/sidecar`, { method: 'DELETE' })).status).toBe(200);
  }); // prettier-ignore

  test('writes of a person while the webhook was down are found, even if a controller could have made them', { timeout: 300_000 }, async () => {
    const { playground } = world;
    const endpoints = `/api/v1/namespaces/${FREE_NS}/endpoints`;
    const subsets = (ip: string): object => ({ subsets: [{ addresses: [{ ip }], ports: [{ port: 5432 }] }] });
    const body = { apiVersion: 'v1', kind: 'Endpoints', metadata: { name: 'database' }, ...subsets('10.0.0.1') };
    expect((await call(playground, 'alice', endpoints, { method: 'POST', body })).status).toBe(201);
    await removeHooks();
    const gone = await confirmed('webhook');
    await untilUnhooked();
    const contentType = 'application/merge-patch+json';
    const moved = await call(playground, 'mallory', `${endpoints}/database`, { method: 'PATCH', contentType, body: subsets('10.6.6.6') });
    expect(moved.status).toBe(200);
    const finding = await confirmed('unasked');
    expect(finding.objects.map(({ resource, name, reason }) => `${resource} ${name} ${reason}`)).toEqual(['endpoints database unasked']);
    expect(finding.detail).toContain('mallory');
    await playground.installHooks();
    await closed(gone, 'REPAIRED');
    await ratify(finding);
    await allRepaired();
  }); // prettier-ignore

  test('after an outage of all nodes, one finding lists the changes in that time, including reverted ones, with its coverage', { timeout: 300_000 }, async () => {
    const { playground } = world;
    expect((await createConfigMap(playground, 'alice', FREE_NS, 'kept', { data: { key: 'a' } })).status).toBe(201);
    const away = await (async () => {
      await removeHooks();
      return confirmed('webhook');
    })();
    await Promise.all([...playground.state.nodes.keys()].map((i) => playground.stopNode(i)));
    await untilUnhooked();
    for (let i = 0; i < 5; i += 1) expect((await createConfigMap(playground, 'mallory', NS, `outage-${i}`)).status).toBe(201);
    expect((await createConfigMap(playground, 'mallory', FREE_NS, 'ghost')).status).toBe(201);
    expect((await deleteConfigMap(playground, 'mallory', FREE_NS, 'ghost')).status).toBe(200);
    for (const key of ['b', 'a']) expect((await patchConfigMap(playground, 'mallory', FREE_NS, 'kept', { key })).status).toBe(200);
    for (const i of playground.state.nodes.keys()) await playground.startNode(i, { isReady: false });
    await Promise.all([...playground.state.nodes.keys()].map((i) => playground.waitUntilReady(i)));
    await playground.installHooks();
    // Each observer that has reported names all of it.
    const isNamed = ({ objects, reports }: Finding): boolean =>
      objects.length === 9 && objects.every(({ by }) => reports.every(({ org }) => by.includes(org)));
    const finding = await confirmed('unattributed', isNamed);
    const outage = [0, 1, 2, 3, 4].map((i) => `outage-${i} no-record`);
    expect(finding.objects.map(({ name, reason }) => `${name} ${reason}`).sort()).toEqual(
      ['ghost deleted', 'ghost no-record', 'kept other-content', 'kept other-content', ...outage].sort(),
    );
    // No observer called it repaired before it had checked, and each reports what it checked.
    expect(finding.reports.map(({ holds }) => holds)).toEqual(finding.reports.map(() => true));
    for (const { coverage } of finding.reports) {
      expect(coverage?.compared).toBeGreaterThanOrEqual(9);
      // Nothing was missed: the coverage starts before the nodes stopped.
      expect(coverage?.sinceMs).toBeLessThan(away.openedMs);
    }
    await closed(away, 'REPAIRED');
    expect((await playground.chain(null, ['show', `finding/${finding.id}`])).stdout).toMatch(/watched since 20.*, \d+ objects compared/);
    await ratify(finding);
    await allRepaired();
  }); // prettier-ignore

  test('each object was found within five seconds after it was visible, not counting the commits of this machine', () => {
    const { layout, state: known } = world.playground;
    const delays = known.nodes.flatMap(({ org }) =>
      readFileSync(layout.org(org).log, 'utf8')
        .split('\n')
        .filter((line) => line.includes('"reported a finding"'))
        .map((line) => JSON.parse(line) as { readonly object: string; readonly judgeMs: number; readonly reportMs: number }),
    );
    const objects = [...new Set(delays.map(({ object }) => object))];
    expect(objects.length).toBeGreaterThanOrEqual(10);
    // It is confirmed when two organisations have signed it.
    const confirmedMs = objects.map((object) => {
      const each = delays.filter((delay) => delay.object === object).map(({ judgeMs, reportMs }) => judgeMs + reportMs);
      return each.sort((a, b) => a - b)[1] ?? Infinity;
    });
    expect(Math.max(...confirmedMs)).toBeLessThan(PROMISED_MS);
  }); // prettier-ignore
});
