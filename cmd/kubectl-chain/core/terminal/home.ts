import { mkdirSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { stringify } from 'yaml';
import { ChainError } from '../../../../src/errors/chain-error.ts';
import { onlyDocumentIn, type FilePlace } from '../../../../src/files/documents.ts';
import { replaceDurableFile } from '../../../../src/files/durable-file.ts';
import { readLimited } from '../../../../src/files/limits.ts';
import { decodeText } from '../../../../src/files/text.ts';
import type { Hash } from '../../../../src/types/brand.ts';
import type { Terminal } from './terminal.ts';
import { userHome } from './user-home.ts';

/** A trusted chain, whose genesis is stored here. */
export interface PinnedChain {
  readonly name: string;
  readonly genesisHash: Hash;
  /** Base URLs of nodes, in the order of preference. */
  readonly endpoints: readonly string[];
  /** For endpoints in the form {url, caBundle}: for these, only this authority is accepted. */
  readonly caBundles?: Readonly<Record<string, string>>;
  /** CA certificates in PEM, or the path of a file with them; empty for the system's. */
  readonly caBundle: string;
  readonly kubeContexts: readonly string[];
  /** The registered cluster to use if the command names none. */
  readonly cluster?: string;
}

export interface HomeConfig {
  readonly chains: readonly PinnedChain[];
  readonly defaultKey: string;
}

export function homeFolder(env: Terminal['env']): string {
  const set = env['KUBECTL_CHAIN_HOME'];
  return set !== undefined && set !== '' ? set : join(userHome(env), '.kube', 'chain');
}

export const configFile = (home: string): string => join(home, 'config.yaml');
export const keysFolder = (home: string): string => join(home, 'keys');
export const genesisFile = (home: string, hash: Hash): string => join(home, 'genesis', `${hash}.json`);
export const lastSeenFile = (home: string, hash: Hash): string => join(home, 'last-seen', `${hash}.json`);
export const publishedNodesFile = (home: string, hash: Hash): string => join(home, 'nodes', `${hash}.json`);

/** Text of a file, undefined if it does not exist. Throws CLI_FILE. */
export function readIfExists(file: string): string | undefined {
  try {
    return decodeText(readLimited(file));
  } catch (cause) {
    if ((cause as NodeJS.ErrnoException).code === 'ENOENT') return undefined;
    throw new ChainError('CLI_FILE', { file, reason: (cause as Error).message }, { cause });
  }
}

export function contentError(place: FilePlace, problem: string): ChainError {
  return new ChainError('CLI_CONFIG', { ...place, problem });
}

/** Without a file, no chain is trusted. Throws CLI_CONFIG with line and column of the first error. */
export function readHomeConfig(home: string): HomeConfig {
  const file = configFile(home);
  const text = readIfExists(file);
  return text === undefined ? { chains: [], defaultKey: '' } : parseHomeConfig(file, text);
}

/** Writes a complete temporary file, and then renames it. */
export function writeHomeConfig(home: string, config: HomeConfig): void {
  writePrivately(
    configFile(home),
    stringify({
      chains: config.chains.map(written),
      ...(config.defaultKey === '' ? {} : { defaultKey: config.defaultKey }),
    }),
  );
}

/** Endpoints with a separate certificate authority are written in the form in which they are read. */
function written({ caBundles = {}, ...chain }: PinnedChain): object {
  const endpoints = chain.endpoints.map((url) => {
    const caBundle = caBundles[url];
    return caBundle === undefined ? url : { url, caBundle };
  });
  return { ...chain, endpoints };
}

export function writePrivately(file: string, content: string | Uint8Array): void {
  try {
    mkdirSync(dirname(file), { recursive: true, mode: 0o700 });
    replaceDurableFile(file, content, 0o600);
  } catch (cause) {
    throw new ChainError('CLI_FILE', { file, reason: (cause as Error).message }, { cause });
  }
}

type Path = readonly (string | number)[];
type Fail = (path: Path, problem: string) => never;

export function parseHomeConfig(file: string, text: string): HomeConfig {
  const document = onlyDocumentIn(file, text, contentError);
  if (document === undefined) return { chains: [], defaultKey: '' };
  const fail: Fail = (path, problem) => {
    throw new ChainError('CLI_CONFIG', { ...document.placeOf(path), problem: `${nameOf(path)}${problem}` });
  };
  const top = fieldsOf(document.value, [], ['chains', 'defaultKey'], fail);
  const chains = listOf(top['chains'] ?? [], ['chains'], fail).map((chain, i) => chainOf(chain, ['chains', i], fail));
  const twice = chains.findIndex(({ name }, i) => chains.some((other, j) => j < i && other.name === name));
  if (twice >= 0) fail(['chains', twice, 'name'], 'another chain already has this name');
  return { chains, defaultKey: textOf(top['defaultKey'] ?? '', ['defaultKey'], fail) };
}

function chainOf(value: unknown, path: Path, fail: Fail): PinnedChain {
  const known = ['name', 'genesisHash', 'endpoints', 'caBundle', 'kubeContexts', 'cluster'];
  const fields = fieldsOf(value, path, known, fail);
  const text = (key: string, fallback?: string): string => {
    const found = fields[key] ?? fallback;
    if (found === undefined) return fail(path, `${key} is missing`);
    return textOf(found, [...path, key], fail);
  };
  const texts = (key: string): readonly string[] => {
    const at = [...path, key];
    return listOf(fields[key] ?? [], at, fail).map((item, i) => textOf(item, [...at, i], fail));
  };
  const genesisHash = text('genesisHash');
  if (!/^[0-9a-f]{64}$/.test(genesisHash)) fail([...path, 'genesisHash'], 'must be 64 lowercase hexadecimal digits');
  const caBundles: Record<string, string> = {};
  const endpoints = listOf(fields['endpoints'] ?? [], [...path, 'endpoints'], fail).map((item, i) => {
    const at = [...path, 'endpoints', i];
    if (typeof item === 'string') return item;
    const own = fieldsOf(item, at, ['url', 'caBundle'], fail);
    const url = textOf(own['url'] ?? '', [...at, 'url'], fail);
    caBundles[url] = textOf(own['caBundle'] ?? '', [...at, 'caBundle'], fail);
    return url;
  });
  for (const [i, endpoint] of endpoints.entries()) {
    if (!isEndpoint(endpoint)) fail([...path, 'endpoints', i], 'must be an https URL');
  }
  const cluster = text('cluster', '');
  return {
    name: text('name'),
    genesisHash: genesisHash as Hash,
    endpoints,
    ...(Object.keys(caBundles).length === 0 ? {} : { caBundles }),
    caBundle: text('caBundle', ''),
    kubeContexts: texts('kubeContexts'),
    ...(cluster === '' ? {} : { cluster }),
  };
}

export function isEndpoint(text: string): boolean {
  return URL.canParse(text) && new URL(text).protocol === 'https:';
}

function fieldsOf(value: unknown, path: Path, known: readonly string[], fail: Fail): Readonly<Record<string, unknown>> {
  if (value === null || typeof value !== 'object' || Array.isArray(value)) return fail(path, 'must be a mapping');
  const unknown = Object.keys(value).find((key) => !known.includes(key));
  if (unknown !== undefined) fail([...path, unknown], 'unknown field');
  return value as Readonly<Record<string, unknown>>;
}

function listOf(value: unknown, path: Path, fail: Fail): readonly unknown[] {
  return Array.isArray(value) ? value : fail(path, 'must be a list');
}

function textOf(value: unknown, path: Path, fail: Fail): string {
  return typeof value === 'string' ? value : fail(path, 'must be text');
}

function nameOf(path: Path): string {
  return path.length === 0
    ? ''
    : `${path.map((step, i) => (typeof step === 'number' ? `[${step}]` : `${i === 0 ? '' : '.'}${step}`)).join('')}: `;
}
