import { mkdirSync, mkdtempSync, writeFileSync } from 'node:fs';
import { delimiter, dirname, join } from 'node:path';
import { expect, test } from 'vitest';
import { ensureBinaries } from '../../../tools/control-plane/build.ts';
import { succeeded } from '../../../tools/playground/run-command.ts';
import { onTerminal } from '../../cli/on-terminal.ts';
import { withCompany } from '../harness/with-playground.ts';

const world = withCompany({ steady: true });
const LONG = { timeout: 120_000 };

/** The screen of a command of Alice, whose credential plugin runs `login` until that has succeeded once. */
async function withLogin(login: string, ...args: readonly string[]): Promise<string> {
  const { playground } = world;
  const cwd = mkdtempSync(join(playground.dir, 'login-'));
  const view = ['config', 'view', '--flatten', '--minify', '-o=json'];
  type Kubeconfig = { users: [{ name: string; user: Record<string, string> }] };
  const kubeconfig = JSON.parse(succeeded(view, await playground.kubectl('alice', view)).stdout) as Kubeconfig;
  const [{ name, user }] = kubeconfig.users;
  const apiVersion = 'client.authentication.k8s.io/v1';
  const [clientCertificateData, clientKeyData] = ['certificate', 'key'].map((part) =>
    atob(user[`client-${part}-data`] ?? ''),
  );
  writeFileSync(
    join(cwd, 'credential'),
    JSON.stringify({ apiVersion, kind: 'ExecCredential', status: { clientCertificateData, clientKeyData } }),
  );
  const script = `[ -e done ] || { ${login} && : > done; } && cat credential`;
  const exec = { apiVersion, command: 'sh', args: ['-c', script], interactiveMode: 'Always' };
  const KUBECONFIG = join(cwd, 'kubeconfig');
  writeFileSync(KUBECONFIG, JSON.stringify({ ...kubeconfig, users: [{ name, user: { exec } }] }));
  const PATH = [playground.env['PATH'], dirname((await ensureBinaries(['helm'])).helm)].join(delimiter);
  const env = { ...playground.env, PATH, KUBECONFIG, KUBERNETES_SERVICE_HOST: '', PAGER: 'cat' };
  const signal = AbortSignal.timeout(100_000);
  return (await onTerminal([playground.layout.plugin, ...args], { cwd, env, replies: { 'Code: ': 'QX7' }, signal }))
    .shown;
}

test.each([
  ['standard input', `printf 'Code: ' >&2 && read -r code && [ "$code" = QX7 ]`],
  ['/dev/tty', `printf 'Code: ' >/dev/tty && read -r code </dev/tty && [ "$code" = QX7 ]`],
])('a credential plugin can ask on %s before a port-forward', LONG, async (_, login) => {
  const shown = await withLogin(login, 'proposals', '--endpoint=https://absent.chain.svc:7001');
  expect(shown.split('Code: '), shown).toHaveLength(2);
  // A playground has no pod. Only somebody who has logged in gets this answer.
  expect(shown).toContain('services "absent" not found');
});

test.each(['echo "open your browser" >&2', 'true'])(
  'a login (%s) may outlast the request timeout',
  LONG,
  async (says) => {
    const shown = await withLogin(`${says} && sleep 6`, 'uninstall', '--dry-run', '--request-timeout=5s');
    expect(shown).toMatch(/validatingwebhookconfiguration\S*\/kubectl-chain/);
  },
);

test('a credential plugin that insists on a terminal works for Helm too', LONG, async () => {
  const chart = join(world.playground.dir, 'chart');
  mkdirSync(join(chart, 'templates'), { recursive: true });
  writeFileSync(join(chart, 'Chart.yaml'), '{apiVersion: v2, name: web, version: 1.0.0}');
  writeFileSync(join(chart, 'templates/web.yaml'), 'apiVersion: v1\nkind: ConfigMap\nmetadata: {name: web}');
  const propose = ['propose', 'change', '--key=alice', '--dry-run', '--helm', '--'];
  expect(await withLogin('true', ...propose, 'install', 'web', chart, '-n', 'shop')).toContain('configmap shop/web');
});
