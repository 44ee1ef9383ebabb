import { execFileSync } from 'node:child_process';
import { copyFileSync, readdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { describe, expect, onTestFinished, test } from 'vitest';
import { parse, stringify } from 'yaml';
import { freePorts } from '../../tools/control-plane/ports.ts';
import { childrenOf, isAlive, sendSignal, terminate, type ProcessIdentity } from '../../tools/control-plane/process.ts';
import { decide, moveTo, readEngine } from '../../tools/playground/engine.ts';
import { makeKeys } from '../../tools/playground/founding.ts';
import { endWithChildren, nodeArguments, startProgram } from '../../tools/playground/node-process.ts';
import { verifier } from '../vectors/go/verifier.ts';
import { proposalIn } from './harness/committee.ts';
import { ALL, expectOnEveryLog, killAll, restart, startWriting, until, untilAgreed } from './harness/killing.ts';
import { createNamespace } from './harness/objects.ts';
import { twoApprovals } from './harness/policies.ts';
import { withPlayground } from './harness/with-playground.ts';

const WAIT_MS = 120_000;

const world = withPlayground({ engine: 'cometbft' }, async ({ playground, committee }) => {
  await createNamespace(playground, 'prod-shop');
  await committee.enforce('production', twoApprovals('prod-*'));
});

const cometbftOf = (node: number): ProcessIdentity[] =>
  childrenOf(world.playground.state.nodes[node]?.process?.pid ?? -1);

/** As proven from the genesis. */
async function engineOfHead(): Promise<string> {
  await world.committee.reader.freshness();
  return (await world.committee.head()).certificate.comet === undefined ? 'embedded' : 'cometbft';
}

/** Writes ConfigMaps during the steps, and some more after each. All that the API server has stored must then be in every log. */
async function underLoad(namespace: string, ...steps: readonly (() => Promise<unknown>)[]): Promise<void> {
  const { playground } = world;
  const writing = await startWriting(playground, namespace);
  onTestFinished(async () => {
    await writing.stop();
  });
  for (const [i, step] of steps.entries()) {
    await step();
    // More than can have been in progress.
    const wanted = writing.done() + 10;
    await until(`changes are made after step ${i}`, () => writing.done() >= wanted, WAIT_MS);
  }
  const created = await writing.stop();
  await untilAgreed(playground);
  await expectOnEveryLog(playground, namespace, created);
}

/** The main job with the commands of the manual. Returns the names of the files in the bundle of that change, which the verifier in Go has accepted. */
async function approveAndExport(name: string): Promise<readonly string[]> {
  const { playground, committee } = world;
  const create = () => playground.kubectl('alice', ['create', 'configmap', name, '-n=prod-shop']);
  const refused = await create();
  expect(refused).toMatchObject({ code: 1, stderr: expect.stringContaining('needs 2 approvals') });
  const id = proposalIn(refused.stderr);
  await committee.until(id, ({ deadlineVotingMs }) => deadlineVotingMs !== null);
  for (const person of ['bob', 'carol'])
    expect(await playground.chain(person, ['vote', String(id), '--approve', '--yes'])).toMatchObject({ code: 0 });
  await committee.until(id, ({ state }) => state === 'APPROVED');
  expect(await create()).toMatchObject({ code: 0 });
  await committee.until(id, ({ changes }) => changes[0]?.state === 'EXECUTED');

  const audit = ['audit', `configmap/${name}`, '-n=prod-shop', '--decision=ADMITTED', '-o=jsonpath={.items[0].index}'];
  const index = (await playground.chain(null, audit)).stdout.trim();
  const out = join(playground.dir, name);
  expect(await playground.chain('alice', ['export', index, `--out=${out}`])).toMatchObject({ code: 0 });
  const verdict: unknown = JSON.parse(execFileSync(verifier(), [playground.state.genesisHash, out]).toString());
  expect(verdict).toMatchObject({ outcome: 'MATCH', decision: 'ADMITTED', dsse: 'valid', index: Number(index) });
  // Some names have the number of a record.
  const files = readdirSync(out, { recursive: true, encoding: 'utf8' }).map((file) => file.replaceAll(/\d+/g, 'N'));
  return [...new Set(files)].toSorted();
}

/** Keys and configuration of a fifth organisation, which answers no hook. */
async function prepareEpsilon(): Promise<void> {
  const { layout } = world.playground;
  const [peer = 0, api = 0, cometbft = 0] = await freePorts(3);
  await makeKeys(layout, { org: 'epsilon', person: 'erin', ports: { peer, api } });
  const [alpha, epsilon] = [layout.org('alpha'), layout.org('epsilon')];
  copyFileSync(alpha.genesis, epsilon.genesis);
  const like = parse(readFileSync(alpha.config, 'utf8').replaceAll(alpha.dir, epsilon.dir)) as Record<string, object>;
  const { metrics: _metrics, webhook: _webhook, cluster: _cluster, store: _store, ...config } = like;
  for (const [server, port] of Object.entries({ peer, api, engine: cometbft }))
    config[server] = { ...config[server], listen: `127.0.0.1:${port}` };
  writeFileSync(epsilon.config, stringify({ ...config, org: 'epsilon', joining: true }));
}

describe('a chain on CometBFT', { timeout: 400_000 }, () => {
  let bundleOnCometbft: readonly string[];

  test('P1: refuses a change until two others approve, and a third party verifies its bundle', async () => {
    bundleOnCometbft = await approveAndExport('first');
    expect(await engineOfHead()).toBe('cometbft');
    expect(ALL.map((node) => cometbftOf(node).length)).toEqual([1, 1, 1, 1]);
  });

  test('P3: loses no change when a CometBFT or all nodes are killed', async () => {
    const { playground } = world;
    await underLoad(
      'killed',
      async () => {
        const [killed] = cometbftOf(1);
        expect(killed && sendSignal(killed, 'SIGKILL')).toBe(true);
        const isBack = () => cometbftOf(1).some(({ pid }) => pid !== killed?.pid);
        await until('the node starts it again', isBack, WAIT_MS);
      },
      async () => {
        const before = ALL.flatMap(cometbftOf);
        await killAll(playground);
        expect(before.filter(isAlive)).toEqual([]);
        await restart(playground);
      },
    );
  });

  test('P3: moves back and there again by vote under load, with the same form of bundle on both engines', async () => {
    const { playground } = world;
    await underLoad('back', () => moveTo(playground, 'embedded'));
    expect(await engineOfHead()).toBe('embedded');
    await until('no CometBFT runs', () => ALL.flatMap(cometbftOf).length === 0, WAIT_MS);
    expect(await approveAndExport('second')).toEqual(bundleOnCometbft);

    await underLoad('again', () => moveTo(playground, 'cometbft'));
    expect(await engineOfHead()).toBe('cometbft');
    const { periods } = await readEngine(playground);
    expect(periods.map(({ engine }) => engine)).toEqual(['embedded', 'cometbft', 'embedded', 'cometbft']);
  });

  test('admits a fifth validator, whose votes then make the quorum', async () => {
    const { playground, committee } = world;
    const { layout } = playground;
    const epsilon = layout.org('epsilon');
    await prepareEpsilon();
    await decide(playground, 'validator', `--filename=${epsilon.descriptor}`);
    const node = await startProgram({ args: nodeArguments(layout, 'epsilon'), logFile: epsilon.log }, false);
    onTestFinished(() => endWithChildren(node, () => terminate(node, 0)));
    const hasJoined = async (): Promise<boolean> => {
      const newest = (await committee.reader.validatorSets()).at(-1);
      return newest?.n === 1 && newest.isHandedOver;
    };
    await until('both quorums have signed the handover', hasJoined, WAIT_MS);
    expect(await approveAndExport('third')).toContain('handover-N.tlog-proof');

    // Four of five are needed.
    await underLoad(
      'five',
      () => playground.stopNode(3),
      () => playground.startNode(3),
    );
    expect(await engineOfHead()).toBe('cometbft');
  });
});
