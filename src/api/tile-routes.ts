import type { FastifyInstance, FastifyReply } from 'fastify';
import { promisify } from 'node:util';
import { gzip } from 'node:zlib';
import { ChainError } from '../errors/chain-error.ts';
import { entriesPath, entryBundle, tileBytes, tilePath, tileWidth } from '../ledger/index.ts';
import type { ApiBackend } from '../ports/api-backend.ts';
import { timeSlicer } from '../time-slicer.ts';

const compressed = promisify(gzip);
const fullWidth = 256;
/** Index of a tile in groups of three digits, and the width of a partial one. */
const namePattern = /^((?:x\d{3}\/)*\d{3})(?:\.p\/([1-9]\d{0,2}))?$/;

interface Tile {
  readonly index: number;
  readonly width: number;
}

/** The log as c2sp.org/tlog-tiles describes it. The URL prefix is the address of the node. */
export async function tileRoutes(app: FastifyInstance, { backend }: { backend: ApiBackend }): Promise<void> {
  const sizeOf = (): number => backend.head()?.state.logSize ?? 0;

  app.get('/checkpoint', async (_request, reply) => {
    const note = await backend.checkpoint(false);
    return reply.header('cache-control', 'max-age=1').type('text/plain; charset=utf-8').send(note);
  });

  app.get<{ Params: { level: string; '*': string } }>('/tile/:level/*', async ({ params, url }, reply) => {
    const level = /^\d{1,2}$/.test(params.level) ? Number(params.level) : Number.NaN;
    const { index, width } = tileNamed(params['*'], url, (tile) => tilePath(level, tile.index, tile.width));
    if (width > tileWidth(level, index, sizeOf())) throw notFound(url);
    return immutable(reply).send(Buffer.from(tileBytes(level, index, width, (at, node) => backend.node(at, node))));
  });

  app.get<{ Params: { '*': string } }>('/tile/entries/*', async ({ params, url, headers }, reply) => {
    const { index, width } = tileNamed(params['*'], url, (tile) => entriesPath(tile.index, tile.width));
    if (width > tileWidth(0, index, sizeOf())) throw notFound(url);
    const yieldIfDue = timeSlicer();
    const entries: Uint8Array[] = [];
    for (let at = index * fullWidth; entries.length < width; at += 1) {
      const entry = backend.entry(at);
      if (entry === undefined) throw notFound(url);
      entries.push(entry);
      await yieldIfDue();
    }
    const bundle = entryBundle(entries);
    void immutable(reply).header('vary', 'accept-encoding');
    if (!/\bgzip\b/.test(headers['accept-encoding'] ?? '')) return reply.send(Buffer.from(bundle));
    return reply.header('content-encoding', 'gzip').send(await compressed(bundle));
  });
}

/** Every tile has exactly one name. Throws API_NOT_FOUND for any other. */
function tileNamed(name: string, url: string, pathOf: (tile: Tile) => string): Tile {
  const [, groups = '', width] = namePattern.exec(name) ?? [];
  const tile = {
    index: Number(groups.replaceAll(/[x/]/g, '')),
    width: width === undefined ? fullWidth : Number(width),
  };
  try {
    if (groups !== '' && pathOf(tile) === url) return tile;
  } catch (cause) {
    throw notFound(url, cause);
  }
  throw notFound(url);
}

function notFound(url: string, cause?: unknown): ChainError {
  return new ChainError('API_NOT_FOUND', { what: url.slice(0, 100) }, { cause });
}

function immutable(reply: FastifyReply): FastifyReply {
  return reply.header('cache-control', 'private, max-age=31536000, immutable').type('application/octet-stream');
}
