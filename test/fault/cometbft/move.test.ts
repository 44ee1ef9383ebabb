import { appendFileSync, existsSync, globSync, readdirSync, readFileSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { openDatabase, openDatabaseForReading } from '../../../src/db/index.ts';
import { boundedFence, fenceKey } from '../../../src/replica/signing/signing-fence.ts';
import type { Hash } from '../../../src/types/brand.ts';
import { expectOneLogWith, expectSoundFolders } from '../harness/checks.ts';
import {
  cometBftPid,
  configureCometBft,
  enginePeriods,
  foundForCometBft,
  moveTo,
  reported,
  signing,
  untilAllSign,
} from '../harness/cometbft.ts';
import type { Change, Committee, FaultNode } from '../harness/committee.ts';
import { Governing, prepareJoiner, readerFromGenesis } from '../harness/governing.ts';
import { Load } from '../harness/load.ts';
import { waitFor } from '../harness/wait-for.ts';

const TIMEOUT_MS = 600_000;
const WAIT_MS = 90_000;
const BEHIND_BLOCKS = 20;

let committee: Committee;
let governing: Governing;
let joiner: FaultNode;
let delta: FaultNode;
const changes: Change[] = [];

beforeAll(async () => {
  committee = await foundForCometBft();
  joiner = await prepareJoiner(committee);
  await configureCometBft(joiner);
  appendFileSync(joiner.files.config, `catchUp:\n  snapshotFromBlocks: ${BEHIND_BLOCKS}\n`);
  delta = committee.node('delta');
  governing = new Governing(committee);
  await committee.start();
}, TIMEOUT_MS);

afterAll(async () => {
  governing.close();
  await joiner.close();
  await committee.close();
}, TIMEOUT_MS);

/** Changes are made before, during and after `body`. */
async function underLoad(name: string, body: (load: Load) => Promise<void>): Promise<void> {
  const load = new Load(committee, name, 2);
  load.pauseMs = 150;
  try {
    await load.progress(2, WAIT_MS);
    await body(load);
    await load.progress(4, WAIT_MS);
  } finally {
    await load.stop();
    changes.push(...load.changes);
  }
}

async function restart(...nodes: readonly FaultNode[]): Promise<void> {
  await Promise.all(nodes.map((node) => node.start()));
  await Promise.all(nodes.map((node) => node.ready()));
}

/** Without beta, no change is allowed unless delta signs. Its CometBFT may still have to find the other two. */
async function expectDeltaVotes(name: string): Promise<void> {
  const beta = committee.node('beta');
  const isAllowed = async (): Promise<true | undefined> => {
    changes.push(await committee.change(`${name}-${changes.length}`, ['alpha', 'gamma']));
    return changes.at(-1)?.isAllowed || undefined;
  };
  beta.pause();
  await waitFor('a change is allowed without beta', isAllowed, WAIT_MS).finally(() => beta.resume());
}

/** A process that has ended stays a zombie until somebody collects it. */
async function ended(pid: number | undefined): Promise<void> {
  expect(pid).toBeDefined();
  const stateOf = async (): Promise<string> => readFileSync(`/proc/${pid}/stat`, 'utf8');
  const hasEnded = async (): Promise<true | undefined> =>
    /\) Z /.test(await stateOf().catch(() => ') Z ')) || undefined;
  await waitFor(`process ${pid} has ended`, hasEnded, WAIT_MS);
}

const cometDir = ({ files }: FaultNode): string => join(files.dataDir, 'cometbft');

async function storedHeight({ files }: FaultNode): Promise<number> {
  const store = await openDatabaseForReading(files.dataDir, { chain: committee.founded.genesisHash as Hash });
  const height = store.lastHeight();
  await store.close();
  return height;
}

async function fenceThrough({ files }: FaultNode, height: number): Promise<void> {
  const store = await openDatabase(files.dataDir, { chain: committee.founded.genesisHash as Hash });
  store.opened();
  await store.local.put(fenceKey, boundedFence('restored', height));
  await store.close();
}

function lastSignedHeight(node: FaultNode): number {
  const folder = cometDir(node);
  const files = globSync('**/priv_validator_state.json', { cwd: folder });
  expect(files).toHaveLength(1);
  return Number((JSON.parse(readFileSync(join(folder, ...files), 'utf8')) as { height: string }).height);
}

/** Heights above `from` at which delta signed, by the certificates of alpha. */
async function signedByDelta(from: number): Promise<number[]> {
  const index = (await governing.reader.validatorSets()).at(-1)?.validators.findIndex(({ org }) => org === 'delta');
  const signers = await committee.node('alpha').reader.signers(from + 1);
  return signers.flatMap((indexes, i) => (indexes.includes(index ?? -1) ? [from + 1 + i] : []));
}

describe('P3, P7, P8: a running chain moves to CometBFT and back', { timeout: TIMEOUT_MS }, () => {
  it('moves under load while a node is down, which then finds the move and signs', async () => {
    await reported(governing, committee.nodes);
    await delta.kill();
    await underLoad('there', () => moveTo('cometbft', committee, governing));
    await committee.agreed();
    expect((await governing.reader.head())?.certificate.comet).toBeDefined();
    await restart(delta);
    await signing(committee.nodes);
    await expectDeltaVotes('after-the-move');
  });

  it('makes a block only for a change, at the time of that change', async () => {
    const { height } = await committee.agreed();
    const beganMs = Date.now();
    const count = 12;
    for (let i = 0; i < count; i += 1) changes.push(await committee.mustChange(`one-of-a-row-${i}`));
    const blocks = await committee.node('alpha').reader.blocks(height + 1);
    // The two attestations of a change may be in two blocks. A chain that never rests makes dozens in each second.
    expect(blocks.length).toBeLessThan(3 * count);
    expect(blocks.at(-1)?.timeMs).toBeGreaterThanOrEqual(beganMs);
  });

  it('admits a validator that starts from a snapshot, needs its vote, and removes it again', async () => {
    while ((await committee.agreed()).height <= BEHIND_BLOCKS)
      changes.push(await committee.mustChange(`more-${changes.length}`));
    // It never executes the block with the move, so its genesis for CometBFT comes from the state alone.
    await governing.join(joiner, 1, { faults: ['misses-first-block'] });
    expect(joiner.run.logText).toContain('switched to the fetched state');
    changes.push(...(await untilAllSign(committee, 'five', joiner)));
    // Five validators tolerate one fault. The node of delta ends, and takes its CometBFT with it.
    const pid = cometBftPid(delta);
    await delta.kill();
    await ended(pid);
    await underLoad('without-delta', () => restart(delta));
    await governing.remove(joiner.org, 2);
    const { header, certificate } = (await governing.reader.head()) ?? {};
    expect(certificate?.comet?.height, 'one empty block for each change').toBe((header?.height ?? 0) + 2);
    expect((await joiner.stop()).code).toBe(0);
  });

  it('signs no height again after the directory of CometBFT was lost, and then takes part', async () => {
    await signing(committee.nodes);
    await committee.agreed();
    await delta.stop();
    // The chain may have gone on while delta stopped, so only its files say how far it came.
    const stored = await storedHeight(delta);
    const signed = Math.max(stored, lastSignedHeight(delta));
    rmSync(cometDir(delta), { recursive: true });
    await restart(delta);
    const hasNoticed = async (): Promise<true | undefined> =>
      delta.run.logText.includes('the directory of CometBFT was lost') || undefined;
    await waitFor('delta reports the loss', hasNoticed, WAIT_MS);
    changes.push(...(await untilAllSign(committee, 'past-the-fence')));
    await expectDeltaVotes('after-the-loss');
    expect(Math.min(...(await signedByDelta(signed)))).toBeGreaterThan(stored + 2);
  });

  it('begins anew at an agreed height after all machines were killed and have lost that folder', async () => {
    const pids = committee.nodes.map(cometBftPid);
    await Promise.all(committee.nodes.map((node) => node.kill()));
    await Promise.all(pids.map(ended));
    const restartHeight = Math.max(...(await Promise.all(committee.nodes.map(storedHeight)))) + 1;
    for (const node of committee.nodes) {
      rmSync(cometDir(node), { recursive: true });
      await configureCometBft(node, { restartHeight });
    }
    // Like a node that starts late, beta restarts its CometBFT with the vote key right after the first block.
    await fenceThrough(committee.node('beta'), restartHeight);
    await restart(...committee.nodes);
    await signing(committee.nodes);
    await underLoad('anew', async () => undefined);
  });

  it('moves back under load while a node is down, which then ends its CometBFT and signs', async () => {
    await delta.kill();
    await underLoad('back', () => moveTo('embedded', committee, governing));
    await committee.agreed();
    expect((await governing.reader.head())?.certificate.comet).toBeUndefined();
    await restart(delta);
    await signing(committee.nodes);
    await expectDeltaVotes('after-the-way-back');
    for (const node of committee.nodes) {
      const isGone = async (): Promise<true | undefined> =>
        (cometBftPid(node) === undefined && existsSync(cometDir(node)) && readdirSync(cometDir(node)).length === 0) ||
        undefined;
      await waitFor(`the CometBFT of ${node.org} and its files are gone`, isGone, WAIT_MS);
    }
  });

  it('has lost no record; a reader that knows only the genesis follows, and fsck passes', async () => {
    const log = await expectOneLogWith(committee, changes);
    expect(log.filter(({ kind }) => kind === 'evidence')).toEqual([]);
    expect((await enginePeriods(governing)).map(({ engine }) => engine)).toEqual(['embedded', 'cometbft', 'embedded']);
    const stranger = readerFromGenesis(committee);
    expect((await stranger.validatorSets()).map(({ validators }) => validators.length)).toEqual([4, 5, 4]);
    expect(stranger.liars).toEqual([]);
    stranger.close();
    await expectSoundFolders(committee);
  });
});
