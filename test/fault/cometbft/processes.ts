import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { globSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { nativeBackend } from '../../../src/crypto/index.ts';
import { cometAddressOf } from '../../../src/ledger/cometbft/vote.ts';
import { CometRpc } from '../../../src/replica/cometbft/rpc.ts';
import { openNodeDescriptor } from '../../../src/client/descriptor.ts';
import { descriptorLine } from '../../../src/config/files.ts';
import { ensureBinaries } from '../../../tools/control-plane/build.ts';
import { guard, release } from '../../../tools/control-plane/guardian.ts';
import { runCommand } from '../../../tools/playground/run-command.ts';
import { cometBftPid } from '../harness/cometbft.ts';
import type { Change, Committee, FaultNode } from '../harness/committee.ts';
import { waitFor } from '../harness/wait-for.ts';

export const WAIT_MS = 120_000;

/** Returns when `isSo` resolves to true. While a process restarts, it may throw. */
export async function until(what: string, isSo: () => boolean | Promise<boolean>): Promise<void> {
  let cause: unknown;
  const look = async (): Promise<true | undefined> => {
    try {
      return (await isSo()) || undefined;
    } catch (error) {
      cause = error;
      return undefined;
    }
  };
  await waitFor(what, look, WAIT_MS).catch((error: unknown) => {
    throw new Error((error as Error).message, { cause });
  });
}

const testPeer = async (): Promise<string> => (await ensureBinaries(['cometbft-test-peer']))['cometbft-test-peer'];

/** Starts `tools/cometbft/test-peer`, and returns the function that ends it. */
export async function startTestPeer(...args: readonly string[]): Promise<() => Promise<unknown>> {
  const child = spawn(await testPeer(), args, { stdio: ['ignore', 'ignore', 'inherit'] });
  await once(child, 'spawn');
  const pid = child.pid as number;
  guard(pid);
  const exited = once(child, 'exit').then(() => release(pid));
  return () => {
    child.kill('SIGKILL');
    return exited;
  };
}

const filesIn = (dataDir: string, pattern: string): string[] => globSync(join(dataDir, 'cometbft', '*', pattern));

async function call<T>(dataDir: string, method: string): Promise<T> {
  const config = readFileSync(filesIn(dataDir, 'config/config.toml')[0] ?? '', 'utf8');
  const rpc = new CometRpc(/^laddr = "unix:\/\/(.*)"$/m.exec(config)?.[1] ?? '');
  return rpc.call<T>(method).finally(() => rpc.close());
}

/** Of the CometBFT of a node or a sentry. */
export async function cometStatus(dataDir: string): Promise<{ id: string; height: number; isInConsensus: boolean }> {
  const { node_info: node, sync_info: sync } = await call<{
    node_info: { id: string };
    sync_info: { latest_block_height: string; catching_up: boolean };
  }>(dataDir, 'status');
  return { id: node.id, height: Number(sync.latest_block_height), isInConsensus: !sync.catching_up };
}

export async function connectedIds(dataDir: string): Promise<string[]> {
  const { peers } = await call<{ peers: { node_info: { id: string } }[] | null }>(dataDir, 'net_info');
  return (peers ?? []).map(({ node_info: { id } }) => id);
}

/** A vote or proposal. Heights are CometBFT's. */
export interface Signature {
  /** Address of the validator; empty for a proposal. */
  readonly signer: string;
  readonly height: number;
  readonly round: number;
  readonly type: string;
  readonly content: string;
  /** The CometBFT that logged it has signed it. */
  readonly isOwn: boolean;
}

/** All that the CometBFTs of these nodes have received or signed. A running one writes it within two seconds. */
export async function signaturesSeenBy(nodes: readonly FaultNode[]): Promise<Signature[]> {
  const logs = nodes.flatMap(({ files }) => filesIn(files.dataDir, 'data/cs.wal/wal*'));
  const { code, stdout, stderr } = await runCommand(await testPeer(), ['signatures', ...logs], { timeoutMs: WAIT_MS });
  if (code !== 0) throw new Error(`cannot read ${logs.join(', ')}: ${stderr}`);
  return stdout.split('\n').flatMap((line) => (line === '' ? [] : [JSON.parse(line) as Signature]));
}

/** The steps for which there are two contents, each with one of its signatures. */
export function conflictsIn(signatures: readonly Signature[]): Signature[] {
  const steps = Map.groupBy(signatures, ({ signer, height, round, type }) => `${signer} ${height} ${round} ${type}`);
  return [...steps.values()].flatMap((same) => same.find(({ content }) => content !== same[0]?.content) ?? []);
}

export function addressOf({ files: { descriptor } }: FaultNode): string {
  const { validator } = openNodeDescriptor(descriptor, descriptorLine('descriptor', descriptor));
  return cometAddressOf(validator.voteKey, nativeBackend.sha256);
}

/** What a node's CometBFT knows, for the message of a failure. */
async function viewOf(node: FaultNode): Promise<object> {
  const { dataDir } = node.files;
  return {
    org: node.org,
    signer: addressOf(node),
    ...(await cometStatus(dataDir)),
    peers: await connectedIds(dataDir),
  };
}

/**
 * Runs `body` within a height that cannot end: the CometBFTs of beta and gamma are paused, and alpha has a vote of delta. Returns the change that
 * began the height, which may have timed out.
 */
export async function withinOneHeight(
  committee: Committee,
  name: string,
  body: (cometHeight: number) => Promise<void>,
): Promise<Change> {
  const [alpha, delta] = [committee.node('alpha'), committee.node('delta')];
  const running = [alpha, delta].map(addressOf);
  await committee.agreed();
  const paused = ['beta', 'gamma'].map((org) => cometBftPid(committee.node(org)) as number);
  for (const pid of paused) process.kill(pid, 'SIGSTOP');
  let change: Promise<Change> | undefined;
  try {
    let height = 0;
    // A last block may still be on its way, and hold the change. So there is a new one whenever none waits.
    let isWaiting = false;
    await until('alpha has a vote of delta for a height that is not decided', async () => {
      if (!isWaiting) change = committee.change(`${name}-${height}`).finally(() => (isWaiting = false));
      isWaiting = true;
      height = (await cometStatus(alpha.files.dataDir)).height + 1;
      const seen = (await signaturesSeenBy([alpha, delta])).filter((each) => each.height === height);
      // With a third precommit it would end.
      const mayEnd = seen.some(({ signer, type }) => type.endsWith('PRECOMMIT') && !running.includes(signer));
      if (!mayEnd && seen.some(({ signer, isOwn }) => signer === running[1] && !isOwn)) return true;
      const views = await Promise.all([alpha, delta].map(viewOf));
      throw new Error(JSON.stringify({ height, views, seen }));
    });
    await body(height);
  } finally {
    for (const pid of paused) process.kill(pid, 'SIGCONT');
  }
  return change as Promise<Change>;
}
