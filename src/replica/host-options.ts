import type { Logger } from 'pino';
import type { createApplication } from '../state-machine/application.ts';
import type { NodeConfig } from '../config/config.ts';
import type { NodeIdentity } from '../config/identity.ts';
import { nativeBackend } from '../crypto/index.ts';
import { VerifyThread } from '../crypto/verify-thread.ts';
import type { LoadedGenesis } from '../ledger/index.ts';
import { createMesh, type Mesh, type MeshOptions } from '../net/index.ts';
import type { ExecutedBlock } from '../ports/application.ts';
import type { BatchVerifier, CryptoBackend } from '../ports/crypto.ts';
import { nodeDisk, openDatabase, openWal, type NewDatabase, type Spool, type NodeDatabase } from '../db/index.ts';
import type { ValidatorId } from '../types/brand.ts';
import type { Validator } from '../types/chain.ts';
import type { EpochPayload } from '../modules/receipts/types.ts';
import type { Equivocation } from '../vote-formats.ts';
import type { NodeMetrics } from './metrics.ts';
import type { DoubleSigning } from './ordering/engine-switch.ts';
import { openReceiptSpool } from './receipts/open-spool.ts';

export interface HostOptions {
  readonly config: NodeConfig;
  readonly genesis: LoadedGenesis;
  readonly self: Validator;
  readonly identity: Pick<NodeIdentity, 'vote' | 'voteSeed' | 'peer'> & {
    readonly checkpoint: Pick<NodeIdentity['checkpoint'], 'of'>;
  };
  readonly metrics: NodeMetrics;
  readonly log: Logger;
  /** Reads now see the state after a block. */
  readonly onApplied?: () => void;
  /** A block is decided and durable here. */
  readonly onCommitted: (executed: ExecutedBlock) => void;
  /** A second process signs with this node's vote key: see `stopSigning`. */
  readonly onDuplicateSigner?: (height: number) => void;
  readonly onEvidence: (equivocation: Equivocation) => void;
  /** The same on CometBFT. */
  readonly onDoubleSigning?: (found: DoubleSigning) => void;
  /** Submits a report of this node about an epoch, and resolves when it is in a block, or will not be. */
  readonly onEpoch: (content: Pick<EpochPayload, 'kind' | 'epoch' | 'act'>) => Promise<unknown>;
  /** Answers requests of peers that are not about blocks. */
  readonly serve: (from: ValidatorId, method: string, request: Uint8Array) => Promise<Uint8Array>;
  /** This process cannot continue and must end. */
  readonly fatal: (error: unknown) => void;
  /**
   * A whole state is on disk. The host switches to it when it stops, so stop it and open it again. Absent: the host
   * fetches only blocks.
   */
  readonly onSnapshot?: () => void;
  /** The blocks that a snapshot left out are complete now. */
  readonly onHistoryComplete?: () => void;
  /** The clock by which this node proposes blocks. Default: that of the machine. */
  readonly blockTimeMs?: () => number;
  /** Default: `realWorld`. */
  readonly world?: HostWorld;
}

/** Disk, network and cryptography of a host. The simulator replaces these, and nothing else. */
export interface HostWorld {
  readonly openDatabase: (dataDir: string, options: NewDatabase) => Promise<NodeDatabase>;
  readonly openWal: typeof openWal;
  /** Opens the list of receipted changes. If it is corrupt, it is replaced by an empty one with another id. */
  readonly openReceiptSpool: (dir: string) => Promise<Spool>;
  createMesh(options: MeshOptions): Mesh;
  readonly backend: CryptoBackend;
  /** Verifies signatures of fetched blocks on another thread. Absent: they are verified when they are needed. */
  readonly verifyAhead?: () => BatchVerifier;
  /** Default: the state machine of this binary. */
  readonly createApp?: typeof createApplication;
  /** The newest rules that the binary knows. Default: all that exist. */
  readonly appVersionNewest?: number;
  /** Called with the name of each rule of the consensus core that fires. */
  readonly trace?: (rule: string) => void;
}

export const realWorld: HostWorld = {
  openDatabase,
  openWal,
  openReceiptSpool: (dir) => openReceiptSpool(dir, nodeDisk),
  createMesh,
  backend: nativeBackend,
  verifyAhead: () => new VerifyThread(),
};
