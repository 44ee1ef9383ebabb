/** A local process in place of a controller's Pod. */
import { mkdtempSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { ensureBinaries } from '../../../tools/control-plane/build.ts';
import { createAuthority, issue } from '../../../tools/control-plane/pki.ts';
import { startProcess, terminate } from '../../../tools/control-plane/process.ts';
import type { Playground } from '../../../tools/playground/playground.ts';
import { relay } from '../gitops/relay.ts';
import { asAdmin } from '../harness/objects.ts';
import type { AddOn } from './installation.ts';

/** Reloader listens on a fixed port of all addresses, and KEDA contains the clients of many clouds. So each gets a network with only a loopback device. */
const UNSHARE = ['--user', '--map-root-user', '--net', '--pid', '--fork', '--kill-child'];
const SCRIPT = `cd "$HOME"
ip link set lo up
for port in $PORTS; do
  "$NODE" "$RELAY" "$port" "$HOME/$port" &
  until [ -n "$(ss -Hlt "sport = :$port")" ]; do sleep 0.2; done
done
exec "$@"`;

/** It reaches only the API server and `otherPorts` of 127.0.0.1. Returns the function that kills it. */
export async function startPod(
  playground: Playground,
  addOn: AddOn,
  otherPorts: readonly number[] = [],
): Promise<() => Promise<void>> {
  const { binary, serviceAccount, args, env } = addOn;
  const command = (await ensureBinaries([binary]))[binary];
  const dir = mkdtempSync(join(playground.dir, `${binary}-`));
  const kubeconfig = join(dir, 'kubeconfig');
  writeFileSync(kubeconfig, JSON.stringify(await kubeconfigOf(playground, addOn)), { mode: 0o600 });
  await writeCertificates(dir, serviceAccount);
  const ports = [Number(new URL(playground.cluster.apiServerUrl).port), ...otherPorts];
  const relays = ports.map((port) => relay({ path: join(dir, String(port)) }, { host: '127.0.0.1', port }));
  const pod = await startProcess({
    command: 'unshare',
    args: [...UNSHARE, 'sh', '-ec', SCRIPT, 'sh', command, ...args],
    env: {
      ...env,
      PATH: `${process.env['PATH']}:/usr/sbin`,
      HOME: dir,
      TMPDIR: dir,
      KUBECONFIG: kubeconfig,
      // The audit log has a list at once, but a watch only at its end.
      KUBE_FEATURE_WatchListClient: 'false',
      NODE: process.execPath,
      RELAY: join(import.meta.dirname, '..', 'gitops', 'relay.ts'),
      PORTS: ports.join(' '),
    },
    logFile: join(playground.dir, `${binary}.log`),
    detached: false,
  });
  return async () => {
    await terminate(pod, 0);
    for (const server of relays) server.close();
  };
}

async function kubeconfigOf(playground: Playground, { namespace, serviceAccount: name }: AddOn): Promise<object> {
  const path = `/api/v1/namespaces/${namespace}/serviceaccounts/${name}/token`;
  const { status } = await asAdmin(playground, 'POST', path, { spec: {} });
  const { apiServerUrl: server, caFile } = playground.cluster;
  return {
    clusters: [{ name, cluster: { server, 'certificate-authority': caFile } }],
    users: [{ name, user: { token: (status as { token: string }).token } }],
    contexts: [{ name, context: { cluster: name, user: name } }],
    'current-context': name,
  };
}

/** KEDA does not start without them. In a cluster, the kubelet mounts them from a Secret. */
async function writeCertificates(dir: string, commonName: string): Promise<void> {
  const authority = await createAuthority('controllers');
  const { certificate, privateKey } = await issue(authority, { commonName, hosts: ['127.0.0.1'] });
  const files = { 'ca.crt': authority.certificate, 'tls.crt': certificate, 'tls.key': privateKey };
  for (const [name, pem] of Object.entries(files)) writeFileSync(join(dir, name), pem, { mode: 0o600 });
}
