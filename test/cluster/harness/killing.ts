import { readFileSync } from 'node:fs';
import { setTimeout as sleep } from 'node:timers/promises';
import { expect } from 'vitest';
import { getApi } from '../../../tools/playground/node-process.ts';
import type { Playground } from '../../../tools/playground/playground.ts';
import { createdOn } from './log-of.ts';
import { createConfigMap, createNamespace } from './objects.ts';

const WRITERS = 4;
export const ALL = [0, 1, 2, 3];

/**
 * Creates ConfigMaps without a pause; `stop` resolves with the names that the API server reported as created. The namespace is new, so that its log is
 * short.
 */
export async function startWriting(
  playground: Playground,
  namespace: string,
): Promise<{ stop: () => Promise<string[]>; done: () => number }> {
  await createNamespace(playground, namespace);
  const created: string[] = [];
  let stopped = false;
  const write = async (writer: number) => {
    for (let i = 0; !stopped; i += 1) {
      const name = `change-${writer}-${i}`;
      const { status } = await createConfigMap(playground, 'alice', namespace, name);
      if (status === 201) created.push(name);
      // Immediate refusals must not cause a busy loop.
      else await sleep(250);
    }
  };
  const writing = Promise.all(Array.from({ length: WRITERS }, (_, writer) => write(writer)));
  return {
    done: () => created.length,
    stop: async () => {
      stopped = true;
      await writing;
      return created;
    },
  };
}

export async function until(what: string, holds: () => boolean | Promise<boolean>, timeoutMs = 60_000): Promise<void> {
  const deadline = performance.now() + timeoutMs;
  while (!(await holds())) {
    if (performance.now() > deadline) throw new Error(`not within ${timeoutMs} ms: ${what}`);
    await sleep(50);
  }
}

export const killAll = (playground: Playground) => Promise.all(ALL.map((node) => playground.kill(node)));
export const stopAll = (playground: Playground) => Promise.all(ALL.map((node) => playground.stopNode(node)));

export async function restart(playground: Playground): Promise<void> {
  for (const node of ALL) await playground.startNode(node, { isReady: false });
  await Promise.all(ALL.map((node) => playground.waitUntilReady(node)));
  await playground.waitUntilHooked();
}

async function headsOf(
  playground: Playground,
): Promise<{ height: number; logSize: number; logRoot: string; stateRoot: string }[]> {
  return Promise.all(
    playground.state.nodes.map(async (node) => {
      const { status, text } = await getApi(playground.layout, node, '/v1/head', 15_000);
      if (status !== 200) throw new Error(`${node.org} answers ${status} ${text}`);
      const head = JSON.parse(text) as {
        header: { height: number };
        state: { logSize: number; logRoot: string; stateRoot: string };
      };
      return { height: head.header.height, ...head.state };
    }),
  );
}

/** There are no more writes: all nodes must reach the same height, log root and state root. */
export async function untilAgreed(playground: Playground): Promise<void> {
  await until('all heads are equal', async () => {
    const heads = await headsOf(playground);
    return new Set(heads.map((head) => JSON.stringify(head))).size === 1;
  });
}

export async function expectOnEveryLog(
  playground: Playground,
  namespace: string,
  names: readonly string[],
): Promise<void> {
  for (const node of ALL) {
    const recorded = await createdOn(playground, node, namespace);
    expect(names.filter((name) => !recorded.has(name))).toEqual([]);
  }
}

/** Kills all nodes while receipts allow changes: none is lost, and the next audit shows each. */
export async function expectReceiptsSurvive(playground: Playground, namespace: string): Promise<void> {
  const writing = await startWriting(playground, namespace);
  await until('changes are made', () => writing.done() >= 20);
  await killAll(playground);
  await restart(playground);
  const created = await writing.stop();
  await untilAgreed(playground);
  await expectOnEveryLog(playground, namespace, created);
  expect(auditAnnotations(playground, namespace)).toContain('transaction');

  expect(await playground.kubectl('alice', ['create', 'configmap', 'seen', '-n', namespace])).toMatchObject({
    code: 0,
  });
  const { stdout } = await playground.chain(null, ['audit', 'configmap/seen', '-n', namespace]);
  expect(stdout).toMatch(/CREATE.*seen.*ADMITTED/);
}

/** Names of the gate's annotations that the API server's audit log has for creations in this namespace. */
export function auditAnnotations({ cluster }: Playground, namespace: string): readonly string[] {
  const created = readFileSync(cluster.auditLog, 'utf8')
    .split('\n')
    .filter((line) => line.includes(`/namespaces/${namespace}/`) && line.includes('"code":201'));
  return [...new Set(created.join().match(/(?<=\.gate\.kubectl-chain\.dev\/)[a-z]+(?=")/g))];
}
