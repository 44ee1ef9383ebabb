/** The C libraries that Node.js and LMDB need, as files of an image. */
import { execFileSync, spawnSync } from 'node:child_process';
import { existsSync, mkdirSync, readdirSync, readFileSync, writeFileSync } from 'node:fs';
import { basename, join } from 'node:path';
import { parseEnv } from 'node:util';
import type { Entry } from '../../src/files/tar.ts';
import { library, type Component } from './sbom.ts';
import type { Contents } from './sources.ts';

/** The names that Debian uses. */
const ARCHITECTURES = {
  x64: { debian: 'amd64', folder: 'lib/x86_64-linux-gnu', loader: 'lib64/ld-linux-x86-64.so.2' },
  arm64: { debian: 'arm64', folder: 'lib/aarch64-linux-gnu', loader: 'lib/ld-linux-aarch64.so.1' },
} as const;
export type Arch = keyof typeof ARCHITECTURES;

const PACKAGES = ['libatomic1', 'libc6', 'libgcc-s1', 'libstdc++6'];
const SHOW = ['--show', '--showformat=${Package} ${Version} ${Architecture} ${source:Package}\n'];
const LIBRARY = /^(ld-linux-.*|lib(atomic|c|dl|gcc_s|m|pthread|stdc\+\+))\.so\.\d+$/;

/** Where distributions keep the notices of glibc and of the runtime of GCC: Debian and Ubuntu, then Fedora and Arch. */
const NOTICES = {
  glibc: ['/usr/share/doc/libc6/copyright', '/usr/share/licenses/glibc'],
  gcc: ['/usr/share/doc/libgcc-s1/copyright', '/usr/share/licenses/libgcc', '/usr/share/licenses/gcc-libs'],
};

/**
 * The notices of these libraries, and the texts that they refer to, at the paths that they have on this machine. The libraries for another architecture are
 * built from the same sources.
 */
export function libraryLicenses(): Entry[] {
  const notices = Object.entries(NOTICES).flatMap(([name, places]) => {
    const place = places.find((path) => existsSync(path));
    if (place === undefined)
      throw new Error(
        `the image needs the licence of ${name}, which is not in ${places.join(' or ')}: build the release on Debian or Ubuntu`,
      );
    return basename(place) === 'copyright' ? [place] : readdirSync(place).map((file) => join(place, file));
  });
  const texts = notices.flatMap(
    (file) => readFileSync(file, 'utf8').match(/\/usr\/share\/common-licenses\/[\w.-]*\w/g) ?? [],
  );
  const files = new Set([...notices, ...texts.filter((file) => existsSync(file))]);
  return [...files].map((file) => ({ path: file.slice(1), content: readFileSync(file) }));
}

/** The libraries on this machine that the binaries need. */
export function installedLibraries(programs: readonly string[]): Contents {
  const { debian, loader } = ARCHITECTURES[process.arch as Arch];
  // Unlike ldd, this searches only the loader's own folders, as it will in the image. The machine may prefer libraries from elsewhere.
  const list = (program: string): string =>
    execFileSync(`/${loader}`, ['--inhibit-cache', '--list', program], { encoding: 'utf8', env: {} });
  const files = programs.flatMap((program) => list(program).match(/(?<=\s)\/\S+/g) ?? []);
  const entries = [...new Set(files)].map((file) => ({
    path: file.slice(1),
    content: readFileSync(file),
    mode: 0o755,
  }));
  const names = PACKAGES.map((name) => `${name}:${debian}`);
  const { status, stdout } = spawnSync('dpkg-query', [...SHOW, ...names], { encoding: 'utf8' });
  // Without dpkg, the SBOM names the libraries but not their versions.
  const unversioned = Object.keys(NOTICES).map((name): Component => ({
    type: 'library',
    name,
    purl: `pkg:generic/${name}`,
  }));
  return { entries, components: status === 0 ? stdout.trim().split('\n').map(debianComponent) : unversioned };
}

/** `line` is in the format of `SHOW`. */
function debianComponent(line: string): Component {
  const [name = '', version = '', arch, source] = line.trim().split(' ');
  const { ID, VERSION_ID = 'unstable' } = parseEnv(readFileSync('/etc/os-release', 'utf8'));
  return library(`deb/${ID}`, name, version, `?arch=${arch}&distro=${ID}-${VERSION_ID}&upstream=${source}`);
}

/**
 * The same libraries for another architecture. apt-get fetches them into `aside` and checks their signatures; the
 * package lists and packages of this machine do not change.
 */
export function fetchedLibraries(arch: Arch, aside: string): Contents {
  const { debian, folder, loader } = ARCHITECTURES[arch];
  const state = join(aside, `apt-${debian}`);
  const unpacked = join(state, 'unpacked');
  for (const made of ['lists/partial', 'archives/partial']) mkdirSync(join(state, made), { recursive: true });
  writeFileSync(join(state, 'status'), '');
  const settings = {
    'APT::Architecture': debian,
    'APT::Architectures': debian,
    'APT::Sandbox::User': 'root',
    'Dir::State': state,
    'Dir::State::status': join(state, 'status'),
    'Dir::Cache': state,
  };
  const options = Object.entries(settings).map(([name, value]) => `--option=${name}=${value}`);
  const apt = (...args: string[]) =>
    execFileSync('apt-get', [...options, '--quiet', ...args], { cwd: state, stdio: ['ignore', 'ignore', 'pipe'] });
  apt('update', '--error-on=any');
  apt('download', ...PACKAGES);
  const archives = readdirSync(state).filter((name) => name.endsWith('.deb'));
  const dpkg = (...args: string[]): string => execFileSync('dpkg-deb', args, { cwd: state, encoding: 'utf8' });
  for (const archive of archives) dpkg('--extract', archive, unpacked);
  const files = readdirSync(unpacked, { recursive: true, encoding: 'utf8' })
    .filter((file) => LIBRARY.test(basename(file)) && basename(file) !== basename(loader))
    .map((file) => ({ path: `${folder}/${basename(file)}`, from: file }));
  const entries = [...files, { path: loader, from: join(folder, basename(loader)) }].map(({ path, from }) => ({
    path,
    content: readFileSync(join(unpacked, from)),
    mode: 0o755,
  }));
  return { entries, components: archives.map((archive) => debianComponent(dpkg(...SHOW, archive))) };
}
