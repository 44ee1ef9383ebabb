/**
 * An organisation has one break-glass for each team, and one for everything that no team owns. They share one document,
 * so that whoever reads or proves it gets every incident of the organisation.
 */
import type { ReadDocuments } from '../../execution/documents.ts';
import type { Execution } from '../../execution/execution.ts';
import { breakGlassKey } from './state-keys.ts';
import type { BreakGlass, BreakGlasses, Holder, OpenBreakGlass, Unratified } from './types.ts';

/** A stored object must not have a field that is undefined. */
export const teamField = (team: string | undefined): Pick<Holder, 'team'> => (team === undefined ? {} : { team });

export const holderOf = (org: Holder['org'], { team }: Pick<Holder, 'team'>): Holder => ({ org, ...teamField(team) });

/** Part of state keys and of the ids of scheduled transitions. */
export const holderId = ({ org, team }: Holder): string => (team === undefined ? org : `${org}/${team}`);

export const holderName = ({ org, team }: { readonly org: string; readonly team?: string | undefined }): string =>
  team === undefined ? org : `team ${team}`;

export const breakGlassesOf = (docs: ReadDocuments, org: string): BreakGlasses =>
  docs.get(breakGlassKey(org)) ?? { open: null, unratified: [] };

export const openIn = ({ open, openOfTeams = [] }: BreakGlasses): readonly OpenBreakGlass[] =>
  open === null ? openOfTeams : [open, ...openOfTeams];

/** Those that are open, and those that no vote has accepted. */
export const incidentsIn = (all: BreakGlasses): readonly (OpenBreakGlass | Unratified)[] => [
  ...openIn(all),
  ...all.unratified,
];

export function breakGlassOf(docs: ReadDocuments, { org, team }: Holder): BreakGlass {
  const all = breakGlassesOf(docs, org);
  return {
    open: openIn(all).find((one) => one.team === team) ?? null,
    unratified: all.unratified.filter((one) => one.team === team),
  };
}

export function putBreakGlass(x: Execution, { org, team }: Holder, glass: BreakGlass): void {
  const all = breakGlassesOf(x.docs, org);
  const open = [...openIn(all).filter((one) => one.team !== team), ...openIn(glass)];
  const openOfTeams = open.filter((one) => one.team !== undefined).sort((a, b) => a.id - b.id);
  x.docs.put(breakGlassKey(org), {
    open: open.find((one) => one.team === undefined) ?? null,
    ...(openOfTeams.length > 0 && { openOfTeams }),
    unratified: [...all.unratified.filter((one) => one.team !== team), ...glass.unratified],
  });
}
