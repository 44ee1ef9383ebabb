import type { Selector } from './policy.ts';

/** Entries of `exclude` that name users. */
export interface ExemptionChange<Entry = Selector> {
  readonly added: readonly Entry[];
  readonly removed: readonly Entry[];
}

export const usersIn = (entries: readonly Selector[]): readonly string[] => [
  ...new Set(entries.flatMap(({ users = [] }) => users)),
];
