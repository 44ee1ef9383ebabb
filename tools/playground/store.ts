/** The parts of a playground in which the chain takes the place of etcd. */
import { join, resolve } from 'node:path';
import { readNodeConfig } from '../../src/config/config.ts';
import { openDump } from '../../src/etcd/transfer/dump-file.ts';
import { EtcdClient, keyBytes } from '../../src/etcd/transfer/etcd-client.ts';
import { makeStoreCertificates } from '../../src/etcd/transfer/setup.ts';
import type { EtcdAddress } from '../control-plane/state.ts';
import type { PlaygroundLayout } from './layout.ts';
import { waitForProgram } from './node-process.ts';
import { NODE } from './paths.ts';
import type { Runner } from './run-command.ts';
import type { NodeState } from './state.ts';

const tlsFile = (layout: PlaygroundLayout, { org }: NodeState, name: string): string =>
  join(layout.org(org).nodeDir, 'tls', name);

/** What the genesis says about the store. */
export function storePlan({ importFile }: { readonly importFile?: string }): { readonly importSha256?: string } {
  return importFile === undefined ? {} : { importSha256: openDump(importFile).sha256 };
}

/** The etcd API of a node, for the API servers of its organisation. */
export function storeAddress(layout: PlaygroundLayout, node: NodeState): EtcdAddress {
  return {
    endpoint: `https://127.0.0.1:${node.storePorts?.api}`,
    caFile: tlsFile(layout, node, 'etcd-ca.crt'),
    certFile: tlsFile(layout, node, 'apiserver-etcd-client.crt'),
    keyFile: tlsFile(layout, node, 'apiserver-etcd-client.key'),
  };
}

/** `store` in node.yaml. */
export function storeSection(
  layout: PlaygroundLayout,
  node: NodeState,
  nodes: readonly NodeState[],
  importFile?: string,
): object {
  const peerOf = ({ storePorts }: NodeState): string => `127.0.0.1:${storePorts?.peer}`;
  return {
    api: {
      listen: `127.0.0.1:${node.storePorts?.api}`,
      key: tlsFile(layout, node, 'etcd.key'),
      certificate: tlsFile(layout, node, 'etcd.crt'),
      clientCa: storeAddress(layout, node).caFile,
    },
    peer: { listen: peerOf(node), addresses: Object.fromEntries(nodes.map((each) => [each.org, peerOf(each)])) },
    ...(importFile === undefined ? {} : { importFile: resolve(importFile) }),
  };
}

/** Makes the certificates; with `run`, by the command. */
export async function setUpStore(layout: PlaygroundLayout, { org }: NodeState, run?: Runner): Promise<void> {
  const { config } = layout.org(org);
  if (run === undefined) await makeStoreCertificates(readNodeConfig(config), []);
  else await run(NODE, [layout.chainNode, 'store', 'setup', '--config', config]);
}

/** Returns when the node answers a linearizable read. An API server ends if it has no answer within 20 seconds. */
export async function waitForStore(layout: PlaygroundLayout, node: NodeState, timeoutMs: number): Promise<void> {
  const client = new EtcdClient(storeAddress(layout, node));
  const answers = () => client.call('Range', { key: keyBytes('health') }, 5_000).then(() => true);
  await waitForProgram(`the store of ${node.org}`, node, answers, timeoutMs).finally(() => client.close());
}
