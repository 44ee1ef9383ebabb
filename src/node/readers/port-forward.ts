/** In a pod, `kubectl port-forward` arrives on the loopback address. The API server has checked the caller's RBAC, so that is a credential. */
import { existsSync, readFileSync } from 'node:fs';
import type { Socket } from 'node:net';
import { hostAndPort } from '../../config/config.ts';

/** It is not a field of node.yaml, because an earlier release would refuse to start with that file after a rollback. */
export const LOOPBACK_VARIABLE = 'CHAIN_NODE_TRUST_LOOPBACK';

const HOSTS_FILE = '/etc/hosts';
/** The kubelet writes another line for a pod with `hostNetwork`, which shares its loopback address with the whole machine. */
const OWN_POD_NETWORK = '# Kubernetes-managed hosts file.\n';
/** Not the rest of 127.0.0.0/8: Istio's sidecar passes on the calls of other Pods from 127.0.0.6. */
const LOOPBACK = new Set(['127.0.0.1', '::ffff:127.0.0.1', '::1']);

/** Whether a caller on the loopback address needs no key. A node that listens only there has a proxy in front of it, so its callers may be anybody. */
export function trustsLoopback(listen: string, env: NodeJS.ProcessEnv, hostsFile = HOSTS_FILE): boolean {
  const chosen = env[LOOPBACK_VARIABLE] ?? '';
  if (chosen !== '') return chosen === 'true';
  const isInPod = existsSync(hostsFile) && readFileSync(hostsFile, 'utf8').startsWith(OWN_POD_NETWORK);
  return isInPod && ['::', '0.0.0.0'].includes(hostAndPort(listen).host);
}

export type Addresses = Pick<Socket, 'localAddress' | 'remoteAddress'>;

export const isLoopback = ({ localAddress = '', remoteAddress = '' }: Addresses): boolean =>
  LOOPBACK.has(localAddress) && LOOPBACK.has(remoteAddress);
