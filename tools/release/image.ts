/**
 * The container image, built without a container engine and without a base image: Node.js, its libraries, and the
 * compiled binaries. There is no shell: the kernel starts a binary through its first line.
 */
import { createHash } from 'node:crypto';
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { gzip } from 'node:zlib';
import { cometbftFiles } from './cometbft.ts';
import { fetchedLibraries, installedLibraries, libraryLicenses, type Arch } from './libraries.ts';
import { lmdbFiles, lmdbPackages, nativePackage } from './lmdb.ts';
import type { Component } from './sbom.ts';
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
  type Contents,
} from './sources.ts';
import { tar, type Entry } from '../../src/files/tar.ts';
import { HEAP_ENVIRONMENT } from '../../src/heap.ts';

const USER_ID = 65532;
/** The package has several modules; Node.js 26 loads this one. */
const NATIVE_MODULE = 'node.napi.glibc.node';
const MANIFEST = 'application/vnd.oci.image.manifest.v1+json';
const INDEX = 'application/vnd.oci.image.index.v1+json';

export interface ImageSource {
  /** Directory of `buildPrograms`. */
  readonly programs: string;
  readonly version: string;
  /** The name that Node.js uses. */
  readonly arch: string;
  /** Directory for downloaded files, which the image for another architecture needs. */
  readonly aside?: string;
}

interface Descriptor {
  readonly mediaType: string;
  readonly digest: string;
  readonly size: number;
}

interface Layer {
  readonly descriptor: Descriptor;
  readonly entry: Entry;
  /** Digest of its archive before the compression. */
  readonly diffId: string;
  readonly components: readonly Component[];
}

export interface Image {
  readonly version: string;
  readonly tag: string;
  readonly manifest: Descriptor & { readonly platform: { readonly architecture: string; readonly os: string } };
  readonly config: Descriptor;
  readonly layers: readonly Layer[];
  readonly blobs: readonly Entry[];
}

/** Needs Linux, whose C libraries the image takes. */
export async function makeImage(source: ImageSource): Promise<Image> {
  // Nodes that have the previous release only fetch the second layer.
  const layers = await Promise.all([system(source), application(source)].map(layerOf));
  return imageOf(source.version, source.version, source.arch === 'x64' ? 'amd64' : source.arch, layers);
}

/** The same image with one more layer. @throws Error naming Go if it is missing or too old. */
export async function withCometbft({ version, manifest: { platform }, layers }: Image): Promise<Image> {
  const layer = await layerOf(await cometbftFiles(platform.architecture));
  return imageOf(version, `${version}-cometbft`, platform.architecture, [...layers, layer]);
}

async function layerOf({ entries, components }: Contents): Promise<Layer> {
  const archive = await tar(entries);
  const compressed = await promisify(gzip)(archive);
  return {
    ...blob('application/vnd.oci.image.layer.v1.tar+gzip', compressed),
    diffId: `sha256:${sha256(archive)}`,
    components,
  };
}

function imageOf(version: string, tag: string, architecture: string, layers: readonly Layer[]): Image {
  const platform = { architecture, os: 'linux' };
  const config = blob(
    'application/vnd.oci.image.config.v1+json',
    json({
      ...platform,
      config: {
        User: `${USER_ID}:${USER_ID}`,
        // Any other user has no home in /etc/passwd, and only /tmp may be writable.
        Env: ['PATH=/bin', 'HOME=/tmp', ...Object.entries(HEAP_ENVIRONMENT).map((pair) => pair.join('='))],
        Entrypoint: ['chain-node'],
        WorkingDir: '/',
        Labels: { 'org.opencontainers.image.version': version, 'org.opencontainers.image.licenses': 'Apache-2.0' },
      },
      rootfs: { type: 'layers', diff_ids: layers.map(({ diffId }) => diffId) },
    }),
  );
  const manifest = blob(
    MANIFEST,
    json({
      schemaVersion: 2,
      mediaType: MANIFEST,
      config: config.descriptor,
      layers: layers.map(({ descriptor }) => descriptor),
    }),
  );
  const blobs = [...layers, config, manifest].map(({ entry }) => entry);
  return { version, tag, manifest: { ...manifest.descriptor, platform }, config: config.descriptor, layers, blobs };
}

/** An archive for `ctr images import`, `kind load image-archive`, `minikube image load`, `docker load` and `podman load`. */
export function imageArchive({ tag, manifest, config, layers, blobs }: Image): Promise<Buffer> {
  // For Docker, which reads no OCI layout unless containerd stores its images.
  const docker = [
    { Config: pathOf(config), RepoTags: [`kubectl-chain:${tag}`], Layers: layers.map(({ entry }) => entry.path) },
  ];
  return tar([...layout(tag, manifest), { path: 'manifest.json', content: json(docker) }, ...blobs]);
}

/** An OCI archive of one image for several platforms. */
export function imageIndexArchive(images: readonly [Image, ...Image[]]): Promise<Buffer> {
  const manifests = images.map(({ manifest }) => manifest);
  const { descriptor, entry } = blob(INDEX, json({ schemaVersion: 2, mediaType: INDEX, manifests }));
  // Images may share a blob.
  const blobs = new Map(images.flatMap((image) => image.blobs.map((each) => [each.path, each])));
  return tar([...layout(images[0].tag, descriptor), entry, ...blobs.values()]);
}

function layout(tag: string, manifest: Descriptor): Entry[] {
  const name = `docker.io/library/kubectl-chain:${tag}`;
  const annotations = { 'io.containerd.image.name': name, 'org.opencontainers.image.ref.name': name };
  return [
    { path: 'oci-layout', content: json({ imageLayoutVersion: '1.0.0' }) },
    { path: 'index.json', content: json({ schemaVersion: 2, manifests: [{ ...manifest, annotations }] }) },
  ];
}

function blob(mediaType: string, content: Buffer): { readonly descriptor: Descriptor; readonly entry: Entry } {
  const descriptor = { mediaType, digest: `sha256:${sha256(content)}`, size: content.length };
  return { descriptor, entry: { path: pathOf(descriptor), content } };
}

function pathOf({ digest }: Descriptor): string {
  return `blobs/${digest.replace(':', '/')}`;
}

function system({ arch, aside = '' }: ImageSource): Contents {
  const nodeFolder = lockedPackage(`node-linux-${arch}`, aside);
  const node = join(nodeFolder, 'bin', 'node');
  const native = join(lockedPackage(nativePackage(`linux-${arch}`), aside), NATIVE_MODULE);
  const libraries = arch === process.arch ? installedLibraries([node, native]) : fetchedLibraries(arch as Arch, aside);
  const entries: Entry[] = [
    { path: 'bin/node', content: readFileSync(node), mode: 0o755 },
    { path: 'app/LICENSE.node', content: readFileSync(join(nodeFolder, 'LICENSE')) },
    ...libraries.entries,
    ...libraryLicenses(),
    { path: 'etc/passwd', content: `root:x:0:0::/:\nchain:x:${USER_ID}:${USER_ID}::/tmp:\n` },
    { path: 'etc/group', content: `root:x:0:\nchain:x:${USER_ID}:\n` },
    { path: 'etc/nsswitch.conf', content: 'hosts: files dns\n' },
    { path: 'tmp', isFolder: true, mode: 0o1777 },
  ];
  return { entries, components: [nodeComponent(`node-linux-${arch}`), ...libraries.components] };
}

function application({ programs, arch, aside = '' }: ImageSource): Contents {
  const platforms = [`linux-${arch}`];
  const bundled = bundledPackages(programs, PROGRAMS);
  const entries = [
    { path: 'app/LICENSE', content: readFileSync(join(root, 'LICENSE')) },
    { path: 'app/LICENSES', content: licenses([...bundled, ...lmdbPackages([])]) },
    ...PROGRAMS.flatMap((program) => [
      ...filesOf(join(programs, program), `app/${program}`).map(startedByNode),
      { path: `bin/${program}`, linkTo: `/app/${program}/${program}.mjs` },
    ]),
    ...lmdbFiles(platforms, 'app', aside).filter(({ path }) => !path.endsWith('.musl.node')),
  ];
  return { entries, components: [...[...bundled, ...lmdbPackages(platforms)].map(npmComponent), ETCD_DEFINITIONS] };
}

/** The image has no `env` that could search for node. */
function startedByNode(entry: { path: string; content: Buffer }): Entry {
  const text = entry.content.toString('utf8');
  if (!text.startsWith('#!')) return entry;
  return { path: entry.path, content: text.replace(/^#!.*/, '#!/bin/node'), mode: 0o755 };
}

function json(value: unknown): Buffer {
  return Buffer.from(JSON.stringify(value));
}

function sha256(content: Buffer): string {
  return createHash('sha256').update(content).digest('hex');
}
