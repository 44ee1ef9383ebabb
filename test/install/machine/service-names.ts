import { spawn } from 'node:child_process';
import { appendFileSync } from 'node:fs';
import { createInterface } from 'node:readline';
import { setTimeout as sleep } from 'node:timers/promises';
import type { Cluster } from '../../../tools/control-plane/cluster.ts';

/** Without a pause, the loop would spin while the API server is down. */
const RECONNECT_MS = 1_000;

/**
 * Appends the address and name of each Service to a hosts file, until `signal` aborts. The API server closes every watch after 30 to 60 minutes, and
 * when it restarts. A new watch first lists all Services, so none is missed.
 */
export async function publishServiceNames(cluster: Cluster, hostsFile: string, signal?: AbortSignal): Promise<void> {
  const published = new Set<string>();
  while (signal?.aborted !== true) {
    const watch = spawn(
      cluster.kubectl,
      [
        ...['--kubeconfig', cluster.kubeconfig],
        ...['get', 'services', '--all-namespaces', '--watch', '--no-headers'],
        '--output=custom-columns=:.spec.clusterIP,:.metadata.name,:.metadata.namespace',
      ],
      { stdio: ['ignore', 'pipe', 'inherit'] },
    );
    const stop = (): void => void watch.kill();
    signal?.addEventListener('abort', stop);
    for await (const line of createInterface(watch.stdout)) {
      const [address, name, namespace] = line.trim().split(/\s+/);
      const entry = `${address} ${name}.${namespace}.svc.cluster.local\n`;
      if (!published.has(entry)) appendFileSync(hostsFile, entry);
      published.add(entry);
    }
    signal?.removeEventListener('abort', stop);
    await sleep(RECONNECT_MS);
  }
}
