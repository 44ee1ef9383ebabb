/** Kubernetes and Helm without compiling them, for the quickstart, the playground and `.ci/run`. conda-forge lacks the newer versions of `binaries.ts`. */
import { execFile } from 'node:child_process';
import { mkdirSync, rmSync, symlinkSync } from 'node:fs';
import { join } from 'node:path';
import { promisify } from 'node:util';
import type { BinaryName } from './binaries.ts';
import { cacheDir, locateBinaries, type EnsureBinariesOptions } from './build.ts';
import { ensurePackage } from './conda.ts';
import { isExecutable } from './found-binary.ts';
import { ensureRelease, type Release } from './releases.ts';

const KUBERNETES: Release = '1.34.3';
const ETCD = '3.4.16';
const HELM = '3.19.0';
const HELM4 = '4.2.0';

/**
 * Absolute paths of etcd, kube-apiserver and kubectl from conda-forge; downloads them once. Empty if the machine has its own, or if the download
 * fails: `onProgress` then gets the reason, and the caller compiles them.
 */
export async function prebuiltBinaries({
  onProgress = () => {},
  signal,
}: EnsureBinariesOptions): Promise<Partial<Record<BinaryName, string>>> {
  const own = await locateBinaries(['etcd', 'kube-apiserver', 'kubectl']);
  if (process.env['KUBEBUILDER_ASSETS'] || Object.values(own).every(isExecutable)) return {};
  const download = async (name: string, version: string, binary: BinaryName): Promise<string> =>
    join(await ensurePackage(name, version, { onProgress, signal }), 'bin', binary);
  try {
    const etcd = await download('etcd', ETCD, 'etcd');
    // etcd 3.4 refuses to start on some architectures.
    await promisify(execFile)(etcd, ['--version']);
    return {
      etcd,
      'kube-apiserver': await download('kubernetes-server', KUBERNETES, 'kube-apiserver'),
      kubectl: await download('kubernetes-client', KUBERNETES, 'kubectl'),
    };
  } catch (error) {
    signal?.throwIfAborted();
    const reason = error instanceof Error ? error.message.trim() : String(error);
    onProgress(`compiling Kubernetes, which takes minutes. A download is quicker and needs no Go, but: ${reason}`);
    return {};
  }
}

/**
 * A directory for `KUBEBUILDER_ASSETS`, with Kubernetes' servers, kubectl and Helm from conda-forge; downloads them once. It has no etcd, because
 * conda-forge's is too old for the API server to answer consistent reads from its cache, as it does in production.
 * @throws Error if no conda client is on the PATH, or with the client's output if it fails.
 */
export async function prebuiltAssets(): Promise<string> {
  const clients = {
    kubectl: join(await ensurePackage('kubernetes-client', KUBERNETES), 'bin', 'kubectl'),
    helm: join(await ensurePackage('kubernetes-helm', HELM), 'bin', 'helm'),
    helm4: join(await ensurePackage('kubernetes-helm', HELM4), 'bin', 'helm'),
  };
  const dir = join(cacheDir(), 'prebuilt');
  mkdirSync(dir, { recursive: true });
  for (const [name, file] of Object.entries({ ...(await ensureRelease(KUBERNETES)), ...clients })) {
    rmSync(join(dir, name), { force: true });
    symlinkSync(file, join(dir, name));
  }
  return dir;
}
