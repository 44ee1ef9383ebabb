import { readFileSync, writeFileSync } from 'node:fs';
import { parse, stringify } from 'yaml';
import type { EngineSettings } from '../../../src/config/config.ts';
import { engineReportKey, ENGINES_KEY } from '../../../src/modules/engine/state-keys.ts';
import type { EnginePeriod } from '../../../src/modules/engine/types.ts';
import type { EngineName } from '../../../src/types/chain.ts';
import { ensureBinaries } from '../../../tools/control-plane/build.ts';
import { PortReservation } from '../../../tools/playground/ports.ts';
import { Committee, type Change, type FaultNode } from './committee.ts';
import type { FoundingOptions } from './founding.ts';
import type { Governing } from './governing.ts';
import { waitFor } from './wait-for.ts';

/** Generous: CometBFT joins its peers in two seconds on a quiet machine. */
const TIMEOUT_MS = 90_000;

export async function cometBftProgram(): Promise<string> {
  return (await ensureBinaries(['cometbft'])).cometbft;
}

/** Adds `engine` to the configuration of one node, for its next start. `settings` replace the defaults: the real program and a free port. */
export async function configureCometBft(node: FaultNode, settings: Partial<EngineSettings> = {}): Promise<void> {
  const config = parse(readFileSync(node.files.config, 'utf8')) as { engine?: EngineSettings };
  const ports = new PortReservation();
  const listen = config.engine?.listen ?? `127.0.0.1:${(await ports.take(1))[0]}`;
  await ports.releaseAll();
  const engine = { program: await cometBftProgram(), listen, ...settings };
  writeFileSync(node.files.config, stringify({ ...config, engine }));
  // Linux divides the CPU among sessions (autogroup), and each CometBFT has its own. In one session, all nodes together would get one share.
  node.hasOwnSession = true;
}

/** A committee under the newest rules whose nodes can all run CometBFT; none is started. */
export async function foundForCometBft(n = 4, options: FoundingOptions = {}): Promise<Committee> {
  const committee = await Committee.found(n, options);
  for (const node of committee.nodes) await configureCometBft(node);
  return committee;
}

export async function enginePeriods(governing: Governing): Promise<readonly EnginePeriod[]> {
  const { values } = await governing.reader.state([ENGINES_KEY]);
  const voted = values.get(ENGINES_KEY) ? await governing.document<EnginePeriod[]>(ENGINES_KEY) : [];
  return [{ engine: 'embedded', fromHeight: 1, timeMs: 0 }, ...voted];
}

/** Returns when the chain has the reports of these nodes. */
export async function reported(governing: Governing, nodes: readonly FaultNode[]): Promise<void> {
  const keys = nodes.map(({ org }) => engineReportKey(org));
  const haveReported = async (): Promise<true | undefined> => {
    // Before the first block, nothing has a proof.
    if ((await governing.reader.head()) === undefined) return undefined;
    const { values } = await governing.reader.state(keys);
    return keys.every((key) => values.get(key)) || undefined;
  };
  await waitFor('the nodes have reported that they can run CometBFT', haveReported, TIMEOUT_MS);
}

/** Holds the vote, and returns when it is executed. For CometBFT, it first waits for the reports of the running nodes. */
export async function moveTo(engine: EngineName, committee: Committee, governing: Governing): Promise<void> {
  const running = committee.nodes.filter(({ isRunning }) => isRunning);
  if (engine === 'cometbft') await reported(governing, running);
  await governing.decide([{ type: 'engine-set', engine, period: (await enginePeriods(governing)).length }]);
}

/** Returns when these nodes sign, without making a block. */
export async function signing(nodes: readonly FaultNode[]): Promise<void> {
  for (const node of nodes) {
    let reasons: readonly string[] = [];
    const signs = async (): Promise<true | undefined> => {
      // A node that started from a snapshot signs without its history.
      reasons = (await node.reader.status()).notReady.filter((reason) => !reason.endsWith('are still missing'));
      return reasons.length === 0 || undefined;
    };
    await waitFor(`${node.org} signs`, signs, TIMEOUT_MS).catch((cause: unknown) => {
      throw new Error(`${node.org} does not sign: ${reasons.join('; ')}\n${node.run.logTail}`, { cause });
    });
  }
}

/** Makes changes until no running node is fenced, and returns them when all sign. */
export async function untilAllSign(
  committee: Committee,
  prefix: string,
  ...joiners: readonly FaultNode[]
): Promise<readonly Change[]> {
  const running = [...committee.nodes, ...joiners].filter(({ isRunning }) => isRunning);
  const changes: Change[] = [];
  const arePast = async (): Promise<true | undefined> => {
    changes.push(await committee.change(`${prefix}-${changes.length}`));
    const reasons = (await Promise.all(running.map(({ reader }) => reader.status()))).flatMap(
      ({ notReady }) => notReady,
    );
    return reasons.every((reason) => !/signs nothing up to|must report their height/.test(reason)) || undefined;
  };
  await waitFor('the chain has passed every fence', arePast, TIMEOUT_MS);
  await signing(running);
  return changes;
}

/** Process id of a node's CometBFT; undefined if it has none. */
export function cometBftPid({ pid }: FaultNode): number | undefined {
  const [child] = readFileSync(`/proc/${pid}/task/${pid}/children`, 'utf8').split(' ');
  return child ? Number(child) : undefined;
}
