import { readFileSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { pino } from 'pino';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { parse, stringify } from 'yaml';
import { toHex } from '../../../src/codec/index.ts';
import { cometIdOf, cometKeyJson } from '../../../src/config/comet-identity.ts';
import { readNodeConfig } from '../../../src/config/config.ts';
import { readSeed } from '../../../src/config/identity.ts';
import { nativeBackend } from '../../../src/crypto/index.ts';
import { versionHash } from '../../../src/ledger/version-hash.ts';
import { KEY } from '../../../src/execution/state-keys.ts';
import { Supervisor } from '../../../src/replica/cometbft/supervisor.ts';
import { readNetwork, sentryView, type CometNetwork } from '../../../src/sentry/network.ts';
import { exportVoteKey } from '../../../src/operate/export-vote-key.ts';
import type { ChainParams } from '../../../src/types/chain.ts';
import { PortReservation } from '../../../tools/playground/ports.ts';
import { expectOneLogWith } from '../harness/checks.ts';
import {
  cometBftProgram,
  configureCometBft,
  foundForCometBft,
  moveTo,
  signing,
  untilAllSign,
} from '../harness/cometbft.ts';
import type { Change, Committee, FaultNode } from '../harness/committee.ts';
import { Governing } from '../harness/governing.ts';
import { NodeRun, runChainNode } from '../harness/node-run.ts';
import {
  addressOf,
  cometStatus,
  conflictsIn,
  connectedIds,
  signaturesSeenBy,
  startTestPeer,
  until,
  withinOneHeight,
} from './processes.ts';

const TIMEOUT_MS = 300_000;
/** Of a second sentry that delta reports and never starts: whoever has it may connect. */
const spareKey = new Uint8Array(32).fill(1);
const strangerKey = new Uint8Array(32).fill(2);

let committee: Committee;
let governing: Governing;
let [alpha, beta, gamma, delta] = [] as unknown as [FaultNode, FaultNode, FaultNode, FaultNode];
let sentry: NodeRun;
let listen: Readonly<Record<'sentry' | 'spare' | 'signer' | 'stranger', string>>;
let sentryId: string;
let chainId: string;
const ports = new PortReservation();
const changes: Change[] = [];
const cleanUps: (() => unknown)[] = [];

const path = (...names: string[]): string => join(committee.dir, ...names);
const reasonsOf = async ({ reader }: FaultNode): Promise<string> => (await reader.status()).notReady.join();
const listenOf = ({ files }: FaultNode): string => readNodeConfig(files.config).engine?.listen ?? '';
const idOf = async ({ files }: FaultNode): Promise<string> => (await cometStatus(files.dataDir)).id;

async function putBehindSentry(node: FaultNode): Promise<void> {
  const config = {
    apiVersion: 'kubectl-chain.dev/v1alpha1',
    kind: 'SentryConfig',
    org: node.org,
    genesisFile: node.files.genesis,
    dataDir: 'sentry',
    key: 'sentry.pem',
    nodes: { endpoints: [`https://127.0.0.1:${node.member.ports.api}`], caFile: node.files.descriptor },
    engine: { listen: listen.sentry, program: await cometBftProgram() },
  };
  writeFileSync(path('sentry.yaml'), stringify(config));
  sentryId = (await runChainNode(['sentry', '--config', path('sentry.yaml'), '--print-id'])).stdout.trim();
  expect(sentryId).toBe(cometIdOf(readSeed('sentry', path('sentry.pem'))));
  await configureCometBft(node, {
    sentries: [`${sentryId}@${listen.sentry}`, `${cometIdOf(spareKey)}@${listen.spare}`],
  });
}

async function moveKeyToSigner(node: FaultNode): Promise<void> {
  expect(await node.command('export-vote-key', '--out', path('signer'))).toMatchObject({ code: 0 });
  await configureCometBft(node, { signer: listen.signer });
  const config = parse(readFileSync(node.files.config, 'utf8')) as { keys: { vote: string } };
  rmSync(config.keys.vote);
  config.keys.vote = path('signer', 'vote.pub.pem');
  writeFileSync(node.files.config, stringify(config));
}

/** Runs a CometBFT with this key that knows the genesis, dials these addresses, and accepts everybody. */
async function withVisitor(
  nodeKey: Uint8Array,
  addresses: readonly string[],
  body: (blocks: () => number) => Promise<void>,
): Promise<void> {
  const { genesis, params } = (await readNetwork(governing.reader, sentryView('', ''))) as CometNetwork;
  const settings = {
    ...{ program: await cometBftProgram(), home: path(cometIdOf(nodeKey), 'home'), runDir: undefined },
    ...{ genesis, listen: listen.stranger, nodeKey, validatorKey: null, timeouts: params, validators: 4 },
  };
  const visitor = new Supervisor({
    settings: async () => settings,
    peers: () => ({ addresses, ids: new Set(addresses.map((each) => each.slice(0, 40))), generation: 0 }),
    log: pino({ enabled: false }),
  });
  visitor.start();
  try {
    await body(() => (visitor.child?.height ?? Number.NaN) - genesis.initialHeight + 1);
  } finally {
    await visitor.stop();
  }
}

/** Returns when each of them has turned this id away. */
async function refusedBy(runs: readonly NodeRun[], id: string): Promise<void> {
  const refusal = new RegExp(`"id":"${id}".*refused a peer`);
  await until(`all have refused ${id}`, () => runs.every(({ logText }) => refusal.test(logText)));
}

beforeAll(async () => {
  committee = await foundForCometBft(4, { outsider: 'beta' });
  governing = new Governing(committee);
  [alpha, beta, gamma, delta] = committee.nodes as [FaultNode, FaultNode, FaultNode, FaultNode];
  const [a = '', b = '', c = '', d = ''] = (await ports.take(4)).map((port) => `127.0.0.1:${port}`);
  listen = { sentry: a, spare: b, signer: c, stranger: d };
  await Promise.all([putBehindSentry(delta), moveKeyToSigner(gamma)]);
  await Promise.all([committee.freePorts(), ports.releaseAll()]);
  sentry = await NodeRun.start(path('sentry.yaml'), path('sentry.log'), { command: 'sentry' });
  cleanUps.push(() => sentry.kill());
  await Promise.all(committee.nodes.map((node) => node.start({ needsKeys: true })));
  await Promise.all(committee.nodes.map((node) => node.ready()));
}, TIMEOUT_MS);

afterAll(async () => {
  for (const cleanUp of cleanUps) await cleanUp();
  governing.close();
  await committee.close();
}, TIMEOUT_MS);

describe('gamma has a remote signer and no vote key; delta is behind a sentry', { timeout: TIMEOUT_MS }, () => {
  it('on the embedded engine, gamma answers its hook, and says why it does not vote', async () => {
    await signing([alpha, beta, delta]);
    changes.push(await committee.mustChange('embedded', ['alpha', 'gamma']));
    await committee.agreed();
    expect(await reasonsOf(gamma)).toContain('only its remote signer has the vote key');
  });

  it('after the move, gamma names the chain id that its signer needs, refuses a wrong key, and then all take part', async () => {
    await moveTo('cometbft', committee, governing);
    await until('gamma waits for its signer', async () => {
      chainId =
        /remote signer has not connected.* chain id (kc-[0-9a-f]{32}-\d+)/.exec(await reasonsOf(gamma))?.[1] ?? '';
      return chainId !== '';
    });
    writeFileSync(path('signer', 'state.json'), '{"height":"0"}');
    const startSigner = (keyFile: string) =>
      startTestPeer('signer', chainId, listen.signer, keyFile, path('signer', 'state.json'));
    writeFileSync(path('wrong.json'), cometKeyJson(strangerKey));
    const stopWrong = await startSigner(path('wrong.json'));
    cleanUps.push(stopWrong);
    await until('gamma sees the wrong key', async () => (await reasonsOf(gamma)).includes('a different key'));
    await stopWrong();
    cleanUps.push(await startSigner(path('signer', 'priv_validator_key.json')));
    await signing(committee.nodes);
    changes.push(await committee.mustChange('cometbft'));
    expect(await connectedIds(delta.files.dataDir)).toEqual([sentryId]);
  });

  it('a stranger gets no block from a validator or a sentry, while a CometBFT with a listed key does', async () => {
    const validators = await Promise.all(committee.nodes.map(async (node) => `${await idOf(node)}@${listenOf(node)}`));
    const atSentry = `${sentryId}@${listen.sentry}`;
    await withVisitor(strangerKey, [...validators, atSentry], async (blocks) => {
      await refusedBy([...committee.nodes.map(({ run }) => run), sentry], cometIdOf(strangerKey));
      changes.push(await committee.mustChange('beside-a-stranger'));
      expect(blocks()).toBe(0);
    });
    await withVisitor(spareKey, [atSentry], (blocks) => until('it has a block', () => blocks() > 0));
  });

  it('P7: a twin of delta becomes an evidence record, and delta stops signing until it is restarted', async () => {
    expect(conflictsIn(await signaturesSeenBy(committee.nodes))).toEqual([]);
    exportVoteKey(delta.files.config, path('twin'));
    const twin = [`${await idOf(alpha)}@${listenOf(alpha)}`, path('twin', 'priv_validator_key.json'), toHex(spareKey)];
    const change = await withinOneHeight(committee, 'twin', async (height) => {
      const stop = await startTestPeer('twin', chainId, ...twin);
      cleanUps.push(stop);
      const conflicts = async () => conflictsIn(await signaturesSeenBy([alpha]));
      await until('alpha has both votes', async () => (await conflicts()).length > 0);
      await stop();
      expect(await conflicts()).toMatchObject([{ signer: addressOf(delta), height }]);
    });
    changes.push(change);
    // CometBFT makes no block for evidence alone.
    await until('the log has the evidence', async () => {
      changes.push(await committee.change(`after-the-twin-${changes.length}`));
      return (await alpha.reader.records({ kind: 'evidence' })).length > 0;
    });
    await until('delta stops signing', async () => (await reasonsOf(delta)).includes('another process signed'));
    await committee.rerun('delta');
    await delta.ready();
    changes.push(...(await untilAllSign(committee, 'past-the-fence')));
  });

  it('a removed validator loses its connections, and gets no further block', async () => {
    const id = await idOf(beta);
    await governing.remove('beta', 1);
    await refusedBy([alpha.run, gamma.run, sentry], id);
    await signing([alpha, gamma, delta]);
    const statuses = await Promise.all([alpha, gamma, delta].map(({ files }) => cometStatus(files.dataDir)));
    const height = Math.max(...statuses.map((status) => status.height));
    await until('a change is allowed', async () => {
      changes.push(await committee.change(`without-beta-${changes.length}`, ['alpha', 'gamma']));
      return changes.at(-1)?.isAllowed === true && (await cometStatus(alpha.files.dataDir)).height > height;
    });
    expect((await cometStatus(beta.files.dataDir)).height).toBeLessThanOrEqual(height);
    await beta.kill();
  });

  it('the three that are left need the votes from the signer and through the sentry', async () => {
    const { height } = await committee.agreed();
    changes.push(await committee.mustChange('all-are-needed'));
    expect((await alpha.reader.signers(height + 1))[0]).toEqual([0, 1, 2]);
    expect(await connectedIds(delta.files.dataDir)).toEqual([sentryId]);
  });

  it('P3: no allowed change is lost, and the log has one evidence record, against delta', async () => {
    const log = await expectOneLogWith(committee, changes);
    expect(log.filter(({ kind }) => kind === 'evidence').map(({ accused }) => accused)).toEqual(['delta']);
  });

  it('P2: gamma also signs receipts, which need all three', async () => {
    const params = await governing.document<ChainParams>(KEY.params);
    const replaces = versionHash(nativeBackend.sha256, params);
    await governing.decide([{ type: 'params-put', params: { ...params, receipts: true }, replaces }]);
    let count = 0;
    await until('a change is allowed before its block', async () => {
      const { answers } = await committee.change(`receipted-${(count += 1)}`);
      return answers.some(({ isAllowed, leaf }) => isAllowed && leaf === null);
    });
    expect(await reasonsOf(gamma)).toBe('');
  });

  it('the sentry stops at SIGTERM', async () => {
    sentry.signal('SIGTERM');
    expect((await sentry.exited).code).toBe(0);
  });
});
