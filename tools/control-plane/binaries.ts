import { join } from 'node:path';

/** Binaries of the test control plane and of a real node, binaries that install charts and plugins, and CometBFT. */
export const BINARY_NAMES = [
  'kube-apiserver',
  'etcd',
  'kubectl',
  'kube-controller-manager',
  'kube-scheduler',
  'kwok',
  'pause',
  'pod-requests',
  'etcdctl',
  'etcdutl',
  'etcd-history',
  'storage-tests',
  'helm',
  'helm4',
  'argocd',
  'flux',
  'kustomize-controller',
  'keda',
  'reloader',
  'cometbft',
  'cometbft-amd64',
  'cometbft-arm64',
  'cometbft-test-peer',
  'krew',
] as const;

export type BinaryName = (typeof BINARY_NAMES)[number];

export interface Binary {
  /** Without the leading v; also the version that its go.mod requires. */
  readonly version: string;
  /** Absolute directory of the Go module that pins it. */
  readonly moduleDir: string;
  /** Go package of its main function. */
  readonly goPackage: string;
  /** For `go build -ldflags`. */
  readonly ldflags: readonly string[];
  /** False for a client that runs for seconds in all tests together: optimising it would take longer than it saves. */
  readonly isOptimised?: false;
  /** It is built for Linux on this architecture, for an image. Default: for this machine. */
  readonly architecture?: 'amd64' | 'arm64';
  /** The binary is the package's tests, built from a copy of their module in which `file` has the content of our file `replacement`. */
  readonly tests?: { readonly module: string; readonly file: string; readonly replacement: string };
}

export const REPOSITORY_DIR = join(import.meta.dirname, '..', '..');

const KUBERNETES_VERSION = '1.36.3';
export const ETCD_VERSION = '3.6.8';
const KWOK_VERSION = '0.8.0';
/** A few lines of our own. */
const PAUSE_VERSION = '1';
const HELM_VERSION = '3.22.2';
const HELM4_VERSION = '4.3.2';
/** Version of the library that our few lines use. */
const ARGOCD_VERSION = '0.0.0-20260914071520-c9c369efcc5b';
const FLUX_VERSION = '0.78.0';
const KUSTOMIZE_CONTROLLER_VERSION = '1.9.4';
const KEDA_VERSION = '2.20.2';
const RELOADER_VERSION = '1.4.22';
const COMETBFT_VERSION = '0.38.27';
const KREW_VERSION = '0.4.3';

/** Binaries of one module share the packages that they need, so each is compiled once. */
const CONTROL_PLANE_MODULE = join(import.meta.dirname, 'kubernetes');
const CONTROLLERS_MODULE = join(REPOSITORY_DIR, 'test', 'peers', 'controllers');

/** Where a Kubernetes release build writes its version. Without these the binaries report v0.0.0. */
const KUBERNETES_VERSION_PACKAGES = ['k8s.io/component-base/version', 'k8s.io/client-go/pkg/version'];

/** No symbol table and no DWARF: smaller files, faster links. */
const STRIPPED = ['-s', '-w'];

export function describeBinary(name: BinaryName): Binary {
  switch (name) {
    case 'kube-apiserver':
    case 'kubectl':
    case 'kube-controller-manager':
    case 'kube-scheduler':
      return {
        version: KUBERNETES_VERSION,
        moduleDir: CONTROL_PLANE_MODULE,
        goPackage: `k8s.io/kubernetes/cmd/${name}`,
        ldflags: [...STRIPPED, ...kubernetesVersionFlags()],
      };
    case 'etcd':
      return {
        version: ETCD_VERSION,
        moduleDir: CONTROL_PLANE_MODULE,
        goPackage: 'go.etcd.io/etcd/server/v3',
        ldflags: STRIPPED,
      };
    case 'kwok':
      return {
        version: KWOK_VERSION,
        moduleDir: CONTROL_PLANE_MODULE,
        goPackage: 'sigs.k8s.io/kwok/cmd/kwok',
        ldflags: [...STRIPPED, `-X sigs.k8s.io/kwok/pkg/consts.Version=v${KWOK_VERSION}`],
      };
    case 'pause':
      return {
        version: PAUSE_VERSION,
        moduleDir: join(REPOSITORY_DIR, 'test', 'install', 'machine', 'pause'),
        goPackage: '.',
        ldflags: STRIPPED,
      };
    case 'pod-requests':
      return {
        // The last number grows with each change of main.go.
        version: `${KUBERNETES_VERSION}-1`,
        moduleDir: join(CONTROL_PLANE_MODULE, 'pod-requests'),
        goPackage: '.',
        ldflags: STRIPPED,
      };
    case 'etcdctl':
    case 'etcdutl':
      return {
        version: ETCD_VERSION,
        moduleDir: CONTROL_PLANE_MODULE,
        goPackage: `go.etcd.io/etcd/${name}/v3`,
        ldflags: STRIPPED,
      };
    case 'etcd-history':
      return {
        // The last number grows with each change of its files.
        version: `${ETCD_VERSION}-1`,
        moduleDir: join(CONTROL_PLANE_MODULE, 'etcd-history'),
        goPackage: '.',
        ldflags: STRIPPED,
      };
    case 'storage-tests':
      return {
        // The last number grows with each change of the replacement.
        version: `${KUBERNETES_VERSION}-1`,
        moduleDir: CONTROL_PLANE_MODULE,
        goPackage: 'k8s.io/apiserver/pkg/storage/etcd3',
        ldflags: STRIPPED,
        tests: {
          module: 'k8s.io/apiserver',
          file: 'pkg/storage/etcd3/testserver/test_server.go',
          replacement: join(CONTROL_PLANE_MODULE, 'storage-tests', 'test_server.go'),
        },
      };
    case 'helm':
      return {
        version: HELM_VERSION,
        moduleDir: join(import.meta.dirname, 'helm'),
        goPackage: 'helm.sh/helm/v3/cmd/helm',
        ldflags: [...STRIPPED, `-X helm.sh/helm/v3/internal/version.version=v${HELM_VERSION}`],
        isOptimised: false,
      };
    case 'helm4':
      return {
        version: HELM4_VERSION,
        moduleDir: join(import.meta.dirname, 'helm4'),
        goPackage: 'helm.sh/helm/v4/cmd/helm',
        ldflags: [...STRIPPED, `-X helm.sh/helm/v4/internal/version.version=v${HELM4_VERSION}`],
        isOptimised: false,
      };
    case 'argocd':
      return {
        // Binaries are cached by version, so the last number grows with each change of main.go.
        version: `${ARGOCD_VERSION}-2`,
        moduleDir: join(REPOSITORY_DIR, 'test', 'peers', 'argocd'),
        goPackage: '.',
        ldflags: STRIPPED,
        isOptimised: false,
      };
    case 'flux':
      return {
        version: FLUX_VERSION,
        moduleDir: join(REPOSITORY_DIR, 'test', 'peers', 'flux'),
        goPackage: '.',
        ldflags: STRIPPED,
        isOptimised: false,
      };
    case 'kustomize-controller':
      return {
        version: KUSTOMIZE_CONTROLLER_VERSION,
        moduleDir: join(REPOSITORY_DIR, 'test', 'peers', 'kustomize-controller'),
        goPackage: 'github.com/fluxcd/kustomize-controller',
        ldflags: STRIPPED,
        isOptimised: false,
      };
    case 'keda':
      return {
        version: KEDA_VERSION,
        moduleDir: CONTROLLERS_MODULE,
        goPackage: 'github.com/kedacore/keda/v2/cmd/operator',
        ldflags: STRIPPED,
        isOptimised: false,
      };
    case 'reloader':
      return {
        version: RELOADER_VERSION,
        moduleDir: CONTROLLERS_MODULE,
        goPackage: 'github.com/stakater/Reloader',
        ldflags: STRIPPED,
        isOptimised: false,
      };
    case 'cometbft':
      return {
        version: COMETBFT_VERSION,
        moduleDir: join(REPOSITORY_DIR, 'tools', 'cometbft'),
        goPackage: 'github.com/cometbft/cometbft/cmd/cometbft',
        // 0.38.27 calls itself 0.38.26, in a constant. `cometbft version` prints this after a plus sign.
        ldflags: [...STRIPPED, `-X github.com/cometbft/cometbft/version.TMGitCommitHash=v${COMETBFT_VERSION}`],
      };
    case 'cometbft-amd64':
      return { ...describeBinary('cometbft'), architecture: 'amd64' };
    case 'cometbft-arm64':
      return { ...describeBinary('cometbft'), architecture: 'arm64' };
    case 'cometbft-test-peer':
      return {
        // The last number grows with each change of its files.
        version: `${COMETBFT_VERSION}-1`,
        moduleDir: join(REPOSITORY_DIR, 'tools', 'cometbft', 'test-peer'),
        goPackage: '.',
        ldflags: STRIPPED,
      };
    case 'krew':
      return {
        version: KREW_VERSION,
        moduleDir: join(REPOSITORY_DIR, 'test', 'install', 'krew'),
        goPackage: 'sigs.k8s.io/krew/cmd/krew',
        ldflags: STRIPPED,
        isOptimised: false,
      };
  }
}

export function isBinaryName(name: string): name is BinaryName {
  return (BINARY_NAMES as readonly string[]).includes(name);
}

function kubernetesVersionFlags(): string[] {
  const [major, minor] = KUBERNETES_VERSION.split('.');
  const values = {
    gitVersion: `v${KUBERNETES_VERSION}`,
    gitMajor: major,
    gitMinor: minor,
    gitTreeState: 'clean',
  };
  return KUBERNETES_VERSION_PACKAGES.flatMap((goPackage) =>
    Object.entries(values).map(([key, value]) => `-X ${goPackage}.${key}=${value}`),
  );
}
