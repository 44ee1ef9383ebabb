import { copyFileSync, mkdirSync, writeFileSync } from 'node:fs';
import { basename, join } from 'node:path';
import { stripVTControlCharacters } from 'node:util';
import { COMPANY } from '../../tools/playground/organisations.ts';
import { NODE } from '../../tools/playground/paths.ts';
import type { Playground } from '../../tools/playground/playground.ts';
import { onTerminal, type OnTerminal } from './on-terminal.ts';

/** The kube context of each person. Dave and Erin begin without a key, and Erin is of another company. */
const CONTEXTS = {
  alice: 'alice',
  bob: 'bob',
  carol: 'carol',
  dave: 'mallory',
  erin: 'mallory',
  mallory: 'mallory',
} as const;
export type Person = keyof typeof CONTEXTS;

export interface Typing extends Partial<Pick<OnTerminal, 'replies' | 'onShown' | 'signal'>> {
  /** Default: so many that nothing is paged. */
  readonly rows?: number;
  readonly columns?: number;
}

/** The shells of the people of a company playground. Each has a home directory and a kube context, and all work in the playground's directory. */
export class Shells {
  /** Set in every shell. */
  readonly variables: Record<string, string> = {};
  readonly #playground: Playground;

  constructor(playground: Playground) {
    this.#playground = playground;
    const { binDir, chainNode, org } = playground.layout;
    writeFileSync(join(binDir, 'chain-node'), `#!/bin/sh\nexec '${NODE}' '${chainNode}' "$@"\n`, { mode: 0o755 });
    for (const [person, context] of Object.entries(CONTEXTS)) {
      mkdirSync(this.#home(person, '.kube/chain/keys'), { recursive: true, mode: 0o700 });
      writeFileSync(this.#home(person, '.kube/config'), `current-context: ${context}\n`);
    }
    const { memberKey, memberDescriptor } = org(COMPANY.name);
    for (const person of COMPANY.colleagues)
      for (const file of [memberKey(person), memberDescriptor(person)])
        copyFileSync(file, this.#home(person, `.kube/chain/keys/${basename(file)}`));
  }

  /** Runs a command line on a new pseudo-terminal. `text` is what it showed, without control sequences. */
  async type(person: Person, line: string, { rows = 1_000, columns = 200, replies = {}, ...options }: Typing = {}) {
    const { dir, env, cluster, layout } = this.#playground;
    const { code, shown } = await onTerminal(['sh', '-c', `stty rows ${rows} cols ${columns}; exec env ${line}`], {
      ...options,
      replies,
      cwd: dir,
      env: {
        ...env,
        TERM: 'xterm',
        CI: 'true',
        PAGER: undefined,
        NO_COLOR: undefined,
        HOME: this.#home(person),
        KUBECONFIG: `${this.#home(person, '.kube/config')}:${cluster.kubeconfig}`,
        // Alice has run `init` there.
        KUBECTL_CHAIN_HOME: person === COMPANY.person ? layout.chainHome : undefined,
        KUBECTL_CHAIN_KEY: person,
        KUBECTL_CHAIN_PASSPHRASE_FILE: undefined,
        ...this.variables,
      },
    });
    return { code, text: stripVTControlCharacters(shown).replaceAll('\r\n', '\n') };
  }

  #home(person: string, path = ''): string {
    return join(this.#playground.dir, person, path);
  }
}
