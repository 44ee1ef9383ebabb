/** The parts of a release other than the compiled binaries: files of the checkout, and of the packages that it pins. */
import { execFileSync } from 'node:child_process';
import { createHash } from 'node:crypto';
import { existsSync, mkdirSync, readdirSync, readFileSync } from 'node:fs';
import { join, resolve } from 'node:path';
import type { Entry } from '../../src/files/tar.ts';
import { library, type Component } from './sbom.ts';

export const root = resolve(import.meta.dirname, '..', '..');
export const PROGRAMS = ['chain-node', 'kubectl-chain'] as const;

/** A file of a release, and the third-party software in it. */
export interface Artifact {
  readonly content: Buffer | string;
  readonly components: readonly Component[];
}

/** The same for files of an image. */
export interface Contents {
  readonly entries: readonly Entry[];
  readonly components: readonly Component[];
}

const lock = JSON.parse(readFileSync(join(root, 'package-lock.json'), 'utf8')) as {
  packages: Record<string, { version: string; integrity: string; license?: string }>;
};

function pinOf(name: string) {
  const pin = lock.packages[`node_modules/${name}`];
  if (pin === undefined) throw new Error(`package-lock.json does not pin ${name}: run npm ci`);
  return pin;
}

/** `path` is the package's directory below node_modules. */
export function npmComponent(path: string): Component {
  const { version, integrity, license } = pinOf(path);
  const sha512 = Buffer.from(integrity.slice('sha512-'.length), 'base64').toString('hex');
  return {
    ...library('npm', path.replace(/.*\/node_modules\//, ''), version),
    ...(license !== undefined && { licenses: [{ expression: license }] as const }),
    hashes: [{ alg: 'SHA-512', content: sha512 }],
  };
}

/** The node includes the `.proto` files of etcd's API, as this package distributes them. Each has its notice. */
export const ETCD_DEFINITIONS: Component = {
  ...library('npm', 'etcd3', '1.1.2', '#proto'),
  licenses: [{ expression: 'Apache-2.0' }],
};

/** Scanners know Node.js by its CPE, not by the npm package that carries it. */
export function nodeComponent(name: string): Component {
  const cpe = `cpe:2.3:a:nodejs:node.js:${pinOf(name).version}:*:*:*:*:*:*:*`;
  return { ...npmComponent(name), type: 'application', cpe };
}

/** The packages whose code is in the named binaries. `folder` is that of `buildPrograms`. */
export function bundledPackages(folder: string, programs: readonly string[]): string[] {
  return programs.flatMap((name) => JSON.parse(readFileSync(join(folder, name, 'packages.json'), 'utf8')) as string[]);
}

/** The files of a directory, with their paths below `path`. */
export function filesOf(folder: string, path: string): { path: string; content: Buffer }[] {
  return readdirSync(folder, { recursive: true, withFileTypes: true })
    .filter((file) => file.isFile())
    .map((file) => join(file.parentPath, file.name))
    .map((file) => ({ path: path + file.slice(folder.length), content: readFileSync(file) }));
}

/**
 * Directory of a package that package-lock.json pins. npm installed the packages for this machine; those for others are
 * fetched into `aside`.
 */
export function lockedPackage(name: string, aside: string): string {
  const installed = join(root, 'node_modules', name);
  if (existsSync(installed)) return installed;
  const folder = join(aside, name);
  if (existsSync(folder)) return folder;
  const { version, integrity } = pinOf(name);
  const fetched = execFileSync('npm', ['pack', `${name}@${version}`, '--silent', '--pack-destination', aside], {
    cwd: root,
    encoding: 'utf8',
  });
  const archive = join(aside, fetched.trim());
  if (`sha512-${createHash('sha512').update(readFileSync(archive)).digest('base64')}` !== integrity)
    throw new Error(`${name}@${version} from the package registry does not match package-lock.json`);
  mkdirSync(folder, { recursive: true });
  execFileSync('tar', ['-C', folder, '--strip-components=1', '-xzf', archive]);
  return folder;
}

/** The named installed packages, and all packages that they require at run time. npm installs them next to each other. */
export function requiredPackages(names: readonly string[], found = new Set<string>()): string[] {
  for (const name of names) {
    if (found.has(name)) continue;
    found.add(name);
    requiredPackages(Object.keys(describePackage(join(root, 'node_modules', name)).dependencies ?? {}), found);
  }
  return [...found].toSorted();
}

export const LICENSE_FILE = /^(licen[cs]e|copying|notice)/i;

/** Licenses of the C libraries in the native module of a package. */
const COMPILED_IN: Readonly<Record<string, readonly string[]>> = {
  lmdb: ['lmdb/libraries/liblmdb/COPYRIGHT', 'lmdb/libraries/liblmdb/LICENSE', 'lz4/lib/LICENSE'].map(
    (file) => `dependencies/${file}`,
  ),
};

/** The licenses of installed packages. */
export function licenses(packages: readonly string[]): string {
  return [...new Set(packages)]
    .toSorted()
    .map((name) => {
      const folder = join(root, 'node_modules', name);
      const { version, license } = describePackage(folder);
      const files = readdirSync(folder).filter((file) => LICENSE_FILE.test(file));
      const texts = [...files.toSorted(), ...(COMPILED_IN[name] ?? [])].map((file) =>
        readFileSync(join(folder, file), 'utf8').trim(),
      );
      return [`== ${name} ${version}: ${license}`, ...texts].join('\n\n');
    })
    .join('\n\n\n');
}

function describePackage(folder: string): { version: string; license: string; dependencies?: Record<string, string> } {
  return JSON.parse(readFileSync(join(folder, 'package.json'), 'utf8')) as ReturnType<typeof describePackage>;
}
