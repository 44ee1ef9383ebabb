/**
 * Bundles both binaries into a directory. Each command is a separate chunk, so that help and completion load almost no code.
 * Only LMDB stays a package, because it is native code.
 */
import { build, type Metafile, type Plugin } from 'esbuild';
import { chmodSync, rmSync, writeFileSync } from 'node:fs';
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
 * `node:crypto` Web Crypto, `node:tls` the root certificates. So each file gets a module of its own, of which the bundle keeps the names that it uses.
 */
const usedBuiltinsOnly: Plugin = {
  name: 'used-builtins-only',
  setup: (building) => {
    building.onResolve({ filter: /^node:(crypto|fs|process|tls|util)$/ }, ({ path, kind, importer }) =>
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

/** Each entry point becomes a binary of this name in the directory. */
export async function compile(
  outFolder: string,
  entryPoints: Readonly<Record<string, string>>,
  plugins: readonly Plugin[] = [],
): Promise<void> {
  const { metafile } = await build({
    entryPoints,
    // The same sources give the same bytes in any directory.
    absWorkingDir: root,
    outdir: outFolder,
    outExtension: { '.js': '.mjs' },
    bundle: true,
    splitting: true,
    format: 'esm',
    platform: 'node',
    target: 'node26',
    external: ['lmdb'],
    minifyWhitespace: true,
    minifySyntax: true,
    legalComments: 'none',
    // Bundled CommonJS loads Node.js modules with require, which an ES module does not have.
    banner: {
      js: "import { createRequire as __createRequire } from 'node:module';const require = __createRequire(import.meta.url);",
    },
    plugins: [oneLanguage, embeddedFiles, ...plugins],
    loader: { '.proto': 'copy' },
    logLevel: 'warning',
    metafile: true,
  });
  writeFileSync(join(outFolder, 'packages.json'), JSON.stringify(packagesIn(metafile)));
}

/** The packages with code in the output, by their paths below node_modules. A release derives its SBOM and licences from them. */
function packagesIn({ outputs }: Metafile): string[] {
  const packages = Object.values(outputs)
    .flatMap(({ inputs }) => Object.entries(inputs))
    .filter(([, { bytesInOutput }]) => bytesInOutput > 0)
    .flatMap(([file]) => /node_modules\/((?:.*\/node_modules\/)?(?:@[^/]+\/)?[^/]+)/.exec(file)?.[1] ?? []);
  return [...new Set(packages)].toSorted();
}

/** Returns the path of the executable. */
export async function buildPlugin(outFolder: string): Promise<string> {
  rmSync(outFolder, { recursive: true, force: true });
  await compile(outFolder, { 'kubectl-chain': join(root, 'cmd', 'kubectl-chain.ts') }, [usedBuiltinsOnly]);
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
  await compile(node, nodeEntryPoints());
}
