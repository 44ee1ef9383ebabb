import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll } from 'vitest';
import { main } from '../../../cmd/kubectl-chain/main.ts';
import type { KubectlResult, Terminal } from '../../../cmd/kubectl-chain/core/terminal/terminal.ts';
import type { Transport } from '../../../src/client/transport.ts';
import { encodePrivateKeyPem } from '../../../src/crypto/index.ts';
import { sha256, type TestChain } from '../state-machine/test-chain.ts';

export interface Ran {
  readonly code: number;
  readonly out: string;
  readonly err: string;
}

export interface World {
  readonly home: string;
  readonly env: Record<string, string | undefined>;
  /** The user's answers to prompts; undefined: there is no user. */
  replies: string[] | undefined;
  /** Texts that were shown in a pager. */
  readonly paged: string[];
  stdin: string;
  nowMs: () => number;
  /** What happens while a command waits. */
  onSleep?: () => unknown;
  transport: Transport | undefined;
  kubectl: (args: readonly string[], stdin: string | undefined) => KubectlResult;
  readonly run: (...args: readonly string[]) => Promise<Ran>;
}

const folders: string[] = [];

/** A temporary home folder; the plugin runs in this process. */
export function newWorld(): World {
  const home = mkdtempSync(join(tmpdir(), 'kubectl-chain-cmd-'));
  folders.push(home);
  const world: World = {
    home,
    env: { HOME: home, KUBECTL_CHAIN_HOME: join(home, 'chain') },
    replies: undefined,
    paged: [],
    stdin: '',
    nowMs: () => 1_760_000_000_000,
    transport: undefined,
    kubectl: () => ({ code: 1, stdout: new Uint8Array(), stderr: 'no kubectl in this test' }),
    run: (...args) => run(world, args),
  };
  return world;
}

async function run(world: World, args: readonly string[]): Promise<Ran> {
  const written = { out: '', err: '' };
  const code = await main(terminalOf(world, written), args);
  return { code, ...written };
}

export function terminalOf(world: World, written = { out: '', err: '' }): Terminal {
  return {
    env: world.env,
    stdout: (text) => {
      written.out += text;
    },
    stderr: (text) => {
      written.err += text;
    },
    isInteractive: world.replies !== undefined,
    isStdoutTerminal: false,
    rows: 24,
    page: async (text) => {
      world.paged.push(text);
      return true;
    },
    helm: () => Promise.reject(new Error('only cluster tests run Helm')),
    readStdin: async () => world.stdin,
    ask: async (question) => {
      written.err += question;
      return world.replies?.shift() ?? '';
    },
    nowMs: () => world.nowMs(),
    sleep: async () => void world.onSleep?.(),
    kubectl: async (given, stdin) => world.kubectl(given, stdin),
    transport: async () => world.transport ?? { get: never, post: never, certificate: never, close: () => undefined },
  };
}

const never = (): Promise<never> => Promise.reject(new Error('no transport in this test'));

/** Removes the files of all tests. */
export function cleanUp(): void {
  afterAll(() => {
    for (const folder of folders) rmSync(folder, { recursive: true, force: true });
  });
}

/** Trusts the chain at these endpoints, for every kube context. */
export function pin({ home }: World, chain: TestChain, endpoints: readonly string[]): void {
  const folder = join(home, 'chain');
  mkdirSync(folder, { recursive: true });
  const config = { chains: [{ name: 'demo', genesisHash: chain.app.genesisHash, endpoints }] };
  writeFileSync(join(folder, 'config.yaml'), JSON.stringify(config));
}

/** Key file of a member of the test chain, such as `ann of beta`. */
export function keyFile({ home }: World, name: string, passphrase: string | null = null): string {
  const file = join(home, `${name.replaceAll(' ', '-')}.pem`);
  writeFileSync(file, encodePrivateKeyPem(sha256(new TextEncoder().encode(`seed of ${name}`)), passphrase), {
    mode: 0o600,
  });
  return file;
}
