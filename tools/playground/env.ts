import { writeFileAtomically } from '../control-plane/files.ts';
import type { Cluster } from '../control-plane/cluster.ts';
import { hookUrl } from './hooks.ts';
import { filesOf, type PlaygroundLayout } from './layout.ts';
import { UNBOUND_USER } from './organisations.ts';
import { CLUSTER_NAME } from './paths.ts';
import { membersOf, storeOf, type PlaygroundState } from './state.ts';
import { storeAddress } from './store.ts';

/** Writes `env.json`, the interface for processes that use a playground but did not start it. Fields are only added. */
export function writeEnv(layout: PlaygroundLayout, cluster: Cluster, state: PlaygroundState): void {
  const env = {
    version: 1,
    kubeconfig: cluster.kubeconfig,
    adminContext: cluster.adminContext,
    kubectl: cluster.kubectl,
    plugin: layout.plugin,
    chainHome: layout.chainHome,
    profile: state.profile,
    cluster: CLUSTER_NAME,
    ...(state.apiPort !== undefined && { apiUrl: `https://127.0.0.1:${state.apiPort}` }),
    nodes: state.nodes.map(({ org, replica = 0, ports, process, logFile, enginePort }) => ({
      org,
      ...(state.apiPort !== undefined && { replica }),
      pid: process?.pid ?? -1,
      apiUrl: `https://127.0.0.1:${ports.api}`,
      peerAddress: `127.0.0.1:${ports.peer}`,
      metricsUrl: `http://127.0.0.1:${ports.metrics}/metrics`,
      dataDir: filesOf(layout, { org, replica }).dataDir,
      configFile: filesOf(layout, { org, replica }).config,
      logFile,
      ...(enginePort !== undefined && { cometbftAddress: `127.0.0.1:${enginePort}` }),
    })),
    members: membersOf(state).map(({ org, person }) => ({
      name: person,
      org,
      keyFile: layout.org(org).memberKey(person),
      passphraseFile: layout.passphraseFile,
    })),
    users: membersOf(state).map(({ org, person }) => ({ name: person, org, kubeconfigContext: person })),
    unboundUser: { name: UNBOUND_USER, kubeconfigContext: UNBOUND_USER },
    hooks: state.hooks.map((hook) => ({ orgs: hook.orgs, url: hookUrl(hook) })),
    webhookUrls: state.nodes.map(({ org, ports }) => {
      const { pathSecret } = state.hooks.find(({ orgs }) => orgs.includes(org)) ?? {};
      return { org, url: hookUrl({ port: ports.webhook, ...(pathSecret !== undefined && { pathSecret }) }) };
    }),
    ...(state.page && {
      page: {
        url: state.page.url,
        pid: state.page.process?.pid ?? -1,
        configFile: layout.page.config,
        logFile: state.page.logFile,
      },
    }),
    etcd: cluster.etcd,
    ...(storeOf(state) === 'chain' && {
      storeEndpoints: state.nodes.map((node) => ({ org: node.org, ...storeAddress(layout, node) })),
    }),
    auditLog: cluster.auditLog,
    controlPlane: cluster.processes.map(({ name, pid, logFile }) => ({ name, pid, logFile })),
  };
  writeFileAtomically(layout.envFile, `${JSON.stringify(env, null, 2)}\n`);
}
