import { setTimeout as sleep } from 'node:timers/promises';
import { beforeAll, describe, expect, test } from 'vitest';
import type { CommandResult } from '../playground/run-command.ts';
import { proposalIn } from './committee.ts';
import { createNamespace } from './objects.ts';
import { world } from './shared-playground.ts';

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
const run = (user: string, args: readonly string[], stdin?: string): Promise<CommandResult> =>
  world.playground.kubectl(user, [...args, `--namespace=${NS}`], stdin === undefined ? {} : { stdin });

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
  const refused = await run('alice', args, stdin);
  expect(refused.code, refused.stdout).toBe(1);
  const id = proposalIn(refused.stderr);
  await world.committee.approve(id, ['bob', 'carol']);
  await passes(args, stdin);
  return id;
}

async function passes(args: readonly string[], stdin?: string, user = 'alice'): Promise<void> {
  const { code, stderr } = await run(user, args, stdin);
  expect(code, stderr).toBe(0);
}

async function refused(args: readonly string[], stdin?: string): Promise<void> {
  const { code, stderr } = await run('alice', args, stdin);
  expect([code, stderr]).toEqual([1, expect.stringContaining('proposal/') as string]);
}

/** To check what it sends, kubectl would read the description of the API each time, which takes half of its processor time. */
const clientSide = ['apply', '--filename=-', '--validate=false'];
const serverSide = ['apply', '--filename=-', '--server-side', '--force-conflicts', '--field-manager=a-tool'];
const image = async (): Promise<string> =>
  (await run('admin', ['get', 'deployment/web', '-o=jsonpath={.spec.template.spec.containers[0].image}'])).stdout;

/** A quota in this namespace stops a change after its admission. */
const FULL = 'result-full';
const createLimited = (): Promise<CommandResult> =>
  world.playground.kubectl('alice', ['create', 'configmap', 'limited', '--from-literal=a=1', `--namespace=${FULL}`]);
const inFull = async (...args: readonly string[]): Promise<void> => {
  expect(await world.playground.kubectl('admin', [...args, `--namespace=${FULL}`])).toMatchObject({ code: 0 });
};

describe('P1 approval of a result', () => {
  beforeAll(async () => {
    const { playground, committee } = world;
    await createNamespace(playground, NS, 'admin');
    await committee.enforce('results', POLICY);
  });

  test('a quota can stop an approved change after its admission', { timeout: TIMEOUT_MS }, async () => {
    await createNamespace(world.playground, FULL, 'admin');
    await world.committee.approve(proposalIn((await createLimited()).stderr), ['bob', 'carol']);
    expect(await createLimited()).toMatchObject({ code: 0 });
    await inFull('delete', 'configmap', 'limited');
    await inFull('create', 'quota', 'full', '--hard=count/configmaps=0');
    // Without a controller that counts, the API server waits for the status of the quota.
    const status = { status: { hard: { 'count/configmaps': '0' }, used: { 'count/configmaps': '0' } } };
    await inFull('patch', 'quota/full', '--subresource=status', '--type=merge', `--patch=${JSON.stringify(status)}`);
    // The API server sees the status a moment later.
    const other = ['create', 'configmap', 'other', '--dry-run=server', `--namespace=${FULL}`];
    const refusal = async (): Promise<string> => (await world.playground.kubectl('admin', other)).stderr;
    await expect.poll(refusal, { timeout: 30_000, interval: 500 }).toContain('exceeded quota');
    const stopped = await createLimited();
    expect([stopped.code, stopped.stderr]).toEqual([1, expect.stringContaining('exceeded quota') as string]);
  });

  test('any tool can restore a result that was approved once, and nothing else', { timeout: TIMEOUT_MS }, async () => {
    const first = await approved(clientSide, deployment('nginx:1'));
    await approved(clientSide, service);

    // A user who needs no votes changes and deletes it, and each tool restores it in its own way.
    for (const args of [clientSide, serverSide]) {
      await passes(['set', 'image', 'deployment/web', 'web=nginx:broken'], undefined, 'admin');
      await passes(args, deployment('nginx:1'));
      expect(await image()).toBe('nginx:1');
      await passes(['delete', 'deployment/web', 'service/web'], undefined, 'admin');
      await passes(args, deployment('nginx:1'));
      await passes(args, service);
    }
    const verdict = async (): Promise<string> =>
      (await world.playground.chain('alice', ['verify', 'deployment/web', `--namespace=${NS}`])).stdout;
    expect(await verdict()).toContain(` as approved by proposal/${first}`);
    await passes(['label', 'deployment/web', 'drift=yes'], undefined, 'admin');
    expect(await verdict()).toContain(`not as approved by proposal/${first}: admin changed it without votes`);
    await passes(clientSide, deployment('nginx:1'));
    await passes(['label', 'deployment/web', 'drift-'], undefined, 'admin');
    // The number of replicas that an autoscaler wants is not a difference.
    await passes(['scale', 'deployment/web', '--replicas=7'], undefined, 'admin');
    await passes(['label', 'deployment/web', 'drift=yes'], undefined, 'admin');
    await passes(['label', 'deployment/web', 'drift-']);

    await refused(['set', 'image', 'deployment/web', 'web=nginx:evil']);
    await refused(['label', 'deployment/web', 'app=other', '--overwrite']);
    await refused(['patch', 'deployment/web', '--patch={"metadata":{"finalizers":["example.com/hold"]}}']);
    await refused(['patch', 'service/web', '--type=merge', '--patch={"spec":{"externalIPs":["10.9.9.9"]}}']);

    // After a failed release, going back is possible immediately.
    const second = await approved(['set', 'image', 'deployment/web', 'web=nginx:2']);
    expect(second).toBeGreaterThan(first);
    await passes(['set', 'image', 'deployment/web', 'web=nginx:1']);
    await passes(serverSide, deployment('nginx:2'));

    // An object that was deleted by vote stays deleted.
    await approved(['delete', 'deployment/web', '--wait=false']);
    await refused(clientSide, deployment('nginx:2'));
  });

  test('what one tool asks for in one go is one proposal and one vote', { timeout: TIMEOUT_MS }, async () => {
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
    const shown = await world.playground.chain('bob', ['show', `proposal/${id}`, '-o=json']);
    const { changes } = JSON.parse(shown.stdout) as { changes: readonly unknown[] };
    expect(changes.filter((change) => JSON.stringify(change).includes('settings-'))).toHaveLength(settings.length);

    // A hook is deleted and run again while the release may take.
    await passes(['delete', 'job/migrate', '--wait=false']);
    await passes(clientSide, release);
    // Like the controller that removes finished Jobs.
    await passes(['delete', 'job/ended'], undefined, 'admin');
    await passes(clientSide, release);
  });

  test('a restart is approved for whenever it is done', { timeout: TIMEOUT_MS }, async () => {
    await approved(clientSide, deployment('nginx:3'));
    await approved(['rollout', 'restart', 'deployment/web']);
    await passes(clientSide, deployment('nginx:3'));
    // As `rollout restart` does, which refuses by itself to do it twice within a second.
    const annotations = { 'kubectl.kubernetes.io/restartedAt': '2040-01-01T00:00:00Z' };
    const restart = { spec: { template: { metadata: { annotations } } } };
    await refused(['patch', 'deployment/web', `--patch=${JSON.stringify(restart)}`]);
  });

  describe('an approval cannot be stretched', { timeout: TIMEOUT_MS }, () => {
    const workload = (name: string, container: object, more: object = {}): string =>
      JSON.stringify({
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
    /** Refused, voted on, and not asked for. */
    async function voted(args: readonly string[], stdin?: string): Promise<number> {
      const id = proposalIn((await run('alice', args, stdin)).stderr);
      await world.committee.approve(id, ['bob', 'carol']);
      return id;
    }

    /** An approval is valid for this time. */
    const EXECUTION_S = 20;
    const createJob = (): Promise<CommandResult> =>
      world.playground.kubectl('alice', ['create', 'job', 'migrate', '--image=busybox', '--namespace=jobs']);
    let ranMs = 0;

    // The other tests run until the approval of this Job has ended.
    beforeAll(async () => {
      const { playground, committee } = world;
      await createNamespace(playground, 'jobs', 'admin');
      const match = [{ ...POLICY.match[0], namespaces: ['jobs'] }];
      const deadlines = { voting: '24h', execution: `${EXECUTION_S}s` };
      await committee.enforce('jobs', { ...POLICY, match, deadlines });
      await committee.approve(proposalIn((await createJob()).stderr), ['bob', 'carol']);
      expect(await createJob()).toMatchObject({ code: 0 });
      const remove = ['delete', 'job/migrate', '--namespace=jobs'];
      expect(await playground.kubectl('admin', remove)).toMatchObject({ code: 0 });
      ranMs = performance.now();
    });

    test('to half of it', async () => {
      await approved(clientSide, workload('half', {}));
      const both = { image: 'nginx:2', env: [{ name: 'SAFE', value: 'yes' }] };
      await voted(clientSide, workload('half', both));
      await refused(clientSide, workload('half', { image: 'nginx:2' }));
      await passes(clientSide, workload('half', both));
    });

    test('to the same things in another order', async () => {
      await approved(clientSide, workload('order', {}));
      await refused(clientSide, workload('order', { args: ['b', 'a'] }));
    });

    test('to an owner, whose deletion would take the object along', async () => {
      await approved(clientSide, workload('owned', {}));
      const owner = { apiVersion: 'v1', kind: 'ConfigMap', name: 'kube-root-ca.crt', uid: 'b5a9ec2e' };
      await refused(clientSide, workload('owned', {}, { ownerReferences: [owner] }));
    });

    test('to a subresource', async () => {
      await approved(clientSide, workload('scaled', {}));
      await refused(['scale', 'deployment/scaled', '--replicas=900']);
      await refused([
        'patch',
        'deployment/scaled',
        '--subresource=status',
        '--type=merge',
        '--patch={"status":{"replicas":9}}',
      ]);
    });

    test('to another version of the API, which says the same in other fields', async () => {
      const scaler = (apiVersion: string, target: object): string =>
        JSON.stringify({
          apiVersion,
          kind: 'HorizontalPodAutoscaler',
          metadata: { name: 'web' },
          spec: {
            maxReplicas: 3,
            scaleTargetRef: { apiVersion: 'apps/v1', kind: 'Deployment', name: 'web' },
            ...target,
          },
        });
      const averageUtilization = 50;
      const cpu = { type: 'Resource', resource: { name: 'cpu', target: { type: 'Utilization', averageUtilization } } };
      await approved(clientSide, scaler('autoscaling/v2', { metrics: [cpu] }));
      await refused(['replace', '--filename=-'], scaler('autoscaling/v1', { targetCPUUtilizationPercentage: 90 }));
    });

    test('to the release before the last one', async () => {
      for (const tag of ['1', '2', '3']) await approved(clientSide, workload('older', { image: `nginx:${tag}` }));
      await refused(clientSide, workload('older', { image: 'nginx:1' }));
    });

    test('to another object of that name', async () => {
      const settings = ['create', 'configmap', 'settings', '--from-literal=colour=blue'];
      await passes(settings, undefined, 'admin');
      const removal = ['delete', 'configmap', 'settings'];
      await voted(removal);
      await passes(removal, undefined, 'admin');
      await passes(settings, undefined, 'admin');
      await refused(removal);
    });

    test('over a fix that its voters did not see', async () => {
      await approved(clientSide, workload('fixed', {}));
      const next = workload('fixed', { image: 'nginx:2' });
      const id = proposalIn((await run('alice', clientSide, next)).stderr);
      await passes(['set', 'image', 'deployment/fixed', 'main=nginx:1-fixed'], undefined, 'admin');
      await world.committee.approve(id, ['bob', 'carol']);
      await refused(clientSide, next);
    });

    test('over a hotfix that a policy with another binding approved', async () => {
      await world.committee.enforce('hotfix', {
        ...POLICY,
        match: [{ ...POLICY.match[0], users: ['dave'] }],
        binding: 'diff',
      });
      await approved(clientSide, workload('hot', {}));
      const hotfix = ['set', 'image', 'deployment/hot', 'main=nginx:1-fixed'];
      const id = proposalIn((await run('dave', hotfix)).stderr);
      await world.committee.approve(id, ['alice', 'bob']);
      await passes(hotfix, undefined, 'dave');
      await refused(clientSide, workload('hot', {}));
    });

    test('to a namespace that was deleted and created again', async () => {
      const { playground } = world;
      const namespace = 'result-again';
      const admin = async (args: readonly string[], stdin?: string): Promise<void> => {
        const options = stdin === undefined ? {} : { stdin };
        expect(await playground.kubectl('admin', args, options)).toMatchObject({ code: 0 });
      };
      const object = workload('again', {}, { namespace });
      const apply = (): Promise<CommandResult> => playground.kubectl('alice', clientSide, { stdin: object });
      await createNamespace(playground, namespace, 'admin');
      await world.committee.approve(proposalIn((await apply()).stderr), ['bob', 'carol']);
      expect(await apply()).toMatchObject({ code: 0 });

      await admin(['delete', 'deployment/again', `--namespace=${namespace}`]);
      expect(await apply()).toMatchObject({ code: 0 });
      await admin(['delete', 'deployment/again', `--namespace=${namespace}`]);
      await admin(['delete', 'namespace', namespace, '--wait=false']);
      // Here is no controller that would do it.
      const bare = { apiVersion: 'v1', kind: 'Namespace', metadata: { name: namespace }, spec: { finalizers: [] } };
      const finalize = `/api/v1/namespaces/${namespace}/finalize`;
      await admin(['replace', `--raw=${finalize}`, '--filename=-'], JSON.stringify(bare));
      await createNamespace(playground, namespace, 'admin');
      expect(proposalIn((await apply()).stderr)).toBeGreaterThan(0);
    });

    test('to a Job that runs again long after its release', async () => {
      await sleep(Math.max(0, 1_000 * (EXECUTION_S + 1) - (performance.now() - ranMs)));
      expect(proposalIn((await createJob()).stderr)).toBeGreaterThan(0);
    });

    test('to a policy that has asked for more since, and only to that', async () => {
      const { committee } = world;
      const own = { ...POLICY, match: [{ ...POLICY.match[0], names: ['edited'] }] };
      await committee.enforce('edited', own);
      await approved(clientSide, workload('edited', {}));
      const drift = ['set', 'image', 'deployment/edited', 'main=nginx:drift'];
      await passes(drift, undefined, 'admin');
      await committee.enforce('edited', { ...own, deadlines: { voting: '12h', execution: '1h' } });
      await passes(clientSide, workload('edited', {}));
      await passes(drift, undefined, 'admin');
      await committee.enforce('edited', { ...own, require: { ...own.require, approvals: 3 } });
      expect((await run('bob', clientSide, workload('edited', {}))).stderr).toContain('proposal/');
    });

    test('by a node that attests the approved object and was asked for another one', async () => {
      const { playground } = world;
      const settings = (value: string): string =>
        JSON.stringify({ apiVersion: 'v1', kind: 'ConfigMap', metadata: { name: 'swapped' }, data: { key: value } });
      await approved(clientSide, settings('approved'));
      const [liar, other] = [0, 1];
      await playground.stopNode(liar);
      await playground.startNode(liar, { nodeArgs: ['--import', import.meta.resolve('./patches/attest-other.ts')] });
      // The failover uses the node that answers: without the other one of its hook it is the liar.
      await playground.stopNode(other);
      await playground.waitUntilHooked();
      expect((await run('alice', clientSide, settings('something else'))).code).toBe(1);
      const value = await run('admin', ['get', 'configmap/swapped', '-o=jsonpath={.data.key}']);
      expect(value.stdout).toBe('approved');
      await playground.stopNode(liar);
      for (const node of [liar, other]) await playground.startNode(node);
      await playground.waitUntilHooked();
    });
  });

  // Last, because observers report it after a minute.
  test('the change that the quota stopped did not happen', { timeout: TIMEOUT_MS }, async () => {
    // The request that was approved earlier and is admitted again has no reservation, and is reported nevertheless.
    const audit = [
      'audit',
      'configmap/limited',
      `--namespace=${FULL}`,
      '--persisted=no',
      '-o=jsonpath={.items[*].decision}',
    ];
    const unstored = async (): Promise<string> => {
      const { code, stdout, stderr } = await world.playground.kubectl('bob', ['chain', ...audit]);
      expect(code, stderr).toBe(0);
      return stdout;
    };
    await expect.poll(unstored, { timeout: 150_000, interval: 3_000 }).toContain('ADMITTED');
    await inFull('delete', 'quota', 'full');
    expect(await createLimited()).toMatchObject({ code: 0 });
  });
});
