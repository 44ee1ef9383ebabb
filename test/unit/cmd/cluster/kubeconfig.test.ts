import { mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { beforeEach, describe, expect, test } from 'vitest';
import { KubeApi } from '../../../../cmd/kubectl-chain/core/cluster/kube-api.ts';
import { kubeContext } from '../../../../cmd/kubectl-chain/core/cluster/kubeconfig.ts';
import { withoutUserDefaults } from '../../../../cmd/kubectl-chain/core/terminal/kuberc.ts';
import type { Terminal } from '../../../../cmd/kubectl-chain/core/terminal/terminal.ts';
import { cleanUp, newWorld, type World } from '../fake-terminal.ts';

cleanUp();
let world: World;

function write(name: string, content: object | string): string {
  const file = join(world.home, name);
  mkdirSync(join(file, '..'), { recursive: true });
  writeFileSync(file, typeof content === 'string' ? content : JSON.stringify(content));
  return file;
}

beforeEach(() => {
  world = newWorld();
});

describe('the context is that of kubectl', () => {
  const dev = { name: 'dev', context: { cluster: 'c', user: 'ann', namespace: 'shop' } };

  test('the first of several files with a name wins, and missing files are skipped', () => {
    const one = write('one', { 'current-context': 'dev', users: [{ name: 'ann', user: { token: 't' } }] });
    const two = write('two', {
      'current-context': 'prod',
      contexts: [dev],
      clusters: [{ name: 'c', cluster: { server: 'https://a.example/k8s/clusters/c-1/' } }],
    });
    const three = write('three', {
      contexts: [{ name: 'dev' }],
      users: [
        { name: 'ann', user: { exec: {} } },
        { name: 'bob', user: { exec: {} } },
      ],
    });
    const env = { ...world.env, KUBECONFIG: ['', one, join(world.home, 'none'), two, three].join(':') };
    const found = {
      name: 'dev',
      namespace: 'shop',
      isKnown: true,
      hasCredentialPlugin: false,
      serverPath: '/k8s/clusters/c-1',
      server: 'https://a.example/k8s/clusters/c-1/',
    };
    expect(kubeContext(env, {})).toEqual(found);
    expect(kubeContext(env, { user: 'bob', server: 'https://b.example' })).toEqual({
      ...found,
      hasCredentialPlugin: true,
      serverPath: '',
      server: 'https://b.example',
    });
    expect(kubeContext(env, { context: 'other' })).toMatchObject({
      name: 'other',
      namespace: 'default',
      isKnown: false,
    });
  });

  test('YAML is read like in Go: the last of two equal keys wins', () => {
    write(
      '.kube/config',
      'current-context: prod\ncurrent-context: dev\ncontexts: [{name: dev, context: {namespace: shop}}]\n',
    );
    expect(kubeContext(world.env, {})).toMatchObject({ name: 'dev', namespace: 'shop' });
  });

  test("in a pod the default namespace is its ServiceAccount's, unless the context has one", () => {
    const folder = join(write('account/token', 'secret'), '..');
    write('account/namespace', 'ci\n');
    const pod = { ...world.env, KUBERNETES_SERVICE_HOST: '192.0.2.1', KUBERNETES_SERVICE_PORT: '443' };
    expect(kubeContext(pod, {}, folder)).toMatchObject({ name: '', namespace: 'ci' });
    expect(kubeContext({ ...pod, POD_NAMESPACE: 'own' }, {}, folder).namespace).toBe('own');
    expect(kubeContext(world.env, {}, folder).namespace).toBe('default');
    expect(kubeContext(pod, {}, join(folder, 'none')).namespace).toBe('default');
    write('.kube/config', { 'current-context': 'dev', contexts: [dev] });
    expect(kubeContext(pod, {}, folder).namespace).toBe('shop');
  });
});

test('a --context that is not in the kubeconfig is refused', async () => {
  write('.kube/config', { 'current-context': 'dev', contexts: [{ name: 'dev', context: {} }] });
  write('chain/config.yaml', { chains: [{ name: 'a', genesisHash: 'ab'.repeat(32), endpoints: [] }] });
  const { code, err } = await world.run('audit', '--context=prdo');
  expect(err).toContain('--context prdo: not found in the kubeconfig');
  expect(code).toBe(1);
});

test('all kubectl settings for reaching an API server are passed on to it', async () => {
  const flags = [
    ...[
      '--as=eve',
      '--as-uid=7',
      '--as-group=a',
      '--as-group=b',
      '--as-user-extra=k=v',
      '--certificate-authority=ca.crt',
      '--client-key=key.pem',
    ],
    ...[
      '--client-certificate=c.pem',
      '--tls-server-name=api',
      '--insecure-skip-tls-verify',
      '--request-timeout=5s',
      '--cluster=c',
      '--user=u',
    ],
  ];
  const asked: (readonly string[])[] = [];
  world.kubectl = (args) => {
    asked.push(args);
    return { code: 0, stdout: Buffer.from('{}'), stderr: '' };
  };
  expect((await world.run('uninstall', '--dry-run', ...flags)).code).toBe(0);
  for (const flag of flags) expect(asked[0]).toContain(flag === '--insecure-skip-tls-verify' ? `${flag}=true` : flag);
});

test.each([
  ['32', '/k8s/clusters/c-1/apis/'],
  ['36', '/apis/'],
])('kubectl 1.%s gets %s... for a server with a path', async (minor, start) => {
  const asked: string[] = [];
  world.kubectl = (args) => {
    if (args.includes('--raw')) asked.push(args.at(-1) ?? '');
    const answer = args[0] === 'version' ? `{"clientVersion": {"minor": "${minor}"}}` : '{}';
    return { code: 0, stdout: Buffer.from(answer), stderr: '' };
  };
  await world.run('uninstall', '--dry-run', '--server=https://rancher.example/k8s/clusters/c-1');
  expect(asked[0]?.startsWith(start)).toBe(true);
});

test("the user's defaults for kubectl are off, but the rule for allowed credential plugins still applies", () => {
  const off = { KUBERC: 'off', KUBECTL_KUBERC: 'false' };
  expect(withoutUserDefaults(world.env)).toEqual(off);
  const defaults =
    'apiVersion: kubectl.config.k8s.io/v1beta1\nkind: Preference\ndefaults: [{command: get, options: []}]\n';
  write('.kube/kuberc', defaults);
  expect(withoutUserDefaults(world.env)).toEqual(off);
  const named = write('own', `${defaults}credentialPluginPolicy: DenyAll\n`);
  const { KUBERC = '' } = withoutUserDefaults({ ...world.env, KUBERC: named });
  expect(KUBERC).not.toBe('off');
  expect(readFileSync(KUBERC, 'utf8')).toBe(
    'apiVersion: kubectl.config.k8s.io/v1beta1\nkind: Preference\ncredentialPluginPolicy: DenyAll\n',
  );
  expect(withoutUserDefaults({ ...world.env, KUBERC: 'off' })).toEqual(off);
});

test('a page of a list may have many large objects', async () => {
  const name = 'x'.repeat(1_000_000);
  const page = Buffer.from(JSON.stringify({ items: Array.from({ length: 40 }, () => name) }));
  const terminal = { env: world.env, kubectl: async () => ({ code: 0, stdout: page, stderr: '' }) };
  const { items } = (await new KubeApi(terminal as unknown as Terminal, {}).get('/api/v1/secrets')) ?? {};
  expect(items).toHaveLength(40);
});
