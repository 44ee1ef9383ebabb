/**
 * A process that does for replicas what their two Services do in a cluster: one address for the webhook, and one for the API. Like kube-proxy, it gives
 * each new connection to a ready replica by chance, tries no second one, and never closes a connection. The failover would hide more faults than that.
 */
import { randomInt } from 'node:crypto';
import { readFileSync } from 'node:fs';
import { connect, createServer, type Socket } from 'node:net';
import { setTimeout as sleep } from 'node:timers/promises';
import { probeReadiness, type Probe } from '../../webhook/failover/probe.ts';
import { playgroundLayout } from './layout.ts';
import { readState, type NodeState } from './state.ts';

const HOST = '127.0.0.1';
const PROBE_INTERVAL_MS = 500;
/** That of the pod. */
const PROBE_TIMEOUT_MS = 3_000;

const layout = playgroundLayout(process.argv[2] ?? '');
const caPem = readFileSync(layout.webhookCaFile, 'utf8');
/** By the port of the webhook. `readyPid` is the process that was ready at the last probe. */
const pods = new Map<number, { readonly probe: Probe; readyPid?: number | undefined; isProbed?: boolean }>();

async function probe({ ports, process: running, replica }: NodeState): Promise<void> {
  const pod = pods.get(ports.webhook) ?? { probe: { url: `https://${HOST}:${ports.webhook}/readyz`, caPem } };
  pods.set(ports.webhook, pod);
  if (pod.isProbed === true) return;
  pod.isProbed = true;
  const result = await probeReadiness(pod.probe, PROBE_TIMEOUT_MS);
  const readyPid = result.ready ? running?.pid : undefined;
  if (readyPid !== pod.readyPid) console.log(JSON.stringify({ time: Date.now(), replica, ...result }));
  Object.assign(pod, { readyPid, isProbed: false });
}

function forward(client: Socket, port: 'webhook' | 'api'): void {
  const { nodes, hooks } = readState(layout);
  const only = port === 'webhook' ? hooks[0]?.only : undefined;
  const endpoints = nodes.filter(
    ({ ports, process: running, isEnding }, i) =>
      running !== undefined &&
      pods.get(ports.webhook)?.readyPid === running.pid &&
      !isEnding &&
      (only?.includes(i) ?? true),
  );
  const chosen = endpoints[randomInt(endpoints.length || 1)];
  client.on('error', () => undefined);
  if (chosen === undefined) return void client.resetAndDestroy();
  const replica = connect({ host: HOST, port: chosen.ports[port], noDelay: true, allowHalfOpen: true });
  client.on('error', () => replica.destroy());
  replica.on('error', () => client.resetAndDestroy());
  client.pipe(replica).pipe(client);
}

const { hooks, apiPort } = readState(layout);
const options = { noDelay: true, allowHalfOpen: true };
createServer(options, (client) => forward(client, 'webhook')).listen(hooks[0]?.port, HOST);
createServer(options, (client) => forward(client, 'api')).listen(apiPort, HOST);
for (;;) {
  for (const node of readState(layout).nodes) void probe(node);
  await sleep(PROBE_INTERVAL_MS);
}
