import { canonicalText } from '../codec/index.ts';
import type { PolicySpec, Selector } from './policy.ts';

/** Entries of `exclude` that name users. */
export interface ExemptionChange<Entry = Selector> {
  readonly added: readonly Entry[];
  readonly removed: readonly Entry[];
}

/** Adding an entry that is there, or removing one that is not, has no effect. */
export function withExemptions(spec: PolicySpec, { added, removed }: ExemptionChange): PolicySpec {
  const entries = new Map([...spec.exclude, ...added].map((entry) => [canonicalText(entry), entry]));
  for (const entry of removed) entries.delete(canonicalText(entry));
  return { ...spec, exclude: [...entries.values()] };
}

export const usersIn = (entries: readonly Selector[]): readonly string[] => [
  ...new Set(entries.flatMap(({ users = [] }) => users)),
];
