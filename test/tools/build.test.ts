import { chmodSync, mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterEach, beforeEach, expect, test, vi } from 'vitest';
import { BINARY_NAMES, describeBinary, ETCD_VERSION } from '../../tools/control-plane/binaries.ts';
import { ensureBinaries } from '../../tools/control-plane/build.ts';
import { startCluster } from '../../tools/control-plane/cluster.ts';
import { runKubectl } from '../../tools/control-plane/kubectl.ts';
import { prebuiltBinaries } from '../../tools/control-plane/prebuilt.ts';

let root: string;
let cacheDir: string;

beforeEach(() => {
  root = mkdtempSync(join(tmpdir(), 'build-'));
  cacheDir = join(root, 'cache');
  vi.stubEnv('KUBECTL_CHAIN_BINARIES', cacheDir);
  vi.stubEnv('KUBEBUILDER_ASSETS', '');
});

afterEach(() => {
  vi.unstubAllEnvs();
  rmSync(root, { recursive: true, force: true });
});

/** While this file exists, the next download of modules fails. */
const offline = (): string => join(root, 'offline');

/** Puts a replacement for `go` on the PATH. It reports a version, counts its builds and "compiles" for 200 ms. */
function installGo(version: string, exitCode = 0): () => number {
  const bin = join(root, 'bin');
  const counter = join(root, 'builds');
  mkdirSync(bin);
  writeFileSync(counter, '');
  const script = `#!/bin/sh
if [ "$1" = env ]; then echo ${version}; exit 0; fi
if [ "$1" = list ]; then [ ! -e ${offline()} ]; code=$?; rm -f ${offline()}; exit $code; fi
echo build >> ${counter}
echo "undefined: something" >&2
sleep 0.2
while [ "$1" != -o ]; do shift; done
[ ${exitCode} = 0 ] && echo binary > "$2" && chmod +x "$2"
exit ${exitCode}
`;
  writeFileSync(join(bin, 'go'), script);
  chmodSync(join(bin, 'go'), 0o755);
  vi.stubEnv('PATH', `${bin}:/usr/bin:/bin`);
  return () => readFileSync(counter, 'utf8').split('\n').length - 1;
}

test('simultaneous runs build once, later ones do not build', async () => {
  const builds = installGo('go1.27.5');
  const lines: string[] = [];
  const options = { onProgress: (line: string) => lines.push(line) };
  const results = await Promise.all([ensureBinaries(['etcd'], options), ensureBinaries(['etcd'], options)]);
  const etcd = join(cacheDir, `etcd-${ETCD_VERSION}`, 'etcd');
  expect(results).toEqual([{ etcd }, { etcd }]);
  expect(await ensureBinaries(['etcd'], options)).toEqual({ etcd });
  expect(builds()).toBe(1);
  expect(lines.join('\n')).toMatch(/etcd: waiting for the build of process \d+/);
  expect(lines.at(-1)).toMatch(/^etcd [\d.]+: built in \d+ s$/);
});

test('a failed build reports the messages of the compiler, and leaves no binary', async () => {
  const builds = installGo('go1.27.5', 1);
  const options = { onProgress: () => {} };
  await expect(ensureBinaries(['kubectl'], options)).rejects.toThrow(/go build of kubectl[^]*undefined: something/);
  await expect(ensureBinaries(['kubectl'], options)).rejects.toThrow('go build of kubectl');
  expect(builds()).toBe(2);
});

test('a download of modules that fails is tried once more', async () => {
  const builds = installGo('go1.27.5');
  writeFileSync(offline(), '');
  await ensureBinaries(['etcd'], { onProgress: () => {} });
  expect(builds()).toBe(1);
});

test('a missing Go is reported', async () => {
  vi.stubEnv('PATH', join(root, 'empty'));
  const message = 'Go 1.27 or newer is needed to build etcd 3.6.8, but there is no `go` on the PATH';
  await expect(ensureBinaries(['etcd'])).rejects.toThrow(message);
});

test.each(['go1.26.8', 'go1.9'])('a Go that is too old is reported: %s', async (version) => {
  const builds = installGo(version);
  await expect(ensureBinaries(['etcd'])).rejects.toThrow(`but \`go\` on the PATH is ${version}`);
  expect(builds()).toBe(0);
});

test('binaries in KUBEBUILDER_ASSETS are used', async () => {
  const builds = installGo('go1.27.5');
  const assets = join(root, 'assets');
  mkdirSync(assets);
  writeFileSync(join(assets, 'etcd'), '', { mode: 0o755 });
  vi.stubEnv('KUBEBUILDER_ASSETS', assets);
  const found = await ensureBinaries(['etcd', 'kubectl'], { onProgress: () => {} });
  expect(found.etcd).toBe(join(assets, 'etcd'));
  expect(found.kubectl.startsWith(cacheDir)).toBe(true);
  expect(builds()).toBe(1);
});

test('a binary in KUBEBUILDER_ASSETS that cannot run is reported, with a solution', async () => {
  const builds = installGo('go1.27.5');
  const etcd = join(root, 'etcd');
  writeFileSync(etcd, '#!/bin/sh\necho "etcd: cannot execute binary file" >&2; exit 126\n', { mode: 0o755 });
  vi.stubEnv('KUBEBUILDER_ASSETS', root);
  const message = `${etcd}, which KUBEBUILDER_ASSETS names, cannot run: etcd: cannot execute binary file\nReplace it with one for this machine`;
  await expect(ensureBinaries(['etcd'])).rejects.toThrow(message);
  chmodSync(etcd, 0o644);
  await expect(ensureBinaries(['etcd'])).rejects.toThrow(/cannot run: .*EACCES/);
  expect(builds()).toBe(0);
});

test.each([
  ['v1.36.0', 0],
  ['v1.35.9', 1],
])('a kubectl %s on the PATH leaves %i to build', async (gitVersion, expected) => {
  const builds = installGo('go1.27.5');
  const kubectl = join(root, 'bin', 'kubectl');
  writeFileSync(kubectl, `#!/bin/sh\necho '{"clientVersion":{"gitVersion":"${gitVersion}"}}'\n`, { mode: 0o755 });
  const found = await ensureBinaries(['kubectl'], { onProgress: () => {} });
  expect(found.kubectl === kubectl).toBe(expected === 0);
  expect(builds()).toBe(expected);
});

test('with a conda client, a control plane starts without a build', async () => {
  const path = process.env['PATH'];
  const builds = installGo('go1.27.5', 1);
  vi.stubEnv('PATH', `${join(root, 'bin')}:${path}`);
  const cluster = await startCluster({ dir: join(root, 'cluster'), mayDownload: true });
  try {
    expect((await runKubectl(cluster, ['create', 'configmap', 'a'])).stdout).toBe('configmap/a created\n');
  } finally {
    await cluster.stop();
  }
  expect(builds()).toBe(0);
});

test('without a conda client, the quicker way is named until the binaries are built', async () => {
  const said = async (): Promise<string> => {
    let text = '';
    vi.stubEnv('PATH', join(root, 'empty'));
    expect(await prebuiltBinaries({ onProgress: (line) => (text += line) })).toEqual({});
    return text;
  };
  expect(await said()).toMatch(/quicker.*put one of micromamba, mamba, conda on the PATH/);
  installGo('go1.27.5');
  // Hides a kubectl of this machine, which would be taken instead of a built one.
  writeFileSync(join(root, 'bin', 'kubectl'), '', { mode: 0o755 });
  await ensureBinaries(['etcd', 'kube-apiserver', 'kubectl'], { onProgress: () => {} });
  expect(await said()).toBe('');
});

/** A program with code of our own has a version of our own. */
const published = BINARY_NAMES.filter((name) => describeBinary(name).goPackage !== '.' && !describeBinary(name).tests);

test.each(published)('the go.mod of %s requires the version that the binary is cached under', (name) => {
  const { moduleDir, goPackage, version } = describeBinary(name);
  const goMod = readFileSync(join(moduleDir, 'go.mod'), 'utf8');
  const required = [...goMod.matchAll(/^(?:require )?\t?(\S+) v(\S+)$/gm)].find(([, module]) =>
    `${goPackage}/`.startsWith(`${module}/`),
  );
  expect(required?.[2]).toBe(version);
});
