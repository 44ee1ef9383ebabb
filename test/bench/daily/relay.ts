import { cpSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import type { Playground } from '../../../tools/playground/playground.ts';
import { DelayProxies } from '../commit/delay-proxy.ts';

/** In each direction. */
export const DELAY_MS = 50;

export interface Relay {
  /** With this, kubectl and the plugin reach the API server and the node only through the relay. */
  readonly env: Readonly<Record<string, string>>;
  readonly close: () => void;
}

export async function startRelay({ dir, cluster, layout, state }: Playground): Promise<Relay> {
  const targets = [Number(new URL(cluster.apiServerUrl).port), state.nodes[0]?.ports.api ?? 0];
  const proxies = await DelayProxies.start(targets.length, DELAY_MS);
  proxies.connect(targets);
  const [kubeconfig, home] = [join(dir, 'far.kubeconfig'), join(dir, 'far-chain')];
  cpSync(cluster.kubeconfig, kubeconfig);
  cpSync(layout.chainHome, home, { recursive: true });
  for (const [i, file] of [kubeconfig, join(home, 'config.yaml')].entries()) {
    const [text, address] = [readFileSync(file, 'utf8'), `127.0.0.1:${targets[i]}`];
    if (!text.includes(address)) throw new Error(`${file} does not name ${address}`);
    writeFileSync(file, text.replaceAll(address, `127.0.0.1:${proxies.ports[i]}`));
  }
  return { env: { KUBECONFIG: kubeconfig, KUBECTL_CHAIN_HOME: home }, close: () => proxies.close() };
}
