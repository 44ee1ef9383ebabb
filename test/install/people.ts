import assert from 'node:assert/strict';
import { appendFileSync, copyFileSync, existsSync, globSync, mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { basename, join } from 'node:path';
import { onTerminal, screenOf } from '../cli/on-terminal.ts';
import type { Machine, Place } from './machine/machine.ts';
import { localVolumes } from './machine/volumes.ts';

const PASSPHRASE = 'correct horse';
/** Ends a command that asks a question which the test does not answer. */
const TYPING_TIMEOUT_SECONDS = 300;

interface Result {
  readonly code: number;
  readonly out: string;
}

export interface Typing {
  /** By a part of the question. Passphrases are always typed, and `[y/N]` is confirmed. */
  readonly replies?: Readonly<Record<string, string>>;
  /** Gets all that the terminal has shown so far. */
  readonly onShown?: (shown: string) => void;
}

/** Creates volumes, and the files that `People` needs. The kubeconfig has an address of the API server that other hosts reach too. */
export async function prepareSite(machine: Machine, folder: string, volumes: number): Promise<void> {
  writeFileSync(join(folder, 'storage.json'), localVolumes(folder, volumes));
  writeFileSync(join(folder, 'passphrase'), `${PASSPHRASE}\n`);
  await machine.must('kubectl', 'apply', '--filename=storage.json');
  const kubeconfig = readFileSync(join(folder, 'cluster', 'kubeconfig'), 'utf8');
  writeFileSync(join(folder, 'kubeconfig'), kubeconfig.replaceAll('//127.0.0.1:', '//10.77.0.1:'));
  const cluster = await machine.must('kubectl', 'config', 'view', '--output=jsonpath={.clusters[0].name}');
  await machine.must(
    'kubectl',
    '--kubeconfig=kubeconfig',
    'config',
    'set-cluster',
    cluster,
    '--tls-server-name=localhost',
  );
}

/** People who share nothing but the files that the pages let them send. `folder` is that of the machine, with the files `kubeconfig` and `passphrase`. */
export class People {
  readonly #machine: Machine;
  readonly #folder: string;
  readonly #dir: string;
  readonly #hasHosts: boolean;
  readonly #mail = new Map<string, string>();

  constructor(machine: Machine, folder: string, name: string, hasHosts = false) {
    this.#machine = machine;
    this.#folder = folder;
    this.#dir = join(folder, name);
    this.#hasHosts = hasHosts;
  }

  read = (who: string, file: string): string => readFileSync(join(this.#dir, who, file), 'utf8');

  /** From now on `who` is this Kubernetes user, without any permission. Everybody else is cluster-admin. */
  async signIn(who: string, user: string): Promise<void> {
    const pki = join(this.#folder, 'cluster', 'pki');
    const request = `openssl req -new -newkey ed25519 -nodes -keyout user.key -subj /CN=${user}`;
    const config = 'kubectl --kubeconfig=kubeconfig config';
    await this.must(
      who,
      [
        `${request} | openssl x509 -req -CA ${pki}/cluster-ca.crt -CAkey ${pki}/cluster-ca.key -out user.crt`,
        'cp "$KUBECONFIG" kubeconfig',
        `${config} set-credentials ${who} --client-certificate=user.crt --client-key=user.key`,
        `${config} set-context --current --user=${who}`,
      ].join(' && '),
    );
  }

  async addHosts(names: readonly string[]): Promise<void> {
    for (const [i, name] of names.entries())
      await this.#machine.must(join(import.meta.dirname, 'machine', 'host.sh'), name, `10.77.0.${11 + i}`);
  }

  /** Runs a command as a script does, without a terminal. */
  run(who: string, command: string): Promise<Result> {
    return this.#inShellOf(who, command, (shell, place) =>
      this.#machine.run('env', [`KUBECTL_CHAIN_PASSPHRASE_FILE=${join(this.#folder, 'passphrase')}`, ...shell], place),
    );
  }

  async must(who: string, command: string): Promise<string> {
    return outputOf(who, command, await this.run(who, command));
  }

  /** Types a command that must succeed into a pseudo-terminal, and returns the screen. */
  async type(who: string, command: string, { replies, onShown }: Typing = {}): Promise<string> {
    const result = await this.#inShellOf(who, command, async (shell, place) => {
      const line = this.#machine.commandLine(shell, place);
      const { code, shown } = await onTerminal(['timeout', '--foreground', `${TYPING_TIMEOUT_SECONDS}`, ...line], {
        cwd: this.#folder,
        env: { TERM: 'xterm', PAGER: 'cat' },
        replies: { 'Passphrase ': PASSPHRASE, 'Again: ': PASSPHRASE, '[y/N] ': 'y', ...replies },
        onShown,
      });
      return { code: code ?? 1, out: screenOf(shown) };
    });
    assert.ok(!result.out.includes(PASSPHRASE), `${command} shows the passphrase`);
    return outputOf(who, command, result);
  }

  /** Delivers the files that others have sent before the command, and sends the new ones after it. */
  async #inShellOf(
    who: string,
    command: string,
    start: (shell: readonly string[], place: Place) => Promise<Result>,
  ): Promise<Result> {
    const cwd = join(this.#dir, who);
    mkdirSync(cwd, { recursive: true });
    for (const [name, file] of this.#mail) if (!existsSync(join(cwd, name))) copyFileSync(file, join(cwd, name));
    const env = {
      KUBECONFIG: join(existsSync(join(cwd, 'kubeconfig')) ? cwd : this.#folder, 'kubeconfig'),
      KUBECTL_CHAIN_HOME: join(cwd, 'home'),
    };
    const shell = [...(this.#hasHosts ? ['ip', 'netns', 'exec', who] : []), 'bash', '-c', `exec 2>&1; ${command}`];
    const { code, out } = await start(shell, { env, cwd });
    appendFileSync(join(this.#dir, 'transcript'), `${new Date().toISOString()} ${who}$ ${command}\n${out}`);
    for (const file of globSync(['*.{request,invitation}.json', 'home/keys/*.descriptor.json'], { cwd }))
      if (!this.#mail.has(basename(file))) this.#mail.set(basename(file), join(cwd, file));
    return { code, out };
  }
}

function outputOf(who: string, command: string, { code, out }: Result): string {
  assert.equal(code, 0, `${who}$ ${command}\n${out}`);
  return out;
}
