import { APP_VERSION_NEWEST } from '../../../src/ledger/index.ts';
import { EMBEDDED_VALIDATORS_MAX, VALIDATORS_MAX } from '../../../src/schema/limits.ts';
import { SINCE_VERSION } from '../../../src/types/rules.ts';

/** `--name value` pairs; any other argument is an error with the list of options. */
export interface CommandOptions {
  readonly seed: number;
  readonly runs: number;
  /** First seed for runs of single consensus cores (core/); then all other options except `runs` are ignored. */
  readonly core?: number;
  readonly nodes: number;
  readonly byzantine: number;
  readonly heights: number;
  /** The behaviour of the Byzantine validators; random for each run by default. */
  readonly kind?: ByzantineKind;
  /** The plan that the director always uses; random by default. */
  readonly director?: DirectorPlan;
  /** The chain starts with a node whose disk is slow, and there are no faults afterwards. */
  readonly founding?: 'slow';
  /** Only storm, calm and rest. */
  readonly phases?: 'short';
  /** The version of the rules that the chain begins with, and keeps unless a node is outdated; random by default, mostly the newest. */
  readonly rules?: number;
  /** For rules that leave the choice. Default: on with `rules`, else random. */
  readonly receipts?: 'on' | 'off';
  /** The nodes are the replicas of one company. Default: random, where four or seven nodes are all correct. */
  readonly replicas?: 'on' | 'off';
  /** Kinds of faults that are left out. */
  readonly without: readonly string[];
  /** How long the faults last. */
  readonly stormMs: number;
}

/**
 * Three in ten are adversaries, which test the most. `damaged` is correct, with a disk that loses synced data; `away` is correct too, and dead for a
 * long time.
 */
export const byzantineKinds = [
  'adversary',
  'adversary',
  'adversary',
  'twin',
  'amnesia',
  'restored',
  'withhold',
  'selective',
  'silent',
  'damaged',
  'reconnecting',
  'away',
] as const;
/** Never random: a correct node whose data folder is an old backup or lost, and that was told so, like with `chain-node restore`. */
export const recovered = 'recovered';
/** Never random: a correct node with a program that does not know the rules that the committee activates. */
export const outdated = 'outdated';
/** Never random: a proposer that leaves out all changes, in a world without other faults: see `closing-race.ts`. */
export const censor = 'censor';
export type ByzantineKind = (typeof byzantineKinds)[number] | typeof recovered | typeof outdated | typeof censor;

/**
 * What the director always does. `starve`: one validator receives every vote, or every prevote, but no block, for longer than any timer. `cross`: two
 * validators lock two values, and the older value is proposed again. `relock`: a locked validator sees a polka for another value.
 */
const directorPlans = ['starve', 'cross', 'relock'] as const;
export type DirectorPlan = (typeof directorPlans)[number];

/** A height of 64 nodes takes seconds, so their storm is short. */
export const stormMsDefault = (nodes: number): number => (nodes > EMBEDDED_VALIDATORS_MAX ? 1_000 : 12_000);

const defaults: Record<string, number> = {
  seed: 1,
  runs: 1,
  nodes: 4,
  byzantine: 1,
};

const kindNames = [...new Set<ByzantineKind>(byzantineKinds), recovered, outdated, censor] as const;

export const usage = `npm run sim -- --seed N [--runs K] [--nodes 4] [--byzantine 1] [--heights H]
    [--kind ${kindNames.join('|')}] [--storm MS] [--director ${directorPlans.join('|')}] [--founding slow] [--phases short] [--rules N] [--receipts on|off] [--replicas on|off] [--without FAULT,FAULT]
npm run sim -- --core SEED [--runs K]`;

/** Throws an Error with the usage. */
export function parseOptions(words: readonly string[]): CommandOptions {
  const numbers = { ...defaults };
  let without: readonly string[] = [];
  let kind: ByzantineKind | undefined;
  let director: DirectorPlan | undefined;
  let founding: 'slow' | undefined;
  let phases: 'short' | undefined;
  const switches: { receipts?: 'on' | 'off'; replicas?: 'on' | 'off' } = {};
  for (let i = 0; i < words.length; i += 2) {
    const name = words[i]?.replace(/^--/, '') ?? '';
    const text = words[i + 1];
    if (name === 'without' && text !== undefined) {
      without = text.split(',').filter((fault) => fault !== '');
      continue;
    }
    const known = kindNames.find((each) => each === text);
    if (name === 'kind' && known !== undefined) {
      kind = known;
      continue;
    }
    const plan = directorPlans.find((each) => each === text);
    if (name === 'director' && plan !== undefined) {
      director = plan;
      continue;
    }
    if (name === 'founding' && text === 'slow') {
      founding = text;
      continue;
    }
    if (name === 'phases' && text === 'short') {
      phases = text;
      continue;
    }
    if ((name === 'receipts' || name === 'replicas') && (text === 'on' || text === 'off')) {
      switches[name] = text;
      continue;
    }
    const value = Number(text);
    if (
      !(name in defaults || ['core', 'rules', 'heights', 'storm'].includes(name)) ||
      text === undefined ||
      !Number.isSafeInteger(value) ||
      value < 0
    )
      throw new Error(`${words[i] ?? ''} ${text ?? ''} is not understood. Usage: ${usage}`);
    numbers[name] = value;
  }
  const { seed = 1, runs = 1, nodes = 4, byzantine = 1, rules } = numbers;
  const { heights = nodes > EMBEDDED_VALIDATORS_MAX ? 3 : 10, storm = stormMsDefault(nodes) } = numbers;
  if (nodes < 1 || nodes > VALIDATORS_MAX || byzantine >= nodes)
    throw new Error(`1 to ${VALIDATORS_MAX} nodes, and fewer Byzantine ones than nodes. Usage: ${usage}`);
  // An outdated node needs a later version that it does not know.
  const rulesMax = kind === outdated ? APP_VERSION_NEWEST - 1 : APP_VERSION_NEWEST;
  if (rules !== undefined && (rules < 1 || rules > rulesMax))
    throw new Error(`--rules must be 1 to ${rulesMax}. Usage: ${usage}`);
  const fitsReplicas = byzantine === 0 && (nodes === 4 || nodes === 7) && (rules ?? Infinity) >= SINCE_VERSION.replicas;
  if (switches.replicas === 'on' && !fitsReplicas)
    throw new Error(
      `--replicas on needs --byzantine 0, 4 or 7 nodes, and rules ${SINCE_VERSION.replicas} or later. Usage: ${usage}`,
    );
  const drawn = {
    ...(numbers['core'] === undefined ? {} : { core: numbers['core'] }),
    ...(kind === undefined ? {} : { kind }),
    ...(director === undefined ? {} : { director }),
    ...(founding === undefined ? {} : { founding }),
    ...(phases === undefined ? {} : { phases }),
    ...(rules === undefined ? {} : { rules }),
    ...switches,
  };
  return { seed, runs, nodes, byzantine, heights, without, stormMs: storm, ...drawn };
}
