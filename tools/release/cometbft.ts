/** CometBFT, built from the module that `tools/cometbft` pins, as files of an image. */
import { execFileSync } from 'node:child_process';
import { existsSync, readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { describeBinary } from '../control-plane/binaries.ts';
import { ensureBinaries, goEnvironment } from '../control-plane/build.ts';
import { library } from './sbom.ts';
import { LICENSE_FILE, type Contents } from './sources.ts';

/** Debian keeps Go's licence apart from its sources. */
const DEBIAN_DOCS = '/usr/share/doc';

/** `architecture` is the name that Go and OCI use. @throws Error naming Go if it is missing or too old, or a binary that is not current. */
export async function cometbftFiles(architecture: string): Promise<Contents> {
  const name = architecture === 'arm64' ? 'cometbft-arm64' : 'cometbft-amd64';
  const { [name]: program } = await ensureBinaries([name]);
  const binary = describeBinary(name);
  const go = (...args: string[]): string[] =>
    execFileSync('go', args, { cwd: binary.moduleDir, env: goEnvironment(binary), encoding: 'utf8' })
      .split('\n')
      .filter((line) => line !== '');
  const format = '{{with .Module}}{{.Path}} {{.Version}}\t{{.Dir}}{{end}}';
  const modules = [...new Set(go('list', '-mod=readonly', '-deps', '-f', format, binary.goPackage))].toSorted();
  const [goRoot = '', goVersion = ''] = go('env', 'GOROOT', 'GOVERSION');
  checkBuiltFrom(program, go('version', '-m', program), [
    goVersion,
    ...modules.map((line) => line.replace(/\t.*/, '')),
  ]);
  const entries = [
    { path: 'bin/cometbft', content: readFileSync(program), mode: 0o755 },
    { path: 'app/LICENSES.cometbft', content: licenses(goRoot, modules) },
  ];
  const components = [`stdlib ${goVersion.replace(/^go/, '')}`, ...modules].map((line) => {
    const [path = '', version = ''] = line.split(/\s/);
    return library('golang', path, version);
  });
  return { entries, components };
}

/**
 * Binaries are cached by CometBFT's version alone, so one may lack a fix in Go or in a dependency. `recorded` are the lines of `go version -m`;
 * `wanted` has the version of Go, and each module as `path version`. @throws Error naming what the binary lacks.
 */
export function checkBuiltFrom(program: string, recorded: readonly string[], wanted: readonly string[]): void {
  const [first = '', ...lines] = recorded;
  const modules = lines.flatMap((line) => /^\t(?:mod|dep)\t(\S+)\t(\S+)/.exec(line)?.slice(1).join(' ') ?? []);
  const found = [first.slice(`${program}: `.length), ...modules];
  const missing = wanted.filter((each) => !found.includes(each));
  if (missing.length > 0)
    throw new Error(`${program} was not built with ${missing.join(', ')}: delete it, so that it is built again`);
}

/** Of Go, and of each module whose code is in the binary. */
function licenses(goRoot: string, modules: readonly string[]): string {
  return [
    `== Go\n\n${goLicense(goRoot)}`,
    ...modules.map((line) => {
      const [title = '', folder = ''] = line.split('\t');
      const files = readdirSync(folder, { withFileTypes: true })
        .filter((file) => file.isFile() && LICENSE_FILE.test(file.name))
        .map(({ name }) => name);
      if (files.length === 0) throw new Error(`the module ${title} has no licence in ${folder}`);
      const texts = files.toSorted().map((file) => readFileSync(join(folder, file), 'utf8').trim());
      return [`== ${title}`, ...texts].join('\n\n');
    }),
  ].join('\n\n\n');
}

function goLicense(goRoot: string): string {
  const places = [join(goRoot, 'LICENSE'), join(DEBIAN_DOCS, 'golang-go', 'copyright')];
  const file = places.find((place) => existsSync(place));
  if (file === undefined) throw new Error(`the image needs the licence of Go, which is not in ${places.join(' or ')}`);
  return readFileSync(file, 'utf8').trim();
}
