import { once } from 'node:events';
import { existsSync, mkdirSync, mkdtempSync, readdirSync, rmSync, symlinkSync, writeFileSync } from 'node:fs';
import { createServer } from 'node:net';
import { tmpdir } from 'node:os';
import { delimiter, join, resolve } from 'node:path';
import { stringify } from 'yaml';
import type { KubeApi } from '../../../core/cluster/kube-api.ts';
import { withoutFlags, type HelmCommand } from './command-line.ts';
import { helmOutput, type Helm } from './helm.ts';
import { stableRendering } from './stable-rendering.ts';

const NAME = 'kubectl-chain-approved';
/** The path of a socket has at most 103 bytes on macOS, and ours adds 40. */
const TMPDIR_BYTES_MAX = 60;

/** It fails unless it gets all bytes: Helm would delete the objects that a cut rendering lacks. */
const scriptFor = (bytes: number): string => `
process.stdin.resume();
const socket = require('node:net').connect(process.argv[2]);
socket.on('end', () => (process.exitCode = socket.bytesRead === ${bytes} ? 0 : 1)).pipe(process.stdout);
`;

/**
 * Gives `run` a command that applies `rendering`, whatever the chart generates this time. The user's own post-renderer
 * has already made `rendering`, so ours takes its place. The text contains Secrets, and reaches Helm through a socket
 * in a private directory.
 */
export async function withPostRenderer<Result>(
  helm: Helm,
  command: HelmCommand,
  kube: KubeApi,
  rendering: string,
  run: (helm: Helm, command: HelmCommand) => Promise<Result>,
): Promise<Result> {
  const text = helm.isVersion3 ? rendering : await stableRendering(kube, rendering);
  const parent = resolve(tmpdir());
  const directory = mkdtempSync(join(Buffer.byteLength(parent) > TMPDIR_BYTES_MAX ? '/tmp' : parent, `${NAME}-`));
  const remove = (): void => rmSync(directory, { recursive: true, force: true });
  // Helm reports a post-renderer that fails.
  const server = createServer((socket) => socket.on('error', () => undefined).end(text));
  // After Ctrl-C, the process exits as soon as Helm has.
  process.once('exit', remove);
  try {
    const [script, socket] = [join(directory, 'print.cjs'), join(directory, 'socket')];
    writeFileSync(script, scriptFor(Buffer.byteLength(text)));
    await once(server.listen(socket), 'listening');
    const flags = [
      ...withoutFlags(command, ['post-renderer', 'post-renderer-args']).flags,
      { name: 'post-renderer', value: helm.isVersion3 ? process.execPath : NAME },
      ...[script, socket].map((value) => ({ name: 'post-renderer-args', value })),
    ];
    return await run(helm.isVersion3 ? helm : await withPlugin(helm, join(directory, 'plugins')), {
      ...command,
      flags,
    });
  } finally {
    server.close();
    process.off('exit', remove);
    remove();
  }
}

/** Helm 4 runs only plugins as post-renderers. It finds downloaders in a single directory, so that one links to the user's plugins. */
async function withPlugin(helm: Helm, directory: string): Promise<Helm> {
  mkdirSync(join(directory, NAME), { recursive: true });
  const plugin = {
    apiVersion: 'v1',
    type: 'postrenderer/v1',
    name: NAME,
    version: '1.0.0',
    runtime: 'subprocess',
    // Helm splits a command at its spaces before it expands variables.
    runtimeConfig: { platformCommand: [{ command: '$POST_RENDERER_NODE' }] },
  };
  writeFileSync(join(directory, NAME, 'plugin.yaml'), stringify(plugin));
  const [first = '', ...others] = (await helmOutput(helm, ['env', 'HELM_PLUGINS'])).trim().split(delimiter);
  for (const name of existsSync(first) ? readdirSync(first) : [])
    symlinkSync(resolve(first, name), join(directory, name));
  const env = { HELM_PLUGINS: [directory, ...others].join(delimiter), POST_RENDERER_NODE: process.execPath };
  return { ...helm, env: { ...helm.env, ...env } };
}
