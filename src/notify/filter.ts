import { isAboutNode } from '../config/receiver-filter.ts';
import type { Receiver } from '../config/receiver.ts';
import { globsOverlap } from '../governance/pattern.ts';

type Filter = Pick<Receiver, 'namespaces' | 'events'>;

/** Whether the receiver has asked for this event. `namespaces` are those that it concerns. */
export function isWanted(filter: Filter, key: string, eventType: string, namespaces: readonly string[]): boolean {
  const kind = key.split('/', 1)[0] ?? '';
  const isNamed = filter.events?.some((event) => event === kind || event === `${kind}.${eventType}`);
  if (isAboutNode(kind)) return isNamed ?? filter.namespaces === undefined;
  return isNamed !== false && isConcerned(filter, namespaces);
}

/** An empty list means that the namespaces are unknown. It is better to tell a team too much than to hide something from it. */
export function isConcerned({ namespaces: own }: Filter, namespaces: readonly string[]): boolean {
  if (own === undefined || namespaces.length === 0) return true;
  return own.some((one) => namespaces.some((other) => globsOverlap(one, other)));
}
