import { chmodSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { NODE } from '../../tools/playground/paths.ts';
import { mustRun } from '../../tools/playground/run-command.ts';
import { imageArchive, makeImage } from '../../tools/release/image.ts';
import { checkOut } from '../released/check-out.ts';

interface Release {
  readonly commit: string;
  readonly version: string;
}

/** Builds it in `dir`, puts its plugin into `bin` as `old-plugin`, and returns the archive of its image. */
export async function buildRelease({ commit, version }: Release, dir: string, bin: string): Promise<string> {
  const [programs, image, plugin] = [join(dir, 'programs'), join(dir, 'image.tar'), join(bin, 'old-plugin')];
  await checkOut(commit, dir);
  await mustRun(NODE, ['cmd/compile.mjs', programs], { cwd: dir, timeoutMs: 600_000 });
  writeFileSync(plugin, `#!/bin/sh\nexec ${NODE} ${programs}/kubectl-chain/kubectl-chain.mjs "$@"\n`);
  chmodSync(plugin, 0o755);
  writeFileSync(image, await imageArchive(await makeImage({ programs, version, arch: process.arch })));
  return image;
}
