import type { OrgId } from '../types/brand.ts';
import type { TicketUse } from '../modules/emergency/types.ts';

/**
 * Without a quorum, nobody can open a connection into the cluster. So people ask the nodes through the API server: a dry run of a ConfigMap with this
 * name asks for tickets, and one whose name continues with a signed ticket makes that one ready. Each node answers with a warning.
 */
export const TICKET_REQUEST = 'kubectl-chain-ticket';
/** Of a ConfigMap. */
export const REQUEST_NAME_MAX = 253;

const SIGNED = /^(\d{1,15})\.(\d{1,2})\.(\d{1,15})\.([a-z0-9.-]+)\.([0-9a-f]{128}|[0-9a-f]{138})$/;

export function ticketRequest({ id, number, timeMs, orgs, signature }: TicketUse): string {
  return [TICKET_REQUEST, id, number, timeMs, ...orgs, signature].join('.');
}

/** Null if the name only asks for tickets; undefined if it is no such name. */
export function readTicketRequest(name: string): TicketUse | null | undefined {
  if (name === TICKET_REQUEST) return null;
  if (!name.startsWith(`${TICKET_REQUEST}.`)) return undefined;
  const [, id, number, timeMs, orgs = '', signature = ''] = SIGNED.exec(name.slice(TICKET_REQUEST.length + 1)) ?? [];
  if (signature === '') return undefined;
  return {
    id: Number(id),
    number: Number(number),
    timeMs: Number(timeMs),
    orgs: orgs.split('.') as OrgId[],
    signature,
  };
}

export interface TicketReply {
  readonly org: OrgId;
  /** By the clock of the node. */
  readonly timeMs: number;
  readonly word: 'has' | 'ready' | 'refuses';
  /** The names of tickets, or the reason. */
  readonly text: string;
}

const REPLY = /kubectl-chain: the node of (\S+) at (\d+) (has|ready|refuses): ?(.*)$/;

export function ticketReply({ org, timeMs, word, text }: TicketReply): string {
  return `kubectl-chain: the node of ${org} at ${timeMs} ${word}: ${text}`;
}

export function readTicketReply(line: string): TicketReply | undefined {
  const [, org, timeMs, word, text = ''] = REPLY.exec(line) ?? [];
  if (org === undefined) return undefined;
  return { org: org as OrgId, timeMs: Number(timeMs), word: word as TicketReply['word'], text };
}
