import type { Prng } from '../../../sim/world/prng.ts';

/** The inputs of one manifest. */
export interface Draw {
  readonly name: string;
  /** Of the round, also for a cluster-scoped object. */
  readonly namespace: string;
  readonly version: string;
  /** Differs for each manifest. */
  readonly random: Prng;
  /** The same for all manifests of an object: for immutable fields. */
  readonly fixed: Prng;
}

/** A valid manifest without `apiVersion`, `kind` and `metadata`. Undefined fields are left out. */
export type Content = (draw: Draw) => object;

/** By `Kind.group`. */
export type Contents = Readonly<Record<string, Content>>;

export const maybe = <T>(random: Prng, value: T, probability = 0.5): T | undefined =>
  random.chance(probability) ? value : undefined;

export const word = (random: Prng): string => `w${random.below(1_000_000)}`;

/** Texts that encoders escape or drop. */
export const text = (random: Prng): string =>
  random.pick(['', '<a href="x">&</a>', 'größe\u2028😀', 'two\nlines\n', '0123', 'null', word(random)]);

/** The API server rewrites most of these in canonical form. */
export const cpu = (random: Prng): string | number => random.pick(['10m', '0.02', 0.03, '1e-2', '10500u']);
export const bytes = (random: Prng): string | number => random.pick(['16Mi', '16384Ki', '0.5Gi', 20_000_000]);
