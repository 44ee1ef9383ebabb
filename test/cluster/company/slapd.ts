/** Debian's LDAP server and its clients. They are unpacked, because an installation would start a server for the whole machine. */
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { globSync, mkdirSync, writeFileSync } from 'node:fs';
import { delimiter, join } from 'node:path';
import { vi } from 'vitest';
import { freePorts } from '../../../tools/control-plane/ports.ts';
import { runCommand, succeeded } from '../../../tools/playground/run-command.ts';

export const PEOPLE = 'ou=people,dc=acme,dc=example';
const SUFFIX = 'dc=acme,dc=example';
const ADMIN = `cn=admin,${SUFFIX}`;
const PASSWORD = 'only-for-this-test';
const FETCH_TIMEOUT_MS = 180_000;

export interface Slapd {
  readonly url: string;
  /** Lets a shell find `ldapsearch`. */
  readonly env: Readonly<Record<string, string>>;
  readonly hire: (name: string, mail: string) => Promise<void>;
  readonly dismiss: (name: string) => Promise<void>;
  readonly stop: () => Promise<void>;
}

/** With the libraries that this machine lacks. Its own package lists and packages do not change. */
async function unpackedIn(dir: string): Promise<string> {
  const root = join(dir, 'root');
  for (const made of ['lists/partial', 'archives/partial']) mkdirSync(join(dir, made), { recursive: true });
  const settings = [`Dir::State::lists=${join(dir, 'lists')}`, `Dir::Cache=${dir}`, 'Debug::NoLocking=true'];
  const must = async (program: string, ...args: string[]) =>
    succeeded([program, ...args], await runCommand(program, args, { timeoutMs: FETCH_TIMEOUT_MS }));
  const apt = (...args: string[]) => must('apt-get', ...settings.map((one) => `--option=${one}`), '--quiet', ...args);
  await apt('update');
  await apt('install', '--download-only', '--reinstall', '--no-install-recommends', '--yes', 'slapd', 'ldap-utils');
  for (const archive of globSync(join(dir, 'archives/*.deb'))) await must('dpkg-deb', '--extract', archive, root);
  return root;
}

/** An empty directory on a free loopback port. All its files are in `dir`. */
export async function startSlapd(dir: string): Promise<Slapd> {
  const root = await unpackedIn(dir);
  const env = {
    PATH: [join(root, 'usr/bin'), process.env['PATH']].join(delimiter),
    LD_LIBRARY_PATH: globSync(join(root, 'usr/lib/*-linux-*')).join(delimiter),
    LDAPNOINIT: '1',
  };
  const [config, data] = [join(dir, 'slapd.conf'), join(dir, 'data')];
  mkdirSync(data);
  const lines = [
    ...['core', 'cosine', 'inetorgperson'].map((name) => `include ${root}/etc/ldap/schema/${name}.schema`),
    `modulepath ${root}/usr/lib/ldap`,
    'moduleload back_mdb',
    'database mdb',
    `directory ${data}`,
    `suffix ${SUFFIX}`,
    `rootdn ${ADMIN}`,
    `rootpw ${PASSWORD}`,
  ];
  writeFileSync(config, `${lines.join('\n')}\n`);
  const url = `ldap://127.0.0.1:${(await freePorts(1))[0]}`;
  // -d keeps it in the foreground.
  const server = spawn(join(root, 'usr/sbin/slapd'), ['-f', config, '-h', url, '-d', '0'], { env, stdio: 'inherit' });
  const ended = once(server, 'exit');
  const stop = async (): Promise<void> => {
    server.kill();
    await ended;
  };
  const asAdmin = (program: string, args: readonly string[], stdin = '') =>
    runCommand(program, ['-x', '-H', url, '-D', ADMIN, '-w', PASSWORD, ...args], { env, stdin });
  const add = async (...entry: string[]): Promise<void> =>
    void succeeded(entry, await asAdmin('ldapadd', [], `${entry.join('\n')}\n`));
  try {
    await vi.waitFor(async () => succeeded(['ldapwhoami'], await asAdmin('ldapwhoami', [])), { timeout: 30_000 });
    await add(`dn: ${SUFFIX}`, 'objectClass: dcObject', 'objectClass: organization', 'o: Acme');
    await add(`dn: ${PEOPLE}`, 'objectClass: organizationalUnit');
  } catch (error) {
    await stop();
    throw error;
  }
  return {
    url,
    env,
    hire: (name, mail) =>
      add(`dn: uid=${name},${PEOPLE}`, 'objectClass: inetOrgPerson', `cn: ${name}`, `sn: ${name}`, `mail: ${mail}`),
    dismiss: async (name) => void succeeded([name], await asAdmin('ldapdelete', [`uid=${name},${PEOPLE}`])),
    stop,
  };
}
