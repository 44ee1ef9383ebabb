import type { Writable } from 'node:stream';
import type { GlobalOptions } from '../../../core/output/options.ts';
import type { NodeChoice } from '../installed.ts';

export interface BackupOptions extends GlobalOptions, NodeChoice {
  readonly recipient?: readonly string[];
  readonly fromClaim?: string;
  readonly fromVolume?: string;
  readonly archive?: string;
  readonly image?: string;
  readonly bypassGate?: boolean;
}

/** An archive that a pod is ready to send. */
export interface Source {
  readonly send: (stdout: Writable) => Promise<unknown>;
  /** From the node's settings. */
  readonly recipients: readonly string[];
  /** A scheduled backup that the node has encrypted. Only its size can be verified. */
  readonly encryptedFile?: { readonly name: string; readonly size: number };
}
