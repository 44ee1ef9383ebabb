import type { PolicySpec, Selector } from './policy.ts';

/** Entries of `exclude` that name users. */
export interface ExemptionChange<Entry = Selector> {
  readonly added: readonly Entry[];
  readonly removed: readonly Entry[];
}

export const usersIn = (entries: readonly Selector[]): readonly string[] => [
  ...new Set(entries.flatMap(({ users = [] }) => users)),
];

/** The users whom a change takes out of entries, and puts into none. */
export const leavingUsers = ({ added, removed }: ExemptionChange): readonly string[] =>
  usersIn(removed).filter((user) => !usersIn(added).includes(user));

/** An entry goes with its last user. */
export const withoutUsers = (entries: readonly Selector[], leaving: readonly string[]): readonly Selector[] =>
  entries.flatMap((entry) => {
    const users = entry.users?.filter((user) => !leaving.includes(user));
    if (users === undefined) return [entry];
    return users.length === 0 ? [] : [{ ...entry, users }];
  });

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
