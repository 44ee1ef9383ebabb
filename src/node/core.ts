import type { Logger } from 'pino';
import type { NodeConfig } from '../config/config.ts';
import type { NodeIdentity } from '../config/identity.ts';
import type { LoadedGenesis } from '../ledger/index.ts';
import type { ConsensusHost } from '../replica/host.ts';
import type { OwnTransactions } from '../replica/signing/own-transactions.ts';
import type { Validator } from '../types/chain.ts';
import type { Duty } from './replicas/duty.ts';

/** What most parts of a node need. */
export interface NodeCore {
  readonly config: NodeConfig;
  readonly genesis: LoadedGenesis;
  readonly self: Validator;
  readonly identity: NodeIdentity;
  readonly host: ConsensusHost;
  readonly own: OwnTransactions;
  /** Whether this replica is the one that does what must happen once. */
  readonly duty: Duty;
  readonly log: Logger;
  readonly info: (message: string, details: object) => void;
  readonly warn: (message: string, details: object) => void;
  readonly now: () => number;
}

/** A part that works in the background from the start to the stop of a node. */
export interface BackgroundTask {
  start(): void;
  stop(): void;
}
