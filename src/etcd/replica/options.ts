import { mkdirSync } from 'node:fs';
import { dirname, join } from 'node:path';
import type { Logger } from 'pino';
import type { StoreSettings } from '../../config/config.ts';
import type { CertificateFiles } from '../../config/identity.ts';
import { nativeBackend } from '../../crypto/index.ts';
import { syncDirectory } from '../../files/sync-directory.ts';
import { createMesh } from '../../net/index.ts';
import type { Signer, VerifyEd25519 } from '../../ports/crypto.ts';
import type { NodeMetrics } from '../../replica/metrics.ts';
import { openWal, Table } from '../../db/index.ts';
import type { Hash, ValidatorId } from '../../types/brand.ts';
import type { ChainParams, Validator } from '../../types/chain.ts';
import type { Equivocation } from '../../vote-formats.ts';
import type { Dump, StoreRules } from '../ports.ts';

/** The main chain, as far as this node has executed it. */
export interface MainChain extends Omit<StoreRules, 'definition'> {
  height(): number;
  validators(): readonly Validator[];
  /** Of a height up to the next one. */
  validatorsAt(height: number): readonly Validator[];
  /** Neither the validators nor what signers answer have changed after this height. Nodes may name different ones. */
  changedAtHeight(): number;
}

/** Disk, network and signatures. The simulator replaces these, and nothing else. */
export interface StoreWorld {
  readonly openTable: (dir: string) => Table;
  readonly openWal: typeof openWal;
  readonly createMesh: typeof createMesh;
  readonly verify: VerifyEd25519;
}

export interface ReplicaOptions {
  /** The caller makes sure that no other process uses it. */
  readonly dir: string;
  /** Equal on all nodes. */
  readonly genesis: {
    readonly chain: Hash;
    readonly validators: readonly Validator[];
    readonly params: ChainParams;
    /** Without `read`, this node does not have the file. */
    readonly imported?: { readonly hash: Hash; readonly read: (() => Promise<Dump>) | undefined };
  };
  readonly self: ValidatorId;
  readonly vote: Signer;
  readonly peer: CertificateFiles & { readonly listen: string; readonly addressOf: (validator: Validator) => string };
  readonly clusterKey: Uint8Array;
  readonly limits: StoreSettings['limits'];
  readonly main: MainChain;
  readonly log: Logger;
  /** This process cannot continue and must end. */
  readonly fatal: (error: unknown) => void;
  /** Beside the log, which always has them. */
  readonly alarms?: {
    readonly halted: Pick<NodeMetrics['halted'], 'set'>;
    readonly onEquivocation: (validator: ValidatorId, equivocation: Equivocation) => void;
  };
  /** Default: `realWorld`. */
  readonly world?: StoreWorld;
}

export const realWorld: StoreWorld = {
  openTable: (dir) => {
    const path = join(dir, 'db');
    mkdirSync(path, { recursive: true, mode: 0o700 });
    const table = Table.open(path, { readOnly: false });
    for (const folder of [path, dir, dirname(dir)]) syncDirectory(folder);
    return table;
  },
  openWal,
  createMesh,
  verify: nativeBackend.verifyEd25519,
};

/** Waiting times of the store are counted in ticks, so that a process that was paused does not find them all over. */
export const tickMs = 250;
