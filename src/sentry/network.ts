import type { ChainReader } from '../client/reader.ts';
import { documentOf } from '../client/state-values.ts';
import { ChainError } from '../errors/chain-error.ts';
import { KEY } from '../execution/state-keys.ts';
import { JOINERS_KEY, NEWEST_SET_KEY, setKey } from '../modules/committee/state-keys.ts';
import { engineReportKey, ENGINES_KEY } from '../modules/engine/state-keys.ts';
import type { CometGenesis } from '../replica/cometbft/genesis.ts';
import { Departures, IdLimit, reportedPeers, type CometPeers } from '../replica/cometbft/peers.ts';
import type { ChainParams, ValidatorSet } from '../types/chain.ts';

/** What a sentry must know of the chain. */
export interface CometNetwork {
  readonly genesis: Required<CometGenesis>;
  readonly params: ChainParams;
  readonly validators: number;
  readonly peers: CometPeers;
}

/** Who reads, and what it keeps from one read to the next. */
export interface SentryView {
  readonly org: string;
  readonly id: string;
  readonly restartHeight: number;
  readonly idLimit: IdLimit;
  readonly departures: Departures;
  /** The set that decides a height, by that height. */
  readonly sets: Map<number, ValidatorSet>;
}

export function sentryView(org: string, id: string, restartHeight = 0): SentryView {
  return { org, id, restartHeight, idLimit: new IdLimit(), departures: new Departures(), sets: new Map() };
}

/** Reads it from proven state; null while the embedded engine orders the blocks. Throws NODE_NOT_READY, and the errors of the reader. */
export async function readNetwork(reader: ChainReader, view: SentryView): Promise<CometNetwork | null> {
  const { org, id, restartHeight, idLimit, departures, sets } = view;
  const { head, values } = await reader.state([ENGINES_KEY, KEY.params, KEY.validators, JOINERS_KEY, NEWEST_SET_KEY]);
  const period = documentOf(values, ENGINES_KEY)?.at(-1);
  if (period?.engine !== 'cometbft') return null;
  const validators = documentOf(values, KEY.validators) ?? [];
  const orgs = [...validators.map((each) => each.org), ...(documentOf(values, JOINERS_KEY) ?? [])];
  const reported = (await reader.state(orgs.map(engineReportKey))).values;
  const nodeOf = (name: string) => {
    const node = documentOf(reported, engineReportKey(name))?.cometbft;
    return node ? [idLimit.apply(name, node)] : [];
  };
  const firstHeight = Math.max(period.fromHeight, restartHeight);
  const { height } = head.header;
  // The validators may still change, and CometBFT keeps its first genesis for ever.
  if (height + 1 < firstHeight)
    throw new ChainError('NODE_NOT_READY', {
      reason: `engine.restartHeight is ${firstHeight}, and the last block is ${height}`,
    });
  const newest = documentOf(values, NEWEST_SET_KEY)?.n ?? 0;
  const first = sets.get(firstHeight) ?? (await readSetAt(reader, firstHeight, newest));
  sets.set(firstHeight, first);
  const generation = departures.count([...orgs, ...validators.map(({ voteKey }) => voteKey)]);
  const peers = reportedPeers(orgs.flatMap(nodeOf), id, generation);
  // Its validator publishes no address, and dials the sentry.
  const behind = nodeOf(org).map(({ nodeId }) => nodeId);
  return {
    genesis: {
      chain: (await reader.genesis()).hash,
      period,
      firstHeight,
      initialHeight: firstHeight + first.n,
      voteKeys: first.validators.map(({ voteKey }) => voteKey),
    },
    params: documentOf(values, KEY.params) as ChainParams,
    validators: validators.length,
    peers: { ...peers, ids: new Set([...peers.ids, ...behind]) },
  };
}

/** From the state, not from the handovers: there a node can leave out changes that undo each other, and so falsify the number of the set. */
async function readSetAt(reader: ChainReader, height: number, newest: number): Promise<ValidatorSet> {
  for (let n = newest; ; n -= 1) {
    const set = documentOf((await reader.state([setKey(n)])).values, setKey(n)) as ValidatorSet;
    if (set.fromHeight <= height) return set;
  }
}
