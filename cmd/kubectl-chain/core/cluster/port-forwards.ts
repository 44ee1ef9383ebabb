import { spawn, type ChildProcess, type SpawnOptions } from 'node:child_process';
import { lookup } from 'node:dns/promises';
import { isatty } from 'node:tty';
import type { Route } from '../../../../src/client/transport.ts';
import { statusIn } from '../../../../src/review/cluster/api-status.ts';
import { CredentialPluginOutput } from '../terminal/credential-plugin-output.ts';
import { findKubectl, runKubectl } from '../terminal/kubectl-process.ts';
import { withoutUserDefaults } from '../terminal/kuberc.ts';
import type { Terminal } from '../terminal/terminal.ts';
import { CLIENT_ROLE } from './client-access.ts';
import { withoutTimeout } from './kube-api.ts';
import { ReplicaPods, type PodPort } from './replica-pods.ts';

/** SERVICE.NAMESPACE.svc, the names of Services inside the cluster. */
const serviceHost = /^([a-z0-9-]+)\.([a-z0-9-]+)\.svc$/;

/** kubectl and its child processes end together with this process, however it ends: the shell then reads the end of descriptor 3. */
const EXIT_WITH_PARENT =
  'exec 4<&0; "$0" "$@" <&4 3<&- 4<&- & exec <&3 4<&- >&- 2>&-; read -r _; trap : TERM; kill 0; wait';
/** A credential plugin may open a browser without a word. One that has prompted gets as long as it needs. */
const SILENT_LOGIN_MS = 180_000;

interface Target {
  readonly service: string;
  readonly namespace: string;
  readonly port: number;
  /** Without one, kubectl chooses among the pods of the Service. */
  readonly chosen?: PodPort | undefined;
  /** Called when a port-forward that was open has ended. */
  readonly onEnd: () => void;
}

/**
 * Connections to nodes that are Services of a cluster, for one command. Starts one `kubectl port-forward` for each node, so that a kubeconfig is
 * enough to reach it. Inside a pod of the cluster, the Services have addresses.
 */
export class PortForwards implements Route {
  /** False for a user without a key: the port-forward is their only credential, even inside a pod. */
  mayConnectDirectly = true;
  readonly #env: Terminal['env'];
  readonly #flags: readonly string[];
  readonly #timeoutMs: number;
  readonly #ports = new Map<string, Promise<number>>();
  readonly #started = new Map<ChildProcess, string>();
  /** Services at which a replica has failed. */
  readonly #left = new Set<string>();
  readonly #pods = new ReplicaPods((path) => this.#read(path));
  readonly #showLogin: ((text: string) => void) | undefined;
  #login: Promise<unknown> = Promise.resolve();
  #hasPrompted = false;
  #isClosed = false;
  /** The API server refused the user at the last attempt. */
  #isDenied = false;

  /** `showLogin`: only if a credential plugin may ask the user; it gets the plugin's output. */
  constructor(env: Terminal['env'], flags: readonly string[], timeoutMs: number, showLogin?: (text: string) => void) {
    const untimed = withoutTimeout(flags);
    const isTimeoutChosen = untimed.length < flags.length;
    this.#env = env;
    this.#flags = showLogin ? untimed : flags;
    this.#timeoutMs = showLogin && !isTimeoutChosen ? Math.max(timeoutMs, SILENT_LOGIN_MS) : timeoutMs;
    this.#showLogin = showLogin;
  }

  async portTo(host: string, port: number): Promise<number | undefined> {
    const [, service, namespace] = serviceHost.exec(host) ?? [];
    if (service === undefined || namespace === undefined) return undefined;
    const isInPod = (this.#env['KUBERNETES_SERVICE_HOST'] ?? '') !== '';
    // The pod of a pipeline may run in another cluster than the nodes.
    if (isInPod && this.mayConnectDirectly && (await lookup(host).catch(() => undefined)) !== undefined)
      return undefined;
    const key = `${host}:${port}`;
    // If the port-forward has ended, the next request starts a new one: the pod may be running again.
    const onEnd = (): void => {
      if (this.#ports.get(key) === known) this.#ports.delete(key);
    };
    const known = this.#ports.get(key) ?? this.#open({ service, namespace, port, onEnd }, this.#left.has(key));
    this.#ports.set(key, known);
    known.catch(onEnd);
    return known;
  }

  forget(host: string, port: number): boolean {
    return this.#ports.delete(`${host}:${port}`);
  }

  leave(host: string, port: number): boolean {
    const key = `${host}:${port}`;
    this.#left.add(key);
    this.#ports.delete(key);
    for (const [child, to] of this.#started) if (to === key) this.#end(child);
    return !this.#isDenied;
  }

  close(): void {
    this.#isClosed = true;
    for (const child of this.#started.keys()) this.#end(child);
  }

  #end(child: ChildProcess): void {
    this.#started.delete(child);
    if (process.platform === 'win32') child.kill();
    for (const stream of child.stdio) stream?.destroy();
    child.unref();
  }

  async #read(path: string): Promise<unknown> {
    const args = [`--request-timeout=${this.#timeoutMs}ms`, ...this.#flags, 'get', '--raw', path];
    const { stdout } = await runKubectl(this.#env, [args, undefined, false], () => undefined);
    return JSON.parse(Buffer.from(stdout).toString());
  }

  /** One at a time while a credential plugin may ask the user: nobody can answer two prompts at once. */
  async #open(asked: Target, choosesPod: boolean): Promise<number> {
    const { namespace, service, port } = asked;
    // If the pods cannot be listed, the port-forward says why.
    const chosen = choosesPod ? await this.#pods.next(namespace, service, port).catch(() => undefined) : undefined;
    const target = { ...asked, chosen };
    if (this.#showLogin === undefined) return this.#forward(target);
    const opened = this.#login.then(() => this.#forwardAfterLogin(target));
    this.#login = opened.catch(() => undefined);
    return opened;
  }

  /** A port-forward has a session of its own, where a plugin cannot open /dev/tty. Such a plugin gets one run in the foreground, and caches its token. */
  async #forwardAfterLogin(target: Target): Promise<number> {
    try {
      return await this.#forward(target);
    } catch (error) {
      const show = this.#showLogin;
      const isLoginFailure = statusIn((error as Error).message).causes.includes('login-failed');
      if (show === undefined || !isLoginFailure || this.#hasPrompted || !isatty(0)) throw error;
      this.#hasPrompted = true;
      // The progress line never overwrites an open line.
      show('Logging in to the cluster. ');
      const { code } = await runKubectl(
        this.#env,
        [[...this.#flags, 'get', '--raw', '/version'], undefined, true],
        show,
      );
      show('\n');
      if (code !== 0) throw error;
      return this.#forward(target);
    }
  }

  #forward({ service, namespace, port, chosen, onEnd }: Target): Promise<number> {
    if (this.#isClosed) return Promise.reject(new Error('the command has ended'));
    const show = this.#showLogin;
    const name = chosen === undefined ? `service/${service}` : `pod/${chosen.pod}`;
    const target = [name, `:${chosen?.port ?? port}`, `--namespace=${namespace}`, '--address=127.0.0.1'];
    const args = ['port-forward', ...this.#flags, ...target, '--pod-running-timeout=1s'];
    const child = spawnKubectl(this.#env, args, show !== undefined && isatty(0));
    this.#started.set(child, `${service}.${namespace}.svc:${port}`);
    return new Promise((resolve, reject) => {
      let isOpen = false;
      const onPrompt = (text: string): void => {
        clearTimeout(timer);
        this.#hasPrompted = true;
        show?.(text);
      };
      const messages = new CredentialPluginOutput(show && onPrompt);
      const fail = (reason: string): void => {
        clearTimeout(timer);
        if (isOpen) onEnd();
        this.#end(child);
        this.#isDenied = statusIn(reason).causes.some((cause) => cause === 'rbac-denied' || cause === 'login-failed');
        const command = `kubectl port-forward ${name} -n ${namespace}`;
        reject(new Error(refusalIn(reason) ?? `${command}: ${reason}${rbacRemedy(reason, namespace)}`));
      };
      const timer = setTimeout(() => fail(`timed out after ${this.#timeoutMs} ms`), this.#timeoutMs);
      child.on('error', ({ message }) => fail(message));
      child.stderr?.on('data', (chunk: Buffer) => {
        if (!isOpen) messages.add(chunk);
      });
      child.stderr?.on('close', () =>
        fail(
          messages
            .end()
            .trim()
            .replace(/^error: /, '') || 'kubectl exited',
        ),
      );
      child.stdout?.on('data', (chunk: Buffer) => {
        const local = /^Forwarding from 127\.0\.0\.1:(\d+)/.exec(chunk.toString())?.[1];
        if (local === undefined) return;
        isOpen = true;
        clearTimeout(timer);
        messages.end();
        resolve(Number(local));
      });
    });
  }
}

function spawnKubectl(env: Terminal['env'], args: readonly string[], readsTerminal: boolean): ChildProcess {
  const kubectl = findKubectl(env);
  const options: SpawnOptions = {
    env: { ...env, ...withoutUserDefaults(env) },
    stdio: [readsTerminal ? 'inherit' : 'ignore', 'pipe', 'pipe', 'pipe'],
  };
  if (process.platform === 'win32') return spawn(kubectl, args, options);
  return spawn('/bin/sh', ['-c', EXIT_WITH_PARENT, kubectl, ...args], { ...options, detached: true });
}

/** The webhooks also review connections to the pods of the chain. Undefined if they did not refuse this one. */
function refusalIn(reason: string): string | undefined {
  const { causes, codes } = statusIn(reason);
  const isDown = causes.includes('hook-down');
  if (codes.includes('WEBHOOK_NOT_CONFIRMED'))
    return "the API server's call for a decision does not reach the webhook, so it refuses connections to the pods of the chain. If this persists, ask a cluster-admin to run: kubectl chain install";
  if (!isDown && !codes.includes('NO_QUORUM')) return undefined;
  const why = isDown ? 'all nodes of a webhook are down' : 'the chain has no quorum';
  return `${why}, so the API server refuses connections to its pods. Find the pods that are not running: kubectl get pods -A -l app.kubernetes.io/name=kubectl-chain`;
}

const rbacRemedy = (reason: string, namespace: string): string =>
  statusIn(reason).causes.includes('rbac-denied')
    ? `. If \`init\` created this role, an administrator can give you access with: kubectl create rolebinding NAME -n ${namespace} --role ${CLIENT_ROLE} --user USER`
    : '';
