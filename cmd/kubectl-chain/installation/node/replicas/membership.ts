/** What the chain says about its replicas, proven. */
import type { ChainReader } from '../../../../../src/client/reader.ts';
import { replicaCount, replicaCountProblem, replicaNumber } from '../../../../../src/governance/replicas.ts';
import { NEWEST_SET_KEY, REPLICAS_KEY, setKey } from '../../../../../src/modules/committee/state-keys.ts';
import type { Replicas } from '../../../../../src/types/chain.ts';
import { withUnconfirmedSession } from '../../../core/chain/session.ts';
import { documentOf, readDocument } from '../../../../../src/review/chain/state-documents.ts';
import type { GlobalOptions } from '../../../core/output/options.ts';
import { orUndefined } from '../../../../../src/errors/or-undefined.ts';
import { pollUntil } from '../../../core/terminal/poll.ts';
import type { Terminal } from '../../../core/terminal/terminal.ts';
import { usageError } from '../../../../../src/errors/usage-error.ts';
import { isReady, type InstalledNode } from '../installed.ts';
import { refuse } from '../refuse.ts';
import { START_TIMEOUT_MS } from '../rollout.ts';

export interface Membership {
  /** Undefined if the chain never had replicas. */
  readonly voted: Replicas | undefined;
  readonly wanted: number;
  /** The numbers of the replicas that are validators. */
  readonly validators: readonly number[];
  /** The validators are those of the vote, and the last handover is recorded, so no other replica is needed any more. */
  readonly isSettled: boolean;
}

/** The number of replicas on a command line. Throws CLI_USAGE. */
export function checkedCount(org: string, text: string): number {
  const problem = /^\d+$/.test(text)
    ? replicaCountProblem(org, Number(text))
    : `${text} is not a number of replicas: choose 1, 4 or 7`;
  if (problem !== undefined) throw usageError(problem);
  return Number(text);
}

export async function membershipOf(reader: Pick<ChainReader, 'state'>): Promise<Membership> {
  const { values } = await reader.state([REPLICAS_KEY, NEWEST_SET_KEY]);
  const voted = documentOf(values, REPLICAS_KEY);
  const n = documentOf(values, NEWEST_SET_KEY)?.n ?? 0;
  const set = await readDocument(reader, setKey(n));
  const wanted = replicaCount(voted?.addresses);
  const validators = (set?.validators ?? []).map(replicaNumber);
  const isComplete = validators.length === wanted && validators.every((replica) => replica < wanted);
  return { voted, wanted, validators, isSettled: isComplete && (n === 0 || set?.handover !== null) };
}

/** Undefined unless a quorum confirms it. In a new session each time, because a reader avoids a node that was unreachable. */
export const freshMembership = (terminal: Terminal, options: GlobalOptions): Promise<Membership | undefined> =>
  withUnconfirmedSession(terminal, options, async ({ reader, freshness }) =>
    (await freshness()).isFresh ? membershipOf(reader) : undefined,
  ).catch(orUndefined);

/** The pods of replicas that have left never become ready again, so a command would wait for them in vain. Throws CLI_NODE. */
export async function refuseWithLeftPods(
  terminal: Terminal,
  options: GlobalOptions,
  node: InstalledNode,
): Promise<void> {
  const { replicas } = node.values;
  if (!isReady(node) || (node.statefulSet.status?.readyReplicas ?? 0) >= replicas) return;
  const found = await freshMembership(terminal, options);
  if (found?.voted !== undefined && found.isSettled && found.wanted < replicas)
    refuse(
      `a vote has reduced the number of replicas, but the node ${node.name} still has ${replicas} pods`,
      `Nothing was changed. First finish scaling down with \`kubectl chain node scale ${found.wanted}\`.`,
    );
}

/** The nodes join and leave by themselves. Throws CLI_NODE. */
export async function untilSettled(terminal: Terminal, options: GlobalOptions): Promise<Membership> {
  let last: Membership | undefined;
  const isInTime = await pollUntil(terminal, START_TIMEOUT_MS, async () => {
    last = (await freshMembership(terminal, options)) ?? last;
    return last?.isSettled === true;
  });
  if (isInTime && last !== undefined) return last;
  return refuse(
    last === undefined
      ? `the chain has not answered for ${START_TIMEOUT_MS / 1000} s`
      : `after ${START_TIMEOUT_MS / 1000} s, the chain has ${last.validators.length} active replicas, but the vote asked for ${last.wanted}`,
    'Replicas can join or leave only while all the remaining replicas are running. See `kubectl chain status`, then run this command again.',
  );
}
