/** The parts of a playground whose chain runs on CometBFT. It is created on the embedded engine like every chain, and moves by a real vote. */
import { readFileSync } from 'node:fs';
import { setTimeout as sleep } from 'node:timers/promises';
import type { EngineJson } from '../../src/review/configuration/others/engine-state.ts';
import { httpsTransport } from '../../src/client/transport.ts';
import type { NodeStatus } from '../../src/ports/api-backend.ts';
import type { EngineName } from '../../src/types/chain.ts';
import type { PlaygroundLayout } from './layout.ts';
import { waitForProgram } from './node-process.ts';
import { faultsTolerated } from './organisations.ts';
import { readCredential } from './plugin.ts';
import { succeeded, type CommandResult } from './run-command.ts';
import { membersOf, type PlaygroundState } from './state.ts';

const WAIT_MS = 120_000;
const STATUS_TIMEOUT_MS = 2_000;
const POLL_INTERVAL_MS = 300;

/** What a vote needs of a playground. */
interface Voters {
  readonly layout: PlaygroundLayout;
  readonly state: PlaygroundState;
  readonly chain: (
    member: string | null,
    args: readonly string[],
    options: { timeoutMs: number },
  ) => Promise<CommandResult>;
  readonly isRunning: (index: number) => boolean;
}

/** `engine` in node.yaml. */
export const engineSection = (program: string, port: number): object => ({ program, listen: `127.0.0.1:${port}` });

async function plugin({ chain }: Voters, member: string | null, ...args: string[]): Promise<string> {
  return succeeded(['kubectl-chain', ...args], await chain(member, args, { timeoutMs: WAIT_MS })).stdout;
}

/** What `kubectl chain engine` shows. */
export async function readEngine(playground: Voters): Promise<EngineJson> {
  return JSON.parse(await plugin(playground, null, 'engine', '--output=json')) as EngineJson;
}

/** The first person runs `kubectl chain propose` with these arguments, and a majority approves. Returns when it is executed. */
export async function decide(playground: Voters, ...what: string[]): Promise<void> {
  const people = membersOf(playground.state).map(({ person }) => person);
  const [proposal = ''] = (await plugin(playground, people[0] ?? '', 'propose', ...what, '--yes')).split(' ');
  for (const person of people.slice(0, Math.floor(people.length / 2) + 1))
    await plugin(playground, person, 'vote', proposal, '--approve', '--yes');
  await plugin(playground, null, 'wait', proposal, '--for=executed');
}

/** Holds the vote as soon as the chain would accept it. Returns when every running node takes part on that engine. */
export async function moveTo(playground: Voters, engine: EngineName): Promise<void> {
  const { nodes } = playground.state;
  const deadline = performance.now() + WAIT_MS;
  for (;;) {
    const { validators } = await readEngine(playground);
    const missing = validators.filter(({ obstacles }) => obstacles[engine] !== null);
    const haveReported = validators.every(({ report }) => report !== null);
    if (haveReported && missing.length <= faultsTolerated(validators.length)) break;
    if (performance.now() > deadline) {
      const reasons = missing.map(({ org, obstacles }) => `${org} ${obstacles[engine]}`);
      throw new Error(`not ready for ${engine} after ${WAIT_MS} ms: ${reasons.join('; ')}`);
    }
    await sleep(POLL_INTERVAL_MS);
  }
  await decide(playground, 'engine', engine);

  const lastHeight = await lastHeightBefore(playground, engine);
  const credential = await readCredential(playground.layout, playground.state);
  const caBundle = readFileSync(playground.layout.apiCaFile, 'utf8');
  for (const [i, node] of nodes.entries()) {
    const takesPart = async (): Promise<boolean> => {
      const transport = httpsTransport({ caBundle, credential, timeoutMs: STATUS_TIMEOUT_MS });
      const { body } = await transport
        .get(`https://127.0.0.1:${node.ports.api}`, '/v1/status')
        .finally(() => transport.close());
      const { height, notReady } = JSON.parse(Buffer.from(body).toString()) as NodeStatus;
      const reasons = notReady.filter((reason) => reason.includes('CometBFT'));
      if (reasons.length > 0) throw new Error(reasons.join('; '));
      return height >= lastHeight;
    };
    if (playground.isRunning(i)) await waitForProgram(`node ${i} (${node.org})`, node, takesPart, WAIT_MS);
  }
}

/** The height of the block that executed the move. The plugin may read from a node that is a block behind. */
async function lastHeightBefore(playground: Voters, engine: EngineName): Promise<number> {
  for (;;) {
    const { name, fromHeight } = await readEngine(playground);
    if (name === engine) return fromHeight - 1;
    await sleep(POLL_INTERVAL_MS);
  }
}
