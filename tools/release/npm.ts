/** The prebuilt npm package. Its installation runs no script, and fetches nothing but Node.js. */
import { hash } from 'node:crypto';
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { gzip } from 'node:zlib';
import { tar, type Entry } from '../../src/files/tar.ts';
import { lmdbFiles, lmdbPackages } from './lmdb.ts';
import { PLATFORMS } from './plugin.ts';
import {
  bundledPackages,
  ETCD_DEFINITIONS,
  filesOf,
  licenses,
  lockedPackage,
  nodeComponent,
  npmComponent,
  PROGRAMS,
  root,
  type Artifact,
} from './sources.ts';

const NATIVE_PLATFORMS = PLATFORMS.map(([{ os, arch }]) => `${os}-${arch === 'amd64' ? 'x64' : arch}`);
const NODE_PACKAGES = PLATFORMS.map(([, name]) => name);
/** Taken from the checkout's package.json. The optional dependencies are Node.js, each in an exact version. */
const FIELDS = ['name', 'version', 'description', 'license', 'type', 'bin', 'engines', 'optionalDependencies'];

/** `programs` is the directory of `buildPrograms`, and `aside` one for downloads. */
export async function npmPackage(programs: string, aside: string): Promise<Artifact> {
  const source = JSON.parse(readFileSync(join(root, 'package.json'), 'utf8')) as Record<string, unknown>;
  const manifest = Object.fromEntries(FIELDS.map((field) => [field, source[field]]));
  const copy = (path: string, mode: number): Entry => ({ path, content: readFileSync(join(root, path)), mode });
  const bundled = bundledPackages(programs, PROGRAMS);
  const entries = [
    { path: 'package.json', content: `${JSON.stringify(manifest, null, 2)}\n` },
    { path: 'LICENSES', content: licenses([...bundled, ...lmdbPackages([])]) },
    { path: 'node.sha256', content: nodeChecksums(aside) },
    ...['LICENSE', 'README.md', 'CHANGELOG.md', 'manifests/operators.yaml'].map((path) => copy(path, 0o644)),
    ...['cmd/launch', 'cmd/kubectl_complete-chain'].map((path) => copy(path, 0o755)),
    ...filesOf(programs, 'dist/programs'),
    // npm does not manage dist/node_modules. As a bundled dependency, LMDB would run its install script.
    ...lmdbFiles(NATIVE_PLATFORMS, 'dist', aside),
  ];
  return {
    content: await promisify(gzip)(await tar(entries.map((entry) => ({ ...entry, path: `package/${entry.path}` })))),
    components: [
      ...[...bundled, ...lmdbPackages(NATIVE_PLATFORMS)].map(npmComponent),
      ETCD_DEFINITIONS,
      ...NODE_PACKAGES.map(nodeComponent),
    ],
  };
}

/** For `sha256sum --check` in the installed package: npm ignores the hashes of a shrinkwrap when it installs from a file. */
function nodeChecksums(aside: string): string {
  return NODE_PACKAGES.map((name) => {
    const node = readFileSync(join(lockedPackage(name, aside), 'bin', 'node'));
    return `${hash('sha256', node)}  node_modules/${name}/bin/node\n`;
  }).join('');
}
