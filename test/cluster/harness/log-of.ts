import { readFileSync } from 'node:fs';
import { ChainReader } from '../../../src/client/reader.ts';
import { memoryLastSeen } from '../../../src/client/last-seen.ts';
import { httpsTransport } from '../../../src/client/transport.ts';
import type { VerifiedRecord } from '../../../src/client/answer.ts';
import type { Hash } from '../../../src/types/brand.ts';
import type { MutationPayload } from '../../../src/modules/admission/types.ts';
import type { Playground } from '../../../tools/playground/playground.ts';
import { waitFor } from '../../fault/harness/wait-for.ts';

const PAGE = '500';

/** A reader that asks only one node, and verifies its answers. */
export function readerOf({ state, layout }: Playground, node: number): ChainReader {
  const port = state.nodes[node]?.ports.api;
  return new ChainReader({
    genesisHash: state.genesisHash as Hash,
    endpoints: [`https://127.0.0.1:${port}`],
    transport: httpsTransport({ caBundle: readFileSync(layout.apiCaFile, 'utf8'), timeoutMs: 10_000 }),
    lastSeen: memoryLastSeen(),
    nowMs: () => Date.now(),
    maxAgeMs: 60_000,
  });
}

/** For a test that depends on this very node, which may just have started. */
export async function untilCurrent(playground: Playground, node: number): Promise<void> {
  const reader = readerOf(playground, node);
  await waitFor(
    `node ${node} to pass the read barrier`,
    async () => (await reader.freshness()).isFresh || undefined,
  ).finally(() => reader.close());
}

interface Reading {
  /** True: what the node has at this moment, without the read barrier. */
  readonly mayLag?: boolean;
}

export interface LogEntry {
  readonly index: number;
  readonly height: number;
  readonly decision: string;
  readonly payload: MutationPayload;
}

/** Mutations of one namespace on one node's log, newest first, all verified. */
export async function mutationsOn(
  playground: Playground,
  node: number,
  namespace: string,
  { mayLag = false }: Reading = {},
): Promise<LogEntry[]> {
  if (!mayLag) await untilCurrent(playground, node);
  const reader = readerOf(playground, node);
  try {
    const entries: LogEntry[] = [];
    for (let before: number | null = null; ;) {
      const page = await reader.records({
        namespace: `main/${namespace}`,
        limit: PAGE,
        ...(before === null ? {} : { before: String(before) }),
      });
      entries.push(...page.records.flatMap(entryOf));
      if (page.next === null) return entries;
      before = page.next;
    }
  } finally {
    reader.close();
  }
}

/** Names of the objects whose creation is admitted in this node's log. */
export async function createdOn(
  playground: Playground,
  node: number,
  namespace: string,
  reading?: Reading,
): Promise<Set<string>> {
  const entries = await mutationsOn(playground, node, namespace, reading);
  const admitted = entries.filter(
    ({ decision, payload }) => decision === 'ADMITTED' && payload.attestation.attributes.operation === 'CREATE',
  );
  return new Set(admitted.map(({ payload }) => payload.attestation.attributes.name));
}

function entryOf({ index, leaf, transaction: { payload } }: VerifiedRecord): LogEntry[] {
  return payload.kind === 'mutation' ? [{ index, height: leaf.height, decision: leaf.result.decision, payload }] : [];
}
