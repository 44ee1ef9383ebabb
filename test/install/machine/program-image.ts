import { createHash } from 'node:crypto';
import { readFileSync, writeFileSync } from 'node:fs';
import { tar } from '../../../src/files/tar.ts';

/** The image `localhost/NAME:1` of one binary and these files of this machine, in the format of `docker save`, which containerd can import. */
export async function writeProgramImage(
  name: string,
  program: string,
  file: string,
  others: readonly string[] = [],
): Promise<void> {
  const layer = await tar([
    { path: name, content: readFileSync(program), mode: 0o755 },
    ...others.map((path) => ({ path: path.slice(1), content: readFileSync(path), mode: 0o755 })),
  ]);
  const diff = `sha256:${createHash('sha256').update(layer).digest('hex')}`;
  const config = {
    architecture: process.arch === 'x64' ? 'amd64' : process.arch,
    os: 'linux',
    config: { Entrypoint: [`/${name}`], Env: ['PATH=/'] },
    rootfs: { type: 'layers', diff_ids: [diff] },
  };
  const manifest = [{ Config: 'config.json', RepoTags: [`localhost/${name}:1`], Layers: ['layer.tar'] }];
  writeFileSync(
    file,
    await tar([
      { path: 'config.json', content: JSON.stringify(config) },
      { path: 'layer.tar', content: layer },
      { path: 'manifest.json', content: JSON.stringify(manifest) },
    ]),
  );
}
