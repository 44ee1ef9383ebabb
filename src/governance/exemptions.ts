import type { PolicySpec, Selector } from './policy.ts';

/** Entries of `exclude` that name users. */
export interface ExemptionChange<Entry = Selector> {
  readonly added: readonly Entry[];
  readonly removed: readonly Entry[];
}

export const usersIn = (entries: readonly Selector[]): readonly string[] => [
  ...new Set(entries.flatMap(({ users = [] }) => users)),
];

/** The short form of an entry, for a transaction. */
export function grouped(entry: Selector): object {
  if (entry.rights === undefined || entry.resources === undefined) return entry;
  const resources: { readonly group: string; readonly resource: string[] }[] = [];
  for (const { group, resource } of entry.resources) {
    const last = resources.at(-1);
    if (last?.group === group) last.resource.push(resource);
    else resources.push({ group, resource: [resource] });
  }
  return { ...entry, resources };
}

/** The short form of a policy. */
export const groupedSpec = (spec: PolicySpec): object => ({ ...spec, exclude: spec.exclude.map(grouped) });
