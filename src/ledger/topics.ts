// A report about one namespace needs that namespace's records, and a few rare ones from anywhere in the log, such as
// brakes and findings. Each of those has a topic, and links to the previous record of its topic. So a reader can prove
// that it has them all without reading the records in between.
//
// The links are part of the rules: what this file returns for a record may change only with a new version.

import { basisOfResult } from '../governance/basis.ts';
import type { Payload, TxResult } from '../types/transaction.ts';

export const TOPICS = ['findings', 'gaps', 'events'] as const;

export type Topic = (typeof TOPICS)[number];

/** Undefined for an ordinary record. */
export function topicOf(payload: Payload, result: TxResult): Topic | undefined {
  switch (payload.kind) {
    case 'finding':
    case 'evidence':
      return 'findings';
    case 'observation':
      if (payload.results.some(({ persisted }) => !persisted)) return 'findings';
      return eventIf(payload.sees !== undefined);
    case 'spooled-record':
      if (payload.entries.some((entry) => 'gap' in entry)) return 'gaps';
      return eventIf(payload.entries.some((entry) => 'undecided' in entry));
    case 'mutation':
      return eventIf(payload.ticket !== undefined || basisOfResult(result).kind === 'break-glass');
    case 'ballot':
      return eventIf(payload.choice === 'reject');
    case 'directory-report':
      return eventIf(payload.leavers.length > 0);
    case 'withdrawal':
    case 'brake':
    case 'breakglass':
    case 'access-close':
    case 'key-freeze':
    case 'passkey-remove':
      return 'events';
    default:
      return undefined;
  }
}

const eventIf = (isEvent: boolean): Topic | undefined => (isEvent ? 'events' : undefined);
