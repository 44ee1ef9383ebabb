import type { ChainReader } from '../client/reader.ts';
import { documentOf } from '../client/state-values.ts';
import { KEY } from '../machine/state-keys.ts';
import { JOINERS_KEY } from '../modules/committee/state-keys.ts';
import { engineReportKey, ENGINES_KEY } from '../modules/engine/state-keys.ts';
import type { EnginePeriod, EngineReport } from '../modules/engine/types.ts';
import type { CometGenesis } from '../replica/cometbft/genesis.ts';
import { Departures, IdLimit, reportedPeers, type CometPeers } from '../replica/cometbft/peers.ts';
import type { ChainParams, Validator } from '../types/chain.ts';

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
}

export function sentryView(org: string, id: string, restartHeight = 0): SentryView {
  return { org, id, restartHeight, idLimit: new IdLimit(), departures: new Departures() };
}

/** Reads it from proven state; null while the embedded engine orders the blocks. Throws the errors of the reader. */
export async function readNetwork(reader: ChainReader, view: SentryView): Promise<CometNetwork | null> {
  const { org, id, restartHeight, idLimit, departures } = view;
  const { values } = await reader.state([ENGINES_KEY, KEY.params, KEY.validators, JOINERS_KEY]);
  const period = documentOf<readonly EnginePeriod[]>(values, ENGINES_KEY)?.at(-1);
  if (period?.engine !== 'cometbft') return null;
  const validators = documentOf<readonly Validator[]>(values, KEY.validators) ?? [];
  const orgs = [...validators.map((each) => each.org), ...(documentOf<readonly string[]>(values, JOINERS_KEY) ?? [])];
  const reported = (await reader.state(orgs.map(engineReportKey))).values;
  const nodeOf = (name: string) => {
    const node = documentOf<EngineReport>(reported, engineReportKey(name))?.cometbft;
    return node ? [idLimit.apply(name, node)] : [];
  };
  const sets = await reader.validatorSets();
  const firstHeight = Math.max(period.fromHeight, restartHeight);
  const first = sets.findLast(({ fromHeight }) => fromHeight <= firstHeight) as (typeof sets)[number];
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
    params: documentOf<ChainParams>(values, KEY.params) as ChainParams,
    validators: validators.length,
    peers: { ...peers, ids: new Set([...peers.ids, ...behind]) },
  };
}
