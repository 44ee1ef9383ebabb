import assert from 'node:assert/strict';
import { copyFileSync, existsSync, globSync, mkdirSync, readFileSync } from 'node:fs';
import { basename, join } from 'node:path';
import type { Machine } from './machine/machine.ts';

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

  async run(who: string, command: string): Promise<{ readonly code: number; readonly out: string }> {
    const cwd = join(this.#dir, who);
    mkdirSync(cwd, { recursive: true });
    for (const [name, file] of this.#mail) if (!existsSync(join(cwd, name))) copyFileSync(file, join(cwd, name));
    const env = {
      KUBECONFIG: join(this.#folder, 'kubeconfig'),
      KUBECTL_CHAIN_HOME: join(cwd, 'home'),
      KUBECTL_CHAIN_PASSPHRASE_FILE: join(this.#folder, 'passphrase'),
    };
    const shell = [...(this.#hasHosts ? ['ip', 'netns', 'exec', who] : []), 'bash', '-c', `exec 2>&1; ${command}`];
    const { code, out } = await this.#machine.run('env', shell, { env, cwd });
    for (const file of globSync(['*.{request,invitation}.json', 'home/keys/*.descriptor.json'], { cwd }))
      if (!this.#mail.has(basename(file))) this.#mail.set(basename(file), join(cwd, file));
    return { code, out };
  }

  async must(who: string, command: string): Promise<string> {
    const { code, out } = await this.run(who, command);
    assert.equal(code, 0, `${who}$ ${command}\n${out}`);
    return out;
  }
}
