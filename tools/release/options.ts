/** The command line of `npm run release`. */
import { existsSync, readdirSync } from 'node:fs';
import { join, resolve } from 'node:path';
import { Command, Option } from 'commander';
import { root } from './sources.ts';

const PARTS = ['image', 'cometbft-image', 'plugin', 'chart', 'npm'] as const;
export type Part = (typeof PARTS)[number];

/** Only these files are ever deleted. */
const RELEASE_FILE = /^(kubectl-chain-.+|chain\.yaml|SHA256SUMS(\.sig|\.asc)?)$/;

export interface Options {
  readonly out: string;
  readonly baseUrl: string;
  readonly only?: readonly Part[];
  readonly arch?: 'amd64' | 'arm64';
}

/** @throws Error that says which flag to correct. */
export function readOptions(): Options {
  const options = new Command('npm run release --')
    .option('--out <directory>', 'an earlier release in it is replaced', join(root, 'dist', 'release'))
    .option('--base-url <url>', 'where krew will fetch the archives', 'https://base-url-of-this-release.invalid')
    .addOption(new Option('--only <part...>', 'build only these parts').choices(PARTS))
    .addOption(
      new Option('--arch <name>', "of the image of --only; default: this machine's").choices(['amd64', 'arm64']),
    )
    .parse()
    .opts<Options>();
  if (options.arch !== undefined && !options.only?.some((part) => part.endsWith('image')))
    throw new Error('--arch needs --only image or --only cometbft-image');
  const out = resolve(options.out);
  const baseUrl = options.baseUrl.replace(/\/$/, '');
  if (!/^https?:\/\/./.test(baseUrl)) throw new Error(`--base-url ${baseUrl} must begin with https://`);
  const other = existsSync(out) && readdirSync(out).find((name) => !RELEASE_FILE.test(name));
  if (other)
    throw new Error(`${out} contains ${other}, which is not part of a release: set --out to an empty or a new folder`);
  return { ...options, out, baseUrl };
}
