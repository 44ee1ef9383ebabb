/** The command line of `npm run release`. */
import { existsSync, readdirSync } from 'node:fs';
import { join, resolve } from 'node:path';
import { Command, Option } from 'commander';
import { refuseRepeatedFlags } from '../../cmd/kubectl-chain/core/terminal/repeated-flags.ts';
import { root } from './sources.ts';

const PARTS = ['image', 'cometbft-image', 'plugin', 'chart', 'npm'] as const;
export type Part = (typeof PARTS)[number];

/** Only these files are ever deleted. */
const RELEASE_FILE = /^(kubectl-chain-.+|chain\.yaml|SHA256SUMS(\.sig|\.asc)?)$/;

/** The anonymous volume keeps the packages for Linux out of the checkout. */
const IN_CONTAINER = 'docker run --rm -v "$PWD:/src" -v /src/node_modules -w /src node:26-bookworm';

export interface Options {
  readonly out: string;
  readonly baseUrl: string;
  readonly only?: readonly Part[];
  readonly arch?: 'amd64' | 'arm64';
}

/** @throws Error that says which flag to correct, or how to build an image without Linux. */
export function readOptions(): Options {
  const program = new Command('npm run release --')
    .option('--out <directory>', 'an earlier release in it is replaced', join(root, 'dist', 'release'))
    .option('--base-url <url>', 'where krew will fetch the archives', 'https://base-url-of-this-release.invalid')
    .addOption(new Option('--only <part...>', 'build only these parts').choices(PARTS))
    .addOption(
      new Option('--arch <name>', "of the image of --only; default: this machine's").choices(['amd64', 'arm64']),
    );
  const options = refuseRepeatedFlags(program).parse().opts<Options>();
  const namesImage = options.only?.some((part) => part.endsWith('image')) ?? false;
  if (options.arch !== undefined && !namesImage) throw new Error('--arch needs --only image or --only cometbft-image');
  if (namesImage && process.platform !== 'linux') throw new Error(needsLinux(options));
  const out = resolve(options.out);
  const baseUrl = options.baseUrl.replace(/\/$/, '');
  if (!/^https?:\/\/./.test(baseUrl)) throw new Error(`--base-url ${baseUrl} must begin with https://`);
  const other = existsSync(out) && readdirSync(out).find((name) => !RELEASE_FILE.test(name));
  if (other)
    throw new Error(`${out} contains ${other}, which is not part of a release: set --out to an empty or a new folder`);
  return { ...options, out, baseUrl };
}

/** What to do on another system. The container has no Go, which CometBFT needs. */
export function needsLinux({ only = ['image', 'npm'], arch }: Pick<Options, 'only' | 'arch'> = {}): string {
  const problem = 'building an image needs Linux. Take it from a release (docs/install/packages.md)';
  if (only.includes('cometbft-image')) return problem;
  const flags = ['--only', ...only, ...(arch === undefined ? [] : ['--arch', arch])].join(' ');
  return `${problem}, or build it into dist/release with:\n  ${IN_CONTAINER} npm run release -- ${flags}`;
}
