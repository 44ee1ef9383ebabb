import { spawn, type ChildProcessWithoutNullStreams } from 'node:child_process';
import { lookup } from 'node:dns/promises';
import type { Route } from '../../../../src/client/transport.ts';
import { statusIn } from '../terminal/api-status.ts';
import { findKubectl } from '../terminal/kubectl-process.ts';
import { withoutUserDefaults } from '../terminal/kuberc.ts';
import type { Terminal } from '../terminal/terminal.ts';
import { CLIENT_ROLE } from './client-access.ts';

/** SERVICE.NAMESPACE.svc, the names of Services inside the cluster. */
const serviceHost = /^([a-z0-9-]+)\.([a-z0-9-]+)\.svc$/;

/** kubectl and its child processes end together with this process, however it ends: the shell then reads the end of its input. */
const exitWithParent = '"$0" "$@" <&- & exec >&- 2>&-; read -r _; trap : TERM; kill 0; wait';

/**
 * Connections to nodes that are Services of a cluster, for one command. Starts one `kubectl port-forward` for each node, so that a kubeconfig is
 * enough to reach it. Inside a pod of the cluster, the Services have addresses.
 */
export class PortForwards implements Route {
  readonly #env: Terminal['env'];
  readonly #flags: readonly string[];
  readonly #timeoutMs: number;
  readonly #ports = new Map<string, Promise<number>>();
  readonly #started: ChildProcessWithoutNullStreams[] = [];

  constructor(env: Terminal['env'], flags: readonly string[], timeoutMs: number) {
    this.#env = env;
    this.#flags = flags;
    this.#timeoutMs = timeoutMs;
  }

  async portTo(host: string, port: number): Promise<number | undefined> {
    const [, service, namespace] = serviceHost.exec(host) ?? [];
    if (service === undefined || namespace === undefined) return undefined;
    const isInPod = (this.#env['KUBERNETES_SERVICE_HOST'] ?? '') !== '';
    // The pod of a pipeline may run in another cluster than the nodes.
    if (isInPod && (await lookup(host).catch(() => undefined)) !== undefined) return undefined;
    const key = `${host}:${port}`;
    // If the port-forward has ended, the next request starts a new one: the pod may be running again.
    const known = this.#ports.get(key) ?? this.#forward(service, namespace, port, () => this.#ports.delete(key));
    this.#ports.set(key, known);
    return known;
  }

  close(): void {
    for (const child of this.#started) end(child);
  }

  #forward(service: string, namespace: string, port: number, onEnd: () => void): Promise<number> {
    const target = [`service/${service}`, `:${port}`, `--namespace=${namespace}`, '--address=127.0.0.1'];
    const args = ['port-forward', ...this.#flags, ...target, '--pod-running-timeout=1s'];
    const kubectl = findKubectl(this.#env);
    const options = { env: { ...this.#env, ...withoutUserDefaults(this.#env) } };
    const child =
      process.platform === 'win32'
        ? spawn(kubectl, args, options)
        : spawn('/bin/sh', ['-c', exitWithParent, kubectl, ...args], { ...options, detached: true });
    this.#started.push(child);
    return new Promise((resolve, reject) => {
      let reported = '';
      const fail = (reason: string): void => {
        clearTimeout(timer);
        onEnd();
        end(child);
        const refusal = refusalIn(reason);
        reject(
          new Error(
            refusal ??
              `kubectl port-forward service/${service} -n ${namespace}: ${reason}${rbacRemedy(reason, namespace)}`,
          ),
        );
      };
      const timer = setTimeout(() => fail(`timed out after ${this.#timeoutMs} ms`), this.#timeoutMs);
      child.on('error', ({ message }) => fail(message));
      child.stderr.on('data', (chunk: Buffer) => {
        reported += chunk.toString();
      });
      child.stderr.on('end', () => fail(reported.trim().replace(/^error: /, '') || 'kubectl exited'));
      child.stdout.on('data', (chunk: Buffer) => {
        const local = /^Forwarding from 127\.0\.0\.1:(\d+)/.exec(chunk.toString())?.[1];
        if (local === undefined) return;
        clearTimeout(timer);
        resolve(Number(local));
      });
    });
  }
}

/** The webhooks also review connections to the pods of the chain. Undefined if they did not refuse this one. */
function refusalIn(reason: string): string | undefined {
  const { causes, codes } = statusIn(reason);
  const isDown = causes.includes('hook-down');
  if (!isDown && !codes.includes('NO_QUORUM')) return undefined;
  const why = isDown ? 'all nodes of a webhook are down' : 'the chain has no quorum';
  return `${why}, so the API server refuses connections to its pods. Find the pods that are not running: kubectl get pods -A -l app.kubernetes.io/name=kubectl-chain`;
}

const rbacRemedy = (reason: string, namespace: string): string =>
  statusIn(reason).causes.includes('rbac-denied')
    ? `. Where \`init\` has created this role, an administrator gives you access: kubectl create rolebinding NAME -n ${namespace} --role ${CLIENT_ROLE} --user USER`
    : '';

function end(child: ChildProcessWithoutNullStreams): void {
  if (process.platform === 'win32') child.kill();
  for (const stream of [child.stdin, child.stdout, child.stderr]) stream.destroy();
  child.unref();
}
