import { mkdirSync, readFileSync, rmSync, symlinkSync, writeFileSync } from 'node:fs';
import { basename, join } from 'node:path';
import { storedPass } from '../../cmd/kubectl-chain/core/chain/stored-pass.ts';
import type { Credential } from '../../src/client/transport.ts';
import type { Hash } from '../../src/types/brand.ts';
import type { Cluster } from '../control-plane/cluster.ts';
import type { PlaygroundLayout } from './layout.ts';
import { NODE } from './paths.ts';
import { shippedPrograms } from './programs.ts';
import { mustRunPlugin, pipedTerminal } from './run-plugin.ts';
import type { Member, PlaygroundState } from './state.ts';

/** The binaries in their released form. */
export async function linkPrograms(layout: PlaygroundLayout): Promise<void> {
  const programs = await shippedPrograms();
  rmSync(layout.programsDir, { force: true });
  symlinkSync(programs, layout.programsDir);
}

/** A directory for the PATH: kubectl itself, and the plugin under the name that kubectl looks for. */
export function writeLaunchers(layout: PlaygroundLayout, cluster: Pick<Cluster, 'kubectl'>): void {
  mkdirSync(layout.binDir, { recursive: true });
  const compiled = join(layout.programsDir, 'compiled');
  const environment = `NODE_COMPILE_CACHE=${quoted(compiled)} KUBECTL_CHAIN_KUBECTL=${quoted(cluster.kubectl)}`;
  // With the flag of cmd/launch.
  const program = `${quoted(NODE)} --min-semi-space-size=16 ${quoted(layout.kubectlChain)}`;
  writeFileSync(layout.plugin, `#!/bin/sh\n${environment} exec ${program} "$@"\n`, { mode: 0o755 });
  rmSync(`${layout.binDir}/kubectl`, { force: true });
  symlinkSync(cluster.kubectl, `${layout.binDir}/kubectl`);
}

/**
 * The configuration of a member's client, for every context of the kubeconfig: the genesis that its own organisation made, pinned by its hash, and
 * the authorities of the APIs of the nodes.
 */
export async function pinChain(layout: PlaygroundLayout, cluster: Cluster, state: PlaygroundState): Promise<void> {
  writeApiAuthorities(layout, state);
  const [first] = state.nodes;
  if (first === undefined) throw new Error('no organisation');
  const contexts = [cluster.adminContext, ...cluster.users.map(({ name }) => name)];
  const args = [
    ...['trust', 'add', state.chainName],
    ...['--genesis', layout.org(first.org).genesis],
    ...state.nodes.flatMap(({ ports }) => ['--endpoint', `https://127.0.0.1:${ports.api}`]),
    ...['--ca-bundle', layout.apiCaFile],
    ...contexts.flatMap((context) => ['--kube-context', context]),
  ];
  await mustRunPlugin(args, { env: { KUBECTL_CHAIN_HOME: layout.chainHome } });
  linkKeys(layout, state.nodes);
}

/** The read pass of the first person, so that nobody needs `--key` to read. It is signed if the home directory has none, or an expired one. */
export async function readCredential(
  layout: PlaygroundLayout,
  state: PlaygroundState,
): Promise<Credential | undefined> {
  if (state.needsKeys !== true) return undefined;
  const env = { KUBECTL_CHAIN_HOME: layout.chainHome, KUBECTL_CHAIN_PASSPHRASE_FILE: layout.passphraseFile };
  const terminal = pipedTerminal(
    env,
    () => undefined,
    () => undefined,
  );
  const credential = storedPass(terminal, state.genesisHash as Hash, { key: state.nodes[0]?.person ?? '' });
  await credential?.renew?.();
  return credential;
}

export function writeApiAuthorities(layout: PlaygroundLayout, { nodes }: PlaygroundState): void {
  const authorities = nodes.map(({ org }) =>
    readFileSync(`${layout.org(org).nodeDir}/tls/api-ca.crt`, 'utf8').trimEnd(),
  );
  writeFileSync(layout.apiCaFile, `${authorities.join('\n')}\n`);
}

/** One person acts for all members here, and may use `--key bob`. */
export function linkKeys(layout: PlaygroundLayout, members: readonly Member[]): void {
  const keys = join(layout.chainHome, 'keys');
  mkdirSync(keys, { recursive: true, mode: 0o700 });
  for (const { org, person } of members) {
    for (const file of [layout.org(org).memberKey(person), layout.org(org).memberDescriptor(person)]) {
      symlinkSync(file, join(keys, basename(file)));
    }
  }
}

function quoted(text: string): string {
  return `'${text.replaceAll("'", `'\\''`)}'`;
}
