import { namingOf, type Naming } from '../client/sentences/naming.ts';
import { KEY } from '../execution/state-keys.ts';
import { stateDocument } from '../replica/state-document.ts';
import { command, say, type Sentence } from '../text/sentence.ts';
import type { Person } from '../governance/author.ts';
import type { Proposal } from '../modules/proposals/types.ts';
import type { LedgerReader } from '../ports/ledger-reader.ts';
import type { Json } from '../types/json.ts';

export type NoticeReader = Pick<LedgerReader, 'stateGet' | 'proposal' | 'organisation' | 'cluster' | 'countsOf'>;

/** The details of a proposal, if this node has them. */
export type LocalDetails = (proposal: Proposal) => Uint8Array | undefined;

/** What there is to tell about a proposal, a finding or an emergency now. */
export interface Notice {
  /** Undefined: nothing at the moment. */
  readonly eventType: string | undefined;
  /** Nothing can follow. */
  readonly isLast: boolean;
  /** A receiver that has heard nothing of the entry does not hear this either. */
  readonly isOnlySequel?: boolean;
  readonly message: () => Message;
  /** Those that it concerns, as far as the state still shows them: see `concerned.ts`. */
  readonly namespaces: () => readonly string[];
  /** The teams over whose heads it is decided, as far as the state still shows them: see `teams.ts`. */
  readonly affects?: () => readonly string[];
  /** It also concerns the namespaces and teams that are remembered for these keys. */
  readonly follows?: readonly string[];
  /** The keys of further events that come from it. Each is told once. */
  readonly leadsTo?: readonly string[];
  /** The text for the time when it has left the state, which then cannot say what has ended. */
  readonly endText?: Sentence;
}

export interface Message {
  readonly text: Sentence;
  readonly data: { readonly [field: string]: Json };
  /** The members who should act on it. Those with a chat name are mentioned. */
  readonly awaited?: readonly Person[];
  /** The teams that decide on it. */
  readonly teams?: readonly string[];
}

export const namingIn = (reader: Pick<LedgerReader, 'stateGet'>): Naming =>
  namingOf(stateDocument(reader, KEY.orgs)?.length ?? 0, stateDocument(reader, KEY.clusters)?.length ?? 0);

/** A notice that ends with the command to run. */
export function notice(
  eventType: string,
  text: Sentence,
  step: string,
  data: Message['data'],
  namespaces: readonly string[] = [],
): Notice {
  const run = `kubectl chain ${step}`;
  return {
    eventType,
    isLast: false,
    message: () => ({ text: say`${text}. Run: ${command(run)}`, data: { ...data, command: run } }),
    namespaces: () => namespaces,
  };
}
