import { mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import { APP_VERSION_NEWEST } from '../../src/ledger/app-version.ts';
import { APP_VERSION_OLDEST_SERVED } from '../../src/types/rules.ts';
import { parse } from 'yaml';
import { Machine } from './machine/machine.ts';
import { localVolumes } from './machine/volumes.ts';
import { compiledPrograms } from './programs.ts';

const chart = join(import.meta.dirname, '..', '..', 'manifests', 'chart');
const folder = mkdtempSync(join(tmpdir(), 'kubectl-chain-chart-'));
const NAMESPACE = ['--namespace', 'chain'];
const ORGS = [
  { org: 'alpha', member: 'alice', hook: 'a' },
  { org: 'beta', member: 'bob', hook: 'a' },
  { org: 'gamma', member: 'carol', hook: 'b' },
  { org: 'delta', member: 'dave', hook: 'b' },
] as const;

/** One for each node, for each release that cannot work, and for the broker. */
const VOLUMES = ORGS.length + 3 + 1;

let machine: Machine;
const must = (command: string, ...args: string[]): Promise<string> => machine.must(command, ...args);
const kubectl = (...args: string[]): Promise<string> => must('kubectl', ...args);
/** Files that a command names are in its working folder. */
const file = (name: string, content: string): void => writeFileSync(join(folder, name), content);

beforeAll(async () => {
  const { bin, image, imageWithCometbft } = await compiledPrograms(folder);
  machine = await Machine.start(folder, [image, await imageWithCometbft()], [bin]);
  file('storage.json', localVolumes(folder, VOLUMES));
  await kubectl('apply', '--filename=storage.json');
  await kubectl('create', 'namespace', 'chain');
  await kubectl('label', 'namespace', 'chain', 'pod-security.kubernetes.io/enforce=restricted');
});

afterAll(async () => {
  await machine?.kill();
  rmSync(folder, { recursive: true, force: true });
});

const helm = (command: string, org: string, ...more: string[]): Promise<string> =>
  must('helm', command, org, ...(command === 'rollback' ? [] : [chart]), ...NAMESPACE, ...more);

/** Waits until a kubectl command shows this for a pod. */
async function shows(command: 'describe' | 'logs', pod: string, pattern: RegExp): Promise<void> {
  const args = command === 'describe' ? ['describe', 'pod', pod] : ['logs', pod, '--container=node'];
  for (let tries = 1; ; tries += 1) {
    const { out, err } = await machine.run('kubectl', [...args, ...NAMESPACE]);
    if (pattern.test(out)) return;
    if (tries === 60) throw new Error(`kubectl ${args.join(' ')} does not show ${pattern}:\n${out}${err}`);
    await sleep(1_000);
  }
}

/** The first request that the API server admits, and the number of attempts. */
async function admitted(name: string): Promise<number> {
  for (let tries = 1; ; tries += 1) {
    const { code, err } = await machine.run('kubectl', ['create', 'configmap', name]);
    if (code === 0) return tries;
    if (tries === 100) throw new Error(err);
    await sleep(1_000);
  }
}

/** Creates ConfigMaps, one after the other, during an action. Returns the refusals of the API server. */
async function underLoad(name: string, doing: () => Promise<unknown>): Promise<{ made: number; refused: string[] }> {
  let isOver = false;
  const refused: string[] = [];
  const load = (async () => {
    let made = 0;
    for (; !isOver; made += 1) {
      const { code, err } = await machine.run('kubectl', ['create', 'configmap', `${name}-${made}`]);
      if (code !== 0) refused.push(err);
    }
    return made;
  })();
  await doing().finally(() => (isOver = true));
  return { made: await load, refused };
}

/** Alice proposes it, and a majority approves. */
async function decided(...what: string[]): Promise<void> {
  const signedBy = (member: string): string[] => [`--key=${member}.pem`, '--passphrase-file=passphrase', '--yes'];
  const [proposal = ''] = (await kubectl('chain', 'propose', ...what, ...signedBy('alice'))).split(' ');
  for (const member of ['alice', 'bob', 'carol'])
    await kubectl('chain', 'vote', proposal, '--approve', ...signedBy(member));
  await kubectl('chain', 'wait', proposal, '--for=executed', '--timeout=60s');
}

/** Asks again until the assertion holds: the plugin may read from a node that is a block behind. */
const expectSoon = (read: () => Promise<string>) =>
  expect.poll(async () => (await read()).trim(), { timeout: 60_000, interval: 500 });

/** Lets the Service of webhook b lead only to this release, or again to all. */
function routeWebhookB(release: string | null): Promise<string> {
  const patch = JSON.stringify({ spec: { selector: { 'app.kubernetes.io/instance': release } } });
  return kubectl('patch', ...NAMESPACE, 'service/kubectl-chain-hook-b', '--type=merge', `--patch=${patch}`);
}

async function restartDelta(): Promise<void> {
  await kubectl('delete', 'pod', 'delta-0', ...NAMESPACE);
  await kubectl('wait', ...NAMESPACE, '--for=create', 'pod/delta-0', '--timeout=60s');
  await kubectl('wait', ...NAMESPACE, '--for=condition=Ready', 'pod/delta-0', '--timeout=120s');
}

describe('the chart', () => {
  test('is valid for Helm, and refuses values that cannot work', async () => {
    expect(await must('helm', 'lint', '--strict', chart, '--set=org=alpha')).toContain('0 chart(s) failed');
    const wrong = await machine.run('helm', [
      'template',
      chart,
      '--kube-version=1.36',
      '--set=org=Alpha',
      '--set=nonsense=1',
    ]);
    expect(wrong.err).toMatch(/org[^]*nonsense|nonsense[^]*org/);

    const monitored = ['enabled', 'alerts', 'dashboard'].map((part) => `--set=monitoring.${part}=true`);
    const objects = await must('helm', 'template', chart, '--kube-version=1.36', '--set=org=alpha', ...monitored);
    expect(objects).toMatch(
      /kind: ServiceMonitor[^]*kind: PrometheusRule|kind: PrometheusRule[^]*kind: ServiceMonitor/,
    );
    expect(objects).toContain('grafana_dashboard');
  });

  test('creates a chain of four organisations that guards its own cluster', async () => {
    file('passphrase', 'correct horse\n');
    for (const { org, member, hook } of ORGS) {
      await kubectl(
        'chain',
        'keys',
        'generate',
        member,
        `--org=${org}`,
        `--out=${member}.pem`,
        '--passphrase-file=passphrase',
      );
      const members = org === 'delta' ? [] : [`--set-file=members.${member}=${member}.descriptor.json`];
      // P9: beta has the port of earlier releases, in one hook with a new node.
      const port = `--set=webhookPort=${org === 'beta' ? 7003 : 0}`;
      const notes = await helm('install', org, `--set=org=${org},cluster.hook=${hook}`, port, ...members);
      expect(notes).toContain(`kubectl logs -n chain ${org}-0 -c keys > ${org}.json`);
    }
    // The last one has forgotten its member.
    await kubectl('wait', ...NAMESPACE, '--for=create', 'pod/delta-0', '--timeout=60s');
    const pod = (): Promise<string> =>
      kubectl('get', ...NAMESPACE, 'pod', 'delta-0', '--ignore-not-found', '--output=jsonpath={.metadata.uid}');
    const first = await pod();
    await helm('upgrade', 'delta', '--reuse-values', '--set-file=members.dave=dave.descriptor.json');
    await expect.poll(pod, { timeout: 60_000 }).not.toBe(first);
    for (const { org } of ORGS) {
      await kubectl('wait', ...NAMESPACE, '--for=create', `pod/${org}-0`, '--timeout=60s');
      await kubectl(
        'wait',
        ...NAMESPACE,
        '--for=jsonpath={.status.initContainerStatuses[0].state.terminated.exitCode}=0',
        `pod/${org}-0`,
        '--timeout=120s',
      );
      file(`${org}.json`, await kubectl('logs', ...NAMESPACE, `${org}-0`, '--container=keys'));
    }
    file('plan.yaml', plan);
    const descriptors = ORGS.map(({ org }) => `${org}.json`);
    await must('chain-node', 'genesis', '--plan=plan.yaml', '--descriptor', ...descriptors, '--out=genesis.json');
    file('other-plan.yaml', plan.replace('chainName: demo', 'chainName: other'));
    await must('chain-node', 'genesis', '--plan=other-plan.yaml', '--descriptor', ...descriptors, '--out=other.json');
    const begin = (org: string, genesis: string, ...more: string[]): Promise<string> =>
      helm('upgrade', org, '--reuse-values', `--set-file=genesis=${genesis}`, ...more);
    const ready = ['--wait', '--timeout=180s'];

    // One organisation has another genesis than the others, and then the volume of another chain.
    await Promise.all([
      ...['alpha', 'beta', 'gamma'].map((org) => begin(org, 'genesis.json', ...ready)),
      begin('delta', 'other.json'),
    ]);
    await shows('logs', 'delta-0', /alpha has a different genesis from this node: compare the genesis hashes/);
    await begin('delta', 'genesis.json');
    await shows('describe', 'delta-0', /Message: +error: [^]*STORE_OTHER_CHAIN[^]*storage\.folder/);
    await begin('delta', 'genesis.json', '--set=storage.folder=store-2', ...ready);

    file('descriptors.json', descriptors.map((name) => readFileSync(join(folder, name), 'utf8')).join(''));
    await kubectl('chain', 'trust', 'add', 'demo', '--genesis=genesis.json', '--ca-bundle=descriptors.json');
    const hooks = await Promise.all(
      ['a', 'b'].map(async (hook) => {
        const name = `kubectl-chain-hook-${hook}`;
        const path = await kubectl(
          'get',
          'secret',
          name,
          ...NAMESPACE,
          '--output=go-template={{.data.path | base64decode}}',
        );
        return `--hook=${hook}=https://${name}.chain.svc/admit/${path}`;
      }),
    );
    await kubectl('chain', 'install', ...hooks, '--webhook-ca=descriptors.json', '--yes');
    await kubectl('chain', 'status', '--wait-for=healthy', '--timeout=120s');
    await kubectl('create', 'configmap', 'first');
    await expectSoon(() => kubectl('chain', 'audit', 'configmap/first')).toContain('ADMITTED');
  });

  test('reports problems with the keys of a node, and the chain continues', async () => {
    for (const org of ['beta', 'delta']) {
      const claim = ['get', 'pvc', `data-${org}-0`, ...NAMESPACE, '--output=jsonpath={.spec.volumeName}'];
      const node = join('lib', 'volumes', await kubectl(...claim), 'node');
      const files = ['keys', 'tls'].map((name) => `--from-file=${join(node, name)}`);
      await kubectl('create', 'secret', 'generic', `${org}-keys`, ...NAMESPACE, ...files);
    }
    const withKeys = (release: string, keys: string): Promise<string> =>
      helm('install', release, `--set=org=delta,cluster.hook=b,keysSecret=${keys}`, '--set-file=genesis=genesis.json');
    // Two pods with one key take the peers from each other, so neither can decide a review. The API server keeps its connections until a pod ends.
    await routeWebhookB('gamma');
    await restartDelta();
    const { refused } = await underLoad('beside', async () => {
      expect(await withKeys('without', 'none')).toContain('kubectl create secret generic none');
      await withKeys('others', 'beta-keys');
      await withKeys('second', 'delta-keys');
      await shows('describe', 'without-0', /secret "none" not found/);
      await shows('describe', 'others-0', /Message: +error: [^]*NODE_KEY_MISMATCH/);
      const twice = /another process signed with its vote key [^"]*stop that process, then restart this node/;
      await Promise.any(['delta-0', 'second-0'].map((pod) => shows('logs', pod, twice)));
    });
    expect(refused).toEqual([]);
    await must('helm', 'uninstall', 'second', 'without', 'others', ...NAMESPACE);
    await kubectl('wait', ...NAMESPACE, '--for=delete', 'pod/second-0', '--timeout=120s');
    await restartDelta();
    await routeWebhookB(null);
    // It signs again when the chain is some blocks further.
    const observes = async (): Promise<boolean> =>
      (await machine.run('kubectl', ['chain', 'status'])).err.includes('signs nothing');
    for (let made = 0; await observes(); made += 1) await kubectl('create', 'configmap', `after-${made}`);
  });

  test('is upgraded, rolled back and drained under load without one refused change', async () => {
    const { made, refused } = await underLoad('meanwhile', async () => {
      for (const { org } of ORGS) await helm('upgrade', org, '--reuse-values', '--set=logLevel=warn', '--wait');
      for (const org of ['alpha', 'gamma']) await helm('rollback', org, '--wait');
      await kubectl(
        'drain',
        'node1',
        '--pod-selector=app.kubernetes.io/instance=alpha',
        '--delete-emptydir-data',
        '--timeout=180s',
      );
      await kubectl('uncordon', 'node1');
      await kubectl('rollout', 'status', ...NAMESPACE, 'statefulset/alpha', '--timeout=120s');
    });
    expect(refused).toEqual([]);
    expect(made).toBeGreaterThan(20);
  });

  test('admits what a policy in mode warn would refuse, and tells it afterwards', async () => {
    file('policy.yaml', warningPolicy);
    await decided('policy', '--filename=policy.yaml');
    const { code, err } = await machine.run('kubectl', ['create', 'configmap', 'watched']);
    expect([code, err]).toEqual([
      0,
      expect.stringContaining('policy watched is in warn mode; if it were enforced, it would refuse'),
    ]);
    await kubectl('create', 'configmap', 'unwatched');
    const warned = (): Promise<string> =>
      kubectl('chain', 'audit', '-A', '--decision=WARNED', '--since=1h', '--output=jsonpath={.items[*].name}');
    await expectSoon(warned).toBe('watched');
  });

  test('gets the newest version of the rules by vote, under load without one refused change', async () => {
    const rules = (): Promise<string> => kubectl('chain', 'status', '--output=jsonpath={.nodes[*].rules.inForce}');
    await expectSoon(rules).toBe(Array(4).fill(APP_VERSION_OLDEST_SERVED).join(' '));
    const { refused } = await underLoad('upgrading', () => decided('upgrade'));
    expect(refused).toEqual([]);
    await kubectl('create', 'configmap', 'upgraded');
    await expectSoon(() => kubectl('chain', 'audit', 'configmap/upgraded')).toContain('ADMITTED');
    await expectSoon(rules).toBe(Array(4).fill(APP_VERSION_NEWEST).join(' '));
  });

  test('gets CometBFT by a value without one refused change, and moves to it by vote; the later tests run on it', async () => {
    const engine = (field: string) => () => kubectl('chain', 'engine', `--output=jsonpath={.${field}}`);
    const { refused } = await underLoad('preparing', async () => {
      for (const { org } of ORGS) await helm('upgrade', org, '--reuse-values', '--set=engine.cometbft=true', '--wait');
      await expectSoon(engine('ready[*]')).toBe('alpha beta delta gamma');
    });
    expect(refused).toEqual([]);
    await decided('engine', 'cometbft');
    await expectSoon(() => kubectl('chain', 'status', '--output=jsonpath={.nodes[*].notReady[*]}')).toBe('');
    await admitted('moved');
    await expectSoon(() => kubectl('chain', 'audit', 'configmap/moved')).toContain('ADMITTED');
    await expectSoon(engine('name')).toBe('cometbft');
    await kubectl('chain', 'status', '--wait-for=healthy', '--timeout=120s');
  });

  test('provides the metrics that its alerts and its dashboard use', async () => {
    const pods = JSON.parse(await kubectl('get', 'pods', ...NAMESPACE, '--output=json')) as {
      items: { metadata: { name: string }; status: { podIP: string } }[];
    };
    const targets = pods.items.map(({ metadata, status }) => ({
      targets: [`${status.podIP}:7002`],
      labels: { pod: metadata.name, namespace: 'chain' },
    }));
    file(
      'prometheus.json',
      JSON.stringify({
        global: { scrape_interval: '1s' },
        scrape_configs: [{ job_name: 'kubectl-chain', static_configs: targets }],
      }),
    );
    const server = machine.run('prometheus', [
      '--config.file=prometheus.json',
      '--storage.tsdb.path=prometheus',
      '--web.listen-address=127.0.0.1:9090',
    ]);
    await sleep(15_000);
    const panels = parse(readFileSync(join(chart, 'files', 'panels.yaml'), 'utf8')) as {
      expr: string;
      also?: string;
    }[];
    const alerts = parse(readFileSync(join(chart, 'files', 'alerts.yaml'), 'utf8')) as { expr: string }[];
    // An alert compares a value with a limit, which a test should not have to reach.
    const queries = [
      ...panels.flatMap(({ expr, also = expr }) => [expr, also]),
      ...alerts.map(({ expr }) => expr.replace(/ ([<>]|==) \d+$/, '')),
    ];
    const empty: string[] = [];
    for (const query of queries) {
      const text = query.replaceAll(/\$__rate_interval|\b(5m|1h)\b/g, '10s');
      const out = await must('promtool', 'query', 'instant', 'http://127.0.0.1:9090', text);
      if (out.trim() === '') empty.push(query);
    }
    await must('pkill', 'prometheus');
    await server;
    expect(empty).toEqual([]);
  });

  test('starts again automatically after a power failure', async () => {
    await machine.kill();
    await machine.up();
    expect(await admitted('after-the-cut')).toBeLessThan(100);
    await kubectl('chain', 'status', '--wait-for=healthy', '--timeout=120s');
    await expectSoon(() => kubectl('chain', 'audit', 'configmap/first')).toContain('ADMITTED');
  });

  test('runs the broker, and a pod notarises, reads history and fetches a bundle with its mounted Secret', async () => {
    const key = ['--org=alpha', '--role=none', '--out=broker.pem', '--passphrase-file=passphrase'];
    await kubectl('chain', 'keys', 'generate', 'broker', ...key);
    await decided('member', '--filename=broker.descriptor.json');
    file('platform.password', 'the password of the platform\n');
    const files = ['broker.pem', 'passphrase', 'platform.password'].map((name) => `--from-file=${name}`);
    await kubectl('create', 'secret', 'generic', 'alpha-broker', ...NAMESPACE, ...files);
    const values = [
      '--set=broker.enabled=true,broker.secret=alpha-broker',
      '--set-file=broker.nodesCa=descriptors.json',
    ];
    await helm('upgrade', 'alpha', '--reuse-values', ...values, '--wait', '--timeout=180s');
    file('broker-ca.pem', await kubectl('logs', ...NAMESPACE, 'alpha-broker-0', '--container=ca'));
    const broker = [
      '--broker=https://alpha-broker.chain.svc:7004',
      '--broker-ca=broker-ca.pem',
      '--broker-password-file=platform.password',
    ];
    await kubectl('chain', 'bind', 'evidence', ...broker);

    const image = await kubectl('get', 'pod', 'alpha-0', ...NAMESPACE, '--output=jsonpath={.spec.containers[0].image}');
    file('application.json', JSON.stringify(applicationPod(image)));
    await kubectl('create', '--filename=application.json');
    const phase = (): Promise<string> => kubectl('get', 'pod', 'application', '--output=jsonpath={.status.phase}');
    await expect.poll(phase, { timeout: 120_000, interval: 1_000 }).toMatch(/Succeeded|Failed/);
    const output = await kubectl('logs', 'application');
    expect(await phase(), output).toBe('Succeeded');
    const { record, history, bundle } = JSON.parse(output) as { record: object; history: object; bundle: string };
    expect(record).toMatchObject({ name: 'default.evidence:1:report.txt', org: 'alpha', member: 'broker' });
    expect(history).toMatchObject({
      records: expect.arrayContaining([expect.objectContaining({ name: 'first', decision: 'ADMITTED' })]),
      complete: true,
    });
    writeFileSync(join(folder, 'bundle.tar'), Buffer.from(bundle, 'base64'));
    file('report.txt', 'the report');
    mkdirSync(join(folder, 'bundle'));
    await must('tar', '-xf', 'bundle.tar', '-C', 'bundle');
    await kubectl('chain', 'verify', '--bundle=bundle', '--offline', '--genesis=genesis.json', '--file=report.txt');
    expect(await kubectl('chain', 'unbind', 'evidence', ...broker)).toContain('secret/evidence unbound');
  });
});

/** The image has no curl. It first waits until the Service of the broker leads to its pod. */
const application = `
import { readFileSync } from 'node:fs';
import { setTimeout } from 'node:timers/promises';
const entry = (name) => readFileSync(process.env.SERVICE_BINDING_ROOT + '/evidence/' + name, 'utf8');
while (!(await fetch(entry('uri') + '/livez').catch(() => setTimeout(500)))?.ok);
const headers = { authorization: 'Basic ' + btoa(entry('username') + ':' + entry('password')) };
const ask = (path, more) => fetch(entry('uri') + '/v1/' + path, { headers, ...more });
const record = await (await ask('files?name=report.txt', { method: 'POST', body: 'the report' })).json();
const history = await (await ask('records?namespace=default&resource=configmaps&name=first')).json();
const bundle = Buffer.from(await (await ask('files/' + record.sha256 + '/bundle')).arrayBuffer()).toString('base64');
console.log(JSON.stringify({ record, history, bundle }));
`;

const applicationPod = (image: string): object => ({
  apiVersion: 'v1',
  kind: 'Pod',
  metadata: { name: 'application' },
  spec: {
    restartPolicy: 'Never',
    containers: [
      {
        name: 'application',
        image,
        command: ['node', '--input-type=module', '--eval', application],
        env: [
          { name: 'SERVICE_BINDING_ROOT', value: '/bindings' },
          { name: 'NODE_EXTRA_CA_CERTS', value: '/bindings/evidence/certificates' },
        ],
        volumeMounts: [{ name: 'evidence', mountPath: '/bindings/evidence' }],
      },
    ],
    volumes: [{ name: 'evidence', secret: { secretName: 'evidence' } }],
  },
});

const warningPolicy = `apiVersion: kubectl-chain.dev/v1alpha1
kind: ChangePolicy
metadata: {name: watched}
spec:
  clusters: ["*"]
  match: [{resources: [{group: "", resource: configmaps}], names: [watched]}]
  require: {approvals: 2}
  mode: warn
`;

const plan = `apiVersion: kubectl-chain.dev/v1alpha1
kind: GenesisPlan
chainName: demo
appVersion: ${APP_VERSION_OLDEST_SERVED}
created: 2026-01-01T00:00:00Z
clusters:
  - name: main
    hooks: [{name: a, orgs: [alpha, beta]}, {name: b, orgs: [gamma, delta]}]
    observers: [alpha, beta, gamma, delta]
bindings: [{cluster: main, user: admin, org: alpha, member: alice}]
configPolicy: {rule: majority, delay: 0s, voting: 24h}
`;
