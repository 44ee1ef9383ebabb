import { execFileSync } from 'node:child_process';
import { createReadStream, createWriteStream, globSync, mkdtempSync, readFileSync, writeFileSync } from 'node:fs';
import { rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { basename, dirname, join } from 'node:path';
import { pipeline } from 'node:stream/promises';
import { createBrotliDecompress } from 'node:zlib';
import { parse } from 'yaml';
import type { Genesis } from '../../src/types/chain.ts';
import type { Cluster } from '../../tools/control-plane/cluster.ts';
import { withLock } from '../../tools/control-plane/lock.ts';
import { createAuthority, issue } from '../../tools/control-plane/pki.ts';
import { NodeRun } from '../fault/harness/node-run.ts';
import type { CommandResult } from '../../tools/playground/run-command.ts';
import { runPlugin } from '../../tools/playground/run-plugin.ts';

/** Data folders of the committee of a release, and a client that has pinned its chain. */
export class StoredState {
  readonly folder: string;
  /** Until a test sets it, the plugin finds no cluster. */
  cluster: Cluster | undefined;
  readonly #nodes: NodeRun[] = [];

  private constructor(folder: string) {
    this.folder = folder;
  }

  /** Runs `body` on a copy of the named state. The addresses of the nodes are in the genesis, so a machine runs one state at a time. */
  static use(name: string, body: (state: StoredState) => Promise<void>): Promise<void> {
    return withLock(join(tmpdir(), 'kubectl-chain-released.lock'), async () => {
      const state = new StoredState(mkdtempSync(join(tmpdir(), 'kubectl-chain-released-')));
      try {
        await state.#unpack(join(import.meta.dirname, name, 'state.tar.br'));
        await state.renewCertificates();
        await body(state);
      } finally {
        await Promise.all(state.#nodes.map((node) => node.kill()));
        // The CometBFT of a killed node writes for a moment longer.
        await rm(state.folder, { recursive: true, force: true, maxRetries: 10 });
      }
    });
  }

  /** Configuration files of the nodes. */
  get configs(): readonly string[] {
    return globSync(join(this.folder, 'orgs/*/node.yaml')).sort();
  }

  get genesis(): Genesis {
    return JSON.parse(readFileSync(join(dirname(this.configs[0] ?? ''), 'genesis.json'), 'utf8')) as Genesis;
  }

  async start(): Promise<void> {
    for (const config of this.configs) this.#nodes.push(await NodeRun.start(config, join(dirname(config), 'node.log')));
  }

  /** The last lines of the logs of the nodes, to explain a failure. */
  get logs(): string {
    return this.#nodes.map((node, i) => `${basename(dirname(this.configs[i] ?? ''))}: ${node.logTail}`).join('\n');
  }

  /** `kubectl chain`, in this process, with the files of a member's client of that release. */
  chain(...words: readonly string[]): Promise<CommandResult> {
    const home = join(this.folder, 'chain');
    const { chains } = parse(readFileSync(join(home, 'config.yaml'), 'utf8')) as { chains: [{ name: string }] };
    return this.#plugin([...words, `--chain=${chains[0].name}`], { HOME: this.folder, KUBECTL_CHAIN_HOME: home });
  }

  /** The output of a command that must succeed. */
  async output(...words: readonly string[]): Promise<string> {
    return this.#outputOf(words, await this.chain(...words));
  }

  /** The same, for the member whose home directory was stored. The plugin finds the chain and the key there by itself. */
  async outputAtHome(...words: readonly string[]): Promise<string> {
    return this.#outputOf(words, await this.#plugin(words, { HOME: join(this.folder, 'home') }));
  }

  #plugin(words: readonly string[], folders: Readonly<Record<string, string>>): Promise<CommandResult> {
    const env = {
      ...folders,
      KUBECONFIG: this.cluster?.kubeconfig ?? '/dev/null',
      // Without a cluster, a real kubectl would try its default address.
      KUBECTL_CHAIN_KUBECTL: this.cluster?.kubectl ?? '/usr/bin/false',
      KUBECTL_CHAIN_PASSPHRASE_FILE: join(this.folder, 'passphrase'),
    };
    return runPlugin([...words, `--ca-bundle=${this.authorityFile}`], { env, timeoutMs: 120_000 });
  }

  #outputOf(words: readonly string[], { code, stdout, stderr }: CommandResult): string {
    if (code !== 0) throw new Error(`kubectl chain ${words.join(' ')} exited with ${code}: ${stderr}\n${this.logs}`);
    return stdout;
  }

  /** The output of a command at that time, without parts that depend on the current length of the log. */
  expected(command: string): readonly Readonly<Record<string, unknown>>[] {
    const text = readFileSync(join(this.folder, `expected-${command}.json`), 'utf8');
    return (JSON.parse(text) as { items: Record<string, unknown>[] }).items.map(
      ({ proof: _proof, provenComplete: _provenComplete, ...item }) => item,
    );
  }

  async #unpack(archive: string): Promise<void> {
    // Through a file: tar may stop reading a pipe at the end mark of the archive, before the padding after it.
    const tar = join(this.folder, 'state.tar');
    await pipeline(createReadStream(archive), createBrotliDecompress(), createWriteStream(tar));
    execFileSync('tar', ['-x', '-f', tar, '-C', this.folder]);
    await rm(tar);
  }

  /** The authority of the certificates of all nodes, for their APIs and their webhooks. */
  get authorityFile(): string {
    return join(this.folder, 'api-ca.crt');
  }

  /** They are valid for a year, but a stored state must work forever. */
  async renewCertificates(): Promise<void> {
    const authority = await createAuthority('released');
    writeFileSync(this.authorityFile, authority.certificate);
    for (const config of this.configs) {
      const { certificate, privateKey } = await issue(authority, {
        commonName: 'node',
        hosts: ['127.0.0.1', 'localhost'],
      });
      for (const name of ['api', 'webhook']) {
        writeFileSync(join(dirname(config), `node/tls/${name}.crt`), certificate);
        writeFileSync(join(dirname(config), `node/tls/${name}.key`), privateKey);
      }
    }
  }
}
