import * as z from 'zod';

/** The types of event by kind, as in docs/reference/events.md. Each concerns some namespaces, or all of them. */
const CLUSTER_EVENTS = {
  proposal: [
    ...['waiting', 'lapsing', 'approved', 'rejected', 'superseded', 'withdrawn', 'expired', 'unavailable'],
    ...['unopposed', 'unused', 'lapsed', 'revoked', 'stale', 'failed'],
  ],
  stop: ['added'],
  rollback: ['used', 'unstored'],
  comment: ['added'],
  finding: ['open', 'closed'],
  brake: ['open', 'closed'],
  access: ['open', 'used', 'closed'],
  breakglass: ['open', 'used', 'undecided', 'overdue', 'closed'],
  stepin: ['open', 'closed'],
  key: ['frozen', 'replaced'],
  passkey: ['signed', 'added', 'replaced', 'ended'],
  controller: ['refused', 'resolved'],
};

/** These are for those who operate the node, and concern no namespace. */
const NODE_EVENTS = {
  quorum: ['lost', 'restored'],
  replica: ['lost', 'halted', 'resolved'],
  certificate: ['expiring', 'expired', 'resolved'],
  clock: ['ahead', 'resolved'],
  tickets: ['expiring', 'expired', 'resolved'],
  gate: ['outdated', 'resolved'],
  volume: ['filling', 'resolved'],
  backup: ['overdue', 'resolved'],
};

export const EVENT_TYPES: ReadonlyMap<string, readonly string[]> = new Map(
  Object.entries({ ...CLUSTER_EVENTS, ...NODE_EVENTS }),
);

const kindOf = (event: string): string => event.split('.', 1)[0] ?? '';

/** For a kind, or `KIND.TYPE`. */
export const isAboutNode = (event: string): boolean => Object.hasOwn(NODE_EVENTS, kindOf(event));

/** It does not quote the entry, which may be a misplaced address. */
function eventProblem(event: string): string | undefined {
  const kind = kindOf(event);
  const types = EVENT_TYPES.get(kind)?.map((type) => `${kind}.${type}`);
  if (types === undefined) return `unknown kind of event; the kinds are ${[...EVENT_TYPES.keys()].join(', ')}`;
  return event === kind || types.includes(event) ? undefined : `must be ${kind}, or one of ${types.join(', ')}`;
}

const NOT_EMPTY = 'with an empty list the receiver would get nothing; leave the field out to get everything';

export const eventsSchema = z
  .array(
    z.string().superRefine((event, context) => {
      const message = eventProblem(event);
      if (message !== undefined) context.addIssue({ code: 'custom', message });
    }),
  )
  .min(1, NOT_EMPTY);

export const teamsSchema = z
  .array(z.string().regex(/^[a-z0-9]([-a-z0-9]{0,61}[a-z0-9])?$/, 'must be the name of a team'))
  .min(1, NOT_EMPTY);

export const namespacesSchema = z
  .array(
    z
      .string()
      .regex(/^[a-z0-9*]([-a-z0-9*]{0,61}[a-z0-9*])?$/, 'must be the name of a namespace, or a pattern such as shop-*'),
  )
  .min(1, NOT_EMPTY);
