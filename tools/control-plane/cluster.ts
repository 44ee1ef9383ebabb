import { mkdirSync } from 'node:fs';
import { resolve } from 'node:path';
import { ensureBinaries, locateBinaries } from './build.ts';
import type { BinaryName } from './binaries.ts';
import {
  apiServerArguments,
  controllerManagerArguments,
  etcdArguments,
  kwokArguments,
  ownEtcd,
  schedulerArguments,
  SERVICE_IP,
} from './components.ts';
import {
  DEFAULT_AUDIT_POLICY,
  writeAdmissionConfiguration,
  writeAuditPolicy,
  type StaticManifests,
} from './configuration.ts';
import { ADMIN, createCredentials, createUserCredentials, WEBHOOK_CA, WEBHOOK_CLIENT } from './credentials.ts';
import { COMPONENT_NAMES, layoutOf, type ComponentName, type Layout, type PairFiles } from './layout.ts';
import { freePorts } from './ports.ts';
import { prebuiltBinaries } from './prebuilt.ts';
import { aggregateRoles } from './rbac.ts';
import { ComponentStartError } from './readiness.ts';
import { ensureRelease, type Release } from './releases.ts';
import { isServer, openCluster, writeAccessFiles, type Cluster } from './running.ts';
import { hasState, readState, writeState, type ClusterState, type ComponentState, type EtcdAddress } from './state.ts';

export type { Cluster } from './running.ts';

export interface ClusterUser {
  /** CN of the client certificate, and name of the context. */
  readonly name: string;
  /** O of the client certificate. */
  readonly groups: readonly string[];
  /** A ClusterRole granted to the user in the whole cluster, such as `cluster-admin` or `edit`. Default: none. */
  readonly role?: string;
}

type OptionalComponent = 'controller-manager' | 'scheduler' | 'kwok';

export interface ClusterOptions {
  /** The directory for everything. It is created if it does not exist. */
  readonly dir: string;
  /** In addition to etcd and the API server. Default: none. */
  readonly components?: readonly OptionalComponent[];
  /** Of the API server and its controllers. Default: the version of `binaries.ts`. */
  readonly release?: Release | undefined;
  /** True: a cluster of only etcd and the API server takes the older versions of `prebuilt.ts` rather than compile. Default: false. */
  readonly mayDownload?: boolean | undefined;
  /** True: the controller manager and the scheduler exit if they cannot renew their Leases. Default: false. */
  readonly leaderElection?: boolean | undefined;
  /** Instead of an etcd of its own. The API server starts when `ready` has resolved, which is called after `onConfigured`. */
  readonly externalEtcd?: { readonly address: EtcdAddress; readonly ready?: () => Promise<void> };
  /** Default: system:kube-scheduler. */
  readonly schedulerUser?: Omit<ClusterUser, 'role'> | undefined;
  readonly users?: readonly ClusterUser[];
  /** `host:port` of each webhook URL, exactly as in the URL. The API server uses its client certificate for these. */
  readonly webhookHosts?: readonly string[];
  /** Instead of a generated one with CN=apiserver-webhook-client. */
  readonly webhookClientCert?: PairFiles & { readonly caFile: string };
  readonly staticManifests?: StaticManifests;
  readonly featureGates?: Readonly<Record<string, boolean>>;
  readonly extraApiServerArgs?: readonly string[];
  readonly extraControllerArgs?: readonly string[];
  /** True: the processes continue after this one, and `attachCluster` finds them. Default: false, they end with this process. */
  readonly detached?: boolean;
  /** A complete audit.k8s.io/v1 Policy. Default: level Metadata at ResponseComplete for everything except leases and events. */
  readonly auditPolicy?: object;
  /** For each process. Default: 90,000. */
  readonly readyTimeoutMs?: number;
  /** Lines about long steps. Default: standard error. */
  readonly onProgress?: (line: string) => void;
  /**
   * Called when all files are written, including the kubeconfig, and before the processes start, which may have to be built first. Called again if
   * they start on other ports.
   */
  readonly onConfigured?: (cluster: Cluster) => void;
  /** Ends the build of a missing binary. */
  readonly signal?: AbortSignal | undefined;
}

const PORT_ATTEMPTS_MAX = 5;

/**
 * Starts an isolated control plane and returns when it answers: etcd and kube-apiserver, and the requested controllers.
 * @throws ComponentStartError with the end of the log if a process does not start (the others are stopped again), Error if the directory already has a
 * cluster or a binary cannot be built.
 */
export async function startCluster(options: ClusterOptions): Promise<Cluster> {
  const layout = layoutOf(resolve(options.dir));
  if (hasState(layout)) throw new Error(`${layout.dir} already holds a cluster: attachCluster() opens it`);
  const { users = [], leaderElection = false } = options;
  const names = [ADMIN, ...users.map(({ name }) => name)];
  if (new Set(names).size < names.length) throw new Error(`user names must differ, also from "${ADMIN}"`);

  const externalEtcd = options.externalEtcd?.address;
  const components = new Set<ComponentName>(externalEtcd ? ['kube-apiserver'] : ['etcd', 'kube-apiserver']);
  for (const name of options.components ?? []) components.add(name === 'kwok' ? name : `kube-${name}`);
  const released = await downloadedBinaries(options);
  const needed = [...components, 'kubectl' as const].filter((name) => !(name in released));
  const binaries = await locateBinaries(needed);
  const built = ensureBinaries(needed, {
    signal: options.signal,
    ...(options.onProgress && { onProgress: options.onProgress }),
  });
  // The caller is informed.
  built.catch(() => {});

  for (const dir of [layout.dir, layout.configDir, layout.logDir]) mkdirSync(dir, { recursive: true, mode: 0o700 });
  await createCredentials(layout, SERVICE_IP, options.schedulerUser);
  await Promise.all(users.map((user) => createUserCredentials(layout, user)));
  const { apiServerOptions, webhookClientCaFile } = writeApiServerFiles(layout, options);

  const cluster = await startOnFreePorts(layout, options, built, ([apiServerPort, etcdPort]) => {
    const apiServerUrl = `https://127.0.0.1:${apiServerPort}`;
    const etcd = externalEtcd ?? ownEtcd(layout, `https://127.0.0.1:${etcdPort}`);
    const args: Record<ComponentName, string[]> = {
      etcd: etcdArguments(layout, etcdPort),
      'kube-apiserver': apiServerArguments(layout, {
        ...apiServerOptions,
        port: apiServerPort,
        etcd,
        hasControllerManager: components.has('kube-controller-manager'),
      }),
      'kube-controller-manager': [
        ...controllerManagerArguments(layout, leaderElection),
        ...(options.extraControllerArgs ?? []),
      ],
      'kube-scheduler': schedulerArguments(layout, leaderElection),
      kwok: kwokArguments(layout),
    };
    return {
      version: 1,
      detached: options.detached ?? false,
      apiServerUrl,
      etcdEndpoint: etcd.endpoint,
      ...(externalEtcd && { externalEtcd }),
      kubectl: released.kubectl ?? binaries.kubectl,
      webhookClientCaFile,
      users: users.map(({ name, groups }) => ({ name, groups })),
      components: COMPONENT_NAMES.filter((name) => components.has(name)).map((name): ComponentState => ({
        name,
        command: released[name] ?? binaries[name],
        args: args[name],
        logFile: layout.log(name),
      })),
    };
  });

  try {
    if (!components.has('kube-controller-manager')) await aggregateRoles(cluster.request);
    const controllers = [...components].filter((name) => !isServer(name));
    await Promise.all(controllers.map((name) => cluster.start(name)));
    for (const { name, role } of users) if (role !== undefined) await cluster.grantRole({ user: name, role });
    return cluster;
  } catch (error) {
    await cluster.stop();
    throw error;
  }
}

/**
 * Opens a cluster that another process started, from its `cluster.json`. Its processes may be running or not.
 * @throws Error if the directory has no cluster.
 */
export function attachCluster(dir: string): Promise<Cluster> {
  const layout = layoutOf(resolve(dir));
  return Promise.resolve().then(() => {
    readState(layout);
    return openCluster(layout, {});
  });
}

async function downloadedBinaries(options: ClusterOptions): Promise<Partial<Record<BinaryName, string>>> {
  const { release, mayDownload = false, components = [], externalEtcd } = options;
  if (release !== undefined) return ensureRelease(release);
  // conda-forge has no kwok, and the store is tested with the compiled API server.
  return mayDownload && components.length === 0 && externalEtcd === undefined ? prebuiltBinaries(options) : {};
}

function writeApiServerFiles(layout: Layout, options: ClusterOptions) {
  const staticManifests = options.staticManifests ?? {};
  const admissionConfiguration = writeAdmissionConfiguration(layout, {
    webhookHosts: options.webhookHosts ?? [],
    clientCertificate: options.webhookClientCert ?? layout.pair(WEBHOOK_CLIENT),
    staticManifests,
  });
  const gates = Object.keys(staticManifests).length > 0 ? { ManifestBasedAdmissionControlConfig: true } : {};
  return {
    webhookClientCaFile: options.webhookClientCert?.caFile ?? layout.pair(WEBHOOK_CA).certFile,
    apiServerOptions: {
      admissionConfiguration,
      auditPolicy: writeAuditPolicy(layout, options.auditPolicy ?? DEFAULT_AUDIT_POLICY),
      featureGates: { ...gates, ...options.featureGates },
      extraArgs: options.extraApiServerArgs ?? [],
    },
  };
}

/** Another process may take a free port before its server listens on it. Then everything starts again on other ports. */
async function startOnFreePorts(
  layout: Layout,
  options: ClusterOptions,
  built: Promise<unknown>,
  stateFor: (ports: readonly [number, number]) => ClusterState,
): Promise<Cluster> {
  for (let attempt = 1; ; attempt += 1) {
    const [first = 0, second = 0] = await freePorts(2);
    const state = stateFor([first, second]);
    writeState(layout, state);
    writeAccessFiles(layout, state);
    const cluster = openCluster(
      layout,
      options.readyTimeoutMs === undefined ? {} : { readyTimeoutMs: options.readyTimeoutMs },
    );
    options.onConfigured?.(cluster);
    await built;
    try {
      await options.externalEtcd?.ready?.();
      await Promise.all(state.components.flatMap(({ name }) => (isServer(name) ? [cluster.start(name)] : [])));
      return cluster;
    } catch (error) {
      await cluster.stop();
      const again = error instanceof ComponentStartError && error.addressInUse && attempt < PORT_ATTEMPTS_MAX;
      if (!again) throw error;
    }
  }
}
