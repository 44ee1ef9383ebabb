import { setTimeout as sleep } from 'node:timers/promises';
import type { Cluster } from '../control-plane/cluster.ts';
import { addFakeNode } from '../control-plane/kwok.ts';
import type { ControlPlane } from './state.ts';

/** Nodes that kwok simulates: two, so that pods have another node when one is drained. */
export const FAKE_NODES = ['node-1', 'node-2'] as const;

const DEPLOYMENT = 'kubectl-chain-check';
const DEPLOYMENTS = '/apis/apps/v1/namespaces/default/deployments';
const REPLICAS = 2;
const AVAILABLE_TIMEOUT_MS = 120_000;
const POLL_INTERVAL_MS = 100;

/** The user that acts for the kubelets. The webhooks and the nodes must exclude the same one. */
export function nodeAgents(controlPlane: ControlPlane): readonly string[] {
  return controlPlane === 'full' ? ['kwok'] : [];
}

export async function addFakeNodes(cluster: Cluster, controlPlane: ControlPlane): Promise<void> {
  if (controlPlane !== 'full') return;
  for (const name of FAKE_NODES) await addFakeNode(cluster, name);
}

interface Deployment {
  readonly status?: { readonly availableReplicas?: number };
}

/**
 * Returns when the pods of a Deployment that passed the webhooks are available, so that every controller has done its work with the gate. Then it
 * deletes the Deployment.
 * @throws Error with the last answer of the API server.
 */
export async function waitUntilDeployed(cluster: Cluster, controlPlane: ControlPlane): Promise<void> {
  if (controlPlane !== 'full') return;
  const labels = { app: DEPLOYMENT };
  const template = { metadata: { labels }, spec: { containers: [{ name: 'none', image: 'none' }] } };
  const created = await cluster.request(DEPLOYMENTS, {
    method: 'POST',
    body: {
      apiVersion: 'apps/v1',
      kind: 'Deployment',
      metadata: { name: DEPLOYMENT },
      spec: { replicas: REPLICAS, selector: { matchLabels: labels }, template },
    },
  });
  // An interrupted start may have left one.
  if (created.status !== 201 && created.status !== 409)
    throw new Error(`deployment: ${created.status} ${created.text}`);
  const deadline = performance.now() + AVAILABLE_TIMEOUT_MS;
  for (;;) {
    const answer = await cluster.request(`${DEPLOYMENTS}/${DEPLOYMENT}`);
    if (answer.json<Deployment>().status?.availableReplicas === REPLICAS) break;
    if (performance.now() > deadline)
      throw new Error(`the pods of a Deployment do not become available: ${answer.text}`);
    await sleep(POLL_INTERVAL_MS);
  }
  const removed = await cluster.request(`${DEPLOYMENTS}/${DEPLOYMENT}?propagationPolicy=Background`, {
    method: 'DELETE',
  });
  if (removed.status !== 200) throw new Error(`deployment: ${removed.status} ${removed.text}`);
}
