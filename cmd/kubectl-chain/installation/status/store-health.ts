import * as z from 'zod';
import { fault, warning, type Problem } from '../../../../src/client/problems/problem.ts';
import { when } from '../../../../src/review/configuration/change-review.ts';
import type { NodeAnswer } from '../../../../src/client/reader.ts';
import { timeOf } from '../../../../src/client/time-text.ts';
import type { StoreAnchor, StoreRecord } from '../../../../src/modules/store/types.ts';
import type { View } from '../../core/output/print.ts';

const MIB = 2 ** 20;
const QUOTA_WARNING_SHARE = 0.8;

const reportSchema = z.object({
  state: z.string(),
  height: z.number(),
  revision: z.number(),
  sizeBytes: z.number(),
  quotaBytes: z.number(),
});

/** The states of `StoreStatus`; also `not-configured`, and `unknown` if the report is malformed. */
type ReplicaJson = { readonly org: string; readonly state: string } & Partial<z.infer<typeof reportSchema>>;

export interface StoreJson {
  readonly cluster: string;
  /** The newest block of the store that the main chain has verified. */
  readonly anchor: { readonly height: number; readonly time: string } | null;
  /** As the nodes that answer report them, without proof. */
  readonly replicas: readonly ReplicaJson[];
}

interface ProvenStore {
  readonly record: StoreRecord | undefined;
  readonly anchor: StoreAnchor | undefined;
}

interface StoreHealth {
  readonly store?: StoreJson;
  readonly isDown: boolean;
  readonly problems: readonly Problem[];
}

const PROBLEMS = new Map([
  ['not-configured', 'is not configured: add `store` to the node configuration'],
  ['starting', "has not started: the node needs the cluster's key, so the cluster's record must name its organisation"],
  ['syncing', 'is waiting for a snapshot from another node, or for store.importFile'],
  ['no-quorum', 'has no quorum: start the missing nodes, and check that they reach each other at store.peer'],
  ['no-space', 'has used up its quota: delete objects, or raise store.limits.quotaBytes on all nodes'],
  ['halted', 'has halted: read the log of the node, and run chain-node fsck'],
]);

export function storeHealth({ record, anchor }: ProvenStore, answers: readonly NodeAnswer[]): StoreHealth {
  if (record === undefined) return { isDown: false, problems: [] };
  const replicas = answers.flatMap(replicaOf);
  const store = {
    cluster: record.cluster,
    anchor: anchor === undefined ? null : { height: anchor.height, time: timeOf(anchor.timeMs) },
    replicas,
  };
  // The chain keeps its record of the store after the cluster has moved out.
  if (replicas.every(({ state }) => state === 'not-configured'))
    return {
      store,
      isDown: false,
      problems: [warning('store-unused', `no node runs the store of cluster ${record.cluster}`)],
    };
  return {
    store,
    isDown: replicas.every(({ state }) => PROBLEMS.has(state) && state !== 'no-space'),
    problems: replicas.flatMap(({ org, state, sizeBytes = 0, quotaBytes = Infinity }) => {
      if (PROBLEMS.has(state)) return fault(`store-${state}`, `the store of ${org} ${PROBLEMS.get(state)}`);
      const text = `the store of ${org} uses ${mebibytes(sizeBytes)} of its quota of ${mebibytes(quotaBytes)}`;
      return when(state === 'ready' && sizeBytes > quotaBytes * QUOTA_WARNING_SHARE, warning('store-filling', text));
    }),
  };
}

function replicaOf({ status }: NodeAnswer): readonly ReplicaJson[] {
  const org = status?.['org'];
  if (typeof org !== 'string') return [];
  const report = status?.['store'];
  return [{ org, state: report === null ? 'not-configured' : 'unknown', ...reportSchema.safeParse(report).data }];
}

const mebibytes = (bytes: number | undefined): string => (bytes === undefined ? '' : `${Math.ceil(bytes / MIB)}Mi`);

export const replicaView = ({ cluster }: StoreJson): View<ReplicaJson> => ({
  kind: 'StoreReplica',
  name: ({ org }) => `store/${org}`,
  columns: [
    { header: 'STORE', cell: () => cluster },
    { header: 'ORG', cell: ({ org }) => org },
    { header: 'STATE', cell: ({ state }) => state },
    { header: 'HEIGHT', cell: ({ height }) => String(height ?? '') },
    { header: 'REVISION', cell: ({ revision }) => String(revision ?? '') },
    { header: 'SIZE', cell: ({ sizeBytes }) => mebibytes(sizeBytes) },
    { header: 'QUOTA', cell: ({ quotaBytes }) => mebibytes(quotaBytes) },
  ],
});
