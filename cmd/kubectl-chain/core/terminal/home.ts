import { mkdirSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { stringify } from 'yaml';
import * as z from 'zod';
import { decodeWith } from '../../../../src/codec/index.ts';
import { ChainError, isChainError } from '../../../../src/errors/chain-error.ts';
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
export const lastVerifiedFile = (home: string, hash: Hash): string => join(home, 'last-verified', `${hash}.json`);
export const readPassFile = (home: string, hash: Hash): string => join(home, 'read-passes', `${hash}.json`);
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
  return parseHomeConfig(file, readIfExists(file) ?? '');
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

/** A file to send to others. */
export function writePublicly(file: string, text: string): void {
  try {
    mkdirSync(dirname(file), { recursive: true });
    replaceDurableFile(file, text, 0o644);
  } catch (cause) {
    throw new ChainError('CLI_FILE', { file, reason: (cause as Error).message }, { cause });
  }
}

export function isEndpoint(text: string): boolean {
  return URL.canParse(text) && new URL(text).protocol === 'https:';
}

/** YAML reads a key without a value as null. */
const orElse = <T>(schema: z.ZodType<T>, fallback: T) => schema.nullish().transform((value) => value ?? fallback);

const optionalText = orElse(z.string(), '');
const urlSchema = z.string().refine(isEndpoint, 'must be an https URL');
const endpointSchema = z.union([z.strictObject({ url: urlSchema, caBundle: optionalText }), urlSchema]);

const chainSchema = z.strictObject({
  name: z.string(),
  genesisHash: z.string().regex(/^[0-9a-f]{64}$/, 'must be 64 lowercase hexadecimal digits'),
  endpoints: orElse(z.array(endpointSchema), []),
  caBundle: optionalText,
  kubeContexts: orElse(z.array(z.string()), []),
  cluster: optionalText,
});

const configSchema = z.strictObject({ chains: orElse(z.array(chainSchema), []), defaultKey: optionalText });

export function parseHomeConfig(file: string, text: string): HomeConfig {
  const document = onlyDocumentIn(file, text, contentError);
  if (document === undefined) return { chains: [], defaultKey: '' };
  const refuse = (pointer: string, problem: string): ChainError => {
    const field = pointer
      .replaceAll(/\/(\d+)\b/g, '[$1]')
      .replace(/^\//, '')
      .replaceAll('/', '.');
    return contentError(document.placeOf(pointer), field === '' ? problem : `${field}: ${problem}`);
  };
  try {
    const { chains, defaultKey } = decodeWith(configSchema, document.value, file);
    const twice = chains.findIndex(({ name }, i) => chains.some((other, j) => j < i && other.name === name));
    if (twice >= 0) throw refuse(`/chains/${twice}/name`, 'another chain already has this name');
    return { chains: chains.map(pinned), defaultKey };
  } catch (error) {
    throw isChainError(error, 'CODEC_SCHEMA') ? refuse(error.payload.path, error.payload.problem) : error;
  }
}

function pinned({ name, genesisHash, endpoints, cluster, ...rest }: z.infer<typeof chainSchema>): PinnedChain {
  const own = endpoints.filter((endpoint) => typeof endpoint !== 'string');
  return {
    name,
    genesisHash: genesisHash as Hash,
    endpoints: endpoints.map((endpoint) => (typeof endpoint === 'string' ? endpoint : endpoint.url)),
    ...(own.length > 0 && { caBundles: Object.fromEntries(own.map(({ url, caBundle }) => [url, caBundle])) }),
    ...rest,
    ...(cluster !== '' && { cluster }),
  };
}
