/** KEDA and Reloader as their authors ship them. The manifests come from the Go modules that the binaries are built from. */
import { execFile } from 'node:child_process';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { describeBinary, type BinaryName } from '../../../tools/control-plane/binaries.ts';
import { goEnvironment } from '../../../tools/control-plane/build.ts';
import type { Playground } from '../../../tools/playground/playground.ts';

export interface AddOn {
  readonly binary: BinaryName;
  readonly goModule: string;
  /** Directories of the module, in the order of their installation. */
  readonly kustomizations: readonly string[];
  readonly namespace: string;
  readonly serviceAccount: string;
  readonly watches: readonly string[];
  readonly args: readonly string[];
  readonly env: Readonly<Record<string, string>>;
}

/** Only the operator. Without KEDA's metrics server, an HPA does no more than keep its bounds. */
export const KEDA: AddOn = {
  binary: 'keda',
  goModule: 'github.com/kedacore/keda/v2',
  kustomizations: ['config/general', 'config/crd', 'config/service_account', 'config/rbac', 'config/manager'],
  namespace: 'keda',
  serviceAccount: 'keda-operator',
  watches: ['scaledobjects', 'scaledjobs'],
  args: ['--cert-dir=.'],
  env: { POD_NAMESPACE: 'keda', KEDA_CLUSTER_OBJECT_NAMESPACE: 'keda', WATCH_NAMESPACE: '' },
};

export const RELOADER: AddOn = {
  binary: 'reloader',
  goModule: 'github.com/stakater/Reloader',
  kustomizations: ['deployments/kubernetes'],
  namespace: 'default',
  serviceAccount: 'reloader-reloader',
  watches: ['configmaps', 'secrets'],
  args: [],
  env: { RELOADER_NAMESPACE: 'default', RELOADER_DEPLOYMENT_NAME: 'reloader-reloader' },
};

/** As `--exempt` takes it. */
export const accountOf = ({ namespace, serviceAccount }: AddOn): string => `${namespace}:${serviceAccount}`;

/** The controller's Deployment is installed too, but its Pod runs nothing: there is no kubelet. */
export async function install(playground: Playground, { binary, goModule, kustomizations }: AddOn): Promise<void> {
  const options = { cwd: describeBinary(binary).moduleDir, env: goEnvironment() };
  const { stdout } = await promisify(execFile)('go', ['mod', 'download', '-json', goModule], options);
  const { Dir } = JSON.parse(stdout) as { Dir: string };
  for (const path of kustomizations) {
    const { code, stderr } = await playground.kubectl('alice', ['apply', '--server-side', '-k', join(Dir, path)]);
    if (code !== 0) throw new Error(`${path} of ${binary}: ${stderr}`);
  }
}
