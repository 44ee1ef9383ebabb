/** `cmd/build.ts` replaces this module with its value, so that the compiled program needs neither these files nor esbuild. */
import { hash } from 'node:crypto';
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { buildSync } from 'esbuild';
import { REVIEW_STYLE } from '../../review/html/style.ts';

const folder = join(import.meta.dirname, 'browser');
const read = (file: string): string => readFileSync(join(folder, file), 'utf8');

/** Safari 16 is the first that tells a page the public key of a new passkey. The script is not minified, so that anybody can read it. */
const script = buildSync({
  absWorkingDir: folder,
  entryPoints: ['main.ts'],
  bundle: true,
  target: 'safari16',
  tsconfigRaw: {},
  write: false,
}).outputFiles.map(({ text }) => text);

const asset = (extension: string, type: string, text: string) =>
  [`/assets/${hash('sha256', text).slice(0, 16)}.${extension}`, { type: `${type}; charset=utf-8`, text }] as const;

/** The files that a browser loads, by their paths. Each path contains a hash of its content, so a browser may keep it for ever. */
export const ASSETS: ReadonlyMap<string, { readonly type: string; readonly text: string }> = new Map([
  asset('js', 'text/javascript', script.join('')),
  asset('css', 'text/css', REVIEW_STYLE + read('style.css')),
  asset('svg', 'image/svg+xml', read('icon.svg')),
]);
