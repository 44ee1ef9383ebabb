/**
 * `npm run release [-- --out DIR --base-url URL]` writes all files of a release into one folder, with checksums. The
 * same sources give the same bytes.
 */
import { execFileSync } from 'node:child_process';
import { createHash } from 'node:crypto';
import {
  existsSync,
  mkdirSync,
  mkdtempSync,
  readdirSync,
  readFileSync,
  renameSync,
  rmSync,
  writeFileSync,
} from 'node:fs';
import { tmpdir } from 'node:os';
import { join, resolve } from 'node:path';
import { parseArgs } from 'node:util';
import { buildPrograms } from '../../cmd/build.ts';
import { version } from '../../src/version.ts';
import { chartArchive } from './chart.ts';
import { imageArchive, imageIndexArchive, makeImage, withCometbft, type Image } from './image.ts';
import { krewManifest, pluginArchive, PLATFORMS, type PublishedArchive } from './plugin.ts';
import { lockedPackage, root } from './sources.ts';

/** Only these files are ever deleted. */
const RELEASE_FILE = /^(kubectl-chain-.+|chain\.yaml|SHA256SUMS)$/;

interface Options {
  readonly out: string;
  readonly baseUrl: string;
}

function readOptions(): Options {
  const { values } = parseArgs({
    options: {
      out: { type: 'string', default: join(root, 'dist', 'release') },
      // The later location of the archives: krew fetches them from there, unless it gets a file.
      'base-url': { type: 'string', default: 'https://base-url-of-this-release.invalid' },
    },
  });
  const out = resolve(values.out);
  const baseUrl = values['base-url'].replace(/\/$/, '');
  if (!/^https?:\/\/./.test(baseUrl)) throw new Error(`--base-url ${baseUrl} must begin with https://`);
  const other = existsSync(out) && readdirSync(out).find((name) => !RELEASE_FILE.test(name));
  if (other)
    throw new Error(`${out} contains ${other}, which is not part of a release: set --out to an empty or a new folder`);
  return { out, baseUrl };
}

/** Writes into `folder`, and uses `aside` for temporary files. */
async function writeRelease(folder: string, aside: string, baseUrl: string): Promise<void> {
  const sums: string[] = [];
  /** Returns the checksum. */
  const write = (name: string, content: Buffer | string): string => {
    writeFileSync(join(folder, name), content);
    const sha256 = createHash('sha256').update(content).digest('hex');
    sums.push(`${sha256}  ${name}\n`);
    console.log(`${(content.length / 1e6).toFixed(1).padStart(6)} MB  ${name}`);
    return sha256;
  };
  const programs = join(aside, 'programs');
  await buildPrograms(programs);
  const prefix = `kubectl-chain-${version}`;

  const images = await imagesOf(programs, aside);
  for (const ofOneTag of [images, await imagesWithCometbft(images)]) {
    for (const image of ofOneTag)
      write(`kubectl-chain-${image.tag}-image-linux-${image.manifest.platform.architecture}.tar`, imageArchive(image));
    const [first, second] = ofOneTag;
    if (first && second) write(`kubectl-chain-${first.tag}-image.tar`, imageIndexArchive([first, second]));
  }

  const plugin = join(programs, 'kubectl-chain');
  const archives: PublishedArchive[] = [];
  for (const [platform, node] of PLATFORMS) {
    const name = `${prefix}-${platform.os}-${platform.arch}.tar.gz`;
    const sha256 = write(name, await pluginArchive(plugin, lockedPackage(node, aside)));
    archives.push({ platform, url: `${baseUrl}/${name}`, sha256 });
  }
  write(`${prefix}-darwin.tar.gz`, await pluginArchive(plugin));
  write('chain.yaml', krewManifest(version, archives));

  if (existsSync(join(root, 'manifests', 'chart'))) write(`${prefix}-chart.tgz`, await chartArchive(version));
  execFileSync('npm', ['pack', '--silent', '--pack-destination', aside], { cwd: root });
  write(`${prefix}-npm.tgz`, readFileSync(join(aside, `${prefix}.tgz`)));
  writeFileSync(join(folder, 'SHA256SUMS'), sums.join(''));
}

/** The image for the architecture of this machine and, if apt-get has the libraries, the one for the other architecture. */
async function imagesOf(programs: string, aside: string): Promise<Image[]> {
  if (process.platform !== 'linux') {
    console.warn('skipping the images: they can be built only on Linux');
    return [];
  }
  const images = [await makeImage({ programs, version, arch: process.arch })];
  const other = process.arch === 'x64' ? 'arm64' : 'x64';
  try {
    images.push(await makeImage({ programs, version, arch: other, aside }));
  } catch (error) {
    console.warn(`skipping the image for ${other}: ${error instanceof Error ? error.message : String(error)}`);
  }
  return images;
}

/** Only these need Go. */
async function imagesWithCometbft(images: readonly Image[]): Promise<Image[]> {
  try {
    return await Promise.all(images.map(withCometbft));
  } catch (error) {
    console.warn(`skipping the images with CometBFT: ${error instanceof Error ? error.message : String(error)}`);
    return [];
  }
}

const aside = mkdtempSync(join(tmpdir(), 'kubectl-chain-release-'));
try {
  const { out, baseUrl } = readOptions();
  // The folder has either the complete new release, or still the previous one.
  const unfinished = `${out}.${process.pid}`;
  mkdirSync(unfinished, { recursive: true });
  try {
    await writeRelease(unfinished, aside, baseUrl);
    rmSync(out, { recursive: true, force: true });
    renameSync(unfinished, out);
  } finally {
    rmSync(unfinished, { recursive: true, force: true });
  }
} catch (error) {
  console.error(error instanceof Error ? error.message : error);
  process.exitCode = 1;
} finally {
  rmSync(aside, { recursive: true, force: true });
}
