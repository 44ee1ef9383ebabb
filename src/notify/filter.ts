import { isAboutNode } from '../config/receiver-filter.ts';
import type { Receiver } from '../config/receiver.ts';
import { globsOverlap } from '../governance/pattern.ts';
import { ALL } from './concerned.ts';

type Filter = Pick<Receiver, 'namespaces' | 'teams' | 'events'>;
/** The teams that an event concerns, given its namespaces. It is called only for a receiver that is limited to teams. */
type TeamsOf = (namespaces: readonly string[]) => readonly string[];

export const isLimited = ({ namespaces, teams }: Filter): boolean => (namespaces ?? teams) !== undefined;

/** Whether the receiver has asked for this event. `namespaces` are those that it concerns. */
export function isWanted(
  filter: Filter,
  key: string,
  eventType: string,
  namespaces: readonly string[],
  teamsOf?: TeamsOf,
): boolean {
  const kind = key.split('/', 1)[0] ?? '';
  const isNamed = filter.events?.some((event) => event === kind || event === `${kind}.${eventType}`);
  if (isAboutNode(kind)) return isNamed ?? !isLimited(filter);
  return isNamed !== false && isConcerned(filter, namespaces, teamsOf);
}

/** An empty list means that the namespaces are unknown. It is better to tell a team too much than to hide something from it. */
export function isConcerned(filter: Filter, namespaces: readonly string[], teamsOf?: TeamsOf): boolean {
  if (!isLimited(filter) || namespaces.length === 0 || namespaces.includes(ALL)) return true;
  const { namespaces: own = [], teams } = filter;
  if (own.some((one) => namespaces.some((other) => globsOverlap(one, other)))) return true;
  return teams !== undefined && teamsOf?.(namespaces).some((team) => teams.includes(team)) === true;
}
