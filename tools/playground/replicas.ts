/** The replicas of a company. They share the key files of the first node, and each has its own `node.yaml`, data and log. */
import { mkdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { parse, stringify } from 'yaml';
import { mergePatch } from '../../cmd/kubectl-chain/installation/node/merge.ts';
import { replicaId } from '../../src/governance/replicas.ts';
import { filesOf, type PlaygroundLayout } from './layout.ts';
import { listenersOf } from './node-config.ts';
import { nodeArguments } from './node-process.ts';
import { COMPANY } from './organisations.ts';
import { NODE } from './paths.ts';
import type { PortReservation } from './ports.ts';
import { mustRun } from './run-command.ts';
import type { NodeState } from './state.ts';

export const servicesArguments = ({ dir }: PlaygroundLayout): string[] => [
  join(import.meta.dirname, 'services.ts'),
  dir,
];

export const peerAddresses = (nodes: readonly NodeState[]): string[] =>
  nodes.length === 1 ? [] : nodes.map(({ ports }) => `127.0.0.1:${ports.peer}`);

/** The replicas from number `first` on, so that there are `count`. */
export async function planReplicas(
  layout: PlaygroundLayout,
  first: number,
  count: number,
  ports: PortReservation,
): Promise<NodeState[]> {
  const nodes: NodeState[] = [];
  for (let replica = first; replica < count; replica += 1) {
    const [peer = 0, api = 0, metrics = 0, webhook = 0] = await ports.take(4);
    const id = replicaId(COMPANY.name, replica);
    const program = { args: nodeArguments(layout, id), logFile: layout.org(id).log };
    nodes.push({
      org: COMPANY.name,
      person: COMPANY.person,
      replica,
      ports: { peer, api, metrics, webhook },
      ...program,
    });
  }
  return nodes;
}

/** The `node.yaml` of the first node, with the number, the ports and the data folder of this replica. */
export function writeReplicaConfig(layout: PlaygroundLayout, node: NodeState): void {
  const { dir, config, dataDir } = filesOf(layout, node);
  const first = parse(readFileSync(layout.org(node.org).config, 'utf8')) as object;
  mkdirSync(dir, { recursive: true, mode: 0o700 });
  writeFileSync(config, stringify(mergePatch(first, { replica: node.replica, dataDir, ...listenersOf(node) })));
}

/** Empties the data folders of these stopped replicas, and restores one backup of `source` in each. */
export async function fillReplicas(
  layout: PlaygroundLayout,
  source: NodeState,
  targets: readonly NodeState[],
): Promise<void> {
  const archive = join(layout.dir, `copy-for-${targets.map(({ replica }) => replica).join('-')}.tar.gz`);
  const env = { NODE_COMPILE_CACHE: join(layout.programsDir, 'compiled') };
  const run = (command: string, node: NodeState, ...args: string[]): Promise<unknown> =>
    mustRun(NODE, [layout.chainNode, command, `--config=${filesOf(layout, node).config}`, ...args], { env });
  try {
    await run('backup', source, `--archive=${archive}`, '--for-replica');
    for (const node of targets) rmSync(filesOf(layout, node).dataDir, { recursive: true, force: true });
    await Promise.all(targets.map((node) => run('restore', node, `--from=${archive}`, '--as-replica')));
  } finally {
    rmSync(archive, { force: true });
  }
}
