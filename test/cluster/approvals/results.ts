import { setTimeout as sleep } from 'node:timers/promises';
import { beforeAll, describe, expect, test } from 'vitest';
import type { CommandResult } from '../../../tools/playground/run-command.ts';
import { proposalIn } from '../harness/committee.ts';
import { asAdmin, call, createNamespace, imageOf, proposalOf, withImage, type ApiResult } from '../harness/objects.ts';
import { plugin, world } from './shared-playground.ts';

const NS = 'result-shop';
const TIMEOUT_MS = 240_000;

/** Two votes for every change there, except those of the administrator, who changes things behind the tools' backs. */
const POLICY = {
  clusters: ['*'],
  match: [{ operations: ['CREATE', 'UPDATE', 'DELETE'], namespaces: ['result-*'] }],
  exclude: [{ users: ['admin'] }],
  require: { approvals: 2, requiredOrgs: [], veto: [], excludeAuthor: 'org' },
  binding: 'result',
  deadlines: { voting: '24h', execution: '1h' },
};
const run = (args: readonly string[], stdin?: string): Promise<CommandResult> =>
  world.playground.kubectl('alice', [...args, `--namespace=${NS}`], stdin === undefined ? {} : { stdin });

const deployment = (image: string): string =>
  JSON.stringify({
    apiVersion: 'apps/v1',
    kind: 'Deployment',
    metadata: { name: 'web' },
    spec: {
      selector: { matchLabels: { app: 'web' } },
      template: { metadata: { labels: { app: 'web' } }, spec: { containers: [{ name: 'web', image }] } },
    },
  });
const service = JSON.stringify({
  apiVersion: 'v1',
  kind: 'Service',
  metadata: { name: 'web' },
  spec: { type: 'NodePort', selector: { app: 'web' }, ports: [{ port: 80 }] },
});

/** Refused once, approved, and then admitted with the same command. */
async function approved(args: readonly string[], stdin?: string): Promise<number> {
  const refused = await run(args, stdin);
  expect(refused.code, refused.stdout).toBe(1);
  const id = proposalIn(refused.stderr);
  await world.committee.approve(id, ['bob', 'carol']);
  await passes(args, stdin);
  return id;
}

async function passes(args: readonly string[], stdin?: string): Promise<void> {
  const { code, stderr } = await run(args, stdin);
  expect(code, stderr).toBe(0);
}

async function refused(args: readonly string[], stdin?: string): Promise<void> {
  const { code, stderr } = await run(args, stdin);
  expect([code, stderr]).toEqual([1, expect.stringContaining('proposal/') as string]);
}

/** To check what it sends, kubectl would read the description of the API each time, which takes half of its processor time. */
const clientSide = ['apply', '--filename=-', '--validate=false'];
const serverSide = ['apply', '--filename=-', '--server-side', '--force-conflicts', '--field-manager=a-tool'];

const DEPLOYMENTS = `/apis/apps/v1/namespaces/${NS}/deployments`;
const WEB = `${DEPLOYMENTS}/web`;
const admin = (method: Parameters<typeof asAdmin>[1], path: string, body?: object): Promise<unknown> =>
  asAdmin(world.playground, method, `${path}?fieldManager=admin`, body);
const labelWeb = (drift: string | null): Promise<unknown> => admin('PATCH', WEB, { metadata: { labels: { drift } } });

/** A request without kubectl, for tests in which the tool does not matter. */
type Ask = () => Promise<ApiResult>;

const ask =
  (method: string, path: string, body: object, user = 'alice'): Ask =>
  () => {
    const contentType = method === 'PATCH' ? 'application/strategic-merge-patch+json' : 'application/json';
    return call(world.playground, user, path, { method, contentType, body });
  };
const apply =
  (path: string, body: object, user = 'alice'): Ask =>
  () => {
    const init = { method: 'PATCH', contentType: 'application/apply-patch+yaml', body };
    return call(world.playground, user, `${path}?fieldManager=a-tool&force=true`, init);
  };

async function isAdmitted(request: Ask): Promise<void> {
  const { status, message } = await request();
  expect(status, message).toBeLessThan(300);
}

/** Returns the proposal that the refusal names. */
async function needsVotes(request: Ask): Promise<number> {
  const answer = await request();
  expect([answer.status, answer.message]).toEqual([403, expect.stringContaining('proposal/') as string]);
  return proposalOf(answer);
}

/** Refused, voted on, and not asked for. */
async function voted(request: Ask, voters: readonly string[] = ['bob', 'carol']): Promise<void> {
  await world.committee.approve(await needsVotes(request), voters);
}

async function stored(request: Ask, voters?: readonly string[]): Promise<void> {
  await voted(request, voters);
  await isAdmitted(request);
}

/** A hook may run again for this time. */
const EXECUTION_S = 20;
const JOBS = '/apis/batch/v1/namespaces/jobs/jobs';
const createJob = ask('POST', JOBS, {
  metadata: { name: 'migrate', annotations: { 'helm.sh/hook': 'pre-upgrade' } },
  spec: { template: { spec: { restartPolicy: 'Never', containers: [{ name: 'migrate', image: 'busybox' }] } } },
});
let ranMs = 0;

describe('P1 approval of a result', () => {
  beforeAll(async () => {
    const { playground, committee } = world;
    await createNamespace(playground, NS, 'admin');
    await committee.enforce('results', POLICY);

    // The other tests run until the approval of this Job has ended.
    await createNamespace(playground, 'jobs', 'admin');
    const match = [{ ...POLICY.match[0], namespaces: ['jobs'] }];
    const deadlines = { voting: '24h', execution: `${EXECUTION_S}s` };
    await committee.enforce('jobs', { ...POLICY, match, deadlines });
    await stored(createJob);
    await admin('DELETE', `${JOBS}/migrate`, { propagationPolicy: 'Background' });
    ranMs = performance.now();
  });

  test('any tool can restore a result that was approved once, and nothing else', { timeout: TIMEOUT_MS }, async () => {
    const first = await approved(clientSide, deployment('nginx:1'));
    await approved(clientSide, service);

    // A user who needs no votes changes and deletes it, and each tool restores it in its own way.
    for (const args of [clientSide, serverSide]) {
      await admin('PATCH', WEB, withImage('web', 'nginx:broken'));
      await passes(args, deployment('nginx:1'));
      expect(await imageOf(world.playground, NS, 'web')).toBe('nginx:1');
      await admin('DELETE', WEB);
      await admin('DELETE', `/api/v1/namespaces/${NS}/services/web`);
      await passes(args, deployment('nginx:1'));
      await passes(args, service);
    }
    const verdict = async (): Promise<string> =>
      (await plugin('alice', ['verify', 'deployment/web', `--namespace=${NS}`])).stdout;
    expect(await verdict()).toContain(` as approved by proposal/${first}`);
    await labelWeb('yes');
    expect(await verdict()).toContain(`not as approved by proposal/${first}: admin changed it without votes`);
    // The object was last created on the server side, so this would add only kubectl's annotation.
    expect((await run(clientSide, deployment('nginx:1'))).stderr).toContain('WEBHOOK_LAST_APPLIED_ALONE');
    await labelWeb(null);
    // The number of replicas that an autoscaler wants is not a difference.
    await admin('PATCH', `${WEB}/scale`, { spec: { replicas: 7 } });
    await labelWeb('yes');
    await passes(['label', 'deployment/web', 'drift-']);

    await refused(['set', 'image', 'deployment/web', 'web=nginx:evil']);
    await refused(['label', 'deployment/web', 'app=other', '--overwrite']);
    await refused(['patch', 'deployment/web', '--patch={"metadata":{"finalizers":["example.com/hold"]}}']);
    await refused(['patch', 'service/web', '--type=merge', '--patch={"spec":{"externalIPs":["10.9.9.9"]}}']);

    // After a failed release, its deployer can go back immediately, and nobody else.
    const second = await approved(['set', 'image', 'deployment/web', 'web=nginx:2']);
    expect(second).toBeGreaterThan(first);
    await needsVotes(ask('PATCH', WEB, withImage('web', 'nginx:1'), 'carol'));
    await passes(['set', 'image', 'deployment/web', 'web=nginx:1']);
    await passes(serverSide, deployment('nginx:2'));

    // An object that was deleted by vote stays deleted.
    await approved(['delete', 'deployment/web', '--wait=false']);
    await refused(clientSide, deployment('nginx:2'));
  });

  test('the requests of one apply are one proposal and one vote', { timeout: TIMEOUT_MS }, async () => {
    const settings = Array.from({ length: 10 }, (_, i) => ({
      apiVersion: 'v1',
      kind: 'ConfigMap',
      metadata: { name: `settings-${i}` },
      data: { number: `${i}` },
    }));
    const role = {
      apiVersion: 'rbac.authorization.k8s.io/v1',
      kind: 'Role',
      metadata: { name: 'reader' },
      rules: [{ apiGroups: [''], resources: ['configmaps'], verbs: ['get'] }],
    };
    const hook = {
      apiVersion: 'batch/v1',
      kind: 'Job',
      metadata: { name: 'migrate', annotations: { 'helm.sh/hook': 'pre-upgrade' } },
      spec: { template: { spec: { restartPolicy: 'Never', containers: [{ name: 'migrate', image: 'busybox' }] } } },
    };
    const job = { ...hook, metadata: { name: 'ended' } };
    const release = JSON.stringify({ apiVersion: 'v1', kind: 'List', items: [...settings, role, hook, job] });
    const id = await approved(clientSide, release);
    const shown = await plugin('bob', ['show', `proposal/${id}`, '-o=json']);
    const { changes } = JSON.parse(shown.stdout) as { changes: readonly unknown[] };
    expect(changes.filter((change) => JSON.stringify(change).includes('settings-'))).toHaveLength(settings.length);

    // A hook is deleted and run again while the release may take.
    await passes(['delete', 'job/migrate', '--wait=false']);
    await passes(clientSide, release);
    // Like the controller that removes finished Jobs.
    await admin('DELETE', `/apis/batch/v1/namespaces/${NS}/jobs/ended`, { propagationPolicy: 'Background' });
    // A Job that is no hook runs once.
    await refused(clientSide, JSON.stringify(job));
  });

  test('the approval of a restart admits one restart, at any time', { timeout: TIMEOUT_MS }, async () => {
    await approved(clientSide, deployment('nginx:3'));
    const id = await approved(['rollout', 'restart', 'deployment/web']);
    // Until an observer reports the restart as stored, its approval also serves retries, which look like any restart.
    await world.committee.until(id, ({ changes }) => changes[0]?.state === 'EXECUTED');
    await passes(clientSide, deployment('nginx:3'));
    // As `rollout restart` does, which refuses by itself to do it twice within a second.
    const annotations = { 'kubectl.kubernetes.io/restartedAt': '2040-01-01T00:00:00Z' };
    const restart = { spec: { template: { metadata: { annotations } } } };
    await refused(['patch', 'deployment/web', `--patch=${JSON.stringify(restart)}`]);
  });

  describe('an approval does not extend', { timeout: TIMEOUT_MS }, () => {
    const manifest = (name: string, container: object = {}, more: object = {}): object => ({
      apiVersion: 'apps/v1',
      kind: 'Deployment',
      metadata: { name, ...more },
      spec: {
        selector: { matchLabels: { app: name } },
        template: {
          metadata: { labels: { app: name } },
          spec: { containers: [{ name: 'main', image: 'nginx:1', args: ['a', 'b'], ...container }] },
        },
      },
    });
    const workload = (name: string, container?: object, more?: object): Ask =>
      apply(`${DEPLOYMENTS}/${name}`, manifest(name, container, more));

    test('to a part of the change', async () => {
      await stored(workload('half'));
      const both = workload('half', { image: 'nginx:2', env: [{ name: 'SAFE', value: 'yes' }] });
      await voted(both);
      await needsVotes(workload('half', { image: 'nginx:2' }));
      await isAdmitted(both);
    });

    test('to the same arguments in another order', async () => {
      await stored(workload('order'));
      await needsVotes(workload('order', { args: ['b', 'a'] }));
    });

    test('to an added owner reference', async () => {
      await stored(workload('owned'));
      const owner = { apiVersion: 'v1', kind: 'ConfigMap', name: 'kube-root-ca.crt', uid: 'b5a9ec2e' };
      await needsVotes(workload('owned', {}, { ownerReferences: [owner] }));
    });

    test('to a subresource', async () => {
      await stored(workload('scaled'));
      await needsVotes(ask('PATCH', `${DEPLOYMENTS}/scaled/scale`, { spec: { replicas: 900 } }));
      await needsVotes(ask('PATCH', `${DEPLOYMENTS}/scaled/status`, { status: { replicas: 9 } }));
    });

    test('to another version of the API, with other fields for the same setting', async () => {
      const scalers = (version: string): string =>
        `/apis/autoscaling/${version}/namespaces/${NS}/horizontalpodautoscalers`;
      const scaler = (target: object): object => ({
        metadata: { name: 'web' },
        spec: { maxReplicas: 3, scaleTargetRef: { apiVersion: 'apps/v1', kind: 'Deployment', name: 'web' }, ...target },
      });
      const averageUtilization = 50;
      const cpu = { type: 'Resource', resource: { name: 'cpu', target: { type: 'Utilization', averageUtilization } } };
      await stored(ask('POST', scalers('v2'), scaler({ metrics: [cpu] })));
      await needsVotes(ask('PUT', `${scalers('v1')}/web`, scaler({ targetCPUUtilizationPercentage: 90 })));
    });

    test('to the release before the last one', async () => {
      for (const tag of ['1', '2', '3']) await stored(workload('older', { image: `nginx:${tag}` }));
      await needsVotes(workload('older', { image: 'nginx:1' }));
    });

    test('to another object of that name', async () => {
      const configMaps = `/api/v1/namespaces/${NS}/configmaps`;
      const settings = { metadata: { name: 'settings' }, data: { colour: 'blue' } };
      await admin('POST', configMaps, settings);
      const removal = ask('DELETE', `${configMaps}/settings`, { propagationPolicy: 'Background' });
      await voted(removal);
      await admin('DELETE', `${configMaps}/settings`);
      await admin('POST', configMaps, settings);
      await needsVotes(removal);
    });

    test('over a voted fix that its voters did not see', async () => {
      await stored(workload('fixed'));
      const next = workload('fixed', { image: 'nginx:2' });
      await voted(next);
      await stored(workload('fixed', { image: 'nginx:1-fixed' }));
      await needsVotes(next);
    });

    test('over a hotfix that a policy with another binding approved', async () => {
      await world.committee.enforce('hotfix', {
        ...POLICY,
        match: [{ ...POLICY.match[0], users: ['dave'] }],
        binding: 'diff',
      });
      await stored(workload('hot'));
      await stored(ask('PATCH', `${DEPLOYMENTS}/hot`, withImage('main', 'nginx:1-fixed'), 'dave'), ['alice', 'bob']);
      await needsVotes(workload('hot'));
    });

    test('to a namespace that was deleted and created again', async () => {
      const { playground } = world;
      const namespace = 'result-again';
      const path = `/apis/apps/v1/namespaces/${namespace}/deployments/again`;
      const create = apply(path, manifest('again'));
      await createNamespace(playground, namespace, 'admin');
      await stored(create);

      await admin('DELETE', path);
      await isAdmitted(create);
      await admin('DELETE', path);
      await admin('DELETE', `/api/v1/namespaces/${namespace}`);
      // Here is no controller that would do it.
      const bare = { apiVersion: 'v1', kind: 'Namespace', metadata: { name: namespace }, spec: { finalizers: [] } };
      await admin('PUT', `/api/v1/namespaces/${namespace}/finalize`, bare);
      await createNamespace(playground, namespace, 'admin');
      await needsVotes(create);
    });

    test('to a policy that requires more votes since; other edits of the policy keep it valid', async () => {
      const { committee } = world;
      const own = { ...POLICY, match: [{ ...POLICY.match[0], names: ['edited'] }] };
      await committee.enforce('edited', own);
      await stored(workload('edited'));
      const drift = (): Promise<unknown> => admin('PATCH', `${DEPLOYMENTS}/edited`, withImage('main', 'nginx:drift'));
      await drift();
      await committee.enforce('edited', { ...own, deadlines: { voting: '12h', execution: '1h' } });
      await isAdmitted(workload('edited'));
      await drift();
      await committee.enforce('edited', { ...own, require: { ...own.require, approvals: 3 } });
      await needsVotes(apply(`${DEPLOYMENTS}/edited`, manifest('edited'), 'bob'));
    });

    test('to a hook that runs again long after its release', async () => {
      await sleep(Math.max(0, 1_000 * (EXECUTION_S + 1) - (performance.now() - ranMs)));
      await needsVotes(createJob);
    });
  });
});
