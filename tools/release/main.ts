/** `npm run release` writes the files of a release into one directory, with an SBOM and checksums. The same sources give the same bytes. */
import { hash } from 'node:crypto';
import { mkdirSync, mkdtempSync, renameSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { buildPrograms } from '../../cmd/build.ts';
import { version } from '../../src/version.ts';
import { chartArchive } from './chart.ts';
import { imageArchive, imageIndexArchive, makeImage, withCometbft, type Image } from './image.ts';
import { npmPackage } from './npm.ts';
import { needsLinux, readOptions, type Options, type Part } from './options.ts';
import { krewManifest, pluginArchive, PLATFORMS, type PublishedArchive } from './plugin.ts';
import { sbom, type ReleaseFile } from './sbom.ts';
import type { Artifact } from './sources.ts';

const PREFIX = `kubectl-chain-${version}`;

interface Build extends Options {
  /** Directory of `buildPrograms`. */
  readonly programs: string;
  /** Directory for temporary files. */
  readonly aside: string;
  readonly wants: (part: Part) => boolean;
  /** Adds a file to the release, and returns its checksum. */
  readonly write: (name: string, artifact: Artifact) => string;
}

async function writeRelease(folder: string, aside: string, options: Options): Promise<void> {
  const files: ReleaseFile[] = [];
  const write: Build['write'] = (name, { content, components }) => {
    writeFileSync(join(folder, name), content);
    const sha256 = hash('sha256', content);
    files.push({ name, sha256, components });
    console.log(`${(content.length / 1e6).toFixed(1).padStart(6)} MB  ${name}`);
    return sha256;
  };
  const wants = (part: Part): boolean => options.only?.includes(part) ?? true;
  const programs = join(aside, 'programs');
  await buildPrograms(programs);
  const build = { ...options, programs, aside, wants, write };

  if (wants('image') || wants('cometbft-image')) await writeImages(build);
  if (wants('plugin')) await writePlugin(build);
  if (wants('chart')) write(`${PREFIX}-chart.tgz`, { content: await chartArchive(version), components: [] });
  if (wants('npm')) write(`${PREFIX}-npm.tgz`, await npmPackage(programs, aside));
  write(`${PREFIX}-sbom.cdx.json`, { content: sbom(files), components: [] });
  writeFileSync(join(folder, 'SHA256SUMS'), files.map(({ name, sha256 }) => `${sha256}  ${name}\n`).join(''));
}

async function writePlugin({ programs, aside, baseUrl, write }: Build): Promise<void> {
  const archives: PublishedArchive[] = [];
  for (const [platform, node] of PLATFORMS) {
    const name = `${PREFIX}-${platform.os}-${platform.arch}.tar.gz`;
    const sha256 = write(name, await pluginArchive(programs, aside, node));
    archives.push({ platform, url: `${baseUrl}/${name}`, sha256 });
  }
  write(`${PREFIX}-darwin.tar.gz`, await pluginArchive(programs, aside));
  write('chain.yaml', { content: krewManifest(version, archives), components: [] });
}

/** A whole release skips the images that need a missing Linux, apt-get or Go. An image that `--only` names is never skipped. */
async function writeImages({ programs, aside, only, arch, wants, write }: Build): Promise<void> {
  if (process.platform !== 'linux') return console.warn(`skipping the images: ${needsLinux()}`);
  const skip =
    (what: string) =>
    (error: unknown): Image[] => {
      if (only !== undefined) throw error;
      console.warn(`skipping ${what}: ${error instanceof Error ? error.message : String(error)}`);
      return [];
    };
  const make = async (arch: string): Promise<Image[]> => [await makeImage({ programs, version, arch, aside })];
  const images = await make(arch === 'amd64' ? 'x64' : (arch ?? process.arch));
  if (only === undefined) {
    const other = process.arch === 'x64' ? 'arm64' : 'x64';
    images.push(...(await make(other).catch(skip(`the image for ${other}`))));
  }
  if (wants('image')) await writeTag(images, write);
  if (wants('cometbft-image'))
    await writeTag(await Promise.all(images.map(withCometbft)).catch(skip('the images with CometBFT')), write);
}

/** An archive for each architecture, and one for both. */
async function writeTag(images: readonly Image[], write: Build['write']): Promise<void> {
  const componentsOf = ({ layers }: Image) => layers.flatMap(({ components }) => components);
  for (const image of images) {
    const name = `kubectl-chain-${image.tag}-image-linux-${image.manifest.platform.architecture}.tar`;
    write(name, { content: await imageArchive(image), components: componentsOf(image) });
  }
  const [first, second] = images;
  if (first === undefined || second === undefined) return;
  const content = await imageIndexArchive([first, second]);
  write(`kubectl-chain-${first.tag}-image.tar`, { content, components: images.flatMap(componentsOf) });
}

try {
  const options = readOptions();
  const aside = mkdtempSync(join(tmpdir(), 'kubectl-chain-release-'));
  // The directory has either the complete new release, or still the previous one.
  const unfinished = `${options.out}.${process.pid}`;
  try {
    mkdirSync(unfinished, { recursive: true });
    await writeRelease(unfinished, aside, options);
    rmSync(options.out, { recursive: true, force: true });
    renameSync(unfinished, options.out);
  } finally {
    for (const folder of [aside, unfinished]) rmSync(folder, { recursive: true, force: true });
  }
} catch (error) {
  console.error(error instanceof Error ? error.message : error);
  process.exitCode = 1;
}
