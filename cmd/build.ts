/**
 * Bundles both binaries into a directory. The plugin is one script, which runs a module only when a command imports it; the node is a set of chunks.
 * Only LMDB stays a package, because it is native code.
 */
import { build, type BuildOptions, type Metafile, type Plugin } from 'esbuild';
import { hash } from 'node:crypto';
import { chmodSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { dirname, join, relative } from 'node:path';
import { fileURLToPath } from 'node:url';
import { ASSETS } from '../src/page/views/assets.ts';
import { CHART } from './kubectl-chain/installation/node/chart-files.ts';

const root = dirname(dirname(fileURLToPath(import.meta.url)));

/** zod has its messages in about forty languages; the binaries need only English. */
const oneLanguage: Plugin = {
  name: 'one-language',
  setup: (building) => {
    building.onLoad({ filter: /zod\/v4\/locales\/index\.js$/ }, ({ path }) => ({
      contents: "export { default as en } from './en.js';",
      loader: 'js',
      resolveDir: dirname(path),
    }));
  },
};

/**
 * An import of a module of Node.js reads all its exports, and many of these load further modules when they are read: `node:util` loads worker threads,
 * `node:crypto` Web Crypto, `node:tls` the root certificates, `node:http` all of undici. So each file gets a module of its own, of which the bundle keeps the names that it uses.
 */
const usedBuiltinsOnly: Plugin = {
  name: 'used-builtins-only',
  setup: (building) => {
    building.onResolve({ filter: /^node:(crypto|fs|http|process|tls|util)$/ }, ({ path, kind, importer }) =>
      kind === 'import-statement' ? { path, namespace: 'builtin', suffix: `?${relative(root, importer)}` } : undefined,
    );
    building.onLoad({ filter: /./, namespace: 'builtin' }, ({ path }) => {
      const module = `/* @__PURE__ */ process.getBuiltinModule('${path}')`;
      const names = Object.keys(process.getBuiltinModule(path) ?? {}).filter((name) => /^[a-z]\w*$/i.test(name));
      const lines = names.map((name) => `export const ${name} = /* @__PURE__ */ Reflect.get(${module}, '${name}');`);
      return { contents: [...lines, `export default ${module};`].join('\n') };
    });
  },
};

/** Files that the node starts as threads and processes. Each is beside the file that starts it and has the same extension, as source and when compiled. */
const WORKERS = {
  'review-worker': 'webhook/review/review-worker.ts',
  'page-worker': 'src/page/page-worker.ts',
  'verify-worker': 'src/crypto/verify-worker.ts',
  'read-through': 'src/db/lmdb/read-through.ts',
};

/** The definitions of etcd's API, which the store reads when it starts. They are copied beside the compiled files. */
const ETCD_DEFINITIONS = ['rpc', 'kv', 'auth'];

/** The compiled programs have neither the chart nor the page's script and style sheet beside them. */
const embeddedFiles: Plugin = {
  name: 'embedded-files',
  setup: (building) => {
    building.onLoad({ filter: /node\/chart-files\.ts$/ }, () => ({
      contents: `export const CHART = ${JSON.stringify(CHART)};`,
    }));
    building.onLoad({ filter: /page\/views\/assets\.ts$/ }, () => ({
      contents: `export const ASSETS = new Map(${JSON.stringify([...ASSETS])});`,
    }));
  },
};

/** Large packages that few commands need, by the name of their own file. Each start of the plugin reads its whole script. */
const APART = {
  'kubernetes-client': '@kubernetes/client-node/dist/gen/index.js',
  'kubernetes-oidc': '@kubernetes/client-node/dist/oidc_auth.js',
  x509: '@peculiar/x509',
};

const packagesApart: Plugin = {
  name: 'packages-apart',
  setup: (building) => {
    for (const [file, name] of Object.entries(APART))
      building.onResolve({ filter: new RegExp(`^${name}$`) }, () => ({ path: `./${file}.cjs`, external: true }));
  },
};

/** Setting up the curve loads Web Crypto. Signatures are checked by OpenSSL, so few commands use it. */
const curveOnFirstUse: Plugin = {
  name: 'curve-on-first-use',
  setup: (building) => {
    building.onResolve({ filter: /^@noble\/curves\/ed25519\.js$/ }, ({ path, importer }) =>
      importer.startsWith(join(root, 'src')) ? { path, namespace: 'curve' } : undefined,
    );
    building.onLoad({ filter: /./, namespace: 'curve' }, ({ path }) => ({
      contents: `export const ed25519 = new Proxy({}, { get: (_, name) => require('${path}').ed25519[name] });`,
      resolveDir: root,
    }));
  },
};

async function bundle(outFolder: string, { plugins = [], ...options }: BuildOptions): Promise<Metafile> {
  const { metafile } = await build({
    // The same sources give the same bytes in any directory.
    absWorkingDir: root,
    outdir: outFolder,
    outExtension: { '.js': options.format === 'esm' ? '.mjs' : '.cjs' },
    bundle: true,
    platform: 'node',
    target: 'node26',
    external: ['lmdb'],
    minifyWhitespace: true,
    minifySyntax: true,
    legalComments: 'none',
    plugins: [oneLanguage, embeddedFiles, ...plugins],
    logLevel: 'warning',
    ...options,
    metafile: true,
  });
  return metafile;
}

/** Each entry point becomes a binary of this name in the directory. */
export async function compile(
  outFolder: string,
  entryPoints: Readonly<Record<string, string>>,
  plugins: readonly Plugin[] = [],
): Promise<void> {
  const metafile = await bundle(outFolder, {
    entryPoints,
    splitting: true,
    format: 'esm',
    // Bundled CommonJS loads Node.js modules with require, which an ES module does not have.
    banner: {
      js: "import { createRequire as __createRequire } from 'node:module';const require = __createRequire(import.meta.url);",
    },
    plugins: [...plugins],
    loader: { '.proto': 'copy' },
  });
  listPackages(outFolder, [metafile]);
}

/** The packages with code in the output, by their paths below node_modules. A release derives its SBOM and licences from them. */
function listPackages(outFolder: string, metafiles: readonly Metafile[]): void {
  const packages = metafiles
    .flatMap(({ outputs }) => Object.values(outputs))
    .flatMap(({ inputs }) => Object.entries(inputs))
    .filter(([, { bytesInOutput }]) => bytesInOutput > 0)
    .flatMap(([file]) => /node_modules\/((?:.*\/node_modules\/)?(?:@[^/]+\/)?[^/]+)/.exec(file)?.[1] ?? []);
  writeFileSync(join(outFolder, 'packages.json'), JSON.stringify([...new Set(packages)].toSorted()));
}

/** Returns the path of the executable. */
export async function buildPlugin(outFolder: string): Promise<string> {
  rmSync(outFolder, { recursive: true, force: true });
  const metafiles = await Promise.all([
    bundle(outFolder, { entryPoints: APART, format: 'cjs' }),
    bundle(outFolder, {
      entryPoints: { commands: join(root, 'cmd', 'kubectl-chain', 'node-terminal.ts') },
      format: 'cjs',
      // Cached code cannot import.
      supported: { 'dynamic-import': false },
      // Each start reads the names of all functions from the cache.
      minifyIdentifiers: true,
      plugins: [packagesApart, curveOnFirstUse],
    }),
  ]);
  listPackages(outFolder, metafiles);
  await bundle(outFolder, {
    entryPoints: { 'kubectl-chain': join(root, 'cmd', 'kubectl-chain.ts') },
    format: 'esm',
    define: { SCRIPT_HASH: JSON.stringify(hash('sha256', readFileSync(join(outFolder, 'commands.cjs')))) },
    plugins: [usedBuiltinsOnly],
  });
  const plugin = join(outFolder, 'kubectl-chain.mjs');
  chmodSync(plugin, 0o755);
  return plugin;
}

/** The node's binary, its workers, and the files that it reads. */
export function nodeEntryPoints(program = join(root, 'cmd', 'chain-node.ts')): Readonly<Record<string, string>> {
  const files = Object.entries(WORKERS).map(([name, file]) => [name, join(root, file)] as const);
  const definitions = ETCD_DEFINITIONS.map((name) => [name, join(root, `src/etcd/server/${name}.proto`)] as const);
  return { 'chain-node': program, ...Object.fromEntries([...files, ...definitions]) };
}

/** Builds both binaries, each in a separate directory. */
export async function buildPrograms(outFolder: string): Promise<void> {
  await buildPlugin(join(outFolder, 'kubectl-chain'));
  const node = join(outFolder, 'chain-node');
  rmSync(node, { recursive: true, force: true });
  await compile(node, nodeEntryPoints(), [usedBuiltinsOnly]);
}
