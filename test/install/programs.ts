import { chmodSync, cpSync, mkdirSync, symlinkSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { shippedPrograms } from '../../tools/playground/programs.ts';
import { imageArchive, makeImage, withCometbft } from '../../tools/release/image.ts';
import { version } from '../../src/version.ts';

const root = join(import.meta.dirname, '..', '..');

interface CompiledPrograms {
  readonly bin: string;
  readonly image: string;
  /** Writes the archive of the image with CometBFT, and returns its path. */
  readonly imageWithCometbft: () => Promise<string>;
}

/** Copies both compiled programs into a folder for the PATH and into the container image of a release. */
export async function compiledPrograms(folder: string): Promise<CompiledPrograms> {
  const programs = join(folder, 'programs');
  const bin = join(folder, 'bin');
  const image = join(folder, 'image.tar');
  mkdirSync(bin, { recursive: true });
  symlinkSync(join(root, 'node_modules'), join(folder, 'node_modules'));
  for (const name of ['kubectl-chain', 'chain-node']) {
    cpSync(join(await shippedPrograms(), name), join(programs, name), { recursive: true });
    const file = join(bin, name);
    writeFileSync(file, `#!/bin/sh\nexec ${process.execPath} ${join(programs, name, `${name}.mjs`)} "$@"\n`);
    chmodSync(file, 0o755);
  }
  const plain = await makeImage({ programs, version, arch: process.arch });
  writeFileSync(image, await imageArchive(plain));
  const imageWithCometbft = async (): Promise<string> => {
    const file = join(folder, 'cometbft-image.tar');
    writeFileSync(file, await imageArchive(await withCometbft(plain)));
    return file;
  };
  return { bin, image, imageWithCometbft };
}
