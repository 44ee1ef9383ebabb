import { APP_VERSION_NEWEST, EMBEDDED_VALIDATORS_MAX } from '../../../src/ledger/index.ts';
import { REPLICA_COUNTS } from '../../../src/governance/replicas.ts';
import { faultyMax } from '../../../src/math/quorum.ts';
import { SINCE_VERSION } from '../../../src/types/rules.ts';
import { censor, outdated } from '../runner/options.ts';
import { Prng } from './prng.ts';
import type { SimOptions } from './world.ts';

/** The versions of the chain rules in one run. */
export interface SimRules {
  /** In the genesis. */
  readonly first: number;
  /** If it is a later one, the committee votes for it. */
  readonly last: number;
  readonly hasReceipts: boolean;
}

const UPGRADE_CHANCE = 0.25;
const REPLICAS_CHANCE = 0.5;

/** What the options leave open comes from a stream of its own, so that it shifts no other choice of the seed. */
export function rulesOf(options: SimOptions): SimRules {
  const { seed, kind, rules, receipts } = options;
  const prng = new Prng(seed ^ 0x7a1e5);
  const drawsReceipts = prng.chance(0.5);
  const drawsUpgrade = prng.chance(UPGRADE_CHANCE) && !needsOwnSchedule(options) && options.replicas !== 'on';
  // Most real upgrades start from the previous version.
  const older = prng.chance(0.5) ? APP_VERSION_NEWEST - 1 : prng.between(1, APP_VERSION_NEWEST - 1);
  const isUpgraded = kind === outdated || (rules === undefined && drawsUpgrade);
  const first = rules ?? (isUpgraded ? older : APP_VERSION_NEWEST);
  const isDefaultOn = drawsReceipts || rules !== undefined || kind === censor;
  const wantsReceipts = receipts === undefined ? isDefaultOn : receipts === 'on';
  return {
    first,
    last: isUpgraded ? APP_VERSION_NEWEST : first,
    hasReceipts: first >= SINCE_VERSION.optionalReceipts ? wantsReceipts : first === SINCE_VERSION.epochs,
  };
}

/** Replicas trust each other, so only runs without a faulty validator have them. */
export function drawsReplicas(options: SimOptions, rules: SimRules): boolean {
  const { seed, nodes, byzantine, replicas } = options;
  if (replicas !== undefined) return replicas === 'on';
  const isPossible =
    byzantine === 0 && nodes > 1 && REPLICA_COUNTS.includes(nodes) && rules.first >= SINCE_VERSION.replicas;
  return isPossible && !needsOwnSchedule(options) && new Prng(seed ^ 0x4e9).chance(REPLICAS_CHANCE);
}

/** A vote would disturb these runs, or could not end: they direct every height, fork, or have only a few heights. */
function needsOwnSchedule({ nodes, byzantine, kind, director, founding }: SimOptions): boolean {
  const isDirected = kind === censor || director !== undefined || founding !== undefined;
  return isDirected || byzantine > faultyMax(nodes) || nodes > EMBEDDED_VALIDATORS_MAX;
}
