import { once } from 'node:events';
import { existsSync, mkdirSync, mkdtempSync, readdirSync, rmSync, symlinkSync, writeFileSync } from 'node:fs';
import { createServer } from 'node:net';
import { tmpdir } from 'node:os';
import { delimiter, join, resolve } from 'node:path';
import { parseAllDocuments, stringify, visit } from 'yaml';
import { withoutFlags, type HelmCommand } from './command-line.ts';
import { helmOutput, type Helm } from './helm.ts';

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
export async function withPostRenderer(
  helm: Helm,
  command: HelmCommand,
  rendering: string,
  run: (helm: Helm, command: HelmCommand) => Promise<void>,
): Promise<void> {
  const text = helm.isVersion3 ? rendering : withStableScalars(rendering);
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
    await run(helm.isVersion3 ? helm : await withPlugin(helm, join(directory, 'plugins')), { ...command, flags });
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

/**
 * Helm 4 parses and prints what a post-renderer returns, which can change the line breaks of block scalars that fold
 * them (`>`), keep them (`|+`) or begin with white space. Quoted, they keep their values.
 */
function withStableScalars(stream: string): string {
  const documents = stream.split(/^(?=---\s)/m);
  return documents.map((text) => (/\s[>|]/.test(text) ? withQuotedScalars(text) : text)).join('');
}

function withQuotedScalars(text: string): string {
  let [result, copied] = ['', 0];
  for (const document of parseAllDocuments(text, { uniqueKeys: false }))
    visit(document, {
      Scalar(_key, { type, range, value }) {
        if (!range || !type?.startsWith('BLOCK') || document.errors.length > 0) return;
        if (/^\|-?\s/.test(text.slice(range[0], range[1])) && /^\S/.test(String(value))) return;
        result += `${text.slice(copied, range[0])}${JSON.stringify(value)}\n`;
        copied = range[1];
      },
    });
  return result + text.slice(copied);
}
