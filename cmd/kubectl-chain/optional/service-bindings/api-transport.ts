import { utf8Decode } from '../../../../src/codec/index.ts';
import { isChainError } from '../../../../src/errors/chain-error.ts';
import type { Transport } from '../../../../src/kube/client-node.ts';
import { KubeHttp } from '../../../../src/kube/kube-http.ts';
import { readServiceAccount, type ClusterConfig } from '../../../../src/kube/kubeconfig.ts';
import { flagsOf, KubeApi } from '../../core/cluster/kube-api.ts';
import { kubeContext } from '../../core/cluster/kubeconfig.ts';
import type { KubectlOptions } from '../../core/output/options.ts';
import { statusIn } from '../../../../src/review/cluster/api-status.ts';
import type { Terminal } from '../../core/terminal/terminal.ts';

const KUBECTL_VERBS: Readonly<Record<string, string>> = { POST: 'create', PUT: 'replace' };
const IN_CLUSTER_FLAG = /^--(kubeconfig|context|server|token|as|request-timeout)=/;

/** Reaches the API server at the address and as the user that kubectl would. Throws CLI_KUBECTL. */
export async function apiTransport(terminal: Terminal, options: KubectlOptions, timeoutMs: number): Promise<Transport> {
  const { name, hasCredentialPlugin } = kubeContext(terminal.env, options);
  const isPod = name === '' && terminal.env['KUBERNETES_SERVICE_HOST'] !== undefined;
  if (isPod && flagsOf(options).every((flag) => IN_CLUSTER_FLAG.test(flag)))
    return inClusterTransport(() => readServiceAccount(terminal.env), options, timeoutMs);
  // kubectl counts an interactive login as time of the request, so the default timeout would interrupt it.
  const kube = new KubeApi(terminal, hasCredentialPlugin ? options : { ...options, requestTimeout: `${timeoutMs}ms` });
  // Fails without a context, where a request would go to kubectl's default address.
  if (options.server === undefined && options.cluster === undefined) await kube.run(['config', 'view', '--minify']);
  return kubectlTransport(kube);
}

function kubectlTransport(kube: KubeApi): Transport {
  return async ({ method, path, body }) => {
    const verb = KUBECTL_VERBS[method] ?? method.toLowerCase();
    try {
      const stdout = await kube.run([verb, `--raw=${path}`, ...(body === undefined ? [] : ['--filename=-'])], body);
      return { status: 200, text: utf8Decode(stdout) };
    } catch (cause) {
      if (!isChainError(cause, 'CLI_KUBECTL')) throw cause;
      const { reasons, message } = statusIn(cause.payload.reason);
      if (reasons.includes('NotFound')) return { status: 404, text: JSON.stringify({ message }) };
      throw new Error(message, { cause });
    }
  };
}

/** A pod may have no kubectl, and kubectl ignores the pod's service account when it gets --request-timeout or --as. */
export function inClusterTransport(
  readAccount: () => ClusterConfig,
  { server, token, as }: KubectlOptions,
  timeoutMs: number,
): Transport {
  return async (request) => {
    const account = readAccount();
    const headers = {
      ...account.headers,
      ...(token && { authorization: `Bearer ${token}` }),
      ...(as && { 'impersonate-user': as }),
    };
    const address = server ? new URL(server.replace(/\/+$/, '')) : account.server;
    if (address.protocol !== 'https:') throw new Error('--server must begin with https://');
    const http = new KubeHttp(() => ({ ...account, server: address, headers }));
    return http.sendRaw(request, timeoutMs).finally(() => http.close());
  };
}
