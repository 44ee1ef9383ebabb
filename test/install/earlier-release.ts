import { chmodSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { NODE } from '../../tools/playground/paths.ts';
import { mustRun } from '../../tools/playground/run-command.ts';
import { checkOut } from '../released/check-out.ts';

interface Release {
  readonly commit: string;
  readonly version: string;
}

/** With the release's own builder, because its image has a Node.js and packages that the working tree no longer has. */
const BUILD_IMAGE = `
import { writeFileSync } from 'node:fs';
import { imageArchive, makeImage } from './tools/release/image.ts';
writeFileSync(process.argv[2], imageArchive(await makeImage(JSON.parse(process.argv[1]))));`;
/** That builder leaves each library at its path, and the image's loader would not find one of a compiler in /opt. */
const SYSTEM_LIBRARIES = '/usr/lib/x86_64-linux-gnu:/usr/lib/aarch64-linux-gnu';

/** Builds it in `dir`, puts its plugin into `bin` as `old-plugin`, and returns the archive of its image. */
export async function buildRelease({ commit, version }: Release, dir: string, bin: string): Promise<string> {
  const [programs, image, plugin] = [join(dir, 'programs'), join(dir, 'image.tar'), join(bin, 'old-plugin')];
  await checkOut(commit, dir);
  await mustRun(NODE, ['cmd/compile.mjs', programs], { cwd: dir, timeoutMs: 600_000 });
  writeFileSync(plugin, `#!/bin/sh\nexec ${NODE} ${programs}/kubectl-chain/kubectl-chain.mjs "$@"\n`);
  chmodSync(plugin, 0o755);
  const source = JSON.stringify({ programs, version, arch: process.arch });
  await mustRun(NODE, ['--input-type=module', '--eval', BUILD_IMAGE, source, image], {
    cwd: dir,
    env: { LD_LIBRARY_PATH: SYSTEM_LIBRARIES },
    timeoutMs: 600_000,
  });
  return image;
}
