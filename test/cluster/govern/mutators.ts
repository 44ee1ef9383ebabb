import { describe, expect, test } from 'vitest';
import type { Verification } from '../../../cmd/kubectl-chain/audit/evidence/verification.ts';
import { clusterReports, isWatching } from '../../../cmd/kubectl-chain/installation/gate/observer-reports.ts';
import type { Finding } from '../../../src/modules/findings/types.ts';
import type { MutatorStatus } from '../../../src/types/observing.ts';
import { workloadPolicy } from '../../unit/cmd/policies/workload-policy.ts';
import { proposalIn } from '../harness/committee.ts';
import { allFindings, openFindings } from '../harness/findings.ts';
import { restart, stopAll } from '../harness/killing.ts';
import { MUTATING_POLICY_API } from '../harness/newest-features.ts';
import { asAdmin, call, createNamespace, proposalOf, withImage } from '../harness/objects.ts';
import { until } from '../harness/outage.ts';
import { has } from '../mutations/stage.ts';
import { world } from './shared-playground.ts';

const NS = 'mutated';
const GROUP = 'admissionregistration.k8s.io';
const POLICIES = `/apis/${MUTATING_POLICY_API}/mutatingadmissionpolicies`;
const BINDINGS = `/apis/${MUTATING_POLICY_API}/mutatingadmissionpolicybindings`;
const DEPLOYMENTS = `/apis/apps/v1/namespaces/${NS}/deployments`;
const PODS = `/api/v1/namespaces/${NS}/pods`;
const podSpec = { terminationGracePeriodSeconds: 0, containers: [{ name: 'web', image: 'web:1' }] };
const labels = { app: 'web' };
const web = {
  metadata: { name: 'web' },
  spec: { selector: { matchLabels: labels }, template: { metadata: { labels }, spec: podSpec } },
};
const protect = workloadPolicy(['alpha', 'beta', 'gamma'], [NS]).spec as { readonly match: readonly object[] };

interface Pod {
  readonly metadata: { readonly name: string; readonly uid: string };
}

const sidecar = (name: string): string =>
  `JSONPatch{op: "add", path: "/spec/containers/-", value: Object.spec.containers{name: "${name}", image: "${name}:1"}}`;
const SWAP = 'JSONPatch{op: "replace", path: "/spec/containers/0/image", value: "swap:1"}';

function mutator(name: string, patch: string): readonly [policy: object, binding: object] {
  const head = { apiVersion: MUTATING_POLICY_API, metadata: { name } };
  const matchConstraints = {
    namespaceSelector: { matchLabels: { 'kubernetes.io/metadata.name': NS } },
    resourceRules: [{ apiGroups: [''], apiVersions: ['v1'], operations: ['CREATE'], resources: ['pods'] }],
  };
  const mutations = [{ patchType: 'JSONPatch', jsonPatch: { expression: `[${patch}]` } }];
  return [
    { ...head, kind: 'MutatingAdmissionPolicy', spec: { reinvocationPolicy: 'Never', matchConstraints, mutations } },
    { ...head, kind: 'MutatingAdmissionPolicyBinding', spec: { policyName: name } },
  ];
}

function untilInForce(name: string, isInForce: boolean): Promise<void> {
  return until(`mutator ${name} is in force: ${isInForce}`, async () => {
    const pod = await asAdmin(world.playground, 'POST', `${PODS}?dryRun=All`, {
      metadata: { name: 'tried' },
      spec: podSpec,
    });
    return JSON.stringify(pod['spec']).includes(`${name}:1`) === isInForce;
  });
}

async function install(name: string, patch: string): Promise<void> {
  const [policy, binding] = mutator(name, patch);
  await asAdmin(world.playground, 'POST', POLICIES, policy);
  await asAdmin(world.playground, 'POST', BINDINGS, binding);
  await untilInForce(name, true);
}

async function remove(...names: readonly string[]): Promise<void> {
  for (const name of names)
    for (const path of [BINDINGS, POLICIES]) await asAdmin(world.playground, 'DELETE', `${path}/${name}`);
  for (const name of names) await untilInForce(name, false);
}

const pods = async (): Promise<readonly Pod[]> => (await asAdmin(world.playground, 'GET', PODS))['items'] as Pod[];

function untilObserved(what: string, holds: (status: MutatorStatus) => boolean): Promise<void> {
  return until(`all observers see ${what}`, async () =>
    (await world.committee.reader.statuses()).every(({ status }) =>
      clusterReports(status).some(
        (one) => isWatching(one) && one.observing?.mutators !== undefined && holds(one.observing.mutators),
      ),
    ),
  );
}

/** Waits until all observers have this verdict on the Pod that follows `old`. */
async function nextPod(verdict: 'excused' | 'unexcused', old?: Pod): Promise<Pod> {
  if (old !== undefined) await asAdmin(world.playground, 'DELETE', `${PODS}/${old.metadata.name}`);
  await until('one new Pod', async () => {
    const all = await pods();
    return all.length === 1 && all[0]?.metadata.uid !== old?.metadata.uid;
  });
  const pod = (await pods())[0]!;
  await untilObserved(`an ${verdict} Pod`, (status) => status[verdict].includes(pod.metadata.uid));
  return pod;
}

async function findingOf({ metadata }: Pod): Promise<Finding> {
  const find = async (): Promise<Finding | undefined> =>
    (await openFindings(world.committee.reader)).find(({ objects }) =>
      objects.some(({ uid, by }) => uid === metadata.uid && by.length === 4),
    );
  await until('a finding of all observers', async () => (await find()) !== undefined);
  return (await find())!;
}

async function verified(workload = 'deployment/web', namespace = NS): Promise<Verification> {
  const { stdout } = await world.playground.chain('alice', ['verify', workload, `-n=${namespace}`, '-o=json']);
  return JSON.parse(stdout) as Verification;
}

describe('an unapproved mutator excuses nothing', { timeout: 300_000 }, () => {
  let pod: Pod;

  test('an injector that is older than the policy is adopted', async () => {
    const { playground, committee } = world;
    await createNamespace(playground, NS);
    await install('mesh', sidecar('mesh'));
    await untilObserved('the injector', ({ objects }) => objects.length === 2);
    await committee.enforce(NS, protect);
    await playground.installHooks();
    const create = () => call(playground, 'alice', DEPLOYMENTS, { method: 'POST', body: web });
    await committee.approve(proposalOf(await create()), ['bob', 'carol']);
    expect((await create()).status).toBe(201);
    pod = await nextPod('excused');
    expect(await verified()).toMatchObject({
      outcome: 'MATCH',
      pods: [{ differences: ['added container mesh runs mesh:1'], reason: 'explained by the mutator mesh' }],
    });
  });

  test('a change of last-applied-configuration alone by somebody who is no deployer is refused, and opens no proposal', async () => {
    const before = await world.committee.liveProposals();
    const body = { metadata: { annotations: { 'kubectl.kubernetes.io/last-applied-configuration': '{}' } } };
    const { message } = await call(world.playground, 'admin', `${DEPLOYMENTS}/web`, {
      method: 'PATCH',
      body,
      contentType: 'application/merge-patch+json',
    });
    expect(message).toContain('WEBHOOK_LAST_APPLIED_ALONE');
    expect(await world.committee.liveProposals()).toSatisfy((ids: readonly number[]) =>
      ids.every((id) => before.includes(id)),
    );
  });

  test('a Pod of an earlier revision is named, and is no drift', async () => {
    const { playground } = world;
    const sets = '/apis/apps/v1/namespaces/revisions/statefulsets';
    await createNamespace(playground, 'revisions');
    await asAdmin(playground, 'POST', sets, { ...web, spec: { ...web.spec, updateStrategy: { type: 'OnDelete' } } });
    await until(
      'its Pod',
      async () => (await call(playground, 'admin', '/api/v1/namespaces/revisions/pods/web-0')).status === 200,
    );
    await asAdmin(playground, 'PATCH', `${sets}/web`, withImage('web', 'web:2'));
    await until(
      'the record of the change',
      async () => (await verified('statefulset/web', 'revisions')).pods !== undefined,
    );
    expect(await verified('statefulset/web', 'revisions')).toMatchObject({
      outcome: 'MATCH',
      pods: [{ differences: ['container web runs web:1 instead of web:2'], reason: 'from a different revision' }],
    });
  });

  test('a Pod that its ReplicaSet keeps from an earlier template is no drift', async () => {
    const { playground } = world;
    const sets = '/apis/apps/v1/namespaces/kept/replicasets';
    await createNamespace(playground, 'kept');
    await asAdmin(playground, 'POST', sets, web);
    await until('its Pod', async () => has(1, 'status', 'replicas')(await asAdmin(playground, 'GET', `${sets}/web`)));
    await asAdmin(playground, 'PATCH', `${sets}/web`, withImage('web', 'web:2'));
    await until('the record of the change', async () => (await verified('replicaset/web', 'kept')).pods !== undefined);
    expect((await verified('replicaset/web', 'kept')).pods).toMatchObject([
      { outcome: 'UNPROVEN', reason: expect.stringContaining('from an earlier template') },
    ]);
  });

  test('P4 a swapped image is found while its Pod runs: without the mutator, with a new label, after a restart', async () => {
    const { playground, committee } = world;
    await install('swap', SWAP);
    pod = await nextPod('unexcused', pod);
    const { id, detail } = await findingOf(pod);
    expect(detail).toContain('nobody approved the mutator swap');
    await asAdmin(playground, 'PATCH', `${PODS}/${pod.metadata.name}`, { metadata: { labels: { seen: 'yes' } } });
    await remove('swap');
    await stopAll(playground);
    await restart(playground);
    await untilObserved('the Pod again', ({ unexcused }) => unexcused.includes(pod.metadata.uid));
    expect(await verified()).toMatchObject({
      outcome: 'DRIFT',
      reason: expect.stringContaining(
        `container web runs swap:1 instead of web:1, added container mesh runs mesh:1 (see finding/${id})`,
      ),
    });
    pod = await nextPod('excused', pod);
    await until('the repair', async () => (await openFindings(committee.reader)).length === 0);
  });

  test('one ratification accepts a later injector', async () => {
    const { playground, committee } = world;
    await install('logs', sidecar('logs'));
    pod = await nextPod('unexcused', pod);
    const { id } = await findingOf(pod);
    const { stdout, stderr } = await playground.chain('alice', ['propose', 'ratify', String(id), '--yes']);
    expect(stderr).toMatch(new RegExp(`mutatingadmissionpolic(y|ies.${GROUP}) logs`));
    await committee.approve(proposalIn(stdout), ['alice', 'bob', 'carol'], 'EXECUTED');
    await untilObserved('its approval', ({ objects }) =>
      objects.every(({ unapprovedIn }) => unapprovedIn.length === 0),
    );
  });

  test('a voted injector excuses its Pods, which may outlive it', async () => {
    const { playground, committee } = world;
    const mutators = {
      operations: ['CREATE', 'UPDATE'],
      resources: [{ group: GROUP, resource: 'mutating*' }],
      names: ['vault'],
    };
    await committee.enforce(NS, { ...protect, match: [...protect.match, mutators] });
    await playground.installHooks();
    const stdin = JSON.stringify({ apiVersion: 'v1', kind: 'List', items: mutator('vault', sidecar('vault')) });
    const { stdout } = await playground.chain('alice', ['propose', 'change', '-f=-', '--yes'], { stdin });
    await committee.approve(proposalIn(stdout), ['bob', 'carol']);
    await install('vault', sidecar('vault'));
    pod = await nextPod('excused', pod);
    await remove('mesh', 'logs', 'vault');
    expect(await verified()).toMatchObject({ outcome: 'MATCH', reason: expect.stringContaining('vault:1') });
    const found = (await allFindings(committee.reader)).filter(({ kind }) => kind === 'unattributed');
    expect(found.map(({ state }) => state)).toEqual(['REPAIRED', 'RATIFIED']);
  });
});
