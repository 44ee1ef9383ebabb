import { statSync } from 'node:fs';
import { delimiter, join } from 'node:path';
import { parse } from 'yaml';
import { ChainError } from '../../../../src/errors/chain-error.ts';
import type { KubectlOptions } from '../output/options.ts';
import { readText } from '../terminal/files.ts';
import { readIfExists } from '../terminal/home.ts';
import type { Terminal } from '../terminal/terminal.ts';
import { userHome } from '../terminal/user-home.ts';

/** The parts of a kubeconfig that the plugin needs. kubectl handles servers and credentials. */
export interface KubeContext {
  /** Empty if there is none. */
  readonly name: string;
  readonly namespace: string;
  /** False if there is a kubeconfig, and it lacks the context that --context names. */
  readonly isKnown: boolean;
  /** The user has a credential plugin, which may ask for a password, or to open a page and enter a code. */
  readonly hasCredentialPlugin: boolean;
  /** Path prefix of the API server, for example for a cluster behind Rancher; usually empty. */
  readonly serverPath: string;
  /** URL of the API server; empty if the kubeconfig has none. */
  readonly server: string;
}

interface NamedEntry {
  readonly name?: unknown;
  readonly context?: { readonly namespace?: unknown; readonly user?: unknown; readonly cluster?: unknown } | null;
  readonly cluster?: { readonly server?: unknown } | null;
  readonly user?: { readonly exec?: unknown } | null;
}

type File = Readonly<Record<string, unknown>>;

const serviceAccountFolder = '/var/run/secrets/kubernetes.io/serviceaccount';

/**
 * The rules of client-go (tools/clientcmd/loader.go): only --kubeconfig, or the files of KUBECONFIG, or ~/.kube/config. If several files define a
 * name, the first one wins. Missing files are skipped, except the one of --kubeconfig. Throws CLI_FILE.
 */
export function kubeContext(
  env: Terminal['env'],
  options: KubectlOptions,
  podFolder = serviceAccountFolder,
): KubeContext {
  const files = readFiles(env, options.kubeconfig);
  const entry = (list: string, name: unknown): NamedEntry | undefined =>
    files
      .flatMap((file) => (Array.isArray(file[list]) ? (file[list] as NamedEntry[]) : []))
      .find((each) => each?.name === name);
  const name = textOf(options.context) || textOf(files.map((file) => file['current-context']).find(textOf));
  const context = entry('contexts', name)?.context;
  const server =
    textOf(options.server) || textOf(entry('clusters', textOf(options.cluster) || context?.cluster)?.cluster?.server);
  const user = entry('users', textOf(options.user) || context?.user)?.user;
  return {
    name,
    namespace: textOf(context?.namespace) || namespaceOfPod(env, podFolder) || 'default',
    isKnown: options.context === undefined || context !== undefined || files.length === 0,
    hasCredentialPlugin: typeof user?.exec === 'object' && user.exec !== null,
    serverPath: URL.canParse(server) ? new URL(server).pathname.replace(/\/+$/, '') : '',
    server,
  };
}

function readFiles(env: Terminal['env'], kubeconfig: string | undefined): readonly File[] {
  if (kubeconfig !== undefined) return kubeconfig === '' ? [] : [parseFile(kubeconfig, readText(kubeconfig))];
  const listed = env['KUBECONFIG'] ?? '';
  const names = listed === '' ? [join(userHome(env), '.kube', 'config')] : listed.split(delimiter).filter(Boolean);
  return names.flatMap((file) => {
    const text = readIfExists(file);
    return text === undefined ? [] : [parseFile(file, text)];
  });
}

/** In a pod, the default namespace is that of its ServiceAccount, with or without a kubeconfig (client-go, `DeferredLoadingClientConfig`). */
function namespaceOfPod(env: Terminal['env'], folder: string): string {
  const isPod =
    textOf(env['KUBERNETES_SERVICE_HOST']) !== '' &&
    textOf(env['KUBERNETES_SERVICE_PORT']) !== '' &&
    statSync(join(folder, 'token'), { throwIfNoEntry: false })?.isDirectory() === false;
  return isPod ? textOf(env['POD_NAMESPACE']) || (readIfExists(join(folder, 'namespace')) ?? '').trim() : '';
}

const textOf = (value: unknown): string => (typeof value === 'string' ? value : '');

/** By their text: a command asks for its context many times, and a kubeconfig with many clusters is large. */
const parsed = new Map<string, File>();

function parseFile(file: string, text: string): File {
  try {
    // Like Go's parser: the last of two equal keys wins, and `<<` merges.
    return parsed.getOrInsertComputed(text, () => (parse(text, { uniqueKeys: false, merge: true }) ?? {}) as File);
  } catch (cause) {
    throw new ChainError('CLI_FILE', { file, reason: (cause as Error).message.split('\n')[0] ?? '' }, { cause });
  }
}
