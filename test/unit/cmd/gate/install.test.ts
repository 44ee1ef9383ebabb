import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { beforeEach, describe, expect, test } from 'vitest';
import { untilServed } from '../../../../cmd/kubectl-chain/installation/gate/founded-gate.ts';
import { FakeNode, FakeTransport } from '../../client/fake-node.ts';
import { cleanUp, keyFile, newWorld, pin, terminalOf, type World } from '../fake-terminal.ts';
import { newChain } from '../chain-fixtures.ts';

cleanUp();
const made = newChain({ hooks: 2 });
const endpoint = 'https://a.example';
const hooks = ['--hook', 'hook-0=https://192.0.2.1:8443/admit', '--hook=hook-1=https://192.0.2.2:8443/admit'];
let world: World;
let applied: { args: readonly string[]; stdin: string | undefined }[];
let ca: string;
/** Objects of the cluster, by path. */
let there: Map<string, object>;

function asked(path: string): { code: number; stdout: Buffer; stderr: string } {
  const found = there.get(path);
  return found === undefined
    ? { code: 1, stdout: Buffer.from(''), stderr: 'Error from server (NotFound)' }
    : { code: 0, stdout: Buffer.from(JSON.stringify(found)), stderr: '' };
}

/** Lets the probe succeed; test/cluster/install.test.ts tests it. */
function probing(): (args: readonly string[], stdin?: string) => ReturnType<typeof asked> {
  let exists = false;
  return (args, stdin = '') => {
    const [, name = '', label] = /"name":"([^"]*)","labels":\{"kubectl-chain.dev\/probe":"([^"]*)"/.exec(stdin) ?? [];
    if (label === undefined) exists = args.includes('create');
    const hook = name.replace('kubectl-chain-canary-', '');
    const code = exists && label !== undefined && hook !== 'record' ? 1 : 0;
    return {
      code,
      stdout: Buffer.from(''),
      stderr: `${label}.probe.kubectl-chain.dev: canary answered by the hook ${hook}:`,
    };
  };
}

beforeEach(() => {
  world = newWorld();
  world.transport = new FakeTransport().add(endpoint, made.node);
  world.nowMs = () => made.chain.nowMs;
  pin(world, made.chain, [endpoint]);
  applied = [];
  there = new Map();
  const probe = probing();
  world.kubectl = (args, stdin) => {
    if ([...args, stdin].join().includes('kubectl-chain-probe-')) return probe(args, stdin);
    if (args.includes('--raw')) return asked(args.at(-1) ?? '');
    applied.push({ args, stdin });
    return { code: 0, stdout: Buffer.from('done\n'), stderr: '' };
  };
  ca = join(world.home, 'ca.crt');
  writeFileSync(ca, '-----BEGIN CERTIFICATE-----\nQUJD\n-----END CERTIFICATE-----\n');
});

describe('install', () => {
  test('after init, waits for a node that is ready but has not reached a quorum', async () => {
    const node = new FakeNode(made.chain);
    let polls = 0;
    node.status = () => ({ ...made.node.status(), quorumReachable: polls === 2 });
    world.transport = new FakeTransport().add(endpoint, node);
    world.onSleep = () => polls++;
    const written = { out: '', err: '' };
    await untilServed(terminalOf(world, written), {}, { namespace: 'chain', hook: [], webhookCa: '' });
    expect([polls, written.err]).toEqual([2, `waiting for the peers of ${endpoint}\n`]);
  });

  test('writes only missing objects and the gate, because no hook could review the others', async () => {
    const { out } = await world.run('install', ...hooks, '--webhook-ca', ca, '--dry-run', '-o=json');
    const { items } = JSON.parse(out) as { items: { kind: string; rules?: object[]; metadata: { name: string } }[] };
    const [role, binding] = items;
    const path = (kind: string): string => `/apis/rbac.authorization.k8s.io/v1/${kind}/kubectl-chain-observer`;
    there.set(path('clusterroles'), { ...role, metadata: { uid: 'u' } });
    there.set(path('clusterrolebindings'), { ...binding, subjects: [] });
    const { err } = await world.run('install', ...hooks, '--webhook-ca', ca, '--yes');
    expect(err).toMatch(/kubectl chain status --wait-for healthy\n {2}kubectl chain propose govern NAMESPACE\n$/);
    const kinds = [
      ...applied
        .map(({ stdin }) => stdin)
        .join('')
        .matchAll(/^kind: (\w+)$/gm),
    ].map(([, kind]) => kind);
    expect(kinds).toEqual(['ClusterRoleBinding', 'Role', 'RoleBinding', 'ValidatingWebhookConfiguration']);
  });

  test('with -o json, standard output is one document, and what kubectl said is on standard error', async () => {
    for (const [command, outcome] of [
      [['install', ...hooks, '--webhook-ca', ca], 'installed'],
      [['uninstall'], 'removed'],
    ] as const) {
      const { out, err } = await world.run(...command, '--yes', '-o=json');
      expect(JSON.parse(out)).toMatchObject({ name: 'validatingwebhookconfiguration/kubectl-chain', outcome });
      expect(err).toContain('done');
    }
  });

  test('creates one Fail entry for each hook of the cluster record, and read permissions for observers', async () => {
    const { code, out, err } = await world.run('install', ...hooks, '--webhook-ca', ca, '--dry-run', '-o=json');
    expect(code).toBe(0);
    expect(applied).toEqual([]);
    expect(err).toContain('kubectl apply --server-side');
    const { items } = JSON.parse(out) as {
      items: {
        kind: string;
        webhooks?: { name: string; failurePolicy: string; clientConfig: { url: string } }[];
        rules?: { verbs: string[]; resourceNames?: string[] }[];
      }[];
    };
    expect(items.map(({ kind }) => kind)).toEqual([
      'ClusterRole',
      'ClusterRoleBinding',
      'Role',
      'RoleBinding',
      // Last, so that the other objects need not pass a gate that is not ready yet.
      'ValidatingWebhookConfiguration',
    ]);
    expect(
      items[4]?.webhooks?.map(({ name, failurePolicy, clientConfig }) => [name, failurePolicy, clientConfig.url]),
    ).toEqual([
      ['hook-0.gate.kubectl-chain.dev', 'Fail', 'https://192.0.2.1:8443/admit'],
      ['hook-1.gate.kubectl-chain.dev', 'Fail', 'https://192.0.2.2:8443/admit'],
      ['record.kubectl-chain.dev', 'Ignore', 'https://192.0.2.1:8443/record'],
    ]);
    expect(items[0]?.rules).toEqual([
      { apiGroups: ['*'], resources: ['*'], verbs: ['list', 'watch'] },
      { apiGroups: ['events.k8s.io'], resources: ['events'], verbs: ['create'] },
      { nonResourceURLs: ['/metrics/slis'], verbs: ['get'] },
    ]);
    // The canaries are the only writes, and they are never stored.
    expect(items[2]?.rules).toMatchObject([
      { resourceNames: ['kubectl-chain-canary-hook-0', 'kubectl-chain-canary-hook-1'], verbs: ['create', 'patch'] },
    ]);
    expect(err).toContain('kind: WebhookAdmissionConfiguration');
    expect(err).toContain('name: 192.0.2.1:8443');
  });

  test('names a Service if the address is one, with the default port of the API server, and all its authorities', async () => {
    const services = ['--hook=hook-0=https://gate-a.chain.svc/admit/x', '--hook=hook-1=https://gate-b.chain.svc:8443/admit'];
    const several = readFileSync(ca, 'utf8').repeat(2);
    writeFileSync(ca, several);
    const { out, err } = await world.run('install', ...services, '--webhook-ca', ca, '--dry-run', '-o=json');
    const { items } = JSON.parse(out) as { items: { webhooks?: { clientConfig: object }[] }[] };
    const caBundle = Buffer.from(several).toString('base64');
    const service = (name: string, port: number, path: string) => ({ service: { namespace: 'chain', name, port, path }, caBundle });
    expect(items[4]?.webhooks?.map(({ clientConfig }) => clientConfig)).toEqual([
      service('gate-a', 443, '/admit/x'),
      service('gate-b', 8443, '/admit'),
      service('gate-a', 443, '/record/x'),
    ]);
    expect(err).toContain('name: gate-a.chain.svc:443');
    expect(err).toContain('name: gate-b.chain.svc:8443');
    const guard = await world.run('install', ...services, '--webhook-ca', ca, '--static-guard', join(world.home, 'guard.yaml'), '--yes');
    expect([guard.code, guard.err]).toEqual([1, expect.stringContaining('webhook hook-0 points to the Service')]);
    expect(applied).toEqual([]);
  }); // prettier-ignore

  test('in the profile strict no write passes without the record hook', async () => {
    const strict = ['--profile=strict', '--record-hook=https://192.0.2.9/record/secret'];
    const { out } = await world.run('install', ...hooks, ...strict, '--webhook-ca', ca, '--dry-run', '-o=json');
    const { items } = JSON.parse(out) as { items: { webhooks?: object[] }[] };
    expect(items[4]?.webhooks?.at(-1)).toMatchObject({
      failurePolicy: 'Fail',
      timeoutSeconds: 2,
      clientConfig: { url: 'https://192.0.2.9/record/secret' },
    });
  });

  test.each([
    [['--profile=lax'], 'must be standard or strict'],
    [['--record-hook=http://192.0.2.9/'], 'must be https'],
  ])('refuses %s', async (given, named) => {
    const { code, err } = await world.run('install', ...hooks, ...given, '--webhook-ca', ca, '--yes');
    expect(code).toBe(1);
    expect(err).toContain(named);
  });

  test('needs the address of the record hook if it does not follow from that of the first hook', async () => {
    const other = ['--hook', 'hook-0=https://192.0.2.1:8443/hook', hooks[2] ?? ''];
    const { code, err } = await world.run('install', ...other, '--webhook-ca', ca, '--yes');
    expect(code).toBe(1);
    expect(err).toContain('--record-hook');
  });

  describe('on a platform', () => {
    const node = (labels: object, annotations: object = {}) => ({ items: [{ metadata: { name: 'n1', labels, annotations } }] });
    const dryRun = async (...more: string[]) => {
      const { code, out, err } = await world.run('install', ...hooks, '--webhook-ca', ca, '--dry-run', '-o=json', ...more);
      const items = code === 0 ? (JSON.parse(out) as { items: { metadata: { labels: object } }[] }).items : [];
      return { code, err, labels: items.at(-1)?.metadata.labels };
    };

    test.each<[string, string, string, object]>([
      ['k3s', 'version is v1.33.1+k3s1', '/version', { gitVersion: 'v1.33.1+k3s1' }],
      ['eks', 'version is v1.31.2-eks-7f9249a', '/version', { gitVersion: 'v1.31.2-eks-7f9249a' }],
      ['gke', 'version is v1.33.1-gke.1584000', '/version', { gitVersion: 'v1.33.1-gke.1584000' }],
      ['openshift', 'the API server has the group config.openshift.io', '/apis', { groups: [{ name: 'apps' }, { name: 'config.openshift.io' }] }],
      ['kops', 'node n1 has the label kops.k8s.io/instancegroup', '/api/v1/nodes?limit=20', node({ 'kops.k8s.io/instancegroup': 'nodes' })],
      ['aks', 'node n1 has the label kubernetes.azure.com/cluster', '/api/v1/nodes?limit=20', node({ 'kubernetes.azure.com/cluster': 'MC_x' })],
      ['kubeadm', 'node n1 has the annotation kubeadm.alpha.kubernetes.io/cri-socket', '/api/v1/nodes?limit=20', node({}, { 'kubeadm.alpha.kubernetes.io/cri-socket': 'x' })],
      ['none', 'the cluster\'s version v1.36.3, API groups and Nodes match no known platform', '/version', { gitVersion: 'v1.36.3' }],
      ['none', 'the API server did not report its version', '/elsewhere', {}],
    ])('that was detected, it prints which one and why: %s (%s)', async (name, reason, path, shown) => {
      there.set(path, shown);
      const { err } = await dryRun();
      expect(err).toContain(`note: platform ${name}: `);
      expect(err).toContain(reason);
      expect(err.includes('may report the gate as an unsafe webhook')).toBe(name === 'gke');
    });

    test('it adds the label that the platform needs to the webhook configuration, and selects everything', async () => {
      there.set('/version', { gitVersion: 'v1.33.1+k3s1' });
      expect((await dryRun()).labels).toEqual({ 'app.kubernetes.io/name': 'kubectl-chain' });
      expect((await dryRun('--platform=aks')).labels).toMatchObject({ 'admissions.enforcer/disabled': 'true' });
      await world.run('install', ...hooks, '--webhook-ca', ca, '--yes', '--platform=aks');
      expect(applied[1]?.stdin).toContain('admissions.enforcer/disabled: "true"');
      expect(applied[1]?.stdin?.match(/namespaceSelector: \{\}/g)).toHaveLength(3);
    });

    test('it refuses an unknown one', async () => {
      const { code, err } = await dryRun('--platform=azure');
      expect([code, err]).toEqual([1, expect.stringContaining('--platform azure: must be one of openshift, k3s,')]);
    });

    test('its own writes can be exempted by vote, and are then not listed any more', async () => {
      const { err } = await dryRun('--platform=kops');
      expect(err).toContain('system:serviceaccount:kube-system:kops-controller: UPDATE nodes (labels of a new node)');
      expect(err).toContain('kubectl chain propose cluster --platform kops');
      const propose = () => world.run('propose', 'cluster', '--platform=kops', '--yes', '--key', keyFile(world, 'ann of alpha'));
      expect((await propose()).out).toContain('proposal/1 proposed');
      for (const org of ['alpha', 'beta', 'gamma']) made.chain.vote(org, 1);
      expect((await dryRun('--platform=kops')).err).not.toContain('kops-controller');
      expect((await propose()).err).toContain('the cluster record already exempts all writes of platform kops');
    });
  }); // prettier-ignore

  test('for a gate with chosen namespaces it selects only these, and the canaries are in the first one', async () => {
    const scoped = newChain({ hooks: 2, namespaces: ['trial', 'shop'] });
    world.transport = new FakeTransport().add(endpoint, scoped.node);
    world.nowMs = () => scoped.chain.nowMs;
    pin(world, scoped.chain, [endpoint]);
    const { out } = await world.run('install', ...hooks, '--webhook-ca', ca, '--dry-run', '-o=json');
    const { items } = JSON.parse(out) as { items: { metadata: { namespace?: string }; webhooks?: object[] }[] };
    expect(items.map(({ metadata }) => metadata.namespace)).toEqual([undefined, undefined, 'trial', 'trial', undefined]);
    const values = ['shop', 'trial'];
    const entry = {
      rules: [{ scope: 'Namespaced' }],
      namespaceSelector: { matchExpressions: [{ key: 'kubernetes.io/metadata.name', operator: 'In', values }] },
      objectSelector: {},
    };
    expect(items.at(-1)?.webhooks).toMatchObject([entry, entry, entry]);
    const alone = newChain({ hooks: 2, namespaces: ['trial'] });
    world.transport = new FakeTransport().add(endpoint, alone.node);
    pin(world, alone.chain, [endpoint]);
    const one = JSON.parse((await world.run('install', ...hooks, '--webhook-ca', ca, '--dry-run', '-o=json')).out) as {
      items: { rules?: object[] }[];
    };
    // Then observers read nothing in other namespaces.
    const everything = { apiGroups: ['*'], resources: ['*'], verbs: ['list', 'watch'] };
    expect([items[0], one.items[0], one.items[2]].map((role) => (role as { rules: object[] }).rules[0])).toEqual([
      everything,
      { apiGroups: [''], resources: ['namespaces', 'nodes'], verbs: ['list', 'watch'] },
      everything,
    ]);
    // The chain may not exist any more; the cluster shows where the objects are.
    const name = 'fieldSelector=metadata.name%3Dkubectl-chain-observer';
    there.set(`/apis/rbac.authorization.k8s.io/v1/roles?${name}`, { items: [{ metadata: { namespace: 'trial' } }] });
    world.transport = new FakeTransport();
    await world.run('uninstall', '--yes');
    expect(applied.at(-1)?.args).toEqual(expect.arrayContaining(['delete', 'role/kubectl-chain-observer', '--namespace=trial']));
    expect(applied.flatMap(({ args }) => args)).not.toContain('--namespace=kube-system');
  }); // prettier-ignore

  test('with --guard it creates the admission policy that prevents changes of the hooks', async () => {
    const { out } = await world.run('install', ...hooks, '--webhook-ca', ca, '--guard', '--dry-run', '-o=json');
    const { items } = JSON.parse(out) as { items: { kind: string }[] };
    expect(items.slice(-2).map(({ kind }) => kind)).toEqual([
      'ValidatingAdmissionPolicy',
      'ValidatingAdmissionPolicyBinding',
    ]);
  });

  test('removes the roles that it has created if the gate cannot be written', async () => {
    const { out } = await world.run('install', ...hooks, '--webhook-ca', ca, '--dry-run', '-o=json');
    const [role = {}] = (JSON.parse(out) as { items: object[] }).items;
    const { kubectl } = world;
    world.kubectl = (args, stdin) => {
      if (stdin?.includes('kind: ValidatingWebhookConfiguration') !== true) return kubectl(args, stdin);
      there.set('/apis/rbac.authorization.k8s.io/v1/clusterroles/kubectl-chain-observer', role);
      return { code: 1, stdout: new Uint8Array(), stderr: 'permission denied' };
    };
    const { code, err } = await world.run('install', ...hooks, '--webhook-ca', ca, '--yes');
    expect([code, err]).toEqual([1, expect.stringContaining('permission denied')]);
    expect(applied.at(-1)?.args.join(' ')).toMatch(/^delete .* ClusterRole\/kubectl-chain-observer$/);
  });

  test('applies them with kubectl, in the given kube context', async () => {
    const { out } = await world.run('install', ...hooks, '--webhook-ca', ca, '--yes', '--context=admin');
    expect(out).toBe('done\ndone\n');
    expect(applied[0]?.args.slice(0, 3)).toEqual(['--context=admin', 'apply', '--server-side']);
    expect(applied[1]?.stdin).toContain('kind: ValidatingWebhookConfiguration');
  });

  test.each([
    [[hooks[0], hooks[1]], '--hook hook-1=URL is missing'],
    [[...hooks, '--hook=hook-2=https://192.0.2.3/'], 'and no other'],
    [['--hook=hook-0=http://192.0.2.1/', hooks[2]], 'must be NAME=https'],
    [['--hook=hook-0=https://gate.svc/admit', hooks[2]], 'must be https://NAME.NAMESPACE.svc'],
    [['--hook=hook-0=https://gate.chain.svc/admit?x=1', hooks[2]], 'must be https://NAME.NAMESPACE.svc'],
  ])('refuses hooks that are not in the record', async (given, named) => {
    const { code, err } = await world.run('install', ...(given as string[]), '--webhook-ca', ca, '--yes');
    expect(code).toBe(1);
    expect(err).toContain(named);
    expect(applied).toEqual([]);
  });

  test('changes nothing without confirmation', async () => {
    expect((await world.run('install', ...hooks, '--webhook-ca', ca)).err).toContain('[CLI_CONFIRM]');
    expect((await world.run('uninstall')).err).toContain('[CLI_CONFIRM]');
    expect(applied).toEqual([]);
    await world.run('uninstall', '--yes');
    // The guard would refuse the other changes.
    expect(applied[0]?.args).toContain('validatingadmissionpolicybinding/kubectl-chain-guard');
    expect(applied[1]?.args).toContain('validatingwebhookconfiguration/kubectl-chain');
  });

  describe('its removal', () => {
    const list = '/apis/admissionregistration.k8s.io/v1/validatingwebhookconfigurations';
    const gate = { metadata: { name: 'main-gate' }, webhooks: [{ name: 'hook-0.gate.kubectl-chain.dev' }] };

    test('with --dry-run it lists the objects, and changes nothing', async () => {
      expect((await world.run('uninstall', '--dry-run')).code).toBe(0);
      expect(new Set(applied.map(({ args }) => args[0]))).toEqual(new Set(['get']));
    });

    test('fails if the gate has another name, or still exists afterwards', async () => {
      there.set(list, { items: [gate] });
      const other = await world.run('uninstall', '--yes');
      expect(other.err).toContain('the gate of this cluster is named main-gate');
      expect({ code: other.code, applied }).toEqual({ code: 1, applied: [] });
      const kept = await world.run('uninstall', '--yes', '--name=main-gate');
      expect(kept.err).toContain('validatingwebhookconfiguration/main-gate is still there');
      expect(kept.code).toBe(1);
    });
  });
});
