/** Far from the node, a command takes as long as its requests that wait for one another. TCP and TLS add two round trips to those counted here. */
import { setImmediate as nextTurn } from 'node:timers/promises';
import { describe, expect, test } from 'vitest';
import { genesisFile, homeFolder, writePrivately } from '../../../cmd/kubectl-chain/core/terminal/home.ts';
import { main } from '../../../cmd/kubectl-chain/main.ts';
import type { Transport } from '../../../src/client/transport.ts';
import { FakeTransport } from '../client/fake-node.ts';
import { attested, deployment, newChain, refused, updateRequest } from './chain-fixtures.ts';
import { canonicalisesForMembers, clusterOf } from './fake-cluster.ts';
import { cleanUp, keyFile, newWorld, pin, terminalOf } from './fake-terminal.ts';

const endpoint = 'https://a.example';
cleanUp();

/** Sends the requests in rounds: those that begin together get their answers together, and later ones wait for the next round. */
function inRounds(node: Transport): { transport: Transport; rounds: string[][] } {
  const rounds: string[][] = [];
  let waiting: (() => Promise<() => void>)[] = [];
  let previous = Promise.resolve();
  const send = <T>(path: string, request: () => Promise<T>): Promise<T> =>
    new Promise((resolve) => {
      const isFirst = waiting.length === 0;
      waiting.push(async () => {
        rounds.at(-1)?.push(path);
        const answer = request();
        await Promise.allSettled([answer]);
        return () => resolve(answer);
      });
      if (!isFirst) return;
      previous = previous.then(async () => {
        await nextTurn();
        const together = waiting;
        waiting = [];
        rounds.push([]);
        for (const deliver of await Promise.all(together.map((start) => start()))) deliver();
      });
    });
  const transport: Transport = {
    get: (to, path) => send(path, () => node.get(to, path)),
    post: (to, path, body) => send(path, () => node.post(to, path, body)),
    certificate: (to) => node.certificate(to),
    close: () => undefined,
  };
  return { transport, rounds };
}

/** Proposal 1 changes prod-web/web. Each of the other namespaces has a policy and an open proposal. */
function company(namespaces: number) {
  const names = ['prod-web', ...Array.from({ length: namespaces }, (_, i) => `team-${i}`)];
  const specOf = (name: string) => ({ clusters: ['*'], match: [{ namespaces: [name] }], require: { approvals: 2 } });
  const made = newChain({ policies: names.map((name) => ({ name, spec: specOf(name) })) });
  refused(made, 'v1', 'v2');
  for (const name of names.slice(1)) made.chain.review(attested(updateRequest('v1', 'v2', name, name)).change);
  canonicalisesForMembers(made);
  const world = newWorld();
  world.nowMs = () => made.chain.nowMs;
  world.stdin = JSON.stringify(deployment('v3'));
  pin(world, made.chain, [endpoint]);
  writePrivately(genesisFile(homeFolder(world.env), made.chain.app.genesisHash), made.node.genesis());
  const node = new FakeTransport().add(endpoint, made.node);
  const cluster = clusterOf(new Map([['/apis/apps/v1/namespaces/prod-web/deployments/web', deployment('v1')]]));
  const run = async (...words: string[]) => {
    const { transport, rounds } = inRounds(node);
    const started: (readonly string[])[] = [];
    world.transport = transport;
    world.kubectl = (args, stdin) => {
      started.push(args);
      return cluster(args, stdin);
    };
    const signs = !['status', 'proposals'].includes(words[0] ?? '');
    const ran = await world.run(
      ...words,
      ...(signs ? ['--key', keyFile(world, words[0] === 'propose' ? 'bob of alpha' : 'ann of beta')] : []),
    );
    return { ...ran, rounds, processes: started.length };
  };
  return { ...made, world, run };
}

describe.each([2, 20])('with %i further namespaces and open proposals', (size) => {
  test.each<[command: string, rounds: number, requests: number, processes: number]>([
    ['proposals', 2, 5, 0],
    ['status', 3, 8, 0],
    ['audit deployment/web -n prod-web', 5, 8, 0],
    ['show proposal/1', 5, 9, 0],
    ['approve 1 --yes', 7, 13, 0],
    ['propose change -f=- --yes', 10, 16, 4],
  ])('%s needs at most %i round trips, %i requests and %i kubectl processes', async (command, ...most) => {
    const { chain, run } = company(size);
    // As on most days: the plugin has seen the chain before, and a block has come since.
    await run('status');
    chain.review(attested(updateRequest('v1', 'v2', 'ci', 'free')).change);
    const { code, err, rounds, processes } = await run(...command.split(' '));
    expect(code, err).toBe(0);
    const asked = rounds.map((paths) => paths.map((path) => path.slice(0, 100)).join(' ')).join('\n');
    for (const [i, count] of [rounds.length, rounds.flat().length, processes].entries())
      expect(count, asked).toBeLessThanOrEqual(most[i] ?? 0);
  });
});

test('P3: state that is older than the read barrier is not shown', async () => {
  const { chain, node, world } = company(0);
  const transport = new FakeTransport().add(endpoint, node);
  const get = transport.get.bind(transport);
  const path = Promise.withResolvers<string>();
  const early = path.promise.then((asked) => get(endpoint, asked));
  let isFirst = true;
  transport.get = async (to, asked) => {
    if (asked.startsWith('/v1/state') && isFirst) {
      isFirst = false;
      path.resolve(asked);
      return early;
    }
    if (asked.startsWith('/v1/checkpoint')) {
      await early;
      refused({ chain, node }, 'v1', 'v3');
    }
    return get(to, asked);
  };
  world.transport = transport;
  expect(await world.run('proposals', '-o=name')).toEqual({ code: 0, out: 'proposal/2\nproposal/1\n', err: '' });
});

test('a vote that arrives while the voter types the passphrase is in the review', async () => {
  const { chain, node, world } = company(0);
  world.transport = new FakeTransport().add(endpoint, node);
  const written = { out: '', err: '' };
  const ask = async (): Promise<string> => {
    chain.vote('gamma', 1);
    return 'secret';
  };
  const words = ['approve', '1', '--dry-run', '--key', keyFile(world, 'ann of beta', 'secret')];
  await main({ ...terminalOf(world, written), isInteractive: true, ask }, words);
  expect(written.err).toContain('1 of 2');
});
