import { join } from 'node:path';
import { ensurePackage } from '../../../tools/control-plane/conda.ts';
import { ensureRelease, type Release } from '../../../tools/control-plane/releases.ts';

export const RELEASE: Release = '1.34.3';

/** Downloads the machine's Kubernetes once, and returns paths of binaries. The machine has no network, so the first call must be outside. */
export async function ensureKubernetes(): Promise<Readonly<Record<'kubelet' | 'kubeProxy' | 'kubectl', string>>> {
  await ensureRelease(RELEASE);
  const node = join(await ensurePackage('kubernetes-node', RELEASE), 'bin');
  const client = join(await ensurePackage('kubernetes-client', RELEASE), 'bin');
  return { kubelet: join(node, 'kubelet'), kubeProxy: join(node, 'kube-proxy'), kubectl: join(client, 'kubectl') };
}
