/** Rules of this repository that no linter has. Each returns the errors of one file, empty if there are none. */

const pure = ['types', 'errors', 'math', 'codec', 'ports'];
/** What reads or executes the log. */
const chain = ['schema', 'ledger', 'execution', 'modules'];
const plain = [...pure, 'crypto', ...chain];
/**
 * For each folder, the folders that it may import. `src/` is omitted. A subfolder that has its own entry counts as a separate folder. A folder
 * without an entry may import no other.
 */
const mayImport: Readonly<Record<string, readonly string[]>> = {
  'version.ts': [],
  'heap.ts': [],
  'time-slicer.ts': [],
  types: [],
  errors: ['types'],
  math: [],
  ports: ['types', 'errors'],
  codec: ['types', 'errors', 'math', 'ports'],
  consensus: ['types', 'errors', 'math'],
  governance: ['types', 'errors', 'math'],
  change: [...pure, 'governance'],
  schema: [...pure, 'governance', 'change'],
  ledger: [...pure, 'governance', 'change', 'schema'],
  execution: [...pure, 'governance', 'change', 'schema', 'ledger'],
  modules: [...pure, 'governance', 'change', 'schema', 'ledger', 'execution'],
  'state-machine': [...pure, 'governance', 'change', ...chain],
  crypto: pure,
  files: ['types', 'errors', 'codec', 'governance'],
  text: [...pure, 'files'],
  db: [...pure, 'files', 'time-slicer.ts'],
  net: [...pure, 'crypto'],
  api: [...pure, ...chain, 'time-slicer.ts'],
  'vote-formats.ts': ['types', 'consensus', 'crypto', 'ledger'],
  client: [...plain, 'change', 'governance', 'vote-formats.ts', 'files', 'text'],
  pki: [...pure, 'crypto'],
  kube: [...pure, 'change', 'files', 'time-slicer.ts', 'version.ts'],
  // The plugin and the page share it, so it knows neither a terminal nor a node.
  review: [...plain, 'change', 'governance', 'client', 'files', 'kube', 'text'],
  config: [...pure, 'governance', 'crypto', 'files', 'pki'],
  'replica/pool': [...pure, 'schema'],
  'replica/blocks': [...plain, 'vote-formats.ts', 'db', 'replica/pool'],
  'replica/ordering': [...plain, 'vote-formats.ts', 'replica/pool', 'replica/blocks'],
  'replica/signing': [...plain, 'governance', 'vote-formats.ts', 'db', 'config', 'replica/pool', 'replica/ordering'],
  'replica/receipts': [...plain, 'db', 'replica/pool', 'replica/signing'],
  'replica/snapshot': [...plain, 'state-machine', 'vote-formats.ts', 'db', 'client', 'replica/blocks'],
  'replica/tendermint': [
    ...[...plain, 'consensus', 'db', 'time-slicer.ts'],
    ...['replica/pool', 'replica/blocks', 'replica/ordering', 'replica/signing'],
  ],
  'replica/cometbft': [
    ...[...plain, 'vote-formats.ts', 'files', 'db', 'config'],
    ...['replica/pool', 'replica/blocks', 'replica/ordering', 'replica/signing'],
  ],
  replica: [
    ...['replica/ordering', 'replica/tendermint', 'replica/cometbft'],
    ...[...plain, 'state-machine', 'change', 'governance', 'vote-formats.ts', 'db', 'net', 'config'],
    ...['replica/pool', 'replica/blocks', 'replica/signing', 'replica/receipts', 'replica/snapshot'],
  ],
  views: [...plain, 'change', 'governance', 'db', 'replica'],
  notify: [...plain, 'change', 'governance', 'client', 'text', 'kube', 'db', 'config', 'replica', 'version.ts'],
  webhook: [...pure, 'change', 'crypto', 'files', 'governance', 'net', 'text'],
  'webhook/failover': [...pure, 'client', 'config'],
  'webhook/ledger': [...plain, 'webhook', 'change', 'governance', 'files', 'db', 'replica', 'replica/pool'],
  observer: [
    ...[...plain, 'change', 'governance', 'client', 'kube', 'pki', 'config', 'db'],
    ...['replica', 'replica/pool', 'views', 'time-slicer.ts'],
  ],
  service: [...plain, 'client', 'files', 'config'],
  broker: [...plain, 'client', 'files', 'db', 'pki', 'config', 'service'],
  page: [...plain, 'governance', 'client', 'files', 'text', 'review', 'config', 'service'],
  sentry: [...plain, 'client', 'files', 'db', 'config', 'replica/cometbft'],
  'etcd/ports.ts': [...pure, 'config', 'replica', 'replica/signing'],
  'etcd/state': [...plain, 'state-machine', 'etcd/ports.ts'],
  'etcd/replica': [
    ...[...plain, 'vote-formats.ts', 'files', 'db', 'net', 'config', 'etcd/ports.ts', 'etcd/state'],
    ...['replica', 'replica/pool', 'replica/blocks', 'replica/ordering', 'replica/signing', 'replica/tendermint'],
  ],
  // Never `observer`: a more lenient detector would weaken what the store enforces.
  etcd: [
    ...[...plain, 'change', 'governance', 'files', 'pki', 'kube', 'net', 'db', 'config', 'views'],
    ...['replica', 'replica/signing', 'etcd/ports.ts', 'etcd/state', 'etcd/replica', 'time-slicer.ts'],
  ],
  operate: [
    ...[
      ...plain,
      'state-machine',
      'change',
      'governance',
      'pki',
      'client',
      'files',
      'vote-formats.ts',
      'db',
      'net',
      'config',
    ],
    ...['replica/blocks', 'replica/signing', 'replica/receipts', 'etcd/replica', 'version.ts'],
  ],
  // It holds keys and trusts no node, so it loads no part of one.
  plugin: [
    ...plain,
    'change',
    'governance',
    'client',
    'files',
    'kube',
    'config',
    'text',
    'review',
    'heap.ts',
    'version.ts',
  ],
};
/** The composition roots, and what is no part of the product. */
const mayImportAll = ['node', 'cmd', 'manifests', 'test', 'tools'];
const pureFolders = [...pure, 'consensus', 'governance', 'change', ...chain, 'state-machine'];
/** Folders of the plugin: each may import those before it. The files directly in the plugin's folder come last. */
const pluginFolders = [
  'core/terminal',
  'core/output',
  'core/cluster',
  'core/chain',
  'core/records',
  'core/proposals',
  'core/installed-gate',
  'core/config',
  'core/prediction',
  'core/coverage',
  'core/who-can',
  'configuration/teams',
  'configuration/policies',
  'configuration/deployers',
  'configuration/parameters',
  'keys',
  'emergency',
  'audit/findings',
  'configuration/cluster-records',
  'configuration/exemptions',
  'installation/production',
  'installation/gate',
  'change/votes',
  'change/changes',
  'configuration/committee',
  'configuration/people',
  'optional/releases',
  'optional/tasks',
  'optional/metering',
  'optional/store',
  'optional/engine',
  'audit/notary',
  'optional/service-bindings',
  'audit/history',
  'audit/report',
  'audit/evidence',
  'audit/feed',
  'installation/status',
  'configuration/govern',
  'installation/node',
  'installation/founding',
  'installation/trial',
  'shell',
];
/** `founding` and `trial` may import these, to create the keys of nodes and a genesis. */
const foundersFiles = ['src/operate/keygen.ts', 'src/operate/keygen-once.ts', 'src/operate/genesis-command.ts'];

const importPattern =
  /(?:^|\n)\s*(?:import|export)\s[^;]*?from\s+'([^']+)'|import\s*\(\s*'([^']+)'\s*\)|(?:^|\n)import\s+'([^']+)'/g;

export function importsOf(text: string): string[] {
  return [...text.matchAll(importPattern)].map((match) => match[1] ?? match[2] ?? match[3] ?? '');
}

/** Folder that a file belongs to: `src/codec/x.ts` is in `codec`, `webhook/steps/x.ts` in `webhook`. */
function folderOf(path: string): string {
  if (path.startsWith('cmd/kubectl-chain')) return 'plugin';
  // These files of a module are below the ledger, which decodes transactions with them.
  const role = /^src\/modules\/(?:[^/]+\/)?(types|errors|formats)\.ts$/.exec(path)?.[1];
  if (role !== undefined) return role === 'formats' ? 'schema' : role;
  const [outer = '', inner = ''] = path.replace(/^src\//, '').split('/');
  return `${outer}/${inner}` in mayImport ? `${outer}/${inner}` : outer;
}

function resolveImport(from: string, target: string): string {
  const parts = from.split('/').slice(0, -1);
  for (const step of target.split('/')) {
    if (step === '..') parts.pop();
    else if (step !== '.') parts.push(step);
  }
  return parts.join('/');
}

function isUpwards(path: string, file: string): boolean {
  const [from, to] = [path, file].map((each) =>
    pluginFolders.findIndex((folder) => each.startsWith(`cmd/kubectl-chain/${folder}/`)),
  );
  return from !== -1 && file.startsWith('cmd/kubectl-chain/') && (to === -1 || (to ?? 0) > (from ?? 0));
}

export function wrongImports(path: string, text: string): string[] {
  const folder = folderOf(path);
  if (mayImportAll.includes(folder)) return [];
  const allowed = mayImport[folder] ?? [];
  return importsOf(text).flatMap((target) => {
    if (target.startsWith('node:') || !target.startsWith('.')) {
      return pureFolders.includes(folder) && target.startsWith('node:')
        ? [`${path} is pure and imports ${target}`]
        : [];
    }
    const file = resolveImport(path, target);
    const other = folderOf(file);
    if (/^cmd\/kubectl-chain\/installation\/(founding|trial)\//.test(path) && foundersFiles.includes(file)) return [];
    if (folder === 'plugin' && isUpwards(path, file)) return [`${path} imports ${file}, which is above it`];
    if (other === folder || allowed.includes(other)) return [];
    return [`${path} imports ${other}`];
  });
}

export const resolvedImports = (path: string, text: string): string[] =>
  importsOf(text).flatMap((target) => (target.startsWith('.') ? [resolveImport(path, target)] : []));

const tendermint = /^src\/(?:consensus\/|replica\/tendermint\/|codec\/consensus-|types\/consensus\.ts)/;
/** The only files outside of the engine that may import it, and what: the composition root, and the formats that verifiers need. */
const mayImportTendermint: Readonly<Record<string, RegExp>> = {
  'src/replica/host.ts': /^src\/replica\/tendermint\/open\.ts$/,
  'src/etcd/replica/replica.ts': /^src\/replica\/tendermint\/open\.ts$/,
  'src/vote-formats.ts': /^src\/consensus\//,
};

/** Everything else in the product sees the engine only through `Ordering`, so that a second engine needs no change there. */
export function bypassesOrdering(path: string, text: string): string[] {
  if (!/^(?:src|webhook|cmd)\//.test(path) || tendermint.test(path)) return [];
  return resolvedImports(path, text)
    .filter((file) => tendermint.test(file) && mayImportTendermint[path]?.test(file) !== true)
    .map((file) => `${path} imports ${file} of Tendermint`);
}

/** A README that says "Public interface: `a.ts`, `b.ts`." is right if no source outside its folder imports another of its files. */
export function bypassesInterface(readmePath: string, readme: string, path: string, text: string): string[] {
  const folder = readmePath.replace(/README\.md$/, '');
  const stated = /Public interface: ((?:`[^`]+`(?:,\s+)?)+)/.exec(readme)?.[1];
  if (stated === undefined || path.startsWith(folder)) return [];
  return resolvedImports(path, text)
    .filter((file) => file.startsWith(folder) && !stated.includes(`\`${file.slice(folder.length)}\``))
    .map((file) => `${path} imports ${file}, which ${readmePath} does not name`);
}

/** The other modules whose rules or state keys a file of a module imports. */
export function modulesUsedBy(path: string, text: string): string[] {
  const moduleOf = (file: string): string | undefined => file.split('/')[2];
  return resolvedImports(path, text)
    .filter((file) => folderOf(file) === 'modules' && moduleOf(file) !== moduleOf(path))
    .flatMap((file) => moduleOf(file) ?? []);
}

const BASIS_CODE = /\bGOVERNANCE_(?:BREAK_GLASS|ACCESS|BASELINE|TICKET_TWICE|VOTES_NOT_ENFORCED)\b/;

/** The modules write the codes of an admission, and only `basisOf` reads them. */
export function bypassesBasis(path: string, text: string): string[] {
  if (!/^(?:src|webhook|cmd)\//.test(path) || /^src\/(?:modules\/|governance\/basis\.ts)/.test(path)) return [];
  const code = BASIS_CODE.exec(text)?.[0];
  return code === undefined ? [] : [`${path} names ${code}: use src/governance/basis.ts`];
}

const KUBECTL_WORDS = /\((?:AlreadyExists|Conflict|Forbidden|NotFound)\\?\)|failed calling webhook/;
const API_STATUS = 'src/review/cluster/api-status.ts';

export function bypassesApiStatus(path: string, text: string): string[] {
  if (!/^(?:cmd\/kubectl-chain|src\/review)\//.test(path) || path === API_STATUS) return [];
  const words = KUBECTL_WORDS.exec(text)?.[0];
  return words === undefined ? [] : [`${path} matches "${words}": use ${API_STATUS}`];
}

/** What shows text to people. Output for programs has its own escapes, which parsers read back. */
const SHOWS_TEXT = /^(?:cmd\/kubectl-chain|src\/(?:review|notify|client))\//;
const OWN_ESCAPES = /\bvisible(?:Text|Lines)\b|eastAsianWidth|'preact-render-to-string'/;

export function bypassesRenderers(path: string, text: string): string[] {
  const used = SHOWS_TEXT.test(path) ? OWN_ESCAPES.exec(text)?.[0] : undefined;
  return used === undefined ? [] : [`${path} uses ${used}: leave that to a renderer of src/text`];
}

const FILES_PER_FOLDER_MAX = 30;

export function crowdedFolders(paths: readonly string[]): string[] {
  return [...Map.groupBy(paths, (path) => path.slice(0, path.lastIndexOf('/') + 1))]
    .filter(([, files]) => files.length > FILES_PER_FOLDER_MAX)
    .map(([folder, files]) => `${folder} has ${files.length} files`);
}

const impure: readonly (readonly [what: string, pattern: RegExp])[] = [
  ['async', /\basync\b|\bawait\b|\bPromise\b/],
  ['a clock', /\bDate\b|\bperformance\b/],
  ['randomness', /\bMath\.random\b|\bcrypto\.getRandom/],
  ['a timer', /\bset(?:Timeout|Interval|Immediate)\b|\bqueueMicrotask\b/],
  ['the process', /\bprocess\b\.|\bBuffer\b\.|\bconsole\./],
];

export function impurities(path: string, text: string): string[] {
  if (!path.startsWith('src/') || !pureFolders.includes(folderOf(path))) return [];
  const code = withoutComments(text);
  // Ports are interfaces to the outside, which is asynchronous; they contain no code.
  if (folderOf(path) === 'ports') return [];
  return impure.flatMap(([what, pattern]) => (pattern.test(code) ? [`${path} is pure and uses ${what}`] : []));
}

/** Comments and string literals may contain anything; only code counts. */
function withoutComments(text: string): string {
  return text
    .replace(/\/\*[\s\S]*?\*\//g, '')
    .replace(/(^|[^:])\/\/.*$/gm, '$1')
    .replace(/'(?:[^'\\\n]|\\.)*'/g, "''")
    .replace(/`(?:[^`\\]|\\.)*`/g, '``');
}

const forbiddenNames = /^(?:utils?|helpers?|common|misc)(?:\.ts)?$/;

export function badNames(path: string): string[] {
  return path.split('/').some((part) => forbiddenNames.test(part)) ? [`${path}: a name that says nothing`] : [];
}

export function leftovers(path: string, text: string): string[] {
  const found: string[] = [];
  if (/\b(?:it|test|describe)\.(?:only|skip|todo)\b/.test(text)) found.push(`${path} skips or focuses a test`);
  if (/\b(?:TODO|FIXME|XXX)\b/.test(text)) found.push(`${path} has something left to do`);
  if (/(?:^|[\s'"`(=])\/(?:work|farm|root)\//.test(text)) found.push(`${path} names a path of one machine`);
  return found;
}

/** Folders that may import one further down in the table: without these, there can be no circle. */
export function tableOutOfOrder(): string[] {
  const folders = Object.keys(mayImport);
  return folders.filter((folder, i) => mayImport[folder]?.some((other) => !folders.slice(0, i).includes(other)));
}
